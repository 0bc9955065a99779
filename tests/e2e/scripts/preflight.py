"""Calls the preflight checks of a bundle with mock commands and a mock /sys."""

import importlib
import json
import math
import os
import shutil
import sys
from pathlib import Path
from types import ModuleType, SimpleNamespace

from kit.bundle import edit, install_plan
from kit.files import write
from kit.runner import aic, sh

GB, MIB = 10**9, 2**20
EXTENT = 4 * MIB
DRIVER = {"module": "nvidia", "version": "580", "from_host": False}
SRIOV = """use std
cluster lab { kubernetes = "1.36", host_gpu_driver = true }
system box : server_2u { gpu[2] : l40s, nic rail : connectx_7 { interfaces = ["ibp24s0"] } }
host head : server_1u
host node[2] : box
fabric lan : ethernet { attach = all, existing = true }
fabric ib : infiniband { attach = node.rail, existing = true }
network lan { cidr = 10.10.0.0/24, gateway = 10.10.0.1 }
network rail { fabric = ib, rail = 0, cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node, rdma : sriov { vfs = 8 } }
"""
ROCE = (
    SRIOV.replace("ib : infiniband {", "ib : roce { mtu = 9000, congestion { pfc_priority = 3 },")
    .replace("ibp24s0", "enp24s0")
    .replace("sriov { vfs = 8 }", "shared")
)


def load_checks():
    shutil.copy(Path(__file__).with_name("grow-volume.aic"), "cluster.aic")
    aic("build", "cluster.aic", "-o", "build")

    sys.modules["ansible.module_utils.basic"] = SimpleNamespace(AnsibleModule=None)
    sys.path.append("build/ansible/module_utils")
    checks = importlib.import_module("aic_state")
    checks.SYS = Path("sys")
    checks.output = lambda outputs, *command: outputs.get(" ".join(command), "")
    return checks


def size_of(volume):
    return shutil.disk_usage(volume).total


def kinds(problems):
    return [(name, "error" if is_error else "warning") for name, is_error, _ in problems]


class VolumeGroup:
    """Each logical volume has 100 GiB, like the root volume of Ubuntu Server."""

    def __init__(self, spare, volumes=("root",)):
        self.spare, self.volumes = spare, volumes
        self.checks = load_checks()
        self.checks.output = self.output
        for volume in volumes:
            sh("mount", "--mkdir", "-t", "tmpfs", "-o", "size=100G", volume, volume)

    def output(self, _module, program, *arguments):
        if program == "lvs":
            return f"vg {self.spare} linear"

        volume = arguments[-1] if arguments[-1] in self.volumes else "root"
        return json.dumps({"filesystems": [{"target": volume, "source": volume, "fstype": "ext4"}]})

    def extend(self, needs, joined):
        """Applies the planned extensions as lvextend would, and returns the kinds of the problems."""
        extensions, problems = self.checks.check_space(None, needs, joined)
        for volume, mebibytes in extensions.items():
            added = math.ceil(mebibytes * MIB / EXTENT) * EXTENT
            self.spare -= added
            assert self.spare >= 0, "the volume group is too small for the extensions"
            sh("mount", "-o", f"remount,size={size_of(volume) + added}", Path(volume).resolve())
        return kinds(problems)


def planned_needs():
    return install_plan()["site"]["space"]


def growth():
    group = VolumeGroup(spare=1800 * GB)
    assert group.extend(planned_needs(), joined=True) == [("space", "warning")]

    reserve = max(need["reserved_percent"] for need in planned_needs()) / 100
    assert size_of("root") * (1 - reserve) >= 1000 * GB
    assert group.extend(planned_needs(), joined=True) == [], "the second run extends the volume again"


def small_group():
    group = VolumeGroup(spare=200 * GB)
    assert group.extend(planned_needs(), joined=False) == [("space", "error")]
    assert group.spare == 200 * GB

    assert group.extend(planned_needs(), joined=True) == [("space", "warning"), ("capacity", "warning")]
    assert group.extend(planned_needs(), joined=True) == [("capacity", "warning")]


def shared_group():
    group = VolumeGroup(spare=500 * GB, volumes=("first", "second"))
    need = {"what": "volumes", "remedy": "", "reserved_percent": 10, "bytes": 150 * GB, "capacity": 1000 * GB}

    problems = group.extend([need | {"path": volume} for volume in group.volumes], joined=False)
    assert ("space", "error") not in problems, "the capacity of one volume takes the required space of another"
    assert all(size_of(volume) * 0.9 >= need["bytes"] for volume in group.volumes)


def fabric_manager():
    check = load_checks().check_gpu_driver
    write("sys/module/nvidia/version", "580.1")
    driver = DRIVER | {"from_host": True}
    assert not kinds(check({}, driver, joined=False))

    driver["needs_fabric_manager"] = True
    assert kinds(check({}, driver, joined=False)) == [("driver", "error")]
    assert kinds(check({}, driver, joined=True)) == [("driver", "warning")]
    assert not kinds(check({"systemctl is-active nvidia-fabricmanager": "active"}, driver, joined=False))


