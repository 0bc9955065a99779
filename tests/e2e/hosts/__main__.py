"""Runs the unmodified playbooks against stock hosts in namespaces. README.md lists the substitutes."""

import os
import runpy
import sys

import chat
import clusters
import infiniband
import kept
import lab
import operations
import owners
import rollouts
import snapshots
import states
import topology
import traffic
import versions

from kit.runner import main

TESTS = clusters.TESTS | states.TESTS | infiniband.TESTS | topology.TESTS | operations.TESTS | traffic.TESTS
TESTS |= chat.TESTS | owners.TESTS | kept.TESTS | rollouts.TESTS | snapshots.TESTS | versions.TESTS

if __name__ == "__main__":
    if "AIC_SCRIPT" in os.environ:
        TESTS = {"script": lambda: runpy.run_path(os.environ["AIC_SCRIPT"])}
    if sys.argv[1:2] == ["--one"]:
        main(TESTS)
    else:
        with lab.cgroups():
            main(TESTS)
