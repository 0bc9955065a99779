//! The consequences of a changed field that its impact does not express, because nothing restarts.
//! A change keeps only its worst fact, but all of its notices.

use serde_json::Value;

use super::{gitops, is_less};
use crate::compare::Plan;
use crate::compare::differences::fields::Field;
use crate::compare::differences::objects::kind_of;
use crate::k8s::manifests::bundled;
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::Tree as _;
use crate::plan::nodes::resources::is_gpu;

struct Notice {
    /// Kinds, files, or the names of Helm releases.
    of: &'static [&'static str],
    /// A part of the field's path, as reports print it.
    field: &'static str,
    applies: fn(&Field) -> bool,
    text: &'static str,
}

const SERVERS: &[&str] = &["Deployment", "StatefulSet", "LeaderWorkerSet"];
const SCALERS: &[&str] = &["HorizontalPodAutoscaler", "ScaledObject"];
const PROMETHEUS: &[&str] = &["kube-prometheus-stack"];
const ANY_RELEASE: &str = "any release";
const CNI: &[&str] = &["cilium", "calico"];

pub const OVERWRITES_SECRET: &str =
    "cert-manager overwrites the gateway's Secret, so clients fail unless they trust its issuer";
pub(super) const MIG_REBOOT: &str =
    "a virtual machine with Ampere GPUs reboots if the MIG manager turns MIG on or off";
const MIXED_TUNNELS: &str =
    "pod traffic between nodes may fail until all CNI agents have restarted";
const IDLE_REPLICAS: &str = "the autoscaler may remove replicas, if the load is low";

