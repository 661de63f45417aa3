apiVersion: apps/v1
kind: StatefulSet
metadata: {name: custos-ledger}
spec:
  template:
    spec:
      nodeSelector: {custos-ledger: "true"}
      # A machine must not have two votes.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/component: ledger}}
      containers:
        - name: custosd
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 8Gi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: custos-storage}
spec:
  template:
    spec:
      # A pod that moves to the machine of another would reduce redundancy.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/component: storage}}
      containers:
        - name: custosd
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 8Gi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    - metadata: {name: disk-0}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Ti}}}
    - metadata: {name: disk-1}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Ti}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: custos-gateway}
spec:
  template:
    spec:
      # A machine with both roles would have all keys of the evidence.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: custos-ledger, operator: DoesNotExist}]
      containers:
        - name: custosd
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 6Gi}
      volumes:
        - name: tls
          csi:
            volumeAttributes:
              # With the name that clients outside of Kubernetes use.
              csi.cert-manager.io/dns-names: evidence.example,custos.${POD_NAMESPACE}.svc,custos-gateway.${POD_NAMESPACE}.svc,localhost
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: custos-media}
spec:
  template:
    spec:
      containers:
        - name: custosd
          resources:
            requests: {cpu: "2", memory: 3Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: custos-backup}
spec:
  # Set storageClassName to network storage that does not fail together with the ledger.
  resources: {requests: {storage: 500Gi}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: custos-restore}
spec:
  jobTemplate:
    spec:
      template:
        spec:
          nodeSelector: {custos-ledger: "true"}
