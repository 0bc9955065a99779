"""Runs the application controller and the repo server of Argo CD, with its stock settings."""

import os

import git_server
import objects
import programs

from kit import api
from kit.runner import sh

NAMESPACE = "argocd"
ARGO = "argoproj.io/v1alpha1"
LATE = "context deadline exceeded"
REFRESH = "argocd.argoproj.io/refresh"


def start():
    programs.install_crds("argo-cd")
    kubeconfig = programs.administrator(NAMESPACE, "argocd-application-controller")

    sh("kubectl", "create", f"--namespace={NAMESPACE}", "-f", programs.SUPPLIED / "argocd-cm.yaml")
    # Argo CD's API server creates this key and the default project at its first start.
    api.apply(api.new("v1", "Secret", "argocd-secret", NAMESPACE, stringData={"server.secretkey": "lab"}))
    everything = {
        "sourceRepos": ["*"],
        "destinations": [{"server": "*", "namespace": "*"}],
        "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
    }
    api.apply(api.new(ARGO, "AppProject", "default", NAMESPACE, spec=everything))

    programs.start("redis", ["redis-server", "--bind", "127.0.0.1", "--save", ""])
    listeners = ["--address=127.0.0.1", "--metrics-address=127.0.0.1", "--disable-tls", "--client-ca-path="]
    start_component("argocd-repo-server", listeners, kubeconfig)
    repo_server = ["--repo-server=127.0.0.1:8081", "--repo-server-plaintext", "--repo-server-timeout-seconds=300"]
    start_component("argocd-application-controller", [f"--namespace={NAMESPACE}", *repo_server], kubeconfig)


def start_component(name, options, kubeconfig):
    directory = programs.STATE / name
    directory.mkdir()
    paths = ("ARGOCD_TLS_DATA_PATH", "ARGOCD_SSH_DATA_PATH", "ARGOCD_PLUGINSOCKFILEPATH")
    programs.start(
        name,
        [programs.SUPPLIED / "argocd", "--redis=127.0.0.1:6379", "--logformat=text", *options],
        **dict.fromkeys(paths, str(directory)),
        ARGOCD_BINARY_NAME=name,
        ARGOCD_ASK_PASS_SOCK=str(directory / "ask-pass.sock"),
        ARGOCD_FAKE_IN_CLUSTER="true",
        ARGOCD_GPG_ENABLED="false",
        KUBECONFIG=kubeconfig,
        # The repo server runs git-verify-wrapper.sh.
        PATH=f"{os.environ['PATH']}:{programs.SUPPLIED}",
    )


def applications():
    return {item["metadata"]["name"]: item for item in api.items(ARGO, "Application")}


def is_ours(application):
    return application["spec"]["source"]["repoURL"] == git_server.URL


def notify():
    """Makes the Applications look for a new commit now. By default, they do so every three minutes."""
    for application in filter(is_ours, applications().values()):
        api.merge(application, {"metadata": {"annotations": {REFRESH: "normal"}}})


def skip_interval():
    """Argo CD watches the objects, so it has no interval for a change in the cluster."""


def unfinished(commit, tolerated=()):
    """Returns why each Application is not Synced at the commit, unless only tolerated objects differ."""
    reasons = {name: obstacle(application, commit, tolerated) for name, application in applications().items()}
    return {name: reason for name, reason in reasons.items() if reason}


def obstacle(application, commit, tolerated):
    status = application.get("status", {})
    sync, operation = status.get("sync", {}), status.get("operationState", {})
    errors = [entry["message"] for entry in status.get("conditions", []) if entry["type"].endswith("Error")]
    # On a busy machine, a health script can exceed its limit of one second.
    errors = [
        message for message in errors if not message.startswith("error setting app health") or LATE not in message
    ]
    out_of_sync = [entry for entry in status.get("resources", []) if entry.get("status") == "OutOfSync"]
    different = {f"{entry['kind']}/{entry['name']}" for entry in out_of_sync if not is_kept(entry)}
    is_syncing = "operation" in application or operation.get("phase") == "Running"

    if "deletionTimestamp" in application["metadata"]:
        return "is being deleted"
    if REFRESH in application["metadata"].get("annotations", {}):
        return "is being refreshed"
    if is_ours(application) and sync.get("revision") != commit:
        return f"has not seen the commit {errors}"
    if different and different <= set(tolerated) and (not is_syncing or operation.get("retryCount")):
        return None
    if is_syncing:
        return f"syncs: {operation.get('message')}"
    if errors or different or sync.get("status") not in ("Synced", "OutOfSync"):
        return f"{sync.get('status')}: {sorted(different)} {errors}"
    return None


def is_kept(entry):
    """As the manual says, a protected object that has left the bundle is OutOfSync until the user deletes it."""
    if not entry.get("requiresPruning"):
        return False

    version = "/".join(filter(None, [entry.get("group"), entry["version"]]))
    item = objects.live(objects.Key(version, entry["kind"], entry.get("namespace"), entry["name"]))
    return bool(item) and "Prune=false" in item["metadata"]["annotations"].get("argocd.argoproj.io/sync-options", "")


def has_kind(application, kind):
    """Whether the Application has tried to apply an object of the kind."""
    result = application.get("status", {}).get("operationState", {}).get("syncResult", {})
    return any(entry["kind"] == kind for entry in result.get("resources", []))
