# Each container sees only its own key, but its machine has the keys of all pods of the role. Gateways
# have no ordinal and share one key. A changed Secret reaches only new pods.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: custos-ledger}
spec:
  template:
    spec:
      containers:
        - name: custosd
          volumeMounts:
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/ca.crt, subPath: ca.pem}
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/tls.crt, subPathExpr: $(POD_NAME).pem}
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/tls.key, subPathExpr: $(POD_NAME).key.pem}
      volumes:
        - name: tls
          secret: {secretName: custos-ledger-certificates, defaultMode: 288} # 0440
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: custos-storage}
spec:
  template:
    spec:
      containers:
        - name: custosd
          volumeMounts:
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/ca.crt, subPath: ca.pem}
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/tls.crt, subPathExpr: $(POD_NAME).pem}
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/tls.key, subPathExpr: $(POD_NAME).key.pem}
      volumes:
        - name: tls
          secret: {secretName: custos-storage-certificates, defaultMode: 288} # 0440
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: custos-gateway}
spec:
  template:
    spec:
      containers:
        - name: custosd
          volumeMounts:
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/ca.crt, subPath: ca.pem}
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/tls.crt, subPath: custos-gateway.pem}
            - {name: tls, readOnly: true, mountPath: /etc/custos/tls/tls.key, subPath: custos-gateway.key.pem}
      volumes:
        - name: tls
          secret: {secretName: custos-gateway-certificates, defaultMode: 288} # 0440
