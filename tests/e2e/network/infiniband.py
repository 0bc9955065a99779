"""Runs OpenSM on ibsim with a bundle's files, and follows its routes. Usage: infiniband.py BUNDLE FABRIC."""

import collections
import graphlib
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from lab import rows

from kit.namespaces import check, failures, isolate, wait


class Fabric:
    """A node is a switch, or one port of a host. A cable end is a node and a port number."""

    def __init__(self, directory, name, failed=None):
        self.switches, self.peers = collections.defaultdict(list), collections.defaultdict(dict)
        for row in rows(directory / "ports.csv"):
            if row["fabric"] == name:
                self.switches[row["device"]].append(row["port"])
        self.trunks = {}
        for row in rows(directory / "cables.csv"):
            if row["fabric"] == name and failed not in (row["cable"], row["a_device"], row["b_device"]):
                a, b = (self.end(row[f"{side}_device"], row[f"{side}_port"]) for side in "ab")
                self.peers[a[0]][a[1]], self.peers[b[0]][b[1]] = b, a
                if a[0] in self.switches:
                    self.trunks[row["cable"]] = (a, b)
        self.guids = {node: 0x0002C90300100000 + 16 * index for index, node in enumerate(self.peers)}

    def end(self, device, port):
        return (device, self.switches[device].index(port) + 1) if device in self.switches else (f"{device} {port}", 1)

    def id(self, node):
        return f"{'S' if node in self.switches else 'H'}-{self.guids[node]:016x}"

    def subnet(self, start):
        nodes, pending = set(), {start}
        while pending:
            nodes |= pending
            pending = {peer for node in pending for peer, _ in self.peers[node].values()} - nodes
        return nodes

    def netfile(self):
        for node, ports in self.peers.items():
            guid, is_switch = self.guids[node], node in self.switches
            yield f"\nvendid=0x2c9\ndevid={'0xd2f0' if is_switch else '0x101b'}\nsysimgguid={guid:#x}"
            if is_switch:
                yield f'switchguid={guid:#x}\nSwitch {len(self.switches[node])} "{self.id(node)}" # "MF0;{node}:MQM8700/U1" enhanced port 0 lid 0 lmc 0'
            else:
                yield f'caguid={guid:#x}\nCa 1 "{self.id(node)}" # "{node}"'
            for port, (peer, peer_port) in sorted(ports.items()):
                yield f'[{port}] "{self.id(peer)}"[{peer_port}] # {"" if is_switch else "lid 0 lmc 0 "}"peer" lid 0 4xHDR'


def route(fabric, prefix, manager, out):
    """Runs the generated roots script and OpenSM on `manager`. Returns the forwarding tables."""
    (out / "net").write_text("\n".join(fabric.netfile()) + "\n")
    settings = Path(f"{prefix}-opensm.conf").read_text()
    (out / "opensm.conf").write_text(re.sub(r"(?m)^root_guid_file .*", f"root_guid_file {out}/roots", settings))
    env = dict(
        os.environ, IBSIM_SOCKNAME=out.name, SIM_HOST=fabric.id(manager), OSM_CACHE_DIR=str(out), OSM_TMP_DIR=str(out)
    )

    def run(*command):
        return subprocess.run(
            ["ibsim-run", *command], env=env, cwd=out, capture_output=True, text=True, timeout=300, check=True
        ).stdout

    sizes = [
        "-N",
        len(fabric.guids) + 8,
        "-S",
        len(fabric.switches) + 8,
        "-P",
        2 * len(fabric.guids) + 160 * len(fabric.switches),
    ]
    with subprocess.Popen(
        ["ibsim", "-s", "-n", *map(str, sizes), out / "net"],
        env=env,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as simulator:
        try:
            wait(lambda: f"@{out.name}:ctl" in Path("/proc/net/unix").read_text())
            if "root_guid_file" in settings:
                (out / "roots").write_text(run(f"{prefix}-roots.sh"))
            run(
                "opensm",
                "-F",
                "opensm.conf",
                "-P",
                f"{prefix}-partitions.conf",
                "-o",
                "-e",
                "-D",
                "0x43",
                "-t",
                "5000",
                "-f",
                out / "log",
            )
        finally:
            simulator.kill()
    log = (out / "log").read_text()
    engine = (re.findall(r"(\w+) tables configured on all switches", log) or ["none"])[-1]
    # Only NVIDIA's subnet manager has these engines, so their fallback must run.
    engines = [
        name for name in re.search(r"routing_engine (\S+)", settings)[1].split(",") if name not in ("ar_updn", "dfp2")
    ]
    check(
        "SUBNET UP" in log and engine in engines, f"the subnet of {manager} is up with {engine}; configured: {engines}"
    )
    nodes, tables = {guid: node for node, guid in fabric.guids.items()}, collections.defaultdict(dict)
    for line in (out / "opensm-lfts.dump").read_text().splitlines():
        if match := re.match(r"Unicast.* guid (0x\w+)", line):
            table = tables[nodes[int(match[1], 16)]]
        elif match := re.match(r"0x\w+ (\d+) # Channel Adapter portguid (0x\w+)", line):
            table[nodes[int(match[2], 16) - 1]] = int(match[1])
    return tables


def check_routes(fabric, nodes, tables):
    ports = nodes - set(fabric.switches)
    lost, dependencies = 0, collections.defaultdict(set)
    for leaf in {fabric.peers[port][1][0] for port in ports}:
        for target in ports:
            node, hops = leaf, []
            while len(hops) < 16 and (port := tables[node].get(target)) in fabric.peers[node]:
                hops.append((node, port))
                node = fabric.peers[node][port][0]
            lost += node != target
            for index, hop in enumerate(hops[1:]):
                dependencies[hops[index]].add(hop)
    trunks = [ends for ends in fabric.trunks.values() if ends[0][0] in nodes]
    used = sum(any(end in dependencies for end in ends) for ends in trunks)
    check(
        not lost,
        f"{lost} routes to {len(ports)} ports are missing; {used} of {len(trunks)} links between switches have a route",
    )
    try:
        graphlib.TopologicalSorter(dependencies).prepare()
    except graphlib.CycleError as error:
        check(False, f"credit loop: {error.args[1]}")


def main(bundle, name):
    directory, prefix = bundle / "network", bundle / "network/switches" / name
    healthy = Fabric(directory, name)
    managers = [f"{row['device']} {row['port']}".strip() for row in rows(Path(f"{prefix}-managers.csv"))] or list(
        healthy.switches
    )[:1]
    spines, leaves = ([switch for switch in healthy.switches if tier in switch] for tier in ("-spine-", "-leaf-"))
    is_redundant = len({peer for peer, _ in healthy.peers[leaves[0]].values()} & set(spines)) > 1
    for failed in [None, *([next(iter(healthy.trunks)), spines[0], leaves[-1]] if is_redundant else [])]:
        print("     failed component:", failed)
        fabric, managed = Fabric(directory, name, failed), set()
        for manager in managers:
            if manager in fabric.guids and manager not in managed:
                managed |= fabric.subnet(manager)
                with tempfile.TemporaryDirectory() as out:
                    check_routes(fabric, fabric.subnet(manager), route(fabric, prefix, manager, Path(out)))
        check(managed == set(fabric.guids), f"{len(managed)} of {len(fabric.guids)} nodes have a subnet manager")


if __name__ == "__main__":
    isolate()
    main(Path(sys.argv[1]), sys.argv[2])
    sys.exit(bool(failures))
