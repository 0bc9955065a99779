"""Compares a chart's ClusterPolicy with the design, and with the policy that `aic` writes for an existing cluster."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from project import Object, chart_options, expect

from kit.bundle import load, objects, planned_nodes
from kit.kubernetes import pod_specs, tolerates

DEFAULT_DRIVER = {"driver/enabled": True, "driver/version": "580.196.11"}
PLUGIN_CONFIG = {"devicePlugin/config/name": "device-plugin-config"}
MIG_CONFIG = PLUGIN_CONFIG | {"migManager/enabled": True, "migManager/config/name": "mig-parted-config"}

# The fields that follow from each design.
STATED: dict[str, Object] = {
    "template": DEFAULT_DRIVER | {"gdrcopy/enabled": True},
    "training": DEFAULT_DRIVER | {"gdrcopy/enabled": True},
    "server": DEFAULT_DRIVER | {"gdrcopy/enabled": False},
    "mig": DEFAULT_DRIVER | MIG_CONFIG,
    "mig-strategies": MIG_CONFIG,
    "time-slicing": PLUGIN_CONFIG,
    "two-drivers": {"driver/useNvidiaDriverCRD": True},
    "host-driver": {"driver/enabled": False, "toolkit/enabled": True},
    "k3s": {"toolkit/env/CONTAINERD_SOCKET": "/run/k3s/containerd/containerd.sock"},
    "talos": {"driver/enabled": False, "toolkit/enabled": False, "hostPaths/driverInstallDir": "/usr/local"},
    "kata": {"sandboxWorkloads/enabled": True, "sandboxWorkloads/mode": "kata", "ccManager/enabled": False},
    "dra": {"devicePlugin/enabled": False},
    "dra-and-plugin": {"devicePlugin/enabled": True},
    "mirror": {"driver/repository": "mirror.example.com/nvidia"},
    "grace-blackwell": {"driver/kernelModuleConfig/name": "kernel-module-params"},
}
# The strategies of the MIG pools in each design.
MIG_STRATEGIES = {"mig": {"single"}, "mig-strategies": {"single", "mixed"}}
# The fields that name a ConfigMap, which a pod of the operator mounts.
CONFIG_MAPS = ["devicePlugin/config/name", "migManager/config/name", "driver/kernelModuleConfig/name"]
# The operator deploys these operands only if `sandboxWorkloads` is enabled.
SANDBOX_OPERANDS = r"(vgpu\w+|vfioManager|ccManager|kata\w+|sandboxDevicePlugin)/"
# Each version of the chart has its own images. The driver's version is a setting of the design.
IMAGE_FIELDS = r"/(repository|image|imagePullPolicy)$|(?<!^driver)/version$"
# The fields in which the chart may differ from the policy for an existing cluster.
CHART_DEFAULTS = [
    # Other checks cover these fields.
    "daemonsets/tolerations",
    "mig/strategy",
    # These fields have no effect without `autoUpgrade`, or on nodes without virtual machines of KubeVirt.
    "driver/upgradePolicy/(?!autoUpgrade).*",
    "driver/licensingConfig/nlsEnabled",
    "(vgpuDeviceManager|sandboxDevicePlugin)/.*",
    # The CRD of 25.10 has this default, and the operator detects the runtime instead.
    "operator/defaultRuntime",
    # The design has no setting for these fields.
    "daemonsets/(labels/.*|rollingUpdate/.*|updateStrategy)",
    "dcgmExporter/(service/.*|serviceMonitor/scrapeTimeout)",
    "driver/startupProbe/.*",
    "hostPaths/(rootFS|kubeletRootDir)",
    "toolkit/installDir",
]


class Installation(NamedTuple):
    design: str
    spec: Object  # the stored ClusterPolicy, with the defaults of its CRD
    rendered: list[Object]  # the objects of the chart
    reference: list[Object]  # kubernetes/gpu of the design with `existing = [kubernetes]`


def leaves(value: Object, prefix: str = "") -> Iterator[tuple[str, object]]:
    for key, child in value.items():
        if key == "env":
            yield from ((f"{prefix}env/{entry['name']}", entry.get("value")) for entry in child)
        elif isinstance(child, dict):
            yield from leaves(child, f"{prefix}{key}/")
        else:
            yield prefix + key, child


def config_maps(manifests: list[Object]) -> dict[str, Object]:
    return {item["metadata"]["name"]: item["data"] for item in manifests if item["kind"] == "ConfigMap"}


def manifests_at(path: Path) -> list[Object]:
    return load(path.read_text()) if path.is_file() else objects(path)


def check_stated(it: Installation) -> None:
    fields = dict(leaves(it.spec))
    for field, value in STATED[it.design].items():
        expect(fields.get(field), value, f"{it.design}: {field}")

    # A cluster-wide strategy overrides that of each pool.
    for strategy in MIG_STRATEGIES.get(it.design, ()):
        expect(fields.get("mig/strategy", strategy), strategy, f"{it.design}: the strategy of the `{strategy}` pool")

    defaults = [item["metadata"]["name"] for item in it.rendered if item["kind"] == "NVIDIADriver"]
    expect(defaults, [], f"{it.design}: the chart's NVIDIADrivers")


def check_tolerations(it: Installation) -> None:
    workers = [item["spec"]["template"]["spec"] for item in it.rendered if item["kind"] == "DaemonSet"]
    for host in planned_nodes():
        for subject, spec in [("the operands", it.spec["daemonsets"]), *(("NFD's worker", pod) for pod in workers)]:
            expect(tolerates(spec["tolerations"], host["taints"]), True, f"{it.design}: {subject} on {host['name']}")


def check_config_maps(it: Installation) -> None:
    """`helm install --wait` can wait for the ClusterPolicy, so its ConfigMaps must not come later."""
    commands = Path("build/apply.sh").read_text()
    if "--wait" in chart_options("gpu-operator"):
        commands = commands.partition("\nchart gpu-operator ")[0]

    earlier = re.findall(r"^apply (\S+)", commands, re.MULTILINE)
    present = config_maps([*it.rendered, *(item for path in earlier for item in manifests_at(Path("build", path)))])

    fields, wanted = dict(leaves(it.spec)), config_maps(it.reference)
    for name in filter(None, map(fields.get, CONFIG_MAPS)):
        if name != "default-mig-parted-config":
            expect(present.get(name), wanted.get(name, "no reference to it"), f"{it.design}: the ConfigMap {name}")


def check_mirror(it: Installation) -> None:
    """Every image of an enabled operand and of the chart's pods must come from the mirror."""
    fields = active_fields(it.spec)
    sources = {field: value for field, value in fields.items() if field.endswith("/repository")}
    for pod in pod_specs(it.rendered):
        sources |= {container["name"]: container["image"] for container in pod["containers"]}

    outside = {name: source for name, source in sources.items() if not source.startswith("mirror.example.com/")}
    expect(outside, {}, f"{it.design}: the images outside the mirror")


