"""Describes the sparse files in a host's fake /dev."""

from pathlib import Path

BOOT = Path("/dev/nvme0n1")
LINKS = Path("/dev/disk/by-aic")


def find():
    return sorted(Path("/dev").glob("nvme*"))


def signature(disk):
    if disk == BOOT:
        return "ext4"
    with disk.open("rb") as file:
        return "ceph_bluestore" if file.read(22) == b"bluestore block device" else ""


def properties(disk):
    """Later disks get lower PCI addresses, so an added disk changes the order of the paths."""
    path = f"pci-0000:{90 - int(disk.name[4:-2])}:00.0-nvme-1"
    links = [f"/dev/disk/by-path/{path}", *(str(link) for link in LINKS.glob("*") if link.resolve() == disk)]
    return {"DEVTYPE": "disk", "ID_PATH": path, "ID_FS_TYPE": signature(disk), "DEVLINKS": " ".join(links)}
