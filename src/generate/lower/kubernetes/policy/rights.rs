//! Generates RBAC Roles and RoleBindings for each queue.

use std::collections::BTreeMap;

use k8s_openapi::api::rbac::v1::{PolicyRule, Role, RoleBinding, RoleRef, Subject};

use super::super::super::kinds::{non_empty, strings};
use super::super::super::object::Document;
use super::super::Input;
use super::super::admission::secrets;
use crate::language::design::{Addition, Controller, Queue, Scheduler};
use crate::support::base::Table;

const RBAC: &str = "rbac.authorization.k8s.io";
const ALL: &[&str] = &["get", "list", "watch", "create", "update", "patch", "delete"];
const READ: &[&str] = &["get", "list", "watch"];

/// The Roles and RoleBindings of all queues.
pub(super) fn by_namespace<'a>(input: &Input<'a>) -> BTreeMap<&'a str, Vec<Document>> {
    let (design, mut all) = (input.design(), BTreeMap::<_, Vec<_>>::new());
    if !design.adds(Addition::UserAccess) {
        return all;
    }

    for (queue, controllers) in design.queues.iter().zip(&controllers(input)) {
        for namespace in &queue.namespaces {
            let objects = queue_rbac(input, queue, namespace, controllers);
            all.entry(&**namespace).or_default().extend(objects);
        }
    }
    all
}

/// The user and admin Roles of a queue, bound to the groups `<queue>` and `<queue>-admins`.
fn queue_rbac(
    input: &Input,
    queue: &Queue,
    namespace: &str,
    controllers: &[Controller],
) -> Vec<Document> {
    let role = |name: &str, rules: Vec<PolicyRule>, reason: &'static str| {
        let object = Role { rules: Some(rules), ..Default::default() };
        input.maker.namespaced(&queue.at, namespace, name, object).because("/rules", reason)
    };
    let binding = |role: &str, subjects: Vec<Subject>| {
        let (role_ref, subjects) = (role_ref(role), non_empty(subjects));
        let object = RoleBinding { role_ref, subjects, ..Default::default() };
        let document = input.maker.namespaced(&queue.at, namespace, role, object);
        document.because("/subjects", "This group must exist in your identity provider.")
    };

    let (user, admin) = (format!("{}-user", queue.name), format!("{}-admin", queue.name));
    let access = SchedulerAccess::of(input.design().cluster.scheduler);
    let users = user_rules(input, namespace, controllers, &access);
    let admins = admin_rules(&users, &access);
    vec![
        role(
            &user,
            users,
            "Users cannot create pods directly. They must submit jobs through the queue.",
        ),
        role(
            &admin,
            admins,
            "Admins can also suspend and resume jobs, delete pods and manage Secrets.",
        ),
        binding(&user, members(input, queue)),
        binding(&admin, default_groups(input, queue, &format!("{admin}s"))),
    ]
}

/// The scheduler's job resources, and the verbs granted to users and admins.
struct SchedulerAccess {
    group: &'static str,
    resources: &'static [&'static str],
    users: &'static [&'static str],
    admins: &'static [&'static str],
}

impl SchedulerAccess {
    fn of(scheduler: Scheduler) -> Self {
        let (group, resources, users, admins): (_, &[&str], _, _) = match scheduler {
            Scheduler::Kueue => ("kueue.x-k8s.io", &["localqueues", "workloads"], READ, ALL),
            Scheduler::Volcano => ("scheduling.volcano.sh", &["podgroups"], ALL, ALL),
            Scheduler::Kai => ("scheduling.run.ai", &["podgroups"], READ, ALL),
            Scheduler::Kube => ("", &["resourcequotas"], READ, READ),
        };
        Self { group, resources, users, admins }
    }
}

fn rule(group: &str, resources: &[&str], verbs: &[&str]) -> PolicyRule {
    PolicyRule {
        api_groups: Some(strings([group])),
        resources: Some(strings(resources.iter().copied())),
        verbs: strings(verbs.iter().copied()),
        ..Default::default()
    }
}

fn user_rules(
    input: &Input,
    namespace: &str,
    controllers: &[Controller],
    access: &SchedulerAccess,
) -> Vec<PolicyRule> {
    let mut rules: Vec<PolicyRule> = Vec::new();
    for controller in controllers {
        let rule = rule(controller.group(), &[&controller.resource()], ALL);
        if !rules.contains(&rule) {
            rules.push(rule);
        }
    }
    rules.extend([
        rule(access.group, access.resources, access.users),
        rule("", &["pods", "pods/log", "events", "persistentvolumeclaims"], READ),
        rule("", &["pods/exec", "pods/portforward"], &["get", "create"]),
        rule("", &["configmaps"], ALL),
    ]);
    if controllers.contains(&Controller::TrainJob) {
        rules.push(rule(Controller::TrainJob.group(), &["trainingruntimes"], ALL));
    }
    if secrets::are_allowed(input, namespace) {
        rules.push(rule("", &["secrets"], &["create"]));
    }
    rules.extend(input.design().cluster.login.iter().map(|_| rule("", &["resourcequotas"], READ)));
    rules
}

/// The kinds that users can submit: Job, JobSet and the kinds of each queue's declared workloads.
fn controllers(input: &Input) -> Table<Queue, Vec<Controller>> {
    let mut all = input.design().queues.map(|_| vec![Controller::JobSet, Controller::Job]);
    for (workload, shapes) in input.design().workloads.iter().zip(&input.compilation.nodes.pods) {
        let Some(queue) = workload.queue else { continue };
        all[queue].extend(shapes.iter().map(|it| it.controller).filter(|it| it.is_queued()));
    }
    all
}

fn admin_rules(users: &[PolicyRule], access: &SchedulerAccess) -> Vec<PolicyRule> {
    let more = [
        rule(access.group, access.resources, access.admins),
        rule("", &["pods"], &["delete"]),
        rule("", &["secrets", "persistentvolumeclaims"], ALL),
    ];
    users.iter().cloned().chain(more).collect()
}

fn role_ref(role: &str) -> RoleRef {
    RoleRef { api_group: Some(RBAC.into()), kind: "Role".into(), name: role.to_owned() }
}

fn members(input: &Input, queue: &Queue) -> Vec<Subject> {
    let prefix = input.design().provider_prefix();
    let mut all = default_groups(input, queue, &queue.name);
    all.extend(queue.groups.iter().map(|name| subject("Group", prefix, name)));
    all.extend(queue.users.iter().map(|name| subject("User", prefix, name)));
    all
}

/// The group with a name that follows from the queue's name, in a certificate and in a token.
fn default_groups(input: &Input, queue: &Queue, name: &str) -> Vec<Subject> {
    let prefixes = input.design().default_group_prefixes(queue);
    prefixes.into_iter().map(|prefix| subject("Group", prefix, name)).collect()
}

fn subject(kind: &str, prefix: &str, name: &str) -> Subject {
    Subject {
        api_group: Some(RBAC.into()),
        kind: kind.into(),
        name: format!("{prefix}{name}"),
        namespace: None,
    }
}
