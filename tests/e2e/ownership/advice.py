"""The plan stops, the user follows the printed advice, and the installation then finishes."""

import json
import os
import signal
import subprocess

import designs
import lab
import releases
from collisions import settle
from lab import advised, assert_unchanged, exists, install, says

from kit.bundle import build_design
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import sh

OVERWRITE = r"overwrite it with (--adopt \S+)\.$"

# Helm waits for this Deployment until a node has the label.
WAITING = """apiVersion: apps/v1
kind: Deployment
metadata: {name: server}
spec:
  selector: {matchLabels: {app: server}}
  template:
    metadata: {labels: {app: server}}
    spec:
      nodeSelector: {example.com/ready: 'true'}
      containers: [{name: main, image: example.com/server:1}]
"""


def assert_stops(*phrases):
    before = settle()
    output = install(code=1)
    assert_unchanged(before)

    says(output, "Nothing was changed", *phrases)
    return output


# Hotfixes


def with_image(tag):
    return designs.design(designs.SERVICE.replace("api:1", f"api:{tag}"), settings="extras = []")


def image():
    return json.loads(kubectl("get deployment api -n shop -o json"))["spec"]["template"]["spec"]["containers"][0][
        "image"
    ]


def install_with_hotfix():
    lab.install_design(with_image(1))
    kubectl("set image deployment/api -n shop *=example.com/api:hotfix")
    return assert_stops("Somebody else has changed Deployment shop/api")


def test_hotfix_in_design(deploy):
    """The field manager of the hotfix must not stop the release after the next."""
    says(install_with_hotfix(), "same change in the design")

    for tag in ("hotfix", 2, 3):
        deploy(with_image(tag))
        assert image() == f"example.com/api:{tag}"

    # A new hotfix stops the plan again.
    kubectl("set image deployment/api -n shop *=example.com/api:second")
    assert_stops("Somebody else has changed Deployment shop/api")


def test_scaled_in_design():
    """`kubectl scale` has another field manager than `kubectl set image`."""

    def with_replicas(count):
        return with_image(1).replace("cpu  ", f"replicas = {count}\n  cpu  ")

    lab.install_design(with_replicas(2))
    kubectl("scale deployment api -n shop --replicas=3")
    assert_stops("Somebody else has changed Deployment shop/api", "same change in the design")

    for count in (3, 4):
        build_and_install(with_replicas(count))
    assert kubectl("get deployment api -n shop -o jsonpath={.spec.replicas}") == "4"


def test_hotfix_in_chart():
    """Helm 4 refuses to change a field of another manager. The template omits the namespace."""

    def hotfix(color):
        kubectl(f'patch configmap settings -n notes -p {{"data":{{"color":"{color}"}}}}')

    changed = "Somebody else has changed ConfigMap notes/settings"
    releases.write_notes()
    lab.install_design(releases.design("red"))

    hotfix("hot")
    build_design(releases.design("blue"))
    output = assert_stops(changed, "make the same change in the values and skip this check")

    build_design(releases.design("hot"))
    install(*advised(output, r"(--skip charts)\b").split())
    assert releases.settings() == {"color": "hot"}

    build_and_install(releases.design("green"))
    assert releases.settings() == {"color": "green"}

    # A new hotfix stops the next upgrade again.
    hotfix("second")
    build_design(releases.design("blue"))
    assert_stops(changed)


def build_and_install(text):
    build_design(text)
    install()


def test_hotfix_overwritten():
    option = advised(install_with_hotfix(), OVERWRITE).split()

    install(*option)
    assert image() == "example.com/api:1"

    # The overwritten Deployment is still ours, so a later release and an uninstallation include it.
    build_and_install(with_image(2))
    lab.uninstall()
    assert not exists("deployment", "api", "shop")


def test_hotfix_in_rollout():
    install_with_hotfix()
    option = advised(lab.roll_out(with_image(2), code=1), OVERWRITE).split()
    assert image() == "example.com/api:hotfix"

    lab.run("sh", "rollout.sh", "--yes", *option)
    assert image() == "example.com/api:2"


# Pending releases


def status():
    found = json.loads(sh("helm", "list", "-n", "notes", "--pending", "--deployed", "--failed", "-o", "json"))
    return found[0]["status"] if found else None


def interrupt_helm(signal_number):
    """Signals install.sh and its programs while Helm waits, and then lets the pod start."""
    releases.write_notes(server=WAITING)
    build_design()

    command = ["build/install/install.sh", "--yes", "--no-wait"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0) as process:
        is_waiting = wait(lambda: exists("deployment", "server", "notes"), 180)
        os.killpg(process.pid, signal_number)

    assert is_waiting
    kubectl("label nodes --all example.com/ready=true")


def test_pending(operation):
    releases.write_notes()
    build_design(releases.design())
    lab.start()
    if operation == "upgrade":
        install()

    interrupt_helm(signal.SIGKILL)
    assert status() == f"pending-{operation}"

    output = assert_stops("notes/notes")
    lab.run("sh", "-c", advised(output, r"first run: (helm .*)"))

    install()
    assert status() == "deployed"
    assert exists("deployment", "server", "notes") and exists("deployment", "api", "shop")


def test_failed_release():
    """A failed release has the same chart and values as the next attempt, and must not count as unchanged."""
    releases.write_notes()
    lab.install_design(releases.design())

    interrupt_helm(signal.SIGINT)
    assert wait(lambda: status() == "failed"), status()

    install()
    assert status() == "deployed"


# Name collisions


def test_name_collision():
    """Two teams have a pool with the same name, and both generate priority classes."""

    def team(name):
        body = designs.SERVICE.replace("shop", f"team-{name}").replace("cpu  ", "gpus = 1\n cpu  ")
        return designs.design(body, name=f"team_{name}", team=name, settings="extras = [priorities]")

    build_design(team("a"), "first")
    lab.start("first")
    install(bundle="first")
    build_design(team("b"))
    lab.add_nodes()
    first = settle()

    output = assert_stops("RuntimeClass nvidia-gpus", "PriorityClass aic-service")
    pool = advised(output, r"RuntimeClass nvidia-gpus .*\n +Rename `pool (\w+)`")
    field = advised(output, r"PriorityClass aic-service .*\n +Name the cluster's classes in `(\w+)`")

    names = f'[priorities]\n  names {{ {field} = {{ service = "aic-service" }} }}'
    build_design(team("b").replace(f"pool {pool}", "pool cards").replace("[priorities]", names))
    install()
    assert exists("deployment", "api", "team-b")
    assert_unchanged(first, [lab.key(item) for item in lab.bundle_objects("first")])
