"""Follows docs/upgrading.md, and the edits that `aic build` prints."""

import os
import re
from pathlib import Path

import gateway_api
import lab

from kit import bundle
from kit.bundle import DESIGN
from kit.control_plane import kubectl
from kit.runner import aic

# The printed edits. Each pattern's group is the text for the design.
IN_CLUSTER = r"to keep it, (?:add|set) `([^`]+)` (?:to|in) the cluster"
ABOVE_CLUSTER = r"and write `([^`]+)` above it"
IN_DESIGN = r"to keep it, add `([^`]+)` to the design"
FOR_ONE_ROLLOUT = r"first roll out `([^`]+)`, and then remove that line"

CLUSTER = re.compile(r"^cluster \w+ \{", re.MULTILINE)


def printed(pattern: str, output: str) -> list[str]:
    """Several losses can print the same edit."""
    edits = sorted(set(re.findall(pattern, output)))
    for edit in edits:
        print(f"  edited: {edit}", flush=True)
    return edits


def make_edits(output: str) -> list[str]:
    """Makes each printed edit. Returns the lines that the design needs only for one rollout."""
    fields = "".join(f"\n  {edit}\n " for edit in printed(IN_CLUSTER, output))
    attributes = "".join(f"{edit}\n" for edit in printed(ABOVE_CLUSTER, output))
    text = CLUSTER.sub(lambda opening: attributes + opening[0] + fields, DESIGN.read_text(), count=1)

    temporary = printed(FOR_ONE_ROLLOUT, output)
    DESIGN.write_text(text + "".join(f"{line}\n" for line in printed(IN_DESIGN, output) + temporary))
    return temporary


def attempt_build() -> str | None:
    """Saves the rollout, and builds. Returns the output of a build that refuses the upgrade."""
    aic("check")
    # A design that has lost its installer has no script until the build's edit is made.
    script = aic("rollout", "build", "--script", codes=(0, 1, 2))
    Path("rollout.sh").write_text(script)

    code, output = lab.attempt(os.environ["AIC"], "build")
    assert code or script, "the build succeeded, but the rollout has no script"
    return output if code else None


def build() -> list[str]:
    """Keeps what an edit can keep, and accepts the other losses. Returns the lines for one rollout."""
    refusal = attempt_build()
    if refusal is None:
        return []

    temporary = make_edits(refusal)
    refusal = attempt_build()
    if refusal is None:
        return temporary

    assert not re.search(r"(to keep it, \w+|first roll out) `", refusal), f"the build still prints an edit:\n{refusal}"
    bundle.accept_losses(refusal)

    refusal = attempt_build()
    assert refusal is None, refusal
    return temporary


def remove_lines(lines: list[str]) -> None:
    for line in lines:
        print(f"  removed: {line}", flush=True)
        bundle.edit(f"{line}\n", "")
    bundle.write_rollout()


def update_versions() -> None:
    aic("lock", "--update")
    bundle.write_rollout()


def roll_out() -> None:
    definitions = kubectl("get crd -o name")
    lab.offer()
    gateway_api.offer()
    assert kubectl("get crd -o name") == definitions, "the lab created a CRD that no chart of the bundle installs"

    lab.says(lab.run("sh", "-c", "yes | sh rollout.sh"), "The rollout is complete.")
