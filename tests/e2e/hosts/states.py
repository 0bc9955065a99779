"""Hosts that are not as the design expects. Preflight stops and names the remedy, or the playbook fixes the host."""

import re
import shutil
from pathlib import Path

import lab
from clusters import one_host, three

from kit.bundle import load
from kit.files import put
from kit.namespaces import wait
from kit.runner import aic, sh
from stock import mirror, user
from stock.user import edit, play

WIFI = """network:
  version: 2
  ethernets: {enp1s0: {dhcp4: true, dhcp-identifier: mac}}
  wifis: {wlan0: {dhcp4: true, optional: true, access-points: {office: {password: secret123}}}}
"""
VPN = "network: {version: 2, tunnels: {vpn0: {mode: vxlan, id: 7, addresses: [172.31.0.2/24]}}}\n"


def stops(*phrases, **variables):
    play("site.yml", fails=True, **variables).says(*phrases, "No host was changed")
    assert all(host.is_untouched() for host in lab.hosts.values() if (host.disk / "power").exists())


def configure(**variables):
    """Runs site.yml up to the first task of the join."""
    stop = Path("/var/tmp/configure.yml")
    plays = Path("build/ansible/site.yml").read_text().split("- name: Start the control plane")
    stop.write_text(plays[0])
    sh("mount", "--bind", stop, "build/ansible/site.yml")
    try:
        return play("site.yml", **variables)
    finally:
        sh("umount", "build/ansible/site.yml")


def space():
    host = one_host(("size = 10GB", "size = 200GB"))
    play("preflight.yml").says("site.yml extends /dev/vg/root")
    host.run("echo 0 >/etc/lab-spare")
    stops("space: / has 107 GB free", "200 GB in /var/lib/longhorn", "mount a larger disk at /var/lib/longhorn")
    host.run("mount --mkdir -t tmpfs -o size=400G disk /var/lib/longhorn")
    play("preflight.yml")
    host.run("mount -o remount,size=20G /var")
    stops("in /var/lib/containerd for images")


def gpu_driver():
    host = one_host()
    host.sys("firmware/efi/efivars/SecureBoot-8be4df61", "")
    (host.disk / "hardware/firmware/efi/efivars/SecureBoot-8be4df61").write_bytes(b"\6\0\0\0\1")
    stops("secure_boot:", "`host_gpu_driver = true`")
    host.sys("module/nvidia/version", "570.133.20")
    stops("NVIDIA driver 570.133.20 is installed", "`host_gpu_driver = true`")
    edit("scheduler = kube,", "scheduler = kube, host_gpu_driver = true,")
    stops('set `gpu { driver = "570.133.20" }`')
    edit("pool gpus { hosts = ws", 'pool gpus { gpu { driver = "570.133.20" }, hosts = ws')
    play("preflight.yml")
    shutil.rmtree(host.disk / "hardware/module/nvidia")
    stops("the host must provide the nvidia driver")


def ubuntu_26_04():
    """The host runs a newer Ubuntu than the design, with sudo-rs as `sudo`."""
    host = one_host()
    host.install_package("sudo-rs")
    host.run("mv /usr/bin/sudo /usr/bin/sudo.saved; ln -s sudo-rs /usr/bin/sudo")
    host.run("sed -i 's/24\\(.\\)04/26\\104/' /etc/os-release")
    play("preflight.yml", fails=True).says("waiting for privilege escalation prompt")

    host.run("mv /usr/bin/sudo.saved /usr/bin/sudo.ws")
    stops("the GPU operator has no driver 580 for ubuntu26.04")
    edit("scheduler = kube,", "scheduler = kube, os = ubuntu_26_04,")
    assert "driver:" not in play("preflight.yml").text


