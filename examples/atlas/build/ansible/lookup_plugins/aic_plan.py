"""Reads hosts/install-plan.json, and selects the files and steps of one host."""

from __future__ import annotations

import csv
import hashlib
import json
import re
import shlex
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml
from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase

BUNDLE = Path(__file__).resolve().parents[2]
Json = dict[str, Any]
KUBEADM_STATE = ["/etc/kubernetes/manifests", "/var/lib/kubelet/pki"]
NETPLAN_SECTIONS = ("ethernets", "bonds", "vlans")
PORT_OWNERS = "/var/lib/aic/ports.json"
PHASES = ("host", "join", "upgrade", "reset", "erase")


def read(path: str) -> str:
    return (BUNDLE / path).read_text(encoding="utf-8")


def digest() -> str:
    """A checksum of the add-ons and manifests. Node labels are applied separately."""
    result = hashlib.sha256()
    for pattern in ("install/**/*", "kubernetes/**/*", "control-plane/flowcontrol.yaml"):
        for path in sorted(BUNDLE.glob(pattern)):
            if path.is_file() and path.suffix != ".md" and path.parent != BUNDLE / "kubernetes/nodes":
                result.update(path.relative_to(BUNDLE).as_posix().encode() + path.read_bytes())
    return result.hexdigest()


def host_document(path: str, host: str) -> Json | None:
    text = read(path)
    start = text.find(f"# host: {host};")
    end = text.find("\n---\n", start)
    return None if start < 0 else dict(yaml.safe_load(text[start : end if end >= 0 else None]))


def listed_macs(host: str) -> dict[str, str]:
    """The ports of a host that have no predictable name. An unknown MAC address is empty."""
    if not (BUNDLE / "hosts/nics.csv").exists():
        return {}
    rows = csv.reader(re.findall(rf"^{re.escape(host)},.*$", read("hosts/nics.csv"), re.MULTILINE))
    return {row[1]: row[2].lower() for row in rows}


def netplan_ports(document: Json, macs: dict[str, str]) -> list[Json]:
    """Adds known MAC addresses to a netplan document, and returns its ports."""
    network, ports = document["network"], []
    for name, link in network.get("ethernets", {}).items():
        if macs.get(name):
            link.update({"match": {"macaddress": macs[name]}, "set-name": name})
        bonds = [bond for bond, settings in network.get("bonds", {}).items() if name in settings["interfaces"]]
        port = {"name": name, "bond": "".join(bonds), "addresses": link.get("addresses", [])}
        ports.append({**port, "infiniband": "infiniband-mode" in link})
    return ports


def nmstate_ports(document: Json, macs: dict[str, str]) -> list[Json]:
    """Adds known MAC addresses to an nmstate document, and returns its ports."""
    links, ports = document["interfaces"], []
    for link in links:
        if link["type"] not in ("ethernet", "infiniband"):
            continue
        name = link["name"]
        if macs.get(name):
            link.update({"identifier": "mac-address", "mac-address": macs[name].upper()})
        bonds = [bond["name"] for bond in links if name in bond.get("link-aggregation", {}).get("port", [])]
        addresses = [address["ip"] for address in link.get("ipv4", {}).get("address", [])]
        port = {"name": name, "bond": "".join(bonds), "addresses": addresses}
        ports.append({**port, "infiniband": link["type"] == "infiniband"})
    return ports


def with_identity(port: Json, macs: dict[str, str], hardware: Json) -> Json:
    """Adds the facts by which preflight finds a port: its MAC address, PCI address and link type."""
    name = port["name"]
    rail: Json = next((rail for rail in hardware.get("rails", []) if rail["interface"] == name), {})
    is_infiniband = port["infiniband"] or rail.get("infiniband") or name in hardware.get("infiniband_interfaces", [])
    return {**port, "mac": macs.get(name), "pci_address": rail.get("pci_address"), "infiniband": is_infiniband}


def applies_to_host(plan: Json, source: str, host: str, is_server: bool) -> bool:
    """Whether a file of the bundle concerns a host. Each interface of the API server's VIP has its own file."""
    if source.startswith("control-plane/") and not is_server:
        return False

    entries = [file for file in plan["files"] if file["source"] == source]
    return not entries or any(host in file.get("hosts", [host]) for file in entries)


