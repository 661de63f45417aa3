# Backs up the ledger twice an hour, and has the template of the Job that restores it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [backup.yaml, restore.yaml]
configMapGenerator:
  # For s3://BUCKET/PREFIX, also create the Secret custos-backup-bucket with AWS_ENDPOINT_URL, AWS_REGION,
  # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and a NetworkPolicy that allows the connection.
  - name: custos-backup
    literals: [LOCATION=/backup/custos]
