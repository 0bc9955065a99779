apiVersion: v1
kind: Namespace
metadata:
  name: aic-acceptance
  annotations:
    aic.local/source: cluster.starter
  labels:
    app.kubernetes.io/managed-by: aic
    pod-security.kubernetes.io/enforce: privileged
    aic.local/design: starter
