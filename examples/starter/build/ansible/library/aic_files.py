#!/usr/bin/python
"""Installs a host's files, and records which steps must run to activate them.

A step is recorded before its file is written, so an interrupted run cannot lose it. If a file
leaves the plan, the file that it replaced is restored.
"""

import base64
import json
import os
import re
import shutil
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

STATE = Path("/var/lib/aic")
PENDING = STATE / "pending"
INDEX = STATE / "files.json"
FILES_WITH_LOGINS = ("registries.yaml", "90-aic-logins.toml")


def settings(text: str) -> list[str]:
    """The lines of a file without comments. A changed comment restarts nothing."""
    return [line for line in text.splitlines() if line.strip() and not line.lstrip().startswith("# ")]


def original(path: Path) -> Path:
    return STATE / "originals" / path.relative_to("/")


def write(module: AnsibleModule, path: Path, text: str, mode: int) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    temporary = path.with_name(f".{path.name}.aic")
    with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    temporary.chmod(mode)
    temporary.replace(path)
    module.set_default_selinux_context(str(path), False)


def with_logins(text: str, logins: dict[str, dict[str, str]]) -> str:
    """Fills in the credentials of registries. A JSON string is also a string of YAML and TOML."""

    def credential(word: re.Match[str]) -> str:
        part, registry = word.groups()
        return json.dumps(logins[registry][part], ensure_ascii=False) if registry in logins else word[0]

    return re.sub(r"""["']?(USER|PASSWORD)_OF_([\w.:-]+)["']?""", credential, text)


def difference(path: Path, old: str, new: str) -> dict[str, str]:
    if path.name in FILES_WITH_LOGINS:
        old, new = "", "This file can contain credentials, so its changes are not shown.\n"
    return {"before": old, "after": new, "after_header": str(path)}


def main() -> None:
    module = AnsibleModule(
        {
            "files": {"type": "list", "elements": "dict", "required": True},
            "network": {"type": "dict"},
            "logins": {"type": "str", "no_log": True},
            "kept_steps": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    os.umask(0o022)
    files: list[dict[str, Any]] = module.params["files"] + list(filter(None, [module.params["network"]]))
    installed: dict[str, str] = json.loads(INDEX.read_text()) if INDEX.exists() else {}
    planned = {file["path"]: file.get("step", "") for file in files}
    pending = {path.name for path in PENDING.glob("*")}
    logins = json.loads(base64.b64decode(module.params["logins"] or "") or "{}")

    writes, differences, foreign = [], [], []
    for file in files:
        path, mode = Path(file["path"]), int(file["mode"], 8)
        old = path.read_bytes().decode(errors="replace") if path.exists() else None
        new = with_logins(file["content"], logins) if path.name in FILES_WITH_LOGINS else file["content"]
        if old != new or path.stat().st_mode & 0o7777 != mode:
            writes.append((path, new, mode))
            differences.append(difference(path, old or "", new))
            if settings(old or "") != settings(new):
                pending.add(planned[str(path)])
                if settings(old or "") and str(path) not in installed:
                    foreign.append(str(path))
    # The site takes over the files of what it keeps.
    removed = sorted(
        path for path in set(installed) - set(planned) if installed[path] not in module.params["kept_steps"]
    )
    # A host whose network is no longer managed keeps its configuration.
    pending |= {installed[name] for name in removed} - {"network"}
    pending -= {""}

    if not module.check_mode and (writes or planned != installed):
        PENDING.mkdir(parents=True, exist_ok=True)
        for step in pending:
            (PENDING / step).touch()
        for path in map(Path, set(planned) - set(installed)):
            if path.exists():
                original(path).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(path, original(path))
        write(module, INDEX, json.dumps({**installed, **planned}), 0o644)
        for path, text, mode in writes:
            write(module, path, text, mode)
        for path in map(Path, removed):
            if original(path).exists():
                shutil.copy2(original(path), path)
            # etcd would start without its data after the next boot.
            elif path.suffix != ".mount":
                path.unlink(missing_ok=True)
        write(module, INDEX, json.dumps(planned), 0o644)
    changed = [str(path) for path, _, _ in writes] + removed
    module.exit_json(changed=bool(changed), paths=changed, pending=sorted(pending), foreign=foreign, diff=differences)


if __name__ == "__main__":
    main()
