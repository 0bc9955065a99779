//! Builds the pod template that all workload controllers share.

use k8s_openapi::api::core::v1::{
    Affinity, Container, PodAffinity, PodAffinityTerm, PodSpec, PodTemplateSpec,
    WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use num_traits::ToPrimitive as _;

use super::Template;
use crate::language::design::{Addition, Level, gpu_choice};
use crate::plan::flows::{PART_OF, callable_label, is_selected};
use crate::plan::nodes::levels;
use crate::plan::objects::kinds::tolerations;
use crate::plan::objects::kinds::{StringMap, affinity, labelled, non_empty, string_map, strings};
use crate::plan::pods::queues;
use crate::plan::simulate::shutdown;

use k8s_openapi::api::core::v1::LocalObjectReference;
use k8s_openapi::api::core::v1::PodSecurityContext;

impl Template<'_> {
    /// The pod spec, with `container` as its main container.
    pub fn pod(&self, class: &str, container: Container) -> PodSpec {
        let design = self.cluster.design;
        let scheduler = queues::scheduler(design, self.workload);
        let account = self.grants.account.name();
        let pull_secrets = self
            .workload
            .pull_secrets
            .iter()
            .map(|name| LocalObjectReference { name: name.clone() });

        PodSpec {
            scheduler_name: scheduler.map(Into::into),
            resource_claims: non_empty(self.devices().claims.of_pod()),
            priority_class_name: design.cluster.priority_class(class),
            service_account_name: account.map(str::to_owned),
            automount_service_account_token: account.is_some().then(|| !self.has_own_account()),
            enable_service_links: design.hides_service_links(self.workload).then_some(false),
            image_pull_secrets: non_empty(pull_secrets.collect()),
            termination_grace_period_seconds: self.grace_seconds(),
            dns_policy: self.workload.uses_host_network().then(|| "ClusterFirstWithHostNet".into()),
            host_ipc: self.grants.privileges.devices.shares_ipc.then_some(true),
            affinity: self.affinity(),
            security_context: self.grants.privileges.group.map(fs_group_context),
            init_containers: non_empty(self.cache_init_containers(&container)),
            containers: vec![container],
            volumes: non_empty(self.volumes()),
            ..self.host_placement()
        }
    }

    /// Kueue assigns nodes without reading the node affinity of volumes.
    fn host_placement(&self) -> PodSpec {
        let (design, mut spec) = (self.cluster.design, self.pool_placement());
        if let Some(host) = design.hosts_with_data(self.workload).next() {
            let selector = spec.node_selector.get_or_insert_default();
            selector.insert("kubernetes.io/hostname".into(), design.hosts[host].name.clone());
        }
        spec
    }

    /// The pod spec for a job. The controller handles restarts instead of the kubelet.
    pub fn job_pod(&self, class: &str, container: &str) -> PodSpec {
        PodSpec {
            restart_policy: Some("Never".into()),
            ..self.pod(class, self.container(container))
        }
    }

    fn pool_placement(&self) -> PodSpec {
        let c = self.cluster;
        let queue = self.workload.queue.map(|queue| &c.design.queues[queue]);
        // A pod that replaces the pool's RuntimeClass needs the selector that the class would add.
        let stated = self.workload.pod_field("runtimeClassName");
        let stated = stated.map(|class| class.as_str().unwrap_or_default());
        let placement = c.nodes.placement(c.design, self.pool_id, queue, stated);
        PodSpec {
            runtime_class_name: placement.class,
            node_selector: placement.selector,
            tolerations: placement.taints.map(tolerations).and_then(non_empty),
            ..Default::default()
        }
    }

    fn affinity(&self) -> Option<Affinity> {
        let d = self.cluster.design;
        let node_affinity = gpu_choice::models(d, self.workload, self.pool).map(|models| {
            let (key, names) = levels::model_selector(d, self.pool, &models);
            affinity(&key, &Vec::from_iter(names.iter().map(String::as_str)))
        });
        let all =
            Affinity { node_affinity, pod_affinity: self.gang_affinity(), pod_anti_affinity: None };
        (all != Affinity::default()).then_some(all)
    }

    /// Pod affinity that keeps a gang together if no gang scheduler places it.
    fn gang_affinity(&self) -> Option<PodAffinity> {
        let placement = &self.workload.place;
        let level = placement.within.or(placement.prefer)?;
        if !self.is_gang_without_queue() {
            return None;
        }

        let term = self.affinity_term(level);
        Some(if placement.within.is_some() { required(term) } else { preferred(term) })
    }

    fn is_gang_without_queue(&self) -> bool {
        let design = self.cluster.design;
        self.workload.nodes > 1
            && (!design.is_gang_scheduled(self.workload) || design.admits_by_quota_alone())
    }

    /// Keeps the pods of each replica or run in one topology domain.
    fn affinity_term(&self, level: Level) -> PodAffinityTerm {
        let design = self.cluster.design;
        let gang = self.shape.controller.job_kind().gang_label;

        PodAffinityTerm {
            topology_key: levels::key(design, level),
            label_selector: Some(labelled("app.kubernetes.io/name", &self.in_bundle.name)),
            match_label_keys: gang.map(|label| strings([label])),
            ..Default::default()
        }
    }

    /// The time to write a checkpoint, rounded up to whole seconds.
    pub(super) fn checkpoint_seconds(&self) -> Option<i64> {
        let d = self.cluster.design;
        let checkpoint = self.workload.checkpoint()?;
        let path = self.cluster.topology.intact(d).checkpoint_path(self.workload)?;
        let time = checkpoint.size.value / path.write()?.rate;
        time.ceil().to_integer().to_i64()
    }

    fn grace_seconds(&self) -> Option<i64> {
        let seconds = shutdown::grace(self.cluster.design, self.cluster.topology, self.workload);
        let is_default = self.workload.grace.is_none() && seconds == shutdown::DEFAULT_GRACE;
        (!is_default || self.adds(Addition::WrittenDefaults)).then_some(seconds)
    }

    /// Wraps a pod spec in a template with labels, topology annotations and network annotations.
    pub fn with_metadata(&self, component: Option<&str>, mut pod: PodSpec) -> PodTemplateSpec {
        let (queue, topology) = queues::pod_metadata(self.cluster, self.workload, self.shape);
        let mut labels = merged(self.labels(component), queue);
        labels.extend(
            callable_label(self.cluster.design, self.declared).map(|key| (key, "true".to_owned())),
        );

        // Only the leader of a group serves requests.
        if component != Some("worker") {
            labels.extend(self.picker_labels());
            if let Some(sidecar) = self.sidecar() {
                pod.init_containers.get_or_insert_default().push(sidecar);
            }
        }
        let annotations =
            merged(self.workload.annotations.clone(), merged(self.annotations(), topology));
        let metadata = ObjectMeta {
            labels: Some(self.with_stated_labels(labels)),
            annotations: (!annotations.is_empty()).then_some(annotations),
            ..Default::default()
        };
        PodTemplateSpec { metadata: Some(metadata), spec: Some(pod) }
    }

    /// A stated label replaces a generated one only if no selector needs that.
    fn with_stated_labels(&self, mut generated: StringMap) -> StringMap {
        let (design, stated) = (self.cluster.design, self.stated_labels());
        for (key, value) in &stated {
            if key.starts_with("app.kubernetes.io/")
                && !is_selected(design, self.declared, key, value)
            {
                generated.remove(key);
            }
        }
        merged(stated, generated)
    }

    /// With the extra `tuning`, the pods also keep the labels of their controller.
    fn stated_labels(&self) -> StringMap {
        let mut labels = self.workload.labels.clone();
        if !self.adds(Addition::WrittenDefaults) {
            let of_controller = self.workload.controller_labels();
            labels.retain(|key, _| !of_controller.contains_key(key.as_str()));
        }
        labels
    }

    fn labels(&self, component: Option<&str>) -> StringMap {
        let mut labels = string_map([
            ("app.kubernetes.io/name", self.in_bundle.name.as_str()),
            ("app.kubernetes.io/managed-by", "aic"),
        ]);
        labels.extend(component.map(|c| ("app.kubernetes.io/component".to_owned(), c.to_owned())));
        if !self.declared.roles().is_empty() {
            labels.insert(PART_OF.into(), self.declared.name.clone());
        }
        labels
    }

    fn annotations(&self) -> StringMap {
        let domain = &self.cluster.design.cluster.label_domain;
        let mut annotations = StringMap::new();
        if self.adds(Addition::WrittenDefaults) {
            annotations.insert(format!("{domain}/source"), self.workload.at.source.to_string());
        }

        // The autoscaler would otherwise evict a job to empty a node that is less than half used.
        const EVICTABLE: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";
        let is_job =
            !self.workload.is_served() && !self.workload.annotations.contains_key(EVICTABLE);
        if is_job && self.cluster.design.scales(self.pool) {
            annotations.insert(EVICTABLE.into(), "false".into());
        }

        annotations.extend(self.devices().annotations.clone());
        annotations
    }
}

fn required(term: PodAffinityTerm) -> PodAffinity {
    PodAffinity {
        required_during_scheduling_ignored_during_execution: Some(vec![term]),
        ..Default::default()
    }
}

pub fn preferred(term: PodAffinityTerm) -> PodAffinity {
    let term = WeightedPodAffinityTerm { weight: 100, pod_affinity_term: term };
    PodAffinity {
        preferred_during_scheduling_ignored_during_execution: Some(vec![term]),
        ..Default::default()
    }
}

fn merged(mut base: StringMap, more: StringMap) -> StringMap {
    base.extend(more);
    base
}

fn fs_group_context(group: i64) -> PodSecurityContext {
    PodSecurityContext {
        fs_group: Some(group),
        fs_group_change_policy: Some("OnRootMismatch".into()),
        ..Default::default()
    }
}
