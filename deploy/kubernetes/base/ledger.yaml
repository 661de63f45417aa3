apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: custos-ledger
  labels: {app.kubernetes.io/component: ledger}
spec:
  # The configuration files list each member.
  replicas: 3
  serviceName: custos-ledger
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector: {matchLabels: {app.kubernetes.io/component: ledger}}
  template:
    metadata:
      labels: {app.kubernetes.io/component: ledger}
    spec:
      serviceAccountName: custos-ledger
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/component: ledger}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/component: ledger}}
      containers:
        - name: custosd
          args: [run, --config, /etc/custos/config/ledger.toml]
          # CoreDNS caches the old address of a pod for 30 seconds. Unlike minReadySeconds, this
          # also delays evictions.
          readinessProbe: {initialDelaySeconds: 35}
          ports: [{name: raft, containerPort: 7402}]
          volumeMounts:
            - {name: key, mountPath: /etc/custos/keys, readOnly: true}
      volumes:
        - name: key
          secret: {secretName: custos-backup-key, defaultMode: 288} # 0440
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: custos-ledger}
spec:
  clusterIP: None
  # A pod becomes ready only after the others have reached it.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/component: ledger}
  ports: [{name: grpc, port: 7400}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: custos-ledger}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/component: ledger}}
---
# It has no permissions. It identifies the role to a certificate issuer.
apiVersion: v1
kind: ServiceAccount
metadata: {name: custos-ledger}
