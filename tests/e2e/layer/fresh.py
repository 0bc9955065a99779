"""Applies a bundle to a new cluster, in namespaces of its own, and reports the result.

The test's /var/tmp is private, so the bundle arrives on standard input and the result leaves on standard output.
"""

import json
import os
import subprocess
import sys

import first_page
import site_cluster
import snapshot
import used_site

from kit.control_plane import kubectl
from kit.runner import main

GPU_NODES = ["gpu-0", "gpu-1"]
CPU_NODES = ["cpu-0", "cpu-1"]


def apply_beside_site() -> None:
    """The site has a label, a taint and a pod on nodes of the design. It also uses the bundle's Kueue."""
    site_cluster.start(GPU_NODES, CPU_NODES)
    kubectl(f"label nodes {GPU_NODES[0]} {CPU_NODES[0]} example.com/room=b12")
    kubectl(f"taint nodes {GPU_NODES[0]} {CPU_NODES[0]} example.com/old=true:PreferNoSchedule")
    used_site.add_other_team(CPU_NODES[0])
    used_site.add_namespace("tools", "baseline")

    first_page.run("sh apply.sh")
    used_site.add_own_queue()


def report() -> None:
    subprocess.run(["tar", "-x"], check=True)
    apply_beside_site()
    print(json.dumps(snapshot.settings()))


def settings() -> snapshot.Snapshot:
    """The result of the bundle in `build`."""
    bundle = subprocess.run(["tar", "-c", "build"], stdout=subprocess.PIPE, check=True).stdout
    # The new test wraps Helm by itself.
    programs = f"{os.path.dirname(os.environ['REAL_HELM'])}:{os.environ['PATH']}"
    command = [sys.executable, "-B", __file__, "--one", "report"]
    result = subprocess.run(
        command, input=bundle, stdout=subprocess.PIPE, env=os.environ | {"PATH": programs}, check=True
    )
    return json.loads(result.stdout.splitlines()[-1])


if __name__ == "__main__":
    main({"report": report})
