"""The GPUs and RDMA ports of the lab's servers. tests/data/dra/README.md gives the sources."""

from typing import NamedTuple


class Model(NamedTuple):
    product: str
    architecture: str
    capability: str
    memory: str


class Gpu(NamedTuple):
    address: str
    root: str


class Port(NamedTuple):
    """The label identifies the port in the cable list."""

    label: str
    address: str
    root: str
    numa_node: int
    is_rail: bool = False


class Server(NamedTuple):
    model: Model
    gpus: list[Gpu]
    ports: list[Port]


H100 = Model("NVIDIA H100 80GB HBM3", "Hopper", "9.0.0", "81559Mi")
GB200 = Model("NVIDIA GB200", "Blackwell", "10.0.0", "189471Mi")
L40S = Model("NVIDIA L40S", "Ada Lovelace", "8.9.0", "46068Mi")
L4 = Model("NVIDIA L4", "Ada Lovelace", "8.9.0", "23034Mi")


def dual_port_card(name, slot, root, numa_node):
    return [Port(f"{name}/{function}", f"{slot}.{function}", root, numa_node) for function in (0, 1)]


def dgx_h100():
    gpu_buses = [0x1B, 0x43, 0x52, 0x61, 0x9D, 0xC3, 0xD1, 0xDF]
    rail_buses = [0x18, 0x40, 0x4F, 0x5E, 0x9A, 0xC0, 0xCE, 0xDC]
    cages = ["OSFP4P2", "OSFP3P2", "OSFP3P1", "OSFP4P1", "OSFP1P2", "OSFP2P2", "OSFP2P1", "OSFP1P1"]

    gpus, ports = [], []
    for index, bus in enumerate(rail_buses):
        root = f"pci0000:{bus - 3:02x}"
        gpus.append(Gpu(f"0000:{gpu_buses[index]:02x}:00.0", root))
        ports.append(Port(cages[index], f"0000:{bus:02x}:00.0", root, index // 4, is_rail=True))

    ports += dual_port_card("storage0", "0000:29:00", "pci0000:26", 0)
    ports += dual_port_card("storage1", "0000:aa:00", "pci0000:a7", 1)
    return Server(H100, gpus, ports)


def gb200_tray():
    gpus = [Gpu(f"{domain}:06:00.0", f"pci{domain}:00") for domain in ("0008", "0009", "0018", "0019")]
    ports = [
        Port(f"rail{index}", f"{domain}:03:00.0", f"pci{domain}:00", index // 2, is_rail=True)
        for index, domain in enumerate(["0000", "0002", "0010", "0012"])
    ]

    ports += dual_port_card("storage0", "0007:01:00", "pci0007:00", 0)
    ports += dual_port_card("storage1", "0017:01:00", "pci0017:00", 1)
    return Server(GB200, gpus, ports)


def pcie_server(model):
    gpus = [Gpu(f"0000:{bus + 1:02x}:00.0", f"pci0000:{bus:02x}") for bus in (0x20, 0x40, 0xA0, 0xC0)]
    return Server(model, gpus, dual_port_card("data", "0000:61:00", "pci0000:60", 0))


SYSTEMS = {
    "dgx_h100": dgx_h100(),
    "gb200_tray": gb200_tray(),
    "l40s_2u": pcie_server(L40S),
    "server_4u_4x_l40s": pcie_server(L40S),
    "l40s_2u_4x_l4": pcie_server(L4),
}
