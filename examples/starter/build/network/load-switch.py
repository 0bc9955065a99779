#!/usr/bin/env python3
"""Loads a file of network/switches, and removes the settings that only the previous file has.

Accounts and all other settings stay. Run it as root on a Cumulus Linux or SONiC switch, which then
remembers the file. For Arista EOS, run it anywhere: it prints the commands of a session.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from pathlib import Path

LOADED = Path("/etc/aic/loaded-switch-file")
SONIC_DEFAULTS = Path("/etc/aic/sonic-defaults.json")
SONIC_CONFIG = Path("/etc/sonic/config_db.json")


def run(*command: str) -> None:
    print("+", *command, flush=True)
    subprocess.run(command, check=True)


# Cumulus Linux


def nvue_paths(text: str) -> list[list[str]]:
    """The path of each key. A generated file has one key per line, and two spaces per level."""
    paths: list[list[str]] = []
    for line in text.splitlines():
        entry = line.lstrip()
        depth = (len(line) - len(entry)) // 2 - 2
        if entry and not entry.startswith("#") and depth >= 0:
            key = (entry + " ").split(": ")[0].strip("'")
            paths.append([*(paths[-1][:depth] if paths else []), key])
    return paths


def nvue_removals(old: str, new: str) -> list[list[str]]:
    """The outermost keys that only the old file has."""
    kept = {tuple(path) for path in nvue_paths(new)}
    # The factory and the site have settings of their own below these keys.
    kept |= {(), ("router",), ("qos",), ("vrf",), ("vrf", "default"), ("vrf", "default", "router")}

    removals = [path for path in nvue_paths(old) if tuple(path) not in kept and tuple(path[:-1]) in kept]
    return [path for path in removals if path != ["interface", "eth0"]]


def load_nvue(file: Path, old: str) -> None:
    new = file.read_text()
    removals = nvue_removals(old, new)
    address = ["interface", "eth0", "ipv4", "address"]
    if address in nvue_paths(new) and address not in nvue_paths(old):
        removals.append(["interface", "eth0", "ipv4"])

    # One patch cannot both unset and set. Nothing takes effect before `apply`.
    try:
        for path in removals:
            run("nv", "unset", *path)
        run("nv", "config", "patch", str(file))
        run("nv", "config", "apply", "--assume-yes")
    except subprocess.CalledProcessError:
        run("nv", "config", "detach")
        raise
    run("nv", "config", "save")


# SONiC


def remove_from_sonic(config: dict, old: dict, new: dict) -> None:
    defaults = json.loads(SONIC_DEFAULTS.read_text()) if SONIC_DEFAULTS.exists() else {}
    for table, rows in old.items():
        if table.startswith("MGMT_") and "MGMT_INTERFACE" not in new:
            continue

        for key, fields in rows.items():
            row = config.get(table, {}).get(key, {})
            original = defaults.get(table, {}).get(key, {})
            for field in fields:
                if field in original:
                    row[field] = original[field]
                # A port needs its lanes and speed, also without a cable.
                elif table != "PORT" or field not in ("lanes", "speed"):
                    row.pop(field, None)
            if not row:
                config.get(table, {}).pop(key, None)


def remove_sonic_sample(config: dict) -> None:
    """The factory configuration can give each port an address and a BGP neighbor named ARISTA…"""
    neighbors = config.get("BGP_NEIGHBOR", {}).values()
    if neighbors and all(row.get("name", "").startswith("ARISTA") for row in neighbors):
        for table in ("BGP_NEIGHBOR", "INTERFACE", "LOOPBACK_INTERFACE"):
            config.pop(table, None)


def has_sonic_image(name: str) -> bool:
    command = ["docker", "images", "--quiet", name]
    return bool(subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip())


def buffer_profiles(config: dict, table: str, port: str, priority: int) -> list[str]:
    """The profiles of a priority. A key such as `Ethernet0,Ethernet4|3-4` has ports and a range."""
    profiles = []
    for key, fields in config.get(table, {}).items():
        ports, _, numbers = key.rpartition("|")
        first, _, last = numbers.partition("-")
        if port in ports.split(",") and int(first) <= priority <= int(last or first):
            # Older releases write [BUFFER_PROFILE|NAME].
            profiles.append(fields.get("profile", "").strip("[]").split("|")[-1])
    return profiles


def has_headroom(config: dict, port: str, priority: int) -> bool:
    """Sources: cfgmgr/buffermgr.cpp in sonic-swss, and buffers_config.j2 in sonic-buildimage."""
    is_dynamic = config["DEVICE_METADATA"]["localhost"].get("buffer_model") == "dynamic"
    for name in buffer_profiles(config, "BUFFER_PG", port, priority):
        profile = config.get("BUFFER_PROFILE", {}).get(name, {})
        is_computed = name == "NULL" or profile.get("headroom_type") == "dynamic"
        if int(profile.get("xoff", 0)) > 0 or (is_dynamic and is_computed):
            return True

    # The traditional model derives the headroom of each PFC priority from the cable's length.
    has_pool = "ingress_lossless_pool" in config.get("BUFFER_POOL", {})
    lengths = [row.get(port, "0m") for row in config.get("CABLE_LENGTH", {}).values()]
    return not is_dynamic and has_pool and any(length != "0m" for length in lengths)


def require_lossless_buffers(config: dict, new: dict) -> None:
    """Without them, the switch would drop the packets that the NICs expect it to pause."""
    for port, fields in new.get("PORT_QOS_MAP", {}).items():
        for priority in map(int, filter(None, fields.get("pfc_enable", "").split(","))):
            queue_profiles = buffer_profiles(config, "BUFFER_QUEUE", port, priority)
            if not has_headroom(config, port, priority):
                reason = "BUFFER_PG gives it no headroom"
            elif any("lossy" in name for name in queue_profiles):
                reason = "BUFFER_QUEUE gives it a lossy profile"
            else:
                continue

            raise ValueError(
                f"the file was not loaded, because it enables PFC for priority {priority} on "
                f"{port}, but {reason}. Set the design's `congestion` to a lossless priority of "
                "the switch, or add the vendor's buffer tables to the file with a `patch`"
            )


def load_sonic(file: Path, old: str) -> None:
    new, previous = json.loads(file.read_text()), json.loads(old or "{}")
    if "MCLAG_DOMAIN" in new and not has_sonic_image("docker-iccpd"):
        raise ValueError("MC-LAG needs iccpd, which this SONiC image lacks; use one built with INCLUDE_ICCPD=y")

    if not old:
        run("config", "qos", "reload")
    run("config", "save", "-y")

    config = json.loads(SONIC_CONFIG.read_text())
    if not old:
        remove_sonic_sample(config)
        if not SONIC_DEFAULTS.exists():
            SONIC_DEFAULTS.touch(0o600)
            SONIC_DEFAULTS.write_text(json.dumps(config))
    remove_from_sonic(config, previous, new)
    if "MGMT_INTERFACE" in new:
        config.pop("MGMT_INTERFACE", None)
    for table, rows in new.items():
        for key, fields in rows.items():
            config.setdefault(table, {}).setdefault(key, {}).update(fields)
    require_lossless_buffers(config, new)

    staged = SONIC_CONFIG.with_suffix(".new")
    staged.touch(SONIC_CONFIG.stat().st_mode)
    staged.write_text(json.dumps({table: rows for table, rows in config.items() if rows}, indent=4))
    staged.replace(SONIC_CONFIG)
    run("config", "reload", "-y")


# Arista EOS


def eos_sections(text: str) -> dict[str, list[str]]:
    sections: dict[str, list[str]] = {}
    body: list[str] = []
    for line in text.splitlines():
        if line.startswith(" "):
            body.append(line)
        elif line and line != "end" and not line.startswith("!"):
            body = sections.setdefault(line, [])
    return sections


def print_eos_session(file: Path, old: str) -> None:
    new = eos_sections(file.read_text())
    print("configure session")

    for head, body in reversed(list(eos_sections(old).items())):
        is_management = head == "interface Management1" or "MGMT" in head.split()
        if head in new and set(body) <= set(new[head]) or is_management and "interface Management1" not in new:
            continue
        if head.startswith("no "):
            print(head[3:])
        elif head.startswith("interface Ethernet"):
            print("default", head)
        elif not head.startswith(("hostname", "service", "interface Management")):
            print("no", head)

    for head, body in new.items():
        print("\n".join([head, *body]))
    print("show session-config diffs\ncommit\nwrite memory")


def load(file: Path, previous: Path | None) -> None:
    old = previous.read_text() if previous else ""
    if file.name.endswith(".eos.cfg"):
        print_eos_session(file, old)
        return
    if not file.name.endswith((".nvue.yaml", ".config_db.json")):
        raise ValueError(f"{file} is not a switch file of the bundle")

    LOADED.parent.mkdir(exist_ok=True)
    if not previous and LOADED.exists():
        old = LOADED.read_text()

    if file.suffix == ".yaml":
        load_nvue(file, old)
    else:
        load_sonic(file, old)
    LOADED.write_text(file.read_text())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("previous", type=Path, nargs="?", help="the deployed file, if the switch does not remember it")
    arguments = parser.parse_args()

    try:
        load(arguments.file.resolve(), arguments.previous)
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        sys.exit(f"load-switch.py: {error}")
