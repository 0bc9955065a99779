"""Gives the pods of random designs to a real kubelet. The arguments are seeds."""

import os
import shutil
import sys
from pathlib import Path

import judge

COUNT = int(os.environ.get("COUNT", "90"))
AIC, KUBELET = Path(os.environ["AIC"]), Path(shutil.which("kubelet")).resolve()

failed = False
for seed in map(int, sys.argv[1:] or ["1"]):
    totals = judge.run(AIC, KUBELET, seed, COUNT, "VERBOSE" in os.environ)
    print(f"seed {seed}, {COUNT} designs: " + ", ".join(f"{totals[outcome]} {outcome}" for outcome in judge.OUTCOMES))
    failed |= any(totals[outcome] for outcome in judge.FAILURES)
sys.exit(failed)