def driver_options():
    """Source of the format: NVIDIA/open-gpu-kernel-modules, nv_procfs_read_params."""
    check = load_checks().check_gpu_driver
    write("sys/module/nvidia/version", "580.1")
    options = ["NVreg_GrdmaPciTopoCheckOverride=1", "NVreg_CoherentGPUMemoryMode=driver"]
    driver = DRIVER | {"from_host": True, "options": options}
    sh("mount", "-t", "tmpfs", "driver", "/proc/driver")

    for override, mode, missing in [(1, "driver", []), (1, "", options[1:]), (0, "numa", options)]:
        write("/proc/driver/nvidia/params", f'GrdmaPciTopoCheckOverride: {override}\nCoherentGPUMemoryMode: "{mode}"\n')
        problems = list(check({}, driver, joined=False))
        assert kinds(problems) == [("driver", "warning")] * len(missing), problems
        assert all(option in message for option, (_, _, message) in zip(missing, problems, strict=True)), problems


def monitor():
    checks = load_checks()
    driver = DRIVER | {"systems": [checks.image_suffix()]}
    # The check must not find the nvidia-smi of this machine.
    os.environ["PATH"] = ""

    for card, vendor, status in [("card0", "0x1a03", "connected"), ("card1", "0x10de", "disconnected")]:
        write(f"sys/class/drm/{card}/device/vendor", vendor)
        write(f"sys/class/drm/{card}/{card}-DP-1/status", status)
    assert not kinds(checks.check_gpu_driver({}, driver, joined=False))

    write("sys/class/drm/card1/card1-DP-2/status", "connected")
    assert kinds(checks.check_gpu_driver({}, driver, joined=False)) == [("driver", "warning")]
    assert not kinds(checks.check_gpu_driver({}, driver, joined=True))


def containerd():
    check = load_checks().check_containerd
    assert not kinds(check({}))

    for version, is_refused in {"v1.7.27": True, "1.6.20~ds1": True, "v2.1.4": False, "2.1.1": False}.items():
        outputs = {"containerd --version": f"containerd github.com/containerd/containerd {version} 05044ec"}
        assert bool(kinds(check(outputs))) == is_refused, version


def load_module(design):
    """Returns the preflight module of a design's bundle, and the hardware of its pool `gpus`."""
    Path("cluster.aic").write_text(design)
    aic("build")

    sys.modules["ansible"] = SimpleNamespace()
    sys.modules["ansible.module_utils"] = package = ModuleType("ansible.module_utils")
    package.__path__ = ["build/ansible/module_utils"]
    sys.modules["ansible.module_utils.basic"] = SimpleNamespace(AnsibleModule=None)
    importlib.import_module("ansible.module_utils.aic_state").SYS = Path("sys")

    sys.path.append("build/ansible/library")
    return importlib.import_module("aic_preflight"), planned_hardware()


def planned_hardware():
    return install_plan()["hardware"]["gpus"]["box"]


def rebuild(old, new):
    edit(old, new)
    aic("build")
    return planned_hardware()


def smt():
    module, hardware = load_module(SRIOV)

    def check(hardware, cores, threads_per_core=1):
        write("sys/devices/system/cpu/online", f"0-{cores * threads_per_core - 1}")
        for cpu in range(cores * threads_per_core):
            siblings = ",".join(str(cpu % cores + thread * cores) for thread in range(threads_per_core))
            write(f"sys/devices/system/cpu/cpu{cpu}/topology/thread_siblings_list", siblings)
        return kinds(module.check_cpus(hardware))

    assert check(hardware, 48, threads_per_core=2) == []
    assert check(hardware, 48) == [("cpus", "warning")]
    assert check(hardware, 24, threads_per_core=2) == [("cpus", "error")]

    workload = 'workload big : service { image = "registry.example.com/big:1", pool = gpus, cpu = 8, memory = 1GiB }'
    assert check(rebuild("pool gpus", f"{workload}\npool gpus"), 48) == [("cpus", "warning")]
    assert check(rebuild("cpu = 8", "cpu = 60"), 48) == [("cpus", "error")]

    edit("cpu = 60", "cpu = 8")
    assert ("cpus", "error") in check(rebuild("hosts = node,", "hosts = node, cpu { manager = static },"), 48)


def programs():
    module, hardware = load_module(ROCE)
    sh("mount", "-t", "tmpfs", "programs", "/usr/local/sbin")

    def check(joined, packages=()):
        return list(module.aic_state.check_prerequisites(hardware | {"packages": packages}, joined))

    ((_, is_error, message),) = check(joined=False)
    assert is_error and "lacks mlnx_qos and cma_roce_tos" in message and "mlnx-tools" in message, message
    assert kinds(check(joined=True)) == [("programs", "warning")]
    assert not check(joined=False, packages=["mlnx-tools"]), "the playbook installs the programs"

    # The boot unit finds the programs, even if the PATH of sudo omits their directory.
    os.environ["PATH"] = ""
    Path("/usr/local/sbin/mlnx_qos").symlink_to("/bin/true")
    ((_, _, message),) = check(joined=False)
    assert "lacks cma_roce_tos," in message, message

    Path("/usr/local/sbin/cma_roce_tos").symlink_to("/bin/true")
    assert not check(joined=False)


