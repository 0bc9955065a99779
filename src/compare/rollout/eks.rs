//! The eksctl commands that take a cluster from one ClusterConfig to the next. Source: eksctl
//! 0.230.0, pkg/ctl.

use serde_json::{Value, json};

use super::Action;
use super::effect::{Effect, Rank};
use crate::compare::Side;
use crate::compare::differences::machines::MIG_LABEL;
use crate::support::base::escape::shell_word;

pub(super) use crate::compare::reading::EKSCTL as FILE;
const GROUPS: [&str; 2] = ["managedNodeGroups", "nodeGroups"];
const SIZES: [&str; 3] = ["minSize", "maxSize", "desiredCapacity"];

#[derive(Clone, Debug, Default)]
pub(crate) struct EksSteps {
    /// What the new workloads need.
    pub(super) early: Vec<Action>,
    /// What must wait for the add-ons and their objects.
    pub(super) after_objects: Vec<Action>,
    /// What must wait until the workloads have moved.
    pub(super) late: Vec<Action>,
    /// The commands for another Kubernetes version.
    pub(super) upgrade: Vec<Action>,
    /// Whether these steps apply every change of the file.
    pub(super) is_complete: bool,
    pub(super) effects: Vec<Effect>,
}

fn text(value: &Value) -> String {
    shell_word(value.as_str().unwrap_or_default()).into()
}

fn take_list(object: &mut Value, key: &str) -> Vec<Value> {
    match object.as_object_mut().and_then(|fields| fields.remove(key)) {
        Some(Value::Array(items)) => items,
        _ => Vec::new(),
    }
}

/// The new and changed entries of a map, as `key=value,…`.
fn assignments(old: &Value, new: &Value) -> Option<String> {
    let changed = new.as_object()?.iter().filter(|(key, value)| old[*key] != **value);
    let pairs = Vec::from_iter(
        changed.map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default())),
    );
    (!pairs.is_empty()).then(|| shell_word(&pairs.join(",")).into())
}

/// The taints of a node group, as the EKS API spells them.
fn api_taints(group: &Value) -> Vec<Value> {
    let mut taints = group["taints"].as_array().cloned().unwrap_or_default();
    for effect in taints.iter_mut().filter_map(|taint| taint.get_mut("effect")) {
        *effect = effect
            .as_str()
            .unwrap_or_default()
            .replace("No", "_No_")
            .trim_start_matches('_')
            .to_uppercase()
            .into();
    }
    taints
}

fn upgrade(config: &Value, cluster: &str) -> Vec<Action> {
    let version = text(&config["metadata"]["version"]);
    let names =
        |key: &str| config[key].as_array().into_iter().flatten().map(|entry| text(&entry["name"]));

    let mut actions =
        vec![Action::verbatim(format!("eksctl upgrade cluster --config-file {FILE} --approve"))];
    for name in names(GROUPS[0]) {
        actions.push(Action::verbatim(format!(
            "eksctl upgrade nodegroup {cluster} --name {name} --kubernetes-version {version}"
        )));
    }
    actions.extend(names(GROUPS[1]).map(|name| replacement(&name)));
    actions.push(Action::instruction(format!(
        "for each add-on of `eksctl get addon {cluster}`, run `eksctl update addon {cluster} \
        --name ADDON --version VERSION`"
    )));
    actions
}

fn replacement(name: &str) -> Action {
    Action::instruction(format!(
        "node group {name} cannot change in place. Give its pool a new name: that rollout creates \
        a new group, moves the workloads and deletes the old group"
    ))
}

