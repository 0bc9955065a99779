"""Edits and builds the design in the current directory, and reads its bundle."""

import shutil
from pathlib import Path

import yaml

from kit.runner import EXAMPLES, aic


def build(example, edits=(), extra=""):
    """Builds a changed copy of an example in the current directory."""
    shutil.copytree(EXAMPLES / example, ".", dirs_exist_ok=True, ignore=shutil.ignore_patterns("build"))
    text = Path("cluster.aic").read_text()
    for old, new in edits:
        assert old in text, old
        text = text.replace(old, new)
    Path("cluster.aic").write_text(f"{text}\n{extra}\n")
    aic("build", "cluster.aic", "-o", "build")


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