def addresses():
    first, second, third = three()
    user.settings["hosts"]["ws-1"]["aic_initial_address"] = first.initial
    stops("ws-0 and ws-1 are the same machine")
    user.settings["hosts"]["ws-1"]["aic_initial_address"] = second.initial
    second.run(f"ip address add {first.address}/24 dev enp1s0")
    stops(f"{first.address}, the address of ws-0, is in use by ws-1")
    second.run(f"ip address delete {first.address}/24 dev enp1s0")
    for address in (third.address, "10.10.0.5", "10.10.0.6"):
        mirror.add_address(address)
    stops("the address of ws-2, is in use by another machine", "10.10.0.5, the API address", "gateway `office`")


def renumbering():
    """A design without a lock file moves a joined node. An empty kubelet.conf replaces the join."""
    host = one_host()
    host.run(f"ip address add {host.address}/24 dev enp1s0")
    host.run("hostname ws-0 && install -D /dev/null /etc/kubernetes/kubelet.conf")
    user.log_in(host.address)
    shutil.copytree("build", "installed")

    edit("host ws[1]", "host added : workstation { gpu = rtx_4090, gpus = 1 }\nhost ws[1]")
    edit("pool gpus { hosts = ws", "pool gpus { hosts = [added, ws]")
    del user.settings["hosts"]["ws-0"]["aic_initial_address"]
    play("site.yml", fails=True).says("has joined a cluster under the name ws-0", "aic lock --from")

    user.settings["hosts"]["ws-0"]["aic_initial_address"] = host.address
    message = "renumbering: this run would change the address of a joined node to 10.10.0.11"
    play("site.yml", "--limit", "ws-0", fails=True).says(message, "No host was changed")
    host.run("test ! -e /opt/aic && test ! -e /etc/aic")

    play("preflight.yml", "--limit", "ws-0", aic_preflight_ignore=["renumbering"]).says("ws-0: renumbering:")

    aic("lock", "--from", "installed")
    aic("build")
    assert "renumbering" not in play("preflight.yml", "--limit", "ws-0").text


def connections():
    first, second, _ = three()
    sh("ssh-keygen", "-R", second.initial)
    play("preflight.yml", fails=True).says("ws-1 is unreachable", "Host key verification failed", "accept the host key")
    second.log_in()
    first.off()
    stops("ws-0 is unreachable", "creating it needs ws-0")


def site():
    """The interfaces, servers and download locations that the design names."""
    host = one_host()
    stops("lacks its address 10.10.0.10", "names the interface lan, but the host has", aic_manage_network=False)
    stops(
        "cannot reach http://absent.test", aic_environment={**mirror.ENVIRONMENT, "AIC_RUNC_URL": "http://absent.test"}
    )
    host.run("mkdir -p /etc/network && echo 'iface enp1s0 inet dhcp' >/etc/network/interfaces")
    stops("ifupdown configures a port")
    host.run("rm /etc/network/interfaces && ip address add 10.10.0.99/24 dev enp1s0")
    edit("scheduler = kube,", "scheduler = kube, dns = 10.10.0.53,")
    edit("cidr = 10.10.0.0/24,", "cidr = 10.10.0.0/24, gateway = 10.10.0.254,")
    edit("gateway office", 'storage files : nfs { server = "10.10.0.7:/export", capacity = 1TB }\ngateway office')
    stops("the gateway 10.10.0.254 does not answer", "no name server of 10.10.0.53", "server of storage `files`")


def vip_interfaces() -> None:
    """Each control plane host needs only its own interface for the API server's address."""
    three(
        ("host ws[3]", "host cp : server_1u\nhost ws[3]"),
        ("hosts = ws, endpoint", "hosts = [cp, ws[0], ws[1]], endpoint"),
        ("host ws[3]", "host ws[2]"),
    )

    run = play("preflight.yml", fails=True, aic_manage_network=False)
    needed = set(re.findall(r"([\w-]+): nics: \S+ names the interface (\w+)", run.text))
    assert needed == {("cp", "lanp0"), ("ws-0", "lan"), ("ws-1", "lan")}, run.text[-3000:]


def other_rules():
    host = one_host()
    host.run("ufw disable && iptables --append INPUT -p tcp --dport 22 -j ACCEPT")
    host.run("iptables --append INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT && iptables --policy INPUT DROP")
    stops("iptables has rules that drop incoming")


