"""Stands in for all kubelets. It runs the pods of `containers.PROGRAMS`, and reports the other pods as ready."""

import threading
import time

import containers
import daemons
import pod_network

from kit import api
from kit.pods import bound_pods, synchronize_workers

# The function that replaces a pod's program, by image.
stand_ins = {}
# The images of simulated jobs that never finish.
endless = set()
workers = {}


class Worker(threading.Thread):
    """Runs one pod until it is deleted."""

    def __init__(self, pod):
        super().__init__(daemon=True)
        self.pod = pod
        self.deleted = threading.Event()
        self.restarts = 0

    def report(self, phase, is_ready=False):
        now = time.strftime("%FT%TZ", time.gmtime())
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}
        status = {"phase": phase, "podIP": self.pod["status"]["podIP"], "conditions": [ready]}

        state = {"running": {}} if phase == "Running" else {}
        common = {"imageID": "", "state": state, "ready": is_ready, "restartCount": self.restarts}
        specs = self.pod["spec"]["containers"]
        status["containerStatuses"] = [{"name": each["name"], "image": each["image"], **common} for each in specs]
        api.merge(self.pod, {"status": status}, "/status")

    def run(self):
        image = containers.image(self.pod["spec"]["containers"][0])
        if image not in containers.PROGRAMS:
            self.simulate(image)
            return

        self.pod["status"]["podIP"] = pod_network.add_namespace()
        self.report("Pending")
        while not self.deleted.is_set():
            if containers.update_volumes(self.pod) and self.initialize():
                if self.execute() and self.pod["spec"]["restartPolicy"] != "Always":
                    self.report("Succeeded")
                    return
                if not self.deleted.is_set():
                    self.restarts += 1
                    self.report("Running")
            self.deleted.wait(5)

    def simulate(self, image):
        self.pod["status"]["podIP"] = next(pod_network.LOCAL)
        if image in stand_ins:
            stand_ins[image](self.pod)

        is_service = self.pod["spec"]["restartPolicy"] == "Always" or image in endless
        self.report("Running" if is_service else "Succeeded", is_service)

    def launch(self, container):
        return containers.start(self.pod, container, daemons.log(self.pod["metadata"]["name"]))

    def initialize(self):
        return all(self.launch(container).wait() == 0 for container in self.pod["spec"].get("initContainers", []))

    def execute(self):
        """Waits until a container exits or the pod is deleted. Returns whether all containers have succeeded."""
        specs = self.pod["spec"]["containers"]
        processes = [self.launch(container) for container in specs]

        is_ready = False
        while not self.deleted.wait(10 if is_ready else 3) and all(each.poll() is None for each in processes):
            containers.update_volumes(self.pod)
            if not is_ready and all(containers.passes_probe(self.pod, container) for container in specs):
                is_ready = True
                self.report("Running", is_ready)

        for process in processes:
            process.kill()
            process.wait()
        return all(process.returncode == 0 for process in processes)


def synchronize():
    bound = bound_pods()
    pod_network.synchronize(bound.values())
    synchronize_workers(workers, bound, Worker)
