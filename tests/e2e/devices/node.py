"""A Node object with a root directory, in which the containers of the operator's DaemonSets run as processes."""

import hardware
from gpu_operator import NAMESPACE
from root import ProgramError, Root

from kit import api
from kit.kubernetes import tolerates
from kit.namespaces import wait

NFD_LABELS = {
    "feature.node.kubernetes.io/pci-10de.present": "true",
    "feature.node.kubernetes.io/kernel-version.full": "6.8.0-generic",
    "feature.node.kubernetes.io/system-os_release.ID": "ubuntu",
    "feature.node.kubernetes.io/system-os_release.VERSION_ID": "24.04",
}
NODE_INFO = {"containerRuntimeVersion": "containerd://2.1.0"}


class Node:
    def __init__(self, bundle, host, gpus):
        self.bundle = bundle
        self.name = host["name"]
        self.taints = [taint for taint in host["taints"] if taint["effect"] != "PreferNoSchedule"]

        self.root = Root()
        hardware.install(self.root, gpus)

        status = {"nodeInfo": NODE_INFO}
        self.object = api.new("v1", "Node", self.name, spec={"taints": self.taints}, status=status)
        self.object["metadata"]["labels"] = bundle.labels(host) | NFD_LABELS
        api.call("POST", "/api/v1/nodes", self.object)

    def delete(self):
        api.delete(self.object)

    def labels(self):
        return api.call("GET", api.url(self.object))["metadata"]["labels"]

    def add_labels(self, labels):
        api.merge(self.object, {"metadata": {"labels": labels}})

    def await_label(self, key):
        assert wait(lambda: key in self.labels()), f"the operator did not set {key} on {self.name}"

    def runs(self, pod):
        """Whether the pod's DaemonSet exists, selects this node and tolerates its taints."""
        if not pod or not pod["nodeSelector"].items() <= self.labels().items():
            return False
        return tolerates(pod.get("tolerations", []), self.taints)

    def prepare(self, pod):
        """Mounts the volumes and selects the plugin configuration. Returns the main container's environment."""
        main, *sidecars = pod["containers"]
        for container in sidecars:
            if container["name"] == "config-manager":
                self.mount_volumes(pod, container)
                self.select_config(container)

        self.mount_volumes(pod, main)
        return self.environment(main)

    def select_config(self, sidecar):
        """Runs the sidecar until it has applied the label. The init container exits before it has read the Node."""
        environment = self.environment(sidecar) | {"SEND_SIGNAL": "false"}
        key = environment["NODE_LABEL"]
        detected = f"Label change detected: {key}={self.labels().get(key, '')}\n"

        output = ""
        with self.root.start(sidecar["command"], environment) as process:
            for line in process.stdout:
                if detected in output and "Waiting for change" in line:
                    process.terminate()
                    return
                output += line

        raise ProgramError("config-manager", output)

    def environment(self, container):
        fields = {"spec.nodeName": self.name, "metadata.name": container["name"], "metadata.namespace": NAMESPACE}
        variables = {"LD_LIBRARY_PATH": hardware.LIBRARIES}

        for entry in container["env"]:
            source = entry.get("valueFrom")
            variables[entry["name"]] = fields[source["fieldRef"]["fieldPath"]] if source else entry.get("value", "")

        if container.get("args") == ["/bin/entrypoint.sh"]:
            variables |= hardware.DRIVER_READY
        return variables

    def mount_volumes(self, pod, container):
        volumes = {volume["name"]: volume for volume in pod["volumes"]}
        for mount in container["volumeMounts"]:
            self.mount(volumes[mount["name"]], mount["mountPath"])

    def mount(self, volume, path):
        """All containers share the root, so a hostPath volume is a link."""
        if "configMap" in volume:
            config_map = self.bundle.config_maps.get(volume["configMap"]["name"], {})
            for name, text in config_map.get("data", {}).items():
                self.root.write(f"{path}/{name}", text)
            return

        source = volume.get("hostPath", {}).get("path", path)
        if volume["name"] == "driver-install-dir":
            source = hardware.DRIVER

        self.root.path(source).mkdir(exist_ok=True)
        if not self.root.path(path).exists():
            self.root.link(path, source)
