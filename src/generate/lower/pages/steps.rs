//! The steps of an installation, with their disruption.

use crate::support::base::compact::set_of;
use std::fmt::Write as _;

use super::Bundle;
use crate::generate::Compilation;
use crate::generate::lower::control_plane::Files;
use crate::generate::lower::kubernetes::drained_at_once;
use crate::generate::lower::{Artifacts, install};
use crate::language::design::{Capability, Component, Fabric};
use crate::plan::topology::FabricPlan;
use crate::support::base::names::some_of;

pub(super) fn order(bundle: &Bundle) -> String {
    let Bundle { c, artifacts, .. } = *bundle;
    let controlled = c.design.cluster.gitops.controlled();
    let mut out = format!(
        "\n## Installation order\n\n{} Paths are relative to the bundle.\n\n\
        | Step | Action | Disruption |\n|---|---|---|\n",
        if artifacts.has_path("ansible/") {
            "After the hardware is cabled and has an operating system, `site.yml` performs the \
            remaining steps."
        } else {
            "When the nodes are running, `install/install.sh` performs the remaining steps. \
            `--plan` stops after the plan, and `--uninstall` removes the design."
        }
    );
    for (i, (action, disrupts)) in steps(bundle).iter().enumerate() {
        let _ = writeln!(out, "| {} | {action} | {disrupts} |", i + 1);
    }
    if !controlled {
        let except = if artifacts.has_path("kubernetes/nodes/") { " except `nodes/`" } else { "" };
        let _ = writeln!(
            out,
            "\nIf the hosts and operators are already installed, `kubectl apply --server-side -k \
            kubernetes` applies everything in `kubernetes/`{except}. That command does not check \
            who owns an object, so run `install/install.sh --plan` first."
        );
        if c.design.has_ceph() {
            out.push_str(
                "Rook takes over some fields, so first run `kubectl apply --server-side \
                --force-conflicts -k kubernetes/storage` if Ceph is installed.\n",
            );
        }
    }
    out
}

/// The user's own work, from the hardware to the Secrets.
pub(super) fn of_user(bundle: &Bundle) -> Vec<String> {
    const ORDER: &str = "[this order](install/README.md#installation-order)";
    let Bundle { c, artifacts, needs, .. } = *bundle;

    let mut steps = Vec::from_iter(hardware_steps(c, artifacts).into_iter().map(|(text, _)| text));
    let missing = crate::plan::topology::nics::count_undiscoverable(&c.design);
    if missing > 0 && artifacts.has_path("hosts/nics.csv") {
        steps.push("Enter the missing MAC addresses (`hosts/nics.csv`), and build again".into());
    }

    if artifacts.has_path("ansible/") {
        steps.push(format!("Run `site.yml` (`ansible/README.md`), which follows {ORDER}"));
    } else {
        steps.extend(node_steps(bundle).into_iter().map(|(action, _)| action));
        steps.push(match c.design.cluster.gitops.controlled() {
            true => "Run `sh install/install.sh --plan`, and set up the GitOps controller \
                (`install/README.md`)"
                .into(),
            false => format!(
                "Run `sh install/install.sh`, which follows {ORDER}. It first shows a plan, and \
                stops if an object belongs to somebody else or the cluster would refuse it"
            ),
        });
    }

    let objects = needs.iter().filter(|need| !need.command.is_empty());
    let objects =
        Vec::from_iter(set_of(objects.map(|need| format!("{} `{}`", need.kind, need.name))));
    if !objects.is_empty() {
        steps.push(format!(
            "Check that these [required objects](install/README.md#prerequisites) exist: {}",
            some_of(&objects)
        ));
    }
    if artifacts.has_path("acceptance/") {
        steps.push("Run the acceptance tests (`acceptance/README.md`)".into());
    }
    steps
}

/// An action and the disruption that it causes.
type Step = (String, String);

const IMMUTABLE: &str =
    "to change the labels or topology levels of a ResourceFlavor, you must replace it";

