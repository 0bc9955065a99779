"""Checks that nodes get their planned GPUs, RDMA rails and virtual IP address from the real programs."""

import gpu_installation
import gpus
import rdma
import vip
from rails import scenarios, training

from kit.runner import main

main(gpus.TESTS | gpu_installation.TESTS | rdma.TESTS | scenarios.TESTS | training.TESTS | vip.TESTS)
