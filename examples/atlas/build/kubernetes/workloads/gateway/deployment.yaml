apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    app.kubernetes.io/name: gateway
    aic.local/design: atlas
spec:
  # Allows time to pull an image of tens of gigabytes and to load the model.
  progressDeadlineSeconds: 1200
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: gateway
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      annotations:
        aic.local/source: workload.gateway
      labels:
        aic.local/callable: "true"
        app.kubernetes.io/managed-by: aic
        app.kubernetes.io/name: gateway
    spec:
      automountServiceAccountToken: false
      containers:
      - name: gateway
        image: registry.example.com/gateway:3.5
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
          containerPort: 8080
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
          requests:
            cpu: "8"
            ephemeral-storage: 10Gi
            memory: 32Gi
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
        startupProbe:
          failureThreshold: 60
          periodSeconds: 10
          tcpSocket:
            port: http
      enableServiceLinks: false
      nodeSelector:
        aic.local.node-restriction.kubernetes.io/pool: services
      priorityClassName: aic-service
      serviceAccountName: gateway
      terminationGracePeriodSeconds: 30
      # Spreads each revision's replicas: one per node if there are enough nodes, and across racks if possible.
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: gateway
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: gateway
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: topology.aic.local/rack
        whenUnsatisfiable: ScheduleAnyway
---
apiVersion: v1
kind: Service
metadata:
  name: gateway
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    app.kubernetes.io/name: gateway
    aic.local/design: atlas
spec:
  ports:
  - name: http
    port: 8080
    targetPort: http
  selector:
    app.kubernetes.io/name: gateway
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gateway
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gateway
  # Prevents a replica that is not ready from blocking a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gateway
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
automountServiceAccountToken: false
