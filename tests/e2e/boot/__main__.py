"""Runs the generated Ansible playbooks against QEMU guests. Host settings change only in the guests."""

import csv
import json
import os
import re
import shutil
import signal
import subprocess
import time
import traceback
from pathlib import Path

import lab
import verdicts

from namespaces import wait
from runner import aic, main, sh

CP, WORKER = "10.10.0.10", "10.10.0.11"
SETTINGS = {
    "ansible_user": "root",
    "ansible_become": False,
    "ansible_python_interpreter": "/usr/bin/python3",
    "ansible_ssh_common_args": " ".join(lab.SSH),
    "ansible_timeout": 60,
    "aic_environment": {
        "AIC_KUBERNETES_URL": "http://10.99.0.1:8080",
        # Under emulation, the CreateJob pod needs more than its 15 seconds, and the API server
        # can need more than five minutes to restart.
        "AIC_UPGRADE_IGNORE": "CreateJob",
        "AIC_UPGRADE_TIMEOUT": "20m",
    },
    "aic_step_timeout": 3600,
    "aic_kubeconfig": "/var/tmp/kubeconfig",
}
AUDIT_PATCH = """patch audit {
  target = "control-plane/audit-policy.yaml"
  json   = [{ op = "add", path = "/rules/0", value = { level = "Metadata", resources = [{ group = "scheduling.k8s.io" }] } }]
}
"""


def edit(old, new):
    text = Path("cluster.aic").read_text()
    assert old in text, old
    Path("cluster.aic").write_text(text.replace(old, new))
    aic("build")


def play(*arguments, fails=False, **variables):
    """Returns the output and the number of changed tasks."""
    variables = json.dumps({**SETTINGS, "aic_preflight_ignore": ["gpus"], **variables})
    command = ["ansible-playbook", "-i", "inventory.ini", "-i", "/var/tmp/site.json", "-e", variables, *arguments]
    with open("/var/tmp/play.log", "w") as log:
        options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
        code = subprocess.run(command, cwd="build/ansible", check=False, **options).returncode
    # Ansible wraps long messages.
    output = re.sub(r"\n +", " ", Path("/var/tmp/play.log").read_text())
    assert bool(code) == fails, output[-8000:]
    return output, sum(map(int, re.findall(r"changed=(\d+)", output)))


def get(*words):
    return json.loads(sh("kubectl", "get", "-o", "json", *words))


def pod_runs():
    return any(pod["status"]["phase"] == "Running" for pod in get("pods", "-n", "aligned")["items"])


def boot_id(address):
    return lab.ssh(address, "cat /proc/sys/kernel/random/boot_id")


def patch_control_plane():
    """Adapts the static pods to emulation.

    The default probes time out and restart healthy pods. The API server exits if its start-up hooks
    take more than a minute, so the Go runtimes get fewer threads and collect garbage less often.
    """
    for name, threads in {"etcd": 2, "kube-apiserver": 2, "kube-controller-manager": 1, "kube-scheduler": 1}.items():
        env = [{"name": "GOMAXPROCS", "value": str(threads)}, {"name": "GOGC", "value": "400"}]
        probes = dict.fromkeys(["livenessProbe", "startupProbe", "readinessProbe"])
        patch = json.dumps({"spec": {"containers": [{"name": name, "env": env, **probes}]}})
        directory = "/etc/kubernetes/aic/patches"
        lab.ssh(lab.INITIAL["cp"], f"mkdir -p {directory} && echo '{patch}' >{directory}/{name}9.json")


