"""Runs named tests, each in its own namespaces, and builds designs for them."""

import fnmatch
import os
import shutil
import subprocess
import sys
from pathlib import Path

import yaml

from kit.namespaces import isolate

EXAMPLES = Path(__file__).resolve().parents[3] / "examples"


def sh(*command, stdin=None, cwd=None, codes=(0,)):
    result = subprocess.run(command, input=stdin, cwd=cwd, text=True, capture_output=True, timeout=400, check=False)
    assert result.returncode in codes, f"{command}: {result.stdout[-1500:]}{result.stderr[-2500:]}"
    return result.stdout


def aic(*arguments, codes=(0,)):
    return sh(os.environ["AIC"], *arguments, codes=codes)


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


def main(tests):
    if sys.argv[1:2] == ["--one"]:
        isolate()
        os.makedirs("/var/tmp/project")
        os.chdir("/var/tmp/project")
        os.environ.update(HOME="/var/tmp", KUBECONFIG="/var/tmp/kubeconfig", NO_PROXY="*", no_proxy="*")
        tests[sys.argv[2]]()
        return
    names = [name for name in tests if any(fnmatch.fnmatch(name, pattern) for pattern in sys.argv[1:] or ["*"])]
    failed = 0
    for name in names:
        code = subprocess.run(
            [sys.executable, "-B", os.path.abspath(sys.argv[0]), "--one", name], check=False
        ).returncode
        print(f"{name}: {'failed' if code else 'passed'}", flush=True)
        failed += code != 0
    print(f"{len(names) - failed} passed, {failed} failed")
    sys.exit(failed > 0 or not names)
