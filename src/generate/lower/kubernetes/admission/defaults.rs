//! Generates the policy that supplies what `aic-tenants` would otherwise demand from a user's job:
//! the time limit, and the limits of each container.

use std::collections::BTreeMap;

use k8s_openapi::api::admissionregistration::v1::{
    JSONPatch, MatchCondition, MatchResources, MutatingAdmissionPolicySpec, Mutation, Variable,
};

use super::super::policy_objects::{mutating, rule};
use super::allowances::Allowances;
use super::{IS_USER, Input, NAME as TENANTS, allowance_variables, allowed, jobs, label};
use crate::generate::lower::Artifacts;
use crate::language::design::{Amount, Design, Queue};
use crate::plan::objects::kinds::labelled;
use crate::plan::pods::queues::{QUEUE_LABEL, TIME_LIMIT_LABEL};
use crate::support::versions::Feature;

const NAME: &str = "aic-job-defaults";
const FILE: &str = "kubernetes/namespaces/job-defaults.policy.yaml";

/// CEL cannot flatten lists or count, so a fixed number of containers get defaults.
const MOST_TEMPLATES: usize = 8;
const MOST_CONTAINERS: usize = 4;

/// Whether the cluster supplies the defaults.
pub(in crate::generate::lower) fn are_supplied(design: &Design) -> bool {
    design.restricts_users() && Feature::MutatingPolicies.is_in(&design.cluster.kubernetes)
}

/// Whether the defaults need a list of an [`Allowances`].
fn is_needed(list: &str) -> bool {
    list.starts_with("default.") || ["timeLimitSeconds", "limited"].contains(&list)
}

/// The bytes of memory for a container that states none. Four such containers fit in the quota.
pub(in crate::generate::lower) fn memory(queue: &Queue) -> i128 {
    const MOST: i128 = 4 << 30;
    match queue.resources.get("memory") {
        Some(Amount::Bytes(bytes)) => (bytes.whole() / 4).clamp(1, MOST),
        Some(Amount::Count(bytes)) => i128::from(bytes / 4).clamp(1, MOST),
        None => MOST,
    }
}

pub(super) fn lower(
    input: &Input,
    allowances: &BTreeMap<String, Allowances>,
    artifacts: &mut Artifacts,
) {
    let design = input.design();
    if !are_supplied(design) {
        return;
    }

    let mut needed = BTreeMap::new();
    for (namespace, all) in allowances {
        needed.extend(all.only(is_needed).map(|lists| (namespace.clone(), lists)));
    }
    if needed.is_empty() {
        return;
    }

    let mut variables = allowance_variables(&needed);
    for (name, expression) in
        [("templates", templates()), ("lists", lists()), ("containers", containers())]
    {
        variables.push(Variable { name: name.into(), expression });
    }

    // Users create no pods, and a pod's resources were defaulted in its template.
    let kinds = jobs::resources().filter(|(group, _)| !group.is_empty());
    let patch = |expression| Mutation {
        patch_type: "JSONPatch".into(),
        json_patch: Some(JSONPatch { expression: Some(expression) }),
        apply_configuration: None,
    };
    let spec = MutatingAdmissionPolicySpec {
        failure_policy: Some("Fail".into()),
        reinvocation_policy: Some("Never".into()),
        match_constraints: Some(MatchResources {
            namespace_selector: Some(labelled(&label(design), TENANTS)),
            resource_rules: Some(
                kinds.map(|(group, names)| rule(group, &names, &["CREATE"])).collect(),
            ),
            ..Default::default()
        }),
        match_conditions: Some(vec![MatchCondition {
            name: "user".into(),
            expression: IS_USER.into(),
        }]),
        variables: Some(variables),
        mutations: Some(vec![patch(time_limit()), patch(limits())]),
        ..Default::default()
    };

    let reason = format!("Supplies the missing values without which {TENANTS} would refuse a job.");
    artifacts.objects(
        FILE,
        mutating(input, (&design.cluster.at, "security"), NAME, spec, &reason).into(),
    );
}

fn add(path: &str, value: &str) -> String {
    format!("JSONPatch{{op: 'add', path: {path}, value: {value}}}")
}

fn indexes(count: usize) -> String {
    format!("{:?}", Vec::from_iter(0..count))
}

