"""An existing cluster, and the commands that a user runs against it."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import threading
from pathlib import Path

import yaml

from kit import api, charts, control_plane, nodes
from kit.bundle import build_design, load, planned_nodes
from kit.control_plane import create, kubectl
from kit.runner import aic, replace_program, sh

# The stand-in for a chart has the CRDs of these API groups.
GROUPS = {
    "node-readiness-controller": "readiness.node.x-k8s.io",
    "kueue": "kueue.x-k8s.io",
    "jobset": "jobset.x-k8s.io",
    "kube-prometheus-stack": "monitoring.coreos.com",
    "gpu-operator": "nvidia.com",
}
HANDLER = api.new("node.k8s.io/v1", "RuntimeClass", "nvidia", handler="nvidia")

# Other people can use these objects by name, so an uninstallation keeps them.
CLASSES = ("RuntimeClass", "PriorityClass")

# The charts that get no stand-in.
upstream_charts = set()


def bundle_objects(bundle="build"):
    """Reads the manifests with Kustomize, and not from the bundle's own lists."""
    directories = [path.parent for path in sorted(Path(bundle, "kubernetes").glob("*/kustomization.yaml"))]
    return [item for path in directories if path.name != "nodes" for item in load(kubectl(f"kustomize {path}"))]


def bundle_releases(bundle="build"):
    script = Path(bundle, "install/install.sh").read_text()
    pattern = r"helm upgrade --install (?P<name>\S+) (?P<chart>\S+) .*--version (?P<version>\S+) .*--namespace (?P<namespace>\S+)"
    return list({match["name"]: match.groupdict() for match in re.finditer(pattern, script)}.values())


def write_chart(name, version, objects=(), definitions=()):
    """Each release of the chart has a ConfigMap with its values."""
    directory = charts.DIRECTORY / name
    for part in ("templates", "crds"):
        (directory / part).mkdir(parents=True, exist_ok=True)

    (directory / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": name, "version": version}))
    (directory / "templates/values.yaml").write_text(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: '{{ .Release.Name }}-values'}\n"
        "data: {values: '{{ toJson .Values | sha256sum }}'}\n"
    )
    if objects:
        (directory / "templates/objects.yaml").write_text(yaml.safe_dump_all(objects))
    if definitions:
        (directory / "crds/crds.yaml").write_text(yaml.safe_dump_all(definitions))


def offer(bundle="build"):
    """Writes the charts that a bundle installs, and creates what it expects of existing operators."""
    definitions = control_plane.definitions(bundle_objects(bundle))
    installs_handler = False

    for release in bundle_releases(bundle):
        name = release["chart"].rpartition("/")[2]
        own = [item for item in definitions if item["spec"]["group"] == GROUPS.get(name)]
        definitions = [item for item in definitions if item not in own]

        installs_handler |= name == "gpu-operator"
        if name not in upstream_charts:
            write_chart(name, release["version"], [HANDLER] if name == "gpu-operator" else [], own)

    control_plane.create_definitions(definitions)
    if not installs_handler:
        api.apply(HANDLER)


def add_nodes(bundle="build"):
    """The bundle must add its own labels."""
    for host in planned_nodes(bundle):
        node = nodes.node_of(host, conditions=[{"type": "Ready", "status": "True"}])
        node["metadata"]["labels"] = {key: value for key, value in host["labels"].items() if "aic.local" not in key}
        create([node])


def start(bundle="build"):
    control_plane.start()
    charts.use("unused")
    replace_program("awk", shutil.which("original-awk"))

    add_nodes(bundle)
    offer(bundle)
    threading.Thread(target=nodes.run_pods, daemon=True).start()


def log(command, output):
    if os.environ.get("VERBOSE"):
        print("$", *command, "\n" + output, flush=True)


def attempt(*command):
    """Returns the exit code and both output streams."""
    result = subprocess.run(
        command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False
    )
    log(command, result.stdout)
    return result.returncode, result.stdout


def run(*command, code=0):
    """Returns both output streams."""
    actual, output = attempt(*command)
    assert actual == code, f"{command} ended with {actual}:\n{output[-5000:]}"
    return output


def confirm_after(action, *command):
    """Answers each question with yes, after calling `action` with the output since the previous question."""
    process = subprocess.Popen(
        command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    )
    output, answered = "", 0
    while character := process.stdout.read(1):
        output += character
        if output.endswith("[y/N]"):
            action(output[answered:])
            answered = len(output)
            print("y", file=process.stdin, flush=True)

    log(command, output)
    assert process.wait() == 0, f"{command} ended with {process.returncode}:\n{output[-5000:]}"
    assert answered, f"{command} asked no question:\n{output}"
    return output


