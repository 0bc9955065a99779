//! The controls for pods. Each one has a validation, and finds the exceptions that a declared pod
//! needs. Source: kubernetes.io, "Pod Security Standards". `.ci/e2e controllers` compares the
//! policy with the API server's own admission.

use k8s_openapi::api::admissionregistration::v1::Validation;
use std::borrow::Cow;

use serde_json::{Value, json};

use super::allowances::Allowances;
use super::{allowed, validation, with_choices};
use crate::k8s::manifests::security::{self, APPARMOR, Demand, Field, HOST_PORTS, Owner};
use crate::k8s::manifests::templates::containers;
use crate::k8s::manifests::tree::Tree;
use crate::language::design::PodSecurity;

pub const RUNTIME_CLASSES: &str = "runtimeClassName";

/// The list of the PVCs that pods may only read.
pub const READ_ONLY_CLAIMS: &str = "readOnlyClaims";

/// Follows the name of a volume that pods may only read.
const READ_ONLY: &str = " (read-only)";

/// These volumes reach nothing outside the namespace.
const OWN_VOLUMES: [&str; 7] = [
    "configMap",
    "downwardAPI",
    "emptyDir",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// The policy also restricts RuntimeClasses, at every level.
fn fields(level: PodSecurity) -> Vec<Field> {
    let mut all = vec![Field::new(Owner::Spec, RUNTIME_CLASSES, "")];
    all.extend(security::fields(level));
    all
}

fn field_validation(field: &Field, minor: u32) -> Validation {
    let standard = Vec::from_iter([""].into_iter().chain(field.values_at(minor)));
    let choices = format!("{} + {}", json!(standard), allowed(&field.path));
    let test = match field.path.split_once(".*") {
        None => format!("string(part.?{}.orValue('')) in {choices}", field.path),
        Some((list, "")) => format!("part.?{list}.orValue([]).all(item, item in {choices})"),
        Some((list, rest)) => format!(
            "part.?{list}.orValue([]).all(item, string(item.?{}.orValue('')) in \
            {choices})",
            &rest[1..]
        ),
    };

    let variable = match field.owner {
        Owner::Spec => "specs",
        Owner::Containers => "containers",
        Owner::Both => "contexts",
    };
    let mut expression = format!("variables.{variable}.all(parts, parts.all(part,\n  {test}))");
    if field.path == RUNTIME_CLASSES {
        expression = for_users(&expression);
    }
    with_choices(
        expression,
        &format!("remove or change {}", field.path.replace(".*", "")),
        &choices,
    )
}

/// A test that no Pod Security level has.
fn for_users(test: &str) -> String {
    format!("!variables.hasUsers || {test}")
}

/// Reads the security contexts `own` and `shared`, of the container and of its pod.
fn demand_test(demand: Demand) -> &'static str {
    match demand {
        Demand::NoEscalation => "own.?allowPrivilegeEscalation.orValue(true) == false",
        Demand::NoCapabilities => "'ALL' in own.?capabilities.drop.orValue([])",
        Demand::NoRoot => {
            "(has(own.runAsNonRoot) || has(shared.runAsNonRoot)) &&\n  \
            [own, shared].all(x, x.?runAsNonRoot.orValue(true) && x.?runAsUser.orValue(1) != 0)"
        }
        Demand::Seccomp => "has(own.seccompProfile) || has(shared.seccompProfile)",
    }
}

fn demand_message(demand: Demand) -> &'static str {
    match demand {
        Demand::NoEscalation => {
            "set securityContext.allowPrivilegeEscalation to false in every container"
        }
        Demand::NoCapabilities => {
            "set securityContext.capabilities.drop to [ALL] in every container"
        }
        Demand::NoRoot => "set securityContext.runAsNonRoot to true, and do not set runAsUser to 0",
        Demand::Seccomp => "set securityContext.seccompProfile.type to RuntimeDefault",
    }
}

