apiVersion: v1
kind: ResourceQuota
metadata:
  name: computing-quota
spec:
  hard:
    count/jobs.batch: "50"
    requests.cpu: "360"
    requests.memory: 1750Gi
    requests.nvidia.com/gpu: "4"
    limits.cpu: "360"
    limits.memory: 1750Gi
