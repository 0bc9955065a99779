#!/bin/sh
# Replaces the network configuration of a host at the next boot. Unless `confirm` succeeds after that
# boot, the host restores its previous configuration and reboots again.
#
# Usage: aic-network install|confirm|restore
# shellcheck disable=SC2317 # The last line calls the functions by name.
set -eu
state=/var/lib/aic
backup=$state/network-backup
planned=/etc/aic/network.yaml
resolver=/etc/systemd/resolved.conf.d/90-aic.conf
infiniband_rules=/etc/udev/rules.d/70-aic-infiniband.rules

fail() {
  echo "aic-network: $*" >&2
  exit 1
}

has() { command -v "$1" >/dev/null; }

# Prints those of the files that exist.
contents() {
  for file; do
    [ ! -f "$file" ] || cat "$file"
  done
}

paths() {
  for path in /etc/netplan /etc/nmstate /etc/NetworkManager/system-connections $resolver \
    /etc/systemd/network/10-aic-*.link $infiniband_rules; do
    [ ! -e "$path" ] || echo "${path#/}"
  done
}

# current nameserver|search: the values that the host's resolver uses now.
current() {
  settings=$(contents /run/systemd/resolve/resolv.conf /etc/resolv.conf)
  printf '%s\n' "$settings" | awk -v key="$1" '
    $1 == key { for (i = 2; i <= NF; i++) if ($i !~ /^(127\.|::1$|fe80:|\.$)/ && !seen[$i]++) printf "%s%s", n++ ? " " : "", $i }'
}

# The router of the preferred default route, and its interface.
gateway() {
  ipv4=$(ip route show default)
  ipv6=$(ip -6 route show default)
  printf '%s\n' "$ipv4" "$ipv6" | awk '$2 == "via" { print $3, $5; exit }'
}

resolves() {
  code=0
  timeout 10 getent hosts "$1" >/dev/null || code=$?
  case $code in
    0) return 0 ;;
    2 | 124) return 1 ;; # The name is unknown, or no server answers.
    *) fail "getent failed with exit code $code" ;;
  esac
}

