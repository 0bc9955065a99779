"""Runs NCCL's graph code, which is the program in AIC_NCCL, on a machine."""

import os
from dataclasses import dataclass

import mocks
from machine import Device, Machine

from kit.runner import sh

NO_RELAYS = "NCCL_PXN_DISABLE=1"
# By default, NCCL connects two GPUs of one host through their NICs if that is faster.
NO_SHORTCUTS = "NCCL_NET_DISABLE_INTRA=1"


@dataclass
class Rings:
    gigabytes_per_second: float | None = None
    search: str | None = None


class Nccl:
    def __init__(self, machine: Machine, topology_file: str = os.devnull):
        self.machine = machine
        self.devices = mocks.install(machine)
        self.topology_file = topology_file

    def run(self, hosts: int, *settings: str) -> list[str]:
        environment = ["env", "-i", f"NCCL_TOPO_FILE={self.topology_file}", *settings]
        return sh(*environment, os.environ["AIC_NCCL"], str(hosts), stdin=self.devices).splitlines()

    def paths(self) -> dict[str, list[str]]:
        """Three tables with one row per GPU."""
        rows = [line.split("|") for line in self.run(0, NO_RELAYS, NO_SHORTCUTS)]
        assert len(rows) == len(self.machine.gpus), rows

        def table(index: int, columns: list[Device]) -> list[str]:
            return [" ".join(row[index].split()[: len(columns)]) for row in rows]

        gpus, rails = self.machine.gpus, self.machine.rails
        return {"gpu_paths": table(0, gpus), "nic_paths": table(1, rails), "gdr": table(2, rails)}

    def rings(self, hosts: int, *settings: str) -> Rings:
        """Shortcuts split a host into groups. As in NCCL, the lowest channel count and speed apply to all."""
        groups = self.run(hosts, *settings)
        channels = min(int(group.split()[0]) for group in groups)
        speed = min(float(group.split()[1]) for group in groups)
        return Rings(round(channels * speed, 2), ", ".join(groups))

    def one_host(self) -> Rings:
        return self.rings(1, NO_SHORTCUTS) if len(self.machine.gpus) > 1 else Rings()

    def two_hosts(self, *settings: str) -> Rings:
        return self.rings(2, *settings) if self.machine.rails else Rings()
