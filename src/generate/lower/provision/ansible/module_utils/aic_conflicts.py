"""Preflight checks for earlier settings and software on a new host that would break the installation."""

from __future__ import annotations

import contextlib
import ipaddress
import json
import os
import re
import shlex
import shutil
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from ansible.module_utils.aic_state import Json, Problem, is_active, output, read
from ansible.module_utils.basic import AnsibleModule

CLUSTERS = {
    "/etc/kubernetes/kubelet.conf": "kubeadm",
    "/var/lib/rancher/k3s/agent/kubelet.kubeconfig": "k3s",
    "/var/lib/rancher/rke2/agent/kubelet.kubeconfig": "RKE2",
    "/etc/kubernetes/pki/ca.crt": "kubeadm",
    "/var/snap/microk8s/current": "MicroK8s",
}
SSH_UNITS = ["ssh.service", "ssh.socket", "sshd.service", "sshd.socket"]
SYSCTL = "/etc/sysctl.d/90-aic.conf"


def check_leftovers(module: AnsibleModule, expected: Json) -> Iterator[Problem]:
    for path, name in CLUSTERS.items():
        if Path(path).exists():
            yield "cluster", True, f"the host is a node of another {name} cluster ({path} exists); uninstall it first"
    for directory in expected["empty_directories"]:
        if any(path.name != "lost+found" for path in Path(directory).glob("[!.]*")):
            yield "cluster", True, f"{directory} has the files of an earlier cluster; move them away"
    for state in Path("/var/lib/kubelet").glob("*_manager_state"):
        yield "cluster", True, f"the kubelet would reject {state}, which is from an earlier cluster; delete it"
    for config in Path("/etc/containerd").rglob("*.toml") if "+" not in expected["release"] else []:
        for kind in re.findall(r'^\s*snapshotter = ["\'](zfs|btrfs)', read(config), re.MULTILINE)[:1]:
            if not output(module, "findmnt", "--types", kind):
                yield (
                    "services",
                    True,
                    f"{config} selects the {kind} snapshotter, but no {kind} is mounted; remove that",
                )
        for program in re.findall(r'^\s*BinaryName = ["\'](/[^"\']+)', read(config), re.MULTILINE):
            if not Path(program).exists():
                yield "services", True, f"{config} names the missing runtime {program}; remove that setting"
    for line in output(module, "ss", "--no-header", "--listening", "--tcp", "--numeric", "--processes").splitlines():
        port, owner = int(line.split()[3].rsplit(":", 1)[1]), "".join(re.findall(r'\(\("([^"]*)', line)[:1])
        if port in expected["listens"]:
            yield "ports", True, f"{owner or 'a program'} listens on port {port}, which Kubernetes needs; stop it"


def check_programs(module: AnsibleModule, expected: Json) -> Iterator[Problem]:
    """The steps replace only the programs in /usr/local/bin, and keep an installed kubelet service."""
    for name, *arguments in (["kubeadm", "version"], ["kubelet", "--version"], ["kubectl", "version", "--client"]):
        path = shutil.which(name)
        if path not in (None, f"/usr/local/bin/{name}"):
            found = re.findall(r"v1\.\d+\.\d+", output(module, name, *arguments))[:1]
            if found != [expected["release"]]:
                yield "programs", True, f"{path} is not {expected['release']}; remove or upgrade its package"
    if output(module, "systemctl", "cat", "kubelet"):
        for file in map(Path, ("/etc/default/kubelet", "/etc/sysconfig/kubelet")):
            if re.search(r"^KUBELET_EXTRA_ARGS=.*--", read(file), re.MULTILINE):
                yield "programs", True, f"the kubelet flags in {file} override the design; remove them"


def check_packages(module: AnsibleModule, packages: list[str]) -> Iterator[Problem]:
    """Simulates the installation with a private copy of the package lists."""
    if not shutil.which("apt-get"):
        return
    states = output(module, "dpkg-query", "--show", "--showformat", "${db:Status-Status}\n", *packages)
    if set(states.split()) == {"installed"}:
        return
    if any(path.name.isdigit() for path in Path("/var/lib/dpkg/updates").glob("*")):
        yield "packages", True, "dpkg was interrupted; run `dpkg --configure -a`"
        return
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        settings = [f"Dir::State::Lists={directory}", "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache="]
        apt = ["apt-get", *(f"-o{setting}" for setting in settings)]
        updates = module.run_command([*apt, "update"])[2]
        code, _, errors = module.run_command([*apt, "install", "--simulate", *packages])
    if code:
        reasons = " ".join(re.findall(r"^[EW]: (.*)", updates, re.MULTILINE)[:1] + errors.splitlines()[-3:])
        remedy = "correct the host's apt sources, or `proxy` or `packages` in the design"
        yield "packages", True, f"apt cannot install the packages ({reasons}); {remedy}"


def sysctls(text: str) -> dict[str, str]:
    pairs = re.findall(r"^\s*-?([\w./-]+)\s*=(.*)", text, re.MULTILINE)
    return {key.replace("/", "."): " ".join(value.split()) for key, value in pairs}


