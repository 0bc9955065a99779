"""Runs named tests, each in its own namespaces."""

import fnmatch
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from kit.namespaces import isolate

REPOSITORY = Path(__file__).resolve().parents[3]
EXAMPLES = REPOSITORY / "examples"


def sh(*command, stdin=None, cwd=None, codes=(0,)):
    result = subprocess.run(command, input=stdin, cwd=cwd, text=True, capture_output=True, timeout=400, check=False)
    assert result.returncode in codes, f"{command}: {result.stdout[-1500:]}{result.stderr[-2500:]}"
    return result.stdout


def aic(*arguments, codes=(0,)):
    return sh(os.environ["AIC"], *arguments, codes=codes)


def replace_program(name, target):
    """Later commands of this test run `target` in place of the named program."""
    directory = tempfile.mkdtemp(dir="/var/tmp")
    Path(directory, name).symlink_to(target)
    os.environ["PATH"] = f"{directory}:{os.environ['PATH']}"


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