def install(*options, code=0, bundle="build"):
    """No operator runs, so ready.sh could not succeed."""
    return run(f"{bundle}/install/install.sh", "--yes", "--no-wait", *options, code=code)


def uninstall():
    return run("build/install/install.sh", "--uninstall", "--yes")


def install_design(text):
    """Starts a cluster that has this design."""
    build_design(text)
    start()
    install()


def write_rollout(text):
    """Changes the design, and saves the script that `aic rollout` prints as rollout.sh."""
    shutil.rmtree("deployed", ignore_errors=True)
    shutil.copytree("build", "deployed")

    build_design(text)
    save_rollout(aic("rollout", "deployed", "build", "--script"))


def save_rollout(script):
    offer()

    # No operator runs, so ready.sh could not succeed.
    Path("rollout.sh").write_text(script.replace("sh install/ready.sh", "true"))


def run_rollout(code=0):
    return run("sh", "-c", "yes | sh rollout.sh --yes", code=code)


def roll_out(text, code=0):
    """Changes the design, and runs its rollout."""
    write_rollout(text)
    return run_rollout(code)


def key(item):
    metadata = item["metadata"]
    return "/".join(filter(None, [item["kind"].lower(), metadata.get("namespace"), metadata["name"]]))


def snapshot():
    """Returns each stored object by its key, without the fields that controllers write."""
    resources = set(kubectl("api-resources --verbs list,delete -o name").split())
    resources -= {"events", "events.events.k8s.io", "leases.coordination.k8s.io"}

    found = {}
    for item in control_plane.items(",".join(sorted(resources))):
        item.pop("status", None)
        item["metadata"].pop("resourceVersion")
        found[key(item)] = item
    return found


def assert_unchanged(before, keys=None):
    after = snapshot()
    changed = [name for name in keys or before | after if before.get(name) != after.get(name)]
    assert not changed, f"changed: {changed}"


def says(output, *phrases):
    for phrase in phrases:
        assert phrase in output, f"{phrase!r} is not in:\n{output}"


def deletions(output):
    """Returns the titles under the headings `Delete:` and `Remove:`."""
    lists = re.findall(r"(?:Delete|Remove):\n((?: +.*\n)+)", output)
    return {line.strip() for text in lists for line in text.splitlines()}


def planned_changes(output):
    """Returns the lines of a plan that name a creation, a change or a deletion."""
    assert "  unchanged " in output, output
    return "".join(re.findall(r"^  (?:create|change|delete) .*\n(?:    .*\n)*", output, re.MULTILINE))


def advised(output, pattern):
    """Returns the part of the printed advice that the pattern's group matches."""
    match = re.search(pattern, output, re.MULTILINE)
    assert match, f"{pattern!r} matches no advice in:\n{output}"
    return match[1]


def is_intact(item):
    """Whether the object exists, and nobody has requested its deletion."""
    stored = api.call("GET", api.url(item), codes=(200, 404))
    return stored["kind"] != "Status" and "deletionTimestamp" not in stored["metadata"]


def releases():
    return set(sh("helm", "list", "-Aq").split())


def revisions():
    return {item["name"]: int(item["revision"]) for item in json.loads(sh("helm", "list", "-A", "-o", "json"))}


def exists(kind, name, namespace="default"):
    return bool(kubectl(f"get {kind} {name} -n {namespace} --ignore-not-found"))


def become_tenant(namespace, rules):
    """Later commands run with only these rights. The client in `kit.api` stays an administrator."""
    rbac = "rbac.authorization.k8s.io"
    subjects = [{"kind": "User", "name": "tenant"}]
    api.apply(api.new(f"{rbac}/v1", "Role", "tenant", namespace, rules=rules))
    reference = {"apiGroup": rbac, "kind": "Role", "name": "tenant"}
    api.apply(api.new(f"{rbac}/v1", "RoleBinding", "tenant", namespace, subjects=subjects, roleRef=reference))

    path = Path(os.environ["KUBECONFIG"])
    config = yaml.safe_load(path.read_text())
    config["users"][0]["user"]["as"] = "tenant"
    path.write_text(yaml.safe_dump(config))
    assert sh("kubectl", "auth", "can-i", "list", "nodes", codes=(1,)).strip() == "no"


@contextlib.contextmanager
def as_administrator():
    """Suspends `become_tenant`."""
    path = Path(os.environ["KUBECONFIG"])
    of_tenant = path.read_text()
    config = yaml.safe_load(of_tenant)
    del config["users"][0]["user"]["as"]

    path.write_text(yaml.safe_dump(config))
    try:
        yield
    finally:
        path.write_text(of_tenant)
