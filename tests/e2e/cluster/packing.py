"""kube-scheduler places the replicas of a packed server, which must use two hosts if there is room."""

import time
from pathlib import Path

from server_orders import CLUSTER, hosts_of, install, remove, submit

from kit import api, control_plane
from kit.bundle import DESIGN, capacity, objects
from kit.runner import aic

HOSTS = [f"node-{index}" for index in range(4)]
IMAGE = "registry.example.com/server:1"
REPLICAS = {"pair": 2, "four": 4, "single": 1, "other": 2}
# The scheduler breaks ties at random.
ROUNDS = 3


def server(name: str, replicas: int) -> str:
    fields = f'image = "{IMAGE}", pool = gpus, gpus = 1, cpu = 8, memory = 64GiB, replicas = {replicas}'
    return f"workload {name} : inference {{ {fields}, port http {{ number = 8000 }} }}\n"


def start() -> dict[str, dict]:
    """A queue can take whole hosts, so the planner packs the servers. Returns their Deployments."""
    servers = "".join(server(*entry) for entry in REPLICAS.items())
    DESIGN.write_text(f"{CLUSTER}host node[{len(HOSTS)}] : hgx_h100_8u\nqueue everyone {{ gpus = 16 }}\n{servers}")
    aic("build")

    bundle = objects(Path("build/kubernetes"))
    control_plane.start()
    install(bundle, capacity()["addons"])

    deployments = {item["metadata"]["name"]: item for item in bundle if item["kind"] == "Deployment"}
    for name in REPLICAS:
        assert "podAffinity" in deployments[name]["spec"]["template"]["spec"]["affinity"], f"{name} is not packed"
    return deployments


def cache_image(host: str, size: int | None) -> None:
    images = size and [{"names": [IMAGE], "sizeBytes": size}]
    api.merge(api.new("v1", "Node", host), {"status": {"images": images}}, "/status")
    time.sleep(1)


def fill(hosts: list[str]) -> None:
    container = {"name": "main", "image": "unused", "resources": {"limits": {"nvidia.com/gpu": 8}}}
    for host in hosts:
        api.apply(api.new("v1", "Pod", f"job-{host}", "default", spec={"nodeName": host, "containers": [container]}))
    time.sleep(1)


def test() -> None:
    deployments, faults = start(), []

    def expect(situation: str, order: list[str], wanted: int | str) -> None:
        """Submits the servers in order. `wanted` is the number of hosts of the last one, or its pending pods."""
        submitted, found = [deployments[name] for name in order], []
        for _ in range(ROUNDS):
            for deployment in submitted:
                submit(deployment)
            hosts = hosts_of(submitted[-1])
            found.append(len(set(hosts)) if all(hosts) else f"{hosts.count(None)} pending")
            remove(submitted)

        print(f"  {order[-1]}, {situation}: {found}", flush=True)
        if found != [wanted] * ROUNDS:
            faults.append(f"{order[-1]}, {situation}: expected {wanted}, found {found}")

    for name in ("pair", "four"):
        expect("alone", [name], 2)
        expect("beside a server on one host", ["single", name], 2)
        expect("beside two servers", ["single", "other", name], 2)

    cache_image(HOSTS[0], 20 * 2**30)
    for name in ("pair", "four"):
        expect("if one node has the image", [name], 2)
        expect("if one node has the image and a server", ["single", name], 2)
    cache_image(HOSTS[0], None)

    fill(HOSTS[1:])
    expect("if the other hosts are full", ["pair"], 1)
    # Limit: the scheduler cannot prefer two hosts for more replicas, so their spread is a requirement.
    expect("if the other hosts are full", ["four"], "2 pending")
    assert not faults, "\n".join(faults)
