//! Measures how strongly a set of objects enforces a promise.

use std::path::Path;

use serde_json::Value;

use super::Promise;
use crate::k8s::manifests::selectors::selects;
use crate::k8s::manifests::templates;
use crate::k8s::manifests::tree::Tree as _;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::objects::object::Document;
use crate::plan::simulate::shutdown::DEFAULT_GRACE;

pub struct Enforcer {
    pub when_weakened: &'static str,
    /// Only the order of two results has a meaning. An enforcer that does not apply returns 0.
    pub strength: fn(&Promise, &[&Document]) -> i64,
}

pub const POD_NETWORK: Enforcer = Enforcer {
    when_weakened: "NetworkPolicies do not cover a pod in the host network",
    strength: |promise, objects| {
        faulty_pods(promise, objects, &|pod| pod["spec"]["hostNetwork"] == true)
    },
};

pub const INGRESS_POLICY: Enforcer = Enforcer {
    when_weakened: "the NetworkPolicies let every pod connect directly",
    strength: |promise, objects| {
        faulty_pods(promise, objects, &|pod| is_open(promise, objects, pod, "Ingress", "from"))
    },
};

pub const EGRESS_POLICY: Enforcer = Enforcer {
    when_weakened: "the NetworkPolicies allow every destination",
    strength: |promise, objects| {
        // Users start pods that the design does not have.
        let is_open = |pod: &Value| is_open(promise, objects, pod, "Egress", "to");
        faulty_pods(promise, objects, &is_open)
            - i64::from(promise.queue.is_some() && is_open(&Value::Null))
    },
};

pub const GRACE_PERIOD: Enforcer = Enforcer {
    when_weakened: "the grace period is too short",
    strength: |promise, objects| {
        faulty_pods(promise, objects, &|pod| {
            let grace = pod["spec"]["terminationGracePeriodSeconds"].as_i64();
            Some(grace.unwrap_or(DEFAULT_GRACE)) < promise.seconds
        })
    },
};

pub const MOUNT: Enforcer = Enforcer {
    when_weakened: "the pods do not mount a writable volume for that",
    strength: |promise, objects| {
        let Some(directory) = promise.directory.map(Path::new) else { return 0 };
        let covers = |mount: &Value| {
            directory.starts_with(mount.string_of("mountPath")) && mount["readOnly"] != true
        };
        faulty_pods(promise, objects, &|pod| {
            !pod.find("spec.containers.*.volumeMounts.*").into_iter().any(covers)
        })
    },
};

pub const GATEWAY_LOGIN: Enforcer = Enforcer {
    when_weakened: "the gateway does not ask for the credentials",
    strength: |promise, objects| {
        let secret = promise.route.as_ref().and_then(|route| route.secret());
        secret.map_or(0, |secret| gateway_settings(promise, objects, &secret))
    },
};

pub const GATEWAY_RANGES: Enforcer = Enforcer {
    when_weakened: "the gateway does not check these ranges",
    strength: |promise, objects| {
        let ranges = promise.route.iter().flat_map(|route| route.callers());
        ranges.map(|range| gateway_settings(promise, objects, &range.to_string())).sum()
    },
};

pub const PUBLISHED_PATHS: Enforcer = Enforcer {
    when_weakened: "the gateway forwards a path that the key does not protect",
    strength: |promise, objects| {
        let Some(route) = &promise.route else { return 0 };
        let mut paths = Vec::new();
        for object in routes(promise, objects) {
            paths.extend(object.find("spec.rules.*.http.paths.*.path"));
            paths.extend(object.find("spec.rules.*.matches.*.path.value"));
        }
        -i64::from(paths.iter().any(|path| route.is_unprotected(path.string())))
    },
};

pub const GATEWAY_TIMEOUT: Enforcer = Enforcer {
    when_weakened: "the gateway has a shorter one",
    strength: |promise, objects| {
        let mut limits = Vec::new();
        for object in of_subject(promise, objects) {
            limits.extend(object.find("spec.rules.*.timeouts.request"));
            let annotations = object["metadata"]["annotations"].fields();
            limits.extend(
                annotations.filter(|(key, _)| key.ends_with("timeout")).map(|(_, limit)| limit),
            );
        }

        let limits = limits.iter().map(|limit| seconds(limit.string()));
        limits.filter(|limit| *limit == Some(0) || *limit >= promise.seconds).count() as i64
    },
};

pub const GPU_LIMITS: Enforcer =
    Enforcer { when_weakened: "the final objects allow more GPUs", strength: gpu_limits };

