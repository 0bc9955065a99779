"""Designs for the lab: those of the repository, and one for each reason that a pod needs an SCC."""

import re
from pathlib import Path

from kit.runner import REPOSITORY

NEW_CLUSTER = """
use std
cluster lab {
  kubernetes   = "1.35"
  distribution = openshift
  domain       = "example.com"
  dns          = 10.10.0.2
  pods         { cidr = 10.128.0.0/14 }
  services     { cidr = 172.30.0.0/16 }
}
host head[3] : server_1u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24, gateway = 10.10.0.1 }
control_plane { hosts = head, endpoint = 10.10.0.10 }
"""

EXISTING_PROJECT = """
use std
cluster lab {
  kubernetes   = "1.35"
  distribution = openshift
  domain       = "example.com"
  existing     = [kubernetes, gpu_operator, cert_manager, namespaces]
}
"""

HOSTS = 'host node[4] : dgx_h100 { hostname = "gpu-{index}" }\n'
PLAIN_POOL = HOSTS + "pool gpus { hosts = node }\n"
QUEUE = 'queue team { gpus = 32, namespace = "team" }\n'

SHARED_VOLUME = """
storage files : external { class = "files", access = [read_write_many] }
volume data { storage = files, size = 100GiB, access = read_write_many }
"""
MOUNT = 'mount { volume = data, path = "/data" }'

# The user's own file of the `manifest` workloads.
JOBSET = """
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata: { name: own }
spec:
  replicatedJobs:
    - name: worker
      template:
        spec:
          completionMode: Indexed
          completions: 2
          parallelism: 2
          template:
            spec:
              restartPolicy: Never
              containers:
                - name: main
                  image: example.com/train:1
                  command: [torchrun, main.py]
                  resources: { limits: { cpu: "16", memory: 64Gi, nvidia.com/gpu: 8 } }
"""
MANIFEST = 'workload own : manifest { pool = gpus, namespace = "team", file = "jobset.yaml", complete = true }\n'


def rdma_pool(mode: str) -> str:
    return f"""{HOSTS}
fabric ib : infiniband {{ attach = node.rail, existing = true }}
network rail[8] {{ rail = index, cidr = "172.16.{{index}}.0/24" }}
pool gpus {{ hosts = node, rdma : {mode} }}
"""


def with_setting(design: str, setting: str) -> str:
    return design.replace("cluster lab {", f"cluster lab {{\n  {setting}")


def workload(name: str, kind: str, *fields: str) -> str:
    common = ['namespace = "team"', 'image = "example.com/app:1"', "cpu = 16", "memory = 64GiB"]
    return f"workload {name} : {kind} {{ {', '.join([*common, *fields])} }}\n"


def training(*fields: str, program: str = "torchrun") -> str:
    return workload("train", "training", "nodes = 2", f'command = ["{program}", "main.py"]', *fields)


def service(*fields: str) -> str:
    return workload("web", "service", "port http { number = 8000 }", *fields)


def own_designs() -> dict[str, str]:
    plain = NEW_CLUSTER + PLAIN_POOL
    permissive = with_setting(plain, "security { pod_security = privileged }")
    rdma = NEW_CLUSTER + rdma_pool("sriov") + QUEUE
    forms = ["jobset", "trainjob", "pytorchjob", "mpijob"]
    server = workload("chat", "inference", "nodes = 2", "gpus = 8", "rdma = true", 'model = "Qwen/Qwen3-32B"')

    return {
        **{f"rdma-{form}": rdma + training(f"form = {form}") for form in forms},
        "rdma-rayjob": rdma + training("form = rayjob", program="python"),
        "rdma-volcano": with_setting(rdma, "scheduler = volcano") + training("form = volcano"),
        "rdma-shared": NEW_CLUSTER + rdma_pool("shared") + training(),
        "rdma-host-device": NEW_CLUSTER + rdma_pool("host_device") + training(),
        "rdma-inference": rdma + server,
        "rdma-root": rdma + training("user = 0"),
        "rdma-user": rdma + training("user = 1000"),
        "rdma-mpijob-root": rdma + training("form = mpijob", "user = 0"),
        "rdma-account": rdma + training('service_account = "runner"', "queue = team"),
        "rdma-volume": rdma + SHARED_VOLUME + training(MOUNT),
        "rdma-template": rdma + training("replicas = 0"),
        "rdma-template-trainjob": rdma + training("replicas = 0", "form = trainjob"),
        "rdma-manifest": rdma + MANIFEST,
        "plain": plain + QUEUE + training() + service(),
        "mpijob": plain + training("form = mpijob"),
        "root": plain + service("user = 0"),
        "user": plain + QUEUE + training("user = 1000"),
        "capabilities": plain + service('capabilities = ["CHOWN"]'),
        "capabilities-privileged": permissive + service('capabilities = ["SYS_PTRACE"]'),
        "sudo": plain + service("user = 1000", 'capabilities = ["SETUID", "SETGID"]'),
        "account": plain + service('service_account = "runner"'),
        "volume": plain + SHARED_VOLUME + service(MOUNT),
        "volume-user": plain + SHARED_VOLUME + service(MOUNT, "user = 1000"),
        "manifest": plain + MANIFEST,
        "existing-rdma": EXISTING_PROJECT + rdma_pool("sriov") + training() + service(),
        "existing-user": EXISTING_PROJECT + PLAIN_POOL + service("user = 1000"),
        "existing-manifest": EXISTING_PROJECT + rdma_pool("sriov") + MANIFEST,
    }


def repository_designs() -> dict[str, Path]:
    found = {}
    for prefix, directory in [("example", "examples"), ("site", "tests/sites"), ("data", "tests/data")]:
        for path in sorted((REPOSITORY / directory).rglob("*.aic")):
            if re.search(r"distribution\s*=\s*openshift", path.read_text()):
                name = path.parent.name if path.name == "cluster.aic" else path.stem
                found[f"{prefix}-{name}"] = path
    return found
