"""Says what a command or a written file changes on a host. These tables do not come from the bundle."""

import re
from dataclasses import dataclass

from machine import REAL


@dataclass(frozen=True)
class Rule:
    """A step with this change must declare one of `effects`. With the switch `kept`, the change is forbidden."""

    pattern: str
    subject: str
    effects: str
    kept: str = ""


# The written files show what the programs of REAL change.
HARMLESS = [
    rf"({'|'.join(REAL.split())}|cat|curl|date|mktemp|openssl|python3|sleep)( |$)",
    r"(blkid|dpkg-query|findmnt|getenforce|getent|lsblk|lspci|lvs|mountpoint|pgrep|ps|pvs|selinuxenabled|uname|vgs)( |$)",
    r"systemctl (show|is-active|is-enabled|cat|daemon-reload)( |$)",
    r"apt-get --simulate |rpm --query |containerd config (dump|default)$",
    r"ufw (status|show) |firewall-cmd( --permanent| --zone=\S+)* --list-\S+$|semanage fcontext --list ",
    r"ip (-6 |-oneline )?(route|address|neighbor) show |netplan generate --root-dir /tmp/|setpci -s \S+ [^= ]+$",
    r"wipefs (-n|--no-act) |blockdev --getsize64 |udevadm (info|settle)|dd if=\S+ iflag=nocache count=0 status=none$",
    r"(kubelet|k3s|rke2|exe|containerd|runc) --version$|kubeadm (version|config images list|certs check-expiration) ",
    # These commands change the cluster or the backup's target, and not the host.
    r"(k3s )?kubectl |(kubeadm|k3s|rke2) token create|rclone ",
]
# Temporary files, and the scripts' own records.
SCRATCH = r"/tmp/|/run/aic-|/var/lib/aic(/|$)"

START = "systemctl (enable|start|restart|reload|reload-or-restart)"
NODE = r"(containerd|kubelet|k3s|k3s-agent|rke2-server|rke2-agent)"
DROP_IN = rf"/etc/systemd/system/{NODE}\.service\.d/"
INSTALLS = "kubernetes upgrade"

