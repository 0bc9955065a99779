"""Runs a pod's container in the Debian tree, with its own arguments, variables, volumes and ServiceAccount."""

import base64
import os
import shlex
import shutil
import ssl
import subprocess
import tempfile
import urllib.request
from pathlib import Path

import pod_network
from daemons import STATE

from kit import api
from kit.pods import expand

DEBIAN = Path(os.environ["AIC_PROMETHEUS"])
SUPPLIED = Path(os.environ["AIC_ADDONS"])
# Every container trusts the certificates in this directory.
AUTHORITIES = STATE / "authorities"
# The program of each image, by the last two parts of the image's name.
PROGRAMS = {
    "prometheus/prometheus": DEBIAN / "usr/bin/prometheus",
    "prometheus/alertmanager": DEBIAN / "usr/bin/prometheus-alertmanager",
    "prometheus-operator/prometheus-operator": SUPPLIED / "prometheus-operator",
    "prometheus-operator/prometheus-config-reloader": SUPPLIED / "prometheus-config-reloader",
    "prometheus-adapter/prometheus-adapter": SUPPLIED / "prometheus-adapter",
    "kedacore/keda": SUPPLIED / "keda",
    "kedacore/keda-metrics-apiserver": SUPPLIED / "keda-adapter",
    "kedacore/keda-admission-webhooks": SUPPLIED / "keda-admission-webhooks",
    "tigera/operator": SUPPLIED / "tigera-operator",
    "jetstack/cert-manager-controller": SUPPLIED / "cert-manager-controller",
    "jetstack/cert-manager-webhook": SUPPLIED / "cert-manager-webhook",
    "jetstack/cert-manager-cainjector": SUPPLIED / "cert-manager-cainjector",
    "jetstack/cert-manager-acmesolver": SUPPLIED / "cert-manager-acmesolver",
    "jobset/jobset": SUPPLIED / "jobset",
    "lws/lws": SUPPLIED / "lws",
    "kueue/kueue": SUPPLIED / "kueue",
    "trainer/trainer-controller-manager": SUPPLIED / "trainer",
    "kuberay/operator": SUPPLIED / "kuberay",
    "mpioperator/mpi-operator": SUPPLIED / "mpi-operator",
    "volcanosh/vc-scheduler": SUPPLIED / "vc-scheduler",
    "volcanosh/vc-controller-manager": SUPPLIED / "vc-controller-manager",
    "volcanosh/vc-webhook-manager": SUPPLIED / "vc-webhook-manager",
    "kai-scheduler/operator": SUPPLIED / "kai-operator",
    "kai-scheduler/scheduler": SUPPLIED / "kai-scheduler",
    "kai-scheduler/podgrouper": SUPPLIED / "kai-podgrouper",
    "kai-scheduler/binder": SUPPLIED / "kai-binder",
    "kai-scheduler/admission": SUPPLIED / "kai-admission",
    "kai-scheduler/queuecontroller": SUPPLIED / "kai-queuecontroller",
    "kai-scheduler/podgroupcontroller": SUPPLIED / "kai-podgroupcontroller",
    "kai-scheduler/crd-upgrader": SUPPLIED / "apply-crds.sh",
}
# More files of the images whose Helm hooks are shell scripts.
HOOK_FILES = {
    "volcanosh/vc-webhook-manager": {"/gen-admission-secret.sh": SUPPLIED / "gen-admission-secret.sh"},
    "kai-scheduler/crd-upgrader": {"/internal-crds": SUPPLIED / "charts/kai-scheduler/crds"},
}
# The Debian tree has no shell, so these images get this machine's tools.
TOOLS = {path: Path(path) for path in ("/bin", "/usr", "/etc/ssl/openssl.cnf")}
TOOLS["/tools/kubectl"] = Path(shutil.which("kubectl"))
SOURCES = {"secret": "Secret", "configMap": "ConfigMap"}


def image(container):
    return "/".join(container["image"].split(":")[0].split("/")[-2:])


def directory(pod, volume):
    return STATE / "volumes" / pod["metadata"]["uid"] / volume["name"]


def files(pod, source):
    """The files of a volume's source by name, or None if a required object is missing."""
    namespace = pod["metadata"]["namespace"]
    for field in SOURCES.keys() & source.keys():
        reference = source[field]
        path = api.path("v1", SOURCES[field], namespace, reference.get("name") or reference["secretName"])
        item = api.call("GET", path, codes=(200, 404))
        if item["kind"] == "Status":
            return {} if reference.get("optional") else None

        decode = base64.b64decode if field == "secret" else str.encode
        data = {key: decode(value) for key, value in item.get("data", {}).items()}
        return {entry["path"]: data[entry["key"]] for entry in reference["items"]} if "items" in reference else data
    return {}


