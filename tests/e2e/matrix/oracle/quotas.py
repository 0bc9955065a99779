"""Invariants for queues and their quotas."""

from values import dig, mappings

from kit.kubernetes import quantity
from oracle.bundles import Bundle
from oracle.nodes import Node
from oracle.pods import Pod, is_gpu
from oracle.violations import Violation, Violations

SCHEDULER_NAMES = {"kai": "kai-scheduler", "volcano": "volcano"}


def check(bundle: Bundle, node: Node, pod: Pod) -> Violations:
    if bundle.cell.queue == "no":
        return

    if bundle.cell.scheduler == "kueue":
        yield from check_kueue(bundle, node, pod)
    else:
        yield from check_gpu_limit(bundle, pod)
        yield from check_scheduler(bundle, pod)


def check_kueue(bundle: Bundle, node: Node, pod: Pod) -> Violations:
    """Source: Kueue, concepts/cluster_queue.md."""
    entries = mappings(bundle.all("ClusterQueue"))
    quotas = {entry["name"]: entry["nominalQuota"] for entry in entries if "nominalQuota" in entry}
    for name, amount in pod.requests.items():
        # The requests are floats, and the float 0.1 exceeds the exact 100m.
        if float(quantity(quotas.get(name, 0))) < amount * bundle.job.nodes:
            yield Violation(f"the ClusterQueue does not cover {name}", "quota|queue")

    for flavor in bundle.all("ResourceFlavor"):
        if not flavor["spec"].get("nodeLabels", {}).items() <= node.labels.items():
            yield Violation("the ResourceFlavor selects a label that nothing sets or requires", "label")


def check_gpu_limit(bundle: Bundle, pod: Pod) -> Violations:
    """Sources: kubernetes.io, "Resource Quotas"; KAI Scheduler, pkg/scheduler/api/resource_info."""
    limited = set(dig(bundle.named("Queue", "team"), "spec", "capability", default={}))
    for quota in bundle.all("ResourceQuota"):
        limited.update(name.removeprefix("requests.") for name in quota["spec"]["hard"])
    if bundle.cell.scheduler == "kai":
        limited.update(name for name in pod.requests if name in ("nvidia.com/gpu", "amd.com/gpu") or "/mig-" in name)

    if any(is_gpu(name) and name not in limited for name in pod.requests):
        yield Violation("the queue's quota does not limit the pod's GPUs", "quota|queue")


def check_scheduler(bundle: Bundle, pod: Pod) -> Violations:
    scheduler = bundle.cell.scheduler
    if scheduler == "kube":
        return

    in_pod = pod.spec.get("schedulerName") == SCHEDULER_NAMES[scheduler]
    in_job = any(dig(item, "spec", "schedulerName") == scheduler for item in bundle.workload)
    if not in_pod and not in_job:
        yield Violation("the pod bypasses the queue's scheduler", "scheduler|queue")
