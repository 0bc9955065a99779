//! What the user must provide before the new bundle can work.

use super::operation::{KubectlStep, Target};
use crate::compare::reading::{self, BACKUP, List, needs::checked_driver, releases::contents};
use std::collections::BTreeSet;

use super::effect::{Effect, Rank};
use super::{Action, Rollout, Task, select};
use crate::compare::differences::fields::Step;
use crate::compare::differences::needs;
use crate::compare::{ChangeKind, Side};
use crate::generate::lower::install::inventory;
use crate::generate::lower::needs::{CHECKED_DRIVER, DEVICES, HOST_DRIVER, HOST_SETTINGS, Need};
use crate::language::design::Existing;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::{map_of, set_of};
use crate::support::base::folder::Folder;
use crate::support::versions::GATEWAY_API;

#[derive(Clone, Debug, Default)]
pub(crate) struct Prerequisites {
    /// The Secrets and ConfigMaps that only the user can create.
    objects: Vec<Need>,
    /// The other needs that are new or have another value, such as an export.
    changed: Vec<String>,
    /// What the cluster no longer needs after the rollout.
    withdrawn: Vec<String>,
    repointed: Vec<String>,
    /// The pools whose driver, which the cluster's owner installs, gets another version.
    drivers: Vec<String>,
    /// The hosts on which a storage needs a larger file system.
    pub(super) larger_disks: BTreeSet<String>,
    /// The changed needs for devices that the cluster's own operators configure.
    devices: Vec<String>,
    /// The hosts that have a new port without a MAC address in `hosts/nics.csv`.
    pub(super) unnamed_ports: BTreeSet<String>,
    /// The registries that need a login.
    logins: BTreeSet<String>,
    is_first_backup: bool,
    had_backup_credentials: bool,
    /// Whether the bundle now installs the Gateway API, whose CRDs the cluster already has.
    takes_gateway_api: bool,
    had_controller: bool,
    pub(super) waits: super::waits::Waits,
}

/// The command that fails if an object is missing.
fn lookup(need: &Need) -> Action {
    let target = Target::namespaced(&need.value, &need.namespace, &need.name);
    Action::kubectl(KubectlStep::RequireObject(target))
}

impl Prerequisites {
    /// Whether the host files change again during the rollout, when they get MAC addresses.
    pub(super) fn needs_mac_addresses(&self) -> bool {
        !self.unnamed_ports.is_empty()
    }

    pub fn between([old, new]: [&Side; 2]) -> Self {
        let [before, after] = [old, new].map(reading::needs::of);
        let needs::Differences { changed, withdrawn, repointed } =
            needs::Differences::between(&before, &after, reading::needs::has_table(old));

        let drivers = new_drivers(&before, &after);
        let known = Vec::from_iter(before.iter().map(lookup));
        let (mut objects, mut devices) = (Vec::new(), Vec::new());
        for need in after {
            if !need.command.is_empty() && !known.contains(&lookup(&need)) {
                objects.push(need);
            } else if need.kind == DEVICES {
                let of_pool =
                    select(&before, |known| known.kind == DEVICES && known.name == need.name);
                if !of_pool.is_empty() && of_pool.iter().all(|known| known.advice != need.advice) {
                    devices.push(format!("{}.", need.advice));
                }
            }
        }

        let logins = &InstallInputs::of(new).logins - &InstallInputs::of(old).logins;
        Self {
            objects,
            changed,
            withdrawn,
            repointed,
            drivers,
            larger_disks: larger_disks([old, new]),
            devices,
            logins,
            is_first_backup: new.paths.contains(BACKUP) && !old.paths.contains(BACKUP),
            had_backup_credentials: InstallInputs::of(old).backup_needs_credentials,
            takes_gateway_api: takes_gateway_api([old, new]),
            had_controller: old.controller() != "none",
            waits: super::waits::Waits::between([old, new]),
            unnamed_ports: hosts_with_unnamed_ports([old, new]),
        }
    }
}

fn new_drivers(before: &[Need], after: &[Need]) -> Vec<String> {
    let [old, new] = [before, after].map(|needs| {
        map_of(needs.iter().filter_map(|need| Some((&need.name, checked_driver(need)?))))
    });

    let changed =
        new.iter().filter(|(pool, version)| old.get(*pool).is_some_and(|known| known != *version));
    changed.map(|(pool, version)| format!("pool {pool} (driver {version})")).collect()
}

