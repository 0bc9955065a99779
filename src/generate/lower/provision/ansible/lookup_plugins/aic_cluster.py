"""Combines the preflight results of all hosts: whether a cluster exists, and which host leads the run."""

from __future__ import annotations

import socket
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from ansible.plugins.lookup import LookupBase

Json = dict[str, Any]


def unreachable(name: str, variables: Json) -> str:
    error = " ".join(variables["aic_contact"]["msg"].split()).removeprefix("Task failed: ").rstrip(".")
    if "Host key verification failed" in error:
        hint = "Log in once with ssh and accept the host key. After a reinstallation, run `ssh-keygen -R` first."
    elif "Permission denied" in error:
        hint = "Check the user name after -u, and install your key with ssh-copy-id."
    elif "aic_initial_address" in variables:
        hint = "Check that the host is on, and that it has its planned address or its `aic_initial_address`."
    else:
        hint = "Check that the host is on. If it is new and has another address, set `aic_initial_address`."
        hint += " If a design change moved its address, run `aic lock --from OLD_BUNDLE` and `aic build`."
    return f"{name} is unreachable. {error}. {hint}"


def duplicates(facts: dict[str, Json]) -> Iterator[str]:
    names = defaultdict(list)
    for name, host in facts.items():
        names[host["boot_id"]].append(name)
    for group in names.values():
        if len(group) > 1:
            yield f"identity: {' and '.join(group)} are the same machine; correct their `aic_initial_address`"


def conflicts(facts: dict[str, Json], has_cluster: bool) -> Iterator[str]:
    owners = {mac: name for name, host in facts.items() for mac in host["own_macs"]}
    for name, host in facts.items():
        for taken in host["taken"]:
            owner = owners.get(taken["mac"])
            # The cluster itself serves its virtual addresses, also after an interrupted run.
            if not taken["is_virtual"] or not has_cluster and not (owner and facts[owner]["has_started"]):
                what = taken["what"].format(host=name)
                yield (
                    f"addresses: {taken['address']}, {what}, is in use by {owner or 'another machine'} "
                    f"({taken['mac']}); free the address and exclude it from DHCP, or change {taken['field']}"
                )


def has_route(address: str) -> bool:
    """Connecting a UDP socket sends nothing."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.connect((address, 22))
    except OSError:
        return False
    return True


def unroutable(hosts: dict[str, Json]) -> Iterator[str]:
    """If this machine has no route to the initial address either, SSH uses a jump host."""
    for name, host in hosts.items():
        initial, planned = host.get("aic_initial_address"), host.get("aic_address")
        if initial and planned and has_route(initial) and not has_route(planned):
            yield f"addresses: this machine has no route to {planned}, the address of {name}; add a route"


def missing_secrets(hosts: dict[str, Json]) -> list[str]:
    results = [result for host in hosts.values() for result in host.get("aic_secrets", {}).get("results", [])]
    files = {result["item"]["key"]: result["item"]["value"] for result in results if result.get("rc")}
    hints = {
        "backup.key": "create it with `openssl rand -base64 32`, and keep a copy outside the cluster",
        "backup.credentials": "write ACCESS_KEY_ID:SECRET_ACCESS_KEY of the bucket to it",
    }
    return [f"backup: this machine has no file {path}; {hints[name]}" for name, path in files.items()]


class LookupModule(LookupBase):
    """The term is the list of results from the control plane hosts outside --limit."""

    def run(self, terms: list[Any], variables: Json, **options: Any) -> list[Json]:
        hosts = {name: variables["hostvars"][name] for name in variables["ansible_play_hosts_all"]}
        servers = list(variables["groups"]["control_plane"])
        dead = {name: unreachable(name, host) for name, host in hosts.items() if "unreachable" in host["aic_contact"]}
        facts = {name: host["aic_facts"] for name, host in hosts.items() if "boot_id" in host.get("aic_facts", {})}
        others = {result["item"]: result.get("stdout") for result in terms[0]}
        joined = [name for name in servers if others.get(name) == "joined" or facts.get(name, {}).get("joined")]
        joined.sort(key=lambda name: name in variables["groups"]["maintenance"])
        missing = [name for name in servers if name not in facts and not others.get(name)]
        restores = "aic_fetched" in variables
        workers = [name for name, host in facts.items() if host["joined"] and name not in servers]

        errors = list(duplicates(facts))
        if "addresses" not in self._templar.template(variables["aic_preflight_ignore"]):
            errors += dict.fromkeys(conflicts(facts, has_cluster=bool(joined or workers)))
            errors += unroutable(hosts)
        errors += [f"{name}: {error}" for name, host in facts.items() for error in host["errors"]]
        errors += missing_secrets(hosts)
        if restores and joined:
            errors.append(
                f"{', '.join(joined)} still belongs to a cluster. To finish an interrupted restore, run site.yml. "
                "To restore again, first run reset.yml --limit control_plane."
            )
        failed = [name for name in hosts if name not in dead and name not in facts]
        if failed:
            errors.append(f"preflight failed on {', '.join(failed)}; fix the errors above, or use --limit")

        # `kubeadm upgrade apply` and the etcd snapshot must run on a host that this run upgrades.
        first = [name for name in joined if name in facts and options["upgrade"]] + joined
        if not joined:
            # An interrupted run continues on the host that has started to create the cluster.
            first = [name for name in servers if facts.get(name, {}).get("has_started")] or servers[:1]
            if workers and not restores:
                errors.append(
                    f"{', '.join(workers[:3])} joined a cluster, but no reachable control plane host belongs to it; "
                    "start the control plane hosts, run restore.yml, or run reset.yml to delete the cluster"
                )
            elif first[0] not in hosts:
                errors.append(f"no reachable control plane host has a cluster; add {first[0]} to --limit to create it")
            elif first[0] in dead or 2 * len(set(missing) & set(dead)) >= len(servers):
                errors.append(f"no reachable host has a cluster, and creating it needs {', '.join(missing)}")
        if errors:
            errors = [*dead.values(), *errors, "No host was changed."]
        return [{"first": first[0], "errors": errors, "unreachable": dead, "joined": joined}]
