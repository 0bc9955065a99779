"""Compares results with tests/data/platform-results.json, or records them if UPDATE_VERDICTS is set."""

import json
import os
from pathlib import Path

from kit.gpu_records import digest
from kit.runner import REPOSITORY

FILE = REPOSITORY / "tests/data/platform-results.json"


def settle(design, verdict, patterns=()):
    """`patterns` match the bundle's files that the upstream programs received."""
    bundle, key = Path("build"), str(design.relative_to(REPOSITORY))
    inputs = {str(path.relative_to(bundle)): digest(path) for pattern in patterns for path in bundle.glob(pattern)}
    result = {"verdict": verdict, "inputs": inputs}

    results = json.loads(FILE.read_text())
    if os.environ.get("UPDATE_VERDICTS"):
        FILE.write_text(json.dumps(results | {key: result}, indent=1, sort_keys=True) + "\n")
        return

    assert results.get(key) == result, f"the design was {verdict}, but its record differs; set UPDATE_VERDICTS=1"
