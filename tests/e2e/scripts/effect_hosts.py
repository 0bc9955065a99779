"""Runs one command of a bundle on a mocked host, in a state in which the command has work to do."""

import hashlib
import os
import re
import shutil
from pathlib import Path

import disks
import scenarios as s
from changes import SCRATCH, split_call
from machine import HERE, ROOT, Machine

# The releases that the mocks download.
RELEASES = {"kubeadm": "v1.36.2", "k3s": "v2", "rke2": "v2"}
# A script can ask for a program before it calls it. No host script should need these.
OTHER_PROGRAMS = "flint iptables mlxconfig mlxfwmanager mlxfwreset modprobe mstconfig nft nvidia-ctk reboot sysctl"
# The mocks keep their state in these paths.
UNWATCHED = r"/(world|log|mocks|shims|bundle|dev|usr/bin|usr/lib|usr/lib64|proc/swaps|proc/\d+)$"

HOST = f"""{disks.SERVER}{s.SELINUX}provide {OTHER_PROGRAMS}
put /etc/hosts localhost; mkdir -p /etc/cloud/cloud.cfg.d; put /proc/swaps 'header\\n/swap'
put /etc/selinux/config SELINUX=enforcing; put /sys/block/dm-0/dm/uuid LVM
mark active-NetworkManager active-multipathd unit-nm-cloud-setup.service unit-nvidia-imex.service
"""
SYSTEMS = {
    "debian": "provide apt-get dpkg-query ufw update-ca-certificates update-initramfs\n",
    "rhel": "provide dnf rpm grubby dracut update-ca-trust; mark unit-firewalld active-firewalld\n",
    "flatcar": "",
}
RANCHER = "provide k3s k3s-installer k3s-killall.sh; mkdir -p /var/lib/rancher/k3s/bin\n"
RANCHER += "cp /mocks/shim.sh /var/lib/rancher/k3s/bin/kubectl; mark unit-k3s-server unit-k3s-agent\n"
FRESH = {"kubeadm": s.SERVER + "put kubernetes/aic/discovery.conf\n", "k3s": RANCHER + s.K3S}
JOINED = {
    "kubeadm": s.JOINED + "mark active-kubelet; put /world/running\n",
    "k3s": RANCHER + s.K3S_SERVER + s.NODE_ADDRESS,
}
NEEDS_FRESH_HOST = r"aic-(kubeadm|rancher) (init|join|install|binaries|services)|aic-host etcd-disk"

# The further state for a command. {1} is the first group of the pattern.
STATES = {
    r"aic-host hostname": "put /world/name fresh",
    r"aic-host firewall": s.OPEN_TO_OFFICE,
    r"aic-host (managers|restart-kubelet)|kubelet-state|aic-kubeadm kubelet|aic-rancher restart": (
        s.MANAGERS + "put /var/lib/kubelet/memory_manager_state; put /var/lib/aic/pending/manager-state"
    ),
    r"aic-host kernel-args": "put /var/lib/aic/kernel-args old",
    r"aic-host etcd-disk \S+ (\d+)\d{9}$": "insert nvme1 {1}",
    r"aic-kubeadm services": "put /etc/containerd/config.toml",
    r"aic-kubeadm upgrade-runtime": s.BUNDLES_RUNTIME + "sed -i 's/^[0-9]/0/' /var/lib/aic/installed-*",
    r"aic-kubeadm logins": s.CORRECTED_IMPORTS,
    r"aic-kubeadm handler": "provide containerd; put /etc/containerd/config.toml '[runtimes.nvidia]'",
    r" certificates": "mark expiring",
    r"aic-kubeadm snapshot$": "put /var/lib/etcd/member/snap/db",
    r"aic-rancher snapshot ": s.K3S_ETCD,
    r" erase-snapshots": s.OLD_SNAPSHOTS,
    r"aic-host kernel-updates": s.DKMS,
    r"aic-kubeadm credentials": "cd /etc/kubernetes; put aic/encryption.yaml; put aic/discovery.conf\n"
    "[ -e aic/discovery.sh ] || put aic/discovery.sh :",
    r" reset": s.MOUNTED_VOLUME + s.CNI,
    r"erase-volumes (\S+)": f"put {{1}}/pvc-{s.UID}/file",
    r"erase-longhorn (\S+)": (s.REPLICAS + "put /var/data/longhorn-disk.cfg").replace("/var/data", "{1}"),
    r"erase-volume-group (\S+)": f"put /world/volumes '  {{1}}/{s.UID}'",
    r"erase-osds (\S+)": "mkdir -p /dev/disk/by-aic; mknod /dev/disk/by-aic/{1}-0 b 0 1; put /var/lib/rook/key",
    r"aic-backup ": "put /etc/aic/backup.key 01234567890123456789; put /etc/aic/backup.credentials user:secret\n"
    "mkdir /world/backups",
}


