apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard-gpus
  namespace: monitoring
  annotations:
    aic.local/source: cluster.train.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: train
data:
  gpus.json: |
    {
      "uid": "aic-gpus",
      "title": "train: gpus",
      "tags": [
        "aic"
      ],
      "schemaVersion": 39,
      "refresh": "1m",
      "time": {
        "from": "now-6h",
        "to": "now"
      },
      "panels": [
        {
          "id": 1,
          "type": "timeseries",
          "title": "Busy",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "percent",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "avg by (Hostname, hostname) (DCGM_FI_DEV_GPU_UTIL)",
              "legendFormat": "{{Hostname}}{{hostname}}"
            }
          ]
        },
        {
          "id": 2,
          "type": "timeseries",
          "title": "Tensor cores busy",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 12,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "percentunit",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "avg by (Hostname, hostname) (DCGM_FI_PROF_PIPE_TENSOR_ACTIVE)",
              "legendFormat": "{{Hostname}}{{hostname}}"
            }
          ]
        },
        {
          "id": 3,
          "type": "timeseries",
          "title": "Memory in use",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 8,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "decmbytes",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (Hostname, hostname) (DCGM_FI_DEV_FB_USED)",
              "legendFormat": "{{Hostname}}{{hostname}}"
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "Power",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 12,
            "y": 8,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "watt",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (Hostname, hostname) (DCGM_FI_DEV_POWER_USAGE)",
              "legendFormat": "{{Hostname}}{{hostname}}"
            }
          ]
        },
        {
          "id": 5,
          "type": "timeseries",
          "title": "Temperature",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 16,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "celsius",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (Hostname, hostname) (DCGM_FI_DEV_GPU_TEMP)",
              "legendFormat": "{{Hostname}}{{hostname}}"
            }
          ]
        },
        {
          "id": 6,
          "type": "timeseries",
          "title": "Last Xid error",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 12,
            "y": 16,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (Hostname, hostname, gpu) (DCGM_FI_DEV_XID_ERRORS) > 0",
              "legendFormat": "{{Hostname}}{{hostname}} GPU {{gpu}}"
            }
          ]
        }
      ]
    }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard-storage
  namespace: monitoring
  annotations:
    aic.local/source: cluster.train.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: train
data:
  storage.json: |
    {
      "uid": "aic-storage",
      "title": "train: storage",
      "tags": [
        "aic"
      ],
      "schemaVersion": 39,
      "refresh": "1m",
      "time": {
        "from": "now-6h",
        "to": "now"
      },
      "panels": [
        {
          "id": 1,
          "type": "timeseries",
          "title": "Volumes filled",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "percentunit",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes / kubelet_volume_stats_capacity_bytes)",
              "legendFormat": "{{namespace}}/{{persistentvolumeclaim}}"
            }
          ]
        }
      ]
    }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard-queues
  namespace: monitoring
  annotations:
    aic.local/source: cluster.train.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: train
data:
  queues.json: |
    {
      "uid": "aic-queues",
      "title": "train: queues",
      "tags": [
        "aic"
      ],
      "schemaVersion": 39,
      "refresh": "1m",
      "time": {
        "from": "now-6h",
        "to": "now"
      },
      "panels": [
        {
          "id": 1,
          "type": "timeseries",
          "title": "Waiting",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (cluster_queue) (kueue_pending_workloads)",
              "legendFormat": "{{cluster_queue}}"
            }
          ]
        },
        {
          "id": 2,
          "type": "timeseries",
          "title": "Running",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 12,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (cluster_queue) (kueue_admitted_active_workloads)",
              "legendFormat": "{{cluster_queue}}"
            }
          ]
        },
        {
          "id": 3,
          "type": "timeseries",
          "title": "Of the quota in use",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 8,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "percentunit",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (cluster_queue, resource) (kueue_cluster_queue_resource_usage) / sum by (cluster_queue, resource) (kueue_cluster_queue_nominal_quota)",
              "legendFormat": "{{cluster_queue}} {{resource}}"
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "Time until admission, 90 of 100 workloads",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 12,
            "y": 8,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.9, sum by (cluster_queue, le) (rate(kueue_admission_wait_time_seconds_bucket[1h])))",
              "legendFormat": "{{cluster_queue}}"
            }
          ]
        }
      ]
    }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard-control-plane
  namespace: monitoring
  annotations:
    aic.local/source: cluster.train.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: train
data:
  control-plane.json: |
    {
      "uid": "aic-control-plane",
      "title": "train: control-plane",
      "tags": [
        "aic"
      ],
      "schemaVersion": 39,
      "refresh": "1m",
      "time": {
        "from": "now-6h",
        "to": "now"
      },
      "panels": [
        {
          "id": 1,
          "type": "timeseries",
          "title": "API requests, p99",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 0,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.99, sum by (verb, le) (rate(apiserver_request_duration_seconds_bucket{verb!~\"WATCH|CONNECT\"}[5m])))",
              "legendFormat": "{{verb}}"
            }
          ]
        },
        {
          "id": 2,
          "type": "timeseries",
          "title": "API requests in flight",
          "datasource": {
            "type": "prometheus",
            "uid": "prometheus"
          },
          "gridPos": {
            "x": 12,
            "y": 0,
            "w": 12,
            "h": 8
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (request_kind) (apiserver_current_inflight_requests)",
              "legendFormat": "{{request_kind}}"
            }
          ]
        }
      ]
    }
