apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: node-disk
  annotations:
    aic.local/source: storage.node_disk
    storageclass.kubernetes.io/is-default-class: "true"
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
allowVolumeExpansion: false
parameters:
  nodePath: /var/lib/node-disk
provisioner: rancher.io/local-path
# Keeps the data if the PVC or its namespace is deleted.
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
