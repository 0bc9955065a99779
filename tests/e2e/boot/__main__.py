"""Runs the playbooks against QEMU guests, for what needs a kernel of its own: netplan, disks, NUMA and HugePages."""

import csv
import json
import os
import re
import shutil
import signal
import time
import traceback
from pathlib import Path

import lab
import verdicts

from kit.bundle import read_plan
from kit.kubernetes import quantity
from kit.namespaces import wait
from kit.runner import aic, main, sh
from stock import user
from stock.user import edit, get, play

CP, WORKER = "10.10.0.10", "10.10.0.11"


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
    # Under emulation, a boot can outlast the time after which a host restores its network.
    timeouts = {"ansible_timeout": 60, "aic_step_timeout": 3600, "aic_network_timeout": 1800}
    user.settings["vars"].update(timeouts, aic_preflight_ignore=["gpus"])
    lab.start()
    patch_control_plane()
    lab.ssh(lab.INITIAL["cp"], "echo raw data without a signature | dd of=/dev/disk/by-id/nvme-QEMU_NVMe_Ctrl_d0")
    lab.ssh(
        lab.INITIAL["numa"],
        "vgcreate vg /dev/nvme0n1 && lvcreate --size 1G --name data vg && mkfs.ext4 -q /dev/vg/data"
        " && echo '/dev/vg/data /var/lib/containerd ext4 defaults 0 0' >>/etc/fstab && mount --mkdir /var/lib/containerd",
    )


def install():
    run = play("site.yml", "-v").says(
        "GPU 0: fake allocated", "site.yml extends /dev/mapper/vg-data", "Ready nodes: 2."
    )
    assert pod_runs()
    secrets = lab.ssh(CP, "grep secret: /etc/kubernetes/aic/encryption.yaml; kubeadm token list | cut -c 1-23")
    secrets = re.findall(r"[\w+/]{43}=|\w{6}\.\w{16}", secrets)
    bundle = "".join(path.read_text(errors="replace") for path in Path("build").rglob("*") if path.is_file())
    assert len(secrets) > 1 and not any(secret in run.text + bundle for secret in secrets)
    assert lab.ssh(WORKER, "cat /etc/motd") == "{{ 6 * 7 }}"
    assert "kubelet" in lab.ssh(WORKER, "systemd-inhibit --list")
    assert int(lab.ssh(WORKER, "df --output=size -BG /var/lib/containerd | tr -dc 0-9")) > 20
    assert lab.ssh(CP, "head -c 8 /dev/disk/by-id/nvme-QEMU_NVMe_Ctrl_d0") == "raw data"
    assert "etcd" in lab.ssh(CP, "findmnt -no LABEL /var/lib/etcd")
    assert all(row["mac"] for row in csv.DictReader(Path("build/hosts/nics.csv").read_text().splitlines()))
    aic("build")


def plan_does_not_exceed_allocatable():
    for host in read_plan()["hosts"]:
        real = get("node", host["name"])["status"]["allocatable"]
        # The design declares no boot disk.
        for resource in host["allocatable"].keys() - {"ephemeral-storage"}:
            print(" ", host["name"], resource, "planned", host["allocatable"][resource], "real", real[resource])
            assert quantity(host["allocatable"][resource]) <= quantity(real[resource])


def hugepages_change_drains_and_reboots():
    before = boot_id(CP), boot_id(WORKER)
    edit("count = 128", "count = 256")
    output = play("site.yml", "--limit", "numa").text
    assert output.index("Drain the node") < output.index("TASK [Reboot]") < output.index("Uncordon")
    assert boot_id(CP) == before[0] and boot_id(WORKER) != before[1]
    assert get("node", "numa")["status"]["allocatable"]["hugepages-2Mi"] == "512Mi"
    assert wait(pod_runs, 600)


def broken_network_is_rolled_back():
    edit("fabric = front,", "fabric = front, vlan = 99,")
    run = play("site.yml", "--limit", "numa", fails=True, aic_reboot_timeout=120, aic_network_timeout=30)
    run.says("restores its previous network configuration")
    assert wait(lambda: lab.answers(WORKER), 900)
    assert "bond0.99" not in lab.ssh(WORKER, "cat /etc/netplan/10-aic.yaml")
    # The next run resumes, and returns the drained node to service.
    edit("fabric = front, vlan = 99,", "fabric = front,")
    play("site.yml", "--limit", "numa")
    assert not get("node", "numa")["spec"].get("unschedulable")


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
    verdicts.compare(rows)
    start_workload()


def start_workload():
    sh("kubectl", "apply", "--server-side", "-k", "build/kubernetes/workloads")


STAGES = [
    start,
    install,
    plan_does_not_exceed_allocatable,
    kubelet_verdicts,
    hugepages_change_drains_and_reboots,
    broken_network_is_rolled_back,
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