pub const QUEUE_OF_UNLABELLED_JOBS: Enforcer = Enforcer {
    when_weakened: "a job that names no queue is not counted",
    strength: |_, objects| {
        let guards = [
            ("LocalQueue", "default"),
            (BINDING, "aic-queued-gpus"),
            (BINDING, "aic-queue-members"),
            ("ResourceQuota", "gpus"),
        ];
        guards.iter().filter(|(kind, name)| named(objects, kind, name).is_some()).count() as i64
    },
};

pub const POD_SECURITY: Enforcer = Enforcer {
    when_weakened: "their namespace enforces no Pod Security level",
    strength: |promise, objects| {
        let level =
            namespace_labels(promise, objects).string_of("pod-security.kubernetes.io/enforce");
        i64::from(matches!(level, "baseline" | "restricted") || has_tenant_policy(promise, objects))
    },
};

pub const TENANT_POLICY: Enforcer = Enforcer {
    when_weakened: "the admission policy does not cover its namespace",
    strength: |promise, objects| has_tenant_policy(promise, objects).into(),
};

pub const TIME_LIMIT_LABELS: Enforcer = Enforcer {
    when_weakened: "a job has a longer limit, or none",
    strength: |promise, objects| {
        let Some(limit) = promise.queue.and_then(|queue| queue.time_limit) else { return 0 };
        let mut strength = 0;
        for object in of_subject(promise, objects) {
            let labels = &object["metadata"]["labels"];
            let seconds = labels.string_of("kueue.x-k8s.io/max-exec-time-seconds").parse::<i128>();
            let is_limited = seconds.is_ok_and(|seconds| seconds <= limit.whole());
            strength -= i64::from(
                labels.field(crate::language::design::KUEUE_QUEUE).is_some() && !is_limited,
            );
        }
        strength
    },
};

pub const READ_ONLY_MOUNTS: Enforcer = Enforcer {
    when_weakened: "the admission policy does not require a read-only mount",
    strength: |promise, objects| {
        let policy = named(objects, "ValidatingAdmissionPolicy", "aic-tenants");
        let has_check = policy.is_some_and(|policy| mentions(policy, "readOnlyClaims"));
        (has_check && has_tenant_policy(promise, objects)).into()
    },
};

const BINDING: &str = "ValidatingAdmissionPolicyBinding";

fn named<'a>(objects: &[&'a Document], kind: &str, name: &str) -> Option<&'a Value> {
    let mut values = objects.iter().map(|object| &object.value);
    values.find(|value| value["kind"] == kind && value["metadata"]["name"] == name)
}

/// The objects of the promise's workload, or else all objects in its namespace.
fn of_subject<'a>(promise: &Promise, objects: &[&'a Document]) -> Vec<&'a Value> {
    let belongs = |object: &Document| match promise.workload {
        Some(workload) => {
            let part = object.source.strip_prefix(&*workload.at.source);
            part.is_some_and(|part| part.is_empty() || part.starts_with('.'))
        }
        None => object.value["metadata"]["namespace"] == promise.namespace,
    };
    objects.iter().filter(|object| belongs(object)).map(|object| &object.value).collect()
}

/// Each faulty pod template lowers the strength.
fn faulty_pods(
    promise: &Promise,
    objects: &[&Document],
    is_faulty: &dyn Fn(&Value) -> bool,
) -> i64 {
    let pods = of_subject(promise, objects).into_iter().flat_map(templates::all);
    -(pods.filter(|pod| is_faulty(pod)).count() as i64)
}

/// Whether no policy isolates a pod in a direction, or one of them allows all `peers`.
fn is_open(
    promise: &Promise,
    objects: &[&Document],
    pod: &Value,
    direction: &str,
    peers: &str,
) -> bool {
    let mut is_isolated = false;
    for Document { value: policy, .. } in objects {
        let spec = &policy["spec"];
        if policy["kind"] != "NetworkPolicy"
            || policy["metadata"]["namespace"] != promise.namespace
            || !selects(&spec["podSelector"], |key| pod["metadata"]["labels"][key].as_str())
        {
            continue;
        }

        is_isolated |= spec.holds("policyTypes.*", direction);
        for rule in spec[direction.to_lowercase()].items() {
            if allows_everyone(&rule[peers]) && covers_port(promise, rule) {
                return true;
            }
        }
    }
    !is_isolated
}

fn allows_everyone(peers: &Value) -> bool {
    let is_everyone = |peer: &Value| {
        let block = &peer["ipBlock"];
        block.string_of("cidr").ends_with("/0") && block["except"].is_null()
            || *peer == serde_json::json!({ "namespaceSelector": {} })
    };
    peers.items().next().is_none() || peers.items().any(is_everyone)
}

