#!/usr/bin/python3 -B
"""The programs of a host in etcd.py. It calls this file under their names.

The real kubeadm writes the certificates and the manifest of etcd, and `start` replaces the kubelet.
"""

import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import yaml

HOSTS = Path("/var/tmp/hosts")
HERE = HOSTS / os.environ["AIC_HOST"]
ETC = Path("/etc/kubernetes")
MANIFEST = ETC / "manifests/etcd.yaml"
KEYS = f"--cacert {ETC}/pki/etcd/ca.crt --cert {ETC}/pki/etcd/healthcheck-client.crt"
KEYS += f" --key {ETC}/pki/etcd/healthcheck-client.key"
# Older releases of etcd lack these options.
NEW_OPTIONS = ("--feature-gates", "--watch-progress-notify-interval")


def real(program, *arguments):
    return subprocess.run([Path(os.environ["PROGRAMS"], program), *arguments], check=True, stdout=sys.stderr)


def running():
    return sorted(path.parent.name for path in HOSTS.glob("*/pid"))


def start():
    container = yaml.safe_load(MANIFEST.read_text())["spec"]["containers"][0]
    command = [word for word in container["command"] if not word.startswith(NEW_OPTIONS)]

    # The kubelet expands the variables that the manifest defines.
    for variable in container.get("env", []):
        assert variable["valueFrom"]["fieldRef"]["fieldPath"] == "status.hostIP", variable
        command = [word.replace(f"$({variable['name']})", os.environ["AIC_ADDRESS"]) for word in command]
    with open(HERE / "log", "a") as log:
        (HERE / "pid").write_text(str(subprocess.Popen(command, stdout=log, stderr=log).pid))

    health = f"etcdctl {KEYS} endpoint health".split()
    for _ in range(60):
        if subprocess.run(health, capture_output=True, check=False).returncode == 0:
            return
        time.sleep(0.5)
    sys.exit((HERE / "log").read_text()[-1500:])


def stop():
    if (HERE / "pid").exists():
        subprocess.run(["kill", "-9", (HERE / "pid").read_text()], check=False)
        (HERE / "pid").unlink()


def write_manifest():
    init, *others = yaml.safe_load_all((ETC / "aic/init.yaml").read_text())
    init["localAPIEndpoint"]["advertiseAddress"] = os.environ["AIC_ADDRESS"]
    init["nodeRegistration"]["name"] = HERE.name
    (HERE / "init.yaml").write_text(yaml.safe_dump_all([init, *others]))

    for phase in ("certs all", "etcd local"):
        real("kubeadm", "init", "phase", *phase.split(), "--config", HERE / "init.yaml")
    (ETC / "kubelet.conf").touch()


def add_member():
    """etcd refuses a member until the others have been connected for some seconds."""
    peer = f"https://{os.environ['AIC_ADDRESS']}:2380"
    command = [HOSTS / running()[0] / "enter", f"etcdctl {KEYS} member add {HERE.name} --peer-urls {peer}"]
    for _ in range(30):
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        if members := re.search(r'ETCD_INITIAL_CLUSTER="(.*)"', result.stdout):
            options = f"--initial-cluster={members[1]}\n    - --initial-cluster-state=existing"
            MANIFEST.write_text(re.sub(r"--initial-cluster=.*", options, MANIFEST.read_text()))
            return
        time.sleep(1)
    sys.exit(result.stderr)


def kubeadm(arguments):
    match arguments:
        case ["init" | "join" as action, "--config", *_]:
            write_manifest()
            if action == "join":
                add_member()
            start()
        case ["reset", *_]:
            stop()
            for name in ("pki", "manifests"):
                shutil.rmtree(ETC / name, ignore_errors=True)
            (ETC / "kubelet.conf").unlink(missing_ok=True)
        case ["version" | "config", *_]:
            os.execv(Path(os.environ["PROGRAMS"], "kubeadm"), ["kubeadm", *arguments])


def kubectl(arguments):
    """The cluster has no Node objects, so operate.sh drains nothing."""
    call = " ".join(arguments)
    if pod := re.search(r"exec etcd-(\S+) -- (.*)", call):
        os.execv(HOSTS / pod[1] / "enter", ["enter", pod[2]])
    elif "get nodes" in call and "Ready" in call:
        print("\n".join(f"{name} True" for name in running()))
    elif "component=etcd" in call:
        print("\n".join(running()))
    elif call.startswith("config "):
        Path(os.environ["KUBECONFIG"]).touch()


def systemctl(arguments):
    if "--now" in arguments:
        (HERE / "mounted").touch()
    elif arguments[-1] == "var-lib-etcd.mount" and (HERE / "mounted").exists():
        print("active")


def ctr(arguments):
    """The image has this machine's etcdutl or etcdctl."""
    if "mount" in arguments:
        Path(arguments[-1], "bin").mkdir(exist_ok=True)
        Path(arguments[-1], "bin/etcdutl").symlink_to(__file__)
    else:
        shutil.rmtree(arguments[-1])


def etcdutl(arguments):
    if program := shutil.which("etcdutl"):
        os.execv(program, [program, *arguments])
    os.execvp("etcdctl", ["etcdctl", *arguments[: arguments.index("--bump-revision")]])


def disk_program(program, arguments):
    """The disk /dev/vdz is empty until the file `label` exists. Its files are in the directory `disk`."""
    has_label = (HERE / "label").exists()
    if program == "lsblk":
        print("/dev/vdz 960000000000 disk virtio" if "-dnbpo" in arguments else "disk")
    elif program == "mkfs.ext4":
        (HERE / "label").touch()
    elif program == "mount":
        os.execv("/usr/bin/mount", ["mount", "--bind", HERE / "disk", arguments[-1]])
    elif program == "wipefs" and has_label:
        print("ext4")
    elif program == "blkid" and not has_label:
        sys.exit(2)


if __name__ == "__main__":
    name, *words = sys.argv
    name = Path(name).name
    programs = {program.__name__: program for program in (kubeadm, kubectl, systemctl, ctr, etcdutl)}
    if name == "kubelet":
        stop() if words == ["stop"] else start()
    elif name in programs:
        programs[name](words)
    else:
        disk_program(name, words)