# A name that the host needs and can resolve: that of its proxy, a download location or a package repository.
needed_name() {
  variables=$(env)
  sources=$(contents /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/yum.repos.d/*)
  names=$(printf '%s\n' "$variables" "$sources" | sed -En '/^#/d; s|.*https?://([^/@]*@)?([a-z0-9.-]+\.[a-z]+).*|\2|p')
  names=$(echo "$names" | awk '!seen[$0]++ && ++count <= 5')

  for name in $names; do
    if resolves "$name"; then
      echo "$name"
      return
    fi
  done
}

# Replaces the competing netplan definitions, and prints the InfiniBand ports as NAME=ADDRESS.
replace_definitions() {
  python3 - $planned <<'END'
"""Finds the netplan definitions that compete with the planned ones, and installs the planned ones.

Preflight imports this file to announce the change. `aic-network` contains it as a program, and makes the change.
"""

from __future__ import annotations

import copy
import fnmatch
import ipaddress
import os
import re
import sys
from pathlib import Path
from typing import Any

Json = dict[str, Any]

WIRED = ("ethernets", "bonds", "vlans", "bridges", "vrfs")
NET = Path("/sys/class/net")
OURS = Path("/etc/netplan/10-aic.yaml")
# A VLAN can only refer to a port of an earlier file.
ADDITIONS = Path("/etc/netplan/zz-aic.yaml")


class Word(str):
    """A value such as `off`. YAML reads it as false, but some of netplan's settings accept only the word."""


def load(path: Path) -> Json:
    # Only netplan's hosts are sure to have this module.
    import yaml

    class Loader(yaml.SafeLoader):
        """Netplan reads a scalar as text. PyYAML would turn 52:54:00:12:34:56 or 0123 into another number."""

        def construct_number(self, node: yaml.ScalarNode) -> int | str:
            return int(node.value) if re.fullmatch(r"0|-?[1-9][0-9]*", node.value) else str(node.value)

        def construct_word(self, node: yaml.ScalarNode) -> bool | str:
            return node.value == "true" if node.value in ("true", "false") else Word(node.value)

    for kind in ("int", "float", "timestamp"):
        Loader.add_constructor(f"tag:yaml.org,2002:{kind}", Loader.construct_number)
    Loader.add_constructor("tag:yaml.org,2002:bool", Loader.construct_word)

    return (yaml.load(path.read_text(), Loader) or {}) if path.exists() else {}


def save(path: Path, network: Json) -> None:
    import yaml

    class Dumper(yaml.SafeDumper):
        def represent_word(self, word: Word) -> yaml.ScalarNode:
            return self.represent_scalar("tag:yaml.org,2002:bool", str(word))

    Dumper.add_representer(Word, Dumper.represent_word)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
        yaml.dump({"network": network}, file, Dumper)


def network_of(path: Path) -> Json:
    return load(path).get("network") or {}


def owners_files() -> dict[Path, Json]:
    """The files that aic has not written, in the order in which netplan merges them."""
    return {path: network_of(path) for path in sorted(OURS.parent.glob("*.yaml")) if path not in (OURS, ADDITIONS)}


def changeable(files: dict[Path, Json]) -> dict[Path, Json]:
    protected = os.environ.get("AIC_KEEP_NETPLAN_FILES", "").split()
    return {path: network for path, network in files.items() if path.name not in protected}


def links(network: Json) -> Json:
    sections = (network.get(kind) or {} for kind in WIRED)
    return {name: link or {} for section in sections for name, link in section.items() if name != "renderer"}


def addresses(link: Json) -> list[str]:
    """An entry with options is a map whose only key is the address."""
    entries = (entry if isinstance(entry, str) else next(iter(entry)) for entry in link.get("addresses") or [])
    return [str(ipaddress.ip_interface(entry)) for entry in entries]


def subnets(link: Json) -> set[str]:
    return {str(ipaddress.ip_interface(address).network) for address in addresses(link)}


def mac_of(link: Json) -> str:
    return str((link.get("match") or {}).get("macaddress", "")).lower()


def current_macs() -> dict[str, str]:
    """A member of a bond has the bond's address, and keeps its own in another file."""
    macs = {}
    for path in NET.glob("*/address"):
        permanent = path.parent / "bonding_slave/perm_hwaddr"
        macs[path.parent.name] = (permanent if permanent.exists() else path).read_text().strip()
    return macs


def physical_ports() -> set[str]:
    return {device.parent.name for device in NET.glob("*/device")}


def matching(link: Json, ports: set[str]) -> set[str]:
    """The ports that the name and the driver of a `match` select."""
    match = link["match"] or {}
    drivers = match.get("driver", "*")
    patterns = [drivers] if isinstance(drivers, str) else drivers

    named = fnmatch.filter(ports, match.get("name", "*"))
    driver = {port: (NET / port / "device/driver").resolve().name for port in named}
    return {port for port in named if any(fnmatch.fnmatch(driver[port], pattern) for pattern in patterns)}


def competing(planned: Json, files: dict[Path, Json], kept: set[str]) -> set[str]:
    """The names of the planned links, and of the definitions that cannot stay beside them."""
    names = set(planned)
    macs = {mac_of(link) for link in planned.values()} - {""}
    ranges = {subnet for link in planned.values() for subnet in subnets(link)}

    # The other files can know a planned port by its current name, or by its MAC address.
    for port, mac in current_macs().items():
        if port in planned or mac in macs:
            names.add(port)
            macs.add(mac)

    def competes(name: str, link: Json) -> bool:
        if names & {name, link.get("set-name"), link.get("link"), *(link.get("interfaces") or [])}:
            return True
        if subnets(link) & ranges:
            return True
        if mac_of(link):
            return mac_of(link) in macs
        return "match" in link and bool(matching(link, names))

    # A bond, bridge or VLAN goes with its port, which can be in another file.
    others = [entry for network in files.values() for entry in links(network).items() if entry[0] not in kept]
    while found := {name for name, link in others if competes(name, link)} - names:
        names |= found
    return names - kept


def release(path: Path, network: Json, names: set[str]) -> None:
    """Removes definitions from a file. Its original is kept as FILE.disabled."""
    # A pattern can also match ports that are not planned. They keep its settings.
    for name, link in links(network).items():
        if name in names and "match" in link and not mac_of(link) and not subnets(link):
            settings = {key: value for key, value in link.items() if key not in ("match", "set-name")}
            for port in matching(link, physical_ports() - names):
                network["ethernets"].setdefault(port, copy.deepcopy(settings))

    for kind in WIRED:
        rest = {name: link for name, link in (network.pop(kind, None) or {}).items() if name not in names}
        if set(rest) - {"renderer"}:
            network[kind] = rest

    original = path.with_name(f"{path.name}.disabled")
    if original.exists():
        path.unlink()
    else:
        path.replace(original)
    if set(network) - {"version"}:
        save(path, network)


def keep_names(network: Json, earlier: list[Json]) -> None:
    """A port whose name the design declares keeps the rule that has given it that name."""
    rules = {link["set-name"]: link for own in earlier for link in links(own).values() if "set-name" in link}
    for name, link in network.get("ethernets", {}).items():
        if "match" not in link and "match" in rules.get(name, {}):
            link.update({"match": rules[name]["match"], "set-name": name})


def unmatch_infiniband(network: Json) -> list[str]:
    """Makes the InfiniBand ports select by name, and returns them as NAME=ADDRESS for the udev rules."""
    ports = [link for link in network.get("ethernets", {}).values() if mac_of(link).count(":") == 19]
    return [f"{link.pop('set-name')}={link.pop('match')['macaddress'].lower()}" for link in ports]


def install(document: Json) -> list[str]:
    """`kept` and `additions` are the definitions of the host's owner that stay, and what they lack."""
    network, files = document["network"], changeable(owners_files())
    names = competing(links(network), files, set(document.get("kept", [])))
    infiniband = unmatch_infiniband(network)
    keep_names(network, [*files.values(), network_of(OURS)])

    # The names are safe in the new file before they leave the old ones.
    for path, content in {OURS: network, ADDITIONS: document.get("additions", {})}.items():
        if links(content):
            save(path, content)
        else:
            path.unlink(missing_ok=True)

    for path, other in files.items():
        if names & set(links(other)):
            release(path, other, names)
    return infiniband


if __name__ == "__main__":
    print(*install(load(Path(sys.argv[1]))))
END
}

# name_infiniband 'NAME=ADDRESS...': names each port by its GUID, the last 8 bytes of its address.
# The first 12 bytes can change at a boot, and a systemd .link file would compare all 20.
name_infiniband() {
  if [ -z "$1" ]; then
    rm -f $infiniband_rules
    return
  fi

  # A child interface has its parent's GUID, and its iflink is the parent's index.
  # shellcheck disable=SC2016 # udev expands the attributes.
  is_physical='TEST!="device/physfn", PROGRAM=="/usr/bin/test $attr{ifindex} = $attr{iflink}"'
  mkdir -p ${infiniband_rules%/*}
  for port in $1; do
    guid=${port#*=??:??:??:??:??:??:??:??:??:??:??:??:}
    printf 'ACTION=="add", SUBSYSTEM=="net", ATTR{type}=="32", ATTR{address}=="?*:%s", %s, NAME="%s"\n' \
      "$guid" "$is_physical" "${port%=*}"
  done >$infiniband_rules
}

install_netplan() {
  ports=$(replace_definitions)
  name_infiniband "$ports"

  rm -f $resolver
  if [ -n "$servers" ]; then
    mkdir -p ${resolver%/*}
    printf '# The name servers from before the static address.\n[Resolve]\nDNS=%s\nDomains=%s\n' "$servers" "$domains" >$resolver
  fi

  check=$(mktemp -d)
  trap 'rm -rf "$check"' EXIT
  mkdir "$check/etc"
  cp -a /etc/netplan "$check/etc/"
  if ! netplan generate --root-dir "$check"; then
    restore_files
    rm -rf $backup
    fail "netplan rejects the configuration"
  fi
}

quoted() { echo "$1" | sed -E 's/[^ ]+/"&"/g; s/ /, /g'; }

# nmstate_ports BYTES: prints NAME=ADDRESS for each port whose MAC address has that length.
nmstate_ports() {
  awk -v bytes="$1" '
    function flush() { if (split(mac, parts, ":") == bytes) print name "=" tolower(mac); mac = "" }
    /^[^ ]/ { flush() }
    { gsub(/["\047]/, ""); sub(/^- /, "  ") }
    /^  name: / { name = $2 }
    /^  mac-address: / { mac = $2 }
    END { flush() }' $planned
}

# Prints the nmstate file so that it selects its InfiniBand ports by name. The first pass finds them.
unmatch_nmstate() {
  awk '
    FNR == 1 { entry = 0 }
    /^[^ ]/ { entry++ }
    NR == FNR { if (/^[- ] mac-address: / && split($NF, parts, ":") == 20) infiniband[entry] = 1; next }
    infiniband[entry] && /^[- ] (identifier|mac-address): / { if (/^-/) print "-"; next }
    { print }' $planned $planned
}

install_nmstate() {
  install -D -m 600 /dev/null /etc/nmstate/10-aic.yml
  unmatch_nmstate >/etc/nmstate/10-aic.yml
  if [ -n "$servers" ]; then
    servers=$(quoted "$servers")
    domains=$(quoted "$domains")
    echo "dns-resolver: {config: {server: [$servers], search: [$domains]}}" >>/etc/nmstate/10-aic.yml
  fi

  # nmstate finds a port by its MAC address, but does not rename it.
  ports=$(nmstate_ports 20)
  name_infiniband "$ports"

  ports=$(nmstate_ports 6)
  mkdir -p /etc/systemd/network
  rm -f /etc/systemd/network/10-aic-*.link
  for port in $ports; do
    printf '[Match]\nPermanentMACAddress=%s\n[Link]\nName=%s\n' "${port#*=}" "${port%=*}" >"/etc/systemd/network/10-aic-${port%=*}.link"
  done
  systemctl enable nmstate.service
}

save_configuration() {
  rm -rf $backup.new
  mkdir -p $state
  mkdir -m 700 $backup.new

  paths >$backup.new/paths
  tar -C / -cf $backup.new/files.tar -T $backup.new/paths
  gateway >$backup.new/gateway
  needed_name >$backup.new/name
  mv $backup.new $backup
}

schedule_rollback() {
  cat >/etc/systemd/system/aic-network-rollback.service <<END
[Unit]
Description=Restore the network configuration unless it is confirmed
ConditionPathExists=$backup
DefaultDependencies=no
After=local-fs.target
Conflicts=shutdown.target
[Service]
ExecStart=/bin/sh -c 'sleep ${AIC_NETWORK_TIMEOUT:-300} && exec /opt/aic/bin/aic-network restore'
[Install]
WantedBy=multi-user.target
END
  systemctl enable aic-network-rollback.service
}

do_install() {
  has netplan || has nmstatectl || fail "install netplan or nmstate, or set aic_manage_network to false"
  if [ -e /etc/network/interfaces ]; then
    interfaces=$(sed -En '/^iface +[^l]/p' /etc/network/interfaces)
    [ -z "$interfaces" ] || fail "move the settings in /etc/network/interfaces to netplan first"
  fi

  [ -d $backup ] || save_configuration
  cat /proc/sys/kernel/random/boot_id >$backup/boot
  schedule_rollback
  [ ! -d /etc/cloud/cloud.cfg.d ] || echo 'network: {config: disabled}' >/etc/cloud/cloud.cfg.d/90-aic-network.cfg

  # A static address ends the DHCP lease that supplied the name servers.
  servers='' domains=''
  planned_dns=$(sed -En '/^ *(nameservers:|dns-resolver:|dhcp[46]?: true|# The host keeps its own address)/p' $planned)
  if [ -z "$planned_dns" ]; then
    servers=$(current nameserver)
    domains=$(current search)
  fi

  if has netplan; then
    install_netplan
  else
    install_nmstate
  fi
}

restore_files() {
  # Nothing is deleted unless the saved files are readable.
  tar -tf $backup/files.tar >/dev/null
  for path in $(paths); do
    rm -rf "/${path:?}"
  done
  tar -C / -xf $backup/files.tar
  # Wrong labels must not prevent the reboot, because the host is unreachable.
  if has restorecon; then
    restorecon -R /etc/NetworkManager || restorecon -R /etc/NetworkManager ||
      echo 'aic-network: cannot restore the SELinux labels' >&2
  fi

  mkdir -p $state/pending
  touch $state/pending/network
}

# The marker is in /run, so a second call reboots only if the first reboot has failed.
do_restore() {
  if [ -d $backup ]; then
    restore_files
    touch /run/aic-network-restored
    rm -rf $backup
  fi
  [ ! -e /run/aic-network-restored ] || systemctl reboot
}

# answers ADDRESS INTERFACE: a router can drop every packet, but it must answer ARP or neighbor discovery.
answers() {
  case $1 in
    fe80:*) target=$1%$2 ;;
    *) target=$1 ;;
  esac
  python3 -c 'import socket, sys
family, kind, _, _, address = socket.getaddrinfo(sys.argv[1], 9, type=socket.SOCK_DGRAM)[0]
socket.socket(family, kind).sendto(b"", address)' "$target" || return 1

  sleep 0.2 || exit
  neighbor=$(ip neighbor show "$1") || exit
  [ "${neighbor#*lladdr}" != "$neighbor" ]
}

# Prints what worked before the change and does not work now.
problem() {
  route=$(gateway)
  name=$(contents $backup/name)

  if [ -s $backup/gateway ] && [ -z "$route" ]; then
    echo "the host has lost its default route; set \`gateway\` in the \`network\` declaration"
  elif [ -s $backup/gateway ] && ! answers "${route% *}" "${route#* }"; then
    echo "the gateway ${route% *} does not answer; check \`gateway\` in the \`network\` declaration"
  elif [ -n "$name" ] && ! resolves "$name"; then
    servers=$(current nameserver)
    echo "the name servers ($servers) do not resolve $name; set \`dns\` in the \`cluster\` declaration"
  fi
}

do_confirm() {
  [ -d $backup ] || fail "the previous network configuration has been restored"
  read -r this_boot </proc/sys/kernel/random/boot_id
  read -r installed_at <$backup/boot
  [ "$this_boot" != "$installed_at" ] || fail "reboot before you confirm the network"

  # A switch can need some time before it forwards on a port.
  began=$(date +%s)
  found=$(problem)
  while [ -n "$found" ]; do
    now=$(date +%s)
    if [ $((now - began)) -ge $((${AIC_NETWORK_TIMEOUT:-300} / 5)) ]; then
      systemd-run --quiet --on-active=2 --timer-property=AccuracySec=1 /opt/aic/bin/aic-network restore
      fail "$found. The host restores its previous network configuration and reboots."
    fi
    sleep 2
    found=$(problem)
  done

  [ -s $backup/name ] || echo "Not checked: name resolution, which did not work before the change either."
  systemctl disable --now aic-network-rollback.service
  rm -rf $backup
}

has "do_${1:-}" || fail "unknown command; see hosts/README.md in the bundle"
"do_$1"
