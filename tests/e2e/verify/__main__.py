"""Plants cabling faults in ibsim and between lldpd instances, and runs the acceptance scripts."""

import collections
import csv
import json
import os
import random
import subprocess
from pathlib import Path

import stages

from kit.bundle import build, json_report
from kit.namespaces import add_node, inside, ip, wait
from kit.runner import aic, main, sh

DESIGN = """use std
cluster test { kubernetes = "1.36", existing = [kubernetes] }
rack su[4] { height = 48U, power = 30kW, host dgx[2] : dgx_a100 }
fabric compute : infiniband { attach = su.dgx.rail, topology : rail_optimized { unit = 4, spines = 2 }, leaf = qm8700 }
pool gpus { hosts = su.dgx }
"""
ETHERNET = """use std
cluster test { kubernetes = "1.36", existing = [kubernetes], extras = [acceptance] }
system box : server_1u { nic lan : ethernet_25g { interfaces = ["eth0"] } }
rack r[3] { height = 48U, power = 30kW, host node[2] : box }
fabric lan : ethernet { attach = r.node.lan, topology : rail_optimized { unit = 2, spines = 2 }, leaf = sn3420, spine = sn3420 }
pool all_nodes { hosts = r.node }
"""


def planned(design):
    """Returns the two ends of each cable, by label."""
    Path("cluster.aic").write_text(design)
    aic("build")
    rows = csv.DictReader(Path("build/network/cables.csv").read_text().splitlines())
    return {row["label"]: [(row[f"{side}_device"], row[f"{side}_port"]) for side in "ab"] for row in rows}


def plant(cables, generator, kinds, count):
    """Returns the faulty cabling, its narrow cables, and the labels of each fault."""
    cables, narrow, faults, used = {label: list(ends) for label, ends in cables.items()}, set(), [], set()
    while len(faults) < count:
        kind, (a, b) = generator.choice(kinds), generator.sample(sorted(cables.keys() - used), 2)
        if kind == "swap":
            # Swapping the upper ends is a fault if both cables get another device.
            is_same_tier = ("leaf" in cables[a][0][0]) == ("leaf" in cables[b][0][0])
            is_parallel = cables[a][0][0] == cables[b][0][0] and "leaf" in cables[a][0][0]
            if cables[a][1][0] == cables[b][1][0] or is_parallel or not is_same_tier:
                continue
            cables[a][1], cables[b][1] = cables[b][1], cables[a][1]
        elif kind == "missing":
            del cables[a]
        else:
            narrow.add(a)
        faults.append({a, b} if kind == "swap" else {a})
        used |= faults[-1]
    return cables, narrow, faults


def score(cables, observe, kinds, rounds):
    """Each round has one or two faults. Each must be reported once, with exactly its cables."""
    generator, found, total = random.Random(49), 0, 0
    for count in [0, *rounds]:
        faulty, narrow, faults = plant(cables, generator, kinds, count)
        report = json_report("verify", "cluster.aic", observe(faulty, narrow))
        reported = [{label for label in cables if label in json.dumps(finding)} for finding in report["diagnostics"]]
        if not count:
            assert not reported, report
            row = next(row for row in report["coverage"] if row["subject"] == "cables")
            assert (row["passed"], row["failed"], row["not_checked"]) == (len(cables), 0, 0)
        assert len(reported) <= count, (faults, report)
        found, total = found + sum(reported.count(fault) == 1 for fault in faults), total + count
    print(f"{found} of {total} faults were reported once and at the right cables")
    assert found == total


def netfile(cables, narrow):
    def end(device, port):
        return (device, int(port.split("/")[1])) if "/" in port else (f"{device} mlx5_{port.removeprefix('rail')}", 1)

    peers = collections.defaultdict(dict)
    for label, ends in cables.items():
        a, b = (end(*one) for one in ends)
        width = 2 if label in narrow else 4
        peers[a[0]][a[1]], peers[b[0]][b[1]] = (*b, width), (*a, width)
    guids = {node: 0x0002C90300100000 + 16 * index for index, node in enumerate(sorted(peers))}
    names = {node: f"{'H' if ' ' in node else 'S'}-{guid:016x}" for node, guid in guids.items()}
    for node in sorted(peers):
        yield f"\nvendid=0x2c9\ndevid=0x101b\nsysimgguid={guids[node]:#x}"
        if " " in node:
            yield f'caguid={guids[node]:#x}\nCa 1 "{names[node]}" # "{node}"'
        else:
            yield f'switchguid={guids[node]:#x}\nSwitch 40 "{names[node]}" # "MF0;{node}:MQM8700/U1" enhanced port 0 lid 0 lmc 0'
        for port, (peer, peer_port, width) in sorted(peers[node].items()):
            yield f'[{port}] "{names[peer]}"[{peer_port}] # {"lid 0 lmc 0 " if " " in node else ""}"peer" lid 0 {width}xHDR'