def earlier_settings():
    """What an earlier installation, a hardening guide or another team has left on the host."""
    host = one_host(("pool gpus { hosts = ws", 'pool gpus { os { packages = ["absent"] }, hosts = ws'))
    host.install_package("nftables")
    host.run("""
        systemd-run python3 -m http.server 2379
        mkdir -p /var/lib/etcd/member
        echo 'net.ipv4.ip_forward = 0' >/etc/sysctl.d/99-hardening.conf
        echo 'https_proxy=http://10.99.0.1:3128' >/etc/environment && echo no_proxy=mirror.test >>/etc/environment
        echo 'ListenAddress 10.99.0.11' >/etc/ssh/sshd_config.d/listen.conf
        printf '[Match]\\nName=enp1s0\\n[Network]\\nDHCP=yes\\n[DHCP]\\nClientIdentifier=mac\\n' >/etc/systemd/network/05-lan.network
        networkctl reload && sleep 3
        sed -i 's/hook input priority filter;/& policy drop;/' /etc/nftables.conf && systemctl enable nftables
        ip route add 10.244.3.0/24 via 10.99.0.1
        printf '#!/bin/sh\\necho Kubernetes v1.29.0\\n' | install /dev/stdin /usr/bin/kubelet
    """)
    stops(
        "listens on port 2379",
        "/var/lib/etcd has the files",
        "99-hardening.conf sets net.ipv4.ip_forward",
        "the host has a proxy",
        "sshd listens only on",
        "05-lan.network takes precedence",
        "which nftables.service loads",
        "change `pods.cidr`",
        "/usr/bin/kubelet is not v1.34.3",
        "Unable to locate package absent",
    )
    host.run("""
        touch /var/lib/dpkg/updates/0001
        mount -t tmpfs -o noexec opt /opt && mount -t tmpfs -o ro local /usr/local/bin
        systemctl mask containerd && systemctl disable ssh
        mkdir -p /var/lib/kubelet /etc/containerd && touch /var/lib/kubelet/cpu_manager_state
        echo 'BinaryName = "/usr/bin/nvidia-container-runtime"' >/etc/containerd/config.toml
        echo 'snapshotter = "zfs"' >>/etc/containerd/config.toml
        systemctl set-environment HTTPS_PROXY=http://10.99.0.1:3128
        ip link add docker0 type bridge && ip address add 10.10.0.200/24 dev docker0
        ln -s /data/containerd /var/lib/containerd
        echo DNS=127.0.0.1 >>/etc/systemd/resolved.conf && systemctl restart systemd-resolved
        ufw deny 6443 && ufw allow in on enp1s0 to any port 22 && ufw delete allow ssh
    """)
    edit('"1.34.3"', '"1.34.99"')
    edit("endpoint = 10.10.0.5, vip = keepalived", 'endpoint = "api.example.com", vip = external')
    stops(
        "dpkg --configure -a",
        "/opt is mounted with `noexec`",
        "/usr/local/bin is read-only",
        "containerd is masked",
        "SSH server would not start",
        "cpu_manager_state, which is from an earlier cluster",
        "names the missing runtime",
        "selects the zfs snapshotter",
        "systemd sets a proxy",
        "the bridge docker0 has 10.10.0.200/24",
        "is a link to the missing /data/containerd",
        "local name server 127.0.0.1",
        "`DENY 6443` blocks Kubernetes",
        "ufw allows SSH only as",
        "v1.34.99/bin/linux/amd64/kubeadm answers with status 404",
        "cannot resolve the API endpoint",
    )


def firewalld():
    """Three hosts form a cluster through firewalld. The other tests use ufw."""
    hosts = three()
    for host in hosts:
        host.run("ufw disable")
        host.install_package("firewalld")
        host.run("systemctl enable --now firewalld")
    play("site.yml", "--skip-tags", "addons")
    assert hosts[2].run("firewall-cmd --state") == "running\n"
    assert sum("10.10.0.5/" in host.run("ip address") for host in hosts) == 1
    assert play("site.yml", "--skip-tags", "addons").changed == 0