def active_fields(spec: Object) -> Object:
    """Omits the settings of each part that is switched off."""
    fields = dict(leaves(spec))
    if not fields.get("sandboxWorkloads/enabled"):
        fields = {field: value for field, value in fields.items() if not re.match(SANDBOX_OPERANDS, field)}

    off = tuple(field.removesuffix("enabled") for field, on in fields.items() if field.endswith("/enabled") and not on)
    return {field: value for field, value in fields.items() if not field.startswith(off)}


def unused_fields(it: Installation, reference: Object) -> Iterator[str]:
    """The fields that have no effect in this design, or whose difference is accepted for it."""
    if reference["driver"].get("useNvidiaDriverCRD"):
        yield "driver/(version|kernelModuleType)"
    if "devicePlugin/config/name" not in STATED[it.design]:
        yield "devicePlugin/config/.*"
    if "hostPaths" not in reference:
        yield "hostPaths/driverInstallDir"
    if not reference["dcgmExporter"]["serviceMonitor"]["enabled"]:
        yield "dcgmExporter/serviceMonitor/.*"


def check_reference(it: Installation) -> None:
    (reference,) = (item["spec"] for item in it.reference if item["kind"] == "ClusterPolicy")
    actual, wanted = active_fields(it.spec), active_fields(reference)
    ignored = [*CHART_DEFAULTS, *unused_fields(it, reference)]

    for field in sorted(actual.keys() | wanted.keys()):
        # An empty value means the same as a missing field.
        values = actual.get(field) or None, wanted.get(field) or None
        if not re.search(IMAGE_FIELDS, field) and not any(re.fullmatch(pattern, field) for pattern in ignored):
            expect(*values, f"{it.design}: {field}, compared with an existing cluster")


def check(it: Installation) -> None:
    check_stated(it)
    check_tolerations(it)
    check_config_maps(it)
    check_reference(it)
    if it.design == "mirror":
        check_mirror(it)
