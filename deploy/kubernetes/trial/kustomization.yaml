# A cluster for evaluation on three machines. It survives the loss of one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: custos
resources: [../base]
components: [../components/backup]
images:
  - {name: custos, newName: localhost/custos, newTag: 0.3.0}
  - {name: custos-media, newName: localhost/custos-media, newTag: 0.3.0}
replicas:
  - {name: custos-media, count: 0}
  - {name: custos-storage, count: 3}
patches:
  - path: certificates.yaml