def desktop():
    """NetworkManager, multipathd, a Wi-Fi profile and a VPN."""
    host = one_host()
    host.install_package("multipath-tools network-manager")
    host.run("systemctl start multipathd NetworkManager")
    put(host.disk / "hardware/block/dm-0/dm/uuid", "mpath-3600\n")
    stops("multipathd manages disks")
    shutil.rmtree(host.disk / "hardware/block/dm-0")
    host.run(f"cd /etc/netplan && umask 077 && echo '{WIFI}' >50-installer.yaml && echo '{VPN}' >90-vpn.yaml")
    host.run("resolvectl domain enp1s0 office.test")
    configure()
    assert '"^sd[a-z0-9]+"' in host.run("multipath -t 2>&1 || cat /etc/multipath/conf.d/*")
    assert "interface-name:cali*" in host.run("NetworkManager --print-config")
    merged = host.run("netplan get")
    assert "office" in merged and "vpn0" in merged and "enp1s0" not in merged
    assert "office.test" in host.run("resolvectl domain")


def rollback():
    """A host that can be reached, but has no gateway or no name server, restores its previous network."""
    host = one_host()
    for old, new, phrase in [
        ("cidr = 10.10.0.0/24,", "cidr = 10.10.0.0/24, gateway = 10.10.0.254,", "gateway 10.10.0.254 does not answer"),
        ("scheduler = kube,", "scheduler = kube, dns = 10.10.0.53,", "do not resolve mirror.test"),
    ]:
        edit(old, new)
        configure(fails=True, aic_network_timeout=60).says(phrase)
        assert wait(lambda: user.log_in(host.initial))
        edit(new, old)
    # The new address is out of reach.
    sh("ip", "address", "delete", "10.10.0.1/24", "dev", "lab")
    play("preflight.yml", fails=True).says("this machine has no route to 10.10.0.10")
    run = configure(fails=True, aic_network_timeout=15, aic_preflight_ignore=["addresses"]).says(
        "Network is unreachable", f"answers at {host.initial} again"
    )
    assert run.seconds < 120


def nmstate():
    """The files that rename a port and keep the name servers on RHEL. nmstate itself does not run."""
    host = one_host()
    edit("scheduler = kube,", "scheduler = kube, os = rhel_9,")
    edit("gpus = 1 }", f'gpus = 1, macs = {{ lan = "{host.macs[0]}" }} }}')
    script, planned = (Path("build/hosts", name).read_text() for name in ("aic-network.sh", "gpus/nmstate.yaml"))
    put(host.disk / "var/aic-network", script, 0o755)
    put(host.disk / "var/network.yaml", planned)
    host.run(
        "install -D /var/network.yaml /etc/aic/network.yaml && rm /usr/sbin/netplan && ln -s /bin/true /usr/bin/nmstatectl"
    )
    host.run("resolvectl domain enp1s0 office.test")
    host.run("printf '[Service]\\nExecStart=true\\n' >/etc/systemd/system/nmstate.service && /var/aic-network install")
    assert host.run("cat /etc/systemd/network/10-aic-lan.link").split()[1::2] == [
        f"PermanentMACAddress={host.macs[0]}",
        "Name=lan",
    ]
    resolver = load(host.run("cat /etc/nmstate/10-aic.yml"))[0]["dns-resolver"]
    assert resolver == {"config": {"server": [mirror.ADDRESS], "search": ["office.test"]}}


TESTS = {
    f"state-{test.__name__.replace('_', '-')}": test
    for test in (
        space,
        gpu_driver,
        ubuntu_26_04,
        addresses,
        renumbering,
        connections,
        site,
        vip_interfaces,
        other_rules,
        earlier_settings,
        firewalld,
        desktop,
        rollback,
        nmstate,
    )
}
