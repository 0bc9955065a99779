"""Runs aic on the project of a cell."""

import functools
import json
import os
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

from cells import Cell
from designs import project
from jobs import Job

# This warning describes what a bundle adds to an existing cluster. It reports no fault, but its
# words match the oracle's patterns, and its text can change with an otherwise ignored field.
UNREQUESTED_ADDITIONS = "AIC1423"


class Diagnostic(NamedTuple):
    code: str
    severity: str
    message: str


class Result(NamedTuple):
    diagnostics: list[Diagnostic]
    skipped: list[str]  # The lines of `--list-skipped`.
    files: dict[str, str]  # The text of each file of the bundle.

    def errors(self) -> list[Diagnostic]:
        return [found for found in self.diagnostics if found.severity == "error"]

    def warnings(self) -> list[Diagnostic]:
        return [found for found in self.diagnostics if found.severity == "warning"]


def run(directory: Path, cell: Cell, job: Job, *arguments: str) -> Result:
    directory.mkdir(parents=True, exist_ok=True)
    for name, text in project(cell, job).items():
        (directory / name).write_text(text)

    command = [os.environ["AIC"], *arguments, "--format", "json"]
    done = subprocess.run(command, cwd=directory, text=True, capture_output=True, timeout=60, check=False)
    assert done.returncode in (0, 1), f"aic exited with {done.returncode} for {cell}: {done.stderr[-2500:]}"

    reported = [found for found in json.loads(done.stdout)["diagnostics"] if found["code"] != UNREQUESTED_ADDITIONS]
    bundle = directory / "build"
    return Result(
        diagnostics=[Diagnostic(found["code"], found["severity"], found["message"]) for found in reported],
        skipped=[line for line in done.stderr.splitlines() if line.startswith("not checked")],
        files={str(file.relative_to(bundle)): file.read_text() for file in bundle.rglob("*") if file.is_file()},
    )


def build(cell: Cell, job: Job) -> Result:
    with tempfile.TemporaryDirectory() as directory:
        return run(Path(directory), cell, job, "build")


@functools.cache
def check(cell: Cell, job: Job) -> Result:
    with tempfile.TemporaryDirectory() as directory:
        return run(Path(directory), cell, job, "check", "--list-skipped")
