crds:
  enabled: true
prometheus:
  prometheusSpec:
    replicas: 2
    retention: 15d
    retentionSize: 90GB
    storageSpec:
      volumeClaimTemplate:
        spec:
          storageClassName: ceph-shared
          accessModes:
          - ReadWriteOnce
          resources:
            requests:
              storage: 100Gi
    resources:
      requests:
        cpu: "1"
        memory: 8Gi
      limits:
        memory: 8Gi
    ruleSelectorNilUsesHelmValues: false
    # Select ServiceMonitors from all Helm releases, not only this release.
    serviceMonitorSelectorNilUsesHelmValues: false
    podMonitorSelectorNilUsesHelmValues: false
    probeSelectorNilUsesHelmValues: false
alertmanager:
  alertmanagerSpec:
    replicas: 3
grafana:
  enabled: true
  rbac:
    namespaced: true
  sidecar:
    dashboards:
      searchNamespace: monitoring
# Cilium replaces kube-proxy.
kubeProxy:
  enabled: false
kubeEtcd:
  enabled: true
  endpoints:
  - "10.10.0.64"
  - "10.10.0.72"
  - "10.10.0.80"
  # Use etcd's HTTP metrics port, because the client port requires a certificate.
  service:
    port: 2381
    targetPort: 2381
kubeControllerManager:
  endpoints:
  - "10.10.0.64"
  - "10.10.0.72"
  - "10.10.0.80"
kubeScheduler:
  endpoints:
  - "10.10.0.64"
  - "10.10.0.72"
  - "10.10.0.80"
prometheus-node-exporter:
  # Monitor every node, including tainted nodes.
  tolerations:
  - operator: Exists
    effect: NoSchedule
