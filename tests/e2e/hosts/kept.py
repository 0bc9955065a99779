"""Hosts with a firewall, an edited installer's file or an earlier installation, and designs with `keep`."""

import json
import os
from pathlib import Path

from clusters import one_host
from owners import (
    GATEWAY,
    add_second_port,
    bond,
    boot_ids,
    live_network,
    network_state,
    restart,
    set_up,
    start,
    static,
    stops,
    summary,
)
from states import configure

from kit.bundle import install_plan, upgrade
from kit.files import put
from kit.runner import aic
from stock import user
from stock.user import edit, play

INSTALLERS_FILE = "/etc/netplan/50-cloud-init.yaml"
DHCP = {"dhcp4": True, "dhcp-identifier": "mac"}
PODS = "10.244.0.0/16"
SLOW_MOUNT = """[Unit]
Before=systemd-user-sessions.service
[Service]
Type=oneshot
ExecStart=sleep 30
ExecStart=mount -t tmpfs site /slow
[Install]
WantedBy=multi-user.target"""


def keeping(entries):
    return ("scheduler = kube", f"scheduler = kube, keep {{ {entries} }}")


def edit_installers_file(host, ports, address):
    """The word OFF becomes an unquoted `off`."""
    add_second_port(host)
    text = json.dumps({"network": {"version": 2, "ethernets": ports}}).replace('"OFF"', "off")
    host.run(f"rm /etc/netplan/*; umask 077; echo '{text}' >{INSTALLERS_FILE}")
    restart(host, address)


def start_firewalld(host):
    host.run("ufw disable")
    host.install_package("firewalld")
    host.run("systemctl enable --now firewalld")


# Firewalls


def firewalld_and_cilium():
    """The host is Debian, and the design has RHEL. Only preflight runs."""
    (host,) = start({"node": ["enp1s0"]})
    set_up(host, lambda _, settings: {"ethernets": {"enp1s0": settings}})
    start_firewalld(host)
    as_rhel = {"aic_preflight_ignore": ["os", "packages"], "aic_manage_network": False}

    edit("scheduler = kube", "scheduler = kube, os = rhel_9")
    edit("cni = calico", "cni = cilium")
    stops("would disable firewalld", "add `firewall` to `aic_take_over`", **as_rhel)
    assert host.run("firewall-cmd --state") == "running\n"

    lines = summary(play("preflight.yml", aic_take_over=["firewall"], **as_rhel))
    assert "weakens security: Disables firewalld" in lines, lines

    edit("pods { cni = cilium }, ", "")
    lines = summary(play("preflight.yml", **as_rhel))
    assert "weakens security: In an active ufw or firewalld" in lines and "Disables firewalld" not in lines, lines


def allow_traffic(host):
    """The owner adds the rules that the playbook would add."""
    put(host.disk / "var/aic-host", Path("build/hosts/aic-host.sh").read_text(), 0o755)
    host.run(f"/var/aic-host firewall {' '.join(install_plan()['kept']['gpus']['traffic'])}; rm -r /var/lib/aic")


def ufw():
    host = one_host(keeping("firewall = true"))
    blocked = ["no rule that allows", f"all traffic from {PODS}", "udp 8472 from 10.10.0.0/24", "drops routed traffic"]
    stops(*blocked)

    # These rules name the nodes' network, but not the traffic to this host.
    host.run("ufw allow from 10.10.0.0/24 to 224.0.0.18; ufw allow proto udp from 10.10.0.0/24 port 8472")
    # These rules route other traffic than that of pods, and let only a few connections through.
    host.run("ufw route allow from 10.8.0.0/24; ufw route allow proto tcp to any port 80; ufw limit 6443/tcp")
    stops(*blocked, "tcp 6443 from", "not checked: the effect of allow from 10.10.0.0/24 port 8472")

    allow_traffic(host)
    rules = host.run("ufw show added; ufw status verbose | grep -v ^Default; cat /etc/default/ufw")
    run = configure()
    assert "firewall:" not in run.text and "active ufw" not in summary(run), run.text
    assert "is hard to undo: Extends an LVM volume" in summary(run), summary(run)
    assert host.run("ufw show added; ufw status verbose | grep -v ^Default; cat /etc/default/ufw") == rules

    host.run(f"ufw delete allow from {PODS}")
    host.run(f"ufw route delete allow from {PODS}; ufw route allow in on wg0")
    stops(f"no rule that allows all traffic from {PODS}", "whether pods use the interfaces of route allow in on wg0")


