"""Run a real kubelet on invented hardware, and ask whether it admits pods and pins their CPUs.

The kubelet runs as `nobody` in its own user, mount, network, PID and IPC namespaces. It has no
network and no API server. Its container runtime and device plugins are mocks, so no container starts.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import queue
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

import grpc  # type: ignore[import-untyped]
import yaml

from kit.files import write_line
from kit.protobuf import field

Json = dict[str, Any]
Devices = dict[str, list[int | None]]  # for each resource, the NUMA node of each device
TIMEOUT = 60  # seconds for each step


class NotChecked(Exception):
    """The trial gave no answer."""


# --- Invented hardware -----------------------------------------------------------------------------
@dataclasses.dataclass(frozen=True)
class Machine:
    numa_nodes: int
    cores: int  # in total
    memory: int  # GiB
    gpus: tuple[int, ...]  # the NUMA node of each GPU
    hugepages: int = 0  # pages of 1 GiB
    sockets: int = 2
    threads: int = 2  # per core

    @property
    def cpus(self) -> int:
        return self.cores * self.threads


def write_cpus(root: pathlib.Path, machine: Machine) -> None:
    """Number the first thread of every core before the second ones, as Linux does on servers."""
    entries = []
    for cpu in range(machine.cpus):
        socket, core = divmod(cpu % machine.cores, machine.cores // machine.sockets)
        node = root / f"node/node{cpu % machine.cores // (machine.cores // machine.numa_nodes)}"
        write_line(root / f"cpu/cpu{cpu}/topology/core_id", core)
        write_line(root / f"cpu/cpu{cpu}/topology/physical_package_id", socket)
        write_line(root / f"cpu/cpu{cpu}/online", 1)
        node.mkdir(parents=True, exist_ok=True)
        (node / f"cpu{cpu}").symlink_to(f"../../cpu/cpu{cpu}")
        entries.append(
            f"processor\t: {cpu}\nvendor_id\t: GenuineIntel\ncpu MHz\t\t: 2000.000\n"
            f"physical id\t: {socket}\ncore id\t\t: {core}\n"
        )
    for name in ("online", "possible", "present"):
        write_line(root / "cpu" / name, f"0-{machine.cpus - 1}")
    write_line(root / "cpuinfo", "\n".join(entries))


def write_memory(root: pathlib.Path, machine: Machine) -> None:
    nodes = range(machine.numa_nodes)
    per_node = int(machine.memory * 2**20 * 0.984) // len(nodes)  # KiB; firmware and the kernel keep the rest
    for node in nodes:
        write_line(root / f"node/node{node}/meminfo", f"Node {node} MemTotal:       {per_node} kB")
        write_line(root / f"node/node{node}/distance", " ".join("10" if other == node else "21" for other in nodes))
    for size, count in [(2048, 0), (1048576, machine.hugepages)]:
        counter = f"hugepages-{size}kB/nr_hugepages"
        write_line(root / "huge" / counter, count)
        for node in nodes:
            write_line(root / f"node/node{node}/hugepages" / counter, count // len(nodes) + (node < count % len(nodes)))
    total = per_node * len(nodes)
    sizes = {"MemTotal": total, "MemFree": total, "MemAvailable": total, "SwapTotal": 0, "SwapFree": 0}
    write_line(root / "meminfo", "\n".join(f"{name}:       {size} kB" for name, size in sizes.items()))


# --- Mocks, which speak the protocols of k8s.io/cri-api and k8s.io/kubelet -------------------------


def runtime_reply(method: str, context: Any) -> bytes:
    if method == "Version":
        return field(1, "0.1.0") + field(2, "mock") + field(3, "1.0.0") + field(4, "v1")
    if method == "Status":
        conditions = [field(1, name) + field(2, True) for name in ("RuntimeReady", "NetworkReady")]
        return field(1, b"".join(field(1, condition) for condition in conditions))
    if method == "ImageFsInfo":
        usage = (
            field(1, time.time_ns()) + field(2, field(1, "/var/lib")) + field(3, field(1, 1)) + field(4, field(1, 1))
        )
        return field(1, usage) + field(2, usage)
    if method in ("RunPodSandbox", "RuntimeConfig"):
        context.abort(grpc.StatusCode.UNIMPLEMENTED, "mock")
    return b""


class Runtime(grpc.GenericRpcHandler):
    """A container runtime that is ready, but runs nothing."""

    def service(self, call: Any) -> Any:
        method = call.method.split("/")[-1]
        return grpc.unary_unary_rpc_method_handler(lambda _, context: runtime_reply(method, context))


class DevicePlugin(grpc.GenericRpcHandler):
    """Offers healthy devices on the given NUMA nodes. A device with `None` has no topology."""

    def __init__(self, nodes: list[int | None]) -> None:
        self.nodes = nodes

    def service(self, call: Any) -> Any:
        method = call.method.split("/")[-1]
        if method == "ListAndWatch":
            return grpc.unary_stream_rpc_method_handler(self.list_and_watch)
        return grpc.unary_unary_rpc_method_handler(lambda *_: field(1, b"") if method == "Allocate" else b"")

    def list_and_watch(self, _: bytes, context: Any) -> Iterator[bytes]:
        topologies = [b"" if node is None else field(3, field(1, field(1, node))) for node in self.nodes]
        yield b"".join(
            field(1, field(1, f"device{i}") + field(2, "Healthy") + topology) for i, topology in enumerate(topologies)
        )
        closed = threading.Event()
        if context.add_callback(closed.set):
            closed.wait()  # The kubelet drops the devices when the stream ends.


@contextlib.contextmanager
def serving(socket: pathlib.Path, handler: Any) -> Iterator[None]:
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(4), handlers=[handler])
    server.add_insecure_port(f"unix:{socket}")
    server.start()
    try:
        socket.chmod(0o777)
        yield
    finally:
        server.stop(0).wait()


# --- The kubelet -----------------------------------------------------------------------------------
ISOLATION = [
    "setpriv",
    "--reuid=65534",
    "--regid=65534",
    "--clear-groups",
    "unshare",
    "-Urmnpif",
    "--mount-proc",
    "--kill-child",
]
START = """set -e
mount --bind "$1/cpu" /sys/devices/system/cpu
mount --bind "$1/node" /sys/devices/system/node
mount --bind "$1/huge" /sys/kernel/mm/hugepages
mount --bind "$1/cpuinfo" /proc/cpuinfo
mount --bind "$1/meminfo" /proc/meminfo
mount --bind "$1/lib" /var/lib
mount --bind "$1/log" /var/log
mount --bind "$1/run" /run
mount --make-rshared /var/lib
exec "$2" --config /var/lib/config.yaml --hostname-override n -v 2
"""
ADMISSION_SETTINGS = (
    "cpuManager|memoryManager|topologyManager|reserved|systemReserved$|kubeReserved$|evictionHard|maxPods|allowedUnsafe"
)
LAB_SETTINGS = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "staticPodPath": "/var/lib/pods",
    "fileCheckFrequency": "1s",
    "volumePluginDir": "/var/lib/vol",
    "containerRuntimeEndpoint": "unix:///run/cri.sock",
    "featureGates": {"KubeletInUserNamespace": True},
    "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [],
    "failSwapOn": False,
    "oomScoreAdj": 0,
    "localStorageCapacityIsolation": False,
    "makeIPTablesUtilChains": False,
    "resolvConf": "",
    "enableServer": False,
    "healthzPort": 0,
    "readOnlyPort": 0,
    "authentication": {"webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
}


def without_disk(resources: Json) -> Json:
    return {name: amount for name, amount in resources.items() if name != "ephemeral-storage"}


def lab_config(config: Json) -> Json:
    """Keep only the bundle's settings that decide admission. The lab has no disk to manage."""
    kept = {
        key: without_disk(value) if key.endswith("Reserved") else value
        for key, value in config.items()
        if re.match(ADMISSION_SETTINGS, key)
    }
    thresholds = kept.get("evictionHard", {"memory.available": "100Mi"})
    return (
        kept
        | LAB_SETTINGS
        | {"evictionHard": {name: limit for name, limit in thresholds.items() if name.startswith("memory")}}
    )


