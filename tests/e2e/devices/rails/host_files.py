"""Installs a host's network files with the bundle's script, netplan's generator and udev."""

import os
import re
import sysconfig

from rails.server import Server, links

from kit.namespaces import ip, sysctl

SCRIPT, NETWORK, SYSCTLS = "/opt/aic/bin/aic-network", "/etc/aic/network.yaml", "/etc/sysctl.d/90-aic.conf"
NETPLAN = f"""#!/bin/sh
[ "$1" = generate ] && shift || exit 2
LD_LIBRARY_PATH=/tools/usr/lib/{sysconfig.get_config_var("MULTIARCH")} exec /tools/usr/libexec/netplan/generate "$@"
"""


def boot(project, name):
    """Returns the host after the installation and a reboot."""
    server = Server(name, project.ports[name])
    add_operating_system(server.root)

    for path in (SCRIPT, NETWORK):
        server.root.write(path, project.host_file(name, path), 0o700)
    server.run(SCRIPT, "install")
    server.run("netplan", "generate")

    # In udev 252, `test` renames the interface.
    for port in server.ports:
        server.run("/tools/bin/udevadm", "test", server.interface_path(port), SYSTEMD_DEVICE_VERIFY_SYSFS="0")
    server.update_sysfs()

    sysctl(name, *re.findall(r"(?m)^net\.(ipv4\.conf\..*)", project.host_file(name, SYSCTLS)))
    configure_links(server)
    return server


def add_operating_system(root):
    root.mount("/tools", os.environ["AIC_HOST_TOOLS"])
    root.mount("/etc/alternatives", "/etc/alternatives")
    for directory in ("/etc/netplan", "/etc/systemd/system", "/etc/udev/rules.d", "/run/udev"):
        root.path(directory).mkdir()

    root.write("/mocks/netplan", NETPLAN, 0o755)
    for program in ("systemctl", "udevadm"):
        root.write(f"/mocks/{program}", "#!/bin/sh\n", 0o755)


def values(unit, key):
    return re.findall(rf"(?m)^{key}=(.*)", unit.read_text())


def configure_links(server):
    """Replaces systemd-networkd. A bond is a bridge with its first port, and a VLAN is a bridge without ports."""
    units = server.root.path("/run/systemd/network")
    ip(server.name, *(f"link add {values(unit, 'Name')[0]} type bridge" for unit in units.glob("*.netdev")))

    existing, bonds = links(server.name), set()
    for unit in sorted(units.glob("*.network")):
        (name,) = values(unit, "Name")
        assert name in existing, f"{server.name}: netplan configures {name}, but the host has only {list(existing)}"

        bond = set(values(unit, "Bond"))
        if bond & bonds:
            continue
        bonds |= bond

        ip(
            server.name,
            *(f"link set {name} mtu {mtu}" for mtu in values(unit, "MTUBytes")),
            *(f"link set {name} master {master}" for master in bond),
            *(f"address add {address} dev {name}" for address in values(unit, "Address")),
            f"link set {name} up",
        )
