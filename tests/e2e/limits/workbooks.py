"""Writes workbooks piece by piece, so that a sheet can be larger than the memory."""

import zipfile
from collections.abc import Iterable, Iterator
from itertools import chain

MAIN = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
OFFICE = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
PACKAGE = "http://schemas.openxmlformats.org/package/2006/relationships"


def relationships(**targets: str) -> str:
    links = (f'<Relationship Id="{kind}" Type="{OFFICE}/{kind}" Target="{path}"/>' for kind, path in targets.items())
    return f'<Relationships xmlns="{PACKAGE}">{"".join(links)}</Relationships>'


def row(cells: Iterable[str]) -> str:
    return "<row>" + "".join(f'<c t="inlineStr"><is><t>{cell}</t></is></c>' for cell in cells) + "</row>"


def rows(lines: Iterable[str]) -> Iterator[str]:
    return (row(line.rstrip("\n").split(",")) for line in lines)


def write(name: str, sheet: Iterable[str], merged: Iterable[str] = (), strings: Iterable[str] = ()) -> None:
    """`sheet` has the XML of the rows, `merged` has ranges, and `strings` has the XML of the shared strings."""
    sheets = '<sheets><sheet name="Sheet1" sheetId="1" r:id="worksheet"/></sheets>'
    parts: dict[str, Iterable[str]] = {
        "_rels/.rels": [relationships(officeDocument="xl/workbook.xml")],
        "xl/workbook.xml": [f'<workbook xmlns="{MAIN}" xmlns:r="{OFFICE}">{sheets}</workbook>'],
        "xl/_rels/workbook.xml.rels": [
            relationships(worksheet="worksheets/sheet1.xml", sharedStrings="sharedStrings.xml")
        ],
        "xl/sharedStrings.xml": chain([f'<sst xmlns="{MAIN}">'], strings, ["</sst>"]),
        "xl/worksheets/sheet1.xml": chain(
            [f'<worksheet xmlns="{MAIN}"><sheetData>'],
            sheet,
            ["</sheetData><mergeCells>"],
            (f'<mergeCell ref="{cells}"/>' for cells in merged),
            ["</mergeCells></worksheet>"],
        ),
    }
    with zipfile.ZipFile(name, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for path, pieces in parts.items():
            with archive.open(path, "w", force_zip64=True) as part:
                for piece in pieces:
                    part.write(piece.encode())