/// The kinds that never end cannot keep a time limit, and a CronJob has its labels elsewhere.
fn time_limit() -> String {
    let key = TIME_LIMIT_LABEL;
    let limit = allowed("timeLimitSeconds");
    let queue = format!("object.metadata.?labels[?'{QUEUE_LABEL}'].orValue('')");
    let value = format!("variables.allowed[?('default.time.' + {queue})].orValue({limit})[0]");
    [
        format!("size({limit}) == 0 || object.metadata.?labels[?'{key}'].hasValue() ||"),
        "request.kind.kind in ['CronJob', 'TrainingRuntime'] ? [] :".into(),
        format!("(has(object.metadata.labels) ? [] : [{}]) +", add("'/metadata/labels'", "{}")),
        format!("[{}]", add(&format!("'/metadata/labels/{}'", key.replace('/', "~1")), &value)),
    ]
    .join("\n")
}

/// The pod templates of a job, each with the JSON pointer of its `spec`.
fn templates() -> String {
    let entry = |path: &str, template: &str| {
        format!("{{'path': dyn({path} + '/spec'), 'spec': dyn({template}.?spec.orValue({{}}))}}")
    };
    let each = |list: &str, template: &str| {
        let pointer = |text: &str| text.replace('.', "/");
        let path = format!("'/spec/{}/' + string(i) + '/{}'", pointer(list), pointer(template));
        format!(
            "{}.filter(i, i < size(s.?{list}.orValue([]))).map(i,\n  {})",
            indexes(MOST_TEMPLATES),
            entry(&path, &format!("s.{list}[i].{template}"))
        )
    };
    let one = |field: &str| {
        let path = format!("'/spec/{}'", field.replace('.', "/"));
        format!("(s.?{field}.hasValue() ? [{}] : [])", entry(&path, &format!("s.{field}")))
    };
    let roles = format!(
        "s.filter(key, key.endsWith('ReplicaSpecs')).map(key, s[key].map(role,\n  \
        {}))[?0].orValue([])",
        entry("'/spec/' + key + '/' + role + '/template'", "s[key][role].template")
    );

    let parts = [
        one("template"),
        one("rayClusterSpec.headGroupSpec.template"),
        each("replicatedJobs", "template.spec.template"),
        each("template.spec.replicatedJobs", "template.spec.template"),
        each("tasks", "template"),
        each("rayClusterSpec.workerGroupSpecs", "template"),
        roles,
    ];
    format!("[dyn(object).spec].map(s,\n{}\n)[0]", parts.join(" +\n"))
}

/// The lists of containers in all templates.
fn lists() -> String {
    let of = |field: &str| {
        format!(
            "variables.templates.map(t,\n  \
            {{'path': dyn(t.path + '/{field}/'), 'items': dyn(t.spec.?{field}.orValue([]))}})"
        )
    };
    format!("{} +\n{}", of("containers"), of("initContainers"))
}

/// Each container, with the JSON pointer of its `resources`.
fn containers() -> String {
    let (list, index) =
        (format!("variables.lists[n / {MOST_CONTAINERS}]"), format!("n % {MOST_CONTAINERS}"));
    [
        format!("{}.filter(n,", indexes(2 * MOST_TEMPLATES * MOST_CONTAINERS)),
        format!(
            "  n / {MOST_CONTAINERS} < size(variables.lists) && \
            {index} < size({list}.items)).map(n,"
        ),
        format!("  {{'path': dyn({list}.path + string({index}) + '/resources'),"),
        format!("  'own': dyn({list}.items[{index}])}})"),
    ]
    .join("\n")
}

/// A missing limit equals the request, so the quota counts all that the container can use.
fn limits() -> String {
    let limited = allowed("limited");
    let missing = |field: &str, path: &str, value: &str| {
        format!(
            "variables.containers.filter(c, !c.own.?{field}.hasValue()).map(c,\n  {})",
            add(path, value)
        )
    };

    let mut parts = vec![
        missing("resources", "c.path", "{}"),
        missing("resources.limits", "c.path + '/limits'", "{}"),
    ];
    for name in ["cpu", "memory"] {
        let default = allowed(&format!("default.{name}"));
        let value = format!("string(c.own.?resources.requests.{name}.orValue({default}[0]))");
        let patches = missing(
            &format!("resources.limits.{name}"),
            &format!("c.path + '/limits/{name}'"),
            &value,
        );
        parts.push(format!("(!('{name}' in {limited}) ? [] : {patches})"));
    }
    format!("size({limited}) == 0 ? [] :\n{}", parts.join(" +\n"))
}