def file_role(plan: Json, host: str, options: Json) -> str:
    """The role that selects a host's files. A node keeps the role that it had when it joined."""
    facts = options["facts"]
    if options["role"] == "worker" or not facts.get("joined"):
        return str(options["role"])
    if not facts["files"]:
        return "first" if host == plan["servers"][0] else "server"
    # Several pools can have a file at the same path, each for its own roles.
    of_first = {file["path"] for file in plan["files"] if "first" in file["roles"]}
    join_files = {file["path"] for file in plan["files"] if "server" in file["roles"]} - of_first
    return "server" if join_files & set(facts["files"]) else "first"


def network_plan(document: Json) -> Json:
    """The interfaces, gateways and name servers in a netplan or nmstate document."""
    if "network" not in document:
        routes = document.get("routes", {}).get("config", [])
        return {
            "names": [link["name"] for link in document["interfaces"]],
            "gateways": [route["next-hop-address"] for route in routes if route["destination"].endswith("/0")],
            "dns": document.get("dns-resolver", {}).get("config", {}).get("server", []),
        }
    kinds = (document["network"].get(kind, {}) for kind in NETPLAN_SECTIONS)
    links = {name: link for kind in kinds for name, link in kind.items()}
    return {
        "names": list(links),
        "gateways": [
            route["via"] for link in links.values() for route in link.get("routes", []) if route["to"] == "default"
        ],
        "dns": [server for link in links.values() for server in link.get("nameservers", {}).get("addresses", [])],
    }


def without_owners_ports(document: Json, decision: Json) -> Json:
    """The part of a network document that aic configures. `decision` is the result of aic_ownership."""
    omitted = set(decision["omitted"])
    if "network" not in document:
        links = [link for link in document["interfaces"] if link["name"] not in omitted]
        routes = [
            own for own in document.get("routes", {}).get("config", []) if own["next-hop-interface"] not in omitted
        ]
        rest = {"interfaces": links, **({"routes": {"config": routes}} if routes else {})}
        has_servers = "dns-resolver" in document and not decision["keeps_node_address"]
        return {**rest, "dns-resolver": document["dns-resolver"]} if has_servers else rest

    # A global renderer would also apply to the owner's ports.
    network: Json = {"version": 2}
    for kind in NETPLAN_SECTIONS:
        for name, link in document["network"].get(kind, {}).items():
            if name not in omitted:
                network.setdefault(kind, {})[name] = {"renderer": "networkd", **link}
    return {"network": network, "kept": decision["kept"], "additions": decision["additions"]}


def network_file(file: Json, document: Json, options: Json) -> Json:
    """Returns an empty entry if the owner's settings already are the planned ones."""
    decision, comment = options["owned"].get("network", {}), ""
    if decision.get("omitted") or decision.get("kept"):
        document = without_owners_ports(document, decision)
        has_work = document.get("interfaces") or document.get("additions") or len(document.get("network", {})) > 1
        if not has_work and file["path"] not in options["facts"]["files"]:
            return {}
        # aic-network reads this line.
        comment = "# The host keeps its own address and name servers.\n" * decision["keeps_node_address"]

    return {**file, "content": comment + yaml.safe_dump(json.loads(json.dumps(document)))}


def moved_directories(plan: Json, contents: dict[str, str]) -> dict[str, str]:
    """The `data-dir` of k3s or RKE2 after all patches, by its default. A later file overrides an earlier one."""
    name = "rke2" if "+rke2" in plan["release"] else "k3s"
    moved = {}
    for path in sorted(contents):
        is_setting = re.fullmatch(rf"/etc/rancher/{name}/config\.yaml(\.d/.*\.ya?ml)?", path)
        if is_setting and (directory := (yaml.safe_load(contents[path]) or {}).get("data-dir")):
            moved[f"/var/lib/rancher/{name}"] = directory
    return moved


def relocated(need: Json, moved: dict[str, str]) -> Json:
    for default, directory in moved.items():
        if need["path"].startswith(f"{default}/"):
            return {**need, "path": directory + need["path"].removeprefix(default)}
    return need


