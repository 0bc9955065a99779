"""Checks the space and the time for metrics, checkpoints and model weights."""

from collections.abc import Iterator

from kit.kubernetes import quantity
from oracle.bundle import Bundle, get, seconds

# Selene saved checkpoints at 40% of its peak rate (arXiv 2104.04473).
CHECKPOINT_EFFICIENCY = 0.4
# One public installation has 57,114 series, at up to 2 bytes per sample (pipe-cd/pipecd, pull request 2314).
# The oracle assumes at least that many series, and one scrape every 30 seconds.
METRIC_BYTES_PER_SECOND = 57_114 * 2 / 30


def retains_metrics(bundle: Bundle, _cluster: str, days: int) -> Iterator[str]:
    spec = get(bundle.values, "kube-prometheus-stack", "prometheus", "prometheusSpec", default={})
    duration = days * 86400
    if seconds(spec.get("retention", "0")) != duration:
        yield "no Prometheus gets the retention"
        return

    claim = get(spec, "storageSpec", "volumeClaimTemplate", "spec")
    if not claim:
        yield "the metrics end with their pod"

    limits = {
        # Prometheus reads GB as GiB.
        "retentionSize": spec.get("retentionSize", "").replace("iB", "B").replace("B", "i"),
        "the claim": get(claim, "resources", "requests", "storage"),
    }
    for name, size in limits.items():
        if size and quantity(size) < duration * METRIC_BYTES_PER_SECOND:
            yield f"{name} has only {size}"


def saves_checkpoint(bundle: Bundle, workload: str, claim: str, write_time: int) -> Iterator[str]:
    pod = bundle.pod(workload)
    volume = pod.writable_volume(pod.variables["AIC_CHECKPOINT_DIR"])

    if get(volume, "persistentVolumeClaim", "claimName") != claim:
        yield "the checkpoint directory is not on the volume"
    if not bundle.named("PersistentVolumeClaim", claim, pod.namespace):
        yield "the namespace lacks the claim"
    if pod.grace < write_time / CHECKPOINT_EFFICIENCY:
        yield f"the grace period is {pod.grace} s for a write of {write_time} s at the peak rate"


def keeps_weights(bundle: Bundle, workload: str, size: float) -> Iterator[str]:
    pod = bundle.pod(workload)
    home = pod.variables.get("HF_HOME", f"{pod.variables.get('HOME', '/root')}/.cache/huggingface")
    volume = pod.writable_volume(pod.option("--download-dir") or pod.variables.get("HF_HUB_CACHE", f"{home}/hub"))
    if not volume:
        yield "the weights are on no volume"

    if quantity(get(volume, "emptyDir", "sizeLimit", default=size)) < size:
        yield "the emptyDir is smaller than the weights"

    request = get(pod.container, "resources", "requests", "ephemeral-storage", default=0)
    if "persistentVolumeClaim" not in volume and quantity(request) < size:
        yield "the pod requests no disk space for the weights"
