# A cluster on at least seven machines. Evidence survives the loss of any two, the ledger that of one.
# Set the name of the cluster and the sizes of the volumes before the first start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: custos
resources: [../base]
components:
  - ../components/cert-manager
  - ../components/monitoring
  - ../components/backup
images:
  - {name: custos, newName: localhost/custos, newTag: 0.3.0}
  - {name: custos-media, newName: localhost/custos-media, newTag: 0.3.0}
replicas:
  - {name: custos-media, count: 0}
  - {name: custos-storage, count: 7}
configMapGenerator:
  - name: custos-settings
    behavior: merge
    literals:
      - CUSTOS_CLUSTER_NAME=evidence.example
      - CUSTOS_PROFILE=4+2
      - CUSTOS_EXPECT_NODES=7
      - CUSTOS_LOG_FORMAT=json
      # - CUSTOS_CONSOLE_URL=https://evidence.example:7480
      # - OTEL_EXPORTER_OTLP_ENDPOINT=http://otel-collector.monitoring.svc:4317
patches:
  - path: workloads.yaml
