use std::collections::BTreeMap;

use crate::language::design::{Component, Pool, Workload};
use crate::plan::nodes::resources::rail_ports;
use crate::plan::simulate::collectives;
use crate::plan::simulate::fabric_variables::{self, FabricVariable, Setting};
use crate::plan::topology::host::Path;
use crate::rules::programs::{Program, Variable};
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0904",
    severity: Severity::Error,
    summary: "NCCL environment variable conflicts with the fabric",
    check: Plain(check),
    on_manifests: &[Standalone],
    ..rule!("nccl-env-conflict")
};

/// Explains why a variable's value conflicts with the design, or returns `None` if it is
/// compatible.
fn conflict_reason(name: &str, value: &str, has_separate_rails: bool) -> Option<&'static str> {
    let on = |value: &str| matches!(value, "1" | "true" | "TRUE");
    match name {
        "NCCL_IB_DISABLE" if on(value) => Some(
            "this disables RDMA, so NCCL falls back to TCP over the pod network at a tenth of the \
            bandwidth",
        ),
        "NCCL_NET" if value.eq_ignore_ascii_case("socket") => {
            Some("this forces NCCL to use TCP, so the fabric stays idle")
        }
        "NCCL_P2P_DISABLE" if on(value) => {
            Some("GPUs in the same host communicate through host memory instead of NVLink or PCIe")
        }
        "NCCL_SHM_DISABLE" if on(value) => {
            Some("GPUs in the same host use the network if they have no peer-to-peer access")
        }
        "NCCL_CROSS_NIC" if has_separate_rails && value != "0" => Some(
            "the rails of this fabric are not interconnected, so cross-rail connections time out \
            (ibv_modify_qp)",
        ),
        _ => None,
    }
}

/// Whether a list of interfaces selects `eth0`. Gloo needs exact names. NCCL matches prefixes, or
/// exact names after `=`, and `^` inverts the list. Source: NCCL user guide, "Environment
/// Variables".
fn selects_pod_network(variable: &str, value: &str) -> bool {
    let is_inverted = value.starts_with('^');
    let list = value.trim_start_matches('^');
    let is_exact = list.starts_with('=') || variable.starts_with("GLOO");
    let mut names = list.trim_start_matches('=').split(',');
    let is_listed = names.any(|name| name == "eth0" || !is_exact && "eth0".starts_with(name));
    is_listed != is_inverted || value.contains('$')
}

fn check(cx: &Context, report: &mut Report) {
    for program in cx.programs().filter(Program::is_first) {
        let stated = Vec::from_iter(program.env.iter().map(|(.., at)| *at));
        let program = program.with_assignments();
        let assigned = program.env.iter().map(|(.., at)| *at).filter(|at| !stated.contains(at));
        let assigned = Vec::from_iter(assigned);

        for mut found in conflicts(cx, &program) {
            // A fix can edit only `env`.
            if found.span().is_some_and(|at| assigned.contains(&at)) {
                found.fixes.clear();
            }
            report.push(found);
        }
    }
}

fn conflicts(cx: &Context, program: &Program) -> Vec<Diagnostic> {
    if !program.rdma {
        return Vec::from_iter(no_interface(program));
    }
    let Some(derived) = DerivedEnv::new(cx, program.pool) else { return Vec::new() };

    // A pod with `hostNetwork` sees the host's interface names.
    let is_named = |name: &str| {
        uses_host_network(program) && (name.ends_with("_IFNAME") || name == "NCCL_IB_HCA")
    };
    let variables = program.env.iter().filter(|var| !is_named(var.0));
    variables.filter_map(|var| derived.check(cx, program, var)).collect()
}

fn uses_host_network(program: &Program) -> bool {
    let of_role = program.role.and_then(|role| role.pod.as_ref()?.get("hostNetwork")?.as_bool());
    of_role.unwrap_or(program.workload.is_some_and(Workload::uses_host_network))
        || program.pods.is_some_and(|pods| pods.node.is_on("spec.hostNetwork"))
}

/// A pod without secondary networks has only `eth0` and `lo`, regardless of the host's interfaces.
fn no_interface(program: &Program) -> Option<Diagnostic> {
    let may_have_more_interfaces = uses_host_network(program)
        || program.pods.is_some_and(|pods| {
            pods.partial
                || pods.networks().is_some()
                || pods.node.has("spec.resourceClaims")
                || pods.node.annotation("networking.gke.io/interfaces").is_some()
        });
    if may_have_more_interfaces {
        return None;
    }

    let exists = |name: &str| {
        ["eth0", "lo"].iter().any(|interface| interface.starts_with(name.trim_start_matches('=')))
    };
    let mut lists = program
        .env
        .iter()
        .filter(|(name, value, _)| name.ends_with("_SOCKET_IFNAME") && !value.contains(['^', '$']));
    let (name, value, at) = lists.find(|(_, value, _)| !value.split(',').any(exists))?;

    Some(
        RULE.diagnostic_at(
            *at,
            format!("`{name}={value}` in {} does not match any interface of the pod", program.name),
        )
        .help("use `eth0`, or delete the variable"),
    )
}

/// The environment variables that the bundle sets for the pods of a pool.
struct DerivedEnv {
    variables: BTreeMap<&'static str, String>,
    has_separate_rails: bool,
}

