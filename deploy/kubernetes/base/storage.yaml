apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: custos-storage
  labels: {app.kubernetes.io/component: storage}
spec:
  # Run `custos node drain` before you lower this number.
  replicas: 3
  serviceName: custos-storage
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector: {matchLabels: {app.kubernetes.io/component: storage}}
  template:
    metadata:
      labels: {app.kubernetes.io/component: storage}
    spec:
      serviceAccountName: custos-storage
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/component: storage}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/component: storage}}
      containers:
        - name: custosd
          args: [run, --config, /etc/custos/config/storage.toml]
          # CoreDNS caches the old address of a pod for 30 seconds. Unlike minReadySeconds, this
          # also delays evictions.
          readinessProbe: {initialDelaySeconds: 35}
          volumeMounts:
            - {name: disk-0, mountPath: /srv/custos/disk-0}
            - {name: disk-1, mountPath: /srv/custos/disk-1}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    - metadata: {name: disk-0}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
    - metadata: {name: disk-1}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: custos-storage}
spec:
  clusterIP: None
  # A pod becomes ready only after the others have reached it.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/component: storage}
  ports: [{name: grpc, port: 7400}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: custos-storage}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/component: storage}}
---
# It has no permissions. It identifies the role to a certificate issuer.
apiVersion: v1
kind: ServiceAccount
metadata: {name: custos-storage}
