"""Records the engines' results for `cargo test`, if UPDATE_VERDICTS is set."""

import json

from kit.records import UPDATE
from kit.runner import REPOSITORY

DATA = REPOSITORY / "tests/data/serving"


def pod_record(pod, result):
    container = pod.container
    env = {variable["name"]: variable["value"] for variable in container.get("env", []) if "value" in variable}
    return {"command": container["command"], "args": container["args"], "env": env, **result}


def record(test, name, bundle, results):
    """Replaces the line of one design. `results` has one entry per pod."""
    if not UPDATE:
        return

    file = DATA / f"{test}.jsonl"
    lines = {json.loads(line)["name"]: line for line in file.read_text().splitlines()} if file.exists() else {}
    pods = [pod_record(pod, result) for pod, result in zip(bundle.pods, results, strict=True)]
    lines[name] = json.dumps({"name": name, "design": bundle.design, "diagnostics": bundle.codes(), "pods": pods})
    file.write_text("".join(f"{lines[key]}\n" for key in sorted(lines)))
