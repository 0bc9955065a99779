"""Says what a run replaces and which hosts it reboots, and finds the changes that need the owner's consent."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from ansible.plugins.lookup import LookupBase

Json = dict[str, Any]

RUNTIME_DIRECTORIES = ("/etc/containerd/", "/etc/rancher/")
MAX_NAMES = 8
RISKS = {"weakens_security": "weakens security", "hard_to_undo": "is hard to undo"}


@dataclass(frozen=True)
class Summary:
    lines: tuple[str, ...]
    errors: tuple[str, ...]


def listing(names: list[str]) -> str:
    rest = f" and {len(names) - MAX_NAMES} more" if len(names) > MAX_NAMES else ""
    return ", ".join(names[:MAX_NAMES]) + rest


def reboot_line(host: Json) -> str:
    services = host["aic_owned"]["services"]
    if services:
        return f"reboots, one host at a time, because of {listing(services)}"
    if "control_plane" in host["group_names"]:
        return "reboots, one host at a time"
    return "is drained and reboots" if host["aic_facts"]["joined"] else "reboots, together with the other new hosts"


def runtime_lines(host: Json) -> list[str]:
    lines: list[str] = host["aic_owned"]["runtime_report"]
    if host["aic_facts"]["joined"] and any(line.startswith(("upgrades ", "finishes ")) for line in lines):
        return [*lines, "is drained, and restarts containerd"]
    return lines


def due_effects(host: Json) -> list[Json]:
    """The declared effects of the steps and files that this run has for a host."""
    owned, preview, facts, plan = host["aic_owned"], host["aic_preview"], host["aic_facts"], host["aic_host"]
    names = {name for file in plan["files"] if file["path"] in preview["paths"] for name in file.get("effects", [])}

    for step in plan["steps"]["host"] + ([] if facts["joined"] else plan["steps"]["join"]):
        if "unless" in step:
            is_due = not facts["joined"] or step["name"] in owned["unfinished"]
        else:
            is_due = step["name"] in preview["pending"]
        if is_due:
            names.update(step["effects"])

    if not facts["joined"]:
        names.update(effect["name"] for effect in plan["effects"] if effect["by_operator"])

    # A task of the playbook extends the volumes, so no step names this effect.
    names.add("logical-volume")
    states = owned["states"] + (["small_volume"] if facts["extensions"] else [])

    effects = [effect for effect in plan["effects"] if effect["name"] in names]
    return [effect for effect in effects if effect["only_if"] in (None, *states)]


def effect_lines(effects: list[Json]) -> list[str]:
    """A risk gets a line of its own."""
    lines = []
    for effect in effects:
        if not effect["risk"]:
            continue
        cause = f"asked for by `{effect['asked_by']}`" if effect["asked_by"] else "no field asks for it"
        lines.append(f"{RISKS[effect['risk']]}: {effect['text']} ({cause})")

    subjects = {subject for effect in effects if not effect["risk"] for subject in effect["changes"]} - {"reboot"}
    if subjects:
        lines.append(f'also changes: {", ".join(sorted(subjects))} (see "Changes to the hosts" in hosts/README.md)')
    return lines


def summarize(host: Json, plan: Json) -> Summary:
    owned, preview = host["aic_owned"], host["aic_preview"]
    network, changes_network = owned["network"], "network" in preview["pending"]
    runtime = owned["runtime"] + [path for path in preview["foreign"] if path.startswith(RUNTIME_DIRECTORIES)]

    errors = owned["errors"] + network["conflicts"] + (network["losses"] if changes_network else [])
    if runtime and "runtime" not in host["aic_take_over"]:
        message = f"the playbook would replace the container runtime's settings in {' and '.join(runtime)}"
        errors.append(f"{message}. To allow that, add `runtime` to `aic_take_over`")

    effects = due_effects(host)
    if any(effect["name"] == "firewalld-off" for effect in effects) and "firewall" not in host["aic_take_over"]:
        errors.append(
            "the playbook would disable firewalld, which drops the traffic of Cilium. To keep it, set "
            "`pods { cni = calico }` before you create the cluster. To disable it, add `firewall` to `aic_take_over`"
        )

    replaced = [*(network["replaced"] if changes_network else []), *preview["foreign"], *owned["runtime"]]
    lines = [f"replaces {what}" for what in replaced + owned["replaced"]]
    if network["kept"]:
        lines.append(f"keeps the host's own settings of {listing(network['kept_names'])}")
    for section in network["additions"].values() if changes_network else []:
        for name, settings in section.items():
            added = "the VLAN" if "link" in settings else f"{', '.join(sorted(set(settings) - {'renderer'}))} to"
            lines.append(f"adds {added} {name}")
    lines += [f"extends the logical volume {volume}" for volume in host["aic_facts"]["extensions"]]

    rebooting = {step["name"] for step in plan["steps"] if step.get("disruption") == "reboot"}
    if owned["awaits_reboot"] or rebooting & set(preview["pending"]):
        lines.append(reboot_line(host))

    lines = lines or ["replaces nothing of the host's own, and does not reboot"]
    return Summary(tuple(lines + runtime_lines(host) + effect_lines(effects)), tuple(errors))


class LookupModule(LookupBase):
    """The term is the install plan. Hosts with equal results share an entry."""

    def run(self, terms: list[Json], variables: Json, **options: Any) -> list[Json]:
        groups = defaultdict(list)
        for name in variables["ansible_play_hosts"]:
            host = variables["hostvars"][name]
            if "foreign" in host.get("aic_preview", {}):
                groups[summarize(host, terms[0])].append(name)

        changes = {listing(names): list(summary.lines) for summary, names in groups.items()}
        errors = [f"{listing(names)}: {error}" for summary, names in groups.items() for error in summary.errors]
        return [{"changes": changes, "errors": errors}]
