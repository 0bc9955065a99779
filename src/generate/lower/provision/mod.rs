//! The install plan: the files and steps that turn a host into a node.
//!
//! The READMEs, the Ansible playbooks and `aic rollout` all render this plan. It is stored as
//! `hosts/install-plan.json`. The steps call the scripts in `scripts/`.

mod ansible;
mod backup;
mod firewall;
mod hardware;
mod host;
mod kept;
pub(super) mod ports;
mod site;
pub(super) mod snapshots;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub(super) use site::Download;

use super::Artifacts;
use super::artifacts::HostEffect;
use super::control_plane::address::VipFile;
use crate::generate::Compilation;
use crate::language::design::effects::{self, Effect};
use crate::language::design::{Family, Pool, Vip};
use crate::support::base::compact::{IntoMap as _, set_of};

/// The path of the plan in a bundle.
pub(crate) const PATH: &str = "hosts/install-plan.json";

/// The script that checks and changes the nodes of a running cluster.
pub(super) const OPERATE: &str = "install/operate.sh";

/// The step that upgrades containerd and runc.
pub(crate) const UPGRADE_RUNTIME: &str = "upgrade-runtime";

/// How to install and upgrade the nodes of a kubeadm, k3s or RKE2 cluster.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct InstallPlan {
    pub format: u32,
    pub cluster: String,
    pub os: String,
    /// The version that the kubelet reports, such as `v1.36.4+k3s1`.
    pub release: String,
    /// The URL of the API server.
    pub endpoint: String,
    /// The administrator's kubeconfig on a control plane host.
    pub kubeconfig: String,
    /// The command that runs kubectl on a control plane host.
    pub kubectl: String,
    /// A command that succeeds if the host has joined a cluster.
    pub joined: String,
    /// A command that prints the version of the running node.
    pub running_release: String,
    /// The proxy variables for all commands.
    pub environment: BTreeMap<String, String>,
    /// The files that the user must place on control plane hosts.
    pub server_prerequisites: Vec<String>,
    /// The expected hardware, by pool and system.
    #[serde(skip_deserializing)]
    hardware: BTreeMap<String, BTreeMap<String, hardware::Hardware>>,
    #[serde(skip_deserializing)]
    site: site::Site,
    /// The control plane hosts. The first of them creates the cluster.
    pub servers: Vec<String>,
    pub files: Vec<PlanFile>,
    /// The steps, in the order in which they run.
    pub steps: Vec<Step>,
    /// Whether the bundle has the Ansible playbooks.
    pub has_playbooks: bool,
    /// Whether Argo CD or Flux installs the add-ons and workloads.
    pub has_gitops: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) backup_needs_credentials: bool,
    /// The registries whose credentials the playbook fills in.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    logins: Vec<String>,
    /// What the files, the steps and the operators change.
    #[serde(skip_deserializing)]
    effects: Vec<HostEffect>,
    /// What the steps download, as a phrase.
    #[serde(skip)]
    pub software: String,
    /// What the site manages itself, by pool.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub kept: BTreeMap<String, kept::KeptParts>,
}

impl InstallPlan {
    /// The arguments of a command of `aic-kubeadm`. There are none if the plan does not run it.
    pub(crate) fn kubeadm_arguments(&self, command: &str) -> std::str::SplitWhitespace<'_> {
        let prefix = format!("aic-kubeadm {command} ");
        let found = self.steps.iter().find_map(|step| step.run.strip_prefix(&prefix));
        found.unwrap_or_default().split_whitespace()
    }

    /// Adds the plan to the bundle, with everything that the bundle changes on the hosts.
    pub(super) fn write(mut self, effects: Vec<HostEffect>, artifacts: &mut Artifacts) -> Self {
        self.effects = effects;
        let text = serde_json::to_string_pretty(&self).unwrap_or_default();
        artifacts.text(PATH, text + "\n");
        self
    }

    /// The files of this plan that stay on the hosts, because a later plan keeps what they set.
    pub(crate) fn files_left_by(&self, later: &Self) -> BTreeSet<String> {
        let mut left = BTreeSet::new();
        for file in &self.files {
            let kept = file.pool.as_ref().and_then(|pool| later.kept.get(pool));
            if kept.is_some_and(|kept| kept.steps.contains(&file.step)) {
                left.insert(file.source.clone());
            }
        }
        left
    }
}

