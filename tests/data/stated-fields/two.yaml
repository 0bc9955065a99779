apiVersion: batch/v1
kind: Job
metadata: { name: two }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: example.com/app:1
          resources: { limits: { cpu: 8, memory: 64Gi, nvidia.com/gpu: 8 } }
