"""Writes and builds the small designs of this lab."""

from kit.bundle import DESIGN, EPHEMERAL_METRICS
from kit.runner import aic

HOSTS = """
host cp[3] : server_1u
host node[2] : server_4u { gpu = l40s, gpus = 8 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24 }
control_plane { hosts = cp, endpoint = 10.10.0.100 }
"""


def write(*declarations, settings="", pool="gpus", ephemeral_metrics=False):
    """`settings` are more fields of the `cluster` declaration."""
    cluster = f'cluster lab {{\n  kubernetes = "1.34"\n  dns = 10.10.0.1\n  {settings}\n}}'
    if ephemeral_metrics:
        cluster = f"{EPHEMERAL_METRICS}\n{cluster}"
    DESIGN.write_text("\n".join(["use std", cluster, HOSTS, f"pool {pool} {{ hosts = node }}", *declarations, ""]))


def build(*declarations, **options):
    write(*declarations, **options)
    aic("build")