/// The function of a host during installation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// The control plane host that creates the cluster.
    First,
    /// Any other control plane host.
    Server,
    Worker,
}

pub(crate) const ALL: &[Role] = &[Role::First, Role::Server, Role::Worker];
pub(super) const SERVERS: &[Role] = &[Role::First, Role::Server];
pub(super) const JOINING: &[Role] = &[Role::Server, Role::Worker];

/// A file of the bundle and its destination on hosts.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PlanFile {
    pub source: String,
    pub path: String,
    pub mode: String,
    pub roles: Vec<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,
    /// If not empty, only these hosts get the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// Whether `source` has one YAML document per host.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub per_host: bool,
    /// The name of the step that activates a changed file.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub step: String,
    #[serde(skip_deserializing)]
    pub effects: Vec<&'static Effect>,
}

impl PlanFile {
    pub(crate) fn is_for_workers(&self) -> bool {
        self.roles.contains(&Role::Worker)
    }

    fn is_used_on(&self, is_server: bool) -> bool {
        self.roles.iter().any(|role| SERVERS.contains(role) == is_server)
            && !is_for_idle_unit(&self.path, is_server)
    }
}

/// A host also gets the drop-in for the unit of the other role, which it does not run.
fn is_for_idle_unit(path: &str, is_server: bool) -> bool {
    super::distributions::RANCHER_UNITS.into_iter().any(|[server, agent]| {
        path.contains(&format!("/{}.service.d/", if is_server { agent } else { server }))
    })
}

/// Whether the workers, or else the control plane hosts, use a file of their pool. A file that the
/// plan does not list is for the user to install anywhere.
pub(crate) fn is_used_on(files: &[PlanFile], source: &str, is_server: bool) -> bool {
    let mut entries = files.iter().filter(|file| file.source == source).peekable();
    entries.peek().is_none() || entries.any(|file| file.is_used_on(is_server))
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Phase {
    /// Configures a new or joined host.
    #[default]
    Host,
    /// Creates or joins the cluster, after the host has rebooted.
    Join,
    Upgrade,
    /// Removes Kubernetes, and keeps the data of volumes and the etcd snapshots.
    Reset,
    /// Deletes the data of volumes and the etcd snapshots after a reset.
    Erase,
}

/// How a step interrupts the pods of a joined node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Disruption {
    Drain,
    /// The node is drained, and reboots after the last step.
    Reboot,
}

/// A shell command that runs as root. A step of the host phase without `unless` runs after one of
/// its files has changed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Step {
    pub name: String,
    pub title: String,
    pub phase: Phase,
    pub roles: Vec<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,
    /// If not empty, only these hosts run the step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    pub run: String,
    /// A command that succeeds if the step has nothing to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unless: Option<String>,
    /// A command to repeat after `run` until it succeeds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready: Option<String>,
    /// A command for the first control plane host that prints the keys or tokens that `run` needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disruption: Option<Disruption>,
    /// Whether the step only reconfigures a node that has already joined.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub joined_only: bool,
    #[serde(skip_deserializing)]
    pub effects: Vec<&'static Effect>,
}

impl Step {
    pub(super) fn new(
        effect: &'static Effect,
        name: &str,
        title: impl Into<String>,
        run: impl Into<String>,
    ) -> Self {
        let (title, run, effects) = (title.into(), run.into(), vec![effect]);
        Self { name: name.into(), title, run, effects, roles: ALL.into(), ..Default::default() }
    }

    pub(super) fn also(mut self, effect: &'static Effect) -> Self {
        self.effects.push(effect);
        self
    }

    /// Skips the step if its script reports with `--check` that there is nothing to do.
    pub(super) fn checked(self) -> Self {
        let unless = self.run.replacen(' ', " --check ", 1);
        self.unless(unless)
    }

    pub(super) fn unless(self, command: impl Into<String>) -> Self {
        Self { unless: Some(command.into()), ..self }
    }