# The first matching rule applies. A command with several units or packages is one change for each.
COMMANDS = [
    Rule(r"(ufw|firewall-cmd) ", "firewall", "firewall-rules", "firewall"),
    Rule(r"systemctl (disable|stop) firewalld$", "firewall", "firewalld-off", "firewall"),
    Rule(r"setenforce 0$", "security", "selinux-permissive", "selinux"),
    Rule(r"semanage fcontext --add --type container_file_t ", "security", "selinux-labels"),
    Rule(r"restorecon -R /etc/NetworkManager$", "network", "network"),
    Rule(r"restorecon -R ", "security", "selinux-labels"),
    Rule(r"update-ca-(trust|certificates) ", "security", "trust"),
    Rule(r"setpci -s \S+ ECAP_ACS\S+=0000$", "security", "acs"),
    Rule(r"(mlxconfig|mstconfig|mlxfwreset|mlxfwmanager|flint) ", "firmware", "nic-firmware", "nic_firmware"),
    Rule(r"grubby |update-grub ?$", "kernel", "kernel-arguments", "kernel"),
    Rule(r"(dracut|update-initramfs|modprobe) ", "kernel", "modules", "kernel"),
    Rule(r"systemctl restart systemd-sysctl$", "kernel", "sysctls"),
    Rule(r"package (kernel|linux)-", "kernel", "kernel-package", "kernel"),
    Rule(r"nvidia-ctk |package (lib)?nvidia-container", "packages", "toolkit", "toolkit"),
    Rule(r"package keepalived$", "packages", "vip"),
    Rule(r"package |apt-get .*update$", "packages", "packages user-packages backup vip"),
    Rule(r"(k3s|rke2)-installer", "packages", "rancher-script"),
    Rule(r"systemctl disable nm-cloud-setup\.(service|timer)$", "services", "rancher-script"),
    Rule(r"swapoff |systemctl mask swap\.target$", "disks", "swap"),
    Rule(r"mkfs\.ext4 -q -L etcd ", "disks", "etcd-disk"),
    Rule(rf"{START} var-lib-(etcd|rancher-\w+-server-db)\.mount$", "disks", "etcd-disk"),
    Rule(r"(vgcreate|vgextend|lvcreate|mkfs\.xfs|udevadm control|udevadm trigger) ", "disks", "storage-disks"),
    Rule(r"(lvremove|wipefs --all|dd if=/dev/zero) ", "disks", "erase"),
    Rule(r"umount --lazy --force /var/lib/kubelet/", "disks", "reset"),
    Rule(r"systemctl restart multipathd$", "disks", "multipath"),
    Rule(r"hostnamectl set-hostname ", "network", "host-name"),
    Rule(r"systemctl reload NetworkManager$", "network", "network-manager"),
    Rule(r"systemctl enable nmstate\.service$", "network", "network"),
    Rule(r"systemctl (enable|disable) aic-network-rollback\.service$", "services", "network"),
    Rule(r"systemctl reboot$", "reboot", "network"),
    Rule(rf"(mlnx_qos|cma_roce_tos) |{START} aic-boot@roce\.service$", "network", "roce"),
    Rule(rf"{START} aic-boot@peers\.service$", "services", "acs"),
    Rule(rf"{START} aic-boot@kubelet-state\.service$", "services", "kubelet-state"),
    Rule(rf"{START} aic-backup\.timer$|(mount -t nfs|umount --lazy /)", "services", "backup"),
    Rule(rf"{START} aic-snapshot\.timer$", "services", "snapshots"),
    Rule(rf"{START} aic-certificates\.timer$|kubeadm certs renew ", "services", "certificate-timer"),
    Rule(rf"{START} cni-dhcp\.service$", "services", "dhcp-daemon"),
    Rule(rf"{START} (chronyd?|systemd-timesyncd)$", "services", "time"),
    Rule(rf"{START} iscsid$", "services", "storage-service"),
    Rule(rf"{START} keepalived$", "services", "vip"),
    Rule(r"systemctl mask nvidia-imex\.service$", "services", "imex-off"),
    Rule(r"systemctl kill systemd-logind$", "services", "shutdown-delay"),
    Rule(r"systemctl restart containerd$", "services", "kubernetes registries nvidia-handler"),
    Rule(rf"systemctl restart {NODE}$", "services", "kubernetes certificate-timer"),
    Rule(rf"systemctl (enable|start|stop) {NODE}$", "services", INSTALLS),
    Rule(rf"systemctl disable {NODE}$|kubeadm reset |(k3s|rke2)-killall\.sh", "services", "reset"),
    Rule(r"kubeadm (init|join|upgrade node phase) ", "services", "kubernetes"),
    Rule(r"kubeadm upgrade (apply|node) ", "services", "upgrade"),
    Rule(r"(k3s|rke2) etcd-snapshot ", "services", "upgrade backup snapshots"),
]