def firewalld():
    host = one_host(keeping("firewall = true"))
    start_firewalld(host)
    stops("no rule that allows", f"all traffic from {PODS}", "udp 8472 from 10.10.0.0/24", "vrrp from 10.10.0.0/24")

    allow_traffic(host)
    rules = host.run("firewall-cmd --state; grep -r '' /etc/firewalld | sort")
    run = configure()
    assert "firewall:" not in run.text, run.text
    assert host.run("firewall-cmd --state; grep -r '' /etc/firewalld | sort") == rules

    # The zone of a source replaces the zone of the interface.
    host.run("firewall-cmd --permanent --zone=work --add-source=10.10.0.0/24; firewall-cmd --reload")
    stops("udp 8472 from 10.10.0.0/24")


# Networks


def installers_file():
    """The owners have edited cloud-init's file."""
    routed, uplinked = start({"routed": ["enp1s0"], "uplinked": ["enp2s0"]})
    routes = [{"to": "default", "via": GATEWAY}, {"to": "10.50.0.0/16", "via": "10.10.0.2"}]
    edit_installers_file(routed, {"enp1s0": static(routed) | {"mtu": 9000, "routes": routes}}, routed.address)
    user.settings["hosts"]["routed"] = {}
    edit_installers_file(uplinked, {"enp1s0": DHCP, "enp2s0": {"addresses": ["10.10.0.11/24"]}}, uplinked.initial)

    stops(
        "routed: the port enp1s0 has the MTU 9000",
        "the route to 10.50.0.0/16",
        "uplinked: the port enp1s0 has the default route",
        "`gateway = none`",
    )


def fresh_host():
    """The host moves from DHCP to its address. The other port keeps a value that YAML reads as false."""
    (host,) = start({"node": ["enp1s0"]})
    edit_installers_file(host, {"enp1s0": DHCP, "enp2s0": {"activation-mode": "OFF", "dhcp4": "no"}}, host.initial)

    lines = summary(configure())
    for phrase in ("is hard to undo: Configures the planned ports", "(no field asks for it)", "also changes: "):
        assert phrase in lines, lines
    assert "activation-mode: off\n" in host.run(f"cat {INSTALLERS_FILE}")
    assert live_network(host)["links"]["enp1s0"]["addresses"] == [host.address]

    # Only the playbook's file defines the port, and that file would lose it.
    edit(*keeping('ports = ["enp1s0"]'))
    stops("the design keeps enp1s0", "/etc/netplan/10-aic.yaml")


def later_gateway():
    """The design gets a gateway after the playbook has configured the port."""
    (host,) = start({"node": ["enp1s0"]}, (f"gateway = {GATEWAY}", "gateway = none"))
    uplink = {"addresses": ["10.60.0.9/24"], "routes": [{"to": "default", "via": "10.60.0.1", "metric": 900}]}
    routes = [{"to": "10.99.0.0/24", "via": GATEWAY}]
    set_up(host, lambda _, settings: {"ethernets": {"enp1s0": settings | {"routes": routes}, "enp2s0": uplink}})
    # The file of an earlier run, which has no route.
    ours = {"network": {"version": 2, "ethernets": {"enp1s0": {"mtu": 1500}}}}
    host.run(f"umask 077; echo '{json.dumps(ours)}' >/etc/netplan/10-aic.yaml")

    edit("gateway = none", f"gateway = {GATEWAY}")
    stops("enp2s0 has the default route", "`gateway = none`")


def ports():
    """The design has another MTU than the kept interfaces. It names the bond, or only a port below it."""
    interfaces = {"plain": ["enp1s0"], "bonded": ["bond0"], "member": ["enp1s0"]}
    plain, bonded, member = hosts = start(interfaces, ("existing = true", "existing = true, mtu = 9000"))
    set_up(plain, lambda _, settings: {"ethernets": {"enp1s0": settings | {"mtu": 1400}}})
    set_up(bonded, bond)
    set_up(member, bond)
    before = network_state(hosts)

    edit("pool gpus { hosts = [plain, bonded, member]", "pool gpus { hosts = [bonded, member]")
    edit("pool gpus {", 'pool other { hosts = plain, keep { ports = ["enp1s0"] } }\npool gpus {')
    edit("pool gpus {", 'pool gpus { keep { ports = ["bond0"] },')
    run = configure()
    assert "keeps the host's own settings" in summary(run) and "adds" not in summary(run), summary(run)
    assert network_state(hosts) == before
    assert configure().changed == 0

    edit("10.10.0.10", "10.10.0.20")
    user.settings["hosts"]["plain"] = {"aic_initial_address": plain.address}
    stops("the design keeps enp1s0, but the host lacks 10.10.0.20")


