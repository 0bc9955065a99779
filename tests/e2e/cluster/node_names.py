"""Runs kubernetes/nodes/apply.sh on nodes whose names have dots, or are not in the design."""

import shutil
from pathlib import Path

from kit import control_plane
from kit.bundle import DESIGN, edit
from kit.control_plane import create, items, new
from kit.runner import aic, replace_program, sh

GROUP = "example.com/group"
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
    nodes = [new("Node", name) for name in groups]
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


def test_dotted():
    start(DOTTED)
    join(dict.fromkeys(["head.example.com", "gpu-a.example.com", "gpu-b.example.com", "gpu-a"], "any"))

    nodes = apply()
    pools = labelled(nodes, "aic.local.node-restriction.kubernetes.io/pool")
    assert pools == {"head.example.com": "control-plane", "gpu-a.example.com": "gpus", "gpu-b.example.com": "gpus"}
    assert [name for name, node in nodes.items() if node["spec"].get("taints")] == ["head.example.com"]
    assert nodes["gpu-a"]["metadata"]["labels"] == {GROUP: "any"}
    assert apply() == nodes, "a second run changed a node"
