"""Small random designs across fabric kind, topology, NIC rate, planes, storage and growth."""

import random
from dataclasses import dataclass, replace

# Cards by port count, from slow to fast.
RAIL_CARDS = {
    1: ["connectx_5_vpi", "connectx_6", "connectx_7"],
    2: ["dual_100g", "connectx_6_dual", "dual_400g"],
}
LAN_CARDS = {
    1: ["single_25g", "connectx_5", "connectx_6"],
    2: ["connectx_6_lx", "connectx_6_dx", "connectx_6_dual"],
}
# Switches with few ports give small designs several leaves and tiers.
HARDWARE = """\
nic single_25g : connectx_6_lx { port[1] { rate = 25Gb/s, link_types = [ethernet], connectors = [sfp28] } }
nic dual_100g : connectx_6 { port[2] { rate = 100Gb/s, link_types = [infiniband, ethernet], connectors = [qsfp56] } }
nic dual_400g : connectx_7 { port[2] { rate = 400Gb/s, link_types = [infiniband, ethernet], connectors = [qsfp112] } }
switch small_infiniband : qm9700 {
  cage[8] { connector = osfp, links = 2, rate = 400Gb/s, breakout = [{ links = 4, rate = 200Gb/s }] }
}
switch small_ethernet : sn4700 {
  cage[16] {
    connector = qsfp_dd, rate = 400Gb/s
    breakout = [{ links = 2, rate = 200Gb/s }, { links = 4, rate = 100Gb/s }]
  }
}
system box : server_1u { cpu[2] : epyc_9354, memory = 512GiB, power = 1kW }
"""
SERVER = "10.10.0.5"


@dataclass(frozen=True)
class Group:
    """A rack of equal GPU hosts. The speeds are indices into the lists of cards."""

    hosts: int
    rail_speed: int
    lan_speed: int


@dataclass(frozen=True)
class Shape:
    layout: str
    groups: tuple
    cards: int
    rail_ports: int
    lan_ports: int
    server_speed: int
    servers_first: bool
    storage: str
    rdma: str = ""
    compute: str = ""
    lan: str = ""
    planes: int = 1
    is_bonded: bool = False
    is_balanced: bool = False
    storage_fields: str = ""


def rail_count(shape):
    """A bond, or a dual-port card with one port per plane, is one rail. Hardware balancing divides each port."""
    has_port_per_plane = shape.planes == 2 and not shape.is_balanced
    return shape.cards * (1 if shape.is_bonded or has_port_per_plane else shape.rail_ports)


def draw_tiers(choose, rails):
    unit = choose([2, 3, 4, 4, 6, 8])
    pod, taper = choose([2, 2, 4]), choose(["1:1", "1:1", "2:1"])
    topologies = [
        "leaf_spine",
        f"leaf_spine {{ leaves = {choose([2, 4, 4, 6])} }}",
        f"fat_tree {{ leaves = {choose([4, 6, 8])}, pod = {pod}, taper = {taper} }}",
    ]
    if rails:
        topologies += [f"rail_optimized {{ unit = {unit} }}"] * 2 + [
            f"rail_only {{ unit = {choose([unit, unit, 16])} }}",
            f"fat_tree {{ rails = true, unit = {unit}, pod = {max(pod, rails)}, taper = {taper} }}",
        ]

    return f"topology : {choose(topologies)}" + choose(["", ""] + [f", oversubscription = {n}:1" for n in (1, 2, 3, 4)])


def draw_leaves(choose):
    pair = "topology : leaf_only { leaves = 2 }"
    return choose(
        [
            "topology : leaf_only",
            pair,
            f"{pair}, inter_leaf = {choose([1, 2, 4])}",
            f"{pair}, inter_leaf = {choose([1, 2])}, oversubscription = {choose([1, 1, 2])}:1",
        ]
    )


def draw_uplink(choose, shape):
    links = choose([1, 2] if shape.storage == "outside" else [0, 0, 1, 2])
    return f", uplink {{ links = {links} }}" if links else ""