const NOTICES: &[Notice] = &[
    Notice { of: SERVERS, field: "spec.replicas", applies: falls, text: "replicas are removed" },
    Notice { of: SERVERS, field: "spec.replicas", applies: is_removed, text: IDLE_REPLICAS },
    Notice {
        of: SERVERS,
        field: "/shares-hosts",
        applies: is_added,
        text: "if it has several replicas, they now prefer to share a host, so the failure of one \
               host may stop all of them, unless you set `place.spread`",
    },
    Notice {
        of: SERVERS,
        field: "terminationGracePeriodSeconds",
        applies: falls,
        text: "a pod that stops gets less time, so long requests may be cut off",
    },
    Notice { of: SCALERS, field: "spec.minReplica", applies: falls, text: IDLE_REPLICAS },
    Notice {
        of: SCALERS,
        field: "spec.maxReplica",
        applies: falls,
        text: "the autoscaler removes any replicas above its new maximum",
    },
    // Source: vllm-project/vllm, issue 3486.
    Notice {
        of: SERVERS,
        field: "].args",
        applies: renames_model,
        text: "the served model gets another name, so requests for the old name may fail",
    },
    Notice {
        of: &["ClusterQueue", "Queue"],
        field: "spec.",
        applies: lowers_quota,
        text: "new jobs wait if they exceed the smaller quota",
    },
    // Source: kubernetes-sigs/kueue v0.19.2, `updateWorkloadUsage`.
    Notice {
        of: &["ClusterQueue"],
        field: ".flavors[",
        applies: drops_flavor,
        text: "jobs that run in a flavor which it no longer lists stop counting against its \
               quota, so new jobs can exceed the quota and be sent to full nodes until those end",
    },
    Notice {
        of: &["ClusterQueue"],
        field: "lendingLimit",
        applies: falls,
        text: "the other queues of its cohort can borrow less from it",
    },
    Notice {
        of: &[ANY_RELEASE],
        field: "replica",
        applies: falls,
        text: "the add-on runs fewer replicas",
    },
    Notice {
        of: &["ResourceQuota"],
        field: "spec.hard",
        applies: falls,
        text: "new pods or claims are refused if they exceed the smaller quota",
    },
    Notice {
        of: &["Namespace"],
        field: "pod-security.kubernetes.io/enforce]",
        applies: tightens_level,
        text: "new pods are refused if they violate the stricter Pod Security level",
    },
    Notice {
        of: &["StorageClass"],
        field: "is-default-class",
        applies: was_true,
        text: "no longer the default, so a new PVC that names no class does not get it",
    },
    Notice {
        of: &["ClusterIssuer"],
        field: "spec.ca",
        applies: was_set,
        text: "the certificates are reissued, so clients fail unless they trust the new CA",
    },
    Notice {
        of: &["ClusterConfiguration"],
        field: "[quota-backend-bytes]",
        applies: falls,
        text: "etcd refuses writes if its database exceeds the smaller quota",
    },
    Notice {
        of: SERVERS,
        field: "].args",
        applies: limits_context,
        text: "requests fail if they exceed the new context length",
    },
    // Source: prometheus/prometheus, docs/storage.md.
    Notice {
        of: PROMETHEUS,
        field: "prometheusSpec.retention",
        applies: keeps_less,
        text: "Prometheus deletes any metrics that exceed the lower retention",
    },
    Notice {
        of: PROMETHEUS,
        field: "storageSpec.emptyDir",
        applies: is_added,
        text: "Prometheus leaves its PVC behind, and loses its metrics with each new pod, because \
               no storage sets `metrics = true`",
    },
    // Source: prometheus-operator/prometheus-operator, pkg/alertmanager/statefulset.go.
    Notice {
        of: PROMETHEUS,
        field: "alertmanager.alertmanagerSpec",
        applies: always,
        text: "Alertmanager may restart, and a single replica without a volume then loses its \
               silences",
    },
    Notice {
        of: PROMETHEUS,
        field: "storageSpec.emptyDir",
        applies: is_removed,
        text: "Prometheus starts on its volume without the old metrics",
    },
    Notice {
        of: PROMETHEUS,
        field: "volumeClaimTemplate.spec.storageClassName",
        applies: was_set,
        text: "Prometheus keeps its PVC in the old class until you delete it with its metrics",
    },
    Notice {
        of: PROMETHEUS,
        field: "volumeClaimTemplate.spec.resources",
        applies: was_set,
        text: "the existing PVC of Prometheus keeps its size until you expand or replace it",
    },
    Notice {
        of: &["Job"],
        field: "spec.activeDeadlineSeconds",
        applies: tightens,
        text: "fails at once if it has already run for longer than its new deadline",
    },
    Notice {
        of: &["KubeletConfiguration"],
        field: "maxPods",
        applies: tightens,
        text: "pods may stop, if a node runs more than its new limit",
    },
    Notice {
        of: &["ClusterPolicy"],
        field: "spec.driver.enabled",
        applies: was_true,
        text: "the operator removes its driver, so the GPUs fail until the hosts have one",
    },
    Notice {
        of: &["kueue"],
        field: "controllerManagerConfigYaml",
        applies: drops_framework,
        text: "Kueue stops managing a kind of job, so users' suspended jobs of it may never start",
    },
    // Source: cilium/cilium, issue 9680.
    Notice { of: CNI, field: "tunnelProtocol", applies: was_set, text: MIXED_TUNNELS },
    Notice { of: CNI, field: "routingMode", applies: was_set, text: MIXED_TUNNELS },
    Notice { of: CNI, field: "encapsulation", applies: was_set, text: MIXED_TUNNELS },
    Notice {
        of: &["kubernetes/gpu/device-plugin-config.yaml"],
        field: "data",
        applies: is_of_sharing,
        text: "GPU sharing changes what one GPU of a request or quota means, and a pod cannot \
               request several shared GPUs",
    },
    Notice {
        of: &["SriovNetworkNodePolicy"],
        field: "spec.nodeSelector",
        applies: was_set,
        text: "the SR-IOV operator may drain a node whose labels and policy differ for a moment",
    },
    // Source: k3s-io/docs, docs/installation/packaged-components.md.
    Notice {
        of: &["control-plane/config.yaml"],
        field: "disable",
        applies: gains_item,
        text: "a packaged component such as Traefik is uninstalled, so its routes, addresses or \
               new volumes are unavailable until the later steps have replaced it",
    },
    Notice {
        of: &["control-plane/config.yaml"],
        field: "disable",
        applies: loses_item,
        text: "a packaged component is installed again; if it is the local storage, its class \
               becomes a default, whose volumes have no replicas",
    },
    Notice {
        of: &["ClusterConfig"],
        field: "cloudWatch",
        applies: is_removed,
        text: "the control plane's logs are no longer recorded",
    },
];

