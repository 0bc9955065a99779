apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
  namespace: chat
  annotations:
    aic.local/source: workload.chat
  labels:
    app.kubernetes.io/managed-by: aic
    app.kubernetes.io/name: chat
    aic.local/design: atlas
spec:
  # Allows time to pull an image of tens of gigabytes and to load the model.
  progressDeadlineSeconds: 1200
  replicas: 6
  selector:
    matchLabels:
      app.kubernetes.io/name: chat
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 1
  template:
    metadata:
      annotations:
        aic.local/source: workload.chat
      labels:
        aic.local/callable: "true"
        app.kubernetes.io/managed-by: aic
        app.kubernetes.io/name: chat
    spec:
      automountServiceAccountToken: false
      containers:
      - name: chat
        image: registry.example.com/serve/chat:1.4
        # Delays shutdown so that the pod is removed from the Service endpoints first.
        lifecycle:
          preStop:
            sleep:
              seconds: 10
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /health
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        ports:
        - name: http
          containerPort: 8000
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /health
            port: http
          periodSeconds: 5
          timeoutSeconds: 5
        # The pool does not pin CPUs, so there is no CPU limit. A limit would only cause throttling.
        resources:
          limits:
            ephemeral-storage: 10Gi
            memory: 32Gi
            nvidia.com/gpu.shared: "1"
          requests:
            cpu: "8"
            ephemeral-storage: 10Gi
            memory: 32Gi
            nvidia.com/gpu.shared: "1"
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
          httpGet:
            path: /health
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        volumeMounts:
        - name: shm
          mountPath: /dev/shm
      enableServiceLinks: false
      priorityClassName: aic-service
      # Selects the GPU runtime. A pool's own RuntimeClass also adds its node selector and tolerations.
      runtimeClassName: nvidia-inference
      serviceAccountName: chat
      terminationGracePeriodSeconds: 30
      # Spreads each revision's replicas: one per node if there are enough nodes, and across racks if possible.
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: chat
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: chat
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: topology.aic.local/rack
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      # This volume counts toward the container's memory limit.
      - name: shm
        emptyDir:
          medium: Memory
          sizeLimit: 16Gi
---
apiVersion: v1
kind: Service
metadata:
  name: chat
  namespace: chat
  annotations:
    aic.local/source: workload.chat.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    app.kubernetes.io/name: chat
    aic.local/design: atlas
spec:
  ports:
  - name: http
    port: 8000
    targetPort: http
  selector:
    app.kubernetes.io/name: chat
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: chat
  namespace: chat
  annotations:
    aic.local/source: workload.chat
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: chat
  # Prevents a replica that is not ready from blocking a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: chat
  namespace: chat
  annotations:
    aic.local/source: workload.chat
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
automountServiceAccountToken: false