def script_state(script):
    """The disks and the sysfs files that a pool's script expects."""
    # Every port has the same RDMA device.
    lines = [f"put {path}" for path in re.findall(r"> (/sys/.*)", script.replace('"$device"', "roce0"))]
    lines += [f"mkdir -p {path}/roce0" for path in re.findall(r"device=\$\(basename (/sys/\S+)/\*", script)]

    settings = dict(re.findall(r"^(bus|count|smallest|largest)=(\S+)$", script, re.MULTILINE))
    if "count" in settings:
        gigabytes = round((float(settings["smallest"]) + float(settings["largest"])) / 2e9)
        prefix = "nvme" if settings["bus"] == "nvme" else "sd"
        lines += [f"insert {prefix}{n + 1} {gigabytes} {settings['bus']}" for n in range(int(settings["count"]))]
    return "\n".join(lines)


def state_for(host, command):
    kind = "kubeadm" if host.distribution == "kubeadm" else "k3s"
    parts = [HOST, SYSTEMS[host.family], (FRESH if re.search(NEEDS_FRESH_HOST, command) else JOINED)[kind]]

    if re.search(r"aic-host \S*network$", command):
        parts.append(s.NMSTATE if host.family == "rhel" else s.NETPLAN)
    if re.search(r"aic-host \S+-network$", command):
        parts.append("PATH=/shims:/usr/local/bin /opt/aic/bin/aic-network install")
        parts.append("put /proc/sys/kernel/random/boot_id two")

    for pattern, state in STATES.items():
        if match := re.search(pattern, command):
            parts.append(state.replace("{1}", match[1] or "") if match.groups() else state)
    return host.for_distribution("\n".join(parts)) + "\n" + script_state(host.files.get(command, ""))


def calls_script(text, path):
    name = Path(path).name
    return name.startswith("aic-") and f"{name} " in text


def used_scripts(host, commands):
    """The texts of the scripts that the commands name, directly or through other scripts."""
    unused = {path: text for path, text in sorted(host.files.items()) if path.startswith("/opt/aic/")}
    texts = list(commands)
    for text in texts:
        texts += [unused.pop(path) for path in list(unused) if path in text or calls_script(text, path)]
    return texts[len(commands) :]


def watched_files():
    files = {}
    for directory, children, names in os.walk(ROOT):
        inside = directory.removeprefix(str(ROOT))
        children[:] = [name for name in children if not re.match(UNWATCHED, f"{inside}/{name}")]
        for name in names:
            status = os.lstat(f"{directory}/{name}")
            files[f"{inside}/{name}"] = (status.st_ino, status.st_mode, status.st_uid, status.st_mtime_ns)
    return {path: status for path, status in files.items() if not re.match(f"{UNWATCHED}|{SCRATCH}", path)}


class Recorder(Machine):
    def __init__(self):
        super().__init__()
        self.results = {}

    def record(self, host, commands):
        """Runs commands in the state for the last one, and returns their results. Equal scripts run only once."""
        without_addresses = re.sub(r"\d+\.\d+\.\d+\.\d+", "ADDRESS", "\n".join(commands))
        key = (host.family, without_addresses, *used_scripts(host, commands))
        if key not in self.results:
            self.set_up(host, commands[-1])
            self.results[key] = [self.observe(host, command) for command in commands]
        return self.results[key]

    def set_up(self, host, command):
        (ROOT / "mocks/host.sh").write_text(host.for_distribution((HERE / "host.sh").read_text()))
        for directory in ("opt", "bundle"):
            shutil.rmtree(ROOT / directory, ignore_errors=True)

        (ROOT / "bundle").mkdir()
        for path, text in host.files.items():
            file = Path(ROOT, "bundle", path.lstrip("/"))
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(re.sub(r"\A#!/bin/sh\n", "#!/bin/bash\n", text))
            file.chmod(0o755)

        # A write changes the time of a file, also within one tick of the clock.
        make_old = "find /etc /var /sys /proc /opt /usr/local -type f -exec touch -d 2020-01-01 {} +"
        self.prepare(f"cp -a /bundle/. /; mkdir -p /opt\n{state_for(host, command)}\n{make_old}")

    def observe(self, host, command):
        """The run, its changing calls, and the paths that it has changed."""
        variables = {"BASH_ENV": "/mocks/effects.bash", "COMMAND": command}
        variables["AIC_INSTALL_SCRIPT_URL"] = f"https://mirror.test/get-{host.distribution}"
        script = host.for_distribution("k3s-installer\n")
        variables["AIC_INSTALL_SCRIPT_SHA256"] = hashlib.sha256(script.encode()).hexdigest()
        if re.search(r"aic-kubeadm (control-plane|certificates)", command):
            variables["PROCESS_ENDS"] = "yes"

        before = watched_files()
        run = self.run('exec /bin/bash -c "$COMMAND"', **variables)
        after = watched_files()

        calls = dict.fromkeys(change for call in run.calls for change in split_call(call))
        paths = sorted(path for path in before.keys() | after.keys() if before.get(path) != after.get(path))
        return run, list(calls), paths
