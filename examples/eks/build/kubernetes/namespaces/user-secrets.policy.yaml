apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: aic-user-secrets
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  failurePolicy: Fail
  matchConditions:
  - name: person
    expression: "!request.userInfo.username.startsWith('system:serviceaccount:')"
  - name: user
    expression: "!authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()"
  matchConstraints:
    namespaceSelector:
      matchLabels:
        aic.local/user-secrets: "true"
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      resources:
      - secrets
  # Users can create their own Secrets, but none that the design relies on.
  validations:
  - expression: object.metadata.name.startsWith('user-')
    message: start the name of your Secret with user-
  - expression: object.?type.orValue('') != 'kubernetes.io/service-account-token'
    message: users cannot create ServiceAccount tokens
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: aic-user-secrets
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  policyName: aic-user-secrets
  validationActions:
  - Deny
