"""Calls the NFS CSI driver with the bundle's StorageClass, in place of its sidecars and the kubelet."""

from pathlib import Path

import bundle
import containers
import grpc
import lab

from kit.protobuf import field

DESIGN = """
storage nas : nfs { server = "10.10.0.5:/export", capacity = 10TB }
volume data { storage = nas, size = 1TB, access = read_write_many }
workload app : service {
  pool = services, image = "nginx:1.29.1", cpu = 1, memory = 1GiB, mount { volume = data, path = "/data" }
}
"""
SERVERS = Path("/var/tmp/servers")
EXPORT = SERVERS / "10.10.0.5/export"
VOLUMES = EXPORT / "aic-volumes"
# A VolumeCapability with `mount` and the access mode MULTI_NODE_MULTI_WRITER.
SHARED_MOUNT = bytes.fromhex("1200 1a020805")


def string_map(number, entries):
    return b"".join(field(number, field(1, key) + field(2, value)) for key, value in entries.items())


def call(method, request):
    with grpc.insecure_channel(f"unix://{SERVERS}/csi.sock", [("grpc.default_authority", "localhost")]) as channel:
        return channel.unary_unary(f"/csi.v1.{method}")(request, timeout=60, wait_for_ready=True)


def create_volume(name, parameters):
    """The provisioner sidecar adds the name of the PersistentVolume."""
    entries = string_map(4, parameters | {"csi.storage.k8s.io/pv/name": name})
    call("Controller/CreateVolume", field(1, name) + field(3, SHARED_MOUNT) + entries)


def start_driver():
    EXPORT.mkdir(parents=True)
    arguments = ["nfsplugin", "--endpoint=unix:///servers/csi.sock", "--nodeid=infra-cpu-0"]
    return containers.start("infra-cpu-0", arguments, {"/servers": SERVERS}, {}, Path("/var/tmp/nfs.log"))


def volume():
    bundle.build(DESIGN)
    lab.start("csi-driver-nfs")
    lab.run("sh install/install.sh --yes --no-wait")
    lab.install_again("--no-wait")

    classes = {item["metadata"]["name"]: item for item in bundle.storage("StorageClass")}
    storage_class = classes.pop("nas")
    lab.run(f"kubectl get csidriver {storage_class['provisioner']}")

    driver, parameters = start_driver(), storage_class["parameters"]
    root_mode = EXPORT.stat().st_mode

    # The volume of the bundle's helper PVC creates the directory of all other volumes.
    (helper,) = [
        claim for claim in bundle.storage("PersistentVolumeClaim") if claim["spec"]["storageClassName"] in classes
    ]
    create_volume("helper", classes[helper["spec"]["storageClassName"]]["parameters"])
    create_volume("data", parameters)
    assert (VOLUMES / "data").stat().st_mode & 0o777 == 0o777, "only root can write to the volume"

    context = string_map(8, parameters | {"subdir": "data"})
    call("Node/NodePublishVolume", field(1, "data") + field(4, "/pod") + field(5, SHARED_MOUNT) + context)
    Path(f"/proc/{driver.pid}/root/pod/file").write_text("written")
    assert (VOLUMES / "data/file").read_text() == "written"
    assert EXPORT.stat().st_mode == root_mode, "the driver changed the mode of the export"