def draw_lan(choose, shape):
    topology = draw_leaves(choose) if choose([True, False]) else draw_tiers(choose, rails=0)
    leaf = choose(["sn2100", "sn3700", "sn3700", "sn3420", "small_ethernet"])
    redundancy = choose(["", "", "", ", redundancy = none"])
    return replace(shape, lan=f"leaf = {leaf}, {topology}{redundancy}{draw_uplink(choose, shape)}")


def draw_compute(choose, shape):
    is_roce = shape.layout == "roce"
    model = choose(
        ["small_ethernet", "small_ethernet", "sn3700"] if is_roce else ["small_infiniband", "qm9700", "qm8700"]
    )

    if is_roce and shape.rail_ports == 2 and choose([True, False, False]):
        fields = f"leaf = {model}, topology : leaf_only {{ leaves = 2 }}, redundancy = mlag, congestion {{}}"
        return replace(shape, compute=fields, rdma="shared", is_bonded=True)

    shape = replace(shape, planes=choose([1, 1, 2]))
    shape = replace(shape, is_balanced=is_roce and shape.planes == 2 and choose([True, False, False]))
    if choose([True, False, False, False]):
        topology = draw_leaves(choose)
    else:
        topology = f"spine = {model}, " + draw_tiers(choose, rail_count(shape))
        topology += f", core = {model}" * ("fat_tree" in topology)

    fields = f"leaf = {model}, {topology}, planes = {shape.planes}"
    fields += ", congestion {}" * is_roce + ", plane_balancing = hardware" * shape.is_balanced
    rdma = choose(["shared", "sriov { vfs = 1 }", "sriov { vfs = 1 }"])
    return replace(shape, compute=fields, rdma=rdma)


def draw_converged(choose, shape):
    is_mlag = choose([True, False])
    if is_mlag:
        topology = "topology : leaf_only { leaves = 2 }, redundancy = mlag"
    else:
        topology = choose([draw_leaves(choose), "topology : leaf_only { leaves = 2 }", "topology : leaf_spine"])

    leaf = choose(["sn3700", "sn4700", "sn5610"])
    fields = f"leaf = {leaf}, {topology}, congestion {{}}{draw_uplink(choose, shape)}"
    return replace(shape, compute=fields, rdma="shared", is_bonded=is_mlag)


def draw_storage(choose, shape):
    if shape.storage == "filesystem":
        return replace(shape, storage_fields=f"{shape.storage} part {{ replicas = {choose([2, 3])} }}")

    options = choose(["", f', options = ["nconnect={choose([2, 4, 16])}"]'])
    rate = choose([5, 50, 400, 400])
    declared = f", throughput {{ read = {rate}GB/s, write = {rate}GB/s }}"
    return replace(shape, storage_fields=options + choose(["", declared, declared, declared]))


def draw(choose):
    speeds = [0, 1, 2]
    first = Group(choose(range(2, 13)), choose(speeds), choose(speeds))
    second = Group(choose(range(1, 9)), choose(speeds), choose(speeds))
    shape = Shape(
        layout=choose(["infiniband", "infiniband", "roce", "roce", "converged", "ethernet"]),
        groups=choose([(first,), (first, second), (first, second)]),
        cards=choose([1, 2, 2, 4]),
        rail_ports=choose([1, 1, 2]),
        lan_ports=choose([1, 2, 2]),
        server_speed=choose(speeds),
        servers_first=choose([True, False]),
        storage=choose(["", "", "outside", "outside", "host", "filesystem"]),
    )
    shape = draw_storage(choose, shape)

    if shape.layout == "converged":
        return draw_converged(choose, shape)
    if shape.layout == "ethernet":
        return draw_lan(choose, shape)
    return draw_lan(choose, draw_compute(choose, shape))


def grow(choose, shape):
    last = shape.groups[-1]
    added = choose(range(1, 9))
    faster = Group(added, min(last.rail_speed + 1, 2), min(last.lan_speed + 1, 2))
    longer = replace(last, hosts=last.hosts + added)
    return replace(shape, groups=choose([(*shape.groups, faster), (*shape.groups[:-1], longer)]))


