//! Generates `flowcontrol.yaml` for API Priority and Fairness, so that no group of clients starves
//! when thousands of pods start at once.

use std::collections::BTreeSet;

use k8s_openapi::api::flowcontrol::v1::{
    FlowDistinguisherMethod, FlowSchema, FlowSchemaSpec, GroupSubject, LimitResponse,
    LimitedPriorityLevelConfiguration, PolicyRulesWithSubjects, PriorityLevelConfiguration,
    PriorityLevelConfigurationReference, PriorityLevelConfigurationSpec, QueuingConfiguration,
    ResourcePolicyRule, Subject,
};

use super::super::kinds::{int, strings};
use super::super::object::Document;
use super::Files;
use crate::generate::Compilation;
use crate::language::design::Design;
use crate::plan::addons::Release;
use crate::support::base::compact::IntoSet as _;

/// Builds a PriorityLevelConfiguration and a FlowSchema per level. Kubelets, the scheduler and
/// leader election have built-in levels. These levels keep other clients from crowding them out.
pub fn objects(files: &Files) -> Vec<Document> {
    let Files { c, control_plane } = *files;
    let burst = control_plane.burst.unwrap_or_else(|| largest_job(c)).max(1);
    let levels = levels(c).into_iter().filter(|level| !level.namespaces.is_empty());
    levels
        .flat_map(|level| [priority_level(files, &level, burst), flow_schema(files, &level)])
        .collect()
}

/// The largest number of pods that start together.
fn largest_job(c: &Compilation) -> i64 {
    c.nodes.pods.iter().flatten().map(|pods| pods.count as i64).max().unwrap_or(1)
}

/// The namespaces of operators that run an agent on each host.
const AGENT_NAMESPACES: [&str; 6] = [
    "gpu-operator",
    "nvidia-network-operator",
    "node-feature-discovery",
    "rook-ceph",
    "topolvm-system",
    "monitoring",
];

/// Controller and agent flows are distinguished by user, and tenant flows by namespace. Tenants
/// rarely call the API, so they lend most of their share to other levels.
fn levels(c: &Compilation) -> [Level; 3] {
    let releases = &c.addons.releases;
    let system = Level {
        distinguisher: "ByUser",
        lendable_percent: 50,
        queues: 64,
        hand_size: 6,
        ..Level::default()
    };
    [
        Level {
            name: "aic-job-controllers",
            concurrency_shares: 40,
            precedence: 1100,
            namespaces: operator_namespaces(releases, &["kueue-system", "jobset-system"]),
            ..system.clone()
        },
        Level {
            name: "aic-node-agents",
            concurrency_shares: 20,
            precedence: 1200,
            namespaces: operator_namespaces(releases, &AGENT_NAMESPACES),
            ..system
        },
        Level {
            name: "aic-tenants",
            concurrency_shares: 20,
            precedence: 1300,
            distinguisher: "ByNamespace",
            lendable_percent: 75,
            queues: 16,
            hand_size: 4,
            namespaces: tenant_namespaces(&c.design),
        },
    ]
}

/// The actual namespaces of the operators whose default namespace is in `names`. Some distributions
/// use different namespaces.
fn operator_namespaces(releases: &[Release], names: &[&str]) -> Vec<String> {
    let mut namespaces = Vec::new();
    for release in releases.iter().filter(|r| names.contains(&r.chart.namespace.as_str())) {
        if !namespaces.iter().any(|known| known == release.namespace()) {
            namespaces.push(release.namespace().to_owned());
        }
    }
    namespaces
}

fn tenant_namespaces(design: &Design) -> Vec<String> {
    let queues = design.queue_namespaces();
    let all: BTreeSet<&String> =
        queues.chain(design.workloads.iter().map(|w| &w.namespace)).into_set();
    all.into_iter().cloned().collect()
}

/// The PriorityLevelConfiguration, which sets a level's concurrency and queuing.
fn priority_level(files: &Files, level: &Level, burst: i64) -> Document {
    let limited = LimitedPriorityLevelConfiguration {
        nominal_concurrency_shares: Some(level.concurrency_shares),
        lendable_percent: Some(level.lendable_percent),
        limit_response: level.response(burst),
        ..Default::default()
    };
    let priority_level =
        PriorityLevelConfiguration { spec: limited_spec(limited), ..Default::default() };
    files.object(level.name, None, priority_level).because(
        "/spec/limited/limitResponse/queuing/queueLengthLimit",
        format!(
            "handSize × queueLengthLimit allows at least 10 requests per pod when {burst} pods \
            start at once."
        ),
    )
}

fn limited_spec(limited: LimitedPriorityLevelConfiguration) -> PriorityLevelConfigurationSpec {
    let type_ = "Limited".into();
    PriorityLevelConfigurationSpec { type_, limited: Some(limited), exempt: None }
}

/// The FlowSchema, which assigns requests to a level.
fn flow_schema(files: &Files, level: &Level) -> Document {
    let name = level.name.into();
    let spec = FlowSchemaSpec {
        priority_level_configuration: PriorityLevelConfigurationReference { name },
        matching_precedence: Some(level.precedence),
        distinguisher_method: Some(FlowDistinguisherMethod { type_: level.distinguisher.into() }),
        rules: Some(vec![level.rule()]),
    };
    files
        .object(level.name, None, FlowSchema { spec, ..Default::default() })
        .because(
            "/spec/matchingPrecedence",
            "Match after the built-in FlowSchemas for kubelets and leader election, and before the \
            catch-all.",
        )
        .because(
            "/spec/rules/0/subjects",
            "Match all ServiceAccounts in each namespace, because their names depend on the chart.",
        )
}

/// A subject that matches all ServiceAccounts in a namespace.
fn service_accounts(namespace: &str) -> Subject {
    Subject {
        kind: "Group".into(),
        group: Some(GroupSubject { name: format!("system:serviceaccounts:{namespace}") }),
        ..Default::default()
    }
}

fn any_resource() -> ResourcePolicyRule {
    let all = || strings(["*"]);
    ResourcePolicyRule {
        verbs: all(),
        api_groups: all(),
        resources: all(),
        cluster_scope: Some(true),
        namespaces: Some(all()),
    }
}

/// A priority level and the namespaces whose ServiceAccounts use it. Field names follow the API.
#[derive(Clone, Default)]
struct Level {
    name: &'static str,
    concurrency_shares: i32,
    precedence: i32,
    distinguisher: &'static str,
    lendable_percent: i32,
    queues: i32,
    /// How many of the queues one client may fill.
    hand_size: i64,
    namespaces: Vec<String>,
}

impl Level {
    /// The rule that matches every request from the level's namespaces.
    fn rule(&self) -> PolicyRulesWithSubjects {
        let all = Some(vec![any_resource()]);
        PolicyRulesWithSubjects {
            subjects: self.subjects(),
            resource_rules: all,
            non_resource_rules: None,
        }
    }

    fn subjects(&self) -> Vec<Subject> {
        self.namespaces.iter().map(|namespace| service_accounts(namespace)).collect()
    }

    /// Queues the requests that exceed the concurrency limit.
    fn response(&self, burst: i64) -> LimitResponse {
        LimitResponse { type_: "Queue".into(), queuing: Some(self.queuing(burst)) }
    }

    /// Sizes the queues for ten requests per pod in a burst.
    fn queuing(&self, burst: i64) -> QueuingConfiguration {
        let length = ((burst * 10 + self.hand_size - 1) / self.hand_size).max(50);
        QueuingConfiguration {
            queues: Some(self.queues),
            hand_size: Some(int(self.hand_size)),
            queue_length_limit: Some(int(length)),
        }
    }
}
