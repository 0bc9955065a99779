"""Follows the manual's procedures for etcd with the bundle's scripts, on three hosts with a real etcd."""

import importlib
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace

from kit.bundle import DESIGN
from kit.namespaces import add_node, ip
from kit.runner import aic, sh

THREE_HOSTS = """use std
cluster lab { kubernetes = "1.34" }
rack r { host head[3] : control_plane_1u, host worker : cpu_1u }
fabric lan : ethernet { attach = all, leaf = sn5610 }
network lan { cidr = 10.10.0.0/24 }
control_plane { hosts = r.head, endpoint = 10.10.0.6, etcd { disk = etcd } }
pool services { hosts = r.worker }
"""
HOSTS, MOCKS = Path("/var/tmp/hosts"), Path("/var/tmp/mocks")
MOCKED = "blkid ctr kubeadm kubectl kubelet lsblk mkfs.ext4 mount systemctl udevadm wipefs"
PKI = "/etc/kubernetes/pki/etcd"
ETCDCTL = f"etcdctl --cacert {PKI}/ca.crt --cert {PKI}/healthcheck-client.crt --key {PKI}/healthcheck-client.key"
SNAPSHOTS = "/var/backups/aic-etcd"

# Runs a command on a host. The host sees none of this machine's disks.
ENTER = """#!/bin/sh -e
if [ "$1" != --inside ]; then
  exec nsenter --mount=/proc/1/ns/mnt --net=/run/netns/{name} unshare --mount --uts "$0" --inside "$1"
fi
PATH=/usr/bin
hostname {name}
for directory in etc opt var/lib var/backups dev; do mount --bind {root}/$directory /$directory; done
[ ! -e {root}/mounted ] || mount --bind {root}/disk /var/lib/etcd
export AIC_HOST={name} AIC_ADDRESS={address} PATH={path}
exec sh -ec "$2"
"""


class Host:
    def __init__(self, plan, index):
        self.plan, self.name = plan, plan["servers"][index]
        self.root, address = HOSTS / self.name, f"10.10.0.{index + 2}"
        for directory in ("etc", "upper", "work", "opt", "var/lib/etcd", "var/backups", "dev", "disk"):
            (self.root / directory).mkdir(parents=True)
        layers = f"lowerdir=/etc,upperdir={self.root}/upper,workdir={self.root}/work"
        sh("mount", "-t", "overlay", "-o", layers, "lab", self.root / "etc")
        for device, minor in {"null": 3, "zero": 5, "urandom": 9, "vdz": 5}.items():
            sh("mknod", self.root / "dev" / device, "c", "1", str(minor))

        path = f"{MOCKS}:/opt/aic/bin:{os.environ['PATH']}"
        (self.root / "enter").write_text(ENTER.format(name=self.name, root=self.root, address=address, path=path))
        (self.root / "enter").chmod(0o755)

        add_node(self.name)
        sh(*f"ip link add {self.name} master lan up type veth peer lan0 netns {self.name}".split())
        ip(self.name, f"address add {address}/24 dev lan0", "link set lan0 up", "route add default via 10.10.0.1")

    def attempt(self, command, stdin=""):
        return subprocess.run([self.root / "enter", command], input=stdin, text=True, capture_output=True, check=False)

    def run(self, command, stdin=""):
        result = self.attempt(command, stdin)
        assert result.returncode == 0, f"{self.name}: {command}: {result.stdout}{result.stderr[-2000:]}"
        return result.stdout

    def refuses(self, command, reason):
        result = self.attempt(command)
        assert result.returncode and reason in result.stderr, f"{command}: {result.stdout}{result.stderr}"

    def steps(self, name, role):
        return [step for step in self.plan["steps"] if step["name"] == name and role in step["roles"]]

    def run_steps(self, name, role, first=None):
        for step in self.steps(name, role):
            if step.get("joined_only") or "unless" in step and self.attempt(step["unless"]).returncode == 0:
                continue
            if "credentials" in step:
                self.run("aic-host unpack", first.run(step["credentials"]))
            self.run(step["run"])

    def configure(self, role):
        for file in self.plan["files"]:
            if role in file["roles"] and file.get("pool", "control-plane") == "control-plane":
                sh("install", "-D", "-m", file["mode"], f"build/{file['source']}", f"{self.root}{file['path']}")
        self.run_steps("etcd-disk", role)
        self.run_steps("encryption", role)

    def replace_disk(self):
        self.run("kubelet stop")
        sh("rm", "-rf", "disk", "label", "mounted", cwd=self.root)
        (self.root / "disk").mkdir()

    def has_joined(self):
        return self.attempt(self.plan["joined"]).returncode == 0

    def keys(self):
        return self.run(f"cat /etc/kubernetes/pki/ca.key /etc/kubernetes/aic/encryption.yaml {PKI}/ca.key")


def start():
    DESIGN.write_text(THREE_HOSTS)
    aic("build")
    os.environ["PROGRAMS"] = str(Path(shutil.which("kubeadm")).parent)
    MOCKS.mkdir()
    for name in MOCKED.split():
        (MOCKS / name).symlink_to(Path(__file__).resolve().with_name("etcd_host.py"))

    sh("ip", "link", "add", "lan", "up", "type", "bridge")
    plan = json.loads(Path("build/hosts/install-plan.json").read_text())
    hosts = [Host(plan, index) for index in range(3)]
    site(hosts, hosts)
    hosts[0].run(f"{ETCDCTL} put old value")
    return hosts


