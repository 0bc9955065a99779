apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: disks-training
  namespace: aic-acceptance
  annotations:
    aic.local/source: pool.training
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  selector:
    matchLabels:
      aic-acceptance: training
  template:
    metadata:
      annotations:
        aic.local/source: pool.training
      labels:
        aic-acceptance: training
        app.kubernetes.io/managed-by: aic
        app.kubernetes.io/name: disks-training
    spec:
      automountServiceAccountToken: false
      containers:
      - name: test
        command:
        - sleep
        - infinity
        env:
        - name: FI_PROVIDER
          value: efa
        - name: NCCL_SOCKET_IFNAME
          value: =eth0
        - name: GLOO_SOCKET_IFNAME
          value: eth0
        - name: NCCL_DEBUG
          value: WARN
        image: docker.io/openeuler/fio:3.42-oe2403sp3
        resources:
          limits:
            ephemeral-storage: 2Gi
            hugepages-2Mi: 5Gi
            memory: 64Gi
            nvidia.com/gpu: "8"
            vpc.amazonaws.com/efa: "32"
          requests:
            cpu: "32"
            ephemeral-storage: 2Gi
            hugepages-2Mi: 5Gi
            memory: 64Gi
            nvidia.com/gpu: "8"
            vpc.amazonaws.com/efa: "32"
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            add:
            - IPC_LOCK
            drop:
            - ALL
          seccompProfile:
            type: RuntimeDefault
        volumeMounts:
        - name: hugepages
          mountPath: /dev/hugepages
        - name: shm
          mountPath: /dev/shm
        - name: scratch-2
          mountPath: /local
      enableServiceLinks: false
      runtimeClassName: nvidia-training
      terminationGracePeriodSeconds: 1
      volumes:
      - name: hugepages
        emptyDir:
          medium: HugePages-2Mi
      - name: shm
        emptyDir:
          medium: Memory
          sizeLimit: 8Gi
      - name: scratch-2
        emptyDir: {}
