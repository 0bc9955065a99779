"""Installs whole clusters, and changes them."""

import functools
import re
import shutil
import subprocess
import time
from pathlib import Path

import lab
import operators

from kit.namespaces import wait
from kit.runner import aic, sh
from stock import mirror
from stock.user import edit, get, play

ETCD_DISK = '@allow(etcd-disk, "etcd has no dedicated disk")'
REPLICA = "/var/lib/longhorn/replicas/pvc-0a1b2c3d-0000-4000-8000-123456789abc-1a2b3c4d"
DATA_PATCH = """patch data { target = "control-plane/config.yaml", merge { "data-dir" = "/var/k3s" } }\n"""
AUDIT_PATCH = """patch audit {
  target = "control-plane/audit-policy.yaml"
  json   = [{ op = "add", path = "/rules/0", value = { level = "Metadata", resources = [{ group = "scheduling.k8s.io" }] } }]
}
"""


def template(name, *edits):
    """conda-forge has no newer Kubernetes than 1.34."""
    aic("new", ".", "--like", name)
    for old, new in [('"1.36"', '"1.34.3"'), *edits]:
        edit(old, new)
    return list(lab.start())


def three(*edits):
    shutil.copy(Path(__file__).with_name("three.aic"), "cluster.aic")
    aic("build")
    for old, new in edits:
        edit(old, new)
    return list(lab.start())


def ready_script(*options, codes=(0,)):
    result = subprocess.run(["sh", "build/install/ready.sh", *options], capture_output=True, text=True, check=False)
    assert result.returncode in codes, result.stdout + result.stderr
    return result.stdout + result.stderr


