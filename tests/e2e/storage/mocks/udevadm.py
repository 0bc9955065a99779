#!/usr/bin/python3
"""Prints the properties of a fake disk, and creates the links that the udev rules request."""

import re
import sys
from pathlib import Path

import disks


def apply_rule(rule):
    conditions = dict(re.findall(r'ENV\{(\w+)\}=="(.*?)"', rule))
    for link in re.findall(r'SYMLINK\+="(.*?)"', rule):
        for disk in disks.find():
            if conditions.items() <= disks.properties(disk).items():
                Path("/dev", link).symlink_to(f"../../{disk.name}")


def trigger():
    disks.LINKS.mkdir(parents=True, exist_ok=True)
    for link in disks.LINKS.iterdir():
        link.unlink()

    for file in Path("/etc/udev/rules.d").glob("*.rules"):
        for rule in file.read_text().splitlines():
            apply_rule(rule)


if sys.argv[1] == "info":
    for key, value in disks.properties(Path("/dev", sys.argv[-1]).resolve()).items():
        print(f"{key}={value}")
elif sys.argv[1] == "trigger":
    trigger()
elif sys.argv[1] not in ("control", "settle"):
    sys.exit(f"the mock has no such command: {sys.argv}")