def write_account(pod, target):
    namespace = pod["metadata"]["namespace"]
    account = api.path("v1", "ServiceAccount", namespace, pod["spec"]["serviceAccountName"])
    answer = api.call("POST", f"{account}/token", {"spec": {"expirationSeconds": 86400}})

    (target / "namespace").write_text(namespace)
    (target / "token").write_text(answer["status"]["token"])


def update_volumes(pod):
    """Returns whether all required Secrets and ConfigMaps exist."""
    for volume in pod["spec"].get("volumes", []):
        target = directory(pod, volume)
        target.mkdir(parents=True, exist_ok=True)

        for source in volume.get("projected", {}).get("sources", [volume]):
            if "serviceAccountToken" in source and not (target / "token").exists():
                write_account(pod, target)

            found = files(pod, source)
            if found is None:
                return False
            for name, content in found.items():
                if not (target / name).exists() or (target / name).read_bytes() != content:
                    (target / name).write_bytes(content)
    return True


def variables(pod, container):
    found = {
        "KUBERNETES_SERVICE_HOST": pod_network.API_SERVER,
        "KUBERNETES_SERVICE_PORT": "6443",
        "PATH": "/tools:/usr/bin",
        "SSL_CERT_DIR": "/authorities",
    }
    for entry in container.get("env", []):
        if "valueFrom" in entry:
            section, field = entry["valueFrom"]["fieldRef"]["fieldPath"].split(".")
            found[entry["name"]] = pod[section][field]
        else:
            found[entry["name"]] = entry.get("value", "")
    return found


def mount_commands(pod, container):
    mounts = {"/program": PROGRAMS[image(container)], "/etc/hosts": pod_network.HOSTS, "/authorities": AUTHORITIES}
    if image(container) in HOOK_FILES:
        mounts |= TOOLS | HOOK_FILES[image(container)]

    for mount in container.get("volumeMounts", []):
        source = mounts[mount["mountPath"]] = directory(pod, mount) / mount.get("subPath", "")
        if not source.exists():
            source.mkdir()

    for target, source in sorted(mounts.items()):
        yield f"mkdir -p root{target}" if source.is_dir() else f"install -D /dev/null root{target}"
        options = "bind" if source.is_relative_to(STATE) else "bind,ro"
        yield shlex.join(["mount", "-o", options, str(source), f"root{target}"])


def entrypoint(container):
    command = container.get("command", [])
    if not command or image(container) not in HOOK_FILES:
        return ["/program", *command[1:]]

    # Volcano's script is written for Alpine's `sh`, and Debian's `sh` cannot parse it.
    return ["bash", *command] if command[0].endswith(".sh") else command


def start(pod, container, log):
    environment = variables(pod, container)
    words = entrypoint(container) + container.get("args", [])
    arguments = [expand(word, environment) for word in words]
    assignments = [f"{name}={value}" for name, value in environment.items()]

    script = [
        "mkdir root upper work",
        f"mount -t overlay lab -o lowerdir={DEBIAN},upperdir=upper,workdir=work root",
        "mount -t proc -o ro,X-mount.mkdir lab root/proc",
        "rm -rf root/var/run root/etc/resolv.conf",
        f"hostname {pod['metadata']['name']}",
        *mount_commands(pod, container),
        shlex.join(["exec", "env", "-i", *assignments, "/usr/sbin/chroot", "root", *arguments]),
    ]
    namespaces = ["nsenter", f"--net=/run/netns/{pod['status']['podIP']}", "unshare", "--mount", "--uts"]
    with log.open("a") as output:
        command = [*namespaces, "sh", "-ec", "\n".join(script)]
        return subprocess.Popen(command, cwd=tempfile.mkdtemp(dir=STATE), stdout=output, stderr=output)


def passes_probe(pod, container):
    probe = container.get("readinessProbe", {}).get("httpGet")
    if not probe:
        return True

    # A kubelet does not verify the certificate either.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    named = {port.get("name"): port["containerPort"] for port in container.get("ports", [])}
    address = f"{pod['status']['podIP']}:{named.get(probe['port'], probe['port'])}"
    try:
        urllib.request.urlopen(f"{probe['scheme']}://{address}{probe['path']}", timeout=10, context=context).close()
    except OSError:
        return False
    return True
