"""A substitute for Ceph-CSI. Pools, keys and mount options come from the StorageClass and from Rook's objects."""

from typing import NamedTuple

import containers
import pods
import rook

from kit import api, control_plane

HOST = "infra-cpu-0"


class User(NamedTuple):
    name: str
    key: str


def read_spec(kind, name):
    return api.call("GET", api.path("csi.ceph.io/v1", kind, rook.NAMESPACE, name))["spec"]


class Volume:
    def __init__(self, name, storage_class):
        self.name = name
        self.parameters = storage_class["parameters"]
        self.checksums = {}

    def profile(self):
        return read_spec("ClientProfile", self.parameters["clusterID"])

    def monitors(self):
        return ",".join(read_spec("CephConnection", self.profile()["cephConnectionRef"]["name"])["monitors"])

    def user(self, step):
        prefix = f"csi.storage.k8s.io/{step}-secret"
        secret = pods.data("Secret", self.parameters[f"{prefix}-namespace"], self.parameters[f"{prefix}-name"])
        return User(secret["userID"], secret["userKey"])

    def as_provisioner(self, command):
        user = self.user("provisioner")
        options = ["--conf=/dev/null", "-m", self.monitors(), "--id", user.name, f"--key={user.key}"]
        return containers.run(HOST, [*command.split(), *options]).strip()

    def options(self, others):
        user = self.user("node-stage")
        return ",".join([f"name={user.name}", f"secret={user.key}", *others])


class Filesystem(Volume):
    kind = "filesystem"

    def create(self):
        subvolume = f"{self.parameters['fsName']} {self.name} --group_name csi"
        self.as_provisioner(f"ceph fs subvolume create {subvolume} --pool_layout {self.parameters['pool']}")
        self.path = self.as_provisioner(f"ceph fs subvolume getpath {subvolume}")

    def kernel_arguments(self):
        options = {"mds_namespace": self.parameters["fsName"]}
        options |= self.profile().get("cephFs", {}).get("kernelMountOptions", {})
        return [f"{self.monitors()}:{self.path}", self.options(map("=".join, options.items()))]


class Block(Volume):
    kind = "block"

    def create(self):
        options = f"--size 64M --image-feature {self.parameters['imageFeatures']}"
        if "dataPool" in self.parameters:
            options += f" --data-pool {self.parameters['dataPool']}"
        self.as_provisioner(f"rbd create {self.parameters['pool']}/{self.name} {options}")

    def kernel_arguments(self):
        defaults = rook.ceph("config get client rbd_default_map_options", "plain").split()
        return [f"{self.monitors()} {self.options(defaults)} {self.parameters['pool']} {self.name} -"]


DRIVERS = {"rook-ceph.cephfs.csi.ceph.com": Filesystem, "rook-ceph.rbd.csi.ceph.com": Block}


def provision():
    """Creates a volume for each claim, and binds the claim to a placeholder."""
    classes = {item["metadata"]["name"]: item for item in api.items("storage.k8s.io/v1", "StorageClass")}
    volumes = []
    for claim in api.items("v1", "PersistentVolumeClaim"):
        storage_class = classes[claim["spec"]["storageClassName"]]
        volume = DRIVERS[storage_class["provisioner"]](claim["metadata"]["name"], storage_class)
        volume.create()
        volumes.append(volume)

    control_plane.provision_volumes()
    return volumes
