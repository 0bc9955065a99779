"""Runs the DaemonSet pods that are scheduled on one server, and reports its resources as a kubelet does."""

import re
from pathlib import Path

import kubelet
from rails import sriov_daemon
from rails.programs import NO_LISTENERS, Program, arguments, config_files, environment, image_name

from kit import api
from kit.namespaces import inside, wait

# Maps images to their commands.
DEVICE_PLUGINS = {
    "sriov-network-device-plugin": ["sriovdp", "--logtostderr"],
    "k8s-rdma-shared-dev-plugin": ["python3", "/old_kernel.py", "k8s-rdma-shared-dp"],
}
CNI_IMAGES = {"multus-cni", "plugins", "nvidia-k8s-ipam"}


class Agents:
    def __init__(self, server):
        self.server, self.root = server, server.root
        self.images = set()
        self.ipam = None
        self.plugin_inputs = None
        # Maps a resource and a device ID to the plugin's answer to an allocation.
        self.devices = {}
        self.allocated = set()

        self.root.write("/old_kernel.py", Path(__file__).with_name("old_kernel.py").read_text())
        self.root.link("/nv-ipam", "/programs/nv-ipam")
        for directory in ("/opt/cni/bin", "/etc/cni/net.d/nv-ipam.d", "/var/lib/cni/nv-ipam"):
            self.root.path(directory).mkdir()

    def sync(self, all_pods):
        pods = [
            pod
            for pod in all_pods
            if pod["spec"]["nodeName"] == self.server.name
            and pod["metadata"]["ownerReferences"][0]["kind"] == "DaemonSet"
        ]
        self.images = set(map(image_name, pods))

        for pod in pods:
            if image_name(pod) == "sriov-network-operator-config-daemon":
                sriov_daemon.sync(self.server)
            elif image_name(pod) == "nvidia-k8s-ipam":
                self.sync_ipam(pod)
        self.sync_plugins([pod for pod in pods if image_name(pod) in DEVICE_PLUGINS])

    def sync_ipam(self, pod):
        if not self.ipam:
            self.ipam = Program(self.root, ["ipam-node", *arguments(pod), *NO_LISTENERS], environment(pod))
        self.ipam.assert_running()

    def sync_plugins(self, pods):
        """The plugins run again after a change of their configuration or of the VFs."""
        files = [config_files(pod) for pod in pods]
        inputs = (files, dict(self.server.vf_counts))
        if inputs == self.plugin_inputs or not all(files):
            return
        self.plugin_inputs = inputs

        previous, self.devices = self.devices, {}
        for pod, configuration in zip(pods, files):
            self.devices |= self.run_plugin(pod, configuration)

        amounts = dict.fromkeys(previous, 0) | self.resources()
        status = {"capacity": amounts, "allocatable": amounts}
        api.merge(api.new("v1", "Node", self.server.name), {"status": status}, "/status")

    def run_plugin(self, pod, files):
        for path, text in files.items():
            self.root.write(path, text)
        sockets = self.root.path("/var/lib/kubelet/device-plugins/kubelet.sock").parent

        # The image's entrypoint consumes the log options.
        options = [option for option in arguments(pod) if not option.startswith("--log-")]
        variables = environment(pod) | {"PCIDB_DISABLE_NETWORK_FETCH": "1"}
        with kubelet.serve(sockets, kubelet.allocate_each) as devices:
            with inside(self.server.name):
                plugin = Program(self.root, [*DEVICE_PLUGINS[image_name(pod)], *options], variables)
            wait(lambda: "All servers started" in plugin.output() or plugin.process.poll() is not None, 120)
            if plugin.process.poll() is not None:
                print(f"     {self.server.name}: the device plugin has exited: {plugin.output()[-300:]}")
            plugin.stop()
        return devices

    def resources(self):
        return {resource: len(devices) for resource, devices in self.devices.items() if devices}

    def allocate(self, resource):
        """Returns the ID of a free device, and the ports whose RDMA devices the plugin gives to the container."""
        device = next(device for device in self.devices[resource] if (resource, device) not in self.allocated)
        self.allocated.add((resource, device))

        numbers = re.findall(rb"/dev/infiniband/uverbs(\d+)", self.devices[resource][device])
        return device, {self.server.functions[int(number)].port for number in numbers}
