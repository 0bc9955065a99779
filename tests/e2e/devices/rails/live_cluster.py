"""A cluster with pods on its rails, and the checks that follow each change of its design."""

import os
import re

from rails import addresses, pods
from rails.fabric import Fabric, check_traffic
from rails.installation import Installation
from rails.project import BUILD

from kit import api, control_plane
from kit.runner import aic


class Cluster:
    """A cluster whose pods keep running while the design changes."""

    def __init__(self, has_traffic=False):
        # Most of a test's time is the start of Go programs, which is faster with fewer garbage collections.
        os.environ["GOGC"] = "400"
        control_plane.start()

        self.installation = Installation()
        self.fabric = Fabric() if has_traffic else None
        self.sandboxes = []

    @property
    def interfaces(self):
        return [interface for sandbox in self.sandboxes for interface in sandbox.interfaces]

    def deploy(self, **options):
        self.installation.install(**options)
        self.add_pods()

    def add_pods(self):
        """Starts one more pod per node, and checks all pods."""
        for name, agents in self.installation.agents.items():
            self.sandboxes.append(pods.Sandbox(agents, pods.create(self.installation.project.nodes[name])))
        addresses.check_pods(self.installation.project, self.interfaces)

        if self.fabric:
            self.fabric.connect(self.installation)
            check_traffic(self.interfaces)

    def change(self):
        blocks, names = addresses.blocks(), names_in_use()
        self.deploy()

        current = addresses.blocks()
        addresses.expect_none([key for key in blocks if current.get(key) != blocks[key]], "nodes keep their blocks")
        renamed = [node for node, used in names_in_use().items() if used != names.get(node, used)]
        addresses.expect_none(renamed, "new pods name the same attachments and resources as old pods")

    def follow_rollout(self):
        """Runs the printed commands. The lab joins the new hosts in place of Ansible."""
        commands = re.findall(r"(?m)^(?:sh|kubectl) .*", aic("rollout", BUILD))
        self.installation.prepare()

        for command in commands:
            print(f"     {command}", flush=True)
            self.installation.run_command(command)
            self.remove_deleted_pods()

        self.installation.run_until_solved(self.installation.differences)
        self.add_pods()

    def remove_deleted_pods(self):
        for sandbox in [sandbox for sandbox in self.sandboxes if sandbox.is_deleted()]:
            sandbox.detach_all()
            self.sandboxes.remove(sandbox)


def names_in_use():
    names = {}
    for pod in api.call("GET", api.path("v1", "Pod", "default"))["items"]:
        used = names.setdefault(pod["spec"]["nodeName"], set())
        used.add(pod["metadata"]["annotations"][pods.NETWORKS])
        used.update(pod["spec"]["containers"][0]["resources"]["limits"])
    return names
