apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata:
  name: hello
  namespace: research
  annotations:
    aic.local/description: Sums a number over all GPUs. To run your own script, list it in `files`.
    aic.local/source: workload.hello
  labels:
    app.kubernetes.io/managed-by: aic
    kueue.x-k8s.io/queue-name: research
    aic.local/design: lab
# `suspend` is omitted because Kueue's webhook sets it. Reapplying `suspend: true` would stop a running job.
spec:
  network:
    enableDNSHostnames: true
    subdomain: hello
    publishNotReadyAddresses: true
  failurePolicy:
    maxRestarts: 3
    # Deletes all old pods first, so that ranks from the previous run cannot join the new run.
    restartStrategy: BlockingRecreate
    rules:
    # An eviction does not count toward maxRestarts. A lost node does, if another rank exits before the eviction.
    - name: hostMaintenance
      action: RestartJobSetAndIgnoreMaxRestarts
      onJobFailureReasons:
      - PodFailurePolicy
      targetReplicatedJobs:
      - worker
  successPolicy:
    operator: All
  replicatedJobs:
  - name: worker
    replicas: 1
    template:
      spec:
        # The job cannot continue if one rank fails, so the JobSet restarts all pods.
        backoffLimit: 0
        completionMode: Indexed
        completions: 2
        parallelism: 2
        podFailurePolicy:
          rules:
          - action: FailJob
            onPodConditions:
            - status: "True"
              type: DisruptionTarget
        podReplacementPolicy: Failed
        template:
          metadata:
            annotations:
              aic.local/source: workload.hello
              # The interfaces are net1, net2, … in this order, so rail i is net(i+1).
              k8s.v1.cni.cncf.io/networks: default/rail0, default/rail1, default/rail2, default/rail3, default/rail4, default/rail5, default/rail6, default/rail7
              # Kueue deletes this pod if its node stays unreachable, so that the job can restart.
              kueue.x-k8s.io/safe-to-forcefully-delete: "true"
            labels:
              app.kubernetes.io/component: worker
              app.kubernetes.io/managed-by: aic
              app.kubernetes.io/name: hello
          spec:
            automountServiceAccountToken: false
            containers:
            - name: worker
              args:
              - |
                import torch, torch.distributed as dist
                dist.init_process_group()
                ranks = torch.ones(1, device=dist.get_node_local_rank() if torch.cuda.is_available() else "cpu")
                dist.all_reduce(ranks)
                print("ranks %d" % ranks.item())
                dist.destroy_process_group()
              command:
              - torchrun
              - --no-python
              - python
              - -c
              env:
              # torchrun reads each option from PET_<OPTION>, so the command needs no extra arguments.
              - name: PET_NNODES
                value: "2"
              - name: PET_NPROC_PER_NODE
                value: "8"
              - name: PET_MASTER_ADDR
                value: hello-worker-0-0.hello
              - name: PET_MASTER_PORT
                value: "29500"
              - name: PET_NODE_RANK
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.annotations['batch.kubernetes.io/job-completion-index']
              # Without an RDMA device, NCCL fails instead of silently falling back to TCP.
              # NCCL_IB_HCA is not set, because the pod sees only its virtual functions, whose names differ from the host's devices.
              - name: NCCL_NET
                value: IB
              # The rails are connected to each other above the leaf switches.
              - name: NCCL_CROSS_NIC
                value: "2"
              - name: NCCL_SOCKET_IFNAME
                value: =eth0
              - name: GLOO_SOCKET_IFNAME
                value: eth0
              - name: NCCL_DEBUG
                value: WARN
              image: nvcr.io/nvidia/pytorch:25.10-py3
              ports:
              - name: rendezvous
                containerPort: 29500
              # Requests equal limits (Guaranteed QoS), so the static CPU manager assigns exclusive CPUs.
              resources:
                limits:
                  cpu: "96"
                  ephemeral-storage: 10Gi
                  hugepages-1Gi: 64Gi
                  memory: 1200Gi
                  nvidia.com/gpu: "8"
                  nvidia.com/rail0: "1"
                  nvidia.com/rail1: "1"
                  nvidia.com/rail2: "1"
                  nvidia.com/rail3: "1"
                  nvidia.com/rail4: "1"
                  nvidia.com/rail5: "1"
                  nvidia.com/rail6: "1"
                  nvidia.com/rail7: "1"
                requests:
                  cpu: "96"
                  ephemeral-storage: 10Gi
                  hugepages-1Gi: 64Gi
                  memory: 1200Gi
                  nvidia.com/gpu: "8"
                  nvidia.com/rail0: "1"
                  nvidia.com/rail1: "1"
                  nvidia.com/rail2: "1"
                  nvidia.com/rail3: "1"
                  nvidia.com/rail4: "1"
                  nvidia.com/rail5: "1"
                  nvidia.com/rail6: "1"
                  nvidia.com/rail7: "1"
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  # RDMA needs IPC_LOCK to register memory with the NIC.
                  # An entrypoint can prepare its volumes as root, and then switch users.
                  add:
                  - AUDIT_WRITE
                  - CHOWN
                  - DAC_OVERRIDE
                  - FOWNER
                  - FSETID
                  - IPC_LOCK
                  - KILL
                  - MKNOD
                  - NET_BIND_SERVICE
                  - SETFCAP
                  - SETGID
                  - SETPCAP
                  - SETUID
                  - SYS_CHROOT
                  drop:
                  - ALL
                seccompProfile:
                  type: RuntimeDefault
              volumeMounts:
              - name: hugepages
                mountPath: /dev/hugepages
              - name: shm
                mountPath: /dev/shm
            enableServiceLinks: false
            restartPolicy: Never
            # Selects the GPU runtime. A pool's own RuntimeClass also adds its node selector and tolerations.
            runtimeClassName: nvidia-gpus
            serviceAccountName: hello
            terminationGracePeriodSeconds: 30
            volumes:
            - name: hugepages
              emptyDir:
                medium: HugePages-1Gi
            # This volume counts toward the container's memory limit.
            - name: shm
              emptyDir:
                medium: Memory
                sizeLimit: 16Gi
            tolerations:
            - key: node.kubernetes.io/unreachable
              operator: Exists
              effect: NoExecute
              tolerationSeconds: 110
            - key: node.kubernetes.io/not-ready
              operator: Exists
              effect: NoExecute
              tolerationSeconds: 110
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hello
  namespace: research
  annotations:
    aic.local/description: Sums a number over all GPUs. To run your own script, list it in `files`.
    aic.local/source: workload.hello
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
automountServiceAccountToken: false
