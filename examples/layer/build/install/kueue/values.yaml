enablePrometheus: false
enableCertManager: false
enableVisibilityAPF: true
kubernetesClusterDomain: cluster.local
controllerManager:
  replicas: 1
  podDisruptionBudget:
    enabled: false
    minAvailable: 1
  manager:
    # Pin the image, because the chart defaults to a staging tag.
    image:
      repository: registry.k8s.io/kueue/kueue
      tag: v0.21.2
      pullPolicy: IfNotPresent
    resources:
      requests:
        cpu: 500m
        memory: 512Mi
      limits:
        cpu: "2"
        memory: 2Gi
metrics:
  prometheusNamespace: monitoring
# waitForPodsReady evicts a job unless all its pods start. With the pod integration, Kueue admits every pod in a queue's namespace.
managerConfig:
  controllerManagerConfigYaml: |
    apiVersion: config.kueue.x-k8s.io/v1beta2
    kind: Configuration
    health:
      healthProbeBindAddress: ":8081"
    metrics:
      bindAddress: ":8443"
      enableClusterQueueResources: true
    webhook:
      port: 9443
    leaderElection:
      leaderElect: true
      resourceName: c1f6bfd2.kueue.x-k8s.io
    controller:
      groupKindConcurrency:
        Job.batch: 5
        Pod: 5
        Workload.kueue.x-k8s.io: 10
        LocalQueue.kueue.x-k8s.io: 5
        ClusterQueue.kueue.x-k8s.io: 5
        ResourceFlavor.kueue.x-k8s.io: 1
    clientConnection:
      qps: 300
      burst: 500
    waitForPodsReady:
      timeout: 15m
      recoveryTimeout: 30m
      blockAdmission: false
      requeuingStrategy:
        timestamp: Eviction
        backoffLimitCount: 100
        backoffBaseSeconds: 60
        backoffMaxSeconds: 3600
    manageJobsWithoutQueueName: true
    managedJobsNamespaceSelector:
      matchLabels:
        aic.local/queued: "true"
    integrations:
      frameworks:
      - batch/job
      - pod
      - jobset.x-k8s.io/jobset
    featureGates:
      WorkloadPriorityClassDefaulting: true
      FailureRecoveryPolicy: true