def infiniband(tool):
    def observe(cables, narrow):
        Path("net").write_text("\n".join(netfile(cables, narrow)) + "\n")
        with subprocess.Popen(
            ["ibsim", "-s", "-n", "net"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        ) as sim:
            try:
                assert wait(lambda: "@sim:ctl" in Path("/proc/net/unix").read_text())
                Path("scan.txt").write_text(sh("ibsim-run", tool))
            finally:
                sim.kill()
        return "scan.txt"

    score(planned(DESIGN), observe, ["swap", "swap", "missing", "narrow"], [1, 2] * 5)


def lldp():
    cables = planned(ETHERNET)
    devices = sorted({device for ends in cables.values() for device, _ in ends})
    collect = Path("build/acceptance/collect.sh").resolve()

    def interface(port):
        return port if port.startswith("swp") else "eth0"

    def observe(faulty, _):
        for device in devices:
            add_node(device)
        for (a, a_port), (b, b_port) in faulty.values():
            ip(
                a,
                f"link add {interface(a_port)} type veth peer name {interface(b_port)} netns {b}",
                f"link set {interface(a_port)} up",
            )
            ip(b, f"link set {interface(b_port)} up")
        # Each device gets its own host name, sysfs and lldpd socket.
        script = """mount -t tmpfs run /run; mount -t sysfs sys /sys; hostname "$0"
            printf 'configure system hostname %s\\nconfigure lldp tx-interval 1\\nconfigure lldp portidsubtype ifname\\n' "$0" >/run/lldpd.conf
            lldpd -d -O /run/lldpd.conf 2>/dev/null & sleep 8; sh "$1" >"results/$0.txt"; sleep 2; kill $!"""
        os.makedirs("results", exist_ok=True)
        running = []
        for device in devices:
            with inside(device):
                running.append(subprocess.Popen(["unshare", "--mount", "--uts", "sh", "-c", script, device, collect]))
        for process in running:
            process.wait()
        for device in devices:
            sh("ip", "netns", "delete", device)
            # The hosts of this test are not the design's hardware, so only LLDP counts.
            file = Path(f"results/{device}.txt")
            sections = file.read_text().split("### aic 1 run ")
            [neighbors] = [section for section in sections if section.startswith("facts lldpctl")]
            file.write_text("### aic 1 run ".join([sections[0], neighbors]))
        return "results"

    score(cables, observe, ["swap"], [1, 2, 1, 2, 2, 2])


def scripts():
    """Runs collect.sh and the fio jobs through run.sh. A local shell stands in for SSH."""
    build("workstations")
    Path("/var/tmp/bin").mkdir()
    without_cluster = "echo 'error: current-context is not set' >&2; exit 1"
    for name, text in {"ssh": 'exec sh -c "$2"', "kubectl": without_cluster}.items():
        Path(f"/var/tmp/bin/{name}").write_text(f"#!/bin/sh\n{text}\n")
        Path(f"/var/tmp/bin/{name}").chmod(0o755)
    os.environ.update(SSH="ssh", PATH="/var/tmp/bin:" + os.environ["PATH"])
    sh("mount", "-t", "tmpfs", "scratch", "/var/lib")
    for stage in ("collect", "etcd"):
        sh("sh", "build/acceptance/run.sh", stage)
    assert not os.listdir("/var/lib")
    report = json.loads(aic("verify", "results", "--format", "json", "--html", "report.html", codes=(1,)))
    coverage = {row["subject"]: row for row in report["coverage"]}
    assert coverage["etcd latency"]["passed"] and not coverage["etcd latency"]["not_checked"], coverage
    # This machine has neither the hardware nor the addresses of the design.
    assert {finding["code"] for finding in report["diagnostics"]} == {"AIC2001", "AIC2005", "AIC2013"}, report
    page = sh("chromium", "--headless", "--no-sandbox", "--dump-dom", "report.html")
    assert "Repairs by rack" in page


main(
    {
        "ibnetdiscover": lambda: infiniband("ibnetdiscover"),
        "iblinkinfo": lambda: infiniband("iblinkinfo"),
        "lldp": lldp,
        "scripts": scripts,
        "stages": stages.test,
    }
)
