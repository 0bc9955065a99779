"""The procedures of `GUIDES`, in one cluster. Each uses only the commands that `aic` or a guide prints."""

import base64
import errno
import json
import os
import re
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

import lab
import operators
from clusters import api_answers, one_host, three

from kit.namespaces import wait
from kit.runner import EXAMPLES, aic, sh
from stock import mirror
from stock.user import HOME, PASSWORD, Run, get, play

GUIDES = [EXAMPLES.parent / f"docs/{name}.md" for name in ("operations", "growth")]
BUCKETS = Path("/run/buckets")
DRIVERS = """{apiVersion: apps/v1, kind: DaemonSet,
  metadata: {name: driver, namespace: kube-system, labels: &labels {app.kubernetes.io/component: nvidia-driver},
    ownerReferences: [{apiVersion: nvidia.com/v1, kind: ClusterPolicy, name: NAME, uid: UID}]},
  spec: {selector: {matchLabels: *labels}, updateStrategy: {type: OnDelete}, template: {metadata: {labels: *labels},
    spec: {tolerations: [{operator: Exists}], terminationGracePeriodSeconds: 1, containers: [{name: nvidia-driver-ctr,
      image: "example.com/driver:VERSION", command: [sh, -c,
      'printf "#!/bin/sh\\necho ${IMAGE#*:}" >/usr/local/bin/nvidia-smi; chmod +x /usr/local/bin/*; sleep 99999']}]}}}}"""


def shell(command, fails=False, answers="", **variables):
    """`fails` can be None if either result is acceptable."""
    log, began = Path(os.environ.get("AIC_LOG", HOME / "play.log")), time.monotonic()
    with log.open("w") as file:
        code = subprocess.run(
            ["sh", "-ec", command],
            input=answers.encode(),
            stdout=file,
            stderr=file,
            env={**os.environ, **variables},
            start_new_session=True,
            check=False,
        ).returncode
    run = Run(log.read_text(), code, time.monotonic() - began)
    print(f"  {command.splitlines()[-1][:110]}: {run.seconds:.0f} s, exit code {code}", flush=True)
    assert fails in (None, bool(code)), log.read_text()[-6000:]
    return run


def read_guides():
    return "".join(page.read_text() for page in GUIDES)


def guide(word, host="", options="", **settings):
    """Runs the command of the guide that contains `word`."""
    command = next(line for line in read_guides().splitlines() if line.startswith("(cd ") and word in line)
    return shell(f"{command.replace('HOST', host)[:-1]} {options})", **settings)


def plan(old, new, *options):
    text = Path("cluster.aic").read_text()
    assert old in text, old
    Path("cluster.aic").write_text(text.replace(old, new))
    steps = aic("rollout", "build", *options)
    aic("build")
    return steps


def follow_text(old, new):
    blocks = re.findall(r"^## .*?```sh\n(.*?)```", plan(old, new), re.DOTALL | re.MULTILINE)
    return shell("cd build\n" + "".join(blocks), AIC_CONFIRM="three")


def follow_script(old, new):
    Path("rollout.sh").write_text(plan(old, new, "--script"))
    return shell("sh rollout.sh --yes", answers="y\n" * 5).says("The rollout is complete.")


def nodes():
    return {node["metadata"]["name"]: node for node in get("nodes")["items"]}


def is_cordoned(name):
    return nodes()[name]["spec"].get("unschedulable", False)


def boots():
    return {name: node["status"]["nodeInfo"]["bootID"] for name, node in nodes().items()}


def members():
    pki, pod = "/etc/kubernetes/pki/etcd", get("pods", "-n", "kube-system", "-l", "component=etcd")["items"][-1]
    command = f"etcdctl --cacert {pki}/ca.crt --cert {pki}/server.crt --key {pki}/server.key member list"
    rows = sh("kubectl", "-n", "kube-system", "exec", pod["metadata"]["name"], "--", *command.split())
    return sorted(row.split(", ")[2] for row in rows.splitlines())


def reinstall(*names):
    for name in names:
        subprocess.run(["ssh-keygen", "-R", lab.hosts[name].address], capture_output=True, check=False)
        lab.hosts[name].install()
    for name in names:
        lab.hosts[name].log_in()


def use_inventory():
    """Gives Ansible the user's settings, as a rollout describes."""
    (HOME / "password").write_text(PASSWORD)
    os.environ.update(
        ANSIBLE_INVENTORY=f"inventory.ini,{HOME}/hosts.yml",
        ANSIBLE_REMOTE_USER="user",
        ANSIBLE_BECOME_PASSWORD_FILE=str(HOME / "password"),
    )


