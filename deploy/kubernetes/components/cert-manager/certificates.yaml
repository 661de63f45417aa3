apiVersion: apps/v1
kind: StatefulSet
metadata: {name: custos-ledger}
spec:
  template:
    spec:
      containers:
        - name: custosd
          volumeMounts:
            - {name: tls, mountPath: /etc/custos/tls, readOnly: true}
      volumes:
        - name: tls
          csi:
            driver: csi.cert-manager.io
            readOnly: true
            volumeAttributes:
              csi.cert-manager.io/issuer-name: custos
              csi.cert-manager.io/common-name: ${POD_NAME}
              csi.cert-manager.io/dns-names: ${POD_NAME}.custos-ledger.${POD_NAMESPACE}.svc
              csi.cert-manager.io/uri-sans: custos://ledger/${POD_NAME}
              csi.cert-manager.io/key-usages: digital signature,server auth,client auth
              csi.cert-manager.io/duration: 2160h
              csi.cert-manager.io/fs-group: "10001"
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
            - {name: tls, mountPath: /etc/custos/tls, readOnly: true}
      volumes:
        - name: tls
          csi:
            driver: csi.cert-manager.io
            readOnly: true
            volumeAttributes:
              csi.cert-manager.io/issuer-name: custos
              csi.cert-manager.io/common-name: ${POD_NAME}
              csi.cert-manager.io/dns-names: ${POD_NAME}.custos-storage.${POD_NAMESPACE}.svc
              csi.cert-manager.io/uri-sans: custos://storage/${POD_NAME}
              csi.cert-manager.io/key-usages: digital signature,server auth,client auth
              csi.cert-manager.io/duration: 2160h
              csi.cert-manager.io/fs-group: "10001"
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
            - {name: tls, mountPath: /etc/custos/tls, readOnly: true}
      volumes:
        - name: tls
          csi:
            driver: csi.cert-manager.io
            readOnly: true
            volumeAttributes:
              csi.cert-manager.io/issuer-name: custos
              csi.cert-manager.io/common-name: ${POD_NAME}
              csi.cert-manager.io/dns-names: custos.${POD_NAMESPACE}.svc,custos-gateway.${POD_NAMESPACE}.svc,localhost
              csi.cert-manager.io/uri-sans: custos://gateway/${POD_NAME}
              csi.cert-manager.io/key-usages: digital signature,server auth,client auth
              csi.cert-manager.io/duration: 2160h
              csi.cert-manager.io/fs-group: "10001"