def check_sysctls(module: AnsibleModule, planned: str) -> Iterator[Problem]:
    """Files that sort after the bundle's file win. ufw applies its own file later."""
    files = [path for root in ("/etc", "/usr/lib") for path in Path(root, "sysctl.d").glob("*.conf")]
    later = [path for path in files if path.name > Path(SYSCTL).name]
    later += [Path("/etc/ufw/sysctl.conf")] if "Status: active" in output(module, "ufw", "status") else []
    for path in later:
        for key, value in sysctls(read(path)).items():
            wanted = sysctls(planned).get(key, value)
            if value != wanted:
                message = f"{path} sets {key} to {value}, but the design needs {wanted}; remove that line"
                yield "sysctl", "forward" in key or "bridge-nf" in key or "panic" in key or "overcommit" in key, message


def check_ranges(module: AnsibleModule, expected: Json) -> Iterator[Problem]:
    """The pod network would hide the machines that have an address in its ranges."""
    text = read(Path("/run/systemd/resolve/resolv.conf")) + "\n" + read(Path("/etc/resolv.conf"))
    servers = expected["dns"] or re.findall(r"^nameserver\s+([^%\s]+)", text, re.MULTILINE)
    # kubeadm gives CoreDNS the first of these files that exists.
    upstream = read(Path("/run/systemd/resolve/resolv.conf")) or read(Path("/etc/resolv.conf"))
    for server in re.findall(r"^nameserver\s+(127\.\S+|::1)\s*$", upstream, re.MULTILINE)[:1]:
        message = f"the host uses the local name server {server}, so CoreDNS would forward queries to itself"
        yield "dns", "+" not in expected["release"], f"{message}; remove it from resolved.conf or resolv.conf"
    used = {server: "its name server" for server in servers}
    for route in json.loads(output(module, "ip", "-json", "route") or "[]"):
        if route["dst"] != "default" and not route.get("dev", "").startswith(("cni", "cilium", "flannel", "cali")):
            used[route["dst"]] = f"a route on {route.get('dev')}"
    for field, cidr in expected["ranges"].items():
        planned = ipaddress.ip_network(cidr)
        for address, what in used.items():
            network = ipaddress.ip_network(address, strict=False)
            # A shorter prefix, such as 10.0.0.0/8, loses only the planned range.
            if network.overlaps(planned):
                message = f"the host uses {address} for {what}, which overlaps {cidr}; change `{field}` in the design"
                yield "ranges", network.prefixlen >= planned.prefixlen, message


def check_proxy(module: AnsibleModule, expected: Json) -> Iterator[Problem]:
    """kubeadm and the kubelet use a proxy from sudo or systemd for the API server too."""
    if expected["has_proxy"]:
        return
    of_systemd = dict(re.findall(r"^(\w+)=(.*)", output(module, "systemctl", "show-environment"), re.MULTILINE))
    for source, environment in {"sudo": dict(os.environ), "systemd": of_systemd}.items():
        values = {name.lower(): value for name, value in environment.items()}
        if values.get("https_proxy") and not is_exempt(expected["endpoint"], values.get("no_proxy", "")):
            yield "proxy", True, f"{source} sets a proxy for the API server; remove it, or set `proxy` in the design"
    if "_proxy=" in read(Path("/etc/environment")).lower():
        yield "proxy", False, "the host has a proxy, which containerd does not use; set `proxy` in the design"


def is_exempt(host: str, no_proxy: str) -> bool:
    for entry in filter(None, map(str.strip, no_proxy.split(","))):
        with contextlib.suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(entry, strict=False):
                return True
        if entry == "*" or f".{host}".endswith(f".{entry.lstrip('.')}"):
            return True
    return False


def check_bridges(links: list[Json], address: str) -> Iterator[Problem]:
    """A bridge without a port, such as docker0, would take the traffic for the planned subnet."""
    connected = {link.get("master") for link in links if not link["ifname"].startswith(("veth", "vnet", "tap"))}
    for link in links:
        name = link["ifname"]
        if address and name not in connected and Path("/sys/class/net", name, "bridge").exists():
            for subnet in (f"{own['local']}/{own['prefixlen']}" for own in link.get("addr_info", [])):
                if ipaddress.ip_address(address) in ipaddress.ip_interface(subnet).network:
                    yield "ranges", True, f"the bridge {name} has {subnet}, in the planned subnet; give it another one"


def check_move(module: AnsibleModule, expected: Json, address: str) -> Iterator[Problem]:
    """Settings that would keep the host from answering at its planned address."""
    listens = re.findall(r"^listenaddress \[?(.*?)\]?:\d+", output(module, "sshd", "-T"), re.MULTILINE)
    if listens and not {"0.0.0.0", "::", address} & set(listens):
        yield "network", True, f"sshd listens only on {', '.join(listens)}; remove `ListenAddress` from its settings"
    for link in Path("/run/systemd/netif/links").glob("*"):
        path = "".join(re.findall(r"^NETWORK_FILE=(.*)", read(link), re.MULTILINE)[:1])
        for file in map(Path, shlex.split(path)):
            if file.name < "10-netplan":
                yield "network", True, f"{file} takes precedence over netplan; move its settings to /etc/netplan"
    code, _, error = module.run_command(["netplan", "get"]) if shutil.which("netplan") else (0, "", "")
    if code:
        yield "network", True, f"netplan rejects the current files ({' '.join(error.split()[-30:])}); correct them"
    # Without systemd-resolved, netplan cannot set name servers, and only a static resolv.conf keeps working.
    changes_servers = expected["dns"] or is_active(module, "NetworkManager")
    if changes_servers and not expected["os"].startswith("rhel") and not is_active(module, "systemd-resolved"):
        yield "network", True, "the name servers need systemd-resolved; install and enable it"


