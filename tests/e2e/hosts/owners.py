"""Hosts that already work. The playbook keeps their settings, or it stops and names the remedy."""

import functools
import itertools
import json
import re
from pathlib import Path

import lab
import yaml
from states import configure

from kit.files import put
from kit.namespaces import wait
from kit.runner import aic
from stock import mirror, user
from stock.user import edit, play

# Calico names no interface in its settings, unlike Cilium.
DESIGN = """use std
cluster owners { kubernetes = "1.34.3", scheduler = kube, pods { cni = calico }, observability { enabled = false } }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24, gateway = 10.10.0.1 }
"""
BONDED = ("existing = true", "existing = true, redundancy = mlag")
OWNERS_FILE = "/etc/netplan/60-site.yaml"
GATEWAY = "10.10.0.1"
# The active lines of the file in Docker's package containerd.io.
DOCKER_CONFIG = 'disabled_plugins = ["cri"]\n'


# Designs


def write_design(interfaces, *edits, servers=1):
    """`interfaces` has the names that the design gives each host's ports. The first hosts are the control plane."""
    text = DESIGN
    for number, (name, ports) in enumerate(interfaces.items(), start=10):
        model = "ethernet_25g_dual" if len(ports) == 2 else "ethernet_1g"
        nic = f"nic lan : {model} {{ interfaces = {json.dumps(ports)} }}"
        text += f"system {name}_model : workstation {{ gpu[1] : l4, {nic} }}\n"
        text += f"host {name} : {name}_model {{ address = 10.10.0.{number} }}\n"

    names = list(interfaces)
    endpoint = ", endpoint = 10.10.0.5, vip = keepalived" if servers > 1 else ""
    text += f"control_plane {{ hosts = [{', '.join(names[:servers])}]{endpoint} }}\n"
    text += f"pool gpus {{ hosts = [{', '.join(names)}] }}\n"

    for old, new in edits:
        assert old in text, old
        text = text.replace(old, new)
    Path("cluster.aic").write_text(text)
    aic("build")


def start(interfaces, *edits, servers=1):
    write_design(interfaces, *edits, servers=servers)
    # With several hosts on two cores, SSH can need more than Ansible's 10 seconds.
    user.settings["vars"]["ansible_timeout"] = 60
    return list(lab.start())


# The owners' netplan files


def static(host, address=None):
    return {
        "addresses": [f"{address or host.address}/24"],
        "routes": [{"to": "default", "via": GATEWAY}],
        "nameservers": {"addresses": [mirror.ADDRESS]},
    }


def named(host, port, name):
    return {"match": {"macaddress": host.macs[port]}, "set-name": name}


def renamed_port(host, settings):
    return {"ethernets": {"first": named(host, 0, "eth0") | settings}}


def bond(_, settings):
    parameters = {"interfaces": ["enp1s0", "enp2s0"], "parameters": {"mode": "active-backup"}}
    return {"ethernets": {"enp1s0": {}, "enp2s0": {}}, "bonds": {"bond0": parameters | settings}}


def bridge(_, settings):
    parameters = {"interfaces": ["enp1s0"], "parameters": {"stp": False, "forward-delay": 0}}
    return {"ethernets": {"enp1s0": {}}, "bridges": {"br0": parameters | settings}}


def vlan(_, settings):
    return {"ethernets": {"enp1s0": {}}, "vlans": {"office": {"id": 7, "link": "enp1s0"} | settings}}


def add_second_port(host):
    host.macs[1:] = [f"{host.macs[0][:-2]}01"]


def restart(host, address):
    host.off()
    host.on()
    assert wait(functools.partial(user.log_in, address)), (host.disk / "console").read_text()


def set_up(host, layout, address=None):
    """The owner replaces the installer's file, and reboots."""
    add_second_port(host)
    network = {"network": {"version": 2, **layout(host, static(host, address))}}
    host.run(f"rm /etc/netplan/*; umask 077; echo '{json.dumps(network)}' >{OWNERS_FILE}")

    restart(host, address or host.address)
    user.settings["hosts"][host.name] = {"aic_initial_address": address} if address else {}


# Observations


def live_network(host):
    """The kernel's interfaces and routes, except those of the pod network."""
    links = {}
    for link in json.loads(host.run("ip -json address")):
        if not link["ifname"].startswith(("cni", "veth")):
            addresses = [own["local"] for own in link["addr_info"] if own["scope"] == "global"]
            links[link["ifname"]] = {"master": link.get("master"), "mtu": link["mtu"], "addresses": addresses}

    routes = sorted(line for line in host.run("ip route").splitlines() if "cni" not in line)
    return {"links": links, "routes": routes}