impl EksSteps {
    pub fn between(sides: [&Side; 2]) -> Self {
        let read = |side: &Side| {
            let config: Value = side.eksctl_config()?;
            (config["metadata"].is_object() && config["iam"].is_object()).then_some(config)
        };
        let [Some(mut old), Some(mut new)] = sides.map(read) else { return Self::default() };
        let mut steps = Self { is_complete: true, ..Self::default() };
        let cluster = format!(
            "--cluster {} --region {}",
            text(&new["metadata"]["name"]),
            text(&new["metadata"]["region"])
        );

        steps.upgrade = upgrade(&new, &cluster);

        // eksctl skips the add-ons that exist, but fails on an association that exists.
        let [mut before, after] = [&mut old, &mut new].map(|config| take_list(config, "addons"));
        for addon in before.extract_if(.., |old| after.iter().all(|new| new["name"] != old["name"]))
        {
            let command = format!("eksctl delete addon {cluster} --name {}", text(&addon["name"]));
            steps.late.push(Action::instruction(format!(
                "when no pod or volume needs it any more, run `{command}`"
            )));
        }
        steps.create("addon", &before, &after);
        let [before, after] = [&mut old, &mut new]
            .map(|config| take_list(&mut config["iam"], "podIdentityAssociations"));
        if before.is_empty() {
            steps.create("podidentityassociation", &before, &after);
        } else {
            steps.is_complete &= before == after;
        }

        let [before, after] =
            [&mut old, &mut new].map(|config| take_list(config, "availabilityZones"));
        for zone in after.iter().filter(|zone| !before.contains(zone)) {
            steps.early.push(Action::instruction(format!(
                "give the cluster's VPC a private subnet in {}, and name it in `subnets` of each \
                 new node group there",
                text(zone)
            )));
        }

        for key in GROUPS {
            let [before, after] = [&mut old, &mut new].map(|config| take_list(config, key));
            steps.change_groups(&cluster, &before, &after);
        }

        let [before, after] = [&mut old, &mut new].map(|config| config["cloudWatch"].take());
        if before != after {
            let options = match after.is_null() {
                true => format!("{cluster} --disable-types all"),
                false => format!("--config-file {FILE}"),
            };
            steps.early.push(Action::verbatim(format!(
                "eksctl utils update-cluster-logging {options} --approve"
            )));

            // That command ignores a change of only the retention.
            steps.is_complete &= before.is_null() || after.is_null();
        }

        // The upgrade has a step of its own.
        old["metadata"]["version"] = new["metadata"]["version"].clone();
        steps.is_complete &= old == new;
        steps
    }

    fn create(&mut self, kind: &str, before: &[Value], after: &[Value]) {
        self.is_complete &= before.iter().all(|old| after.contains(old));
        if after.iter().any(|new| before.iter().all(|old| old["name"] != new["name"])) {
            self.early.push(Action::verbatim(format!("eksctl create {kind} --config-file {FILE}")));
        }
    }

    fn change_groups(&mut self, cluster: &str, before: &[Value], after: &[Value]) {
        for new in after {
            let name = text(&new["name"]);
            let Some(old) = before.iter().find(|old| old["name"] == new["name"]) else {
                self.early.push(Action::verbatim(format!(
                    "eksctl create nodegroup --config-file {FILE} --include {name} \
                    --install-nvidia-plugin=false"
                )));
                continue;
            };

            self.change_taints(cluster, old, new);

            self.repartition(&name, old, new);
            self.describe(cluster, old, new);
            self.resize(&format!("{cluster} --name {name}"), old, new);
        }

        for old in before.iter().filter(|old| after.iter().all(|new| new["name"] != old["name"])) {
            let name = text(&old["name"]);
            self.late.push(Action::verbatim(format!(
                "eksctl delete nodegroup {cluster} --name {name} --wait"
            )));
        }
    }

    /// The label reaches all nodes of a group at once.
    fn repartition(&mut self, name: &str, old: &Value, new: &Value) {
        if old["labels"][MIG_LABEL] == new["labels"][MIG_LABEL] {
            return;
        }

        self.early.push(Action::instruction(format!("drain all nodes of node group {name}")));
        self.after_objects.push(Action::instruction(format!(
            "uncordon each node of node group {name} when its label {MIG_LABEL}.state is \
             `success`. A virtual machine can need a reboot for that"
        )));
        let text = "All nodes are drained at once, and their GPUs are repartitioned";
        self.effects.push(Effect::new(Rank::Outage, text, vec![format!("node group {name}")]));
    }