    pub(super) fn on(self, roles: &[Role]) -> Self {
        Self { roles: roles.into(), ..self }
    }

    pub(super) fn during(self, phase: Phase) -> Self {
        Self { phase, ..self }
    }

    pub(super) fn disrupts(self, disruption: Disruption) -> Self {
        Self { disruption: Some(disruption), ..self }
    }

    pub(super) fn if_joined(self) -> Self {
        Self { joined_only: true, ..self }
    }

    pub(super) fn ready(self, command: impl Into<String>) -> Self {
        Self { ready: Some(command.into()), ..self }
    }

    pub(super) fn credentials(self, command: impl Into<String>) -> Self {
        Self { credentials: Some(command.into()), ..self }
    }

    /// The hosts that run the step, as a phrase that follows "on".
    pub(crate) fn hosts(&self) -> String {
        if !self.hosts.is_empty() {
            return crate::support::base::names::some_of(&self.hosts);
        }
        let roles = describe(&self.roles);
        self.pool.as_ref().map_or(roles.into(), |pool| format!("{roles} in pool `{pool}`"))
    }
}

pub(super) fn describe(roles: &[Role]) -> &'static str {
    match roles {
        [Role::First] => "the first control plane host",
        [Role::Server] => "the other control plane hosts",
        [Role::Worker] => "workers",
        SERVERS => "control plane hosts",
        JOINING => "all hosts except the first control plane host",
        _ => "all hosts",
    }
}

/// Collects a plan. The distribution adds its files and steps between `new` and `finish`.
pub(super) struct Builder<'a> {
    pub c: &'a Compilation,
    pub plan: InstallPlan,
    artifacts: &'a mut Artifacts,
    /// The systemd units that start containerd.
    units: &'a [&'a str],
    /// The command that deletes the etcd snapshots of a host.
    erase_snapshots: String,
}

