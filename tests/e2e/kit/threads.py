"""Background threads, which end with the test."""

import threading
import time
from collections.abc import Callable

loops: dict[str, threading.Thread] = {}


def background(function: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def repeat(step: Callable[[], object], pause: float = 1) -> None:
    """Calls a function again and again in the background."""

    def loop() -> None:
        while True:
            step()
            time.sleep(pause)

    loops[step.__name__] = background(loop)


def check_loops() -> None:
    """A loop of `repeat` ends only if its step has raised an exception."""
    for name, loop in loops.items():
        assert loop.is_alive(), f"the loop {name} failed"
