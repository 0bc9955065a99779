//! Builds the pods of workloads. Everything else reads these pods, and predicts none.

pub(crate) mod blocks;
pub(crate) mod claims;
pub(crate) mod controllers;
mod finish;
pub(crate) mod queues;
pub(crate) mod rails;
pub(crate) mod storage;
pub(crate) mod template;

pub(crate) use template::Template;

use crate::k8s::manifests::Manifest;
use crate::language::design::{Design, Workload};
use crate::plan::nodes::Nodes;
use crate::plan::objects::object::{Document, Namespaced, ObjectBuilder};
use crate::plan::topology::Topology;

/// What a pod is built from. The pods in `nodes` need not be placed yet.
#[derive(Clone, Copy)]
pub(crate) struct Cluster<'a> {
    pub design: &'a Design,
    pub topology: &'a Topology,
    pub nodes: &'a Nodes,
    pub manifests: &'a [Manifest],
}

impl<'a> Cluster<'a> {
    pub fn maker(self) -> ObjectBuilder<'a> {
        ObjectBuilder { design: self.design }
    }

    /// An object with the workload's name and namespace.
    pub fn workload_object(self, workload: &Workload, object: impl Namespaced) -> Document {
        self.maker().namespaced(&workload.at, &workload.namespace, &workload.name, object)
    }
}