/// The notices for the changed fields of a document of the new `plan`.
pub fn of(object: &Object, fields: &[Field], plan: &Plan) -> Vec<&'static str> {
    let (release, _) = gitops::release(&object.file, &object.value).unwrap_or_default();
    let names = [
        kind_of(&object.value),
        &object.file,
        release,
        if release.is_empty() { "" } else { ANY_RELEASE },
    ];

    let mut texts = Vec::new();
    for notice in NOTICES.iter().filter(|notice| names.iter().any(|name| notice.of.contains(name)))
    {
        let mut named = fields.iter().filter(|field| field.path.to_string().contains(notice.field));
        if named.any(notice.applies) {
            texts.push(notice.text);
        }
    }

    // The users' own jobs can fill a queue, although the declared ones fit.
    let lowers_share = |field: &Field| {
        let path = field.path.to_string();
        path.ends_with("nominalQuota")
            && falls(field)
            && shared_resources(&object.value).any(|name| path.contains(name))
    };
    let mut others =
        plan.queues.iter().filter(|queue| object.value["metadata"]["name"] != queue.name);
    let cohort = object.value["spec"]["cohortName"].as_str();
    if cohort.is_some()
        && fields.iter().any(lowers_share)
        && others.any(|queue| queue.cohort.as_deref() == cohort && queue.gpus > Some(0))
    {
        texts.push(super::queues::RECLAIM);
    }
    texts
}

/// The resources of a ClusterQueue that it can borrow or lend. Any other quota is only the size of
/// its nodes.
fn shared_resources(queue: &Value) -> impl Iterator<Item = &str> {
    fn items(list: &Value) -> impl Iterator<Item = &Value> {
        list.as_array().into_iter().flatten()
    }
    let is_shared = |resource: &&Value| {
        let limits = [&resource["borrowingLimit"], &resource["lendingLimit"]];
        resource["name"].as_str().is_some_and(is_gpu)
            || limits.iter().any(|it| it.as_str().is_some_and(|it| it != "0"))
    };

    let flavors =
        items(&queue["spec"]["resourceGroups"]).flat_map(|group| items(&group["flavors"]));
    let resources = flavors.flat_map(|flavor| items(&flavor["resources"]));
    resources.filter(is_shared).filter_map(|resource| resource["name"].as_str())
}

/// The notice for a new object. `neighbors` reads the old objects of its file.
pub fn of_added(
    object: &Object,
    neighbors: impl Fn() -> Vec<bundled::Object>,
) -> Option<&'static str> {
    if kind_of(&object.value) == "ClusterIssuer"
        && !object.value.find("spec.acme.solvers.*.http01").is_empty()
    {
        return Some(
            "no certificate is issued unless the ACME server reaches the gateway's port 80",
        );
    }
    if kind_of(&object.value) != "Certificate" {
        return None;
    }

    let secret = object.value["spec"]["secretName"].as_str()?;
    let is_in_use = neighbors().iter().any(|old| {
        old.kind() == "Gateway"
            && old.spec().holds("listeners.*.tls.certificateRefs.*.name", secret)
    });
    is_in_use.then_some(OVERWRITES_SECRET)
}

fn texts(field: &Field) -> [&str; 2] {
    [&field.old, &field.new].map(|value| value.as_ref().and_then(Value::as_str).unwrap_or_default())
}

