"""Reads the tables, links and words of a Markdown page."""

import re
from collections.abc import Iterator
from fractions import Fraction
from pathlib import Path
from urllib.parse import unquote

from kit.kubernetes import quantity

Row = dict[str, str]

LINK = re.compile(r"!?\[([^\]]*)\]\(([^)]*)\)")
TABLE = re.compile(r"(?m)(?:^\|.*\n)+")


def cells(line: str) -> list[str]:
    """The cells without link targets and emphasis. An empty cell is an empty string."""
    plain = LINK.sub(r"\1", line).replace("**", "").replace("\u00a0", " ")
    return [cell.strip().removeprefix("–") for cell in re.split(r"(?<!\\)\|", plain)[1:-1]]


def codes(cell: str) -> list[str]:
    return re.findall(r"`([^`]*)`", cell)


def numbers(cell: str) -> list[int]:
    return [int(text.replace(",", "")) for text in re.findall(r"(?<![\w.-])\d+(?:,\d{3})*(?![\w.-])", cell)]


def names(cell: str) -> list[str]:
    """The names that a cell spells out. A long list has only its ends."""
    listed = re.sub(r"^Each of (\d[\d,]* \w+: )?| \(\d+\)$| and \d+ more$|^\d[\d,]* more, .*", "", cell)
    return [name.strip("`") for name in re.split(r", | and | … ", listed) if name]


def size(cell: str) -> int:
    """The number of names that a cell stands for."""
    if match := re.search(r"^Each of ([\d,]+) \w+: |^([\d,]+) more, | \((\d+)\)$", cell):
        return numbers(match[match.lastindex or 0])[0]

    more = re.search(r" and (\d+) more$", cell)
    return len(names(cell)) + (int(more[1]) if more else 0)


def lists(cell: str, actual: set[str]) -> bool:
    return set(names(cell)) <= actual and size(cell) == len(actual)


def anchors(file: Path) -> set[str]:
    text = re.sub(r"(?s)```.*?```", "", file.read_text().lower())
    return {re.sub(r"[^\w -]", "", title).replace(" ", "-") for title in re.findall(r"(?m)^#+ (.*)", text)}


def links(file: Path) -> Iterator[tuple[str, bool]]:
    """Each relative link, and whether its file and heading exist."""
    for _, target in LINK.findall(re.sub(r"(?s)```.*?```", "", file.read_text())):
        if "://" in target:
            continue

        name, _, anchor = unquote(target).partition("#")
        path = file.parent / name if name else file
        yield target, path.is_file() and (not anchor or anchor in anchors(path))


class Page:
    def __init__(self, bundle: Path, name: str = "README.md") -> None:
        self.text = (bundle / name).read_text()
        self.words = len(TABLE.sub("", self.text).split())

        self.tables: dict[str, list[Row]] = {}
        for table in TABLE.findall(self.text):
            headings, _, *rows = map(cells, table.splitlines())

            # The table of recoveries follows that of the workloads, and has the same first heading.
            self.tables.setdefault(headings[0], [dict(zip(headings, row, strict=True)) for row in rows])

    def rows(self, first_heading: str) -> list[Row]:
        return self.tables.get(first_heading, [])


def shown_quantity(text: str) -> Fraction:
    """A quantity as the page prints it, such as `1.5 TB`."""
    return quantity(text.replace(" ", "").removesuffix("B"))
