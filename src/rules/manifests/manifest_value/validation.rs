//! Cross-field validation that the API server performs but no schema describes. Source: the
//! kube-apiserver responses recorded in `tests/data/verdicts.jsonl`.

use crate::k8s::manifests::kinds;
use crate::k8s::manifests::selectors::matches;
use crate::k8s::manifests::yaml::Node;
use crate::rules::constraints::{Constraint, PODS, exceeds, repeated};
use crate::support::base::names::Grammar;

const SETS: &[kinds::GroupKind] =
    &[kinds::DEPLOYMENT, kinds::STATEFUL_SET, kinds::DAEMON_SET, kinds::REPLICA_SET];

pub const TERMS: &[Constraint] = &[
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.volumeDevices.*",
        field: "name",
        is_violated: |device, pod| {
            pod.named("spec.volumes", device.str("name"))
                .is_some_and(|volume| !has_any(volume, "persistentVolumeClaim ephemeral"))
        },
        message: "uses volume `{}` as a block device, but the volume is not a PVC",
        help: "use a PVC with `volumeMode: Block`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.resources",
        field: "claims",
        is_violated: |resources, _| {
            repeated(resources.all("claims.*.name")).is_some()
                && resources.all("claims.*").any(|claim| !claim.has("request"))
        },
        message: "lists the same resource claim twice in one container",
        help: "list each claim only once",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.securityContext.*",
        field: "type",
        is_violated: lacks_profile,
        message: "uses a `Localhost` security profile but does not name the profile",
        help: "set `localhostProfile`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.securityContext.*",
        field: "type",
        is_violated: lacks_profile,
        message: "has a container with a `Localhost` security profile that it does not name",
        help: "set `localhostProfile`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec",
        field: "hostname",
        is_violated: |spec, _| {
            let names = [spec.str("hostname"), spec.str("subdomain")];
            names.iter().any(|name| !name.is_empty() && !Grammar::Label.holds(name))
        },
        message: "has a `hostname` or `subdomain` that is not a DNS label",
        help: "use only a–z, 0–9 and `-` in the name",
    },
    Constraint {
        kinds: &[kinds::STATEFUL_SET],
        parts: "spec.volumeClaimTemplates.*",
        field: "metadata.name",
        is_violated: |claim, _| !Grammar::Label.holds(claim.str("metadata.name")),
        message: "has a volume claim template named `{}`, which is not a valid volume name",
        help: "use only a–z, 0–9 and `-` in the name",
    },
    Constraint {
        kinds: &[kinds::INGRESS],
        parts: "spec",
        field: "",
        is_violated: |spec, root| {
            root.str("apiVersion") == "networking.k8s.io/v1"
                && !has_any(spec, "rules.* defaultBackend backend")
        },
        message: "has no rules and no default backend",
        help: "add `rules` or `defaultBackend`",
    },
    Constraint {
        kinds: &[kinds::ROLE, kinds::CLUSTER_ROLE],
        parts: "rules.*",
        field: "",
        is_violated: |rule, _| {
            !(rule.has("nonResourceURLs.*") || rule.has("apiGroups.*") && rule.has("resources.*"))
        },
        message: "has a rule that is missing `apiGroups` or `resources`",
        help: "set both fields; use `apiGroups: [\"\"]` for core resources such as pods",
    },
    Constraint {
        kinds: &[kinds::HORIZONTAL_POD_AUTOSCALER],
        parts: "spec.scaleTargetRef",
        field: "apiVersion",
        is_violated: |target, _| {
            !target.str("apiVersion").contains('/') && target.str("kind") != "ReplicationController"
        },
        message: "has no API group in `scaleTargetRef.apiVersion`",
        help: "include the group, for example `apiVersion: apps/v1`",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "sessionAffinityConfig.clientIP.timeoutSeconds",
        is_violated: |spec, _| {
            spec.str("sessionAffinity") == "ClientIP"
                && spec
                    .int("sessionAffinityConfig.clientIP.timeoutSeconds")
                    .is_some_and(|seconds| !(1..=86_400).contains(&seconds))
        },
        message: "has a session affinity timeout of {} s, which is out of range",
        help: "set `timeoutSeconds` to a value from 1 to 86400",
    },
    Constraint {
        kinds: &[kinds::RESOURCE_QUOTA],
        parts: "spec.hard",
        field: "",
        is_violated: |hard, _| {
            hard.entries().iter().any(|(name, _)| {
                !Grammar::Key.holds(name) || name.ends_with("gpu") && !name.contains('/')
            })
        },
        message: "has an invalid resource name in `spec.hard`",
        help: "use a valid resource name, such as `requests.nvidia.com/gpu`",
    },
    Constraint {
        kinds: &[kinds::CRON_JOB],
        parts: "spec",
        field: "timeZone",
        is_violated: |spec, _| {
            spec.has("timeZone") && !spec.str("timeZone").starts_with(char::is_uppercase)
        },
        message: "has the invalid time zone `{}`",
        help: "use an IANA time zone, such as `Europe/Berlin`",
    },
    Constraint {
        kinds: &[kinds::DAEMON_SET],
        parts: "spec.*.rollingUpdate.*",
        field: "",
        is_violated: |value, _| value.as_str().starts_with('-'),
        message: "has a negative value in `rollingUpdate`",
        help: "use a value of 0 or more",
    },
    Constraint {
        kinds: PODS,
        parts: "spec",
        field: "ephemeralContainers",
        is_violated: |spec, _| spec.has("ephemeralContainers.*"),
        message: "sets `ephemeralContainers`, which is not allowed when a pod is created",
        help: "use `kubectl debug` to add an ephemeral container to a running pod",
    },
    Constraint {
        kinds: PODS,
        parts: "spec",
        field: "initContainers",
        is_violated: |spec, _| {
            spec.all("initContainers.*")
                .any(|init| spec.has_value("containers.*.name", init.str("name")))
        },
        message: "has an init container and a container with the same name",
        help: "give each container a unique name",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.initContainers.*",
        field: "name",
        is_violated: |container, _| {
            container.str("restartPolicy") != "Always"
                && has_any(container, "livenessProbe readinessProbe startupProbe lifecycle")
        },
        message: "has probes or lifecycle hooks in init container `{}`",
        help: "remove them, or set `restartPolicy: Always` to make the container a sidecar",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.livenessProbe",
        field: "successThreshold",
        is_violated: |probe, _| probe.int("successThreshold") > Some(1),
        message: "has a liveness probe with `successThreshold: {}`, but only 1 is allowed",
        help: "set `successThreshold: 1`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.startupProbe",
        field: "successThreshold",
        is_violated: |probe, _| probe.int("successThreshold") > Some(1),
        message: "has a startup probe with `successThreshold: {}`, but only 1 is allowed",
        help: "set `successThreshold: 1`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*",
        field: "ports",
        is_violated: |container, _| repeated(container.all("ports.*.name")).is_some(),
        message: "has two ports with the same name in one container",
        help: "give each port a unique name",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.ports.*",
        field: "hostPort",
        is_violated: |port, pod| {
            pod.is_on("spec.hostNetwork")
                && port.int("hostPort") > Some(0)
                && port.int("hostPort") != port.int("containerPort")
        },
        message: "uses `hostNetwork`, but `hostPort: {}` differs from `containerPort`",
        help: "set `hostPort` to the same number as `containerPort`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.env.*",
        field: "name",
        is_violated: |var, _| !var.str("value").is_empty() && var.has("valueFrom"),
        message: "sets both `value` and `valueFrom` for environment variable `{}`",
        help: "remove `value` or `valueFrom`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.resources.claims.*",
        field: "name",
        is_violated: |claim, pod| !pod.has_value("spec.resourceClaims.*.name", claim.str("name")),
        message: "uses claim `{}`, which is not listed in `resourceClaims`",
        help: "add `resourceClaims: [{ name: {}, resourceClaimTemplateName: … }]`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.securityContext",
        field: "privileged",
        is_violated: |context, _| {
            context.is_on("privileged") && context.str("allowPrivilegeEscalation") == "false"
        },
        message: "sets both `privileged: true` and `allowPrivilegeEscalation: false`",
        help: "remove one of the two fields",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*",
        field: "volumeMounts",
        is_violated: |container, _| {
            container.has_value("volumeMounts.*.mountPropagation", "Bidirectional")
                && !container.is_on("securityContext.privileged")
        },
        message: "uses `Bidirectional` mount propagation in an unprivileged container",
        help: "set `securityContext: { privileged: true }`, or use `HostToContainer`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.volumeMounts.*",
        field: "mountPropagation",
        is_violated: |mount, _| {
            matches!(mount.str("recursiveReadOnly"), "Enabled" | "IfPossible")
                && !matches!(mount.str("mountPropagation"), "" | "None")
        },
        message: "sets `mountPropagation: {}` beside `recursiveReadOnly`",
        help: "remove `mountPropagation`, or set `recursiveReadOnly: Disabled`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.*.*.lifecycle.*.sleep",
        field: "seconds",
        is_violated: |sleep, pod| {
            sleep.amount("seconds")
                > pod.amount("spec.terminationGracePeriodSeconds").or(Some(30_000))
        },
        message: "has a lifecycle hook that sleeps for {} s, longer than the termination grace \
            period",
        help: "set `terminationGracePeriodSeconds` to at least {}",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.tolerations.*",
        field: "operator",
        is_violated: |toleration, _| {
            toleration.str("key").is_empty() && toleration.str("operator") != "Exists"
        },
        message: "has a toleration without a key",
        help: "set `key`, or use `operator: Exists`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.tolerations.*",
        field: "value",
        is_violated: |toleration, _| {
            toleration.str("operator") == "Exists" && !toleration.str("value").is_empty()
        },
        message: "has a toleration with both `operator: Exists` and the value `{}`",
        help: "use `operator: Equal`, or remove `value`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.tolerations.*",
        field: "value",
        is_violated: |toleration, _| {
            !Grammar::Value.holds(toleration.str("value"))
                && !toleration.str("value").contains("{{")
        },
        message: "tolerates `{}`, which is not a valid taint value",
        help: "write only the taint value, without the key and effect",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.tolerations.*",
        field: "tolerationSeconds",
        is_violated: |toleration, _| {
            toleration.has("tolerationSeconds") && toleration.str("effect") != "NoExecute"
        },
        message: "sets `tolerationSeconds: {}` on a toleration whose effect is not `NoExecute`",
        help: "set `effect: NoExecute`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec.topologySpreadConstraints.*",
        field: "minDomains",
        is_violated: |constraint, _| {
            constraint.has("minDomains") && constraint.str("whenUnsatisfiable") != "DoNotSchedule"
        },
        message: "sets `minDomains: {}` on a topology spread constraint without `DoNotSchedule`",
        help: "set `whenUnsatisfiable: DoNotSchedule`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec",
        field: "dnsPolicy",
        is_violated: |spec, _| {
            spec.str("dnsPolicy") == "None" && !spec.has("dnsConfig.nameservers.*")
        },
        message: "sets `dnsPolicy: None` but has no name server",
        help: "add `dnsConfig: { nameservers: […] }`",
    },
    Constraint {
        kinds: PODS,
        parts: "spec",
        field: "overhead",
        is_violated: |spec, _| spec.has("overhead.*") && !spec.has("runtimeClassName"),
        message: "sets `overhead` without `runtimeClassName`",
        help: "remove `overhead`; Kubernetes sets it from the RuntimeClass",
    },
    Constraint {
        kinds: SETS,
        parts: "spec.template.spec",
        field: "restartPolicy",
        is_violated: |spec, _| !["", "Always"].contains(&spec.str("restartPolicy")),
        message: "sets `restartPolicy: {}`, but only `Always` is allowed",
        help: "set `restartPolicy: Always`, or use a Job for pods that run to completion",
    },
    Constraint {
        kinds: SETS,
        parts: "spec.template.spec",
        field: "activeDeadlineSeconds",
        is_violated: |spec, _| spec.has("activeDeadlineSeconds"),
        message: "sets `activeDeadlineSeconds` in its pod template, which is not allowed",
        help: "remove the field, or use a Job for pods that run to completion",
    },
    Constraint {
        kinds: SETS,
        parts: "spec.selector",
        field: "",
        is_violated: |selector, _| !selector.has("*.*"),
        message: "has an empty selector",
        help: "set `matchLabels` to the labels of the pod template",
    },
    Constraint {
        kinds: SETS,
        parts: "spec.selector",
        field: "matchExpressions",
        is_violated: |selector, set| {
            selector.has("matchExpressions")
                && !matches(selector, |key| {
                    Some(set.get_path("spec.template")?.label(key)?.as_str())
                })
        },
        message: "has a selector that does not match its pod template",
        help: "change the selector to match the labels of the pod template",
    },
    Constraint {
        kinds: SETS,
        parts: "spec.*",
        field: "rollingUpdate",
        is_violated: |strategy, set| {
            strategy.has("rollingUpdate")
                && set.str("kind") != "DaemonSet"
                && !["", "RollingUpdate"].contains(&strategy.str("type"))
        },
        message: "sets `rollingUpdate`, but the strategy type is not `RollingUpdate`",
        help: "remove `rollingUpdate`, or set `type: RollingUpdate`",
    },
    Constraint {
        kinds: SETS,
        parts: "spec.*.rollingUpdate",
        field: "maxUnavailable",
        is_violated: |update, set| {
            is_zero(update, "maxUnavailable")
                && (is_zero(update, "maxSurge")
                    || set.str("kind") == "DaemonSet" && !update.has("maxSurge"))
        },
        message: "cannot roll out updates, because `maxSurge` and `maxUnavailable` are both 0",
        help: "set `maxUnavailable: 1`",
    },
    Constraint {
        kinds: &[kinds::DAEMON_SET],
        parts: "spec.*.rollingUpdate",
        field: "maxSurge",
        is_violated: |update, _| {
            update.has("maxSurge")
                && !is_zero(update, "maxSurge")
                && !is_zero(update, "maxUnavailable")
        },
        message: "has non-zero values for both `maxSurge` and `maxUnavailable`",
        help: "set `maxUnavailable: 0`",
    },
    Constraint {
        kinds: &[kinds::DEPLOYMENT],
        parts: "spec",
        field: "minReadySeconds",
        is_violated: |spec, _| {
            spec.int("minReadySeconds").unwrap_or(0)
                >= spec.int("progressDeadlineSeconds").unwrap_or(600)
        },
        message: "has a progress deadline that is not longer than `minReadySeconds`",
        help: "increase `progressDeadlineSeconds`",
    },
    Constraint {
        kinds: &[kinds::JOB],
        parts: "spec",
        field: "completionMode",
        is_violated: |spec, _| lacks_completions(spec),
        message: "sets `completionMode: Indexed` without `completions`",
        help: "set `completions` to the same value as `parallelism`",
    },
    Constraint {
        kinds: &[kinds::CRON_JOB],
        parts: "spec.jobTemplate.spec",
        field: "completionMode",
        is_violated: |spec, _| lacks_completions(spec),
        message: "sets `completionMode: Indexed` without `completions`",
        help: "set `completions` to the same value as `parallelism`",
    },
    Constraint {
        kinds: &[kinds::JOB],
        parts: "spec",
        field: "completionMode",
        is_violated: |spec, _| {
            spec.str("completionMode") != "Indexed"
                && has_any(spec, "backoffLimitPerIndex maxFailedIndexes successPolicy")
        },
        message: "sets `backoffLimitPerIndex`, `maxFailedIndexes` or `successPolicy`, but is not \
            indexed",
        help: "set `completionMode: Indexed`",
    },
    Constraint {
        kinds: &[kinds::JOB],
        parts: "spec",
        field: "maxFailedIndexes",
        is_violated: |spec, _| {
            exceeds(spec, "maxFailedIndexes", "completions")
                || spec.has("maxFailedIndexes") && !spec.has("backoffLimitPerIndex")
        },
        message: "has the invalid setting `maxFailedIndexes: {}`",
        help: "set `backoffLimitPerIndex`, and keep `maxFailedIndexes` at or below `completions`",
    },
    Constraint {
        kinds: &[kinds::JOB],
        parts: "spec",
        field: "podFailurePolicy",
        is_violated: |spec, _| {
            spec.has("podFailurePolicy") && spec.str("template.spec.restartPolicy") == "OnFailure"
        },
        message: "combines `podFailurePolicy` with `restartPolicy: OnFailure`",
        help: "set `restartPolicy: Never`",
    },
    Constraint {
        kinds: &[kinds::JOB],
        parts: "spec.podFailurePolicy.rules.*.onExitCodes",
        field: "containerName",
        is_violated: |rule, job| {
            rule.has("containerName")
                && !job.has_value("spec.template.spec.*.*.name", rule.str("containerName"))
        },
        message: "refers to the unknown container `{}` in `podFailurePolicy`",
        help: "use the name of a container in the pod template",
    },
    Constraint {
        kinds: &[kinds::JOB],
        parts: "spec.podFailurePolicy.rules.*.onExitCodes",
        field: "values",
        is_violated: |rule, _| {
            rule.str("operator") == "In" && rule.has_value("values.*", "0")
                || !rule.all("values.*").is_sorted_by_key(|code| code.as_str().parse::<i64>().ok())
        },
        message: "lists unsorted exit codes, or lists exit code 0 as a failure",
        help: "sort the exit codes in ascending order, and omit 0 if the operator is `In`",
    },
    Constraint {
        kinds: &[kinds::CRON_JOB],
        parts: "spec",
        field: "schedule",
        is_violated: |spec, _| spec.has("schedule") && !is_schedule(spec.str("schedule")),
        message: "has the invalid schedule `{}`",
        help: "write minute, hour, day, month and weekday, as in `0 3 * * *`; set the time zone in \
            `timeZone`",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "ports",
        is_violated: |spec, _| {
            !spec.has("ports.*")
                && spec.str("clusterIP") != "None"
                && spec.str("type") != "ExternalName"
        },
        message: "has no ports",
        help: "add `ports: [{ port: … }]`, or set `clusterIP: None`",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec.ports.*",
        field: "name",
        is_violated: |port, root| root.has("spec.ports.1") && port.str("name").is_empty(),
        message: "has multiple ports, but one of them has no name",
        help: "set `name` on every port",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "ports",
        is_violated: |spec, _| repeated(spec.all("ports.*.name")).is_some(),
        message: "has two ports with the same name",
        help: "give each port a unique name",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec.ports.*",
        field: "nodePort",
        is_violated: |port, root| port.int("nodePort") > Some(0) && !is_external(root),
        message: "sets `nodePort: {}`, but its type is not `NodePort` or `LoadBalancer`",
        help: "set `type: NodePort`",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "clusterIP",
        is_violated: |spec, root| spec.str("clusterIP") == "None" && is_external(root),
        message: "is headless, so its type cannot be `NodePort` or `LoadBalancer`",
        help: "create a second Service for external traffic",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "externalTrafficPolicy",
        is_violated: |spec, root| {
            !spec.str("externalTrafficPolicy").is_empty()
                && !is_external(root)
                && !spec.has("externalIPs.*")
        },
        message: "sets `externalTrafficPolicy` but is not exposed outside the cluster",
        help: "remove `externalTrafficPolicy`",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "type",
        is_violated: |spec, _| {
            spec.str("type") != "LoadBalancer"
                && has_any(
                    spec,
                    "loadBalancerSourceRanges.* loadBalancerClass allocateLoadBalancerNodePorts",
                )
        },
        message: "sets load balancer fields, but its type is not `LoadBalancer`",
        help: "set `type: LoadBalancer`",
    },
    Constraint {
        kinds: &[kinds::SERVICE],
        parts: "spec",
        field: "type",
        is_violated: |spec, _| {
            spec.str("type") == "ExternalName"
                && !Grammar::Subdomain.holds(spec.str("externalName").trim_end_matches('.'))
        },
        message: "has type `ExternalName` but no valid `externalName`",
        help: "set `externalName` to a DNS name",
    },
    Constraint {
        kinds: &[kinds::INGRESS],
        parts: "spec.rules.*.http.paths.*",
        field: "path",
        is_violated: |path, _| {
            ["Prefix", "Exact"].contains(&path.str("pathType"))
                && !path.str("path").starts_with('/')
        },
        message: "has a path that does not start with `/`",
        help: "set `path: /{}`",
    },
    Constraint {
        kinds: &[kinds::NETWORK_POLICY],
        parts: "spec.*.*.ports.*",
        field: "endPort",
        is_violated: |port, _| {
            port.has("endPort") && (port.int("port").is_none() || exceeds(port, "port", "endPort"))
        },
        message: "has an invalid port range that ends at {}",
        help: "set `port` to a number that is not greater than `endPort`",
    },
    Constraint {
        kinds: &[kinds::HORIZONTAL_POD_AUTOSCALER],
        parts: "spec",
        field: "maxReplicas",
        is_violated: |spec, _| exceeds(spec, "minReplicas", "maxReplicas"),
        message: "sets `maxReplicas: {}`, which is less than `minReplicas`",
        help: "increase `maxReplicas`",
    },
    Constraint {
        kinds: &[kinds::RESOURCE_CLAIM],
        parts: "spec.devices",
        field: "constraints",
        is_violated: |devices, _| has_unknown_request(devices),
        message: "has a constraint that refers to an unknown device request",
        help: "use a name from `devices.requests`",
    },
    Constraint {
        kinds: &[kinds::RESOURCE_CLAIM_TEMPLATE],
        parts: "spec.spec.devices",
        field: "constraints",
        is_violated: |devices, _| has_unknown_request(devices),
        message: "has a constraint that refers to an unknown device request",
        help: "use a name from `devices.requests`",
    },
    Constraint {
        kinds: &[kinds::PERSISTENT_VOLUME_CLAIM],
        parts: "spec",
        field: "resources.requests.storage",
        is_violated: |spec, _| spec.amount("resources.requests.storage") <= Some(0),
        message: "does not request a storage size greater than 0",
        help: "set a size, for example `resources: { requests: { storage: 10Gi } }`",
    },
    Constraint {
        kinds: &[kinds::PERSISTENT_VOLUME_CLAIM, kinds::PERSISTENT_VOLUME],
        parts: "spec",
        field: "accessModes",
        is_violated: |spec, _| {
            spec.has_value("accessModes.*", "ReadWriteOncePod")
                && spec.all("accessModes.*").any(|mode| mode.as_str() != "ReadWriteOncePod")
        },
        message: "combines `ReadWriteOncePod` with another access mode",
        help: "use only one access mode",
    },
    Constraint {
        kinds: &[kinds::LIMIT_RANGE],
        parts: "spec.limits.*",
        field: "",
        is_violated: |limit, _| {
            ["cpu", "memory"].iter().any(|name| {
                !["min", "defaultRequest", "default", "max"]
                    .iter()
                    .filter_map(|part| limit.get_path(part)?.amount(name))
                    .is_sorted()
            })
        },
        message: "has inconsistent minimum, default and maximum values",
        help: "change the values so that `min` ≤ `defaultRequest` ≤ `default` ≤ `max`",
    },
];