fn steps(bundle: &Bundle) -> Vec<Step> {
    let Bundle { c, artifacts, .. } = *bundle;
    let objects = match c.design.cluster.gitops.controlled() {
        true => gitops_steps(c, artifacts),
        false => manual_steps(c, artifacts),
    };
    [hardware_steps(c, artifacts), node_steps(bundle), objects].concat()
}

/// The work that no script of the bundle does.
fn hardware_steps(c: &Compilation, artifacts: &Artifacts) -> Vec<Step> {
    let mut out = Vec::new();
    if c.design
        .fabrics
        .with_ids()
        .any(|(id, fabric)| needs_cabling(fabric, &c.topology.fabrics[id]))
    {
        out.push((
            "Rack, cable and configure the hardware (`network/README.md`)".into(),
            "reapplying a switch configuration may drop the switch's links".into(),
        ));
    }
    if artifacts.has_path("network/dhcp.csv") || artifacts.has_path("network/dns.csv") {
        out.push((
            "Configure your DHCP and DNS servers (`network/README.md`)".into(),
            "none".into(),
        ));
    }

    /// Whether the user must cable or configure any part of the fabric.
    fn needs_cabling(fabric: &Fabric, plan: &FabricPlan) -> bool {
        !plan.links.is_empty()
            && (!fabric.existing || fabric.rows.is_empty() || !plan.as_built.unlisted.is_empty())
    }
    if c.design.hosts.iter().any(|host| host.machine.is_some()) {
        out.push((
            "Create the virtual machines listed in `plan.json` in your hypervisor, with GPU \
            passthrough"
                .into(),
            "none".into(),
        ));
    }
    out
}

fn node_steps(bundle: &Bundle) -> Vec<Step> {
    let Bundle { c, artifacts, .. } = *bundle;
    let mut out = Vec::new();
    if super::hosts::has_steps(bundle) {
        out.push(hosts(bundle));
    }
    if artifacts.has_path("cluster/") {
        out.push(cluster(c));
    }
    out
}

fn hosts(bundle: &Bundle) -> Step {
    let control_plane = if bundle.plan.is_some() && Files::of(bundle.c).is_some() {
        " and the control plane (`control-plane/README.md`)"
    } else {
        ""
    };
    (
        format!("Set up every host (`hosts/README.md`){control_plane}, then join the nodes"),
        "changing HugePages or the kernel command line requires a reboot; changing the CPU, memory \
        or topology manager requires draining the node and deleting a kubelet state file"
            .into(),
    )
}

fn cluster(c: &Compilation) -> Step {
    if c.design.cluster.supplier(Component::ControlPlane).is_distribution() {
        (
            "Create the cluster and its node groups (`cluster/README.md`)".into(),
            "changing a node group's machine type creates a new group and drains the old group"
                .into(),
        )
    } else if c.design.cluster.supplier(Component::Kubernetes).is_owner() {
        (
            "As a cluster administrator, configure the hosts with `oc apply -f cluster/manifests`"
                .into(),
            "the Machine Config Operator drains and **reboots** the nodes of each pool".into(),
        )
    } else {
        (
            "Install the cluster and configure its machines (`cluster/README.md`)".into(),
            "changing a pool's machine configuration drains and **reboots** its nodes".into(),
        )
    }
}

fn nodes(c: &Compilation, artifacts: &Artifacts) -> Option<Step> {
    let action = if c.design.cluster.supplier(Component::Kubernetes).is_owner() {
        "the node labels that this bundle's selectors use"
    } else {
        "node labels and then taints"
    };
    let ceph = c.design.storages.iter().any(|s| s.ceph().is_some());
    let labels = if ceph { "; Rook needs the rack labels before the first OSD starts" } else { "" };
    artifacts.has_path("kubernetes/nodes/").then(|| {
        (
            format!(
                "Run `kubernetes/nodes/apply.sh` to set {action}. Run it again whenever a node \
                joins"
            ),
            format!("pods and operators that select nodes by these labels react to them{labels}"),
        )
    })
}

