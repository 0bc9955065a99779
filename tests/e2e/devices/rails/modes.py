"""Installs each RDMA mode with install.sh and the real Helm, and changes the mode with the printed rollout."""

import re

from rails import sriov_daemon
from rails.live_cluster import Cluster
from rails.project import BUILD, use_case

from kit import api, charts, control_plane, restarts
from kit.bundle import edit, objects, rollout_commands
from kit.namespaces import check
from kit.runner import aic

# The chart and the Network Operator must create the CRDs of these API groups.
REAL_GROUPS = re.compile(r"mellanox|sriovnetwork|nv-ipam|cni\.cncf")


def install(mode):
    use_case("mode-change")
    edit("rdma : sriov", f"rdma : {mode}")
    # This mode requires a server with declared PCI addresses.
    if mode == "host_device":
        edit("hgx_h100_8u", "dgx_h100")
    aic("lock")

    cluster = Cluster(has_traffic=True)
    installation = cluster.installation
    installation.join_hosts()

    charts.use(installation.operators.supplied, "network-operator")
    control_plane.create(installation.operators.feature_discovery_crds())
    others = [item for item in objects(BUILD / "kubernetes") if not REAL_GROUPS.search(item["apiVersion"])]
    control_plane.define_kinds(others)

    installation.run_command("sh install/install.sh --yes --no-wait")
    api.merge(api.new("nvidia.com/v1", "ClusterPolicy", "cluster-policy"), {"status": {"state": "ready"}})
    installation.run_until_solved(installation.differences)
    cluster.add_pods()
    return cluster


def install_twice(mode):
    installation = install(mode).installation
    with restarts.forbidden(installation.run_for):
        installation.run_command("sh install/install.sh --yes")
    installation.check_result()


def reboot(installation, host):
    """Replaces site.yml. The SR-IOV daemon's module options would override those of the bundle."""
    installation.run_command(f"sh install/operate.sh drain {host}")
    is_reset = sriov_daemon.is_reset(installation.agents[host].server)
    check(is_reset, f"{host} has no VFs and no module options of the SR-IOV daemon when it reboots")
    installation.run_command(f"sh install/operate.sh uncordon {host}")


def follow(cluster, commands):
    """Returns the hosts that have rebooted."""
    rebooted = []
    for command in commands:
        print(f"     {command}", flush=True)
        if playbook := re.search(r"site\.yml --skip-tags addons.* --limit ([\w,-]+)", command):
            for host in playbook[1].split(","):
                reboot(cluster.installation, host)
                rebooted.append(host)
        else:
            cluster.installation.run_command(command)
        cluster.remove_deleted_pods()
    return rebooted


def sriov_remains():
    kinds = "sriovnetworks,sriovnetworknodepolicies,sriovnetworkpoolconfigs,sriovoperatorconfigs,daemonsets,pods"
    names = control_plane.kubectl(f"get {kinds} -A -o name").split()
    return [f"{name} still exists" for name in names if "sriov" in name]


def change(old, new):
    cluster = install(old)
    installation = cluster.installation

    edit(f"rdma : {old}", f"rdma : {new}")
    commands = rollout_commands()
    check(not any("has no rule" in line for line in commands), "the rollout has a procedure for every change")
    installation.join_hosts()

    rebooted = follow(cluster, commands)
    check(sorted(rebooted) == sorted(installation.agents), f"each RDMA node gets its host settings once: {rebooted}")
    check(not cluster.sandboxes, "the pods of the old mode have stopped")

    if old == "sriov":
        installation.run_until_solved(sriov_remains, 60)
    installation.run_until_solved(installation.differences)
    installation.check_result()
    cluster.add_pods()

    plugins = {sandbox.calls[0][0]["type"] for sandbox in cluster.sandboxes}
    check(plugins == {"macvlan" if new == "shared" else "host-device"}, f"new pods use the CNI plugins {plugins}")
