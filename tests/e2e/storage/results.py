"""Writes tests/data/storage-results. The README in that directory describes the format."""

import json
import os

from kit.runner import EXAMPLES

DIRECTORY = EXAMPLES.parent / "tests/data/storage-results"


def record(name, result):
    if os.environ.get("UPDATE_VERDICTS") == "1":
        (DIRECTORY / f"{name}.json").write_text(json.dumps(result, indent=1) + "\n")
