apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard-gpus
  namespace: monitoring
  annotations:
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: atlas
data:
  gpus.json: |
    {
      "uid": "aic-gpus",
      "title": "atlas: gpus",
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
  name: dashboard-fabric
  namespace: monitoring
  annotations:
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: atlas
data:
  fabric.json: |
    {
      "uid": "aic-fabric",
      "title": "atlas: fabric",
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
          "title": "Sent by the busiest host, by rail",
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
              "unit": "Bps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (device) (rate(node_infiniband_port_data_transmitted_bytes_total[5m]))",
              "legendFormat": "{{device}}"
            },
            {
              "refId": "B",
              "expr": "vector(50000000000)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 2,
          "type": "timeseries",
          "title": "Received by the busiest host, by rail",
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
              "unit": "Bps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (device) (rate(node_infiniband_port_data_received_bytes_total[5m]))",
              "legendFormat": "{{device}}"
            },
            {
              "refId": "B",
              "expr": "vector(50000000000)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 3,
          "type": "timeseries",
          "title": "Slowest port, by rail",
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
              "unit": "Bps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "min by (device) (node_infiniband_rate_bytes_per_second)",
              "legendFormat": "{{device}}"
            },
            {
              "refId": "B",
              "expr": "vector(50000000000)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "Links that went down",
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
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (device) (increase(node_infiniband_link_downed_total[1h]))",
              "legendFormat": "{{device}}"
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
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: atlas
data:
  storage.json: |
    {
      "uid": "aic-storage",
      "title": "atlas: storage",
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
        },
        {
          "id": 2,
          "type": "timeseries",
          "title": "Read from Ceph",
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
              "unit": "Bps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(rate(ceph_osd_op_r_out_bytes[5m]))",
              "legendFormat": "measured"
            },
            {
              "refId": "B",
              "expr": "vector(450000000000)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 3,
          "type": "timeseries",
          "title": "Written to Ceph",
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
              "unit": "Bps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(rate(ceph_osd_op_w_in_bytes[5m]))",
              "legendFormat": "measured"
            },
            {
              "refId": "B",
              "expr": "vector(44000000000)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "Ceph filled",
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
              "unit": "percentunit",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "ceph_cluster_total_used_bytes / ceph_cluster_total_bytes",
              "legendFormat": "filled"
            },
            {
              "refId": "B",
              "expr": "vector(0.85)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 5,
          "type": "timeseries",
          "title": "Disks that are up",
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
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(ceph_osd_up)",
              "legendFormat": "up"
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
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: atlas
data:
  queues.json: |
    {
      "uid": "aic-queues",
      "title": "atlas: queues",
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
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    grafana_dashboard: "1"
    aic.local/design: atlas
data:
  control-plane.json: |
    {
      "uid": "aic-control-plane",
      "title": "atlas: control-plane",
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
        },
        {
          "id": 3,
          "type": "timeseries",
          "title": "etcd fsync, p99",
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
              "unit": "s",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])))",
              "legendFormat": "{{instance}}"
            },
            {
              "refId": "B",
              "expr": "vector(0.01)",
              "legendFormat": "design"
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "etcd database",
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
              "unit": "bytes",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (instance) (etcd_mvcc_db_total_size_in_bytes)",
              "legendFormat": "{{instance}}"
            }
          ]
        },
        {
          "id": 5,
          "type": "timeseries",
          "title": "etcd leader changes",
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
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max(increase(etcd_server_leader_changes_seen_total[1h]))",
              "legendFormat": "an hour"
            }
          ]
        }
      ]
    }
