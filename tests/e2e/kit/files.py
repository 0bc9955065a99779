"""Writes files, and creates their missing directories."""

from pathlib import Path


def write(path: str | Path, text: str = "") -> None:
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)


def write_line(path: str | Path, value: object) -> None:
    """Ends the value with a newline, as the files of /sys and /proc do."""
    write(path, f"{value}\n")


def put(path: str | Path, text: str, mode: int = 0o644) -> None:
    """The file gets this mode, whatever the umask and its earlier mode are."""
    write(path, text)
    Path(path).chmod(mode)