def api_answers():
    command = ["kubectl", "get", "--raw", "/readyz", "--request-timeout=3s"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def install_template(name):
    # The lab's rails have no virtual functions, and preflight names this field.
    edits = [("rdma : sriov", "rdma : sriov { write_firmware = true }")] if name == "training" else []
    hosts = template(name, *edits)
    for host in hosts:
        host.enter_rail_macs()

    run = play("site.yml").says(f"Ready nodes: {len(hosts)}.", "Next:", "export KUBECONFIG=")
    if name == "inference":
        run.says("The installation is not finished", "kubectl create secret tls house-ca -n cert-manager")
        for secret in ("house-ca -n cert-manager", "chat-keys -n chat"):
            sh("kubectl", "create", "secret", "generic", *secret.split())
        assert "https://chat.example.com (point this name to 192.168.1.210)" in ready_script("--timeout", "60")
    elif name != "training":
        run.says("The installation is not finished", "kubectl create secret tls office-tls -n aic-gateways")
        sh("kubectl", "create", "secret", "generic", "office-tls", "-n", "aic-gateways")
        assert "port http of notebook: https://lab.example.com" in ready_script("--timeout", "120")
    assert "docker.io/library/ubuntu:24.04" in mirror.pulled, "the GPU test has not run"
    for host in hosts:
        assert mirror.ADDRESS in host.run("getent hosts mirror.test")
        assert "Status: active" in host.run("ufw status")
        sh("ssh", "-o", "BatchMode=yes", f"user@{host.address}", "true")
    if name != "workstations":
        listed = {line.split()[0] for line in aic("images").splitlines()}
        assert mirror.pulled <= listed, mirror.pulled - listed
        assert {
            image for image in listed if re.match(r"registry.k8s.io/(kube-[acps][^/]*|etcd|pause|coredns/.*):", image)
        } <= mirror.pulled
    aic("build")
    assert play("site.yml").changed == 0


def three_hosts():
    """The short run of .ci/lab-samples."""
    hosts = three()
    play("site.yml").says("Ready nodes: 3.", "port http of web: http://10.10.0.6")
    assert len(get("pods", "-n", "kube-system", "-l", "component=etcd")["items"]) == 3

    # On a busy machine, the address can already have moved from the first host.
    holders = [host for host in hosts if "10.10.0.5/" in host.run("ip address")]
    assert holders, "no host has the API address"
    holders[0].off()
    assert wait(api_answers, 30)


def dead_host():
    first, second, third = three()
    play("site.yml")
    first.off()
    assert wait(api_answers, 30)

    run = play("site.yml", fails=True).says("ws-0 is unreachable", "The other hosts are up to date")
    # Only the kubeconfig on this machine changes, because it now comes from another host.
    assert run.seconds < 90 and not re.search(r"changed: \[ws-\d\]", run.text)
    calls = len(operators.helm_calls())
    assert play("site.yml", "--limit", "ws-2").changed == 0
    assert len(operators.helm_calls()) == calls
    boots = [host.run("cat /proc/sys/kernel/random/boot_id") for host in (second, third)]
    edit("pool gpus { hosts = ws", 'pool gpus { os { kernel_args = ["quiet"] }, hosts = ws')
    play("site.yml", fails=True).says("the control plane would lose its quorum")
    assert boots == [host.run("cat /proc/sys/kernel/random/boot_id") for host in (second, third)]


def gpu_test():
    """A pod that the kubelet rejects is retried, and a failed test is reported without a long wait."""
    three(("ws[3]", "ws[1]"), ("capacity = 1TB", "capacity = 1TB, replicas = 1"))
    play("site.yml")
    manifest = Path("build/acceptance/smoke.yaml")
    original = manifest.read_text()

    # With `nodeName`, the pod reaches the kubelet although the node lacks the pool's label.
    label = "aic.local.node-restriction.kubernetes.io/pool"
    manifest.write_text(original.replace("      restartPolicy:", "      nodeName: ws-0\n      restartPolicy:"))
    sh("kubectl", "label", "node", "ws-0", f"{label}-")
    run = subprocess.Popen(["sh", "build/acceptance/run.sh", "smoke"])
    assert wait(lambda: "NodeAffinity" in sh("kubectl", "get", "pods", "-n", "aic-acceptance"), 60)
    sh("kubectl", "label", "node", "ws-0", f"{label}=gpus")
    assert run.wait(timeout=240) == 0

    manifest.write_text(original.replace("nvidia-smi -L", "false"))
    began = time.monotonic()
    sh("sh", "build/acceptance/run.sh", "smoke", codes=(1,))
    assert time.monotonic() - began < 150
    assert len(get("pods", "-n", "aic-acceptance")["items"]) == 1


def second_interface():
    """Each host has its default route on another network than its planned address."""
    hosts = three()
    for host in hosts:
        network = f"ethernets: {{lan: {{match: {{macaddress: '{host.macs[0]}'}}, set-name: lan, dhcp4: true, dhcp-identifier: mac"
        host.run(
            f'echo "network: {{version: 2, {network}, addresses: [{host.address}/24]}}}}}}" >/etc/netplan/50-installer.yaml'
        )
        host.off()
        host.on()
    for host in hosts:
        host.log_in()
    lab.user.settings["hosts"].clear()
    for host in hosts:
        assert wait(functools.partial(lab.user.log_in, host.address))
    play("site.yml", "--skip-tags", "addons", aic_manage_network=False)
    for host in hosts:
        assert "via 10.99.0.1" in host.run("ip route show default")
        manifests = host.run("cat /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/manifests/kube-apiserver.yaml")
        assert f"--advertise-address={host.address}" in manifests and host.initial not in manifests


def one_host(*edits):
    single = [("host ws[3]", "host ws[1]"), (ETCD_DISK, "")]
    return three(*single, *edits)[0]


def broken_objects():
    """One control plane host with a virtual address, and objects that do not work."""
    host = one_host()
    host.run("mkdir -p /var/lib/etcd/lost+found")
    operators.broken.add("volumes")
    play("site.yml", fails=True, aic_ready_timeout=20).says(
        "Not ready: persistentvolumeclaim web/home: it is Pending", "ExternalProvisioning", "unbound immediate"
    )
    assert "10.10.0.5" in host.run("ip address")
    operators.broken.clear()
    play("site.yml").says("port http of web: http://10.10.0.6")
    for image, phrases in {
        "missing": ["Not ready: deployment web/web", "Failed to pull image"],
        "crash": ["Not ready: deployment web/web", "log: the program has crashed"],
        "silent": ["Not ready: deployment web/web", "Startup probe failed"],
    }.items():
        edit("example.com/web:", f"example.com/{image}:")
        play("site.yml", fails=True, aic_ready_timeout=25).says(*phrases)
        edit(f"example.com/{image}:", "example.com/web:")
    assert "http://10.10.0.6" in sh("sh", "build/install/install.sh", "--yes")
    operators.broken.add("gateways")
    time.sleep(3)
    operators.stop_gateways()
    assert "http://10.10.0.6 does not answer" in ready_script("--timeout", "0", codes=(1,))


def reset():
    host = one_host()
    assert play("site.yml", "--check").changed and host.is_untouched()
    play("site.yml")
    releases = operators.helm_installations()
    assert play("site.yml").changed == 0
    host.run(f"mkdir -p {REPLICA}; echo data >{REPLICA}/volume.meta")
    host.run("cd /var/lib/longhorn; touch longhorn-disk.cfg; echo foreign >notes")
    play("reset.yml", fails=True).says("Nothing was changed")
    play("reset.yml", "-e", "aic_confirm=other", fails=True)
    assert api_answers()
    play("reset.yml", "-e", "aic_confirm=three").says("was kept")
    assert not api_answers() and host.run(f"cat {REPLICA}/volume.meta") == "data\n"
    operators.stop_gateways()
    play("site.yml").says("port http of web: http://10.10.0.6")
    assert releases and operators.helm_installations() == releases * 2, operators.helm_calls()
    play("reset.yml", "-e", "aic_confirm=three", "-e", "aic_erase_data=true").says("was deleted")
    assert host.run("grep -r '' /var/lib/longhorn") == "/var/lib/longhorn/notes:foreign\n"


def changes():
    """An audit policy change restarts only the API server, and an upgrade finishes."""
    host, *_ = three(
        ('"1.34.3"', '"1.33.4"'),
        ("hosts = ws, endpoint", "hosts = ws[0], endpoint"),
        (ETCD_DISK, ""),
        ("host ws[3]", "host ws[2]"),
    )
    play("site.yml")

    def logged_reads():
        get("priorityclasses")
        return int(host.run("grep -c 'priorityclasses.*kubectl/' /var/log/kubernetes/audit.log", codes=(0, 1)))

    before, count = host.run("pgrep -x etcd"), logged_reads()
    assert logged_reads() == count
    edit("pool gpus {", AUDIT_PATCH + "pool gpus {")
    play("site.yml")
    count = logged_reads()
    assert host.run("pgrep -x etcd") == before and wait(lambda: logged_reads() > count)

    edit('"1.33.4"', '"1.34.3"')
    play("site.yml", fails=True).says("run upgrade.yml first")
    play("upgrade.yml")
    assert [node["status"]["nodeInfo"]["kubeletVersion"] for node in get("nodes")["items"]] == ["v1.34.3"] * 2
    assert '"v1.34.3"' in sh("kubectl", "get", "--raw", "/version")
    assert "aic-before-v1.34.3" in host.run("ls /var/backups")
    assert play("upgrade.yml").changed == 0


def k3s_state():
    """The files, the tokens and the proxy of k3s, which is a stub."""
    first, second, _, worker = template(
        "workstations",
        ('"1.34.3"', '"1.34.3+k3s2"'),
        ("host ws[3]", "host extra : workstation { gpu = rtx_4090, gpus = 2 }\nhost ws[3]"),
        ("pool gpus { hosts = ws }", "pool gpus { hosts = [ws, extra] }"),
        ("dns = 192.168.1.1", 'proxy { url = "http://192.168.1.9:3128", except = ["mirror.test"] }'),
    )
    play("site.yml", "--skip-tags", "addons")
    assert "v1.34.3+k3s2" in worker.run("k3s --version")
    tokens = [host.run("cat /etc/rancher/k3s/token").strip() for host in (first, second, worker)]
    assert tokens[0] == tokens[1] != tokens[2] and re.fullmatch(r"\w{6}\.\w{16}", tokens[2])
    assert "192.168.1.9" not in first.run("cat /etc/systemd/system/k3s.service.env")
    assert "192.168.1.9" in first.run("cat /proc/$(systemctl show --property MainPID --value k3s)/environ")
    assert play("site.yml", "--skip-tags", "addons", "--limit", "ws-1").changed == 0
    play("reset.yml", "-e", "aic_confirm=lab")
    assert worker.run("find /etc/rancher/k3s -type f") == ""


def k3s_etcd_disk():
    """systemd cannot mount the etcd disk through the link to a patched `data-dir`."""
    # The preflight is the second guard, for a project that has lowered the build's error.
    Path("aic.toml").write_text('[lint]\nwarn = ["invalid-patch"]\n')
    one_host(
        ("scheduler = kube,", "scheduler = kube, distribution = k3s,"),
        ("host ws[1] : workstation", "system server : workstation { disk etcd : nvme_960 }\nhost ws[1] : server"),
        (", vip = keepalived", ", vip = kube_vip, etcd { disk = etcd }"),
        ("pool gpus {", DATA_PATCH + "pool gpus {"),
    )
    play("preflight.yml", fails=True).says("the etcd disk can only be mounted in /var/lib/rancher/k3s")


def k3s_data_directory():
    """A patch moves the data of k3s, which is a stub. A reset keeps the administrator's settings."""
    host = one_host(
        (", vip = keepalived", ", vip = kube_vip"),
        ("scheduler = kube,", "scheduler = kube, distribution = k3s,"),
        ("pool gpus {", DATA_PATCH + "pool gpus {"),
    )
    own = "/etc/rancher/k3s/config.yaml.d/90-site.yaml"
    host.run(f"echo 'debug: true' | install -D /dev/stdin {own}")

    play("site.yml", "--skip-tags", "addons")
    host.run("ls /var/k3s/agent/kubelet.kubeconfig /var/k3s/agent/pod-manifests/kube-vip.yaml")
    assert play("site.yml", "--skip-tags", "addons").changed == 0

    edit("/var/k3s", "/var/other")
    play("site.yml", fails=True).says("the node keeps its data in /var/k3s", "No host was changed")

    play("reset.yml", "-e", "aic_confirm=three")
    assert host.run("find /etc/rancher/k3s /var/k3s -type f") == f"{own}\n"


TESTS = {
    "three-hosts": three_hosts,
    **{
        f"template-{name}": functools.partial(install_template, name)
        for name in ("starter", "workstations", "training", "inference")
    },
    **{
        test.__name__.replace("_", "-"): test
        for test in (
            dead_host,
            gpu_test,
            second_interface,
            broken_objects,
            reset,
            changes,
            k3s_state,
            k3s_data_directory,
            k3s_etcd_disk,
        )
    },
}
