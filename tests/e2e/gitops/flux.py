"""Runs kustomize-controller, with stand-ins for source-controller and helm-controller."""

import hashlib
import json
import re
import subprocess
import threading
import time

import git_server
import programs
from stand_ins import conditions, set_status

from kit import api
from kit.runner import sh
from kit.threads import repeat

NAMESPACE = "flux-system"
SOURCE = "source.toolkit.fluxcd.io/v1"
KUSTOMIZE = "kustomize.toolkit.fluxcd.io/v1"
HELM = "helm.toolkit.fluxcd.io/v2"

# The thread that runs Helm, by release.
helm_runs = {}


def start():
    programs.install_crds("flux")
    kubeconfig = programs.administrator(NAMESPACE, "kustomize-controller")
    options = ["--metrics-addr=0", "--health-addr=127.0.0.1:9440", "--requeue-dependency=2s"]
    command = [programs.SUPPLIED / "kustomize-controller", *options]
    programs.start("kustomize-controller", command, KUBECONFIG=kubeconfig, RUNTIME_NAMESPACE=NAMESPACE)

    repeat(reconcile_sources)
    repeat(reconcile_releases)


def bootstrap(path):
    """Creates the two objects with which `flux bootstrap` connects a cluster to its repository."""
    source = {"interval": "1m", "url": git_server.URL, "ref": {"branch": "main"}}
    api.apply(api.new(SOURCE, "GitRepository", NAMESPACE, NAMESPACE, spec=source))

    reference = {"kind": "GitRepository", "name": NAMESPACE}
    spec = {"interval": "10m", "path": f"./{path}", "prune": True, "sourceRef": reference}
    api.apply(api.new(KUSTOMIZE, "Kustomization", NAMESPACE, NAMESPACE, spec=spec))


def notify():
    """The stand-in for source-controller polls every second."""


def skip_interval():
    """Reconciles every Kustomization now, as `flux reconcile` does. Otherwise, that takes up to ten minutes."""
    for unit in api.items(KUSTOMIZE, "Kustomization"):
        api.merge(unit, {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": str(time.time())}}})


def unfinished(commit, tolerated=()):
    """Returns why each Kustomization has not applied the commit, unless its error names a tolerated object."""
    reasons = {}
    for unit in api.items(KUSTOMIZE, "Kustomization"):
        metadata, status, ready = unit["metadata"], unit["status"], api.condition(unit, "Ready")
        is_ours = unit["spec"]["sourceRef"]["name"] == NAMESPACE
        is_current = status["observedGeneration"] == metadata["generation"] and "deletionTimestamp" not in metadata
        has_commit = status.get("lastAppliedRevision", "").endswith(commit) or not is_ours
        is_excused = status.get("lastAttemptedRevision", "").endswith(commit) and names_any(ready, tolerated)
        if not (is_current and has_commit and ready.get("status") == "True") and not is_excused:
            reasons[metadata["name"]] = ready.get("message", "not reconciled")

    for release in api.items(HELM, "HelmRelease"):
        if not is_installed(release):
            reasons[f"release {release['metadata']['name']}"] = api.condition(release, "Ready").get("message", "waits")
    return reasons


def names_any(condition, objects):
    """Flux names an object as KIND/NAMESPACE/NAME."""
    patterns = (name.replace("/", r"/\S+/") + " " for name in objects)
    return any(re.search(pattern, condition.get("message", "")) for pattern in patterns)


def reconcile_sources():
    for source in api.items(SOURCE, "GitRepository"):
        (reference,) = source["spec"]["ref"].values()
        repository = git_server.directory(source["spec"]["url"])
        commit = sh("git", "rev-parse", f"{reference}^{{commit}}", cwd=repository).strip()

        archive = git_server.ARTIFACTS / f"{commit}.tar.gz"
        if not archive.exists():
            sh("git", "archive", f"--output={archive}", commit, cwd=repository)
        artifact = {
            "url": f"https://{git_server.HOST}/artifacts/{archive.name}",
            "path": archive.name,
            "revision": f"{reference}@sha1:{commit}",
            "digest": f"sha256:{hashlib.sha256(archive.read_bytes()).hexdigest()}",
            "lastUpdateTime": source["metadata"]["creationTimestamp"],
        }
        report(source, artifact=artifact)

    for source in api.items(SOURCE, "HelmRepository"):
        report(source)


def report(item, error="", **status):
    ready = conditions(item, "Ready", status=str(not error), message=error)
    set_status(item, observedGeneration=item["metadata"]["generation"], conditions=ready, **status)


def is_installed(release):
    ready = api.condition(release, "Ready")
    return ready.get("status") == "True" and ready["observedGeneration"] == release["metadata"]["generation"]


def reconcile_releases():
    busy = {name for name, thread in helm_runs.items() if thread.is_alive()}
    releases = {item["metadata"]["name"]: item for item in api.items(HELM, "HelmRelease")}
    installed = {name for name, release in releases.items() if is_installed(release)}

    for name, release in releases.items():
        needs = {dependency["name"] for dependency in release["spec"].get("dependsOn", [])}
        is_deleted = "deletionTimestamp" in release["metadata"]
        if name not in busy and (is_deleted or (name not in installed and needs <= installed)):
            helm_runs[name] = threading.Thread(target=uninstall if is_deleted else install, args=[release], daemon=True)
            helm_runs[name].start()


def install(release):
    spec = release["spec"]
    api.merge(release, {"metadata": {"finalizers": ["finalizers.fluxcd.io"]}})

    options = [f"--namespace={spec['targetNamespace']}", "--values=-", "--force-conflicts"]
    if not spec["install"].get("disableWait"):
        options += ["--wait=legacy", f"--timeout={spec['timeout']}"]
    command = ["helm", "upgrade", "--install", spec["releaseName"], spec["chart"]["spec"]["chart"], *options]
    values = json.dumps(spec.get("values", {}))
    result = subprocess.run(command, input=values, text=True, capture_output=True, check=False)

    report(release, result.stderr[-500:] if result.returncode else "")
    if result.returncode:
        time.sleep(5)


def uninstall(release):
    spec = release["spec"]
    sh("helm", "uninstall", spec["releaseName"], f"--namespace={spec['storageNamespace']}", "--ignore-not-found")
    api.merge(release, {"metadata": {"finalizers": None}})
