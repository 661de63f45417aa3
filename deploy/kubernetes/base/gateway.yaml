apiVersion: apps/v1
kind: Deployment
metadata:
  name: custos-gateway
  labels: {app.kubernetes.io/component: gateway}
spec:
  replicas: 2
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector: {matchLabels: {app.kubernetes.io/component: gateway}}
  template:
    metadata:
      labels: {app.kubernetes.io/component: gateway}
    spec:
      serviceAccountName: custos-gateway
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/component: gateway}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/component: gateway}}
      containers:
        - name: custosd
          args: [run, --config, /etc/custos/config/gateway.toml]
          volumeMounts:
            - {name: key, mountPath: /etc/custos/keys, readOnly: true}
      volumes:
        - name: key
          secret: {secretName: custos-gateway-key, defaultMode: 288} # 0440
        # It has the index of transcripts, which a new pod rebuilds.
        - name: data
          emptyDir: {sizeLimit: 20Gi}
---
apiVersion: v1
kind: Service
metadata: {name: custos}
spec:
  selector: {app.kubernetes.io/component: gateway}
  ports: [{name: grpc, port: 7400}, {name: console, port: 7480}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: custos-gateway}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/component: gateway}}
---
# It has no permissions. It identifies the role to a certificate issuer.
apiVersion: v1
kind: ServiceAccount
metadata: {name: custos-gateway}