def network_files(host):
    return host.run("grep -r '' /etc/netplan /etc/systemd/network /etc/systemd/resolved.conf.d | sort")


def network_state(hosts):
    return {host.name: (network_files(host), live_network(host)) for host in hosts}


def merged_netplan(host):
    return yaml.safe_load(host.run("netplan get"))["network"]


def boot_ids(hosts):
    return [host.run("cat /proc/sys/kernel/random/boot_id") for host in hosts]


def summary(run):
    return re.search(r"TASK \[Summarize.*?\n(.*?)\n\n", run.text, re.DOTALL)[1].partition("msg:")[2]


def stops(*phrases, **variables):
    hosts = lab.hosts.values()
    files = "find /etc /opt /var/lib/aic -type f -exec cksum {} + 2>/dev/null | sort"
    before = network_state(hosts), boot_ids(hosts), [host.run(files) for host in hosts]

    run = play("site.yml", fails=True, **variables).says(*phrases, "No host was changed")
    assert (network_state(hosts), boot_ids(hosts), [host.run(files) for host in hosts]) == before
    return run


# Tests


def matching():
    """The design names the owner's interface, or only the port below it. Later, the cluster gets a stock host."""
    interfaces = {
        "renamed": ["eth0"],
        "bonded": ["bond0"],
        "member": ["enp1s0"],
        "bridged": ["enp1s0"],
        "tagged": ["enp1s0"],
    }
    *hosts, added = start(interfaces | {"added": ["enp1s0"]})
    for host, layout in zip(hosts, (renamed_port, bond, bond, bridge, vlan), strict=True):
        set_up(host, layout)
    write_design(interfaces)
    aic("lock")
    before = network_state(hosts)

    preview = play("site.yml", "--check")
    assert all(host.is_untouched() for host in hosts)
    run = play("site.yml", "--skip-tags", "addons")
    assert summary(run) == summary(preview)
    assert summary(run).count("keeps the host's own settings") >= 4 and "netplan" not in summary(run), summary(run)
    assert network_state(hosts) == before
    assert play("site.yml", "--skip-tags", "addons").changed == 0

    boots = boot_ids(hosts)
    write_design(interfaces | {"added": ["enp1s0"]})
    play("site.yml", "--skip-tags", "addons")
    assert len(hosts[0].run("kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes -o name").split()) == 6
    assert live_network(added)["links"]["enp1s0"]["addresses"] == [added.address]
    assert network_state(hosts) == before and boot_ids(hosts) == boots
    assert play("site.yml", "--skip-tags", "addons").changed == 0


def uplink(host, settings):
    """A bond whose IDs are not in the design. It has no default route, and it carries a VLAN for other purposes."""
    settings = settings | {"routes": [{"to": "10.99.0.0/24", "via": GATEWAY}]}
    return {
        "ethernets": {"left": named(host, 0, "eth0"), "right": named(host, 1, "eth1")},
        "bonds": {"uplink": {"interfaces": ["left", "right"], "parameters": {"mode": "802.3ad"}} | settings},
        "vlans": {"phones": {"id": 9, "link": "uplink", "addresses": ["192.0.2.9/24"]}},
    }


def additions():
    """The owner's bond lacks a route, a routing rule, the MTU and a VLAN of the design."""
    rule = '"routing-policy" = [{ from = "10.10.0.0/24", table = 100 }]'
    extras = f"""network data {{ cidr = 10.20.0.0/24, vlan = 20, mtu = 1400, gateway = none }}
        patch rule {{ target = "hosts/gpus/netplan.yaml", merge {{ network {{ bonds {{ bond0 {{ {rule} }} }} }} }} }}
        pool gpus"""
    (host,) = start({"node": ["eth0", "eth1"]}, BONDED, ("mlag", "mlag, mtu = 9000"), ("pool gpus", extras))
    set_up(host, uplink)
    owners_file = host.run(f"cat {OWNERS_FILE}")

    configure().says("adds the VLAN bond0.20", "routing-policy to uplink")
    assert host.run(f"cat {OWNERS_FILE}") == owners_file

    merged = merged_netplan(host)
    assert set(merged["ethernets"]) == {"left", "right"} and set(merged["bonds"]) == {"uplink"}, merged
    assert merged["bonds"]["uplink"]["routing-policy"] == [{"from": "10.10.0.0/24", "table": 100}]
    assert sorted(route["to"] for route in merged["bonds"]["uplink"]["routes"]) == ["10.99.0.0/24", "default"]
    assert merged["vlans"]["bond0.20"]["link"] == "uplink" and merged["vlans"]["bond0.20"]["id"] == 20

    mtus = {name: link["mtu"] for name, link in live_network(host)["links"].items() if name != "lo"}
    assert mtus == {"eth0": 9000, "eth1": 9000, "uplink": 9000, "bond0.20": 1400, "phones": 1500}, mtus
    assert f"default via {GATEWAY} dev uplink" in host.run("ip route")
    assert "from 10.10.0.0/24 lookup 100" in host.run("ip rule")
    assert configure().changed == 0

    # The settings that the playbook has added follow the design.
    edit("table = 100", "table = 101")
    configure()
    rules = host.run("ip rule")
    assert "lookup 101" in rules and "lookup 100" not in rules, rules