def bare_container(container: Json) -> Json:
    resources = {
        key: without_disk(amounts) for key, amounts in container.get("resources", {}).items() if key != "claims"
    }
    return {key: container[key] for key in ("name", "restartPolicy") if key in container} | {
        "image": "x",
        "resources": resources,
    }


def static_pod(name: str, spec: Json) -> Json:
    """Keep only the fields that decide admission."""
    kept: Json = {
        key: list(map(bare_container, spec[key])) for key in ("containers", "initContainers") if spec.get(key)
    }
    if "resources" in spec:
        kept["resources"] = spec["resources"]
    if sysctls := spec.get("securityContext", {}).get("sysctls"):
        kept["securityContext"] = {"sysctls": sysctls}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "default"}, "spec": kept}


class Kubelet:
    """A running kubelet. Without an API server, its log is the only record of its decisions."""

    def __init__(self, binary: pathlib.Path, root: pathlib.Path) -> None:
        self.root = root
        self.last_line = ""
        self.lines: queue.Queue[str | None] = queue.Queue()
        self.process = subprocess.Popen(
            [*ISOLATION, "sh", "-c", START, "sh", str(root), str(binary)],
            cwd="/",
            text=True,
            errors="replace",
            env={"PATH": "/usr/bin:/bin:/usr/sbin", "GOMAXPROCS": "2"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
        self.reader = threading.Thread(target=self.read_log, daemon=True)
        self.reader.start()

    def read_log(self) -> None:
        for line in self.process.stdout or []:
            self.lines.put(line.strip())
        self.lines.put(None)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        self.reader.join(TIMEOUT)  # The log ends when the last process of the namespace is gone.

    def wait_for(self, pattern: str, step: str) -> str:
        deadline = time.monotonic() + TIMEOUT
        with contextlib.suppress(queue.Empty):
            while (left := deadline - time.monotonic()) > 0:
                if (line := self.lines.get(timeout=left)) is None:
                    raise NotChecked(f"the kubelet exited before {step}: {self.last_line[-300:]}")
                self.last_line = line
                if re.search(pattern, line):
                    return line
        raise NotChecked(f"time-out after {TIMEOUT} s, waiting for {step}")

    def register(self, socket: pathlib.Path, resource: str) -> None:
        request = field(1, "v1beta1") + field(2, socket.name) + field(3, resource)
        options = [("grpc.default_authority", "localhost")]
        try:
            with grpc.insecure_channel(f"unix:{socket.parent}/kubelet.sock", options=options) as channel:
                channel.unary_unary("/v1beta1.Registration/Register")(request, timeout=TIMEOUT, wait_for_ready=True)
        except grpc.RpcError as error:
            raise NotChecked(f"cannot register {resource}: {error.code()}") from error
        self.wait_for(
            f'Processed device updates for resource" resourceName="{re.escape(resource)}"', f"the list of {resource}"
        )

    def submit(self, name: str, spec: Json) -> str | None:
        """Return the reason if the kubelet rejects the pod."""
        draft = self.root / "lib/draft"
        write_line(draft, json.dumps(static_pod(name, spec)))
        draft.rename(self.root / f"lib/pods/{name}.json")
        line = self.wait_for(
            f'("Pod admission denied"|No sandbox for pod can be found).*"default/{name}-n"'
            f"|Could not process manifest file.*{name}.json",
            f"the admission of {name}",
        )
        if "Could not process" in line:
            raise NotChecked(f"the kubelet cannot read the pod: {line[-300:]}")
        return None if "No sandbox" in line else line.partition("reason=")[2][:200] or "no reason given"

    def pinned_pods(self, container: str) -> int:
        """Count the pods in which this container has exclusive CPUs."""
        state = json.loads((self.root / "lib/kubelet/cpu_manager_state").read_text())
        return sum(container in containers for containers in state.get("entries", {}).values())


class Admission(NamedTuple):
    rejection: str | None  # the reason for the first pod that was rejected
    pinned: bool  # whether the first container of every pod has exclusive CPUs


def prepare(root: pathlib.Path, config: Json, machine: Machine) -> None:
    write_cpus(root, machine)
    write_memory(root, machine)
    for name in ("lib/kubelet/device-plugins", "lib/pods", "run", "log"):
        (root / name).mkdir(parents=True)
    write_line(root / "lib/config.yaml", yaml.safe_dump(lab_config(config)))
    subprocess.run(["chown", "-R", "65534:65534", root], check=True)


def admit(binary: pathlib.Path, config: Json, machine: Machine, devices: Devices, pod: Json, copies: int) -> Admission:
    """Start a fresh kubelet, and give it copies of the pod, one at a time."""
    with contextlib.ExitStack() as stack:
        root = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kubelet-")))
        prepare(root, config, machine)
        stack.enter_context(serving(root / "run/cri.sock", Runtime()))
        kubelet = stack.enter_context(contextlib.closing(Kubelet(binary, root)))
        kubelet.wait_for("SyncLoop ADD|Starting Kubelet Plugin Manager", "its start")
        for index, (resource, nodes) in enumerate(devices.items()):
            socket = root / f"lib/kubelet/device-plugins/plugin{index}.sock"
            stack.enter_context(serving(socket, DevicePlugin(nodes)))
            kubelet.register(socket, resource)
        for index in range(copies):
            if rejection := kubelet.submit(f"pod{index}", pod):
                return Admission(rejection, pinned=False)
        return Admission(None, kubelet.pinned_pods(pod["containers"][0]["name"]) == copies)