def check_paths(expected: Json) -> Iterator[Problem]:
    """Hardened hosts have read-only and noexec file systems, and immutable files."""
    programs = [
        "/opt/aic/bin",
        "/opt/cni/bin",
        "/usr/local/bin",
        *(need["path"] for need in expected["space"] if need["what"] == "images"),
    ]
    problems = {}
    for name in [
        *programs,
        *expected["destinations"],
        "/etc/hosts",
        "/etc/netplan",
        "/var/lib/aic",
        "/var/lib/kubelet",
    ]:
        path = next(path for path in (Path(name), *Path(name).parents) if os.path.lexists(path))
        if not path.exists():
            problems[path] = f"is a link to the missing {os.readlink(path)}; create its target, or remove it"
            continue
        status = os.statvfs(path)
        if not os.access(path, os.W_OK):
            problems[path] = "is read-only or immutable; remount it, or run `chattr -i`"
        elif name in programs and status.f_flag & os.ST_NOEXEC:
            problems[path] = "is mounted with `noexec`, but it will hold programs; remove that option"
        elif name in programs and status.f_files and status.f_favail < 20000:
            problems[path] = f"has only {status.f_favail} free inodes; delete files, or mount another disk"
    yield from (("paths", True, f"{path} {problem}") for path, problem in problems.items())


def check_services(module: AnsibleModule, expected: Json) -> Iterator[Problem]:
    units = ["containerd", "kubelet", "systemd-sysctl", "systemd-logind", *expected["services"]]
    for unit in units + ["systemd-networkd"] * bool(expected["names"] and shutil.which("netplan")):
        if output(module, "systemctl", "show", "--value", "--property", "LoadState", unit) == "masked":
            yield "services", True, f"{unit} is masked; run `systemctl unmask {unit}`"
    for unit in ("containerd", "kubelet"):
        texts = [
            output(module, "systemctl", "cat", unit),
            *map(read, sorted(Path(f"/etc/systemd/system/{unit}.service.d").glob("*.conf"))),
        ]
        for program in re.findall(r"^ExecStart=(/\S+)", "\n".join(texts), re.MULTILINE)[-1:]:
            if not Path(program).exists():
                yield "services", True, f"an earlier unit or drop-in of {unit} starts the missing {program}; delete it"
    states = [output(module, "systemctl", "show", "--value", "--property", "UnitFileState", unit) for unit in SSH_UNITS]
    if "disabled" in states and "enabled" not in states:
        yield "services", True, "the SSH server would not start after the reboot; enable its unit"
    config = Path("/etc/keepalived/keepalived.conf")
    if (
        str(config) in expected["destinations"]
        and "vrrp_instance" in read(config)
        and "check-apiserver" not in read(config)
    ):
        yield "services", True, f"the bundle would replace {config}, which is in use; remove it, or change `vip`"


def check_ufw(module: AnsibleModule, expected: Json, moves: bool) -> Iterator[Problem]:
    """The playbook adds its rules after the existing rules, and does not override them."""
    rules = re.findall(
        r"^(\S.*?) +(ALLOW|LIMIT|DENY|REJECT) IN +(.*)", output(module, "ufw", "status", "verbose"), re.MULTILINE
    )
    for target, action, source in rules:
        is_needed = target.startswith("Anywhere") or {*map(int, re.findall(r"\b\d+\b", target))} & {
            *expected["listens"]
        }
        if action in ("DENY", "REJECT") and is_needed and source.startswith("Anywhere") and "(v6)" not in target:
            yield "firewall", True, f"the ufw rule `{action} {target}` blocks Kubernetes; delete it"
    ssh = [
        target
        for target, action, _ in rules
        if action in ("ALLOW", "LIMIT") and re.search(r"\b22\b|SSH|Anywhere", target)
    ]
    bound = [re.findall(r" on (\S+)|^(\d+\.[\d.]+)(?: |$)", target) for target in ssh if "(v6)" not in target]
    if moves and bound and all(found and "".join(found[0]) not in expected["names"] for found in bound):
        yield (
            "firewall",
            True,
            f"ufw allows SSH only as `{ssh[0]}`, and that name or address changes; run `ufw allow ssh`",
        )


def check_clock(now: float) -> Iterator[Problem]:
    if abs(time.time() - now) > 180:
        message = (
            f"the clock differs by {time.time() - now:.0f} s from that of your machine, so certificates can be invalid"
        )
        yield "clock", True, f"{message}; set the time"