def small_vlan():
    """A VLAN of the design has a smaller MTU than the owner's VLAN and its port."""
    data = "network data { cidr = 10.20.0.0/24, vlan = 20, mtu = 1400, gateway = none }\npool gpus"
    (host,) = start({"node": ["enp1s0"]}, ("pool gpus", data))
    planned = yaml.safe_load(Path("build/hosts/gpus/netplan.yaml").read_text())["network"]["vlans"]["enp1s0.20"]
    storage = {"id": 20, "link": "enp1s0", "addresses": planned["addresses"]}
    set_up(host, lambda _, settings: {"ethernets": {"enp1s0": settings}, "vlans": {"storage": storage}})

    configure()
    links = live_network(host)["links"]
    assert (links["enp1s0"]["mtu"], links["storage"]["mtu"]) == (1500, 1400), links


def conflicts():
    """Each design would remove a name, a bond, a bridge, a VLAN or an address."""
    interfaces = {name: ["enp1s0"] for name in ("renamed", "bonded", "bridged", "tagged", "aliased")}
    unnamed = ('lan : ethernet_1g { interfaces = ["eth0"] }', "lan : ethernet_1g")
    renamed, bonded, bridged, tagged, aliased = hosts = start(interfaces | {"renamed": ["eth0"]}, unnamed)

    def with_alias(_, settings):
        return {"ethernets": {"enp1s0": settings | {"addresses": [*settings["addresses"], "10.10.0.99/24"]}}}

    set_up(renamed, renamed_port)
    set_up(bonded, bond, "10.10.0.51")
    set_up(bridged, bridge, "10.10.0.52")
    set_up(tagged, vlan, "10.10.0.53")
    set_up(aliased, with_alias, "10.10.0.54")

    removed = ["the name eth0", "the bond bond0", "the bridge br0", "the VLAN office", "the address 10.10.0.99/24"]
    run = stops(*removed, "`interfaces", "`address`", "`aic_take_over`")
    assert summary(play("site.yml", "--check", fails=True).says(*removed)) == summary(run)

    configure(aic_take_over=["eth0", "enp1s0"]).says(f"replaces the bond bond0 in {OWNERS_FILE}")
    for host in hosts:
        links = live_network(host)["links"]
        port = "lan" if host is renamed else "enp1s0"
        assert set(links) == {"lo", port, "enp2s0"} and links[port]["addresses"] == [host.address], links

    # The ports now belong to the playbook, so the variable is no longer needed.
    assert configure().changed == 0


def lost_settings():
    """The hosts have their planned addresses, and settings that the design would replace or compete with."""
    routed, uplinked = start({"routed": ["enp1s0"], "uplinked": ["enp1s0"]})

    def with_route(_, settings):
        routes = [*settings["routes"], {"to": "10.50.0.0/16", "via": GATEWAY}]
        return {"ethernets": {"enp1s0": settings | {"routes": routes, "mtu": 1400}}}

    def with_uplink(_, settings):
        second = {"addresses": ["10.60.0.9/24"], "routes": [{"to": "default", "via": "10.60.0.1"}]}
        return {"ethernets": {"enp1s0": settings | {"routes": []}, "enp2s0": second}}

    set_up(routed, with_route)
    set_up(uplinked, with_uplink)
    stops("the route to 10.50.0.0/16", "correct its `mtu`", "enp2s0 has the default route", "`gateway = none`")