def start():
    shutil.copy(Path(__file__).with_name("cluster.aic"), ".")
    aic("build")
    hosts = {name: {"aic_initial_address": address} for name, address in lab.INITIAL.items()}
    Path("/var/tmp/site.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    lab.start()
    patch_control_plane()
    lab.ssh(lab.INITIAL["cp"], "echo raw data without a signature | dd of=/dev/disk/by-id/nvme-QEMU_NVMe_Ctrl_d0")


def preflight_and_check_change_nothing():
    output, _ = play("preflight.yml", fails=True, aic_preflight_ignore=[])
    assert "0 GPUs on its PCI bus" in output, output
    _, changed = play("site.yml", "--check")
    assert changed
    for address in lab.INITIAL.values():
        assert lab.ssh(address, "ls -d /opt/aic /var/lib/aic /etc/aic; hostname", codes=(0,)) == "image\n"


def install():
    output, _ = play("site.yml", "-v")
    assert "GPU 0: fake allocated" in output
    assert wait(pod_runs, 600)
    secrets = lab.ssh(CP, "grep secret: /etc/kubernetes/aic/encryption.yaml; kubeadm token list | cut -c 1-23")
    secrets = re.findall(r"[\w+/]{43}=|\w{6}\.\w{16}", secrets)
    bundle = "".join(path.read_text(errors="replace") for path in Path("build").rglob("*") if path.is_file())
    assert len(secrets) > 1 and not any(secret in output + bundle for secret in secrets)
    assert lab.ssh(WORKER, "cat /etc/motd") == "{{ 6 * 7 }}"
    assert "kubelet" in lab.ssh(WORKER, "systemd-inhibit --list")
    assert lab.ssh(CP, "head -c 8 /dev/disk/by-id/nvme-QEMU_NVMe_Ctrl_d0") == "raw data"
    assert "etcd" in lab.ssh(CP, "findmnt -no LABEL /var/lib/etcd")
    assert all(row["mac"] for row in csv.DictReader(Path("build/hosts/nics.csv").read_text().splitlines()))


def second_run_changes_nothing():
    aic("build")
    output, changed = play("site.yml")
    assert changed == 0, output


def plan_does_not_exceed_allocatable():
    def amount(text):
        number, unit = re.fullmatch(r"(\d+)(\w*)", text).groups()
        return int(number) * {"": 1, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30}[unit]

    for host in json.loads(Path("build/plan.json").read_text())["hosts"]:
        real = get("node", host["name"])["status"]["allocatable"]
        # The design declares no boot disk.
        for resource in host["allocatable"].keys() - {"ephemeral-storage"}:
            print(" ", host["name"], resource, "planned", host["allocatable"][resource], "real", real[resource])
            assert amount(host["allocatable"][resource]) <= amount(real[resource])


def audit_policy_change_restarts_the_api_server():
    def logged_reads():
        get("priorityclasses")
        return int(lab.ssh(CP, "grep -c 'priorityclasses.*kubectl/' /var/log/kubernetes/audit.log", codes=(0, 1)))

    def others():
        return boot_id(CP), lab.ssh(CP, "pgrep -x etcd; cksum /etc/kubernetes/manifests/kube-apiserver.yaml")

    before, count = others(), logged_reads()
    assert logged_reads() == count
    edit("patch smoke_image {", AUDIT_PATCH + "patch smoke_image {")
    play("site.yml", "--limit", "cp")
    assert others() == before
    count = logged_reads()
    assert wait(lambda: logged_reads() > count, 60)


def hugepages_change_drains_and_reboots():
    before = boot_id(CP), boot_id(WORKER)
    edit("count = 128", "count = 256")
    output, _ = play("site.yml", "--limit", "numa")
    assert output.index("Drain the node") < output.index("TASK [Reboot]") < output.index("Uncordon")
    assert boot_id(CP) == before[0] and boot_id(WORKER) != before[1]
    assert get("node", "numa")["status"]["allocatable"]["hugepages-2Mi"] == "512Mi"
    assert wait(pod_runs, 600)


def broken_network_is_rolled_back():
    edit("fabric = front,", "fabric = front, vlan = 99,")
    output, _ = play("site.yml", "--limit", "numa", fails=True, aic_reboot_timeout=120, aic_network_timeout=30)
    assert "restores its previous network configuration" in output
    assert wait(lambda: lab.answers(WORKER), 900)
    assert "bond0.99" not in lab.ssh(WORKER, "cat /etc/netplan/10-aic.yaml")
    # The next run resumes, and returns the drained node to service.
    edit("fabric = front, vlan = 99,", "fabric = front,")
    play("site.yml", "--limit", "numa")
    assert not get("node", "numa")["spec"].get("unschedulable")


def upgrade():
    edit('"1.33.4"', '"1.34.3"')
    assert "run upgrade.yml first" in play("site.yml", fails=True)[0]
    play("upgrade.yml")
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in get("nodes")["items"]} == {"v1.34.3"}
    assert json.loads(sh("kubectl", "version", "-o", "json"))["serverVersion"]["gitVersion"] == "v1.34.3"
    assert "aic-before-v1.34.3" in lab.ssh(CP, "ls /var/backups")
    assert play("upgrade.yml")[1] == 0


def kubelet_verdicts():
    """`cargo test` compares `aic check` with the recorded verdicts."""
    sh("kubectl", "delete", "deployment", "-n", "aligned", "aligned", "--cascade=foreground")
    rows, policy = [], "single_numa_node"
    for shape in verdicts.shapes():
        if shape["policy"] != policy:
            edit(f"policy = {policy}", f"policy = {shape['policy']}")
            play("site.yml", "--limit", "numa")
            policy = shape["policy"]
            assert wait(lambda: get("node", "numa")["status"]["allocatable"]["nvidia.com/gpu"] == "4", 300)
        rows.append({**shape, "verdict": verdicts.admit(shape)})
    verdicts.compare(rows, update="UPDATE_VERDICTS" in os.environ)
    start_workload()


def start_workload():
    sh("kubectl", "apply", "--server-side", "-k", "build/kubernetes/workloads")


STAGES = [
    start,
    preflight_and_check_change_nothing,
    install,
    second_run_changes_nothing,
    plan_does_not_exceed_allocatable,
    audit_policy_change_restarts_the_api_server,
    kubelet_verdicts,
    hugepages_change_drains_and_reboots,
    broken_network_is_rolled_back,
    upgrade,
]


def kubeadm():
    names = [stage.__name__ for stage in STAGES]
    wanted = os.environ.get("STAGES", "").split() or names
    assert set(wanted) <= set(names), f"STAGES must list some of: {' '.join(names)}"
    for stage in STAGES:
        if stage not in (start, install) and stage.__name__ not in wanted:
            print(f"{stage.__name__}: not selected", flush=True)
            continue
        began = time.monotonic()
        try:
            stage()
        except Exception:
            if "KEEP_GUESTS" in os.environ:
                traceback.print_exc()
                print("The guests keep running until you interrupt the test.", flush=True)
                signal.pause()
            raise
        print(f"{stage.__name__}: {time.monotonic() - began:.0f} s", flush=True)


if __name__ == "__main__":
    main({"kubeadm": kubeadm})
