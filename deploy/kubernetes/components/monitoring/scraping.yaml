apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: custos}
spec:
  # The alerts expect job="custos".
  jobLabel: app.kubernetes.io/name
  selector: {matchLabels: {app.kubernetes.io/name: custos}}
  podMetricsEndpoints:
    - port: metrics
      interval: 30s
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: custos-monitoring}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: custos}}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
      ports: [{port: 7401}]
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
      ports: [{port: 4317}]
