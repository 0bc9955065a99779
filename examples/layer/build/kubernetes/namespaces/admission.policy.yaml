apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: aic-tenants
  annotations:
    aic.local/source: cluster.lab.security
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  failurePolicy: Fail
  # Updates by controllers, status updates and removals of finalizers are never refused.
  matchConditions:
  - name: relevant-change
    expression: |-
      request.operation == 'CREATE' || request.?subResource.orValue('') == 'ephemeralcontainers' ||
      (object == null || object.spec != oldObject.spec ||
        object.metadata.?ownerReferences != oldObject.metadata.?ownerReferences ||
        !sets.contains(oldObject.metadata.?finalizers.orValue([]),
          object.metadata.?finalizers.orValue([])) ||
        object.metadata.?labels != oldObject.metadata.?labels) &&
      !['patch', 'create'].exists(verb, authorizer.group(request.resource.group).resource(request.resource.resource).check(verb).allowed())
  matchConstraints:
    namespaceSelector:
      matchLabels:
        aic.local/admission: aic-tenants
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - pods
      - pods/ephemeralcontainers
      scope: Namespaced
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - replicasets
      - statefulsets
      scope: Namespaced
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - cronjobs
      - jobs
      scope: Namespaced
    - apiGroups:
      - batch.volcano.sh
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      scope: Namespaced
    - apiGroups:
      - jobset.x-k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobsets
      scope: Namespaced
    - apiGroups:
      - kubeflow.org
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - jaxjobs
      - mpijobs
      - paddlejobs
      - pytorchjobs
      - tfjobs
      - xgboostjobs
      scope: Namespaced
    - apiGroups:
      - leaderworkerset.x-k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - leaderworkersets
      scope: Namespaced
    - apiGroups:
      - ray.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - rayclusters
      - rayjobs
      scope: Namespaced
    - apiGroups:
      - trainer.kubeflow.org
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - trainingruntimes
      - trainjobs
      scope: Namespaced
  validations:
  - expression: size(variables.podReasons) == 0
    message: the namespace does not allow these settings
    messageExpression: (variables.podReasons).join('. Also, ')
  # `allowed` lists what each namespace may use besides the values in the validations.
  # It comes from the queues and the declared pods.
  variables:
  - name: group1
    expression: |-
      request.namespace in ["research"] ?
      {
        "level": ["baseline"],
        "runtimeClassName": ["nvidia-gpus"],
        "securityContext.capabilities.add.*": ["IPC_LOCK"]
      } : {}
  - name: allowed
    expression: "[variables.group1].filter(lists, size(lists) > 0)[?0].orValue({})"
  - name: hasUsers
    expression: size(variables.allowed) == 0 || 'pools' in variables.allowed
  - name: isUser
    expression: |-
      !(request.userInfo.username in variables.allowed[?'controllers'].orValue([])) &&
      !['patch', 'create'].exists(verb, authorizer.group(request.resource.group).resource(request.resource.resource).check(verb).allowed())
  - name: submitted
    expression: "object != null && !has(request.subResource) ? [dyn(object)] : []"
  - name: pods
    expression: |-
      object == null ? [] : request.kind.kind == 'Pod' ? [dyn(object)] :
      [dyn(object).spec].map(s,
        request.kind.kind == 'TrainingRuntime' ? s.?template.spec.orValue({}) : s).map(s, [
        ?s.?template, ?s.?jobTemplate.spec.template,
        ?s.?leaderWorkerTemplate.leaderTemplate, ?s.?leaderWorkerTemplate.workerTemplate,
        ?s.?headGroupSpec.template, ?s.?rayClusterSpec.headGroupSpec.template, ?s.?submitterPodTemplate
      ] +
      s.?replicatedJobs.orValue([]).map(job, job.template.spec.template) +
      (s.?tasks.orValue([]) + s.?workerGroupSpecs.orValue([]) +
        s.?rayClusterSpec.workerGroupSpecs.orValue([])).map(group, group.template) +
      s.filter(key, key.endsWith('ReplicaSpecs'))
        .map(key, s[key].map(role, s[key][role].template))[?0].orValue([])
      )[0]
  - name: specs
    expression: variables.pods.map(pod, [pod.?spec.orValue({})])
  - name: containers
    expression: |-
      variables.pods.map(pod, pod.?spec.containers.orValue([]) +
        pod.?spec.initContainers.orValue([]) + pod.?spec.ephemeralContainers.orValue([]))
  - name: contexts
    expression: dyn(variables.specs) + dyn(variables.containers)
  - name: podReason1
    expression: |-
      (!variables.hasUsers || variables.specs.all(parts, parts.all(part,
        string(part.?runtimeClassName.orValue('')) in [""] + variables.allowed[?'runtimeClassName'].orValue([])))) ? '' :
      "remove or change runtimeClassName; allowed: [" + ([""] + variables.allowed[?'runtimeClassName'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason2
    expression: |-
      (variables.specs.all(parts, parts.all(part,
        string(part.?hostNetwork.orValue('')) in ["","false"] + variables.allowed[?'hostNetwork'].orValue([])))) ? '' :
      "remove or change hostNetwork; allowed: [" + (["","false"] + variables.allowed[?'hostNetwork'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason3
    expression: |-
      (variables.specs.all(parts, parts.all(part,
        string(part.?hostPID.orValue('')) in ["","false"] + variables.allowed[?'hostPID'].orValue([])))) ? '' :
      "remove or change hostPID; allowed: [" + (["","false"] + variables.allowed[?'hostPID'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason4
    expression: |-
      (variables.specs.all(parts, parts.all(part,
        string(part.?hostIPC.orValue('')) in ["","false"] + variables.allowed[?'hostIPC'].orValue([])))) ? '' :
      "remove or change hostIPC; allowed: [" + (["","false"] + variables.allowed[?'hostIPC'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason5
    expression: |-
      (variables.specs.all(parts, parts.all(part,
        part.?securityContext.sysctls.orValue([]).all(item, string(item.?name.orValue('')) in ["","kernel.shm_rmid_forced","net.ipv4.ip_local_port_range","net.ipv4.ip_unprivileged_port_start","net.ipv4.tcp_syncookies","net.ipv4.ping_group_range","net.ipv4.ip_local_reserved_ports","net.ipv4.tcp_keepalive_time","net.ipv4.tcp_fin_timeout","net.ipv4.tcp_keepalive_intvl","net.ipv4.tcp_keepalive_probes","net.ipv4.tcp_rmem","net.ipv4.tcp_wmem"] + variables.allowed[?'securityContext.sysctls.*.name'].orValue([]))))) ? '' :
      "remove or change securityContext.sysctls.name; allowed: [" + (["","kernel.shm_rmid_forced","net.ipv4.ip_local_port_range","net.ipv4.ip_unprivileged_port_start","net.ipv4.tcp_syncookies","net.ipv4.ping_group_range","net.ipv4.ip_local_reserved_ports","net.ipv4.tcp_keepalive_time","net.ipv4.tcp_fin_timeout","net.ipv4.tcp_keepalive_intvl","net.ipv4.tcp_keepalive_probes","net.ipv4.tcp_rmem","net.ipv4.tcp_wmem"] + variables.allowed[?'securityContext.sysctls.*.name'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason6
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?securityContext.privileged.orValue('')) in ["","false"] + variables.allowed[?'securityContext.privileged'].orValue([])))) ? '' :
      "remove or change securityContext.privileged; allowed: [" + (["","false"] + variables.allowed[?'securityContext.privileged'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason7
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        part.?securityContext.capabilities.add.orValue([]).all(item, item in ["","AUDIT_WRITE","CHOWN","DAC_OVERRIDE","FOWNER","FSETID","KILL","MKNOD","NET_BIND_SERVICE","SETFCAP","SETGID","SETPCAP","SETUID","SYS_CHROOT"] + variables.allowed[?'securityContext.capabilities.add.*'].orValue([]))))) ? '' :
      "remove or change securityContext.capabilities.add; allowed: [" + (["","AUDIT_WRITE","CHOWN","DAC_OVERRIDE","FOWNER","FSETID","KILL","MKNOD","NET_BIND_SERVICE","SETFCAP","SETGID","SETPCAP","SETUID","SYS_CHROOT"] + variables.allowed[?'securityContext.capabilities.add.*'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason8
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?securityContext.procMount.orValue('')) in ["","Default"] + variables.allowed[?'securityContext.procMount'].orValue([])))) ? '' :
      "remove or change securityContext.procMount; allowed: [" + (["","Default"] + variables.allowed[?'securityContext.procMount'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason9
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        part.?ports.orValue([]).all(item, string(item.?hostPort.orValue('')) in ["","0"] + variables.allowed[?'ports.*.hostPort'].orValue([]))))) ? '' :
      "remove or change ports.hostPort; allowed: [" + (["","0"] + variables.allowed[?'ports.*.hostPort'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason10
    expression: |-
      (variables.contexts.all(parts, parts.all(part,
        string(part.?securityContext.windowsOptions.hostProcess.orValue('')) in ["","false"] + variables.allowed[?'securityContext.windowsOptions.hostProcess'].orValue([])))) ? '' :
      "remove or change securityContext.windowsOptions.hostProcess; allowed: [" + (["","false"] + variables.allowed[?'securityContext.windowsOptions.hostProcess'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason11
    expression: |-
      (variables.contexts.all(parts, parts.all(part,
        string(part.?securityContext.appArmorProfile.type.orValue('')) in ["","RuntimeDefault","Localhost"] + variables.allowed[?'securityContext.appArmorProfile.type'].orValue([])))) ? '' :
      "remove or change securityContext.appArmorProfile.type; allowed: [" + (["","RuntimeDefault","Localhost"] + variables.allowed[?'securityContext.appArmorProfile.type'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason12
    expression: |-
      (variables.contexts.all(parts, parts.all(part,
        string(part.?securityContext.seccompProfile.type.orValue('')) in ["","RuntimeDefault","Localhost"] + variables.allowed[?'securityContext.seccompProfile.type'].orValue([])))) ? '' :
      "remove or change securityContext.seccompProfile.type; allowed: [" + (["","RuntimeDefault","Localhost"] + variables.allowed[?'securityContext.seccompProfile.type'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason13
    expression: |-
      (variables.contexts.all(parts, parts.all(part,
        string(part.?securityContext.seLinuxOptions.type.orValue('')) in ["","container_t","container_init_t","container_kvm_t","container_engine_t"] + variables.allowed[?'securityContext.seLinuxOptions.type'].orValue([])))) ? '' :
      "remove or change securityContext.seLinuxOptions.type; allowed: [" + (["","container_t","container_init_t","container_kvm_t","container_engine_t"] + variables.allowed[?'securityContext.seLinuxOptions.type'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason14
    expression: |-
      (variables.contexts.all(parts, parts.all(part,
        string(part.?securityContext.seLinuxOptions.user.orValue('')) in [""] + variables.allowed[?'securityContext.seLinuxOptions.user'].orValue([])))) ? '' :
      "remove or change securityContext.seLinuxOptions.user; allowed: [" + ([""] + variables.allowed[?'securityContext.seLinuxOptions.user'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason15
    expression: |-
      (variables.contexts.all(parts, parts.all(part,
        string(part.?securityContext.seLinuxOptions.role.orValue('')) in [""] + variables.allowed[?'securityContext.seLinuxOptions.role'].orValue([])))) ? '' :
      "remove or change securityContext.seLinuxOptions.role; allowed: [" + ([""] + variables.allowed[?'securityContext.seLinuxOptions.role'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason16
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?livenessProbe.httpGet.host.orValue('')) in [""] + variables.allowed[?'livenessProbe.httpGet.host'].orValue([])))) ? '' :
      "remove or change livenessProbe.httpGet.host; allowed: [" + ([""] + variables.allowed[?'livenessProbe.httpGet.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason17
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?livenessProbe.tcpSocket.host.orValue('')) in [""] + variables.allowed[?'livenessProbe.tcpSocket.host'].orValue([])))) ? '' :
      "remove or change livenessProbe.tcpSocket.host; allowed: [" + ([""] + variables.allowed[?'livenessProbe.tcpSocket.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason18
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?readinessProbe.httpGet.host.orValue('')) in [""] + variables.allowed[?'readinessProbe.httpGet.host'].orValue([])))) ? '' :
      "remove or change readinessProbe.httpGet.host; allowed: [" + ([""] + variables.allowed[?'readinessProbe.httpGet.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason19
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?readinessProbe.tcpSocket.host.orValue('')) in [""] + variables.allowed[?'readinessProbe.tcpSocket.host'].orValue([])))) ? '' :
      "remove or change readinessProbe.tcpSocket.host; allowed: [" + ([""] + variables.allowed[?'readinessProbe.tcpSocket.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason20
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?startupProbe.httpGet.host.orValue('')) in [""] + variables.allowed[?'startupProbe.httpGet.host'].orValue([])))) ? '' :
      "remove or change startupProbe.httpGet.host; allowed: [" + ([""] + variables.allowed[?'startupProbe.httpGet.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason21
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?startupProbe.tcpSocket.host.orValue('')) in [""] + variables.allowed[?'startupProbe.tcpSocket.host'].orValue([])))) ? '' :
      "remove or change startupProbe.tcpSocket.host; allowed: [" + ([""] + variables.allowed[?'startupProbe.tcpSocket.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason22
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?lifecycle.postStart.httpGet.host.orValue('')) in [""] + variables.allowed[?'lifecycle.postStart.httpGet.host'].orValue([])))) ? '' :
      "remove or change lifecycle.postStart.httpGet.host; allowed: [" + ([""] + variables.allowed[?'lifecycle.postStart.httpGet.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason23
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?lifecycle.postStart.tcpSocket.host.orValue('')) in [""] + variables.allowed[?'lifecycle.postStart.tcpSocket.host'].orValue([])))) ? '' :
      "remove or change lifecycle.postStart.tcpSocket.host; allowed: [" + ([""] + variables.allowed[?'lifecycle.postStart.tcpSocket.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason24
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?lifecycle.preStop.httpGet.host.orValue('')) in [""] + variables.allowed[?'lifecycle.preStop.httpGet.host'].orValue([])))) ? '' :
      "remove or change lifecycle.preStop.httpGet.host; allowed: [" + ([""] + variables.allowed[?'lifecycle.preStop.httpGet.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason25
    expression: |-
      (variables.containers.all(parts, parts.all(part,
        string(part.?lifecycle.preStop.tcpSocket.host.orValue('')) in [""] + variables.allowed[?'lifecycle.preStop.tcpSocket.host'].orValue([])))) ? '' :
      "remove or change lifecycle.preStop.tcpSocket.host; allowed: [" + ([""] + variables.allowed[?'lifecycle.preStop.tcpSocket.host'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason26
    expression: |-
      (variables.pods.all(pod, pod.?spec.volumes.orValue([]).all(v,
        !variables.hasUsers && !has(v.hostPath) || [(
        has(v.hostPath) ? 'hostPath ' + v.hostPath.path :
        has(v.nfs) ? 'nfs ' + v.nfs.server + ':' + v.nfs.path :
        has(v.csi) ? 'csi ' + v.csi.driver :
        has(v.ephemeral) ? 'ephemeral ' +
          v.ephemeral.?volumeClaimTemplate.spec.storageClassName.orValue('') +
          v.ephemeral.?volumeClaimTemplate.spec.volumeName.optMap(name, ' ' + name).orValue('') :
        string(v.filter(key, key != 'name')[?0].orValue('emptyDir'))
        )].all(name, name in ["configMap","downwardAPI","emptyDir","image","persistentVolumeClaim","projected","secret"] + variables.allowed[?'volumes'].orValue([]) ||
        name + ' (read-only)' in variables.allowed[?'volumes'].orValue([]) &&
        (v.?nfs.readOnly.orValue(false) || ['containers', 'initContainers', 'ephemeralContainers']
        .all(list, pod.spec[?list].orValue([]).all(c, c.?volumeMounts.orValue([])
        .all(mount, mount.name != v.name || mount.?readOnly.orValue(false))))))))) ? '' :
      "remove the volume, or use a PersistentVolumeClaim of this namespace; allowed: [" + (["configMap","downwardAPI","emptyDir","image","persistentVolumeClaim","projected","secret"] + variables.allowed[?'volumes'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason27
    expression: |-
      (!variables.hasUsers || variables.pods.all(pod, pod.?spec.volumes.orValue([]).all(v, !has(v.ephemeral) ||
        variables.allowed[?'ephemeralSizes'].orValue([]).exists(most,
        !quantity(string(v.?ephemeral.volumeClaimTemplate.spec.resources.requests.storage.orValue('0'))).isGreaterThan(quantity(most)))))) ? '' :
      "request a smaller ephemeral volume; allowed: [" + (variables.allowed[?'ephemeralSizes'].orValue([])).filter(choice, choice != '').join(', ') + ']'
  - name: podReason28
    expression: |-
      ('appArmor' in variables.allowed[?'waived'].orValue([]) || variables.pods.all(pod,
        pod.?metadata.annotations.orValue({}).all(key, !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
        pod.metadata.annotations[key].matches('^(|runtime/default|localhost/.*)$')))) ? '' :
      "remove the AppArmor annotation"
  - name: podReasons
    expression: "[variables.podReason1, variables.podReason2, variables.podReason3, variables.podReason4, variables.podReason5, variables.podReason6, variables.podReason7, variables.podReason8, variables.podReason9, variables.podReason10, variables.podReason11, variables.podReason12, variables.podReason13, variables.podReason14, variables.podReason15, variables.podReason16, variables.podReason17, variables.podReason18, variables.podReason19, variables.podReason20, variables.podReason21, variables.podReason22, variables.podReason23, variables.podReason24, variables.podReason25, variables.podReason26, variables.podReason27, variables.podReason28].filter(reason, reason != '')"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: aic-tenants
  annotations:
    aic.local/source: cluster.lab.security
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  policyName: aic-tenants
  validationActions:
  - Deny