fn demand_validation(demand: Demand) -> Validation {
    let lines = [
        &format!("'{}' in {} || variables.pods.all(pod,", demand.name(), allowed("waived")),
        "['containers', 'initContainers', 'ephemeralContainers'].all(list,",
        "pod.?spec[?list].orValue([]).map(c, c.?securityContext.orValue({})).all(own,",
        "[pod.?spec.securityContext.orValue({})].all(shared,",
        &format!("{}))))", demand_test(demand)),
    ];
    validation(lines.join("\n  "), demand_message(demand))
}

/// `minor` is the version of Kubernetes, whose Pod Security levels the policy replaces.
pub fn validations(level: PodSecurity, minor: u32) -> Vec<Validation> {
    let mut all = Vec::from_iter(fields(level).iter().map(|field| field_validation(field, minor)));
    if level != PodSecurity::Privileged {
        all.extend([volumes(level), claim_sizes(), apparmor()]);
    }
    if level == PodSecurity::Restricted {
        all.extend(Demand::ALL.into_iter().map(demand_validation));
    }
    all
}

/// A volume is allowed by its type and by what it reaches, as [`volume_name`] spells them.
fn volumes(level: PodSecurity) -> Validation {
    let choices = format!("{} + {}", json!(OWN_VOLUMES), allowed("volumes"));
    let is_in_level = match level {
        PodSecurity::Restricted => "(has(v.csi) || has(v.ephemeral))",
        _ => "!has(v.hostPath)",
    };

    let lines = [
        "variables.pods.all(pod, pod.?spec.volumes.orValue([]).all(v,",
        &format!("!variables.hasUsers && {is_in_level} || [("),
        "has(v.hostPath) ? 'hostPath ' + v.hostPath.path :",
        "has(v.nfs) ? 'nfs ' + v.nfs.server + ':' + v.nfs.path :",
        "has(v.csi) ? 'csi ' + v.csi.driver :",
        "has(v.ephemeral) ? 'ephemeral ' +",
        "  v.ephemeral.?volumeClaimTemplate.spec.storageClassName.orValue('') +",
        "  v.ephemeral.?volumeClaimTemplate.spec.volumeName.optMap(name, ' ' + \
            name).orValue('') :",
        "string(v.filter(key, key != 'name')[?0].orValue('emptyDir'))",
        &format!(")].all(name, name in {choices} ||"),
        &format!("name + '{READ_ONLY}' in {} &&", allowed("volumes")),
        "(v.?nfs.readOnly.orValue(false) || \
        ['containers', 'initContainers', 'ephemeralContainers']",
        ".all(list, pod.spec[?list].orValue([]).all(c, c.?volumeMounts.orValue([])",
        ".all(mount, mount.name != v.name || mount.?readOnly.orValue(false))))))))",
    ];
    with_choices(
        lines.join("\n  "),
        "remove the volume, or use a PersistentVolumeClaim of this namespace",
        &choices,
    )
}

/// Kubernetes does not enforce the access mode `ReadOnlyMany`.
pub fn read_only_claims() -> Validation {
    let claims = allowed(READ_ONLY_CLAIMS);
    let lines = [
        "variables.pods.all(pod, pod.?spec.volumes.orValue([]).all(v,",
        &format!("!(v.?persistentVolumeClaim.claimName.orValue('') in {claims}) ||"),
        "v.?persistentVolumeClaim.readOnly.orValue(false) ||",
        "['containers', 'initContainers', 'ephemeralContainers']",
        ".all(list, pod.spec[?list].orValue([]).all(c, c.?volumeMounts.orValue([])",
        ".all(mount, mount.name != v.name || mount.?readOnly.orValue(false))))))",
    ];

    let message = "set readOnly to true in each mount of a read-only PersistentVolumeClaim";
    let text = format!("'{message}: ' + {claims}.join(', ')");
    Validation { message_expression: Some(text), ..validation(lines.join("\n  "), message) }
}

/// Whether no container of a pod can write to one of its volumes.
fn is_read_only(spec: &Value, volume: &Value) -> bool {
    let mounts =
        containers(spec).into_iter().flat_map(|container| container.find("volumeMounts.*"));
    let mut mounts = mounts.filter(|mount| mount["name"] == volume["name"]).peekable();

    volume["nfs"]["readOnly"] == true
        || mounts.peek().is_some() && mounts.all(|mount| mount["readOnly"] == true)
}

