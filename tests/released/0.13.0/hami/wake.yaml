apiVersion: http.keda.sh/v1beta1
kind: InterceptorRoute
metadata: { name: rare, namespace: models }
spec:
  target: { service: rare, port: 8000 }
  rules:
    - hosts: [rare.example.com]
  scalingMetric:
    concurrency: { targetValue: 100 }
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: rare, namespace: models }
spec:
  scaleTargetRef: { name: rare }
  minReplicaCount: 0
  maxReplicaCount: 1
  cooldownPeriod: 900
  initialCooldownPeriod: 1800 # Time for the first download.
  triggers:
    - type: external-push
      metadata:
        scalerAddress: keda-add-ons-http-external-scaler.keda-http:9090
        interceptorRoute: rare
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: { name: models, namespace: keda-http }
spec:
  from:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: models }
  to:
    - { group: "", kind: Service, name: keda-add-ons-http-interceptor-proxy }
---
# The interceptor checks no key, so only the gateway and KEDA's own pods may call it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: interceptor, namespace: keda-http }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/component: interceptor }
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: aic-gateways }
