"""Compares `aic check MANIFEST` with the API server, for each object that a user has submitted."""

import collections
import json
import os
import shutil
import tempfile
from pathlib import Path

from kit.runner import aic

NEXT_REASON = ". Also, "
RBAC = "RBAC"
NO_QUEUE = "the design lacks the queue"

# The server's last answer to each manifest, by the copy of its design.
answers: dict[Path, dict[str, str]] = collections.defaultdict(dict)
copies: dict[tuple, Path] = {}


def design_copy() -> Path:
    """The tests change their designs, and the comparison runs later."""
    files = sorted(path for path in Path.cwd().iterdir() if path.is_file())
    state = tuple((path, path.read_bytes()) for path in files)

    if state not in copies:
        copies[state] = Path(tempfile.mkdtemp(prefix=f"{Path.cwd().name}-", dir="/var/tmp"))
        for path in files:
            shutil.copy(path, copies[state])
    return copies[state]


def note(item: dict, refusal: str) -> None:
    answers[design_copy()][json.dumps(item, indent=1)] = refusal


def forget() -> None:
    """Drops the answers for the current design, because another release has built its bundle."""
    answers.pop(design_copy(), None)


def server_reasons(refusal: str) -> set[str]:
    if "no longer in the cluster's design" in refusal:
        return {NO_QUEUE}
    if "cannot create resource" in refusal:
        return {RBAC}
    return set(refusal.split("denied request: ")[-1].split(NEXT_REASON)) - {""}


def predicted_reasons(diagnostic: dict) -> set[str]:
    if "cannot create" in diagnostic["message"]:
        return {RBAC}
    if "is not checked" in diagnostic["message"]:
        return {f"not checked: {diagnostic['notes']}"}
    return {diagnostic["help"], *(note.removeprefix("note: also ") for note in diagnostic["notes"])}


def predict(files: list[Path]) -> dict[Path, set[str]]:
    output = aic("check", *files, "--design", "cluster.aic", "--format", "json", codes=(0, 1))

    reasons = collections.defaultdict(set)
    for diagnostic in json.loads(output)["diagnostics"]:
        if diagnostic["code"] == "AIC1629":
            reasons[Path(diagnostic["labels"][0]["file"])] |= predicted_reasons(diagnostic)
        elif diagnostic["code"] == "AIC1604" and diagnostic["message"].startswith("LocalQueue"):
            reasons[Path(diagnostic["labels"][0]["file"])].add(NO_QUEUE)
    return reasons


def disagreements(design: Path) -> list[str]:
    os.chdir(design)
    files = {Path(f"submitted-{number}.json"): text for number, text in enumerate(answers[design])}
    for file, text in files.items():
        file.write_text(text)
    predicted = predict(list(files))

    found = []
    for file, text in files.items():
        expected = server_reasons(answers[design][text])
        # A rollout deletes the RoleBinding of a removed queue, so RBAC answers first.
        is_removed = (predicted[file], expected) == ({NO_QUEUE}, {RBAC})
        if predicted[file] != expected and not is_removed:
            item = json.loads(text)
            found.append(
                f"{design.name}/{file}, {item['kind']} {item['metadata'].get('name')}: "
                f"the server has {sorted(expected)}, and aic {sorted(predicted[file])}"
            )
    return found


def compare() -> None:
    """Both must give the same verdict and the same reasons."""
    wrong = [line for design in answers for line in disagreements(design)]
    refusals = [refusal for design in answers.values() for refusal in design.values()]

    print(f"  the server refuses {sum(map(bool, refusals))} of {len(refusals)} manifests")
    print(f"  aic check agrees on {len(refusals) - len(wrong)}")
    assert refusals and not wrong, "\n".join(wrong)


TESTS = {"predictions": compare}