#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct InstallSite {
    site: serde_json::Value,
}

/// The playbook extends the file system of a storage whose `capacity` rises.
fn larger_disks(sides: [&Side; 2]) -> BTreeSet<String> {
    let [old, new] = sides.map(|side| {
        let plan: InstallSite = side.of_install_plan().unwrap_or_default();
        plan.site["space"].as_array().cloned().unwrap_or_default()
    });

    let mut hosts = BTreeSet::new();
    for space in &new {
        let mut same = old.iter().filter(|known| known["path"] == space["path"]);
        if same.any(|known| known["capacity"].as_u64() < space["capacity"].as_u64()) {
            let names = space["hosts"].as_array().into_iter().flatten();
            hosts.extend(names.filter_map(|name| name.as_str().map(str::to_owned)));
        }
    }
    hosts
}

/// The credentials that the playbook reads from the user's machine.
#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct InstallInputs {
    logins: BTreeSet<String>,
    backup_needs_credentials: bool,
}

impl InstallInputs {
    fn of(bundle: &Side) -> Self {
        bundle.of_install_plan().unwrap_or_default()
    }
}

/// The Traefik chart of k3s leaves its CRDs behind. Source: k3s-io/k3s, pull request 14567.
fn takes_gateway_api(sides: [&Side; 2]) -> bool {
    let [installed, installs] = sides.map(|side| {
        let entries = contents(side).unwrap_or_default();
        entries.iter().any(|entry| entry.name == GATEWAY_API.name)
    });
    if installed || !installs || !sides[0].paths.contains(inventory::PATH) {
        return false;
    }

    let mut files = sides[0].paths.iter().filter(|path| BundlePath(path).is_in(Folder::Gateways));
    files.any(|file| sides[0].objects(file).iter().any(|object| object.kind() == "Gateway"))
}

fn hosts_with_unnamed_ports(sides: [&Side; 2]) -> BTreeSet<String> {
    let [old, new] = sides.map(|side| side.list(List::Nics));
    if old == new {
        return BTreeSet::new();
    }
    let known = set_of(old.columns(["host", "interface"]));

    let mut hosts = BTreeSet::new();
    for [host, interface, mac] in new.columns(["host", "interface", "mac"]) {
        if mac.is_empty() && !known.contains(&[host, interface]) {
            hosts.insert(host.to_owned());
        }
    }
    hosts
}

