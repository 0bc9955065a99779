apiVersion: v1
kind: ResourceQuota
metadata:
  name: claims
  namespace: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  # Twice the declared PVCs, so that a job cannot claim storage through its templates.
  hard:
    persistentvolumeclaims: "0"
    requests.storage: "0"
