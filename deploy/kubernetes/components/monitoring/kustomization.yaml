# Needs the Prometheus operator. Prometheus and the OTLP collector are in the namespace `monitoring`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [scraping.yaml, alerts.yaml]
configMapGenerator:
  - name: custos-dashboard
    files: [dashboard.json]
    options:
      disableNameSuffixHash: true
      labels: {grafana_dashboard: "1"}
# kube-prometheus-stack ignores PodMonitors and rules without the name of its Helm release:
# labels: [{pairs: {release: kube-prometheus-stack}}]