def host_plan(plan: Json, host: str, options: Json) -> Json:
    pool, is_server = str(options["pool"]), options["role"] != "worker"
    hardware = plan["hardware"][pool][str(options["system"])]

    def select(entries: list[Json], role: str) -> list[Json]:
        return [
            entry
            for entry in entries
            if role in entry.get("roles", [role])
            and entry.get("pool", pool) == pool
            and host in entry.get("hosts", [host])
        ]

    result: Json = {"files": [], "network": {}, "planned_network": {}, "ports": []}
    result["kept"] = {"parts": [], "ports": [], "steps": [], **plan.get("kept", {}).get(pool, {})}
    result["effects"] = [effect for effect in plan["effects"] if pool in effect["pools"]]
    network: Json = {"names": [], "gateways": [], "dns": []}
    for file in select(plan["files"], file_role(plan, host, options)):
        if not file.get("per_host"):
            result["files"].append({**file, "content": read(file["source"])})
        elif document := host_document(file["source"], host):
            collected = options["facts"].get("macs", {})
            macs = {name: mac or collected.get(name, "") for name, mac in listed_macs(host).items()}
            ports = (netplan_ports if "network" in document else nmstate_ports)(document, macs)
            result["ports"] = [with_identity(port, macs, hardware) for port in ports]
            result["planned_network"] = document
            result["network"] = network_file(file, document, options)
            network = network_plan(document)
    if owners := options["owned"].get("network", {}).get("owners"):
        result["files"].append({"path": PORT_OWNERS, "mode": "0644", "content": json.dumps(owners, sort_keys=True)})

    steps = select(plan["steps"], options["role"])
    result["steps"] = {phase: [step for step in steps if step["phase"] == phase] for phase in PHASES}
    site, contents = plan["site"], {file["path"]: file["content"] for file in result["files"]}
    installs = [shlex.split(step["run"])[2:] for step in steps if step["run"].startswith("aic-host packages ")]
    has_etcd, is_kubeadm = is_server and not plan["server_prerequisites"], "+" not in plan["release"]
    moved = moved_directories(plan, contents)
    result["runtime_script"] = contents.get("/opt/aic/bin/aic-kubeadm", "")
    result["expected"] = {
        **{key: plan[key] for key in ("os", "release", "joined", "running_release")},
        **hardware,
        "kept": result["kept"],
        "is_server": is_server,
        "keeps_selinux_on_kubeadm": any(step["run"].endswith(" --keep-selinux") for step in steps),
        **site,
        **network,
        "hostname": host,
        "packages": [name for names in installs for name in names],
        "sysctls": contents.get("/etc/sysctl.d/90-aic.conf", ""),
        "has_logins": "logins" in plan,
        "has_handler": any(step["name"] == "handler" for step in steps),
        "has_proxy": bool(plan["environment"]),
        "listens": [10250] + [6443, 10257, 10259] * is_server + [2379, 2380] * has_etcd,
        "empty_directories": (KUBEADM_STATE + ["/var/lib/etcd", "/etc/kubernetes/pki"] * has_etcd) * is_kubeadm,
        "destinations": list(contents),
        "services": [step["run"].split()[-1] for step in steps if step["run"].startswith("aic-host service ")],
        "endpoint": urlsplit(plan["endpoint"]).hostname,
        "server_names": plan["servers"],
        "paths": plan["server_prerequisites"] if is_server else [],
        "space": [relocated(need, moved) for need in select(site["space"], options["role"])],
        "moved_directories": moved,
        "has_etcd_disk": any(step["name"] == "etcd-disk" for step in steps),
        "virtual_addresses": site["virtual_addresses"] if is_server else [],
        "interfaces": {
            name: source
            for name, source in site["interfaces"].items()
            if name in network["names"] and applies_to_host(plan, source, host, is_server)
        },
    }
    return result


class LookupModule(LookupBase):
    """Returns the plan, the part of it for the host that is named, or the digest of the add-ons."""

    def run(self, terms: list[str], variables: Json | None = None, **options: Any) -> list[Any]:
        if options.get("digest"):
            return [digest()]
        plan = json.loads(read("hosts/install-plan.json"))
        if plan["format"] != 1:
            raise AnsibleError("hosts/install-plan.json and this playbook come from different builds")
        return [host_plan(plan, str(terms[0]), options) if terms else plan]