impl Rollout<'_> {
    pub(super) fn prerequisites(&self) -> Task {
        let Prerequisites { changed, devices, unnamed_ports, logins, .. } =
            &self.comparison.work.prerequisites;
        let mut task = Task::new("Prerequisites", &[]);
        task.ask_for(
            "give the playbook a login for these registries, as install/README.md describes:",
            logins.clone(),
        );
        task.ask_for(
            "fill in the new rows of hosts/nics.csv, run `aic build` in the project's directory, \
            and continue with this plan. Cable those ports, unless a later step does. They belong \
            to:",
            self.staying.iter().filter_map(|host| unnamed_ports.get(&host.name).cloned()),
        );
        task.ask_for(
            "stop the pods that use these devices, and change your operator's settings:",
            devices.clone(),
        );
        let text = match self.joining.is_empty() {
            true => "provide these, which are new or have changed:",
            false => {
                "provide these, which are new or have changed. On a new host, do so when you \
                 install it:"
            }
        };
        // A new driver has a step of its own, with drains.
        let is_driver = |text: &str| text.contains(CHECKED_DRIVER) || text.contains(HOST_DRIVER);
        // So have the settings of hosts that already run.
        let is_setting = |text: &str| self.joining.is_empty() && text.contains(HOST_SETTINGS);
        let has_own_step = |text: &str| is_driver(text) || is_setting(text);
        task.ask_for(text, changed.iter().filter(|text| !has_own_step(text)).cloned());

        let drivers = &self.comparison.work.prerequisites.drivers;
        task.ask_for(
            "install the GPU driver with your own tools, unless the nodes have it:",
            drivers.clone(),
        );
        for pool in drivers {
            let text = "GPU pods stop if you still have to change the driver of";
            task.effects.push(Effect::new(Rank::Risk, text, vec![pool.clone()]));
        }
        if !devices.is_empty() {
            task.effects.push(Effect::new(
                Rank::Risk,
                "Pods must stop if their devices still have to change",
                Vec::new(),
            ));
        }

        self.prepare_first_uses(&mut task);
        self.check_open_nodes(&mut task);
        task
    }

    /// Whether the API server gets another OIDC issuer or client.
    pub(super) fn has_new_issuer(&self) -> bool {
        let changes = self.changes(&[super::Stage::Hosts]);
        changes.into_iter().flat_map(super::platforms::fields).any(|field| {
            let text = field
                .new
                .as_ref()
                .map(|value| format!("{} {value}", field.path))
                .unwrap_or_default();
            let is_order = matches!(field.path.0.last(), Some(Step::Order(_)));
            !is_order && (text.contains("oidc-issuer-url") || text.contains("oidc-client-id"))
        })
    }

    /// What the first installation would have asked for.
    fn prepare_first_uses(&self, task: &mut Task) {
        let needs = &self.comparison.work.prerequisites;
        if needs.is_first_backup {
            task.ask(format!(
                "unless ~/.aic/{}.key exists, write the output of `openssl rand -base64 32` to it. \
                 Keep a copy, because it encrypts the backups",
                self.after.cluster.name
            ));
        }
        if self.comparison.install.backup_needs_credentials && !needs.had_backup_credentials {
            task.ask(format!(
                "write ACCESS_KEY_ID:SECRET_ACCESS_KEY of the backups' bucket to ~/.aic/{}.s3",
                self.after.cluster.name
            ));
        }
        if self.has_new_issuer() {
            task.ask(
                "register the client and the groups at your identity provider, as the \
                 assumptions in README.md describe",
            );
        }
        if self.has_gitops() && !needs.had_controller {
            task.ask(format!(
                "install {}, and connect it to your repository as install/README.md describes",
                self.comparison.controller
            ));
        }

        if needs.takes_gateway_api && !self.before.has_existing(Existing::GatewayApi) {
            task.ask(
                "the bundle now installs the Gateway API, whose CRDs the cluster already has. If \
                 the plan stops at them, list them in the variable AIC_ADOPT, and repeat it. Do \
                 not delete them, because that deletes all routes",
            );
        }

        let mut taken_over = self.before.existing.clone();
        taken_over.retain(|component| !self.after.existing.contains(component));
        let mut operators = self.changes(&[super::Stage::Operators]).into_iter();
        if taken_over.is_empty()
            || !operators.any(|change| matches!(change.what, ChangeKind::Added { .. }))
        {
            return;
        }
        let text = "the bundle now installs these components. Uninstall your own, or take them \
            over: list the objects for which the plan suggests `--adopt` in the variable \
            AIC_ADOPT, and repeat it:";
        task.ask_for(text, taken_over.clone());

        let text = "Pods may restart, if the bundle's version or settings differ from yours";
        task.effects.push(Effect::new(Rank::Risk, text, taken_over));
    }

    /// Follows the step that gives a gateway its new addresses.
    pub(super) fn dns_records(&self) -> Task {
        let mut task = Task::new("DNS records", &[]);
        task.ask_for(
            "replace the old records with these, and let your firewall admit the new addresses:",
            self.comparison.work.prerequisites.repointed.clone(),
        );
        task
    }

    /// Follows the removal of the hosts and workloads that had these needs.
    pub(super) fn withdrawals(&self) -> Task {
        let mut task = Task::new("Withdraw what is no longer needed", &[]);
        task.ask_for("remove these:", self.comparison.work.prerequisites.withdrawn.clone());
        task
    }

    /// Follows the plan, because it applies the objects' namespaces.
    pub(super) fn required_objects(&self) -> Task {
        let objects = &self.comparison.work.prerequisites.objects;
        let mut task = Task::new("Secrets and ConfigMaps", &[]);
        if objects.is_empty() {
            return task;
        }

        // The user can create an object only after its namespace.
        for change in
            self.comparison.changes.iter().filter(|change| change.what != ChangeKind::Removed)
        {
            let namespace = change.name_if(crate::k8s::manifests::kinds::NAMESPACE);
            if objects.iter().any(|object| Some(object.namespace.as_str()) == namespace) {
                task.actions.push(Action::apply(&change.file));
            }
        }

        let commands = objects.iter().map(|object| object.command.clone()).collect();
        task.actions.push(Action::Do(
            "create these objects with your own values, unless they exist:".into(),
            commands,
        ));
        task.checks.extend(objects.iter().map(lookup));
        task
    }
}
