//! Every PVC with its backend, size and mounts, the images that read it, and every backup.

use super::stored_data::is_model_cache;
use crate::compare::reading::{BACKUP, default_among};
use crate::language::design::drivers::export_of_share;
use std::collections::BTreeMap;

use serde_json::Value;

use super::cron;
use super::facts::{Facts, Guarantee};
use super::world::{Object, Pods, World, entries, items, selects, text};
use crate::compare::impact::{amount, unquoted};
use crate::k8s::manifests::kinds;

/// More PVCs of one StatefulSet say nothing new.
const MOST_ORDINALS: u64 = 1000;

/// A PVC that the bundle declares, or that a controller creates for one of its objects.
pub struct Declared<'a> {
    pub owner: &'a Object,
    pub name: String,
    pub labels: &'a Value,
    pub spec: &'a Value,
}

impl<'a> Declared<'a> {
    fn new(owner: &'a Object, name: String, claim: &'a Value) -> Self {
        Self { owner, name, labels: &claim["metadata"]["labels"], spec: &claim["spec"] }
    }

    /// Such as `volume chat/home`.
    pub fn title(&self) -> String {
        format!("volume {}/{}", self.owner.namespace(), self.name)
    }

    /// The name of its StorageClass, if it names one or the bundle has a default.
    pub fn class(&self, world: &World<'a>) -> Option<&'a str> {
        self.spec["storageClassName"].as_str().or_else(|| default_among(world.all("StorageClass")))
    }
}

pub fn add(world: &World, facts: &mut Facts) {
    for claim in declared(world) {
        add_claim(world, &claim, facts);
    }
    for pods in world.pods.values().flatten() {
        add_mounts(world, pods, facts);
    }
    add_etcd_backup(world, facts);
}

pub fn declared<'a>(world: &World<'a>) -> Vec<Declared<'a>> {
    let mut claims = Vec::new();
    let has_data = |claim: &&Object| !claim.file.starts_with("kubernetes/storage/nfs-");
    for claim in world.all("PersistentVolumeClaim").filter(has_data) {
        claims.push(Declared::new(claim, claim.name().into(), &claim.value));
    }
    for set in world.all("StatefulSet") {
        let replicas = set.spec()["replicas"].as_u64().unwrap_or(1).min(MOST_ORDINALS);
        for template in items(&set.spec()["volumeClaimTemplates"]) {
            for replica in 0..replicas {
                claims.push(Declared::new(set, claim_name(set, template, replica), template));
            }
        }
    }

    for object in world.everything {
        if !crate::k8s::openapi::is_built_in(kinds::group_of(text(&object.value["apiVersion"]))) {
            find_embedded_claims(object, "spec", object.spec(), &mut claims);
        }
    }
    claims
}

/// An operator creates a PVC from each claim specification in its custom resource.
fn find_embedded_claims<'a>(
    owner: &'a Object,
    path: &str,
    value: &'a Value,
    found: &mut Vec<Declared<'a>>,
) {
    if !value["resources"]["requests"]["storage"].is_null() {
        let name = format!("{} ({} {path})", owner.name(), owner.kind());
        return found.push(Declared { owner, name, labels: &Value::Null, spec: value });
    }

    // An ephemeral volume ends with its pod.
    for (key, child) in
        entries(value).filter(|(key, child)| *key != "ephemeral" && !child.is_string())
    {
        find_embedded_claims(owner, &format!("{path}.{key}"), child, found);
    }
    for (index, child) in items(value).iter().enumerate() {
        find_embedded_claims(owner, &format!("{path}[{index}]"), child, found);
    }
}

fn claim_name(set: &Object, template: &Value, replica: u64) -> String {
    let ordinal = set.spec()["ordinals"]["start"].as_u64().unwrap_or(0).saturating_add(replica);
    format!("{}-{}-{ordinal}", text(&template["metadata"]["name"]), set.name())
}

fn at_least(value: &Value) -> Guarantee {
    match amount(value) {
        Some(amount) => Guarantee::AtLeast {
            amount,
            shown: crate::compare::differences::values::shown(Some(value)),
        },
        None => Guarantee::AtLeast { amount: 0, shown: "an unreadable value".into() },
    }
}