fn volume_name(volume: &Value) -> Option<String> {
    let (kind, source) = volume.as_object()?.iter().find(|(key, _)| *key != "name")?;
    let claim = &source["volumeClaimTemplate"]["spec"];
    Some(match kind.as_str() {
        "hostPath" => format!("hostPath {}", text(&source["path"])),
        "nfs" => format!("nfs {}:{}", text(&source["server"]), text(&source["path"])),
        "csi" => format!("csi {}", text(&source["driver"])),
        "ephemeral" => {
            let bound =
                claim["volumeName"].as_str().map_or(String::new(), |name| format!(" {name}"));
            format!("ephemeral {}{bound}", text(&claim["storageClassName"]))
        }
        pod_local if OWN_VOLUMES.contains(&pod_local) => return None,
        other => other.to_owned(),
    })
}

const CLAIM_SIZE: &str = "ephemeral.volumeClaimTemplate.spec.resources.requests.storage";

fn claim_sizes() -> Validation {
    let sizes = allowed("ephemeralSizes");
    let lines = [
        "variables.pods.all(pod, pod.?spec.volumes.orValue([]).all(v, !has(v.ephemeral) ||",
        &format!("{sizes}.exists(most,"),
        &format!(
            "!quantity(string(v.?{CLAIM_SIZE}.orValue('0'))).isGreaterThan(quantity(most)))))"
        ),
    ];
    with_choices(for_users(&lines.join("\n  ")), "request a smaller ephemeral volume", &sizes)
}

fn apparmor() -> Validation {
    let lines = [
        &format!("'appArmor' in {} || variables.pods.all(pod,", allowed("waived")),
        &format!(
            "pod.?metadata.annotations.orValue({{}}).all(key, !key.startsWith('{APPARMOR}') ||"
        ),
        "pod.metadata.annotations[key].matches('^(|runtime/default|localhost/.*)$')))",
    ];
    validation(lines.join("\n  "), "remove the AppArmor annotation")
}

/// Allows what a declared pod uses beyond the level.
pub fn add_exceptions(level: PodSecurity, pods: &[Cow<Value>], allowances: &mut Allowances) {
    let fields = fields(level);
    for pod in pods {
        let spec = &pod["spec"];
        for field in &fields {
            allowances.extend(&field.path, field.offenders(spec).into_iter().map(text));
        }
        if level == PodSecurity::Privileged {
            continue;
        }

        for volume in spec.find("volumes.*") {
            let access = if is_read_only(spec, volume) { READ_ONLY } else { "" };
            allowances.extend("volumes", volume_name(volume).map(|name| name + access));
            allowances.extend("ephemeralSizes", volume.find(CLAIM_SIZE).into_iter().map(text));
        }
        add_defaulted_fields(pod, allowances);

        if level == PodSecurity::Restricted {
            for demand in Demand::ALL {
                if !containers(spec).into_iter().all(|container| demand.is_met(container, spec)) {
                    allowances.add("waived", demand.name());
                }
            }
        }
    }
}

/// The API server derives these fields before the policy sees the pod.
fn add_defaulted_fields(pod: &Value, allowances: &mut Allowances) {
    if pod["spec"]["hostNetwork"] == true {
        let ports = containers(&pod["spec"])
            .into_iter()
            .flat_map(|container| container.find("ports.*.containerPort"));
        allowances.extend(HOST_PORTS, ports.map(text));
    }

    let mut annotations = pod["metadata"]["annotations"].as_object().into_iter().flatten();
    if annotations.any(|(key, value)| key.starts_with(APPARMOR) && value == "unconfined") {
        allowances.add("waived", "appArmor");
        allowances.add("securityContext.appArmorProfile.type", "Unconfined");
    }
}

/// A scalar as CEL's `string` prints it.
pub fn text(value: &Value) -> String {
    value.scalar().into_owned()
}
