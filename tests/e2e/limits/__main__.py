"""Runs aic with 2 GiB of memory, on inputs above and just below each limit."""

import largest
import oversized

from kit.runner import main

above = {f"above-{name}": case.run for name, case in oversized.CASES.items()}
below = {f"below-{name}": case.run for name, case in largest.CASES.items()}
main(above | below)