/// Kustomize sets these fields.
pub const UNLESS_KUSTOMIZED: &[Constraint] = &[Constraint {
    kinds: &[kinds::CLUSTER_ROLE_BINDING],
    parts: "subjects.*",
    field: "name",
    is_violated: |subject, _| {
        subject.str("kind") == "ServiceAccount" && subject.str("namespace").is_empty()
    },
    message: "does not set the namespace of ServiceAccount `{}`",
    help: "set `namespace` on the subject",
}];

fn lacks_profile(profile: &Node, _pod: &Node) -> bool {
    profile.str("type") == "Localhost" && profile.str("localhostProfile").trim().is_empty()
}

fn has_any(node: &Node, paths: &str) -> bool {
    paths.split(' ').any(|path| node.has(path))
}

fn is_zero(node: &Node, path: &str) -> bool {
    node.str(path).trim_end_matches('%') == "0"
}

fn is_external(service: &Node) -> bool {
    ["NodePort", "LoadBalancer"].contains(&service.str("spec.type"))
}

fn lacks_completions(job: &Node) -> bool {
    job.str("completionMode") == "Indexed" && job.has("parallelism") && !job.has("completions")
}

fn has_unknown_request(devices: &Node) -> bool {
    devices.all("constraints.*.requests.*").any(|name| {
        !devices.has_value("requests.*.name", name.as_str().split('/').next().unwrap_or(""))
    })
}

fn is_schedule(text: &str) -> bool {
    let fields: Vec<&str> = text.split_whitespace().collect();
    let fits = |(field, range): (&&str, std::ops::RangeInclusive<u32>)| {
        let bounds = field
            .split(',')
            .filter_map(|part| part.split('/').next())
            .flat_map(|part| part.split('-'));
        bounds.filter_map(|bound| bound.parse().ok()).all(|bound| range.contains(&bound))
    };
    text.starts_with('@')
        || fields.len() == 5 && fields.iter().zip([0..=59, 0..=23, 1..=31, 1..=12, 0..=6]).all(fits)
}