def hosts(shape):
    lan_cards = LAN_CARDS[shape.lan_ports]
    yield f"system server : box {{ nic lan : {lan_cards[shape.server_speed]}, disk data[4] : nvme_7680 }}"

    stores = {
        "host": f", host store : server {{ address = {{ lan = {SERVER} }} }}",
        "filesystem": ", host store[4] : server",
    }
    yield f"rack infra {{ host head : server{stores.get(shape.storage, '')} }}"
    yield "rack net[4] { height = 48U }"

    for index, group in enumerate(shape.groups):
        rails = f", nic rail[{shape.cards}] : {RAIL_CARDS[shape.rail_ports][group.rail_speed]}" * bool(shape.compute)
        yield f"system model{index} : box {{ gpu[4] : l40s, nic lan : {lan_cards[group.lan_speed]}{rails} }}"
        yield f"rack row{index} {{ host node[{group.hosts}] : model{index} }}"


def rail_networks(shape):
    if shape.layout == "infiniband" and shape.rdma == "shared":
        return

    planes = 1 if shape.is_balanced else shape.planes
    for plane in range(planes):
        fields = f'rail = index{f", plane = {plane}" * (planes > 1)}, cidr = "172.{16 + plane}.{{16 * index}}.0/20"'
        yield f"network plane{plane}[{rail_count(shape)}] {{ fabric = compute, {fields} }}"


def fabrics(shape, nodes):
    servers = ["infra.head"] + ["infra.store"] * (shape.storage in ("host", "filesystem"))
    lan_ports = [f"{path}.lan" for path in (servers + nodes if shape.servers_first else nodes + servers)]
    rail_ports = [f"{path}.rail" for path in nodes]
    is_converged = shape.layout == "converged"

    if shape.compute:
        kind = "infiniband" if shape.layout == "infiniband" else "roce"
        attach = ", ".join(rail_ports + lan_ports * is_converged)
        yield f"fabric compute : {kind} {{ attach = [{attach}], racks = net, {shape.compute} }}"
        yield from rail_networks(shape)
    if shape.lan:
        yield f"fabric lan : ethernet {{ attach = [{', '.join(lan_ports)}], racks = net, {shape.lan} }}"

    fabric = "compute, vlan = 10" if is_converged else "lan"
    yield f"network lan {{ fabric = {fabric}, cidr = 10.10.0.0/24, reserved = 10.10.0.1..=10.10.0.4 }}"


def training(shape):
    if shape.storage in ("outside", "host"):
        fields = shape.storage_fields + (", hosts = infra.store" if shape.storage == "host" else "")
        yield f'storage files : nfs {{ server = "{SERVER}:/export", capacity = 100TB{fields} }}'
        yield "volume data { storage = files, size = 1TB, access = read_write_many }"
    else:
        yield f"storage files : ceph {{ hosts = infra.store, disks = data, network = lan, {shape.storage_fields} }}"
        yield "volume data { storage = files.part, size = 1TB, access = read_write_many }"

    yield f"""workload train : training {{
  image = "nvcr.io/nvidia/pytorch:25.10-py3", command = ["torchrun", "train.py"]
  pool = gpus, nodes = {sum(group.hosts for group in shape.groups)}, cpu = 8, memory = 32GiB
  mount {{ volume = data, path = "/data" }}
}}"""


def text(shape):
    nodes = [f"row{index}.node" for index in range(len(shape.groups))]
    lines = [
        "use std",
        'cluster lab { kubernetes = "1.36", pods { network = lan }, observability { enabled = false } }',
        HARDWARE,
        *hosts(shape),
        *fabrics(shape, nodes),
        "control_plane { hosts = infra.head }",
        f"pool gpus {{ hosts = [{', '.join(nodes)}]{f', rdma : {shape.rdma}' * bool(shape.rdma)} }}",
        *(training(shape) if shape.storage else []),
    ]
    return "\n".join(lines) + "\n"


def stages(seed):
    """Returns a design, followed for some seeds by the same design with more hosts."""
    choose = random.Random(seed).choice
    shape = draw(choose)
    shapes = [shape, grow(choose, shape)] if choose([True, True, False, False, False]) else [shape]
    return [text(shape) for shape in shapes]