    /// A taint goes before its tolerations do, and comes after them. Source: the EKS API,
    /// `UpdateTaintsPayload`.
    fn change_taints(&mut self, cluster: &str, old: &Value, new: &Value) {
        let [before, after] = [old, new].map(api_taints);
        let is_kept = |taint: &Value| {
            after.iter().any(|new| new["key"] == taint["key"] && new["effect"] == taint["effect"])
        };
        let removed = Vec::from_iter(before.iter().filter(|taint| !is_kept(taint)));
        let added = Vec::from_iter(after.iter().filter(|taint| !before.contains(taint)));

        let group = format!(
            "{} --nodegroup-name {}",
            cluster.replacen("--cluster", "--cluster-name", 1),
            text(&new["name"])
        );
        for (actions, key, taints) in [
            (&mut self.early, "removeTaints", removed),
            (&mut self.after_objects, "addOrUpdateTaints", added),
        ] {
            if !taints.is_empty() {
                let payload = json!({ key: taints }).to_string();
                let command = format!("aws eks update-nodegroup-config {group}");
                actions
                    .push(Action::verbatim(format!("{command} --taints {}", shell_word(&payload))));
            }
        }
    }

    /// The autoscaler needs the labels and tags before the group can be empty.
    fn describe(&mut self, cluster: &str, old: &Value, new: &Value) {
        let name = text(&new["name"]);
        if let Some(labels) = assignments(&old["labels"], &new["labels"]) {
            self.early.push(Action::verbatim(format!(
                "eksctl set labels {cluster} --nodegroup {name} --labels {labels}"
            )));
        }
        if let Some(tags) = assignments(&old["tags"], &new["tags"]) {
            self.early.push(Action::instruction(format!(
                "give the EKS node group {name} the tags {tags}"
            )));
        }

        for key in ["labels", "tags"] {
            let names = old[key].as_object().into_iter().flat_map(|map| map.keys());
            let removed = Vec::from_iter(names.filter(|name| new[key][*name].is_null()).cloned());
            if !removed.is_empty() {
                self.late.push(Action::Do(
                    format!("remove these {key} from node group {name}:"),
                    removed,
                ));
            }
        }
    }

    /// With the file, eksctl would reset the size, and end the nodes that the autoscaler has added.
    fn resize(&mut self, group: &str, old: &Value, new: &Value) {
        let sizes = |group: &Value| SIZES.map(|key| group[key].as_i64().unwrap_or_default());
        let ([old_min, old_max, old_size], [min, max, size]) = (sizes(old), sizes(new));
        let command = format!("eksctl scale nodegroup {group} --nodes-min {min} --nodes-max {max}");

        if min < old_min && min < max {
            let group = format!("node group {}", text(&new["name"]));
            self.effects.push(Effect::new(
                Rank::Risk,
                "An autoscaler may remove idle nodes",
                vec![group],
            ));
        }

        if max < old_min {
            self.late.push(Action::instruction(format!(
                "wait for the group's jobs, and run `{command} --nodes {max}`. EKS chooses the \
                 nodes that it ends"
            )));
        } else if max < old_max {
            self.late.push(Action::instruction(format!(
                "run `{command}`. If the group has more than {max} nodes, wait for its jobs, and \
                add `--nodes {max}`. EKS chooses the nodes that it ends"
            )));
        } else if size != old_size && size >= old_max || min == max && min > old_min {
            self.early.push(Action::verbatim(format!("{command} --nodes {size} --wait")));
        } else if min > old_min {
            self.early.push(Action::instruction(format!(
                "run `{command}`. If the group has fewer than {min} nodes, add `--nodes {min}`"
            )));
        } else if (min, max) != (old_min, old_max) {
            self.early.push(Action::verbatim(command));
        } else if size != old_size {
            self.early.push(Action::instruction(format!(
                "if no autoscaler resizes the group, run `{command} --nodes {size}`"
            )));
        }
    }
}
