# Never runs by itself: restore.sh creates Jobs from it. It fails unless the volume is empty.
apiVersion: batch/v1
kind: CronJob
metadata: {name: custos-restore}
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app.kubernetes.io/name: custos, app.kubernetes.io/component: restore}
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
          containers:
            - name: restore
              image: custos
              imagePullPolicy: IfNotPresent
              command: [custosd, restore, --from, $(LOCATION), --config, /etc/custos/config/ledger.toml]
              envFrom:
                - configMapRef: {name: custos-backup}
                - secretRef: {name: custos-backup-bucket, optional: true}
                - configMapRef: {name: custos-settings}
              env:
                - {name: POD_NAME, value: custos-ledger-0}
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                - {name: config, mountPath: /etc/custos/config, readOnly: true}
                - {name: key, mountPath: /etc/custos/keys, readOnly: true}
                - {name: data, mountPath: /var/lib/custos}
          volumes:
            - name: config
              configMap: {name: custos-config}
            - name: key
              secret: {secretName: custos-backup-key, defaultMode: 288} # 0440
            - name: data
              persistentVolumeClaim: {claimName: data-custos-ledger-0}
            - name: backup
              persistentVolumeClaim: {claimName: custos-backup}
