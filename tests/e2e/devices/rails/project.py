"""Builds the design in the current directory as a user does, and reads its bundle."""

import csv
import json
import re
from pathlib import Path

from rails.ports import End, Rail, cabled_ports, other_port, rail_index, rail_port

from kit.bundle import load, objects
from kit.runner import aic
from network.lab import rows

CASES = Path(__file__).resolve().parents[1] / "cases"
DESIGN = Path("cluster.aic")
BUILD = Path("build")
NOT_RDMA = re.compile(r"[^/]*$|amd\.com/|nvidia\.com/(gpu|mig-|imex-)")


def use_case(name):
    DESIGN.write_text((CASES / f"{name}.aic").read_text())


def extend(text):
    DESIGN.write_text(DESIGN.read_text() + text)


def rdma_resources(resources):
    return {name: int(amount) for name, amount in resources.items() if not NOT_RDMA.match(name)}


def chart_values(name):
    file = BUILD / "install" / name / "values.yaml"
    if file.exists():
        return load(file.read_text())[0]

    releases = (item["spec"] for item in objects(BUILD / "install/flux") if item["kind"] == "HelmRelease")
    return next(release["values"] for release in releases if release["releaseName"] == name)


class Project:
    def __init__(self):
        aic("build")
        self.design = json.loads(aic("build", "--emit", "design"))
        self.cables = rows(BUILD / "network/cables.csv")
        self.addresses = rows(BUILD / "network/addresses.csv")

        plan = json.loads((BUILD / "plan.json").read_text())
        self.fabrics = {fabric["name"]: fabric for fabric in plan["fabrics"]}
        self.nodes = {host["name"]: host for host in plan["hosts"] if host["pool"]}
        self.rdma_nodes = [name for name in self.nodes if self.resources(name)]
        self.ports = {host["name"]: cabled_ports(host, self.fabrics, self.cables) for host in self.design["hosts"]}

        self.enter_macs()
        aic("build")
        self.install_plan = json.loads((BUILD / "hosts/install-plan.json").read_text())

    def resources(self, node):
        return rdma_resources(self.nodes[node]["capacity"])

    def enter_macs(self):
        file = BUILD / "hosts/nics.csv"
        filled = [row | {"mac": self.port_of(row).mac} for row in rows(file)]

        with file.open("w") as output:
            writer = csv.DictWriter(output, filled[0], lineterminator="\n")
            writer.writeheader()
            writer.writerows(filled)

    def port_of(self, row):
        """Follows the cable from the row's switch port. An existing network has no cables, so its port is added."""
        ports, peer = self.ports[row["host"]], End(row["switch"], row["switch_port"])
        if peer.device:
            return next(port for port in ports if port.peer == peer)

        ports.append(self.uncabled_port(row, peer))
        return ports[-1]

    def uncabled_port(self, row, peer):
        index = rail_index(row["interface"])
        if index is None:
            return other_port(row["host"], self.ports[row["host"]], False, peer)

        (fabric,) = (fabric for fabric in self.fabrics.values() if fabric["kind"] != "ethernet")
        return rail_port(self.nodes[row["host"]], fabric, Rail(fabric["name"], index, 0), peer)

    def sample(self):
        """All RDMA nodes of a pool and server model if there are at most four, and otherwise the first and the last."""
        groups = {}
        for name in self.rdma_nodes:
            groups.setdefault((self.nodes[name]["pool"], self.nodes[name]["system"]), []).append(name)
        return [name for names in groups.values() for name in (names if len(names) <= 4 else [names[0], names[-1]])]

    def host_file(self, host, path):
        """The text that hosts/install-plan.json installs at a path of the host."""
        servers, pool = self.install_plan["servers"], self.nodes[host]["pool"]
        role = "first" if host == servers[0] else "server" if host in servers else "worker"
        files = [
            file
            for file in self.install_plan["files"]
            if file["path"] == path
            and role in file["roles"]
            and file.get("pool", pool) == pool
            and host in file.get("hosts", [host])
        ]
        assert len(files) == 1, f"{host} gets {len(files)} files at {path}"

        text = (BUILD / files[0]["source"]).read_text()
        if not files[0].get("per_host"):
            return text
        return next(document for document in text.split("\n---\n") if f"# host: {host};" in document) + "\n"
