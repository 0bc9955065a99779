//! Generates `runtime/`, with a RuntimeClass for each pool that needs a non-default handler. The
//! RuntimeClass also sets the pool's node selector and tolerations.

use k8s_openapi::api::node::v1::{Overhead, RuntimeClass, Scheduling};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use super::super::super::kinds::non_empty;
use super::super::super::object::Document;
use super::super::Input;
use crate::language::design::{Addition, Design, Pool, PoolId, Runtime, WorkloadWord};
use crate::plan::nodes::resources::format_bytes;
use crate::plan::nodes::sandbox;

pub use crate::plan::nodes::runtime::class;

/// The RuntimeClasses of all pools.
pub(super) fn classes(input: &Input) -> Vec<Document> {
    let pools = input.design().pools.with_ids().filter(|(id, _)| !is_unused(input.design(), *id));
    pools.filter_map(|(id, pool)| runtime_class(input, id, pool)).collect()
}

/// Whether the `pod` blocks replace the class in every pod of a pool, and no other pod is expected.
fn is_unused(design: &Design, pool: PoolId) -> bool {
    if design.adds(Addition::AcceptanceTests) || !design.queues.is_empty() {
        return false;
    }

    let mut parts = Vec::new();
    for workload in design.workloads.iter().filter(|workload| workload.sound) {
        // The pods of a manifest can name the class of any pool.
        if workload.word() == WorkloadWord::Manifest {
            return false;
        }
        if design.pool_of(workload) == Some(pool) {
            parts.extend(workload.parts());
        }
    }
    !parts.is_empty() && parts.iter().all(|part| part.pod_field("runtimeClassName").is_some())
}

fn runtime_class(input: &Input, id: PoolId, pool: &Pool) -> Option<Document> {
    let (name, handler) = class(input.design(), pool)?;
    let object = RuntimeClass {
        handler,
        overhead: overhead(input.design(), pool),
        scheduling: Some(scheduling(input, id, pool)),
        ..Default::default()
    };
    let document = input.maker.cluster((&pool.at, source_field(pool)), &name, object).because(
        "/scheduling",
        "Pods that use this RuntimeClass run only in this pool. They do not need to set a node \
        selector or tolerations.",
    );
    Some(explain_handler(document, pool))
}

/// The pool field that requires the RuntimeClass.
fn source_field(pool: &Pool) -> &'static str {
    if pool.runtime == Runtime::Default { "gpu" } else { "runtime" }
}

/// The resource overhead of a pod that runs in a virtual machine.
fn overhead(design: &Design, pool: &Pool) -> Option<Overhead> {
    let shim = sandbox::shim(design, pool)?;
    let amounts = [
        ("cpu".to_owned(), Quantity(shim.cpu.into())),
        ("memory".to_owned(), Quantity(format_bytes(shim.memory << 20))),
    ];
    Some(Overhead { pod_fixed: Some(amounts.into()) })
}

fn scheduling(input: &Input, id: PoolId, pool: &Pool) -> Scheduling {
    Scheduling {
        node_selector: Some(crate::plan::nodes::runtime::selector_of_pods(input.design(), pool)),
        tolerations: non_empty(input.tolerations(id)),
    }
}

/// Adds comments for sandboxed runtimes.
fn explain_handler(class: Document, pool: &Pool) -> Document {
    match pool.runtime {
        Runtime::Default => class,
        Runtime::Kata => explain_overhead(class),
        Runtime::Confidential => {
            explain_overhead(class).because("/handler", confidential_comment(pool))
        }
        Runtime::Gvisor => class.because("/handler", "This handler requires runsc on the hosts."),
    }
}

fn confidential_comment(pool: &Pool) -> &'static str {
    if pool.gpu.is_some() {
        "The host and its administrators cannot read the pod's memory or GPU memory."
    } else {
        "The host and its administrators cannot read the pod's memory."
    }
}

fn explain_overhead(class: Document) -> Document {
    class.because(
        "/overhead",
        "Resources for the pod's virtual machine. They count toward scheduling and quotas.",
    )
}
