apiVersion: v1
kind: ResourceQuota
metadata:
  name: claims
  namespace: production
  annotations:
    aic.local/source: queue.production
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  # Twice the declared PVCs, so that a job cannot claim storage through its templates.
  hard:
    persistentvolumeclaims: "0"
    requests.storage: "0"
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: claims
  namespace: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  # Twice the declared PVCs, so that a job cannot claim storage through its templates.
  hard:
    persistentvolumeclaims: "2"
    requests.storage: 120Ti
