apiVersion: batch/v1
kind: CronJob
metadata: {name: custos-backup}
spec:
  schedule: "7,37 * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      # A Job that cannot start must not block all later ones.
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels: {app.kubernetes.io/name: custos, app.kubernetes.io/component: backup}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          initContainers:
            - name: backup
              image: custos
              imagePullPolicy: IfNotPresent
              command: [custos, --config, /client/backup.toml, cluster, backup, --to, $(LOCATION), --keep, "60"]
              envFrom:
                - configMapRef: {name: custos-backup}
                - secretRef: {name: custos-backup-bucket, optional: true}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                - {name: client, mountPath: /client, readOnly: true}
          containers:
            - name: verify
              image: custos
              imagePullPolicy: IfNotPresent
              command: [custos, cluster, backup, verify, --from, $(LOCATION)]
              envFrom:
                - configMapRef: {name: custos-backup}
                - secretRef: {name: custos-backup-bucket, optional: true}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backup, mountPath: /backup}
          volumes:
            - name: client
              secret: {secretName: custos-backup-client, defaultMode: 288} # 0440
            - name: backup
              persistentVolumeClaim: {claimName: custos-backup}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: custos-backup}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
