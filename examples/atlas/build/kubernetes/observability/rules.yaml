apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: atlas
  namespace: monitoring
  annotations:
    aic.local/source: cluster.atlas.observability
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  groups:
  - name: inference
    rules:
    - alert: InferenceNodeGpusMissing
      expr: kube_node_status_allocatable{resource="nvidia_com_gpu_shared", node=~"infra-[0-9]+-l40s-[0-9]+"} < 16
      for: 10m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.node }},' network/cables.csv` in the bundle.
        runbook: Drain the node, and read `dmesg` and `nvidia-smi -q` on it.
        source: pool.inference
        summary: Node {{ $labels.node }} offers {{ $value }} GPUs, which is fewer than in the design.
    - alert: InferenceGpusMissing
      expr: (sum(kube_node_status_allocatable{resource="nvidia_com_gpu_shared", node=~"infra-[0-9]+-l40s-[0-9]+"}) or vector(0)) < 128 unless on () ALERTS{alertname="InferenceNodeGpusMissing"}
      for: 10m
      labels:
        resource: nvidia_com_gpu_shared
        severity: critical
      annotations:
        runbook: Run `kubectl get nodes` to find the node that has left the cluster.
        source: pool.inference
        summary: The pool has fewer allocatable nvidia.com/gpu.shared than the 128 in the design.
    - alert: InferencePortDown
      expr: (node_network_up{device=~"datap0|datap1"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"infra-[0-9]+-l40s-[0-9]+"} != 1
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,{{ if eq $labels.device "datap0" }}{{ "data/0," }}{{ end }}{{ if eq $labels.device "datap1" }}{{ "data/1," }}{{ end }}' network/cables.csv` in the bundle.
        runbook: Reseat or replace the cable. Check the state of the switch port. Jobs fail on this node until you run `sh install/operate.sh drain NODE`.
        source: pool.inference
        summary: Port {{ $labels.device }} of node {{ $labels.node }} is down.
    - alert: InferencePortSlow
      expr: (node_network_speed_bytes{device=~"datap0|datap1"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"infra-[0-9]+-l40s-[0-9]+"} < 25000000000 > 0
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,{{ if eq $labels.device "datap0" }}{{ "data/0," }}{{ end }}{{ if eq $labels.device "datap1" }}{{ "data/1," }}{{ end }}' network/cables.csv` in the bundle.
        runbook: Reseat or replace the cable. Check the error counters of the switch port.
        source: pool.inference
        summary: Port {{ $labels.device }} of node {{ $labels.node }} runs below its planned rate.
    - alert: InferenceGpuXidApplication
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"infra-[0-9]+-l40s-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"infra-[0-9]+-l40s-[0-9]+"}), "listed", "yes", "xid", "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]") and on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        notify: "true"
        severity: info
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Restart the application. NVIDIA's Xid catalog prescribes no repair.
        source: pool.inference.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: InferenceGpuXidReset
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"infra-[0-9]+-l40s-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"infra-[0-9]+-l40s-[0-9]+"}), "listed", "yes", "xid", "4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]") and on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Run `sh install/operate.sh drain NODE`, reboot the node, and run `sh install/operate.sh uncordon NODE`. Have it serviced if the Xid returns.
        source: pool.inference.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: InferenceGpuXid
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"infra-[0-9]+-l40s-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"infra-[0-9]+-l40s-[0-9]+"}), "listed", "yes", "xid", "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]|0|3[78]|4[34]|6[367]|9[23]|10[67]|121|137|141|15[237]|16[01]|4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]") unless on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        severity: warning
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Follow the workflow for this code in NVIDIA's Xid catalog.
        source: pool.inference.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: InferenceGpusIdle
      expr: avg by (Hostname, hostname) (DCGM_FI_DEV_GPU_UTIL{Hostname=~"infra-[0-9]+-l40s-[0-9]+"} or DCGM_FI_DEV_GPU_UTIL{hostname=~"infra-[0-9]+-l40s-[0-9]+"}) < 10
      for: 2h
      labels:
        notify: "true"
        severity: info
      annotations:
        runbook: Contact the job's owners, and check data loading and the queue first. Idle jobs are not moved automatically.
        source: pool.inference
        summary: GPUs appear to be idle. Check data loading, communication, checkpointing and the queue.
  - name: training
    rules:
    - alert: TrainingNodeGpusMissing
      expr: kube_node_status_allocatable{resource="nvidia_com_gpu", node=~"train-[0-9]+-h100-[0-9]+"} < 8
      for: 10m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.node }},' network/cables.csv` in the bundle.
        runbook: Drain the node, and read `dmesg` and `nvidia-smi -q` on it.
        source: pool.training
        summary: Node {{ $labels.node }} offers {{ $value }} GPUs, which is fewer than in the design.
    - alert: TrainingGpusMissing
      expr: (sum(kube_node_status_allocatable{resource="nvidia_com_gpu", node=~"train-[0-9]+-h100-[0-9]+"}) or vector(0)) < 256 unless on () ALERTS{alertname="TrainingNodeGpusMissing"}
      for: 10m
      labels:
        resource: nvidia_com_gpu
        severity: critical
      annotations:
        runbook: Run `kubectl get nodes` to find the node that has left the cluster.
        source: pool.training
        summary: The pool has fewer allocatable nvidia.com/gpu than the 256 in the design.
    - alert: TrainingRailMissing
      expr: sum by (resource) (kube_node_status_allocatable{resource=~"nvidia_com_rail[0-9]+", node=~"train-[0-9]+-h100-[0-9]+"}) < 32
      for: 10m
      labels:
        severity: critical
      annotations:
        runbook: Compare the host's ports with network/cables.csv. The usual cause is a loose cable or a cable in the wrong port.
        source: pool.training.rdma
        summary: A rail has fewer available ports than expected. The design has one port per host, 32 in total.
    - alert: TrainingRailSlow
      expr: sum by (node) (((node_infiniband_rate_bytes_per_second >= bool 50000000000) * (node_infiniband_state_id == bool 4) unless on (namespace, pod, device) node_infiniband_info{hca_type=~"MT41(14|16|18|20|22|24|26|683)"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"train-[0-9]+-h100-[0-9]+"}) < 8
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,' network/cables.csv` in the bundle.
        runbook: Find the port's cable in network/cables.csv, then reseat or replace it. Check the error counters of the switch port.
        source: pool.training
        summary: Node {{ $labels.node }} has only {{ $value }} active RDMA ports at the rate of its rails.
    - alert: TrainingPortDown
      expr: (node_network_up{device=~"storage0p0|storage1p0"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"train-[0-9]+-h100-[0-9]+"} != 1 or (node_infiniband_state_id != 4 and max_over_time(node_infiniband_state_id[7d]) >= 4 unless on (namespace, pod, device) node_infiniband_info{hca_type=~"MT41(14|16|18|20|22|24|26|683)"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"train-[0-9]+-h100-[0-9]+"}
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,{{ if eq $labels.device "storage0p0" }}{{ "storage0/0," }}{{ end }}{{ if eq $labels.device "storage1p0" }}{{ "storage1/0," }}{{ end }}' network/cables.csv` in the bundle.
        runbook: Reseat or replace the cable. Check the state of the switch port. Jobs fail on this node until you run `sh install/operate.sh drain NODE`.
        source: pool.training
        summary: Port {{ $labels.device }} of node {{ $labels.node }} is down.
    - alert: TrainingPortSlow
      expr: (node_network_speed_bytes{device=~"storage0p0|storage1p0"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"train-[0-9]+-h100-[0-9]+"} < 50000000000 > 0 or (node_infiniband_rate_bytes_per_second < max_over_time(node_infiniband_rate_bytes_per_second[7d]) and node_infiniband_state_id == 4 unless on (namespace, pod, device) node_infiniband_info{hca_type=~"MT41(14|16|18|20|22|24|26|683)"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"train-[0-9]+-h100-[0-9]+"}
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,{{ if eq $labels.device "storage0p0" }}{{ "storage0/0," }}{{ end }}{{ if eq $labels.device "storage1p0" }}{{ "storage1/0," }}{{ end }}' network/cables.csv` in the bundle.
        runbook: Reseat or replace the cable. Check the error counters of the switch port.
        source: pool.training
        summary: Port {{ $labels.device }} of node {{ $labels.node }} runs below its planned rate.
    - alert: TrainingGpuXidApplication
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"train-[0-9]+-h100-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"train-[0-9]+-h100-[0-9]+"}), "listed", "yes", "xid", "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]") and on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        notify: "true"
        severity: info
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Restart the application. NVIDIA's Xid catalog prescribes no repair.
        source: pool.training.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: TrainingGpuXidReset
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"train-[0-9]+-h100-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"train-[0-9]+-h100-[0-9]+"}), "listed", "yes", "xid", "4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]") and on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Run `sh install/operate.sh drain NODE`, reboot the node, and run `sh install/operate.sh uncordon NODE`. Have it serviced if the Xid returns.
        source: pool.training.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: TrainingGpuXid
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"train-[0-9]+-h100-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"train-[0-9]+-h100-[0-9]+"}), "listed", "yes", "xid", "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]|0|3[78]|4[34]|6[367]|9[23]|10[67]|121|137|141|15[237]|16[01]|4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]") unless on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        severity: warning
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Follow the workflow for this code in NVIDIA's Xid catalog.
        source: pool.training.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: TrainingGpusIdle
      expr: avg by (Hostname, hostname) (DCGM_FI_DEV_GPU_UTIL{Hostname=~"train-[0-9]+-h100-[0-9]+"} or DCGM_FI_DEV_GPU_UTIL{hostname=~"train-[0-9]+-h100-[0-9]+"}) < 10
      for: 2h
      labels:
        notify: "true"
        severity: info
      annotations:
        runbook: Contact the job's owners, and check data loading and the queue first. Idle jobs are not moved automatically.
        source: pool.training
        summary: GPUs appear to be idle. Check data loading, communication, checkpointing and the queue.
    - alert: TrainingGpuFailed
      expr: kube_node_status_condition{condition="GPUFailed", status="true", node=~"train-[0-9]+-h100-[0-9]+"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.node }},' network/cables.csv` in the bundle.
        runbook: Run `sh install/operate.sh drain NODE`, reboot the node, and run `sh install/operate.sh uncordon NODE`. Have it serviced if the Xid returns.
        source: pool.training
        summary: Node {{ $labels.node }} takes no new jobs, because a GPU reported an Xid that needs a reset. `kubectl describe node {{ $labels.node }}` shows it.
  - name: queues
    rules:
    - alert: QueueWaiting
      expr: sum by (cluster_queue) (kueue_pending_workloads{cluster_queue=~"research|production"}) > 0
      for: 6h
      labels:
        notify: "true"
        severity: info
      annotations:
        runbook: Describe the Kueue Workload or the Volcano PodGroup to see why each job is pending. Run `aic capacity` to see which workloads fit.
        source: queue.research
        summary: A queue has had pending workloads for six hours.
  - name: storage
    rules:
    - alert: CephFill
      expr: ceph_cluster_total_used_bytes / ceph_cluster_total_bytes > 0.500
      for: 10m
      labels:
        severity: critical
      annotations:
        runbook: Delete old checkpoints and snapshots, or add hosts. Above this limit, Ceph cannot recover automatically from the loss of a failure domain.
        source: storage.ceph
        summary: Storage `ceph` is more than 50% full, which exceeds its usable capacity.
    - alert: CephHealthError
      expr: ceph_health_status == 2
      for: 5m
      labels:
        severity: critical
      annotations:
        runbook: Run `kubectl -n rook-ceph describe cephcluster` to see the failed checks.
        source: storage.ceph
        summary: Ceph reports HEALTH_ERR.
    - alert: CephHealthWarning
      expr: ceph_health_status == 1
      for: 30m
      labels:
        severity: warning
      annotations:
        runbook: Run `kubectl -n rook-ceph describe cephcluster` to see the failed checks.
        source: storage.ceph
        summary: Ceph has reported HEALTH_WARN for 30 minutes.
    - alert: CephHealthUnknown
      expr: absent(ceph_health_status)
      for: 15m
      labels:
        severity: critical
      annotations:
        runbook: Run `kubectl -n rook-ceph get pods -o wide`, and repair the daemon's host. If the host is gone, run `sh install/operate.sh ceph-recover HOST` to start the recovery.
        source: storage.ceph
        summary: No Ceph manager reports metrics.
    - alert: CephOsdDown
      expr: ceph_osd_up == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        runbook: Run `kubectl -n rook-ceph get pods -o wide`. If the OSD's host is down, repair it, or run `sh install/operate.sh ceph-recover HOST`. If only the disk has failed, run `sh install/operate.sh ceph-evacuate-disks HOST osd.ID`, and see `aic explain storage-drivers`.
        source: storage.ceph
        summary: "{{ $labels.ceph_daemon }} is down."
    - alert: CephMonitorDown
      expr: ceph_mon_quorum_status == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        runbook: Run `kubectl -n rook-ceph get pods -o wide`, and repair the daemon's host. If the host is gone, run `sh install/operate.sh ceph-recover HOST` to start the recovery.
        source: storage.ceph
        summary: "{{ $labels.ceph_daemon }} is not in the quorum."
    - alert: CephDataUnavailable
      expr: ceph_pg_total - ceph_pg_active > 0
      for: 5m
      labels:
        severity: critical
      annotations:
        runbook: Run `kubectl -n rook-ceph get pods -o wide`, and repair the daemon's host. If the host is gone, run `sh install/operate.sh ceph-recover HOST` to start the recovery.
        source: storage.ceph
        summary: "{{ $value }} placement groups of pool {{ $labels.pool_id }} serve no I/O."
    - alert: LlamaCheckpointsFull
      expr: kubelet_volume_stats_used_bytes{namespace="research", persistentvolumeclaim="checkpoints"} / kubelet_volume_stats_capacity_bytes{namespace="research", persistentvolumeclaim="checkpoints"} > 0.95
      for: 10m
      labels:
        severity: warning
      annotations:
        runbook: Delete old checkpoints. A job that cannot write a checkpoint loses its progress at the next restart.
        source: volume.checkpoints
        summary: "Volume `checkpoints` is nearly full (size: 60TiB, checkpoints kept: 50, checkpoint size: 1.1TiB)."
  - name: control-plane
    rules:
    - alert: EtcdFsyncSlow
      expr: histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.01
      for: 10m
      labels:
        severity: critical
      annotations:
        runbook: Check whether other processes use the etcd disk. To replace it, follow "Replace an etcd disk" in `aic explain growth.md`.
        source: control_plane.etcd
        summary: The p99 fsync latency of etcd is above 10 ms.
    - alert: ControlPlaneMemberDown
      expr: (count(kube_node_status_condition{condition="Ready", status="true", node=~"infra-[0-9]+-cp"} == 1) or vector(0)) < 3
      for: 5m
      labels:
        severity: critical
      annotations:
        runbook: Restore or replace the node before you do any other control plane maintenance.
        source: control_plane
        summary: "One of 3 control plane nodes is down: one more failure will make the API server unavailable."
    - alert: EtcdBackupOld
      expr: group by (node) (kube_node_info{node=~"infra-[0-9]+-cp"}) unless on (node) label_replace(abs(time() - kube_lease_renew_time{lease=~"aic-snapshot-.+"}) < 3600, "node", "$1", "lease", "aic-snapshot-(.+)")
      for: 7h
      labels:
        severity: warning
      annotations:
        runbook: Run `journalctl -u aic-snapshot` on the host that the `node` label names.
        source: control_plane
        summary: A control plane host has not saved its last scheduled etcd snapshot.
    - alert: ControlPlaneCertificatesExpire
      expr: kube_lease_renew_time{lease=~"aic-certificates-.+"} - time() < 30 * 86400
      for: 15m
      labels:
        severity: critical
      annotations:
        runbook: The automatic renewal has failed. Run `journalctl -u aic-certificates` on the host that the `lease` label names.
        source: control_plane
        summary: The certificates of a control plane host expire within 30 days.
  - name: recovery
    rules:
    - alert: PodsAwaitFence
      expr: count by (node) ((kube_pod_info{created_by_kind!~"ReplicaSet|DaemonSet|Node"} or (kube_pod_info and on (namespace, pod) (kube_pod_spec_volumes_persistentvolumeclaims_info and on (namespace, persistentvolumeclaim) kube_persistentvolumeclaim_access_mode{access_mode=~"ReadWriteOnce.*"}))) and on (namespace, pod) (kube_pod_deletion_timestamp < time() - 120)) and on (node) kube_node_spec_taint{key="node.kubernetes.io/unreachable"}
      for: 1m
      labels:
        severity: critical
      annotations:
        runbook: Switch the machine off, and run `sh install/operate.sh fence NODE`. After the repair, run `sh install/operate.sh uncordon NODE`.
        source: cluster
        summary: Pods on an unreachable node keep their workloads from restarting.
