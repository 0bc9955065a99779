"""Runs `acceptance/run.sh rdma` on a real control plane. A stand-in for the kubelets runs the pods as processes."""

import functools
import os
import re
import shutil
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pods

from kit import api, control_plane, nodes
from kit.bundle import DESIGN, planned_nodes
from kit.control_plane import create, kubectl
from kit.files import write
from kit.pods import bound_pods, synchronize_workers
from kit.runner import aic, sh

SITE = """\
use std
cluster lab { kubernetes = "1.36" }
system box : server_4u { gpu[GPUS] : l40s, nic rail[2] : connectx_7 }
host head : server_1u
host node[2] : box
fabric lan : ethernet { attach = all, existing = true }
fabric ib : infiniband { attach = node.rail, leaf = qm9700 }
network lan { cidr = 10.10.0.0/24 }
network rail[2] { rail = index, cidr = "172.16.{index}.0/24" }
control_plane { hosts = head }
pool gpus { hosts = node, rdma : sriov }
"""
NAMESPACE = "aic-acceptance"
ACTIVE, DOWN = "4: ACTIVE", "1: DOWN"
CNI_ERROR = 'error adding container to network "rail1": infiniBand SRI-OV CNI failed to configure VF'
LOGS = {}


def mounts(name, states):
    """A pod's /sys/class, /dev and /tmp. The pod also sees an active device that it cannot open."""
    root = Path("pods", name).resolve()
    for index, state in enumerate([*states, ACTIVE]):
        write(root / f"class/infiniband_verbs/uverbs{index}/ibdev", f"ibp{index}s0\n")
        write(root / f"class/infiniband/ibp{index}s0/ports/1/state", f"{state}\n")
    for index in range(len(states)):
        write(root / f"dev/infiniband/uverbs{index}")

    for directory in ("dev/shm", "tmp", "work"):
        (root / directory).mkdir()
    sh("cp", "-a", "/dev/null", "/dev/urandom", root / "dev")

    # The programs can be below /tmp, so that directory gets an overlay.
    overlay = f"-t overlay -o lowerdir=/tmp,upperdir={root}/tmp,workdir={root}/work pod /tmp"
    return [f"--bind {root}/class /sys/class", f"--bind {root}/dev /dev", overlay]