impl DerivedEnv {
    fn new(cx: &Context, pool: &Pool) -> Option<Self> {
        let rails = rail_ports(cx.design, pool, *pool.hosts.first()?);
        let variables = collectives::environment(cx.design, pool, &rails).into_iter().into_map();
        let has_separate_rails = collectives::separation_of_rails(cx.design, pool).is_some();
        Some(Self { variables, has_separate_rails })
    }

    fn check(
        &self,
        cx: &Context,
        program: &Program,
        (name, value, at): &Variable,
    ) -> Option<Diagnostic> {
        let derived = self.variables.get(*name).map(String::as_str);
        let (pool, host) = (program.pool, *program.pool.hosts.first()?);
        let of_fabric = fabric_variables::named(name);
        let why = match *name {
            "NCCL_IB_HCA" => super::device_list::conflict(cx, pool, host, value)?,
            GDR_LEVEL => gpudirect_conflict(cx, pool, value)?,
            _ => match of_fabric {
                Some(variable) => self.setting_conflict(cx, pool, variable, value)?.into(),
                None => conflict_reason(name, value, self.has_separate_rails)?.into(),
            },
        };

        let variable = format!("`{name}={value}` in {}", program.name);
        let diagnostic = conflict(cx, &variable, *at, pool).why(why).help(help_text(derived));
        Some(diagnostic)
    }

    /// Compares what a value means to its library with the fabric.
    fn setting_conflict(
        &self,
        cx: &Context,
        pool: &Pool,
        variable: &FabricVariable,
        value: &str,
    ) -> Option<&'static str> {
        let derived = |name: &str| self.variables.get(name)?.parse::<i64>().ok();
        let number = variable.number(value);

        let (conflicts, reason) = match variable.setting {
            // The two lowest bits are for ECN.
            Setting::TrafficClass => (
                number? >> 2 != derived("NCCL_IB_TC")? >> 2,
                "the switches expect a different traffic class, so RDMA traffic uses a lossy queue",
            ),
            // Only the owner of the pods' networks knows their GID tables.
            Setting::GidIndex => (
                number.is_some()
                    && (pool.rdma.is_some()
                        || !cx.design.cluster.supplier(Component::Kubernetes).is_owner()),
                "the GID table differs between host and pod, and link-local or RoCE v1 GIDs are \
                not routable (error 12, vendor error 129)",
            ),
            Setting::PartitionIndex => (
                number? != derived(variable.name)?,
                "this is a position in the port's table, where the pods' partition has another one",
            ),
            Setting::PartitionKey => {
                let fabrics = pool.rdma.iter().flat_map(|rdma| &rdma.fabrics);
                let keys = Vec::from_iter(fabrics.flat_map(|id| cx.design.partitions(*id)));
                let is_known = keys.iter().any(|(_, key)| Some(*key & 0x7fff) == number);
                (
                    number.is_some() && !keys.is_empty() && !is_known,
                    "the fabric has no such partition",
                )
            }
            Setting::Interface => (
                !selects_pod_network(variable.name, value),
                "host interface names do not exist in a pod; the pod network is `eth0`, and rails \
                start at `net1`",
            ),
            // AIC0807 checks it.
            Setting::WithoutRackNvlink(_) => return None,
        };
        conflicts.then_some(reason)
    }
}

const GDR_LEVEL: &str = "NCCL_NET_GDR_LEVEL";

/// Reports a level that excludes every path on which NCCL would use GPUDirect RDMA. `PIX` can be
/// enough for several bridges, because NCCL merges those of one switch.
fn gpudirect_conflict(cx: &Context, pool: &Pool, level: &str) -> Option<String> {
    let farthest = match level {
        "LOC" | "NVL" | "NVB" | "C2C" | "0" => None,
        "PIX" | "PXB" | "1" | "2" => Some(Path::Pxb),
        _ => return None,
    };

    let host = *pool.hosts.first()?;
    let graph = cx.topology.graph(&cx.host(host).system)?;
    let mut paths = Vec::new();
    for rail in rail_ports(cx.design, pool, host) {
        let gpus = graph.gpus().iter().filter(|gpu| graph.has_gpudirect(**gpu, rail.port.device));
        paths.extend(gpus.map(|gpu| graph.path(*gpu, rail.port.device)));
    }
    (paths.into_iter().min() > farthest).then(|| {
        "this disables GPUDirect RDMA, so all traffic is copied through host memory".into()
    })
}

fn conflict(cx: &Context, variable: &str, at: Span, pool: &Pool) -> Diagnostic {
    let diagnostic = RULE
        .diagnostic(format!("{variable} conflicts with the fabric of pool `{}`", pool.name))
        .at(at, "set here");
    let Some(fabric) = pool.rdma.as_ref().and_then(|rdma| rdma.fabrics.first()) else {
        return diagnostic;
    };
    let fabric = &cx.design.fabrics[*fabric];
    diagnostic.at(fabric.at.head, format!("{} fabric `{}`", fabric.word(), fabric.name))
}

fn help_text(derived: Option<&str>) -> String {
    derived.map_or("delete the variable".to_owned(), |value| {
        format!("delete the variable; the bundle sets it to `{value}`")
    })
}
