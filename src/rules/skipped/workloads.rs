//! The facts of programs, objects and their cluster that checks can lack.

use super::List;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::validate::Verdict;
use crate::language::design::{Component, PodSecurity};
use crate::plan::nodes::admission::certainly_selects;
use crate::plan::nodes::placement::Proof;
use crate::plan::simulate::training::{Step, missing_rate};
use crate::rules::Context;
use crate::rules::gpus::cuda_version::names_toolkit;
use crate::rules::rdma::rdma_in_host_network;
use crate::rules::workloads::model_does_not_fit::missing_fact;

pub(super) fn add(cx: &Context, list: &mut List) {
    for program in cx.programs().filter(|program| program.gpus > 0) {
        if let Some(reason) = missing_fact(cx, &program) {
            list.add("AIC1023", &program.name, &reason);
        }

        let has_toolkit =
            cx.design.vendor_facts(program.pool).is_some_and(|vendor| vendor.has_toolkit_tags);
        if has_toolkit && !names_toolkit(program.image.0) {
            list.add(
                "AIC0809",
                &program.name,
                "the tag of its image names no CUDA or ROCm version",
            );
        }
    }

    for subject in rdma_in_host_network::with_unknown_addresses(cx) {
        let reason = "it needs an address of its host on each rail, and those are unknown";
        list.add("AIC0908", &subject, reason);
    }

    // The design can allow AIC0722, which would otherwise stop it.
    for workload in cx.design.workloads.iter().filter(|workload| !workload.sound) {
        let queue = workload.queue.and_then(|queue| cx.design.queues.get(queue));
        let mut pools = workload.pool.iter().chain(queue.into_iter().flat_map(|it| &it.pools));
        if pools.any(|pool| cx.design.pools.get(*pool).is_some_and(|it| it.hosts.is_empty())) {
            let subject = format!("workload `{}`", workload.name);
            list.add("AIC0722", &subject, "one of its pools has no hosts, so all rules skip it");
        }
    }

    add_training(cx, list);
    add_loads(cx, list);
    add_objects(cx, list);
    add_flavors(cx, list);
    add_chart_resources(cx, list);

    let is_installed = cx.design.cluster.supplier(Component::Scheduler).is_owner();
    if is_installed && cx.design.scheduler().membership().is_some() {
        for (_, queue) in cx.queues() {
            list.add(
                "AIC1012",
                &format!("queue `{}`", queue.name),
                "it is unknown how the existing scheduler packs and evicts pods",
            );
        }
    }

    for value in &cx.nodes.unread_values {
        list.add("AIC1412", value, "placement does not read this Helm value");
    }
    if cx.nodes.proof == Proof::Unknown {
        list.add("AIC1010", "the cluster", "the search for a placement reached its limit");
    }
}

fn add_chart_resources(cx: &Context, list: &mut List) {
    for shape in cx.nodes.pods.iter().flatten() {
        let names = shape.of_charts.keys().chain(shape.requests.keys());
        for name in names.filter(|name| cx.nodes.may_come_from_chart(cx.design, name)) {
            let reason = format!("only a chart can provide `{name}`, so placement ignores it");
            list.add("AIC1603", &format!("{} `{}`", shape.controller.kind(), shape.name), &reason);
        }
    }
}

fn add_flavors(cx: &Context, list: &mut List) {
    let is_generated = !cx.nodes.admission.quotas.locked(cx.design).0.is_empty();
    if is_generated || cx.of_kind(&[kinds::RESOURCE_FLAVOR]).next().is_some() {
        return;
    }

    for queue in cx.of_kind(&[kinds::CLUSTER_QUEUE]) {
        list.add("AIC1114", &queue.to_string(), "the input has no ResourceFlavor");
    }
}

fn add_training(cx: &Context, list: &mut List) {
    for (_, workload, _) in cx
        .workloads()
        .filter(|(id, workload, _)| workload.is_training() && !cx.requests_no_gpu(*id))
    {
        let subject = workload.subject();
        if workload.model().is_none() {
            list.add("AIC1024", &subject, "it declares no `model`");
            list.add("AIC1017", &subject, "it declares no `model`");
            continue;
        }

        match Step::new(cx.design, cx.topology, workload) {
            None => {
                let field = missing_rate(cx.design, workload);
                list.add("AIC1017", &subject, &format!("its GPU sets no `{field}`"));
            }
            Some(step) if !step.has_network() => {
                list.add("AIC1017", &subject, "no fabric connects its hosts")
            }
            Some(_) => {}
        }
    }
}

fn add_loads(cx: &Context, list: &mut List) {
    for (_, workload, _) in cx.workloads() {
        if let Some(Err(reason)) =
            crate::plan::simulate::serving::of_workload(cx.design, cx.topology, workload)
        {
            list.add("AIC1033", &workload.subject(), &reason);
        }
    }
}

fn add_objects(cx: &Context, list: &mut List) {
    for object in cx.objects().filter(|object| !object.is_read()) {
        list.add("AIC1602", &object.to_string(), "its CRD is unknown; pass it with `--schemas`");
    }

    for quota in cx.of_kind(&[kinds::RESOURCE_QUOTA]) {
        let reason = match quota.root.has("spec.scopes") || quota.root.has("spec.scopeSelector") {
            true => "its scopes are not compared with the pods",
            false => {
                "its limits for pods are compared with each workload alone, and not with their sum"
            }
        };
        list.add("AIC1631", &quota.to_string(), reason);
    }

    for object in cx.objects() {
        let Verdict::Read { unevaluated, .. } = &object.verdict else { continue };
        for rule in unevaluated {
            let reason = format!("aic cannot evaluate `{rule}` of the schema");
            list.add("AIC1602", &object.to_string(), &reason);
        }
    }

    let is_existing = cx.design.cluster.supplier(Component::Kubernetes).is_owner();
    for group in cx.manifest_pods() {
        let subject = group.object.to_string();
        let hosts = &group.shape.candidates;
        if !hosts.is_empty()
            && !hosts.iter().any(|host| certainly_selects(cx.design, cx.nodes, group.spec(), *host))
        {
            list.add(
                "AIC1603",
                &subject,
                "it selects node labels that are not among the design's `labels`",
            );
        }
        let is_restricted = cx.design.cluster.pod_security == PodSecurity::Restricted;
        if is_restricted && !group.pods.keep_security_context() {
            list.add("AIC1628", &subject, "its operator may add what `restricted` requires");
        }
        if is_existing {
            list.add(
                "AIC1604",
                &subject,
                "the objects and namespaces of an existing cluster are unknown",
            );
        }
    }
}
