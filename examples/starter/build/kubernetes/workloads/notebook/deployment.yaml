apiVersion: apps/v1
kind: Deployment
metadata:
  name: notebook
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
  labels:
    app.kubernetes.io/managed-by: aic
    app.kubernetes.io/name: notebook
    aic.local/design: starter
spec:
  # Allows time to pull an image of tens of gigabytes and to load the model.
  progressDeadlineSeconds: 1200
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: notebook
  strategy:
    type: Recreate
  template:
    metadata:
      annotations:
        aic.local/source: workload.notebook
      labels:
        aic.local/callable: "true"
        aic.local/shares-hosts: "true"
        aic.local/writes-notebooks: "true"
        app.kubernetes.io/managed-by: aic
        app.kubernetes.io/name: notebook
    spec:
      affinity:
        # Small servers share hosts, which leaves whole hosts for the jobs of queue `everyone`.
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  aic.local/shares-hosts: "true"
              namespaceSelector: {}
              topologyKey: kubernetes.io/hostname
            weight: 100
        # A new pod waits until the old one is gone, so that its volume has one writer.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                aic.local/writes-notebooks: "true"
            topologyKey: kubernetes.io/os
      automountServiceAccountToken: false
      containers:
      - name: notebook
        image: quay.io/jupyter/pytorch-notebook:cuda12-2026-07-20
        # Delays shutdown so that the pod is removed from the Service endpoints first.
        lifecycle:
          preStop:
            sleep:
              seconds: 10
        livenessProbe:
          failureThreshold: 6
          periodSeconds: 10
          tcpSocket:
            port: http
          timeoutSeconds: 5
        ports:
        - name: http
          containerPort: 8888
        # TCP probe, because no port sets `health`.
        readinessProbe:
          failureThreshold: 3
          periodSeconds: 5
          tcpSocket:
            port: http
        # The pool does not pin CPUs, so there is no CPU limit. A limit would only cause throttling.
        resources:
          limits:
            ephemeral-storage: 10Gi
            memory: 32Gi
            nvidia.com/gpu: "1"
          requests:
            cpu: "8"
            ephemeral-storage: 10Gi
            memory: 32Gi
            nvidia.com/gpu: "1"
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            # An entrypoint can prepare its volumes as root, and then switch users.
            add:
            - AUDIT_WRITE
            - CHOWN
            - DAC_OVERRIDE
            - FOWNER
            - FSETID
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
        # Allows ten minutes to load the model before the liveness probe starts.
        startupProbe:
          failureThreshold: 60
          periodSeconds: 10
          tcpSocket:
            port: http
        volumeMounts:
        - name: notebooks
          mountPath: /home/jovyan
        - name: shm
          mountPath: /dev/shm
      enableServiceLinks: false
      priorityClassName: aic-service
      # Selects the GPU runtime. A pool's own RuntimeClass also adds its node selector and tolerations.
      runtimeClassName: nvidia-gpus
      serviceAccountName: notebook
      terminationGracePeriodSeconds: 30
      # Turns off the scheduler's own spread. A host cannot hold more replicas.
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: notebook
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 4
        nodeTaintsPolicy: Honor
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
      volumes:
      - name: notebooks
        persistentVolumeClaim:
          claimName: notebooks
      # This volume counts toward the container's memory limit.
      - name: shm
        emptyDir:
          medium: Memory
          sizeLimit: 16Gi
---
apiVersion: v1
kind: Service
metadata:
  name: notebook
  namespace: notebook
  annotations:
    aic.local/source: workload.notebook.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    app.kubernetes.io/name: notebook
    aic.local/design: starter
spec:
  ports:
  - name: http
    port: 8888
    targetPort: http
  selector:
    app.kubernetes.io/name: notebook
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: notebook
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
automountServiceAccountToken: false