fn covers_port(promise: &Promise, rule: &Value) -> bool {
    let ports = rule.find("ports.*.port");
    // The ranges of the bundle leave out only the file protocols.
    let has_ranges = !rule.find("ports.*.endPort").is_empty();
    let Some(port) = &promise.port else { return ports.is_empty() || has_ranges };
    ports.is_empty() || ports.iter().any(|listed| **listed == port.number || **listed == port.name)
}

fn routes<'a>(promise: &Promise, objects: &[&'a Document]) -> Vec<&'a Value> {
    let Some(name) = promise.route.as_ref().map(|route| route.name()) else { return Vec::new() };
    let kinds = ["Ingress", "HTTPRoute", "GRPCRoute"];
    kinds.iter().filter_map(|kind| named(objects, kind, &name)).collect()
}

/// Counts the objects that give a text to the gateway. A Middleware needs a route that names it.
fn gateway_settings(promise: &Promise, objects: &[&Document], text: &str) -> i64 {
    let routes = routes(promise, objects);
    let mut count = 0;
    for object in of_subject(promise, objects) {
        let name = object["metadata"].string_of("name");
        let is_used =
            object["kind"] != "Middleware" || routes.iter().any(|route| mentions(route, name));
        count += i64::from(is_used && mentions(object, text));
    }
    count
}

fn mentions(value: &Value, text: &str) -> bool {
    let mut inner = value.fields().map(|(_, field)| field).chain(value.items());
    value.string().contains(text) || inner.any(|value| mentions(value, text))
}

/// The GPUs that Kueue, Volcano or KAI allows, and with less weight those that the ResourceQuota
/// allows, as a negative number.
fn gpu_limits(promise: &Promise, objects: &[&Document]) -> i64 {
    const UNLIMITED: i64 = 1 << 24;

    let Some(queue) = promise.queue else { return 0 };
    let object = |kind, name| named(objects, kind, name).unwrap_or(&Value::Null);

    let mut limits = object("Queue", &queue.name).find("spec.resources.gpu.limit");
    for quota in
        object("ClusterQueue", &queue.name).find("spec.resourceGroups.*.flavors.*.resources.*")
    {
        if is_gpu(quota.string_of("name")) {
            limits.extend([&quota["nominalQuota"], &quota["borrowingLimit"]]);
        }
    }

    limits.extend(gpus_in(&object("Queue", &queue.name)["spec"]["capability"]));
    let of_scheduler = sum_of(&limits).unwrap_or(0);
    let of_namespace = sum_of(&gpus_in(&object("ResourceQuota", "gpus")["spec"]["hard"]));

    let of_namespace = of_namespace.map_or(UNLIMITED, |limit| limit.min(UNLIMITED));
    of_scheduler.saturating_mul(-2 * UNLIMITED).saturating_sub(of_namespace)
}

fn gpus_in(limits: &Value) -> Vec<&Value> {
    let fields = limits.fields().filter(|(name, _)| is_gpu(name.trim_start_matches("requests.")));
    fields.map(|(_, limit)| limit).collect()
}

fn sum_of(limits: &[&Value]) -> Option<i64> {
    limits.iter().filter_map(|limit| limit.scalar().parse().ok()).reduce(i64::saturating_add)
}

fn namespace_labels<'a>(promise: &Promise, objects: &[&'a Document]) -> &'a Value {
    &named(objects, "Namespace", promise.namespace).unwrap_or(&Value::Null)["metadata"]["labels"]
}

fn has_tenant_policy(promise: &Promise, objects: &[&Document]) -> bool {
    const NAME: &str = "aic-tenants";
    mentions(namespace_labels(promise, objects), NAME)
        && named(objects, "ValidatingAdmissionPolicy", NAME).is_some()
        && named(objects, BINDING, NAME)
            .is_some_and(|binding| binding.holds("spec.validationActions.*", "Deny"))
}

/// Reads a duration such as `90`, `90s` or `1h30m`.
pub fn seconds(duration: &str) -> Option<i64> {
    let mut total: i64 = 0;
    for part in duration.split_inclusive(char::is_alphabetic) {
        let number = part.trim_end_matches(char::is_alphabetic);
        let unit = match &part[number.len()..] {
            "" | "s" => 1,
            "m" => 60,
            "h" => 3600,
            "d" => 86_400,
            "w" => 7 * 86_400,
            "y" => 365 * 86_400,
            _ => return None,
        };
        total = total.saturating_add(number.parse::<i64>().ok()?.saturating_mul(unit));
    }
    Some(total)
}
