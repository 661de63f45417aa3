apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: custos}
spec:
  ca: {secretName: custos-authority}
