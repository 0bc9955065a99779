"""Installs Ceph and changes its design, with only the printed steps. A guest checks its files after each change."""

import re
from pathlib import Path

import bundle
import ceph_csi
import guest
import lab
import machines
import results
import rook

from kit.namespaces import wait
from kit.runner import aic

DESIGN = """
system store : cpu_1u { disk osd[1] : nvme_960, link cpu[0] -- osd : pcie }
system growing : cpu_1u { disk osd[1] : nvme_960, link cpu[0] -- osd : pcie }
rack a { host p : store, host q : store }
rack b { host r : store, host s : growing }
pool older { hosts = [a.p, a.q, b.r, b.s] }
storage ceph : ceph {
  hosts = [a.p, a.q, b.r, b.s], disks = osd, network = lan
  filesystem files { replicas = 3, failure_domain = host }
  block blocks { replicas = 3, failure_domain = host }
  filesystem coded_files { erasure { data = 2, parity = 2 } }
  block coded_blocks { erasure { data = 2, parity = 2 } }
}
volume files { storage = ceph.files, size = 1GB, access = read_write_many }
volume blocks { storage = ceph.blocks, size = 1GB, access = read_write_once }
volume coded_files { storage = ceph.coded_files, size = 1GB, access = read_write_many }
volume coded_blocks { storage = ceph.coded_blocks, size = 1GB, access = read_write_once }
workload app : service {
  pool = services, image = "nginx:1.29.1", cpu = 1, memory = 1GiB
  mount { volume = files, path = "/files" }
  mount { volume = blocks, path = "/blocks" }
  mount { volume = coded_files, path = "/coded-files" }
  mount { volume = coded_blocks, path = "/coded-blocks" }
}
"""
ONE_DISK, TWO_DISKS = (f"growing : cpu_1u {{ disk osd[{count}]" for count in (1, 2))


def edit(edits):
    text = Path("cluster.aic").read_text()
    for old, new in edits.items():
        assert old in text, old
        text = text.replace(old, new)
    Path("cluster.aic").write_text(text)


def roll_out(edits):
    edit(edits)

    evacuation = drain = None
    for line in lab.plan():
        lab.follow(line)

        # Manual work on a drained host switches it off and on.
        if drain and line.startswith("# By hand"):
            machines.reboot(drain[1])
        drain = re.search(r"operate\.sh drain (\S+)$", line)

        evacuation = re.search(r"ceph-evacuate-disks (\S+) (\S+)$", line) or evacuation
        if evacuation and line.startswith("# By hand"):
            machines.pull_disk(*evacuation.groups())
            evacuation = None


def check_layout():
    hosts = [host for host in bundle.hosts().values() if "storage" in host.get("roles", [])]
    planned = {host["name"]: (host["rack"], ["up"] * len(bundle.disk_sizes(host, "osd"))) for host in hosts}
    found = rook.layout()
    assert found == planned, found


def check_monitors():
    racks = {host["address"]: host["rack"] for host in bundle.hosts().values()}
    found = sorted(racks[address] for address in rook.quorum_addresses())
    assert found == ["a", "b", "c"], found


def install():
    bundle.build(DESIGN)
    aic("lock")
    lab.start("rook-ceph")
    rook.use_pinned_crds()
    rook.reduce_load()

    lab.run("sh install/install.sh --yes --no-wait")
    assert wait(rook.is_ready, 1200), "Rook's objects did not become Ready"
    check_layout()

    volumes = ceph_csi.provision()
    assert len(volumes) == 4
    return volumes


def record_mounts():
    cluster = bundle.storage("CephCluster")[0]["spec"]
    classes = {item["metadata"]["name"]: item["parameters"] for item in bundle.storage("StorageClass")}
    fields = {"csi": cluster["csi"], "network": cluster["network"]}
    results.record("mounts", {"design": bundle.COMMON + DESIGN, "cluster": fields, "classes": classes})


def second_apply():
    """Rook can need minutes to reach the OSDs, and no pod changes until then."""
    lab.install_again(await_operator=lambda: lab.run("sh install/operate.sh ceph-clean"))


def added_disk():
    roll_out({ONE_DISK: TWO_DISKS})


def second_pool():
    roll_out(
        {
            "host s : growing": 'host s : growing, host t : store { hostname = "t" }',
            "storage ceph": "pool newer { hosts = [b.t] }\nstorage ceph",
            "], disks": ", b.t], disks",
        }
    )


def third_rack():
    roll_out(
        {
            "pool newer { hosts = [": "rack c { host u : store }\npool newer { hosts = [c.u, ",
            "], disks": ", c.u], disks",
        }
    )
    check_monitors()


def failure_domain():
    roll_out({"failure_domain = host": "failure_domain = rack"})
    for pool in ("files-metadata", "files-data0", "blocks"):
        assert rook.failure_domain(pool) == "rack", pool


def moved_host():
    host = ', host t : store { hostname = "t" }'
    edit({host: "", "host u : store": f"host u : store{host}", "b.t": "c.t"})
    aic("mv", "b.t", "c.t")
    roll_out({})
    check_monitors()


def removed_disk():
    roll_out({TWO_DISKS: ONE_DISK})


def lose_rack(volumes):
    """The erasure-coded pools have the failure domain `host`, so they pause until Ceph has restored their chunks."""
    lost = {name: host["address"] for name, host in bundle.hosts().items() if host["rack"] == "a"}
    for name in lost:
        machines.switch_off(name)

    assert wait(lambda: all(rook.layout()[name] == ("a", ["down"]) for name in lost), 300)
    assert wait(lambda: rook.is_served_without("files", lost.values()), 300), "no metadata server has taken over"
    guest.visit([volume for volume in volumes if "coded" not in volume.name], "lost_rack")

    lab.run(f"sh install/operate.sh ceph-recover {' '.join(lost)}")
    assert wait(lambda: rook.is_served_without("coded-files", lost.values()), 300), "no metadata server has taken over"
    guest.visit(volumes, "recovered")


def install_twice():
    install()
    second_apply()
    check_layout()


def sequence():
    volumes = install()
    guest.visit(volumes, "first")
    record_mounts()

    for change in (second_apply, added_disk, second_pool, third_rack, failure_domain, moved_host, removed_disk):
        with rook.state_on_failure():
            change()
            check_layout()
            guest.visit(volumes, change.__name__)

    lose_rack(volumes)
