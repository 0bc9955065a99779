"""Runs kubernetes/nodes/apply.sh on nodes whose names have dots, or are not in the design."""

import re
import shutil
import threading
import time
from pathlib import Path

from kit import control_plane
from kit.bundle import DESIGN, edit
from kit.control_plane import create, items, kubectl, new
from kit.runner import aic, replace_program, sh

GROUP = "example.com/group"
MIG = "nvidia.com/mig.config"
SHARING = "nvidia.com/device-plugin.config"

RENTED = """use std
cluster rented { kubernetes = "1.34", existing = [kubernetes], observability { enabled = false } }
host cpu[1] : server_1u
host shared[2] : workstation { gpu = t4, gpus = 1 }
host named : workstation { gpu = t4, gpus = 1, hostname = "named.example.com" }
host whole[1] : workstation { gpu = t4, gpus = 1 }
pool services { hosts = cpu, selector = { "example.com/group" = "cpu" } }
pool shared {
  hosts    = [shared, named]
  selector = { "example.com/group" = "shared" }
  labels   = { "example.com/team" = "vision" }
  gpu      { sharing : time_slicing { replicas = 4 } }
}
pool whole { hosts = whole, selector = { "example.com/group" = "whole" }, labels = { "example.com/tier" = "true" } }
"""

DOTTED = """use std
cluster lab { kubernetes = "1.36" }
host head : server_1u { hostname = "head.example.com" }
host first : workstation { gpu = t4, gpus = 1, hostname = "gpu-a.example.com" }
host second : workstation { gpu = t4, gpus = 1, hostname = "gpu-b.example.com" }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = [first, second] }
"""


def start(design):
    DESIGN.write_text(design)
    control_plane.start()
    replace_program("awk", shutil.which("original-awk"))


def join(groups):
    """Registers nodes with only the label that their provider sets."""
    status = {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": {"bootID": "first"}}
    nodes = [new("Node", name, status=status) for name in groups]
    for node in nodes:
        node["metadata"]["labels"] = {GROUP: groups[node["metadata"]["name"]]}
    create(nodes)


def apply():
    aic("build")
    sh("shellcheck", *Path("build/kubernetes/nodes").glob("*.sh"))
    sh("build/kubernetes/nodes/apply.sh")
    return {node["metadata"]["name"]: node for node in items("nodes")}


def labelled(nodes, key):
    labels = {name: node["metadata"]["labels"] for name, node in nodes.items()}
    return {name: own[key] for name, own in labels.items() if key in own}


def test_selected():
    start(RENTED)
    # `shared-0` is a derived name of the other pool, and YAML would read `1234` as a number.
    groups = {"cl1-x": "shared", "1234": "shared", "named.example.com": "shared", "shared-0": "whole", "other": "cpu"}
    join(groups)

    nodes = apply()
    assert set(nodes) == set(groups), "the script created a node"
    sharing = {name for name, config in labelled(nodes, SHARING).items() if config == "shared"}
    assert sharing == {"cl1-x", "1234", "named.example.com"}
    assert labelled(nodes, "example.com/tier") == {"shared-0": "true"}
    assert apply() == nodes, "a second run changed a node"

    join({"cl1-new": "shared"})
    edit('"example.com/team" = "vision"', '"example.com/owner" = "speech"')
    nodes = apply()
    assert not labelled(nodes, "example.com/team")
    assert set(labelled(nodes, "example.com/owner")) == {"cl1-x", "1234", "named.example.com", "cl1-new"}


def roll_out(old, new):
    """Changes the design, and runs the printed commands that change nodes."""
    shutil.copy(DESIGN, "old.aic")
    edit(old, new)
    aic("build")

    for line in aic("rollout", "old.aic", "cluster.aic", codes=(0, 1)).splitlines():
        if line.startswith(("kubectl label ", "(nodes=", "sh kubernetes/nodes/")):
            sh("sh", "-ec", line, cwd="build")
        elif line.startswith("sh install/install.sh "):
            # The script's other steps need the Helm repositories.
            (step,) = re.findall(r"\.\./kubernetes/nodes/apply\.sh.*", Path("build/install/install.sh").read_text())
            sh("sh", "-ec", step, cwd="build/install")
    return {node["metadata"]["name"]: node for node in items("nodes")}


def test_unlabelled():
    start(RENTED)
    join({"first": "shared", "second": "next", "third": "whole"})
    assert labelled(apply(), SHARING) == {"first": "shared"}

    nodes = roll_out(f'"{GROUP}" = "shared"', f'"{GROUP}" = "next"')
    assert labelled(nodes, SHARING) == {"second": "shared"}

    nodes = roll_out(', labels = { "example.com/tier" = "true" }', "")
    assert nodes["third"]["metadata"]["labels"] == {GROUP: "whole"}


def test_unequal():
    start(
        RENTED.replace(
            "host shared[2] : workstation {", 'host shared[2] : workstation { labels = { slot = "s{index}" },'
        )
    )
    join({"shared-1": "shared", "provided": "shared"})

    nodes = apply()
    assert labelled(nodes, SHARING).keys() == {"shared-1", "provided"}
    assert labelled(nodes, "slot") == {"shared-1": "s1"}


def manage_mig(cordoned):
    """Stands for the MIG manager, and records whether each node was cordoned when it had work."""
    while True:
        for node in items("nodes"):
            name, labels = node["metadata"]["name"], node["metadata"]["labels"]
            if MIG in labels and f"{MIG}.state" not in labels:
                cordoned[name] = node["spec"].get("unschedulable", False)
                kubectl(f"label node {name} {MIG}.state=success")
        time.sleep(0.5)


def test_mig():
    start(RENTED.replace("host whole[1] : workstation { gpu = t4", "host whole[2] : workstation { gpu = h100_pcie"))
    join({"first": "whole", "second": "whole", "other": "shared"})
    apply()

    cordoned = {}
    threading.Thread(target=manage_mig, args=(cordoned,), daemon=True).start()
    nodes = roll_out("hosts = whole,", 'hosts = whole, gpu { mig { layout = ["3g.40gb", "3g.40gb"] } },')

    assert cordoned == {"first": True, "second": True}
    assert labelled(nodes, MIG).keys() == {"first", "second"}
    assert not any(node["spec"].get("unschedulable") for node in nodes.values())


def test_dotted():
    start(DOTTED)
    join(dict.fromkeys(["head.example.com", "gpu-a.example.com", "gpu-b.example.com", "gpu-a"], "any"))

    nodes = apply()
    pools = labelled(nodes, "aic.local.node-restriction.kubernetes.io/pool")
    assert pools == {"head.example.com": "control-plane", "gpu-a.example.com": "gpus", "gpu-b.example.com": "gpus"}
    assert [name for name, node in nodes.items() if node["spec"].get("taints")] == ["head.example.com"]
    assert nodes["gpu-a"]["metadata"]["labels"] == {GROUP: "any"}
    assert apply() == nodes, "a second run changed a node"
