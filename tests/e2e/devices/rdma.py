"""Checks in a QEMU guest that a pod on the first rail of a bundle sees an RDMA device.

The guest has no KVM and no network. It loads ib_core with the bundle's options, runs the rail's real
CNI plugins for a pod network namespace, and runs the real `ibv_devices` in that namespace.

Requirements: the Debian packages mmdebstrap, debian-archive-keyring and cpio. Before the tests, run
`rdma_image.sh "$AIC_RDMA"` and export AIC_RDMA, an absolute path in the build directory. That script
unpacks QEMU, the kernel and the guest's programs there, and installs nothing.

Substitutes:
- The host's OS is the kernel of Debian 13. Talos module parameters become modprobe options.
- The NIC is a dummy interface with Soft-RoCE. Soft-RoCE deletes its device when the port moves to
  another namespace, so with `host-device` the RDMA device is on a second port that stays on the host.
- The test converts HostDeviceNetwork and MacvlanNetwork objects, instead of the Network Operator.
- A script calls Debian's CNI plugins, instead of Multus. It selects the port by name, not by PCI address.
- The `static` IPAM plugin replaces nv-ipam.
- No device plugin runs, and the pod has the host's /dev/infiniband.

RDMA traffic, GIDs, SR-IOV and InfiniBand are not tested.
"""

import json
import os
import shutil
from functools import partial
from pathlib import Path

from kit.bundle import build, load, objects
from kit.runner import sh

POD_ADDRESS = "192.0.2.2/24"
RAIL = "rail0"


def module_options(pool):
    """Returns the pool's kernel module options in the format of modprobe.d."""
    host = Path("build/hosts", pool)
    if (host / "modprobe.conf").exists():
        return (host / "modprobe.conf").read_text()

    modules = load((host / "patch.yaml").read_text())[0]["machine"]["kernel"]["modules"]
    return "".join(
        f"options {module['name']} {parameter}\n" for module in modules for parameter in module.get("parameters", [])
    )


def cni_chain():
    """Returns the configuration of each CNI plugin of the rail."""
    network = objects("build/kubernetes/network")
    specs = {item["kind"]: item["spec"] for item in network if item["metadata"]["name"] == RAIL}

    if "HostDeviceNetwork" in specs:
        return [{"type": "host-device"}]

    if spec := specs.get("MacvlanNetwork"):
        return [{"type": "macvlan", "master": spec["master"], "mode": spec["mode"], "mtu": spec["mtu"]}]

    config = json.loads(specs["NetworkAttachmentDefinition"]["config"])
    return config.get("plugins", [config])


def write_guest_files(root, options, chain):
    """Writes rdma_guest.sh and its input."""
    first = chain[0]
    first["ipam"] = {"type": "static", "addresses": [{"address": POD_ADDRESS}]}
    if first["type"] == "host-device":
        first["device"] = "port0"
        ports = {"ports": ["port0", "port1"], "rdma_port": "port1"}
    else:
        ports = {"ports": [first["master"]], "rdma_port": first["master"]}
    plugins = [{"cniVersion": "0.3.1", "name": RAIL, **plugin} for plugin in chain]

    (root / "etc/modprobe.d").mkdir(parents=True)
    (root / "etc/modprobe.d/90-aic.conf").write_text(options)
    (root / "lab.json").write_text(json.dumps({**ports, "plugins": plugins}))
    shutil.copy(Path(__file__).with_name("rdma_guest.sh"), root / "init")


def boot(options, chain):
    """Runs the guest until it powers off, and returns its report."""
    work = Path(os.environ["AIC_RDMA"])
    write_guest_files(Path("guest"), options, chain)

    # The kernel unpacks concatenated archives in order.
    sh("cpio", "--create", "--format=newc", "--file=../test.cpio", stdin=sh("find", ".", cwd="guest"), cwd="guest")
    Path("initramfs").write_bytes((work / "base.cpio").read_bytes() + Path("test.cpio").read_bytes())

    usr = work / "debian/usr"
    libraries = usr / "lib/x86_64-linux-gnu"
    console = sh(
        *(libraries / "ld-linux-x86-64.so.2", "--library-path", libraries, usr / "bin/qemu-system-x86_64"),
        *("-L", usr / "share/qemu", "-L", usr / "share/seabios"),
        *("-accel", "tcg", "-m", "512M", "-nodefaults", "-nic", "none", "-display", "none", "-no-reboot"),
        *("-serial", "stdio", "-serial", "file:report.json", "-kernel", work / "vmlinuz", "-initrd", "initramfs"),
        *("-append", "console=ttyS0 quiet panic=-1 mitigations=off nowatchdog no_timer_check"),
        stdin="",
    )

    report = Path("report.json").read_text()
    assert report, f"the guest wrote no report:\n{console}"
    return json.loads(report)


def attach_pod(options):
    """Returns the guest's report, after checking the results that every namespace mode must have."""
    report = boot(options, cni_chain())
    assert report["host_devices"] == ["rxe0"], f"the host has no RDMA device: {report}"
    assert POD_ADDRESS in report["pod_interface"], f"the pod has no rail address: {report}"
    return report


def pod_sees_device(example, pool):
    build(example)
    report = attach_pod(module_options(pool))
    assert report["pod_devices"] == ["rxe0"], f"the pod sees no RDMA device: {report}"


def exclusive_mode_hides_device():
    """Shared mode is the kernel's default, so this control shows that the guest applies the options."""
    build("amd")
    report = attach_pod("options ib_core netns_mode=0\n")
    assert not report["pod_devices"], f"the pod sees an RDMA device in exclusive mode: {report}"


TESTS = {
    "rdma-amd": partial(pod_sees_device, "amd", "training"),
    "rdma-talos": partial(pod_sees_device, "talos", "training"),
    "rdma-sparks": partial(pod_sees_device, "sparks", "gpus"),
    "rdma-exclusive-control": exclusive_mode_hides_device,
}
