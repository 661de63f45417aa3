# Each pod gets a key that never leaves its machine, and a certificate that is renewed while it runs.
# Needs cert-manager and its csi-driver. docs/reference/security.md says how to restrict the issuer.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [issuer.yaml]
patches:
  - path: certificates.yaml
