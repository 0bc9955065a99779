"""Waits for a host that reboots with a new address, and trusts its SSH host keys there."""

from __future__ import annotations

import fcntl
import re
import shlex
import subprocess
import time
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import lookup_loader

Json = dict[str, Any]
# Waiting does not solve these errors.
REFUSALS = re.compile("Host key verification failed|Permission denied")


def trust(ssh_arguments: list[str], keys: list[str]) -> None:
    """Replaces the known host keys of an address. `keys` were read over the previous, verified connection."""
    output = subprocess.run(["ssh", "-G", *ssh_arguments], capture_output=True, text=True, check=True).stdout
    options = dict(re.findall(r"^(\w+) (\S+)", output, re.MULTILINE))
    path = Path(options["userknownhostsfile"]).expanduser()
    if path.name == "none" or path.exists() and not path.is_file():
        return
    name = options["hostname"] if options["port"] == "22" else f"[{options['hostname']}]:{options['port']}"
    name = options.get("hostkeyalias", name)
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    # ssh-keygen replaces the file, so the hosts of this run lock another one.
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run(["ssh-keygen", "-R", name, "-f", path], capture_output=True, check=False)
        separator = "\n" if path.exists() and path.read_bytes()[-1:] not in (b"", b"\n") else ""
        with path.open("a") as file:
            file.write(separator + "".join(f"{name} {key}\n" for key in keys))


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: Json | None = None) -> Json:
        super().run(tmp, task_vars)
        arguments, option = self._task.args, self._connection.get_option
        port = ["-p", str(option("port"))] if option("port") else []
        extra = shlex.split(f"{option('ssh_common_args') or ''} {option('ssh_extra_args') or ''}")
        trust([*port, *extra, option("host")], arguments["keys"])
        probe = lookup_loader.get("aic_ssh", loader=self._loader, templar=self._templar)
        deadline = time.monotonic() + int(arguments["timeout"])
        refusals, has_left, error = 0, False, "The host has not rebooted."
        while time.monotonic() < deadline and refusals < 5:
            time.sleep(2)
            is_at_previous = bool(arguments["previous"]) and probe.run([arguments["previous"]], task_vars)[0]
            try:
                result = self._low_level_execute_command("cat /proc/sys/kernel/random/boot_id", sudoable=False)
                if result["rc"] == 0 and arguments["boot_id"] not in result["stdout"]:
                    return {"changed": False}
            except AnsibleConnectionFailure as failure:
                error = str(failure).strip()
                refusals += bool(REFUSALS.search(error))
                if has_left and is_at_previous:
                    error += f" The host answers at {arguments['previous']} again."
                    break
            has_left = has_left or not is_at_previous
        hint = "" if refusals else " Check the cabling, the switch, and the route from this machine to the address."
        return {"failed": True, "msg": error + hint}
