#!/usr/bin/python3
"""Lists the fake disks. An unknown option or column is an error."""

import argparse
from pathlib import Path

import disks

FLAGS = {
    "a": "all",
    "b": "bytes",
    "d": "nodeps",
    "l": "list",
    "n": "noheadings",
    "P": "pairs",
    "p": "paths",
    "r": "raw",
}


def columns(disk, name):
    return {
        "NAME": name,
        "KNAME": name,
        "PKNAME": "",
        "SIZE": str(disk.stat().st_size),
        "TYPE": "disk",
        "TRAN": "nvme",
        "ROTA": "0",
        "RO": "0",
        "FSTYPE": disks.signature(disk),
        "PTTYPE": "",
        "MOUNTPOINT": "/" if disk == disks.BOOT else "",
    }


parser = argparse.ArgumentParser()
for letter, flag in FLAGS.items():
    parser.add_argument(f"-{letter}", f"--{flag}", action="store_true")
parser.add_argument("-o", "--output")
parser.add_argument("devices", nargs="*", type=lambda text: Path(text).resolve())
options = parser.parse_args()

for device in options.devices or disks.find():
    values = columns(device, str(device) if options.paths else device.name)
    print(*(f'{key}="{values[key]}"' if options.pairs else values[key] for key in options.output.split(",")))