class Pod(threading.Thread):
    """`fault` is `attachment`, `port`, or a fault of the substitute for NCCL."""

    def __init__(self, fault, pod):
        super().__init__(daemon=True)
        self.fault, self.pod, self.deleted = fault, pod, threading.Event()

    def report(self, phase, **state):
        container = {"name": "test", "image": "", "imageID": "", "ready": False, "restartCount": 0, "state": state}
        api.merge(self.pod, {"status": {"phase": phase, "containerStatuses": [container]}}, "/status")

    def run(self):
        if self.fault == "attachment":
            self.stay_in_creation()
        else:
            self.run_container()

    def stay_in_creation(self):
        self.report("Pending", waiting={"reason": "ContainerCreating"})
        name = self.pod["metadata"]["name"]
        event = api.new("v1", "Event", name, NAMESPACE, reason="FailedCreatePodSandBox", message=CNI_ERROR)
        event["lastTimestamp"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        api.apply(event | {"type": "Warning", "involvedObject": {"kind": "Pod", "name": name, "namespace": NAMESPACE}})
        self.deleted.wait()

    def run_container(self):
        metadata, spec = self.pod["metadata"], self.pod["spec"]
        assert is_published(self.pod), "no headless Service gives the pod its DNS name"

        is_down = self.fault == "port" and spec["nodeName"] == "node-1"
        process = pods.start(
            f"{spec['hostname']}.{spec['subdomain']}",
            spec,
            variables={"PYTHONPATH": "/var/tmp/without_gpus", "LAB_NCCL": "" if self.fault == "port" else self.fault},
            annotations=metadata["annotations"],
            mounts=mounts(metadata["name"], [ACTIVE, DOWN if is_down else ACTIVE]),
        )
        self.report("Running", running={})

        log = LOGS[metadata["name"]] = []
        reader = threading.Thread(target=log.extend, args=[process.stdout])
        reader.start()
        while process.poll() is None:
            if self.deleted.wait(0.2):
                process.kill()
        reader.join()
        self.report("Failed" if process.returncode else "Succeeded", terminated={"exitCode": abs(process.returncode)})


def is_published(pod):
    service = api.call("GET", api.path("v1", "Service", NAMESPACE, pod["spec"]["subdomain"]))["spec"]
    is_selected = service["selector"].items() <= pod["metadata"]["labels"].items()
    return is_selected and service["clusterIP"] == "None" and service["publishNotReadyAddresses"]


class Logs(BaseHTTPRequestHandler):
    """Answers `GET /containerLogs/NAMESPACE/POD/CONTAINER`."""

    def do_GET(self):
        url = urlsplit(self.path)
        count = int(parse_qs(url.query)["tailLines"][0])
        self.send_response(200)
        self.end_headers()
        self.wfile.write("".join(LOGS.get(url.path.split("/")[3], [])[-count:]).encode())

    def log_message(self, *_):
        pass


def run_kubelets(fault):
    server = ThreadingHTTPServer(("127.0.0.1", 10250), Logs)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("/var/tmp/apiserver.crt", "/var/tmp/apiserver.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()

    workers = {}
    while True:
        synchronize_workers(workers, bound_pods(), functools.partial(Pod, fault))
        time.sleep(0.3)


def node_of(host, has_functions):
    node = nodes.node_of(host, addresses=[{"type": "InternalIP", "address": "127.0.0.1"}])
    if not has_functions:
        for key in ("capacity", "allocatable"):
            node["status"][key] = {name: amount for name, amount in host[key].items() if "rail" not in name}
    return node


def start(fault="", gpus=1):
    DESIGN.write_text(SITE.replace("GPUS", str(gpus)))
    aic("build")
    shutil.copytree(Path(__file__).with_name("without_gpus"), "/var/tmp/without_gpus")

    control_plane.start()
    create([node_of(host, has_functions=fault != "firmware") for host in planned_nodes()])
    sh("build/kubernetes/nodes/apply.sh")
    kubectl("apply --server-side -k build/kubernetes/runtime")

    pods.connect([f"rdma-gpus-{index}.rdma-gpus" for index in range(2)])
    threading.Thread(target=run_kubelets, args=[fault], daemon=True).start()


def run(code, **variables):
    command, variables = ["sh", "build/acceptance/run.sh", "rdma"], os.environ | {"SMOKE_TIMEOUT": "5m"} | variables
    result = subprocess.run(command, env=variables, text=True, capture_output=True, check=False)
    text = result.stdout + result.stderr
    assert result.returncode == code, text
    assert ("-e aic_skip_rdma_test=true" in text) == bool(code), text
    return text


def remains():
    return kubectl(f"get jobs,pods,services -n {NAMESPACE} -o name")


def test_healthy():
    start()
    assert "Not checked: the rails" in run(0, AIC_SKIP_RDMA_TEST="1")
    assert not kubectl(f"get namespace {NAMESPACE} --ignore-not-found")

    text = run(0)
    for node in ("node-0", "node-1"):
        assert f"{node}: an all-reduce of 2 ranks passed, with 2 active RDMA ports" in text, text
    assert not remains()


def test_attachment():
    start("attachment")

    # The second run replaces the job that the first run has left for inspection.
    for _ in range(2):
        text = run(1, SMOKE_TIMEOUT="10s")
        assert CNI_ERROR in text and text.count(" ContainerCreating ") == 2, text
        assert "job.batch/rdma-gpus" in remains()


def test_firmware():
    """Without virtual functions, the device plugin offers no rails."""
    start("firmware")
    text = run(1, SMOKE_TIMEOUT="10s")
    assert re.search(r"FailedScheduling.*Insufficient \S*rail", text), text
    assert text.count(" Pending ") == 2 and "firmware must allow the virtual functions" in text, text


def test_failure(fault, cause, gpus=1):
    start(fault, gpus)
    began = time.monotonic()
    text = run(1)
    assert cause in text, text
    assert time.monotonic() - began < 240, "the script waited for its time limit"


TESTS = {
    "rdma-healthy": test_healthy,
    "rdma-attachment": test_attachment,
    "rdma-firmware": test_firmware,
    "rdma-port": lambda: test_failure("port", "node-1: only 1 of 2 RDMA ports are active: ibp0s0"),
    "rdma-socket": lambda: test_failure("socket", "NCCL used TCP instead of the rails\nNCCL INFO NET/IB : No device"),
    # torchrun's report about eight ranks must not displace the cause.
    "rdma-error": lambda: test_failure("error", "Got completion with error 12", gpus=8),
    "rdma-library": lambda: test_failure("library", "NCCL INFO Failed to open libibverbs.so[.1]", gpus=8),
}