fn always(_: &Field) -> bool {
    true
}

fn falls(field: &Field) -> bool {
    is_less(field) == Some(true)
}

fn is_removed(field: &Field) -> bool {
    field.new.is_none()
}

fn is_added(field: &Field) -> bool {
    field.old.is_none()
}

fn lists(field: &Field) -> [&[Value]; 2] {
    [&field.old, &field.new]
        .map(|list| list.as_ref().and_then(Value::as_array).map_or(&[][..], Vec::as_slice))
}

fn gains_item(field: &Field) -> bool {
    let [old, new] = lists(field);
    new.iter().any(|item| !old.contains(item))
}

fn loses_item(field: &Field) -> bool {
    let [old, new] = lists(field);
    old.iter().any(|item| !new.contains(item))
}

fn lowers_quota(field: &Field) -> bool {
    let pointer = field.path.pointer().to_lowercase();
    falls(field) && !["lendinglimit", "weight", "priority"].iter().any(|end| pointer.ends_with(end))
}

fn drops_flavor(field: &Field) -> bool {
    is_removed(field) && field.old.as_ref().is_some_and(|old| old["resources"].is_array())
}

fn tightens(field: &Field) -> bool {
    is_added(field) || falls(field)
}

/// Kueue lists the kinds that it manages in lines such as `- batch/job`.
fn drops_framework(field: &Field) -> bool {
    let [old, new] = texts(field);
    let mut items = old.lines().filter(|line| line.trim_start().starts_with("- "));
    items.any(|item| item.contains('/') && !item.contains(':') && !new.contains(item))
}

fn was_set(field: &Field) -> bool {
    field.old.is_some()
}

fn was_true(field: &Field) -> bool {
    field.old.as_ref().is_some_and(|old| super::unquoted(old) == "true")
}

fn is_of_sharing(field: &Field) -> bool {
    texts(field).iter().any(|text| text.contains("sharing:"))
}

fn tightens_level(field: &Field) -> bool {
    matches!(texts(field), [_, "restricted"] | ["privileged" | "", "baseline"])
}

/// A retention is a time or a size. Values that cannot be compared count as lower.
fn keeps_less(field: &Field) -> bool {
    let [old, new] = texts(field).map(|text| {
        if let Some(size) = text.strip_suffix('B') {
            return super::amount(&size.into());
        }
        let (count, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
        let hours = match unit {
            "h" => 1,
            "d" => 24,
            "w" => 7 * 24,
            _ => return None,
        };
        Some(i128::from(count.parse::<u64>().ok()?) * hours)
    });
    old.zip(new).is_none_or(|(old, new)| new < old)
}

/// The old and the new arguments of a container, with each value after its option.
fn arguments(field: &Field) -> [Vec<&str>; 2] {
    [&field.old, &field.new].map(|list| {
        let items = list.as_ref().and_then(Value::as_array).into_iter().flatten();
        items.filter_map(Value::as_str).flat_map(|word| word.splitn(2, '=')).collect()
    })
}

fn option<'a>(words: &[&'a str], name: &str) -> Option<&'a str> {
    words.iter().copied().skip_while(|word| *word != name).nth(1)
}

/// A model server is named after its first argument, such as `Qwen/Qwen3-8B`, or after an option.
fn renames_model(field: &Field) -> bool {
    let [old, new] = arguments(field).map(|words| {
        let is_model =
            |word: &&str| word.matches('/').count() == 1 && !word.starts_with(['/', '.']);
        let first = option(&words, "--port").and(words.first().copied()).filter(is_model);
        option(&words, "--served-model-name").or(option(&words, "--model-path")).or(first)
    });
    old.is_some() && new.is_some() && old != new
}

fn limits_context(field: &Field) -> bool {
    let [old, new] =
        arguments(field).map(|words| option(&words, "--max-model-len")?.parse::<u64>().ok());
    new.is_some_and(|new| old.is_none_or(|old| new < old))
}
