"""Runs load-switch.py against models of the configuration stores of Cumulus Linux, SONiC and EOS."""

import copy
import itertools
import json
from pathlib import Path

import yaml
from machine import ROOT, Machine

from kit.runner import aic, sh

DESIGN = """use std
cluster c {{ kubernetes = "1.36" }}
host head : control_plane_1u
host node[{nodes}] : l40s_2u
fabric lan : {kind} {{ attach = [head.data, node.data], leaf = {model}, {fabric} }}
network lan {{ fabric = lan, cidr = 10.10.0.0/24, vlan = {vlan} }}
control_plane {{ hosts = head }}
pool gpus {{ hosts = node }}
{extra}
"""
PAIR = "redundancy = mlag, topology : leaf_only { leaves = 2 }"
BASE = {"nodes": 3, "kind": "ethernet", "fabric": PAIR, "vlan": 10, "extra": ""}
CHANGES = {
    "base": {},
    "smaller": {"nodes": 1, "vlan": 20},
    "uplink": {"fabric": PAIR + ", uplink { links = 2 }"},
}
EVPN = {
    "evpn": {
        "fabric": "redundancy = evpn, topology : leaf_spine { leaves = 2, spines = 2 }, "
        "routed { loopbacks = 10.254.0.0/24, links = 10.253.0.0/22 }"
    },
}
ROCE = {"roce": {"kind": "roce", "fabric": PAIR + ", congestion {}"}}
SONIC_PORTS = [f"Ethernet{lane}" for lane in range(0, 128, 4)]
MANAGED = """fabric oob : ethernet { attach = all.management, leaf = sn2201 }
network bmc { fabric = oob, cidr = 10.30.0.0/24, gateway = 10.30.0.1 }"""


def merge(tree, patch):
    for key, value in patch.items():
        if isinstance(value, dict):
            merge(tree.setdefault(key, {}), value)
        else:
            tree[key] = value


def settings(tree, path=()):
    """The leaves of a tree, as paths that end with the value."""
    if not isinstance(tree, dict) or not tree:
        return {(*path, str(tree))}
    return {leaf for key, value in tree.items() for leaf in settings(value, (*path, key))}


def run_loader(machine, *files):
    run = machine.run(f"/usr/bin/python3 -B /designs/base/load-switch.py {' '.join(files)}")
    assert run.code == 0, run.output
    return run


def unset(tree, path):
    key, *rest = path
    if rest and key in tree:
        unset(tree[key], rest)
    if not rest or not tree.get(key):
        tree.pop(key, None)


def load_cumulus(machine, config, file, _previous):
    *edits, apply, save = run_loader(machine, file).calls
    assert (apply, save) == ("nv config apply --assume-yes", "nv config save")

    for call in edits:
        if call.startswith("nv unset "):
            unset(config, call.split()[2:])
            continue
        assert call == f"nv config patch {file}"
        merge(config, yaml.load(Path(f"{ROOT}{file}").read_text(), yaml.BaseLoader)[0]["set"])
    return config


def load_sonic(machine, config, file, _previous):
    saved = ROOT / "etc/sonic/config_db.json"
    saved.write_text(json.dumps(config))
    assert run_loader(machine, file).calls[-2:] == ["config save -y", "config reload -y"]
    return json.loads(saved.read_text())


def load_eos(machine, config, file, previous):
    first, *lines, _diff, commit, save = run_loader(machine, file, previous).output.splitlines()
    assert (first, commit, save) == ("configure session", "commit", "write memory")

    section = {}
    for line in lines:
        if line.startswith(" "):
            section[line.strip()] = {}
        elif line.startswith(("no ", "default ")):
            config.pop(line.split(" ", 1)[1], None)
        else:
            section = config.setdefault(line, {})
    return config


def build(name, model, suffix, change):
    Path(name).mkdir()
    Path(name, "cluster.aic").write_text(DESIGN.format(model=model, **BASE | change))
    aic("build", f"{name}/cluster.aic", "-o", f"{name}/build")

    (ROOT / "designs").mkdir(exist_ok=True)
    sh("cp", "-r", f"{name}/build/network", ROOT / "designs" / name)
    return f"/designs/{name}/switches/lan-leaf-0.{suffix}"


def check_loading(model, suffix, load, changes, accounts, management, defaults):
    machine = Machine()
    machine.prepare("provide nv docker; mark image-docker-iccpd; mkdir /etc/sonic")
    files = {name: build(name, model, suffix, change) for name, change in changes.items()}
    files["managed"] = build("managed", model, suffix, {"extra": MANAGED})

    def after(*names):
        machine.reset()
        config = copy.deepcopy(accounts | management | defaults)
        for previous, file in itertools.pairwise(["", *(files[name] for name in names)]):
            config = load(machine, config, file, previous)

        assert settings(accounts) <= settings(config), f"{names}: an account is lost"
        assert "managed" in names or settings(management) <= settings(config), f"{names}: eth0 has changed"
        return settings(config)

    fresh = {name: after(name) for name in files}
    assert len(set(map(frozenset, fresh.values()))) == len(files), "two designs give the same configuration"
    assert "ARISTA" not in str(fresh), "a sample BGP neighbor remains"
    assert "10.30.0." in str(after("managed", "base")), "the management address is lost"

    pairs = [*zip(files, files), *(("base", name) for name in files), *((name, "base") for name in changes)]
    mistakes = []
    for old, new in dict.fromkeys(pairs):
        result = after(old, new)
        if result != fresh[new]:
            extra, missing = sorted(result - fresh[new]), sorted(fresh[new] - result)
            mistakes.append(f"{old} to {new}: extra {extra[:6]}, missing {missing[:6]}")
    assert not mistakes, "\n" + "\n".join(mistakes)


