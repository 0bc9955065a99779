# These components start before the ServiceMonitor CRD exists, so they cannot create their own monitors.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: cilium-agent
  namespace: monitoring
  annotations:
    aic.local/source: cluster.starter.observability
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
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