def later_difference():
    """The design changes on an owner's port, which keeps its name after the hand-over."""
    (host,) = start({"node": ["eth0"]})
    set_up(host, renamed_port)
    configure().says("keeps the host's own settings of eth0")

    mirror.add_address("10.10.0.2/24")
    edit(f"gateway = {GATEWAY}", "gateway = 10.10.0.2")
    stops("eth0 reaches 0.0.0.0/0 through 10.10.0.1, but the design has 10.10.0.2", "`aic_take_over`")

    configure(aic_take_over=["eth0"])
    assert "default via 10.10.0.2 dev eth0" in host.run("ip route")
    assert mirror.ADDRESS in host.run("getent hosts mirror.test")

    edit("gateway = 10.10.0.2", f"gateway = {GATEWAY}")
    configure()
    assert f"default via {GATEWAY} dev eth0" in host.run("ip route")


def used_name():
    """Cilium attaches to the interfaces that the design names, so a bond's member does not suffice."""
    (host,) = start({"node": ["enp1s0"]}, ("cni = calico", "cni = cilium"))
    set_up(host, bond)
    stops("install/cilium/values.yaml uses enp1s0", 'set `interfaces = ["bond0"]`')

    edit('["enp1s0"]', '["bond0"]')
    play("preflight.yml").says("keeps the host's own settings of enp1s0, enp2s0, bond0")

    # The design does not describe the bond, so the playbook cannot take it over.
    play("preflight.yml", aic_take_over=["bond0"]).says("keeps the host's own settings of enp1s0, enp2s0, bond0")


def runtime():
    (host,) = start({"node": ["enp1s0"]})
    host.run(f"mkdir /etc/containerd; printf '{DOCKER_CONFIG}' >/etc/containerd/config.toml")
    stops("/etc/containerd/config.toml", "add `runtime` to `aic_take_over`")

    configure(aic_take_over=["runtime"]).says("replaces /etc/containerd/config.toml")
    assert host.run("cat /etc/containerd/config.toml.before-aic") == DOCKER_CONFIG
    assert "SystemdCgroup = true" in host.run("containerd config dump")
    assert configure().changed == 0


def profiles():
    """NetworkManager's own profiles define a bridge. Only preflight runs."""
    (host,) = start({"node": ["enp1s0"]})
    host.install_package("network-manager")
    # NetworkManager takes a veth for an Ethernet port only if it is told to manage it.
    put(host.disk / "upper/etc/NetworkManager/conf.d/lab.conf", "[device]\nmanaged=true\n")
    address = f"ipv4.addresses {host.address}/24 ipv4.gateway {GATEWAY} ipv4.dns {mirror.ADDRESS}"
    host.run(f"""
        systemctl start NetworkManager
        nmcli connection add type bridge con-name guests ifname br0 stp no ipv4.method manual {address}
        nmcli connection add type ethernet con-name cable ifname enp1s0 controller br0
        rm /etc/netplan/*
    """)
    restart(host, host.address)
    user.settings["hosts"].clear()
    assert "guests" in host.run("nmcli connection show --active")

    for system in ("ubuntu_24_04", "rhel_9"):
        setting = ("scheduler = kube", f"scheduler = kube, os = {system}")
        # The host is Debian. On RHEL, the bundle has an nmstate document.
        ignored = {"aic_preflight_ignore": ["os", "packages"]}
        write_design({"node": ["enp1s0"]}, setting)
        assert "keeps the host's own settings of" in summary(play("preflight.yml", **ignored))

        edit("existing = true", "existing = true, mtu = 9000")
        play("preflight.yml", fails=True, **ignored).says("lacks the design's mtu", "guests.nmconnection")

        write_design({"node": ["enp1s0"]}, setting, ("10.10.0.10", "10.10.0.20"))
        run = play("preflight.yml", fails=True, aic_initial_address=host.address, **ignored)
        run.says("would remove the bridge br0", "`address`", "`aic_take_over`")


# A host is out of service from the stop of this unit until its next start.
TIMED_UNIT = """[Unit]\n{order}\n[Install]\nWantedBy=multi-user.target
[Service]\nExecStartPre=sleep {delay}\nExecStart={command}
ExecStartPost=sh -c 'date +%%s.%%N >>/var/times'\nExecStop=sh -c 'date +%%s.%%N >>/var/times'
"""


def add_timed_unit(host, **settings):
    put(host.disk / "var/timed.service", TIMED_UNIT.format(**settings))
    host.run("cp /var/timed.service /etc/systemd/system; systemctl enable --now timed")


