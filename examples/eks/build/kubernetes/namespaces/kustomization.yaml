apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- admission.policy.yaml
- claims.policy.yaml
- former-users.policy.yaml
- gpu-operator.yaml
- jobset-system.yaml
- kueue-system.yaml
- node-feature-discovery.yaml
- research.yaml
- user-secrets.policy.yaml