fn add_claim<'a>(world: &World<'a>, claim: &Declared<'a>, facts: &mut Facts) {
    let Declared { owner, spec, .. } = *claim;
    let volume = claim.title();
    facts.add(&volume, Guarantee::Exists, owner);
    facts
        .add(
            format!("the size of {volume}"),
            at_least(&spec["resources"]["requests"]["storage"]),
            owner,
        )
        .below(&volume);

    let class = claim.class(world);
    let mut binding = BTreeMap::from([
        ("storageClassName".to_owned(), format!("{class:?}")),
        ("volumeName".to_owned(), spec["volumeName"].to_string()),
    ]);
    binding.insert("volumeMode".into(), spec["volumeMode"].as_str().unwrap_or("Filesystem").into());
    binding.extend(items(&spec["accessModes"]).iter().map(|mode| (unquoted(mode), String::new())));
    let bound = format!("the claim of {volume}");
    facts.add(&bound, Guarantee::Entries(binding), owner).below(&volume);

    let class = class.and_then(|name| world.get("StorageClass", "", name));
    if let Some(backend) = world.get("PersistentVolume", "", text(&spec["volumeName"])).or(class) {
        let fact = facts.add(format!("the backend of {volume}"), location(backend), backend);
        fact.below(&bound).node_affinity = backend.spec().get("nodeAffinity").map(Value::to_string);

        if let Some(copies) = copies(world, backend) {
            let subject = match backend.value["parameters"].get("numberOfReplicas") {
                Some(_) => copies_in_class(backend.name()),
                None => format!("the number of copies of {volume}"),
            };
            facts.add(subject, at_least(copies), backend).below(&bound);
        }
    }

    for schedule in world.all_in("SnapshotSchedule", owner.namespace()) {
        if schedule.spec()["disabled"] != true
            && selects(&schedule.spec()["claimSelector"], claim.labels)
        {
            add_snapshots(schedule, &volume, facts);
        }
    }
}

/// The settings of a StorageClass or a PersistentVolume that say where the data is.
fn location(backend: &Object) -> Guarantee {
    let spec = backend.value.get("spec").unwrap_or(&backend.value);
    let mut settings =
        BTreeMap::from([("provisioner".to_owned(), spec["provisioner"].to_string())]);
    for source in ["parameters", "csi", "nfs", "local", "hostPath", "iscsi", "nodeAffinity"] {
        settings
            .extend(entries(&spec[source]).map(|(key, value)| (key.clone(), value.to_string())));
    }

    // With a `dataPool`, the `pool` of an RBD image holds only its metadata.
    if let Some(data) = settings.get("dataPool").cloned() {
        let metadata = settings.insert("pool".into(), data);
        settings.extend(metadata.map(|pool| ("metadata pool".into(), pool)));
    }
    if let Some(path) = spec["parameters"]["nodePath"].as_str() {
        let cleaned = std::path::Path::new(path).components().collect::<std::path::PathBuf>();
        settings.insert("nodePath".into(), cleaned.display().to_string());
    }

    if let Some(share) = spec["parameters"]["share"].as_str() {
        settings.insert("share".into(), Value::from(export_of_share(share)).to_string());
    }

    settings.remove("numberOfReplicas");
    if !items(&spec["mountOptions"]).iter().any(|option| option == "ro") {
        settings.insert("write access".into(), String::new());
    }
    Guarantee::Entries(settings)
}

/// Longhorn reads a class only when it creates a volume, so the existing volumes lose nothing.
pub(super) fn copies_in_class(class: &str) -> String {
    format!("the number of copies of new volumes in StorageClass {class}")
}

fn copies<'a>(world: &World<'a>, class: &'a Object) -> Option<&'a Value> {
    let parameters = &class.value["parameters"];
    let ceph = |kind: &str, key: &str| {
        Some(world.get(kind, text(&parameters["clusterID"]), text(&parameters[key]))?.spec())
    };
    let pool = ceph("CephBlockPool", "pool")
        .or_else(|| Some(&ceph("CephFilesystem", "fsName")?["dataPools"][0]));
    parameters.get("numberOfReplicas").or_else(|| pool?["replicated"].get("size"))
}

fn add_snapshots(schedule: &Object, volume: &str, facts: &mut Facts) {
    let retention = &schedule.spec()["retention"];
    let subject = format!("the snapshot schedule of {volume}");
    facts
        .add(
            &subject,
            Guarantee::Entries([("expiry".into(), retention["expires"].to_string())].into()),
            schedule,
        )
        .below(volume);

    let schedule_text = text(&schedule.spec()["schedule"]);
    let count = &retention["maxCount"];
    let kept = match count.as_u64().zip(cron::mean_period(schedule_text)) {
        Some((count, period)) => lasting(i128::from(count) * period),
        None if count.is_null() => {
            Guarantee::AtLeast { amount: i128::MAX, shown: "unlimited".into() }
        }
        // If a value is unreadable, only the same settings are known to keep as much.
        None => {
            Guarantee::Entries([("schedule".into(), format!("{count} {schedule_text}"))].into())
        }
    };
    facts.add(format!("the snapshot retention of {volume}"), kept, schedule).below(&subject);
}

fn lasting(seconds: i128) -> Guarantee {
    Guarantee::AtLeast { amount: seconds, shown: format!("{:.1} hours", seconds as f64 / 3600.0) }
}

/// The PVC behind a pod's volume.
struct Claim<'a> {
    name: String,
    spec: &'a Value,
    is_read_only: bool,
}