def amdgpu():
    module, hardware = load_module(ROCE.replace("l40s", "mi300x"))
    module.aic_state.output = lambda *_: ""
    with_rdma, without_rdma = hardware["gpu_driver"], rebuild(", rdma : shared", "")["gpu_driver"]

    def check(driver, joined=False):
        return kinds(module.aic_state.check_gpu_driver(None, driver, joined))

    assert check(without_rdma) == [("driver", "error")]

    # The kernel is too old for the GPU.
    write("sys/module/amdgpu/drivers/pci:amdgpu/bind", "")
    Path("sys/class/kfd").mkdir(parents=True)
    assert check(without_rdma) == [("driver", "error")]
    assert check(without_rdma, joined=True) == [("driver", "warning")]

    Path("sys/module/amdgpu/drivers/pci:amdgpu/0000:19:00.0").mkdir()
    assert check(without_rdma) == []
    assert check(with_rdma) == [("driver", "warning")]

    write("sys/module/amdgpu/version", "6.14.14")
    assert check(with_rdma) == []

    Path("sys/class/kfd").rmdir()
    assert check(with_rdma) == [("driver", "error")]


def firmware():
    """A fresh host has the stock name ibp24s0, whether or not the design declares it."""
    module, hardware = load_module(SRIOV)
    link = {"ifname": "ibp24s0", "link_type": "infiniband", "flags": [], "permaddr": "00:" * 19 + "01"}

    def check(hardware, links, mac=None):
        (rail,) = hardware["rails"]
        port = {"name": rail["interface"], "mac": mac, "bond": "", "addresses": [], "infiniband": True}
        parameters = {"expected": hardware, "ports": [port | {"pci_address": None}], "manage_network": True}
        problems = module.check_ports(SimpleNamespace(params=parameters), links, {"joined": False})
        return [problem for problem in problems if problem[0] == "firmware"]

    assert kinds(check(hardware, [])) == [("firmware", "warning")]

    device = Path("sys/bus/pci/devices/0000:18:00.0").resolve()
    write(device / "vendor", "0x15b3")
    write("sys/class/net/ibp24s0/mtu", "4092")
    Path("sys/class/net/ibp24s0/device").symlink_to(device)
    assert kinds(check(hardware, [link])) == [("firmware", "error")]

    # The MAC address of the planned port rail0 is either deduced or listed.
    renamed = rebuild(' { interfaces = ["ibp24s0"] }', "")
    assert renamed["rails"][0]["interface"] != link["ifname"]
    for mac in ("", link["permaddr"]):
        ((_, is_error, message),) = check(renamed, [link], mac)
        assert is_error and "allows 0 virtual functions, but the pool needs 8" in message, message

    write(device / "sriov_totalvfs", "4")
    ((_, is_error, message),) = check(hardware, [link])
    assert is_error and "`mstconfig -d 0000:18:00.0 -y set SRIOV_EN=True NUM_OF_VFS=8`" in message, message
    assert not check(rebuild("vfs = 8", "vfs = 8, write_firmware = true"), [link], "")

    write(device / "sriov_totalvfs", "16")
    assert not check(hardware, [link])
    assert not check(renamed, [link], "")


def changed_mac():
    module, _ = load_module(SRIOV)
    old, other, new = (f"52:54:00:00:00:0{number}" for number in range(3))

    def planned(name, mac, bond=""):
        return {"name": name, "mac": mac, "bond": bond, "addresses": [], "infiniband": False, "pci_address": None}

    def check(plan, macs, rails=(), joined=True):
        real = [module.aic_ports.Port(name, mac, "", False, True) for name, mac in macs.items()]
        rails = [{"interface": name, "pci_address": None, "infiniband": False} for name in rails]
        return module.aic_nics.match_ports(plan, rails, real, joined)[1]

    for joined in (False, True):
        ((_, is_error, message),) = check([planned("lan0", old)], {"eno1": new}, joined=joined)
        assert is_error and all(text in message for text in (old, new, "hosts/nics.csv")), message

    bond = [planned("lan0", old, "bond0"), planned("lan1", other, "bond0")]
    assert kinds(check(bond, {"eno1": new, "lan1": other})) == [("nics", "warning")]
    assert kinds(check(bond, {"eno1": new})) == [("nics", "error")] * 2

    # A pod can hold a rail's port, unless the host shows that port with another address.
    rail = [planned("rail0", old)]
    assert kinds(check(rail, {}, rails=["rail0"])) == [("nics", "warning")]
    assert kinds(check(rail, {"rail0": new}, rails=["rail0"])) == [("nics", "error")]


TESTS = {
    "preflight-changed-mac": changed_mac,
    "preflight-growth": growth,
    "preflight-small-group": small_group,
    "preflight-shared-group": shared_group,
    "preflight-fabric-manager": fabric_manager,
    "preflight-driver-options": driver_options,
    "preflight-monitor": monitor,
    "preflight-containerd": containerd,
    "preflight-smt": smt,
    "preflight-programs": programs,
    "preflight-amdgpu": amdgpu,
    "preflight-firmware": firmware,
}
