"""Edits and builds the design in the current directory, and reads its bundle."""

import csv
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import yaml

from kit.runner import EXAMPLES, aic

DESIGN = Path("cluster.aic")
# Above a cluster with monitoring and no storage for it.
EPHEMERAL_METRICS = '@allow(ephemeral-metrics, "the lab keeps no metrics")'


def edit(old, new, file=DESIGN):
    text = Path(file).read_text()
    assert old in text, old
    Path(file).write_text(text.replace(old, new))


def state_extras():
    """Gives a design with `login` the extras of AIC_LOGIN_EXTRAS, if a test has set that variable."""
    extras = os.environ.get("AIC_LOGIN_EXTRAS")
    if extras:
        text = re.sub(r"\blogin *\{", f"extras = {extras}, login {{", DESIGN.read_text(), count=1)
        DESIGN.write_text(text)


def without_extras(test):
    """Runs a test with `extras = []` in each design that has `login`."""
    os.environ["AIC_LOGIN_EXTRAS"] = "[]"
    test()


def user_page(queue):
    """The page of a queue's users. A bundle with `extras = []` has none, so a copy with `users` supplies it."""
    page = Path("build/users", queue, "README.md")
    if "extras = []" not in DESIGN.read_text():
        return page.read_text()

    with tempfile.TemporaryDirectory() as copy:
        shutil.copytree(".", copy, dirs_exist_ok=True, ignore=shutil.ignore_patterns("build"))
        edit("extras = []", "extras = [users]", copy / DESIGN)
        aic("build", copy / DESIGN, "-o", Path(copy, "build"))
        return (copy / page).read_text()


def build(example, edits=(), extra=""):
    """Builds a changed copy of an example in the current directory."""
    shutil.copytree(EXAMPLES / example, ".", dirs_exist_ok=True, ignore=shutil.ignore_patterns("build"))
    for old, new in edits:
        edit(old, new)

    DESIGN.write_text(f"{DESIGN.read_text()}\n{extra}\n")
    state_extras()
    build_design()


def build_design(text: str | None = None, output: str | Path = "build") -> None:
    """Builds the design in the current directory. A text replaces the design first."""
    if text:
        DESIGN.write_text(text)
    aic("build", "cluster.aic", "-o", output)


def write_rollout() -> None:
    """Saves the rollout of the changed design as rollout.sh, and then builds it over the deployed bundle."""
    Path("rollout.sh").write_text(aic("rollout", "build", "--script"))
    aic("build")


def rollout_commands() -> list[str]:
    """The command lines and the checks in the steps that `aic rollout build` prints."""
    steps = aic("rollout", "build").partition("\n## ")[2]
    found = re.findall(r"```sh\n(.*?)```|Before the next step: `(.*?)`", steps, re.DOTALL)
    return [line for block, check in found for line in (block or check).splitlines()]


def accept_losses(output: str) -> None:
    """Writes the lines that a refused build has printed to aic.accept."""
    lines = re.findall(r"^\s*(\S.*) # REASON$", output, re.MULTILINE)
    assert lines, f"the build failed, and printed no line for aic.accept:\n{output}"
    for line in lines:
        print(f"  accepted: {line}", flush=True)
    Path("aic.accept").write_text("".join(f"{line} # The lab expects this loss.\n" for line in lines))


def upgrade(*options: str) -> str:
    """Builds a project whose `build` is from an earlier release, and accepts its losses.

    Returns the output of `aic rollout build` with these options, from before the build.
    """
    rollout = aic("rollout", "build", *options)
    first = subprocess.run([os.environ["AIC"], "build"], text=True, capture_output=True, check=False)
    if first.returncode == 0:
        return rollout

    accept_losses(first.stdout + first.stderr)
    rollout = aic("rollout", "build", *options)
    aic("build")
    return rollout


# Prometheus's CRDs have a bare `=`, which YAML 1.1 gives a type of its own.
yaml.CSafeLoader.add_constructor("tag:yaml.org,2002:value", lambda _, node: node.value)


def load(text):
    return [item for item in yaml.load_all(text, yaml.CSafeLoader) if item]


def objects(directory):
    return [
        item
        for file in sorted(Path(directory).rglob("*.yaml"))
        if file.name != "kustomization.yaml"
        for item in load(file.read_text())
    ]


def examples():
    return [path.parent.name for path in sorted(EXAMPLES.glob("*/cluster.aic"))]


def installable_examples():
    """The example `layer` has no scripts, acceptance tests or ClusterPolicy. The lab `layer` installs it."""
    return [name for name in examples() if name != "layer"]


def read_plan(bundle="build"):
    return json.loads(Path(bundle, "plan.json").read_text())


def planned_nodes(bundle="build"):
    return [host for host in read_plan(bundle)["hosts"] if host["pool"]]


def install_plan(bundle: str | Path = "build") -> dict:
    return json.loads(Path(bundle, "hosts/install-plan.json").read_text())


def contents(bundle="build"):
    """The rows of install/contents.tsv."""
    lines = Path(bundle, "install/contents.tsv").read_text().splitlines()
    return list(csv.DictReader(lines, delimiter="\t", quoting=csv.QUOTE_NONE))


def json_report(*arguments: str | Path) -> dict:
    """The report of an `aic` command. The exit code 1 is accepted, because the report then has the errors."""
    return json.loads(aic(*arguments, "--format", "json", codes=(0, 1)))


def diagnostics(*arguments: str | Path) -> list[dict]:
    return json_report("check", *arguments)["diagnostics"]


def passes_check(*arguments: str | Path) -> bool:
    return all(entry["severity"] != "error" for entry in diagnostics(*arguments))


def capacity():
    return json_report("capacity")