def install():
    storage = f'storage vault : s3 {{ bucket = "backups", endpoint = "http://{mirror.ADDRESS}:9000" }}'
    three(
        ("host ws[3]", "host extra[2] : workstation { gpu = rtx_4090, gpus = 1 }\nhost ws[3]"),
        ("pool gpus { hosts = ws }", f'pool gpus {{ hosts = [ws, extra], gpu {{ driver = "580" }} }}\n{storage}'),
        ("vip = keepalived", "vip = keepalived, etcd { backup { storage = vault, keep = 2 } }"),
    )
    aic("lock")
    aic("build")
    (BUCKETS / "backups").mkdir(parents=True)
    server = ["minio", "server", "--quiet", "--address", f"{mirror.ADDRESS}:9000", BUCKETS]
    secrets = {"MINIO_ROOT_USER": "lab", "MINIO_ROOT_PASSWORD": 'se/cr+et"key', "MINIO_UPDATE": "off"}
    subprocess.Popen(server, env={**os.environ, **secrets}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    play("site.yml", fails=True).says("this machine has no file", "openssl rand")
    assert all(host.is_untouched() for host in lab.hosts.values())
    shell(re.search(r"^mkdir .*", read_guides(), re.MULTILINE)[0].replace("CLUSTER", "three"))
    (HOME / ".aic/three.s3").write_text('lab:se/cr+et"key\n')
    play("site.yml").says("Ready nodes: 5.")
    use_inventory()

    # The timer of another host can save at the same moment as the playbook.
    latest = get("lease", "-n", "kube-system", "aic-backup")["spec"]["holderIdentity"]
    backups = lab.hosts["ws-1"].run("aic-backup list").split()
    assert latest in backups, backups


def renew_certificates():
    def state():
        command = "openssl s_client -connect 127.0.0.1:6443 </dev/null 2>/dev/null | openssl x509 -noout -serial"
        return [[lab.hosts[f"ws-{i}"].run(text) for i in range(3)] for text in (command, "pgrep -x etcd")]

    serials, processes = state()
    assert "aic-certificates.timer" in lab.hosts["ws-0"].run("systemctl list-timers")
    lab.hosts["ws-0"].run("systemctl start aic-certificates")
    assert state() == [serials, processes]
    guide("certificates")
    assert not set(state()[0]) & set(serials) and state()[1] == processes
    lease = get("lease", "-n", "kube-system", "aic-certificates-ws-2")
    assert int(lease["spec"]["renewTime"][:4]) > time.gmtime().tm_year - 1
    assert not any(map(is_cordoned, nodes()))


def maintenance():
    follow_text("scheduler = kube", "scheduler = kube, maintenance = [extra[0]]")
    assert is_cordoned("extra-0")
    lab.hosts["extra-0"].off()
    assert play("site.yml").changed < 3
    lab.hosts["extra-0"].on()
    assert wait(lambda: lab.user.log_in(lab.hosts["extra-0"].address), 60)
    follow_text(", maintenance = [extra[0]]", "")
    assert not is_cordoned("extra-0")


def maintenance_of_a_dead_host():
    host = lab.hosts["extra-0"]
    host.off()
    shell("sh build/install/operate.sh down extra-0")
    follow_script("scheduler = kube", "scheduler = kube, maintenance = [extra[0]]").says("switched off?")
    assert "out-of-service" in str(nodes()["extra-0"]["spec"])
    host.on()
    assert wait(lambda: lab.user.log_in(host.address), 60)
    follow_script(", maintenance = [extra[0]]", "")
    assert not is_cordoned("extra-0") and "out-of-service" not in str(nodes()["extra-0"]["spec"])


def wait_for_checkpoints():
    job = (
        "mkdir /c; until [ -e /go ]; do sleep 1; done; for i in 1 2 3; do echo $i >>/c/state; sleep 2; done; sleep 999"
    )
    options = ["--image=example.com/job:1", "--env=AIC_CHECKPOINT_DIR=/c", "--command", "--", "sh", "-c", job]
    sh("kubectl", "-n", "kube-system", "run", "job", '--overrides={"spec": {"nodeName": "extra-0"}}', *options)
    sh("kubectl", "-n", "kube-system", "wait", "--for=condition=Ready", "pod/job", "--timeout=90s")
    shell("sh build/install/operate.sh checkpoints 1 extra-1")
    shell("sh build/install/operate.sh checkpoints 1 kube-system/job", fails=True).says("no new checkpoint")
    threading.Timer(5, sh, ["kubectl", "-n", "kube-system", "exec", "job", "--", "sh", "-c", ": >/go"]).start()
    assert shell("sh build/install/operate.sh checkpoints 60 extra-0", AIC_CHECKPOINT_QUIET="4").seconds > 9
    sh("kubectl", "-n", "kube-system", "delete", "pod", "job", "--grace-period=1")


def wait_for_replicas():
    """Longhorn's objects, without its controller."""

    def apply(kind, name, **spec):
        item = {"apiVersion": "longhorn.io/v1beta2", "kind": kind, "metadata": {"name": name}, "spec": spec}
        sh("kubectl", "apply", "-f", "-", stdin=json.dumps(item))

    for kind in ("Node", "Volume", "Replica", "Setting"):
        sh("kubectl", "apply", "-f", "-", stdin=json.dumps(operators.definition("longhorn.io", "v1beta2", kind, True)))
    sh("kubectl", "wait", "--for=condition=Established", "crd", "--all")
    apply("Node", "ws-1", disks={"default": {"allowScheduling": True}})
    apply("Volume", "data", numberOfReplicas=2)
    apply("Replica", "a", volumeName="data", nodeID="ws-0", healthyAt="then", failedAt="")
    apply("Replica", "b", volumeName="data", nodeID="ws-1", healthyAt="then", failedAt="now")
    shell("sh build/install/operate.sh storage ws-0", fails=True, AIC_TIMEOUT="1").says("too few healthy replicas")
    shell("sh build/install/operate.sh storage ws-1")
    apply("Replica", "b", volumeName="data", nodeID="ws-1", healthyAt="then", failedAt="")
    shell("sh build/install/operate.sh storage ws-0")
    sh("kubectl", "delete", "crd", *(f"{kind}.longhorn.io" for kind in ("nodes", "volumes", "replicas", "settings")))


def remove_workers():
    guide("remove.yml", "extra-7", fails=True, AIC_CONFIRM="three").says("no node and no etcd member named extra-7")
    guide("remove.yml", "extra-1", fails=True).says("Node extra-1, its pods", "Nothing was changed")
    assert not is_cordoned("extra-1")
    follow_script("host extra[2]", "host extra[1]")
    assert wait(lambda: lab.user.log_in(lab.hosts["extra-1"].address), 60)
    assert "extra-1" not in nodes() and lab.hosts["extra-1"].run("ls -A /var/lib/kubelet") == ""
    reinstall("extra-1")
    follow_script("host extra[1]", "host extra[2]")
    assert "extra-1" in nodes()
    lab.hosts["extra-1"].off()
    follow_script("host extra[2]", "host extra[1]")
    assert "extra-1" not in nodes()


def upgrade_driver():
    """A DaemonSet that follows the ClusterPolicy stands in for the GPU Operator."""

    def reconcile():
        policy = get("clusterpolicies")["items"][0]
        text = DRIVERS.replace("NAME", policy["metadata"]["name"]).replace("UID", policy["metadata"]["uid"])
        sh("kubectl", "apply", "-f", "-", stdin="---\n" + text.replace("VERSION", policy["spec"]["driver"]["version"]))
        return policy["spec"]["driver"]["version"]

    def images():
        pods = get("pods", "-A", "-l", "app.kubernetes.io/component=nvidia-driver")["items"]
        return [pod["spec"]["containers"][0]["image"] for pod in pods if pod["status"]["phase"] == "Running"]

    old = reconcile()
    assert wait(lambda: len(images()) == 4, 120)
    threading.Thread(target=wait, args=[lambda: time.sleep(3) or reconcile() != old, 300], daemon=True).start()
    follow_script('driver = "580"', 'driver = "595"').says("Node extra-0 runs driver 595.")
    assert len(images()) == 4 and all(":595." in image for image in images())
    assert not any(map(is_cordoned, nodes()))
    sh("kubectl", "-n", "kube-system", "delete", "daemonset", "driver")


def resume_script():
    before = boots()
    Path("rollout.sh").write_text(
        plan("hosts = [ws, extra],", 'hosts = [ws, extra], os { kernel_args = "quiet" },', "--script")
    )
    shell("sh rollout.sh", fails=True, answers="y\nn\n").says("Start this batch (", "Stopped.")
    with (HOME / "killed.log").open("w") as log:
        script = subprocess.Popen(
            ["sh", "rollout.sh", "--yes"], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
        )
    assert wait(
        lambda: (
            api_answers()
            and "true" in sh("kubectl", "get", "node", "ws-1", "-o", "jsonpath={.spec.unschedulable}", codes=(0, 1))
        ),
        400,
    )
    os.killpg(script.pid, signal.SIGKILL)
    first = boots()["ws-0"]
    run = shell("sh rollout.sh --yes").says("Batch 2 of 4", "The rollout is complete.")
    assert "Batch 1 of" not in run.text and boots()["ws-0"] == first
    assert not set(boots().values()) & set(before.values()) and not any(map(is_cordoned, nodes()))


def replace_first_server():
    reinstall("ws-0")
    assert wait(api_answers, 60)
    shell("sh build/install/operate.sh etcd ws-1", fails=True, AIC_TIMEOUT="1").says("would lose its quorum", "ws-0")
    guide("remove.yml", "ws-1", fails=True, AIC_CONFIRM="three").says("would lose its quorum")
    guide("site.yml --limit", "ws-0")
    shell("sh build/install/operate.sh etcd")
    assert members() == ["ws-0", "ws-1", "ws-2"]


def remove_live_server():
    lab.hosts["ws-1"].run("systemctl start aic-snapshot; ls /var/backups/aic-etcd/*.tar")
    guide("remove.yml", "ws-1", AIC_CONFIRM="three").says("The etcd member ws-1")
    assert lab.hosts["ws-1"].run("ls -A /var/backups/aic-etcd") == "", "the host keeps the keys"
    assert wait(api_answers, 60) and members() == ["ws-0", "ws-2"] and "ws-1" not in nodes()
    guide("site.yml --limit", "ws-1")
    assert members() == ["ws-0", "ws-1", "ws-2"]


def restore():
    sh("kubectl", "create", "secret", "generic", "old", "--from-literal=word=remembered")
    for _ in range(2):
        lab.hosts["ws-2"].run("aic-backup save && sleep 1")
    assert len(lab.hosts["ws-2"].run("aic-backup list").split()) == 2
    assert not any(b"PRIVATE KEY" in path.read_bytes() for path in BUCKETS.rglob("*") if path.is_file())
    sh("kubectl", "create", "secret", "generic", "new")
    guide("restore.yml", fails=True, AIC_CONFIRM="three").says("still belongs to a cluster")
    worker, servers = boots()["extra-0"], ["ws-0", "ws-1", "ws-2"]
    reinstall(*servers)
    (HOME / "wrong").write_text("x" * 40 + "\n")
    guide("restore.yml", options=f"-e aic_backup_key={HOME}/wrong", fails=True).says("the key is wrong")
    guide("restore.yml", options="-e aic_backup=missing", fails=True).says("no backup is named missing")
    guide("restore.yml", fails=True).says("This restores three-", "Nothing was changed")
    assert all(lab.hosts[name].is_untouched() for name in servers)
    guide("restore.yml", AIC_CONFIRM="three").says("Ready nodes: 4.")
    secrets = {item["metadata"]["name"]: item.get("data") for item in get("secrets")["items"]}
    assert base64.b64decode(secrets["old"]["word"]) == b"remembered" and "new" not in secrets
    assert members() == servers and boots()["extra-0"] == worker


STAGES = [
    install,
    renew_certificates,
    maintenance,
    maintenance_of_a_dead_host,
    wait_for_checkpoints,
    wait_for_replicas,
    remove_workers,
    upgrade_driver,
    resume_script,
    replace_first_server,
    remove_live_server,
    restore,
]


def operations():
    for stage in STAGES:
        began = time.monotonic()
        stage()
        print(f"{stage.__name__}: {time.monotonic() - began:.0f} s", flush=True)


def new_port_and_package():
    """A rollout prepares the hosts, although only the install plan changes for them."""
    longhorn = "storage disks : longhorn { hosts = ws, capacity = 1TB }"
    volume = "volume home { storage = disks, size = 10GB, access = read_write_once }"
    host = one_host(('mount  { volume = home, path = "/data" }', ""), (volume, ""), (longhorn, ""))
    play("site.yml")
    use_inventory()
    boot = boots()

    def is_open(port):
        """No program listens, so an open port refuses the connection. The firewall does not answer."""
        with socket.socket() as client:
            client.settimeout(3)
            return client.connect_ex((host.address, port)) == errno.ECONNREFUSED

    route = operators.definition("gateway.networking.k8s.io", "v1", "TCPRoute", True)
    sh("kubectl", "apply", "-f", "-", stdin=json.dumps(route))
    lab.add_server("10.10.0.6", 5432)
    assert not is_open(5432)
    # The probes use the first port.
    follow_script(
        "auth = own }", "auth = own }\nport db { number = 5432, protocol = tcp, expose = office, auth = own }"
    )
    assert is_open(5432) and not is_open(5433)

    lab.add_server("10.10.0.7", 2049)
    assert not host.run("command -v mount.nfs || true")
    follow_text("pool gpus {", 'storage files : nfs { server = "10.10.0.7:/data", capacity = 1TB }\npool gpus {')
    assert host.run("command -v mount.nfs") and boots() == boot


TESTS = {"operations": operations, "new-port-and-package": new_port_and_package}
