"""Runs the commands of an MPIJob with Open MPI and sshd, and checks which processes they start."""

import json
import re
import shutil
from pathlib import Path

from pods import connect, output, start, wait_for_port

from kit.bundle import DESIGN, objects
from kit.kubernetes import pod_specs
from kit.runner import aic, sh

SITE = """\
use std
cluster lab { kubernetes = "1.35", existing = [kubernetes, gpu_operator], extras = [] }
host gpu[2] : hgx_h100_8u
pool gpus { hosts = gpu, selector = { "example.com/type" = "h100" } }
"""
PODS = ["w-launcher.w", "w-worker-0.w"]
GPUS = 2

PROGRAM = """\
import os, socket
rank = os.environ.get("RANK") or os.environ["OMPI_COMM_WORLD_RANK"]
os.write(1, f"rank {rank} on {socket.gethostname()} has {os.environ.get('MARK')}\\n".encode())
"""

# MPI Operator 0.8.0 appends these variables, so they replace those of the design.
OPERATOR = {
    "OMPI_MCA_orte_keep_fqdn_hostnames": "true",
    "OMPI_MCA_orte_default_hostfile": "hostfile",
    "OMPI_MCA_plm_rsh_args": "-o ConnectionAttempts=10",
    "OMPI_MCA_orte_set_default_slots": str(GPUS),
}

PLAIN = ["python", "train.py"]
MPIRUN = ["bash", "-c", "mpirun -np 4 python train.py"]
PORT = {"OMPI_MCA_plm_rsh_args": "-p 2345"}

# Each case has a command, its variables, whether it runs as root, and the port of sshd.
CASES = {
    "root": (PLAIN, {}, True, 22),
    "shell-mpirun": (MPIRUN, {}, False, 2222),
    "shell-mpirun-root": (MPIRUN, {}, True, 22),
    "shell-torchrun": (["bash", "-c", "cd . && torchrun train.py"], {}, False, 2222),
    "shell-torchrun-root": (["bash", "-c", "cd . && torchrun train.py"], {}, True, 22),
    "port-variable": (PLAIN, PORT, False, 2345),
    "port-variable-root": (PLAIN, PORT, True, 2345),
    "port-option-root": (["bash", "-c", 'mpirun --mca plm_rsh_args "-p 2345" python train.py'], {}, True, 2345),
}


def build(command, variables, is_root):
    env = ", ".join(f'{name} = "{value}"' for name, value in (variables | {"MARK": "forwarded"}).items())
    DESIGN.write_text(f"""{SITE}
workload w : training {{
  pool = gpus, image = "example.com/app:1", form = mpijob, nodes = 2, gpus = {GPUS}, cpu = 16, memory = 64GiB
  command = {json.dumps(command)}
  env {{ {env} }}
  {"user = 0" if is_root else ""}
}}
""")
    aic("build")
    return next(item for item in objects("build/kubernetes/workloads/w") if item["kind"] == "MPIJob")["spec"]


def prepare_image(keys, is_root):
    """Root gets Debian's SSH settings without host keys. User 1000 gets those of the operator's base image."""
    Path("ssh").mkdir()
    shutil.copy("/usr/share/openssh/sshd_config", "ssh")
    client = "" if is_root else "Port 2222\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n"
    Path("ssh/ssh_config").write_text(client)
    sh("mount", "--bind", "ssh", "/etc/ssh")

    users = "root:x:0:0::/root:/bin/sh\nsshd:x:100:65534::/run/sshd:/usr/sbin/nologin\n"
    Path("passwd").write_text(f"{users}mpiuser:x:1000:1000::/home/mpiuser:/bin/sh\n")
    Path("shadow").write_text("root:*:19000::::::\nmpiuser:*:19000::::::\n")
    sh("mount", "--bind", "shadow", "/etc/shadow")

    # A Secret volume is writable for everyone, which sshd's StrictModes refuses.
    sh("mount", "-t", "tmpfs", "-o", "mode=755", "home", "/root" if is_root else "/home")
    keys.mkdir(parents=True)
    keys.chmod(0o1777)
    sh("ssh-keygen", "-q", "-t", "ecdsa", "-b", "521", "-N", "", "-f", keys / "id_rsa")
    shutil.copy(keys / "id_rsa.pub", keys / "authorized_keys")
    if not is_root:
        (keys / "id_rsa").chmod(0o644)
        (keys.parent / ".sshd_config").write_text(f"Port 2222\nHostKey {keys}/id_rsa\nStrictModes no\nPidFile none\n")
    sh("mount", "--bind", "-o", "ro", keys, keys)


def test(command, variables, is_root, port):
    job = build(command, variables, is_root)
    launcher, worker = pod_specs(job)
    launcher["containers"][0]["env"] += [{"name": name, "value": value} for name, value in OPERATOR.items()]

    connect(PODS)
    prepare_image(Path(job["sshAuthMountPath"]), is_root)
    Path("hostfile").write_text("".join(f"{name} slots={job['slotsPerWorker']}\n" for name in PODS))

    # A remote rank starts in the launcher's directory, because both pods have it.
    Path("train.py").write_text(PROGRAM)

    wait_for_port(PODS[1], port, start(PODS[1], worker))
    text = output(start(PODS[0], launcher))
    expected = [f"rank {rank} on {PODS[rank // GPUS].split('.')[0]} has forwarded" for rank in range(2 * GPUS)]
    assert sorted(re.findall(r"rank \d+ on .*", text)) == expected, text
