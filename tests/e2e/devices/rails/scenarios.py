"""The tests `rails-*` for the examples, the designs in `cases`, and changes to a running cluster."""

import re
import shutil
from functools import partial

from rails import modes, record
from rails.fabric import ExistingFabric, check_traffic_between_rails
from rails.live_cluster import Cluster
from rails.project import BUILD, CASES, extend, use_case

from kit.bundle import edit, installable_examples
from kit.namespaces import check, failures
from kit.runner import EXAMPLES, aic, sh

MODES = ["sriov", "shared", "host_device"]
SECOND_FABRIC = """
rack more[2] { power = 40kW, host node : dgx_h100 }
fabric second : roce { attach = more.node.rail, leaf = sn5610, mtu = 9000, congestion {} }
network other[8] { fabric = second, rail = index, cidr = "172.18.{index}.0/24" }
pool extra { hosts = more.node, rdma : sriov { fabric = second } }
"""
DECLARED_SERVER = 'system up : hgx_h100_8u { nic rail[8] : connectx_7 { address = ["0000:{index + 1}a:00.0"] } }\n'


def uses_network_operator(name):
    text = "".join(path.read_text() for path in (EXAMPLES / name).glob("*.aic"))
    distributions = set(re.findall(r"distribution *= *(\w+)", text))
    return re.search(rf"rdma *: *({'|'.join(MODES)})", text) and distributions <= {"kubeadm", "k3s", "rke2"}


def example(name):
    shutil.copytree(EXAMPLES / name, ".", dirs_exist_ok=True, ignore=shutil.ignore_patterns("build"))
    cluster = Cluster()
    cluster.deploy()
    record.compare(EXAMPLES / name / "cluster.aic", cluster.installation)


def case(name, has_traffic=False):
    use_case(name)
    cluster = Cluster(has_traffic)
    cluster.deploy()
    record.compare(CASES / f"{name}.aic", cluster.installation)
    return cluster.interfaces


def supernet():
    check_traffic_between_rails(case("supernet", has_traffic=True))


def router(mode):
    use_case("router")
    edit("rdma : sriov", f"rdma : {mode}")
    cluster = Cluster()
    cluster.fabric = ExistingFabric()
    cluster.deploy()
    check_traffic_between_rails(cluster.interfaces)


def network_mtu():
    mtus = {endpoint.mtu for endpoint, _ in case("network-mtu", has_traffic=True)}
    check(mtus == {4200}, f"the pods have the network's MTU: {mtus}")


def ipv6():
    case("ipv6")
    workloads = sh("kubectl", "kustomize", BUILD / "kubernetes/workloads")
    families = set(re.findall(r"name: NCCL_IB_ADDR_FAMILY\s+value: (\w+)", workloads))
    check(families == {"AF_INET6"}, f"NCCL uses IPv6: {families}")


def two_servers(mode, is_reversed):
    use_case("two-servers")
    edit("rdma : sriov", f"rdma : {mode}")
    if is_reversed:
        edit("dgx_h100", "FIRST")
        edit("hgx_h100_8u", "dgx_h100")
        edit("FIRST", "hgx_h100_8u")

    # This mode requires the PCI addresses of all servers.
    if mode == "host_device":
        edit("hgx_h100_8u", "up")
        extend(DECLARED_SERVER)
    Cluster().deploy()


def growth():
    use_case("grow")
    aic("lock")
    cluster = Cluster(has_traffic=True)
    cluster.deploy()

    print("Two more hosts:")
    edit("gpu[2]", "gpu[4]")
    cluster.change()
    # If a block has moved, its first address can still be free.
    cluster.add_pods()

    print("A second fabric:")
    extend(SECOND_FABRIC)
    cluster.change()


def released_lock():
    """`cases/released` has the lock file and the address pools that release 0.5.0 generates for the design."""
    use_case("grow")
    shutil.copy(CASES / "released/cluster.lock", ".")
    aic("lock", "--defaults")
    cluster = Cluster(has_traffic=True)
    cluster.deploy(pools=CASES / "released")

    print("The current address pools:")
    cluster.change()

    edit("gpu[2]", "gpu[4]")
    diagnostics = aic("check", "--format", "json", codes=(0, 1))
    check("AIC0603" in diagnostics, "two more hosts are diagnosed, because the locked blocks fill the subnets")

    print("The rollout of smaller blocks:")
    aic("replan", "rail")
    cluster.follow_rollout()
    check(len(cluster.sandboxes) == 4, "the old pods have stopped, and each of the four nodes has a new pod")


def run(scenario):
    scenario()
    assert not failures, f"{len(failures)} checks failed"


SCENARIOS = {
    **{f"example-{name}": partial(example, name) for name in installable_examples() if uses_network_operator(name)},
    **{f"case-{name}": partial(case, name) for name in ("pci-short", "pci-upper", "long-pool-name")},
    **{f"case-{name}": partial(case, name, has_traffic=True) for name in ("gateway", "host-on-rail", "plane-names")},
    "case-supernet": supernet,
    "case-network-mtu": network_mtu,
    "case-ipv6": ipv6,
    **{f"router-{mode}": partial(router, mode) for mode in ("sriov", "shared")},
    **{f"mixed-{mode}": partial(two_servers, mode, is_reversed=False) for mode in MODES},
    **{f"mixed-{mode}-reversed": partial(two_servers, mode, is_reversed=True) for mode in MODES},
    **{f"reinstall-{mode}": partial(modes.install_twice, mode) for mode in MODES},
    "mode-change": partial(modes.change, "sriov", "shared"),
    "mode-change-reversed": partial(modes.change, "shared", "sriov"),
    "growth": growth,
    "released-lock": released_lock,
}
TESTS = {f"rails-{name}": partial(run, scenario) for name, scenario in SCENARIOS.items()}
