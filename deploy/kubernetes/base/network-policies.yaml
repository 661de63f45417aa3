# Pods of Custos reach only DNS and each other, and accept only what the policies below allow.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: custos}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: custos}}
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector: {matchLabels: {app.kubernetes.io/name: custos}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: custos-ledger}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/component: ledger}}
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/component: ledger}}
      ports: [{port: 7402}]
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/component: gateway}}
        - podSelector: {matchLabels: {app.kubernetes.io/component: storage}}
      ports: [{port: 7400}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: custos-storage}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/component: storage}}
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/component: gateway}}
        - podSelector: {matchLabels: {app.kubernetes.io/component: storage}}
      ports: [{port: 7400}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: custos-gateway}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/component: gateway}}
  ingress:
    - ports: [{port: 7400}, {port: 7480}]