fn claim_of<'a>(world: &World<'a>, pods: &Pods<'a>, volume: &Value) -> Option<Claim<'a>> {
    let templates = items(&pods.owner.spec()["volumeClaimTemplates"]);
    if let Some(template) =
        templates.iter().find(|template| template["metadata"]["name"] == *volume)
    {
        return Some(Claim {
            name: claim_name(pods.owner, template, 0),
            spec: &template["spec"],
            is_read_only: false,
        });
    }

    let declared =
        items(&pods.spec["volumes"]).iter().find(|candidate| candidate["name"] == *volume)?;
    let source = &declared["persistentVolumeClaim"];
    let name = source["claimName"].as_str()?;
    let spec = world
        .get("PersistentVolumeClaim", pods.owner.namespace(), name)
        .map_or(&Value::Null, Object::spec);
    Some(Claim { name: name.into(), spec, is_read_only: source["readOnly"] == true })
}

fn add_mounts<'a>(world: &World<'a>, pods: &Pods<'a>, facts: &mut Facts) {
    let title = pods.owner.title();
    let (mut block_volume, mut has_cache) = (None, false);
    for container in items(&pods.spec["containers"]) {
        for mount in
            items(&container["volumeMounts"]).iter().chain(items(&container["volumeDevices"]))
        {
            let Some(claim) = claim_of(world, pods, &mount["name"]) else { continue };
            let is_writable = !claim.is_read_only && mount["readOnly"] != true;
            let volume = format!("volume {}/{}", pods.owner.namespace(), claim.name);

            // A PVC that the bundle does not declare may be a block volume.
            let modes = items(&claim.spec["accessModes"]);
            let is_shared = modes.iter().any(|mode| text(mode).ends_with("Many"));
            if is_model_cache(container, mount) {
                has_cache = true;
            } else if is_writable && !is_shared {
                block_volume.get_or_insert(volume.clone());
            }

            // The first fact survives a new name of the server. A job may end.
            let by_any = format!("the use of {volume}");
            if pods.are_servers() {
                facts.add(&by_any, mounted(mount, is_writable), pods.owner).below(&volume);
            }
            facts
                .add(format!("{by_any} by {title}"), mounted(mount, is_writable), pods.owner)
                .below(&volume)
                .below(&by_any)
                .below(&title);
        }
    }

    // A StatefulSet can keep its data in any volume, unless it exists for the cache.
    let is_stateful = pods.owner.kind() == "StatefulSet" && !has_cache;
    if pods.are_servers() && (block_volume.is_some() || is_stateful) {
        add_images(pods, block_volume.as_deref(), facts);
    }
}

/// The images of a server that keeps data.
fn add_images(pods: &Pods, volume: Option<&str>, facts: &mut Facts) {
    let title = pods.owner.title();
    for (position, container) in items(&pods.spec["containers"]).iter().enumerate() {
        let image = || Guarantee::Image(unquoted(&container["image"]));
        if (pods.index, position) != (0, 0) {
            let name = text(&container["name"]);
            facts.add(format!("the image of container {name} of {title}"), image(), pods.owner);
            continue;
        }

        // The first container is the server, whatever its name. A renamed server is found by its
        // volume.
        let subject = format!("the image of {title}");
        let by_volume = volume.map(|volume| format!("the image that writes to {volume}"));
        if let Some(by_volume) = &by_volume {
            facts.add(by_volume, image(), pods.owner).is_only_successor = true;
        }
        facts.add(subject, image(), pods.owner).successor = by_volume;
    }
}

fn mounted(mount: &Value, is_writable: bool) -> Guarantee {
    let path = text(mount.get("mountPath").unwrap_or(&mount["devicePath"])).trim_end_matches('/');
    let directory = format!("{}{}", text(&mount["subPath"]), text(&mount["subPathExpr"]));
    let mut entries = BTreeMap::from([(format!("mount {path}"), directory)]);
    if is_writable {
        entries.insert(format!("write access to {path}"), String::new());
    }
    Guarantee::Entries(entries)
}

fn add_etcd_backup(world: &World, facts: &mut Facts) {
    let Some(settings) = world.side.backup_settings() else { return };
    let subject = "the etcd backup";
    facts.add(subject, Guarantee::Exists, BACKUP);

    let target = format!("{:?}", ["nfs", "bucket", "cluster"].map(|key| settings.get(key)));
    facts
        .add(
            "the target of the etcd backup",
            Guarantee::Entries([("location".into(), target)].into()),
            BACKUP,
        )
        .below(subject);

    let number = |key: &str| settings.get(key)?.parse::<i64>().ok().map(i128::from);
    if let Some(seconds) = number("every").zip(number("keep")).map(|(every, keep)| every * keep) {
        facts.add("the retention of the etcd backup", lasting(seconds), BACKUP).below(subject);
    }
}