# File systems


def mounts():
    """The owner has mounted one file system by hand. The other delays logins at each boot, as a slow server does."""
    storages = 'storage manual : mounted { path = "/manual" }\nstorage slow : mounted { path = "/slow" }\n'
    (host,) = start({"node": ["enp1s0"]}, ("pool gpus", f"{storages}pool gpus"))
    stops("nothing is mounted at /manual", "nothing is mounted at /slow")

    host.run("for path in /manual /slow; do mount --mkdir -t tmpfs site $path; done")
    host.run(f"echo '{SLOW_MOUNT}' >/etc/systemd/system/slow.service; systemctl enable slow")
    run = configure(fails=True, aic_step_timeout=45).says("nothing is mounted at /manual after the reboot")
    assert "mounted at /slow" not in run.text, run.text

    host.run("echo 'site /manual tmpfs defaults' >>/etc/fstab; mount /manual")
    configure()


# Clusters


def control_plane_first():
    """The add-ons wait for a host of each pool, so no node can be Ready yet."""
    # The lab's mirror has no chart of Calico.
    start(
        {"head": ["enp1s0"], "node": ["enp1s0"]}, ("gpus { hosts = [head, ", "gpus { hosts = ["), ("calico", "cilium")
    )

    run = play("site.yml", "--limit", "control_plane", aic_ready_timeout=20)
    run.says("To install them, run site.yml on all hosts")
    assert "Ready nodes" not in run.text, run.text
    play("site.yml").says("Ready nodes: 2.")


def keepalived():
    """The control plane announces its address with keepalived, and a worker has the site's own keepalived."""
    with_address = ("hosts = [head] }", "hosts = [head], endpoint = 10.10.0.5, vip = keepalived }")
    _, node = start({"head": ["enp1s0"], "node": ["enp1s0"]}, with_address, ("calico", "cilium"))
    node.install_package("keepalived")
    instance = "vrrp_instance site {\ninterface enp1s0\nvirtual_router_id 7\nvirtual_ipaddress {\n10.77.0.1\n}\n}"
    node.run(f"echo '{instance}' >/etc/keepalived/keepalived.conf")
    play("site.yml").says("Ready nodes: 2.")

    play("remove.yml", aic_remove="node", aic_confirm="owners").says("node has left the cluster")
    assert node.run("systemctl is-enabled keepalived; cat /etc/keepalived/keepalived.conf") == f"enabled\n{instance}\n"


def previous_release():
    # Only AIC is restored, because starting the lab adds its Helm to PATH.
    current, os.environ["AIC"] = os.environ["AIC"], os.environ["AIC_PREVIOUS"]
    host = one_host()
    aic("lock")
    play("site.yml").says("Ready nodes: 1.")
    os.environ["AIC"] = current

    def state():
        files = "find /etc /opt/cni /usr/local -type f -exec cksum {} + | sort"
        processes = "pgrep --list-name --exact 'containerd|kubelet|etcd|kube-apiserver|keepalived'"
        return network_state([host]), boot_ids([host]), host.run(f"{files}; {processes}; ufw show added").splitlines()

    before = state()
    upgrade()
    run = play("site.yml").says("Ready nodes: 1.", "replaces nothing of the host's own, and does not reboot")
    after = state()
    assert after == before, set(after[2]) ^ set(before[2])
    assert "weakens security" not in summary(run) and "hard to undo" not in summary(run), summary(run)
    assert play("site.yml").changed == 0


TESTS = {
    f"kept-{test.__name__.replace('_', '-')}": test
    for test in (
        firewalld_and_cilium,
        ufw,
        firewalld,
        installers_file,
        fresh_host,
        later_gateway,
        ports,
        mounts,
        control_plane_first,
        keepalived,
        *([previous_release] if "AIC_PREVIOUS" in os.environ else []),
    )
}
