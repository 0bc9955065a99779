# These components start before the ServiceMonitor CRD exists, so they cannot create their own monitors.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: cilium-agent
  namespace: monitoring
  annotations:
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  namespaceSelector:
    matchNames:
    - kube-system
  selector:
    matchLabels:
      k8s-app: cilium
  podMetricsEndpoints:
  - port: prometheus
    interval: 30s
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: cert-manager
  namespace: monitoring
  annotations:
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  namespaceSelector:
    matchNames:
    - cert-manager
  selector:
    matchLabels:
      app.kubernetes.io/name: cert-manager
  podMetricsEndpoints:
  - port: http-metrics
    interval: 30s
