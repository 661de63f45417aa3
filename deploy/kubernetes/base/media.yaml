# Media workers have no state, and an image of their own. An overlay says how many run.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: custos-media
  labels: {app.kubernetes.io/component: media}
spec:
  selector: {matchLabels: {app.kubernetes.io/component: media}}
  replicas: 0
  template:
    metadata:
      labels: {app.kubernetes.io/component: media}
    spec:
      containers:
        - name: custosd
          args: [run, --config, /etc/custos/config/media.toml]
          resources:
            limits: {memory: 6Gi}
          volumeMounts:
            - {name: tls, mountPath: /etc/custos/tls, readOnly: true}
      volumes:
        # All workers share one key, because administrators must register it.
        - name: tls
          secret: {secretName: custos-media-certificates, defaultMode: 288} # 0440
        - name: data
          emptyDir: {sizeLimit: 16Mi}
---
# A worker connects to every gateway, so that each can ask it for a preview.
apiVersion: v1
kind: Service
metadata: {name: custos-gateway}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/component: gateway}
  ports: [{name: grpc, port: 7400}]
