# What all clusters share. An overlay adds the certificates in /etc/custos/tls.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - ledger.yaml
  - storage.yaml
  - gateway.yaml
  - media.yaml
  - network-policies.yaml
labels:
  - pairs: {app.kubernetes.io/name: custos}
    includeSelectors: true
configMapGenerator:
  - name: custos-config
    files: [ledger.toml, storage.toml, gateway.toml, media.toml]
  # The environment of all pods. Set these values before the first start.
  - name: custos-settings
    literals:
      - CUSTOS_CLUSTER_NAME=custos.local
      - CUSTOS_PROFILE=2+1
      - CUSTOS_EXPECT_NODES=3
patches:
  - path: pod.yaml
    target: {kind: StatefulSet|Deployment}
  - patch: '[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "custos-media"}]'
    target: {kind: Deployment, name: custos-media}