def overlaps(hosts):
    """For each pair of hosts, the seconds during which the last reboot had both out of service."""
    outages = {host.name: [float(time) for time in host.run("tail -n 2 /var/times").split()] for host in hosts}
    assert all(len(outage) == 2 for outage in outages.values()), outages

    seconds = {}
    for first, second in itertools.combinations(outages, 2):
        began, ended = max(outages[first][0], outages[second][0]), min(outages[first][1], outages[second][1])
        seconds[first, second] = round(max(ended - began, 0), 1)
    return seconds


def reboots():
    names = ["cpa", "cpb", "cpc", "weba", "webb", "idlea", "idleb"]
    hosts = start({name: ["enp1s0"] for name in names}, servers=3)
    for host in hosts:
        if host.name.startswith("web"):
            # The web server needs much longer than SSH.
            add_timed_unit(host, order="", delay=12, command="python3 -m http.server 8080")
        else:
            add_timed_unit(host, order="Before=ssh.service", delay=3, command="sleep infinity")

    configure().says("one host at a time, because of timed.service", "together with the other new hosts")
    seconds = {pair: overlap for pair, overlap in overlaps(hosts).items() if overlap}
    print(f"  seconds of overlap: {seconds}")
    assert list(seconds) == [("idlea", "idleb")], seconds


def missing_member():
    (host,) = start({"node": ["enp1s0", "enp2s0"]}, BONDED)
    leftover = "/etc/systemd/network/10-netplan-enp2s0.network.d/leftover.conf"
    host.run(f"printf '[Link]\\nUnmanaged=yes\\n' | install -D -m 644 /dev/stdin {leftover}")
    for _ in range(2):
        configure(fails=True).says("the bond bond0 lacks its member enp2s0")

    host.run(f"rm {leftover}")
    restart(host, host.address)
    configure()
    assert configure().changed == 0


ROCE = [
    ('["enp1s0"] }', '["enp1s0"] }, nic fast : connectx_7 { interfaces = ["enp2s0"] }'),
    ("attach = all", "attach = node.lan"),
    ("network lan {", "network lan { fabric = lan,"),
    ("cni = calico", "cni = calico, network = lan"),
    (
        "pool gpus {",
        """fabric fast : roce { attach = node.fast, existing = true, mtu = 9000, congestion { pfc_priority = 3 } }
        network fast { fabric = fast, cidr = 10.11.0.0/24 }
        pool gpus { rdma : shared,""",
    ),
]


def install_roce_tools(host):
    """Stand-ins for the programs and the sysfs files of DOCA-OFED."""
    paths = re.findall(r"> (/sys/.*)/", Path("build/hosts/gpus/roce.sh").read_text())
    paths.append("/sys/class/net/enp2s0/device/infiniband/$device")
    put(host.disk / "var/mlnx_qos", f"#!/bin/sh\ndevice=mlx5_0\nmkdir -p {' '.join(paths)}\n", 0o755)
    put(host.disk / "var/sysfs.conf", "[Service]\nTemporaryFileSystem=/sys/class\n")
    host.run("""
        cp /var/mlnx_qos /usr/local/bin
        ln -sf /bin/true /usr/local/bin/cma_roce_tos
        install -D -m 644 /var/sysfs.conf /etc/systemd/system/aic-boot@roce.service.d/sysfs.conf
    """)


def failed_unit():
    write_design({"node": ["enp1s0"]}, *ROCE)
    (host,) = lab.start()
    add_second_port(host)
    restart(host, host.initial)

    configure(fails=True).says("the host lacks mlnx_qos and cma_roce_tos")

    # Preflight finds the programs, but one of them fails.
    put(host.disk / "var/failing", "#!/bin/sh\necho 'no such device' >&2\nexit 1\n", 0o755)
    host.run("cp /var/failing /usr/local/bin/mlnx_qos && ln -s /bin/true /usr/local/bin/cma_roce_tos")
    configure(fails=True).says("aic-boot@roce.service is failed", "no such device")
    configure(fails=True).says("aic-boot@roce.service")

    install_roce_tools(host)
    configure()
    assert host.run("systemctl is-active aic-boot@roce") == "active\n"
    assert configure().changed == 0


TESTS = {
    f"owner-{test.__name__.replace('_', '-')}": test
    for test in (
        matching,
        additions,
        small_vlan,
        conflicts,
        lost_settings,
        later_difference,
        used_name,
        runtime,
        profiles,
        reboots,
        missing_member,
        failed_unit,
    )
}