/// Describes the reboots that the network operator causes on hosts with SR-IOV virtual functions.
pub(super) fn reboots(c: &Compilation) -> Option<String> {
    if !c.design.cluster.supplier(Component::NetworkOperator).is_bundle() {
        return None;
    }

    let mut pools = c.design.pools.iter();
    let pool = pools.find(|p| p.rdma.as_ref().is_some_and(|r| r.mode.functions().is_some()))?;
    Some(format!(
        "the initial setup of SR-IOV virtual functions and the RDMA mode drains and **reboots** \
        nodes, {} at a time",
        drained_at_once(pool)
    ))
}

fn drivers(c: &Compilation) -> String {
    if c.design.cluster.supplier(Component::GpuOperator).is_owner() {
        "the installed operators act on the new objects"
    } else {
        "nodes load drivers"
    }
    .into()
}

/// The manual steps that remain if a GitOps controller applies the bundle.
fn gitops_steps(c: &Compilation, artifacts: &Artifacts) -> Vec<Step> {
    let policies = "Pod Security, NetworkPolicies and quotas apply to the pods in the namespaces";
    let mut disrupts = vec![policies.to_owned(), drivers(c)];
    disrupts.extend(reboots(c));
    disrupts.push(IMMUTABLE.to_owned());
    let install = "Run `install/install.sh --plan`, and set up the GitOps controller \
        (`install/README.md`). It applies the namespaces, \
        the operators, and then the other directories in `kubernetes/`";
    let mut out = Vec::from_iter(nodes(c, artifacts));
    out.push((install.into(), disrupts.join("; ")));
    out
}

fn manual_steps(c: &Compilation, artifacts: &Artifacts) -> Vec<Step> {
    let first = if c.design.cluster.distribution.has(Capability::OperatorCatalog) {
        "the operator catalogue"
    } else {
        "Helm"
    };
    let mut out = vec![(
        "Run `sh install/owned.sh apply kubernetes/namespaces`".into(),
        format!(
            "Pod Security and the admission policies apply to every new pod in these namespaces; \
            do this before you use {first}, which does not set Pod Security labels"
        ),
    )];
    out.retain(|_| artifacts.has_path("kubernetes/namespaces/"));
    out.extend(nodes(c, artifacts));
    let install = "Install the operators in order (`install/README.md`). After each operator, \
        apply the directories in `kubernetes/` that depend on it";
    out.extend(install::has_operators(c).then(|| (install.into(), drivers(c))));
    let mut apply = |folders: &[&str], disrupts: String| {
        let folders = present(artifacts, folders);
        if !folders.is_empty() {
            out.push((folders, disrupts));
        }
    };
    let drivers = reboots(c).unwrap_or_else(|| drivers(c));
    apply(&["runtime", "gpu", "network", "rails"], drivers);
    let rest = ["storage", "scheduling", "policy", "observability", "gateways"];
    apply(&rest, effects_of_policies(artifacts));

    let preempts = has_kind(artifacts, "PriorityClass");
    let effect = if preempts { "new pods can preempt pods of a lower priority" } else { "none" };
    apply(&["workloads"], effect.into());
    out
}

fn has_kind(artifacts: &Artifacts, kind: &str) -> bool {
    !artifacts.of_kinds(&[kind]).is_empty()
}

fn effects_of_policies(artifacts: &Artifacts) -> String {
    let mut effects = Vec::new();
    for (kind, effect) in [
        ("NetworkPolicy", "NetworkPolicies can cut the connections of running pods"),
        ("ResourceQuota", "quotas can refuse new pods"),
        ("PriorityClass", "priorities can preempt other pods"),
        ("ResourceFlavor", IMMUTABLE),
    ] {
        effects.extend(has_kind(artifacts, kind).then_some(effect));
    }
    if effects.is_empty() { "none".into() } else { effects.join("; ") }
}

/// Lists the given subdirectories of `kubernetes/` that exist in the bundle.
fn present(artifacts: &Artifacts, folders: &[&str]) -> String {
    let present =
        folders.iter().filter(|folder| artifacts.has_path(&format!("kubernetes/{folder}/")));
    present.map(|folder| format!("`kubernetes/{folder}`")).collect::<Vec<_>>().join(", ")
}
