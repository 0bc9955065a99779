"""Adds mock GPUs and a mock NVIDIA driver to a node's root directory."""

import functools
import re
import shutil
from pathlib import Path

from kit.runner import sh

VERSION = "580.0.0"
DRIVER = "/run/nvidia/driver"
LIBRARIES = f"{DRIVER}/usr/lib64"
MEMORY_SLICES = 12

# The operator's validator writes these variables for a driver container, and the entrypoints export them.
DRIVER_READY = {
    "IS_HOST_DRIVER": "false",
    "NVIDIA_DRIVER_ROOT": DRIVER,
    "DRIVER_ROOT_CTR_PATH": "/driver-root",
    "NVIDIA_DEV_ROOT": DRIVER,
    "DEV_ROOT_CTR_PATH": "/driver-root",
}

# NVML_GPU_INSTANCE_PROFILE_* of nvml.h, by suffix and compute slices.
PROFILE_IDS = {
    "": {1: 0, 2: 1, 3: 2, 4: 3, 7: 4},
    "+me": {1: 7, 2: 8},
    "+gfx": {1: 10, 2: 11, 4: 12},
    "-me": {1: 13, 2: 14},
    "+me.all": {1: 15, 2: 16},
}
ONE_SLICE_WITH_DOUBLE_MEMORY = 9

MPS_CONTROL = """#!/bin/sh
[ "$1" != -d ] || : >"$CUDA_MPS_PIPE_DIRECTORY/control"
[ -e "$CUDA_MPS_PIPE_DIRECTORY/control" ] && /bin/cat >/dev/null
"""


@functools.cache
def compile_nvml():
    library = "/var/tmp/nvml.so"
    source = Path(__file__).with_name("nvml.c")
    sh("gcc", "-shared", "-fPIC", "-Wl,-z,nodelete,-soname,libnvidia-ml.so.1", "-o", library, source)
    return library


def describe_profile(gpu, profile):
    """NVML gets no profile names. NVIDIA's programs calculate them from the ID and the memory."""
    sizes = [each.memory for each in gpu.profiles]
    number = PROFILE_IDS[re.sub(r"^.*gb", "", profile.name)][profile.compute]
    if number == 0 and profile.memory > min(sizes):
        number = ONE_SLICE_WITH_DOUBLE_MEMORY

    mebibytes = gpu.mebibytes * profile.memory // max(sizes)
    starts = sum(1 << start for start in profile.starts)
    return f"{number} {profile.compute} {profile.memory} {profile.max} {mebibytes} {starts}\n"


def add_pci_device(root, index, gpu):
    files = {
        "vendor": "0x10de",
        "device": f"0x{gpu.device_id}",
        "subsystem_vendor": "0x10de",
        "subsystem_device": "0x0000",
        "class": "0x030200",
        "numa_node": "0",
        "resource": "0x0 0x0 0x0",
        "config": "\0" * 256,
    }
    for name, text in files.items():
        root.write(f"/sys/bus/pci/devices/0000:{index:02x}:00.0/{name}", text)

    root.add_device(f"{DRIVER}/dev/nvidia{index}")


def add_mig_capabilities(root, count):
    instances = [f"gpu{gpu}/gi{instance}" for gpu in range(count) for instance in range(MEMORY_SLICES)]
    names = ["config", "monitor", *(f"{each}/{file}" for each in instances for file in ("access", "ci0/access"))]

    root.write("/proc/driver/nvidia-caps/mig-minors", "".join(f"{name} {minor}\n" for minor, name in enumerate(names)))
    for minor in range(len(names)):
        root.add_device(f"{DRIVER}/dev/nvidia-caps/nvidia-cap{minor}")


def add_driver(root):
    for name in ("libnvidia-ml", "libcuda"):
        shutil.copy(compile_nvml(), root.path(f"{LIBRARIES}/{name}.so.{VERSION}"))
    root.link(f"{LIBRARIES}/libnvidia-ml.so.1", f"{LIBRARIES}/libnvidia-ml.so.{VERSION}")

    root.add_device(f"{DRIVER}/dev/nvidiactl")
    root.write("/proc/modules", "nvidia 1 0 - Live 0x0\n")
    root.write("/mocks/nvidia-smi", "#!/bin/sh\n", 0o755)
    root.write("/mocks/nvidia-cuda-mps-control", MPS_CONTROL, 0o755)


def install(root, gpus):
    gpu = gpus[0]
    assert all(each == gpu for each in gpus), "the mock supports one GPU model per host"

    profiles = "".join(describe_profile(gpu, profile) for profile in gpu.profiles)
    root.write("/gpus/model", f"{gpu.product}\n{VERSION}\n{len(gpus)} {gpu.mebibytes} {gpu.capability}\n{profiles}")

    for index in range(len(gpus)):
        add_pci_device(root, index, gpu)
    add_mig_capabilities(root, len(gpus))
    add_driver(root)
