apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: starter
  namespace: monitoring
  annotations:
    aic.local/source: cluster.starter.observability
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  groups:
  - name: gpus
    rules:
    - alert: GpusNodeGpusMissing
      expr: kube_node_status_allocatable{resource="nvidia_com_gpu", node=~"shelf-gpu-[0-9]+"} < 4
      for: 10m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.node }},' network/cables.csv` in the bundle.
        runbook: Drain the node, and read `dmesg` and `nvidia-smi -q` on it.
        source: pool.gpus
        summary: Node {{ $labels.node }} offers {{ $value }} GPUs, which is fewer than in the design.
    - alert: GpusGpusMissing
      expr: (sum(kube_node_status_allocatable{resource="nvidia_com_gpu", node=~"shelf-gpu-[0-9]+"}) or vector(0)) < 8 unless on () ALERTS{alertname="GpusNodeGpusMissing"}
      for: 10m
      labels:
        resource: nvidia_com_gpu
        severity: critical
      annotations:
        runbook: Run `kubectl get nodes` to find the node that has left the cluster.
        source: pool.gpus
        summary: The pool has fewer allocatable nvidia.com/gpu than the 8 in the design.
    - alert: GpusPortDown
      expr: (node_network_up{device=~"datap0|datap1"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"shelf-gpu-[0-9]+"} != 1
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,{{ if eq $labels.device "datap0" }}{{ "data/0," }}{{ end }}{{ if eq $labels.device "datap1" }}{{ "data/1," }}{{ end }}' network/cables.csv` in the bundle.
        runbook: Reseat or replace the cable. Check the state of the switch port. Jobs fail on this node until you run `sh install/operate.sh drain NODE`.
        source: pool.gpus
        summary: Port {{ $labels.device }} of node {{ $labels.node }} is down.
    - alert: GpusPortSlow
      expr: (node_network_speed_bytes{device=~"datap0|datap1"}) * on (namespace, pod) group_left (node) kube_pod_info{node=~"shelf-gpu-[0-9]+"} < 25000000000 > 0
      for: 5m
      labels:
        severity: critical
      annotations:
        location: To find the rack, unit, switch port and cable label, run `grep ',{{ $labels.node }},[^,]*,[^,]*,{{ if eq $labels.device "datap0" }}{{ "data/0," }}{{ end }}{{ if eq $labels.device "datap1" }}{{ "data/1," }}{{ end }}' network/cables.csv` in the bundle.
        runbook: Reseat or replace the cable. Check the error counters of the switch port.
        source: pool.gpus
        summary: Port {{ $labels.device }} of node {{ $labels.node }} runs below its planned rate.
    - alert: GpusGpuXidApplication
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"shelf-gpu-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"shelf-gpu-[0-9]+"}), "listed", "yes", "xid", "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]") and on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        notify: "true"
        severity: info
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Restart the application. NVIDIA's Xid catalog prescribes no repair.
        source: pool.gpus.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: GpusGpuXidReset
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"shelf-gpu-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"shelf-gpu-[0-9]+"}), "listed", "yes", "xid", "4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]") and on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Run `sh install/operate.sh drain NODE`, reboot the node, and run `sh install/operate.sh uncordon NODE`. Have it serviced if the Xid returns.
        source: pool.gpus.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: GpusGpuXid
      expr: label_replace(count_values by (Hostname, hostname, gpu) ("xid", DCGM_FI_DEV_XID_ERRORS{Hostname=~"shelf-gpu-[0-9]+"} or DCGM_FI_DEV_XID_ERRORS{hostname=~"shelf-gpu-[0-9]+"}), "listed", "yes", "xid", "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]|0|3[78]|4[34]|6[367]|9[23]|10[67]|121|137|141|15[237]|16[01]|4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]") unless on (listed) label_replace(vector(1), "listed", "yes", "", "")
      for: 1m
      labels:
        severity: warning
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.Hostname }}{{ $labels.hostname }},' network/cables.csv` in the bundle.
        runbook: Follow the workflow for this code in NVIDIA's Xid catalog.
        source: pool.gpus.gpu
        summary: GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.
    - alert: GpusGpusIdle
      expr: avg by (Hostname, hostname) (DCGM_FI_DEV_GPU_UTIL{Hostname=~"shelf-gpu-[0-9]+"} or DCGM_FI_DEV_GPU_UTIL{hostname=~"shelf-gpu-[0-9]+"}) < 10
      for: 2h
      labels:
        notify: "true"
        severity: info
      annotations:
        runbook: Contact the job's owners, and check data loading and the queue first. Idle jobs are not moved automatically.
        source: pool.gpus
        summary: GPUs appear to be idle. Check data loading, communication, checkpointing and the queue.
    - alert: GpusGpuFailed
      expr: kube_node_status_condition{condition="GPUFailed", status="true", node=~"shelf-gpu-[0-9]+"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        location: To find the rack and unit, run `grep -m 1 ',{{ $labels.node }},' network/cables.csv` in the bundle.
        runbook: Run `sh install/operate.sh drain NODE`, reboot the node, and run `sh install/operate.sh uncordon NODE`. Have it serviced if the Xid returns.
        source: pool.gpus
        summary: Node {{ $labels.node }} takes no new jobs, because a GPU reported an Xid that needs a reset. `kubectl describe node {{ $labels.node }}` shows it.
  - name: queues
    rules:
    - alert: QueueWaiting
      expr: sum by (cluster_queue) (kueue_pending_workloads{cluster_queue=~"everyone"}) > 0
      for: 6h
      labels:
        notify: "true"
        severity: info
      annotations:
        runbook: Describe the Kueue Workload or the Volcano PodGroup to see why each job is pending. Run `aic capacity` to see which workloads fit.
        source: queue.everyone
        summary: A queue has had pending workloads for six hours.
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
    - alert: EtcdBackupOld
      expr: group by (node) (kube_node_info{node=~"shelf-cp"}) unless on (node) label_replace(abs(time() - kube_lease_renew_time{lease=~"aic-snapshot-.+"}) < 3600, "node", "$1", "lease", "aic-snapshot-(.+)")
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
  - name: gateways
    rules:
    - alert: OfficeCertificateExpires
      expr: kube_cronjob_status_last_schedule_time{namespace="aic-gateways", cronjob="office-certificate"} unless on (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="aic-gateways", cronjob="office-certificate"} > time() - 7200)
      for: 1h
      labels:
        severity: warning
      annotations:
        runbook: Replace it with `kubectl create secret tls office-tls -n aic-gateways --cert=tls.crt --key=tls.key --dry-run=client -o yaml | kubectl apply --server-side --force-conflicts -f -`.
        source: gateway.office
        summary: The certificate of gateway `office` is missing or expires within 21 days.
