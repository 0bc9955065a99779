"""Writes tests/data/storage-results. The README in that directory describes the format."""

from kit import records

DIRECTORY = records.DATA / "storage-results"


def record(name, result):
    records.update(DIRECTORY / f"{name}.json", records.as_json(result))
