# An existing Deployment. cluster.aic sets its placement; the other fields are unchanged.
apiVersion: apps/v1
kind: Deployment
metadata: {name: rerank, namespace: assistant}
spec:
  replicas: 2
  selector: {matchLabels: {app: rerank}}
  template:
    metadata: {labels: {app: rerank}}
    spec:
      containers:
        - name: rerank
          image: registry.example.com/serve/rerank:0.9
          resources:
            requests: {cpu: 2500m, memory: 16Gi}
            limits: {memory: 16Gi, nvidia.com/gpu: "1"}
