apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: notebook-http
  namespace: notebook
  annotations:
    aic.local/source: workload.notebook.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  parentRefs:
  - name: office
    namespace: aic-gateways
    sectionName: host.lab.example.com
  hostnames:
  - lab.example.com
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    backendRefs:
    - name: notebook
      port: 8888
    timeouts:
      request: 1h
