//! Wraps a pod template in the object that starts its pods. Patches address the pods through it.

mod batch;
pub(crate) mod serving;
pub(super) mod training;

use super::{Template, blocks, queues};
use crate::language::design::{Controller, WorkloadKind};
use crate::plan::objects::object::Document;

impl Template<'_> {
    /// The controller with its `pod` blocks. A TrainJob follows the runtime that has its pods.
    pub fn controller(&self) -> Vec<Document> {
        let mut documents = self.controller_without_blocks();
        for document in &mut documents {
            blocks::merge(self, self.workload, document);
        }
        documents
    }

    pub fn controller_without_blocks(&self) -> Vec<Document> {
        match self.workload.kind {
            WorkloadKind::Training(ref job) => training::lower(self, job.form),
            WorkloadKind::Batch { completions, parallelism, at_least, deadline } => {
                vec![batch::job(self, completions, parallelism, at_least, deadline)]
            }
            WorkloadKind::Inference(_) | WorkloadKind::Service(_) => {
                let server = match self.shape.controller {
                    Controller::StatefulSet => serving::stateful_set(self),
                    Controller::LeaderWorkerSet => serving::leader_worker_set(self),
                    _ => serving::deployment(self),
                };
                vec![queues::with_queue_labels(self.cluster, self.workload, server)]
            }
            WorkloadKind::Manifest { .. } => Vec::new(),
        }
    }

    /// The controller's file, unless the workload is a template for the users.
    pub fn path(&self) -> String {
        let kind = match (&self.workload.kind, self.shape.controller) {
            (WorkloadKind::Training(job), _) => job.form.as_str(),
            (WorkloadKind::Batch { .. }, _) => "job",
            (_, Controller::StatefulSet) => "statefulset",
            (_, Controller::LeaderWorkerSet) => "leaderworkerset",
            _ => "deployment",
        };

        // The roles of a workload share its directory, so their files have their own names.
        let (name, declared) = (&self.in_bundle.name, &self.declared.name);
        let file = if name == declared { kind } else { name };
        format!("kubernetes/workloads/{declared}/{file}.yaml")
    }

    /// The file of a job that only its users submit.
    pub fn path_for_users(&self) -> String {
        let queue = self.workload.queue.map(|queue| &self.cluster.design.queues[queue].name);
        let directory = queue.unwrap_or(&self.workload.namespace);
        format!("users/{directory}/{}.yaml", self.in_bundle.name)
    }
}