impl<'a> Builder<'a> {
    /// Starts with the operating system's files and steps. `artifacts` must contain the host files.
    pub fn new(c: &'a Compilation, units: &'a [&'a str], artifacts: &'a mut Artifacts) -> Self {
        let cluster = &c.design.cluster;
        let proxy = cluster.proxy.iter().flat_map(|_| super::proxy::variables(&c.design));
        let server = c.topology.api_server(&c.design);
        let host = if server.contains(':') { format!("[{server}]") } else { server };
        let servers = c.design.control_plane.iter().flat_map(|plane| &plane.hosts);

        let plan = InstallPlan {
            format: 1,
            cluster: cluster.name.clone(),
            os: cluster.os.as_str().into(),
            endpoint: format!("https://{host}:{}", super::kinds::kubeadm::API_PORT),
            environment: proxy.map(|(name, value)| (name.to_string(), value)).into_map(),
            has_playbooks: cluster.os.family() != Family::Flatcar
                && c.design.control_plane.as_ref().is_some_and(|plane| !plane.hosts.is_empty()),
            has_gitops: cluster.gitops.controlled(),
            logins: cluster.registry_logins.clone(),
            servers: servers.map(|id| c.design.hosts[*id].name.clone()).collect(),
            ..Default::default()
        };

        let mut builder = Self { c, plan, artifacts, units, erase_snapshots: String::new() };
        builder.script("aic-host", include_str!("scripts/aic-host.sh"));
        host::add(&mut builder);
        builder
    }

    fn pools(&self) -> impl Iterator<Item = &'a Pool> + use<'a> {
        self.c.design.pools.iter().filter(|pool| !pool.hosts.is_empty())
    }

    pub fn has(&self, source: &str) -> bool {
        self.artifacts.files.contains_key(source)
    }

    /// Adds a script to the bundle and installs it on all hosts.
    pub fn script(&mut self, name: &str, text: &str) {
        let source = format!("hosts/{name}.sh");
        self.artifacts.text(&source, text);
        self.file(&[effects::PROGRAMS], &source, &format!("/opt/aic/bin/{name}"), ALL, "");
    }

    /// Installs a file if the bundle has it. The mode follows from the destination.
    pub fn file(
        &mut self,
        effects: &[&'static Effect],
        source: &str,
        path: &str,
        roles: &[Role],
        step: &str,
    ) {
        let pool = source.strip_prefix("hosts/").and_then(|rest| Some(rest.split_once('/')?.0));
        let per_host = path == host::NETWORK;

        let mode = if source.ends_with(".sh") {
            "0755"
        } else if per_host
            || path == super::hosts::registries::LOGINS
            || ["/etc/kubernetes/", "/etc/rancher/"].iter().any(|p| path.starts_with(p))
        {
            "0600"
        } else {
            "0644"
        };

        if !self.has(source) {
            return;
        }

        // A file for the unit of the other role must not restart the one that a host runs.
        let (idle, active): (Vec<Role>, Vec<Role>) =
            roles.iter().partition(|role| is_for_idle_unit(path, SERVERS.contains(role)));
        for (roles, step) in [(active, step), (idle, "")] {
            if roles.is_empty() {
                continue;
            }
            self.plan.files.push(PlanFile {
                source: source.into(),
                path: path.into(),
                mode: mode.into(),
                roles,
                pool: pool.map(Into::into),
                hosts: Vec::new(),
                per_host,
                step: step.into(),
                effects: effects.into(),
            });
        }
    }

    /// Gives each control plane host the configuration of `program` for its own interface.
    pub fn vip_files(&mut self, program: Vip, path: &str, step: &str) {
        for file in VipFile::all(self.c, program) {
            self.file(&[effects::VIP], &file.path, path, SERVERS, step);
            if let Some(added) =
                self.plan.files.iter_mut().find(|planned| planned.source == file.path)
            {
                added.hosts = file.hosts;
            }
        }
    }

    /// Installs the file `name` of each pool.
    pub fn pool_file(
        &mut self,
        effect: &'static Effect,
        name: &str,
        path: &str,
        roles: &[Role],
        step: &str,
    ) {
        for pool in self.pools() {
            self.file(&[effect], &format!("hosts/{}/{name}", pool.name), path, roles, step);
        }
    }

    pub fn step(&mut self, step: Step) {
        self.plan.steps.push(step);
    }

    /// Adds a step if one of the files refers to it.
    pub fn activation(&mut self, step: Step) {
        if self.plan.files.iter().any(|file| file.step == step.name) {
            self.step(step);
        }
    }

    /// Adds each pool's variant of a step, or one step if all variants are equal. A pool that keeps
    /// what the step changes does not get it.
    pub fn pool_step(&mut self, variant: impl Fn(&Pool) -> Option<Step>) {
        let mut variants = Vec::new();
        for pool in self.pools() {
            let is_allowed = |step: &Step| {
                !step.effects.iter().any(|effect| effect.is_kept(&self.c.design, pool))
            };
            variants.push((pool, variant(pool).filter(is_allowed)));
        }

        if variants.windows(2).all(|pair| pair[0].1 == pair[1].1) {
            self.plan.steps.extend(variants.into_iter().next().and_then(|(_, step)| step));
            return;
        }
        for (pool, step) in variants {
            self.plan.steps.extend(step.map(|step| Step { pool: Some(pool.name.clone()), ..step }));
        }
    }

    /// Adds the files and steps that all control planes share. etcd keeps its data in `mount`.
    pub fn control_plane(&mut self, mount: &str) {
        host::add_control_plane(self, mount);
    }

    /// Installs the units `aic-NAME.service` and `aic-NAME.timer` on the hosts with these roles.
    pub fn timer(
        &mut self,
        effect: &'static Effect,
        name: &str,
        title: &str,
        [service, timer]: [&str; 2],
        roles: &[Role],
    ) {
        for (kind, text) in [("service", service), ("timer", timer)] {
            let source = format!("hosts/aic-{name}.{kind}");
            self.artifacts.text(&source, text);
            self.file(
                &[effect],
                &source,
                &format!("/etc/systemd/system/aic-{name}.{kind}"),
                roles,
                name,
            );
        }
        self.step(
            Step::new(effect, name, title, format!("aic-host service aic-{name}.timer")).on(roles),
        );
    }

    /// Installs a package on all hosts, unless their image is fixed.
    pub fn package(&mut self, name: &str) {
        if self.c.design.cluster.os.family() != crate::language::design::Family::Flatcar {
            self.step(host::install(effects::PACKAGES, name, &[name.to_owned()].into()));
        }
    }

    /// Schedules the command that renews the certificates of a node.
    pub fn certificates(&mut self, command: &str, roles: &[Role]) {
        self.script("aic-renewal", include_str!("scripts/aic-renewal.sh"));

        let service =
            include_str!("scripts/aic-certificates.service").replace("@COMMAND@", command);
        let units = [&service, include_str!("scripts/aic-certificates.timer")];
        self.timer(
            effects::CERTIFICATE_TIMER,
            "certificates",
            "Schedule the renewal of certificates",
            units,
            roles,
        );
    }

    /// Schedules the snapshots and the backups of etcd. `command` runs a command of the
    /// distribution's script.
    pub fn backup(&mut self, command: impl Fn(&str) -> String) {
        snapshots::add(self, &command("snapshot"));
        self.erase_snapshots = command("erase-snapshots");
        backup::add(self, &command("backup"), &command("restore"));
    }

    /// Drains the node before a change of the kubelet's resource managers in the file `path`.
    pub fn resource_managers(&mut self, path: &str) {
        let run = format!("aic-host managers {path}");
        let step = Step::new(
            effects::KUBERNETES,
            "managers",
            "Record the kubelet's resource manager settings",
            run,
        );
        self.step(step.checked().disrupts(Disruption::Drain));
    }

    /// Records a location that the steps download from, for preflight.
    pub fn download(&mut self, download: Download) {
        self.plan.site.downloads.push(download);
    }

    /// Gives each pool the effects of the files and steps that reach one of its hosts.
    fn declare_effects(&mut self) {
        let design = &self.c.design;
        for pool in self.pools() {
            let names = set_of(pool.hosts.iter().map(|host| &design.hosts[*host].name));
            let has_server = self.plan.servers.iter().any(|server| names.contains(server));
            let reaches = |roles: &[Role], only_pool: &Option<String>, hosts: &[String]| {
                (has_server || roles.contains(&Role::Worker))
                    && only_pool.as_ref().is_none_or(|name| *name == pool.name)
                    && (hosts.is_empty() || hosts.iter().any(|host| names.contains(host)))
            };

            for file in self.plan.files.iter().filter(|it| reaches(&it.roles, &it.pool, &it.hosts))
            {
                self.artifacts.declare(pool, &file.effects);
            }
            for step in self.plan.steps.iter().filter(|it| reaches(&it.roles, &it.pool, &it.hosts))
            {
                self.artifacts.declare(pool, &step.effects);
            }

            // The playbook does this itself, and Ignition does the rest.
            let others: &[_] = match self.plan.has_playbooks {
                true => &[effects::LOGICAL_VOLUME],
                false => &[effects::OPERATING_SYSTEM, effects::HOST_NAME, effects::NETWORK],
            };
            self.artifacts.declare(pool, others);

            // Otherwise, the chart of the CNI plugin declares this.
            if design.cluster.supplier(crate::language::design::Component::Cni).is_distribution() {
                self.artifacts.declare(pool, &[effects::POD_NETWORK]);
            }
        }
    }

    /// Writes the playbooks, and returns the plan. `software` names what the steps download,
    /// and `runtime` is the data directory of containerd.
    pub fn finish(mut self, software: &str, runtime: &str) -> InstallPlan {
        snapshots::add_erasure(&mut self);
        host::add_erasure(&mut self);
        self.plan.site.describe(self.c, runtime, self.artifacts);
        self.plan.hardware = hardware::of_pools(self.c);
        self.plan.kept = kept::of_pools(self.c);
        self.declare_effects();
        self.plan.software = software.into();
        if self.plan.has_playbooks {
            ansible::lower(self.artifacts);
        }
        self.plan
    }
}

impl Step {
    /// Whether the step gives the hosts of a pool their packages, services or firewall rules.
    pub(crate) fn prepares(&self, pool: &str) -> bool {
        self.phase == Phase::Host
            && self.unless.is_some()
            && self.run.starts_with("aic-host ")
            && self.pool.as_ref().is_none_or(|name| name == pool)
    }
}