def cumulus():
    accounts = {"system": {"aaa": {"user": {"cumulus": {"role": "system-admin"}}}}}
    management = {"interface": {"eth0": {"type": "eth", "vrf": "mgmt", "ipv4": {"dhcp-client": {"state": "enabled"}}}}}
    check_loading("sn3700", "nvue.yaml", load_cumulus, CHANGES | EVPN | ROCE, accounts, management, {})


def sonic_buffers(ports):
    """The tables that `config qos reload` creates in the traditional buffer model."""
    queues = {"0-2": "lossy", "3-4": "lossless", "5-6": "lossy"}
    return {
        "BUFFER_POOL": {"ingress_lossless_pool": {"mode": "dynamic", "type": "ingress"}},
        "BUFFER_PG": {f"{port}|0": {"profile": "ingress_lossy_profile"} for port in ports},
        "BUFFER_QUEUE": {
            f"{port}|{numbers}": {"profile": f"egress_{kind}_profile"}
            for port, (numbers, kind) in itertools.product(ports, queues.items())
        },
        "CABLE_LENGTH": {"AZURE": dict.fromkeys(ports, "5m")},
    }


def sonic():
    accounts = {"AAA": {"authentication": {"login": "local"}}}
    management = {"MGMT_INTERFACE": {"eth0|192.0.2.9/24": {"gwaddr": "192.0.2.1"}}}
    ports = SONIC_PORTS
    defaults = {
        **sonic_buffers(ports),
        "DEVICE_METADATA": {"localhost": {"hostname": "sonic", "hwsku": "mock"}},
        "PORT": {port: {"lanes": port[8:], "speed": "100000", "mtu": "9100", "admin_status": "up"} for port in ports},
        "PORT_QOS_MAP": {port: {"dscp_to_tc_map": "AZURE", "pfc_enable": "3,4"} for port in ports},
        "BGP_NEIGHBOR": {"10.0.0.1": {"name": "ARISTA01T2"}},
    }
    check_loading("as7726_32x", "config_db.json", load_sonic, CHANGES | ROCE, accounts, management, defaults)


def sonic_without_iccpd():
    machine = Machine()
    machine.prepare("provide docker; put /etc/sonic/config_db.json {}")
    pair = build("base", "as7726_32x", "config_db.json", {})
    single = build("single", "as7726_32x", "config_db.json", {"fabric": "topology : leaf_only"})

    before = machine.state()
    run = machine.run(f"/usr/bin/python3 -B /designs/base/load-switch.py {pair}")
    assert run.code == 1 and "INCLUDE_ICCPD=y" in run.output, run.output
    assert run.calls == ["docker images --quiet docker-iccpd"], run.calls
    assert machine.state() == before, "the refused file has changed the switch"

    assert run_loader(machine, single).calls[-1] == "config reload -y"


def sonic_without_buffers():
    machine = Machine()
    machine.prepare("provide docker; mark image-docker-iccpd; mkdir /etc/sonic")
    files = {}
    for priority in (3, 5):
        change = {"kind": "roce", "fabric": f"{PAIR}, congestion {{ pfc_priority = {priority} }}"}
        files[priority] = build(f"pfc{priority}", "as7726_32x", "config_db.json", change)
    build("base", "as7726_32x", "config_db.json", {})

    traditional = sonic_buffers(SONIC_PORTS)
    dynamic = traditional | {"DEVICE_METADATA": {"localhost": {"buffer_model": "dynamic"}}}
    computed = {"BUFFER_PG": {f"{port}|3-4": {"profile": "NULL"} for port in SONIC_PORTS}}
    unused = {"CABLE_LENGTH": {"AZURE": dict.fromkeys(SONIC_PORTS, "0m")}}
    fixed = {
        "BUFFER_PG": {",".join(SONIC_PORTS) + "|5": {"profile": "[BUFFER_PROFILE|own]"}},
        "BUFFER_PROFILE": {"own": {"xoff": "165888"}},
    }
    cases = [
        ({}, 3, "no headroom"),
        (traditional, 3, ""),
        (traditional, 5, "a lossy profile"),
        (traditional | unused, 3, "no headroom"),
        (dynamic, 3, "no headroom"),
        (dynamic | computed, 3, ""),
        (dynamic | computed, 5, "no headroom"),
        (fixed, 5, ""),
        (fixed, 3, "no headroom"),
    ]

    saved = ROOT / "etc/sonic/config_db.json"
    for config, priority, reason in cases:
        machine.reset()
        saved.write_text(json.dumps(config))
        run = machine.run(f"/usr/bin/python3 -B /designs/base/load-switch.py {files[priority]}")
        if not reason:
            assert run.code == 0 and run.calls[-1] == "config reload -y", run.output
            continue

        assert run.code == 1 and f"priority {priority} on Ethernet" in run.output, run.output
        assert reason in run.output, run.output
        assert "config reload -y" not in run.calls and json.loads(saved.read_text()) == config
        assert not (ROOT / "etc/aic/loaded-switch-file").exists()


def eos():
    accounts = {"username admin role network-admin nopassword": {}}
    management = {"interface Management1": {"ip address dhcp": {}}}
    defaults = {"spanning-tree vlan-id 4094": {}, "service routing protocols model multi-agent": {}}
    check_loading("arista_7050cx3_32s", "eos.cfg", load_eos, CHANGES | EVPN, accounts, management, defaults)


TESTS = {
    "switch-cumulus": cumulus,
    "switch-sonic": sonic,
    "switch-sonic-without-iccpd": sonic_without_iccpd,
    "switch-sonic-without-buffers": sonic_without_buffers,
    "switch-eos": eos,
}
