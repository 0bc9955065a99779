"""Compares results with tests/data/platform-results.json, or records them if UPDATE_VERDICTS is set."""

import json
from pathlib import Path

from kit import records
from kit.runner import REPOSITORY

FILE = records.DATA / "platform-results.json"


def settle(design, verdict, patterns=()):
    """`patterns` match the bundle's files that the upstream programs received."""
    bundle, key = Path("build"), str(design.relative_to(REPOSITORY))
    inputs = {
        str(path.relative_to(bundle)): records.digest(path) for pattern in patterns for path in bundle.glob(pattern)
    }
    result = {"verdict": verdict, "inputs": inputs}

    results = json.loads(FILE.read_text()) | {key: result}
    records.compare(FILE, records.as_json(results, sort_keys=True))
