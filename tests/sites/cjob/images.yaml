apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata:
  name: restrict-job-image
spec:
  validationFailureAction: Enforce
  rules:
    - name: allowed-images
      match:
        resources:
          kinds: [Job]
          namespaceSelector: { matchLabels: { cjob.io/user-namespace: "true" } }
      validate:
        message: Only the images registry.example.com/cjob-* are allowed.
        pattern:
          spec: { template: { spec: { containers: [{ image: "registry.example.com/cjob-*" }] } } }
