"""Tells for each address whether a machine accepts connections on the SSH port, or on the option `port`."""

from __future__ import annotations

import socket
from typing import Any

from ansible.plugins.lookup import LookupBase


def answers(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), timeout=2).close()
    except OSError:
        return False
    return True


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **options: Any) -> list[bool]:
        port = options.get("port") or self._templar.template((variables or {}).get("ansible_port") or 22)
        return [answers(str(address), int(port)) for address in terms]