FILES = [
    Rule(r"/etc/selinux/config$", "security", "selinux-permissive", "selinux"),
    Rule(r"/etc/(ufw|firewalld)/", "firewall", "firewall-rules", "firewall"),
    Rule(r"(/usr/local/share/ca-certificates|/etc/pki/ca-trust/source/anchors)/", "security", "ca"),
    Rule(rf"{DROP_IN}\d+-aic-ca\.conf$", "security", "ca"),
    Rule(rf"/etc/security/limits\.d/|{DROP_IN}90-aic\.conf$", "security", "limits"),
    Rule(r"/etc/apt/apt\.conf\.d/(91aic-nvidia|92aic-dkms)$", "security", "driver-hold"),
    Rule(r"/etc/(modprobe|modules-load)\.d/", "kernel", "modules", "kernel"),
    Rule(r"/etc/default/grub|/etc/aic/kernel-cmdline$", "kernel", "kernel-arguments", "kernel"),
    Rule(r"/etc/sysctl\.d/", "kernel", "sysctls"),
    Rule(r"/etc/fstab$", "disks", "swap storage-disks"),
    Rule(r"/etc/multipath/", "disks", "multipath"),
    Rule(r"/etc/(aic|systemd/system)/var-lib-(etcd|rancher-\w+-server-db)\.mount$", "disks", "etcd-disk"),
    Rule(r"/etc/hosts$|/etc/hostname$|/etc/cloud/cloud\.cfg\.d/90-aic-hostname\.cfg$", "network", "host-name"),
    Rule(r"/etc/NetworkManager/conf\.d/", "network", "network-manager"),
    Rule(r"/etc/(netplan|nmstate|systemd/network|systemd/resolved\.conf\.d)/", "network", "network"),
    Rule(r"/etc/aic/network\.yaml$|/etc/cloud/cloud\.cfg\.d/90-aic-network\.cfg$", "network", "network"),
    Rule(r"/etc/udev/rules\.d/70-aic-infiniband\.rules$", "network", "network"),
    Rule(r"/etc/udev/rules\.d/6\d-aic-", "disks", "storage-disks"),
    Rule(r"/sys/class/(infiniband/.*/traffic_class$|net/[^/]+/ecn/)", "network", "roce"),
    Rule(rf"({DROP_IN}|/etc/profile\.d/|/etc/apt/apt\.conf\.d/)\d+-?aic-proxy", "network", "proxy"),
    Rule(r"/etc/keepalived/|.*/kube-vip\.yaml$", "network", "vip kubernetes reset"),
    Rule(r"/etc/systemd/system/aic-network-rollback\.service$", "services", "network"),
    Rule(r"/etc/systemd/system/aic-certificates\.", "services", "certificate-timer"),
    Rule(r"/etc/systemd/system/aic-backup\.|/etc/aic/backup\.", "services", "backup reset"),
    Rule(r"/etc/systemd/system/cni-dhcp\.service$", "services", "dhcp-daemon"),
    Rule(r"/etc/systemd/logind\.conf\.d/", "services", "shutdown-delay"),
    Rule(r"/etc/chrony\.conf$|/etc/systemd/timesyncd\.conf\.d/", "services", "time"),
    Rule(r"/etc/containerd/conf\.d/\d+-aic-nvidia", "services", "nvidia-handler"),
    Rule(r"/etc/containerd/(certs\.d/|conf\.d/90-aic-logins)", "services", "registries reset"),
    Rule(r"/etc/rancher/\w+/registries\.yaml$", "services", "registries reset"),
    Rule(r"/opt/aic/bin/aic-|/etc/systemd/system/aic-boot@\.service$", "packages", "programs"),
    Rule(r"/usr/local/s?bin/(kubeadm|kubelet|kubectl|containerd|runc)$", "packages", INSTALLS),
    Rule(rf"/etc/systemd/system/{NODE}\.service|/etc/containerd/config\.toml", "services", INSTALLS),
    Rule(r"/var/lib/kubelet/memory_manager_state$", "services", "kubelet-state kubernetes upgrade reset"),
    Rule(r"/etc/(kubernetes|rancher|cni)/|/var/lib/(kubelet|etcd|cni)/", "services", f"{INSTALLS} reset"),
    Rule(r".*/pvc-[-0-9a-f]{36}|.*/longhorn-disk\.cfg$|.*/backing-images/|/var/lib/rook/", "disks", "erase"),
    Rule(r"/var/lib/rancher/\w+/agent/kubelet\.kubeconfig$", "services", f"{INSTALLS} reset certificate-timer"),
    Rule(r"/var/lib/rancher/", "services", f"{INSTALLS} reset"),
    Rule(r"/etc/systemd/system/aic-snapshot\.", "services", "snapshots"),
    Rule(r"/var/backups/aic-etcd/", "disks", "snapshots reset erase"),
    Rule(r"/var/backups/aic-before-", "disks", "upgrade erase"),
]

# The rules for the words of a kernel command line.
KERNEL_ARGUMENTS = [
    Rule(r"(\w+_)?iommu=(pt|off)$", "security", "iommu", "kernel"),
    Rule(r"", "kernel", "kernel-arguments", "kernel"),
]


def first_rule(rules, text):
    return next((rule for rule in rules if re.match(rule.pattern, text)), None)


def split_call(call):
    """The changes of a call."""
    if any(re.match(pattern, call) for pattern in HARMLESS):
        return []

    program, *words = [word for word in call.split() if not word.startswith("-")]
    if program == "systemctl" and len(words) > 1:
        return [f"systemctl {words[0]} {unit}" for unit in words[1:]]
    if program in ("apt-get", "dnf") and "install" in words:
        return [f"package {name}" for name in words[words.index("install") + 1 :]]
    return [call]