def leader(hosts):
    """The host that the playbook's lookup chooses to create the cluster, or to serve the credentials."""
    sys.modules["ansible.plugins.lookup"] = SimpleNamespace(LookupBase=object)
    sys.path.append("build/ansible/lookup_plugins")
    lookup = importlib.import_module("aic_cluster").LookupModule()
    lookup._templar = SimpleNamespace(template=list)

    hostvars = {}
    for host in hosts:
        facts = {"boot_id": host.name, "joined": host.has_joined(), "errors": []}
        hostvars[host.name] = {"aic_contact": {}, "aic_facts": facts}
    variables = {"hostvars": hostvars, "ansible_play_hosts_all": list(hostvars), "aic_preflight_ignore": ["addresses"]}
    variables["groups"] = {"control_plane": list(hostvars), "maintenance": []}

    (cluster,) = lookup.run([[]], variables, upgrade=False)
    assert not cluster["errors"], cluster
    return next(host for host in hosts if host.name == cluster["first"])


def site(hosts, limit, snapshot=None):
    """The steps of site.yml for etcd, or those of restore.yml."""
    first = leader(hosts)
    for host in limit:
        role = "first" if host is first else "server"
        host.configure(role)
        if snapshot and host is first:
            host.run(f"aic-kubeadm restore-snapshot {snapshot} {host.plan['endpoint']}")
        host.run_steps("join", role, first)


def assert_one_cluster(hosts, keys):
    clusters = set()
    for host in hosts:
        members = json.loads(host.run(f"{ETCDCTL} member list -w json"))
        assert sorted(member["name"] for member in members["members"]) == [host.name for host in hosts], members
        assert host.run(f"{ETCDCTL} get old --print-value-only") == "value\n", host.name
        assert host.keys() == keys, host.name
        clusters.add(members["header"]["cluster_id"])
    assert len(clusters) == 1, clusters


def remove(hosts, host):
    """The steps of remove.yml for etcd."""
    # etcd refuses a removal until its members have been connected for five seconds.
    time.sleep(6)
    other = next(other for other in hosts if other is not host)
    other.run(
        f"AIC_KUBECTL=kubectl AIC_TIMEOUT=60 sh -s -- leave {host.name}", Path("build/install/operate.sh").read_text()
    )
    host.run_steps("reset", "server")


def replaced_disk():
    hosts = first, second, _ = start()
    keys, step = first.keys(), first.steps("etcd-disk", "first")[0]["run"]

    # The first host has a failed disk. Its manifest lists no other member.
    first.replace_disk()
    first.refuses(step, "Replace an etcd disk")
    assert not (first.root / "label").exists()

    (first.root / "label").touch()
    first.refuses(step, "Replace an etcd disk")
    assert not (first.root / "mounted").exists()

    # Without the refusal, the host serves an empty cluster. With a link to its peers, the result depends on timing.
    sh("ip", "link", "set", first.name, "down")
    first.run("touch /var/lib/aic/joining; " + step + "; rm /var/lib/aic/joining")
    first.run("kubelet start")
    assert first.run(f"{ETCDCTL} get old") == ""
    first.replace_disk()
    sh("ip", "link", "set", first.name, "up")

    remove(hosts, first)
    site(hosts, [first])
    assert_one_cluster(hosts, keys)

    # The disk of the second host is only slow.
    remove(hosts, second)
    second.replace_disk()
    site(hosts, [second])
    assert_one_cluster(hosts, keys)

    # A disk that returns with its data is mounted again, and a repeated run changes nothing.
    second.run("kubelet stop")
    (second.root / "mounted").unlink()
    site(hosts, hosts)
    second.run("kubelet start")
    assert_one_cluster(hosts, keys)


def snapshots():
    hosts = first, second, _ = start()
    keys, directory = first.keys(), Path(f"{second.root}{SNAPSHOTS}")

    def save():
        return second.run("sleep 1; aic-kubeadm snapshot").split("/")[-1].strip()

    names = [save() for _ in range(7)]
    assert sorted(os.listdir(directory)) == names[2:]
    assert {path.stat().st_mode & 0o077 for path in (directory, *directory.iterdir())} == {0}
    assert os.listdir(second.root / "disk") == ["member"]

    # A failed run keeps the older snapshots.
    full = f"mount=/usr/bin/mount; $mount -t tmpfs -o size=16k lab {SNAPSHOTS}; aic-kubeadm snapshot"
    second.refuses(full, "15% of that file system must stay free")
    first.run(f"{ETCDCTL} put later value")
    for host in hosts:
        host.replace_disk()
    second.refuses("aic-kubeadm snapshot", "/var/lib/etcd/member")
    assert sorted(os.listdir(directory)) == names[2:]

    for host in hosts:
        host.run_steps("reset", "server")
    assert sorted(os.listdir(directory)) == names[2:]

    copy = shutil.copy(directory / names[-1], "/var/tmp/etcd.tar")
    assert sh("tar", "-xOf", copy, "about").startswith("lab v1.34.")
    second.run_steps("erase-snapshots", "server")
    assert not os.listdir(directory)

    damaged = Path("/var/tmp/damaged.tar")
    damaged.write_bytes(Path(copy).read_bytes().replace(b"value", b"other"))
    first.refuses(f"aic-kubeadm restore-snapshot {damaged} unused", "does not match its checksum")

    site(hosts, hosts, copy)
    assert_one_cluster(hosts, keys)
    assert first.run(f"{ETCDCTL} get later") == ""


TESTS = {"etcd-replaced-disk": replaced_disk, "etcd-snapshots": snapshots}
