"""Records the results of real programs in tests/data, where `cargo test` compares aic with them."""

import difflib
import hashlib
import json
import os

from kit.runner import REPOSITORY

DATA = REPOSITORY / "tests/data"
UPDATE = bool(os.environ.get("UPDATE_VERDICTS"))


def update(file, text):
    """Writes the record only if UPDATE_VERDICTS is set."""
    if UPDATE:
        file.write_text(text)


def compare(file, text):
    """Fails if the record differs from the text, unless UPDATE_VERDICTS is set."""
    update(file, text)

    recorded = file.read_text()
    changes = difflib.unified_diff(recorded.splitlines(), text.splitlines(), "recorded", "found", lineterm="")
    assert text == recorded, "\n".join([f"the results in {file.name} have changed; set UPDATE_VERDICTS=1", *changes])


def as_json(value, **options):
    return json.dumps(value, indent=1, **options) + "\n"


def digest(path):
    """No recorded program reads comments or the owner's label."""
    ignored = ("#", "aic.local/design: ")
    lines = [f"{line}\n" for line in path.read_text().splitlines() if not line.lstrip().startswith(ignored)]

    # Only Prometheus reads the ServiceMonitor of the GPU Operator.
    monitor = "serviceMonitor:\n      enabled:"
    text = "".join(lines).replace(f"{monitor} false", f"{monitor} true")
    return hashlib.sha256(text.encode()).hexdigest()
