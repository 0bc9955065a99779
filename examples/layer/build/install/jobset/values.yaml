# Pin the image, because the chart defaults to a staging tag.
image:
  repository: registry.k8s.io/jobset/jobset
  tag: v0.13.1
  pullPolicy: IfNotPresent
controller:
  replicas: 1
  leaderElection:
    enable: true
  podDisruptionBudget:
    enabled: false
    minAvailable: 1
certManager:
  enable: false
prometheus:
  enable: false
