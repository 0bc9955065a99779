"""Opens every example in Neovim, and compares its diagnostics with those of `aic check`."""

import functools
import json
import os
import shutil
from pathlib import Path

from kit.bundle import diagnostics
from kit.runner import REPOSITORY, main, sh

HERE = Path(__file__).resolve().parent


def of_command_line():
    labels = ((d, next(x for x in d["labels"] if not x["file"].startswith("std/"))) for d in diagnostics())
    return sorted({f"{label['file']}:{label['start']['line']}:{d['code']}" for d, label in labels})


def compare(example):
    shutil.copytree(example, "project", ignore=shutil.ignore_patterns("build"))
    os.chdir("project")
    designs = sorted(Path().glob("*.aic"))
    # Each step changes one file on disk. The editor has only the last design open.
    steps = [(designs[0], designs[0].read_text())]
    for design in designs[:-1]:
        steps += [(design, design.read_text() + "rack zz { hieght = 1U }\n"), (design, design.read_text())]
    for file, fault in [("params/*.toml", "misspelled = 1\n"), ("**/*.yaml", "---\nkind: [\n"), ("*.csv", '"\n')]:
        for path in sorted(Path().glob(file))[:1]:
            steps += [(path, path.read_text() + fault), (path, path.read_text())]
    steps += [(Path("aic.toml"), Path("aic.toml").read_text() if Path("aic.toml").exists() else "")]
    steps += (
        [(Path("aic.toml"), steps[-1][1] + '\n[lint]\nallow = ["advice"]\n')] if "[lint]" not in steps[-1][1] else []
    )
    original, plan = {file: file.read_text() if file.exists() else None for file, _ in steps}, []
    for file, text in steps:
        file.write_text(text)
        plan.append({"file": str(file), "text": text, "expected": of_command_line()})
    for file, text in original.items():
        file.unlink() if text is None else file.write_text(text)
    Path("../plan.json").write_text(json.dumps(plan))
    Path("../aic").symlink_to(os.environ["AIC"])
    os.environ["PATH"] = f"{Path('..').resolve()}:{os.environ['PATH']}"
    os.environ["XDG_STATE_HOME"] = os.environ["XDG_CACHE_HOME"] = str(Path("..").resolve())
    setup = REPOSITORY / "editors/neovim"
    options = ["--headless", "-n", "--clean", "--cmd", f"set rtp+={setup}", "-u", setup / "init.lua"]
    sh("nvim", *options, designs[-1], "-S", HERE / "compare.lua")


examples = sorted(path for path in (REPOSITORY / "examples").iterdir() if any(path.glob("*.aic")))
main({path.name: functools.partial(compare, path) for path in examples})
