"""Runs the pods of Kueue, JobSet and LeaderWorkerSet that Helm has created.

Each program creates its certificate and edits its chart's objects, so a second Helm run can conflict with it.
"""

import base64
import functools
import threading
from pathlib import Path

import yaml
from jobs import kubelet, releases

from kit import api
from kit.namespaces import wait
from kit.runner import sh

CONFIG = "controller_manager_config.yaml"
RELEASES = {release.namespace: release for release in releases.RELEASES if release.name in ("kueue", "jobset", "lws")}
seen = set()
starting = threading.Lock()


def is_starting(pod):
    metadata = pod["metadata"]
    if metadata["namespace"] not in RELEASES:
        return False
    if "deletionTimestamp" in metadata:
        stop_if_uninstalled(RELEASES[metadata["namespace"]])
        return False

    if metadata["uid"] not in seen:
        seen.add(metadata["uid"])
        threading.Thread(target=start, args=[RELEASES[metadata["namespace"]], pod], daemon=True).start()
    return True


def stop_if_uninstalled(release):
    deployments = api.call("GET", api.path("apps/v1", "Deployment", release.namespace))["items"]
    if all("deletionTimestamp" in item["metadata"] for item in deployments):
        releases.stop(release.name)


def get(release, kind, name):
    return api.call("GET", api.path("v1", kind, release.namespace, name))


def volume(pod, kind):
    return next(entry[kind] for entry in pod["spec"]["volumes"] if kind in entry)


@functools.cache
def certificate_directory(release):
    """JobSet's path is fixed. The mount keeps the keys inside the lab."""
    path = "/tmp/k8s-webhook-server/serving-certs" if release.name == "jobset" else f"/var/tmp/{release.name}-certs"
    sh("mount", "-t", "tmpfs", "-o", "X-mount.mkdir", "lab", path)
    return Path(path)


def write_files(secret, directory):
    """JobSet exits if it finds its chart's empty certificate. The lab skips that file instead of restarting JobSet."""
    for name, content in sorted(secret.get("data", {}).items(), reverse=True):
        if content and not (directory / name).exists():
            (directory / name).write_bytes(base64.b64decode(content))


def start(release, pod):
    """The program listens on the address of its Service, and one process serves all replicas."""
    address = get(release, "Service", f"{release.name}-webhook-service")["spec"]["clusterIP"]
    certificates = certificate_directory(release)

    config = yaml.safe_load(get(release, "ConfigMap", volume(pod, "configMap")["name"])["data"][CONFIG])
    config.update(
        health={"healthProbeBindAddress": f"{address}:8081"},
        metrics={"bindAddress": "0"},
        webhook={"host": address, "port": 443, "certDir": str(certificates)},
        leaderElection={"leaderElect": False},
    )
    if release.name == "kueue":
        config.setdefault("featureGates", {})["VisibilityOnDemand"] = False

    def is_ready():
        releases.check_programs()
        write_files(get(release, "Secret", volume(pod, "secret")["secretName"]), certificates)
        is_listening = f"{address}:443 " in sh("ss", "-ltn")
        return is_listening and sh("curl", "-s", f"http://{address}:8081/readyz", codes=(0, 7)) == "ok"

    with starting:
        releases.run(release.name, release, {"spec": {"template": pod}}, files={CONFIG: yaml.safe_dump(config)})
        assert wait(is_ready, 300), (releases.STATE / f"{release.name}.log").read_text()[-2000:]
    kubelet.advance(pod)
