"""Inputs above a limit. Each must be refused quickly with its name and the limit, or be harmless."""

import os
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import chain, repeat
from pathlib import Path

import project as p
import workbooks
from project import MIB

from kit.files import write
from kit.runner import aic

HUGE = 3072 * MIB
CPU_SECONDS = 2
TOO_MANY_CELLS = "limit of two million cells"


@dataclass
class Case:
    command: str
    file: str
    # The limit in MiB, or its words in the refusal. Without one, the command must succeed.
    limit: int | str | None
    design: str = p.CLUSTER
    beside: dict[str, str] = field(default_factory=dict)
    # Writes the file. By default, it is sparse and larger than the memory.
    make: Callable[[str], None] | None = None
    # Whether the command can also succeed, because it can do without the file.
    is_optional: bool = False

    def run(self) -> None:
        with p.project(self.design):
            for name, text in self.beside.items():
                write(name, text)
            (self.make or sparse)(self.file)
            is_piped = self.file == p.STDIN
            result = p.measure(self.command, self.file if is_piped else None, 60)

        print(f"aic {self.command}: {result}")
        if self.limit is None or (self.is_optional and result.status == 0):
            assert result.status == 0, result.message[:500]
            return

        assert result.status in (1, 2), result.message[:500]
        limit = self.limit if isinstance(self.limit, str) else f"limit of {self.limit} MiB"
        for words in (limit, "standard input" if is_piped else Path(self.file).name):
            assert words in result.message, f"no `{words}` in: {result.message[:500]}"
        assert result.seconds <= CPU_SECONDS, "the refusal is too slow"


def sparse(file: str, length: int = HUGE) -> None:
    Path(file).parent.mkdir(parents=True, exist_ok=True)
    Path(file).touch()
    os.truncate(file, length)


def in_bundle(file: str) -> None:
    aic("build", "--quiet")
    assert Path(file).is_file(), f"the bundle has no {file}"
    sparse(file)


def in_repository(file: str) -> None:
    p.commit()
    sparse(file)


def in_revision(limit: int, small: str | None = None) -> Callable[[str], None]:
    """Only the commit has the long file. It is one byte too long, because Git reads all of it."""

    def make(file: str) -> None:
        sparse(file, limit * MIB + 1)
        p.commit()
        Path(file).unlink()
        if small is not None:
            write(file, small)

    return make


def many_cells(file: str) -> None:
    write(file, "class,model,base,price_usd\n" + "switch,a,,1\n" * (p.CELLS // 4))


def many_rows(file: str) -> None:
    write(file, "Switch,Switch Port,Host,Host Port\n" + "leaf,1,server,rail\n" * (p.ROWS + 1))


def long_row(file: str) -> None:
    write(file, "hostname,ip\na-node-0" + "," * (p.ROW * MIB) + "\n")


def sheet_with_many_cells(file: str) -> None:
    workbooks.write(file, chain([workbooks.row("abcdefghij")], repeat(numbers(10), p.CELLS // 8)))


def numbers(columns: int) -> str:
    return "<row>" + "<c><v>1</v></c>" * columns + "</row>"


def sheet_with_long_cell(file: str) -> None:
    text = repeat("a" * MIB, HUGE // MIB)
    workbooks.write(file, chain(['<row><c t="inlineStr"><is><t>'], text, ["</t></is></c></row>"]))


def sheet_with_many_strings(file: str) -> None:
    # Excel allows 32,767 characters in a cell.
    strings = repeat(f"<si><t>{'a' * 32_000}</t></si>", HUGE // 32_000)
    workbooks.write(file, workbooks.rows(["id", "1"]), strings=strings)


def sheet_with_repeated_string(file: str) -> None:
    cells = repeat('<row><c t="s"><v>0</v></c></row>', 100_000)
    workbooks.write(file, cells, strings=[f"<si><t>{'a' * 32_000}</t></si>"])


def merged(columns: str, text: str, last_row: int) -> Callable[[str], None]:
    """Merges each column down to the last row. One further column has a value in every row."""

    def make(file: str) -> None:
        first = [workbooks.row([*columns, "id"]), workbooks.row([*repeat(text, len(columns)), "1"])]
        column = chr(ord(columns[-1]) + 1)
        rest = (f'<row r="{n}"><c r="{column}{n}"><v>1</v></c></row>' for n in range(3, last_row + 1))
        workbooks.write(file, chain(first, rest), [f"{name}2:{name}{last_row}" for name in columns])

    return make


def sheet_with_far_cell(file: str) -> None:
    workbooks.write(file, [workbooks.row("ab"), '<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>'])


def sheet_merged_whole(file: str) -> None:
    workbooks.write(file, workbooks.rows(["id", "1"]), ["A2:XFD1048576"])


CSV = 'eval count(csv("t.csv"))'
SHEET = 'eval count(csv("t.xlsx"))'
PRICES = "capacity --html proposal.html --prices"
RESULTS = {"results/a-node-0.txt": p.GPUS}
HOSTS = {"results/hosts.csv": "hostname,ip\nnode-0,192.168.1.10\n"}
MANIFESTS = {"files/a.yaml": p.CONFIG_MAP}
CHART = {"chart/Chart.yaml": p.CHART}
COLUMNS = "ABCDEFGHIJKLMNOPQRSTUVWXY"

CASES = {
    "design": Case("check", "cluster.aic", p.DESIGN),
    "design-by-one-byte": Case("check", "cluster.aic", p.DESIGN, make=lambda file: sparse(file, p.DESIGN * MIB + 1)),
    "design-fmt": Case("fmt", "cluster.aic", p.DESIGN),
    "design-mv": Case("mv a b", "cluster.aic", p.DESIGN),
    "design-test": Case("test", "tests/large.aic", p.DESIGN),
    "module": Case("check", "hardware.aic", p.DESIGN, "use hardware\n" + p.CLUSTER),
    "settings": Case("check", "aic.toml", p.SETTINGS),
    "acceptances": Case("diff", "aic.accept", p.SETTINGS, make=in_repository),
    "parameters": Case("check --params p.toml", "p.toml", p.SETTINGS),
    "lock": Case("check", "cluster.lock", p.LOCK),
    "lock-named": Case("lock --lock site.lock", "site.lock", p.LOCK),
    "nic-table": Case("build", "cluster.nics.csv", p.TABLE),
    "inventory": Case("check", "hosts.csv", p.TABLE, p.with_inventory("hosts.csv")),
    "inventory-yaml": Case("check", "hosts.yaml", p.MANIFEST, p.with_inventory("hosts.yaml")),
    "inventory-ini": Case("check", "hosts.ini", p.OTHER, p.with_inventory("hosts.ini")),
    "inventory-row": Case("check", "hosts.csv", p.ROW, p.with_inventory("hosts.csv"), make=long_row),
    "cable-list": Case("check", "cables.csv", p.TABLE, p.with_cabling("cables.csv")),
    "cable-list-rows": Case(
        "check", "cables.csv", "limit of 500,000 rows", p.with_cabling("cables.csv"), make=many_rows
    ),
    "csv": Case(CSV, "t.csv", p.TABLE),
    "csv-cells": Case(CSV, "t.csv", TOO_MANY_CELLS, make=many_cells),
    "workbook": Case(SHEET, "t.xlsx", p.TABLE),
    "workbook-cells": Case(SHEET, "t.xlsx", TOO_MANY_CELLS, make=sheet_with_many_cells),
    "workbook-long-cell": Case(SHEET, "t.xlsx", p.TABLE, make=sheet_with_long_cell),
    "workbook-strings": Case(SHEET, "t.xlsx", p.TABLE, make=sheet_with_many_strings, is_optional=True),
    "workbook-repeated-string": Case(SHEET, "t.xlsx", p.TABLE, make=sheet_with_repeated_string),
    "workbook-far-cell": Case(SHEET, "t.xlsx", "this cell has no column", make=sheet_with_far_cell),
    "workbook-merged-sheet": Case(SHEET, "t.xlsx", TOO_MANY_CELLS, make=sheet_merged_whole, is_optional=True),
    "workbook-merged-columns": Case(SHEET, "t.xlsx", TOO_MANY_CELLS, make=merged(COLUMNS, "a", 100_000)),
    "workbook-merged-text": Case(SHEET, "t.xlsx", p.TABLE, make=merged("A", "a" * 32_000, 10_000)),
    "workbook-merged-texts": Case(SHEET, "t.xlsx", p.TABLE, make=merged(COLUMNS, "a" * 32_000, 3000)),
    "prices": Case(f"{PRICES} prices.csv", "prices.csv", p.TABLE),
    "prices-cells": Case(f"{PRICES} prices.csv", "prices.csv", TOO_MANY_CELLS, make=many_cells),
    "manifest": Case("check a.yaml", "a.yaml", p.MANIFEST),
    "manifest-in-directory": Case("check files", "files/b.json", p.MANIFEST, beside=MANIFESTS),
    "manifest-of-workload": Case("check", "a.yaml", p.MANIFEST, p.with_manifest("a.yaml")),
    "kustomization": Case("check files/a.yaml", "files/kustomization.yaml", p.MANIFEST, beside=MANIFESTS),
    "values": Case("check", "values.yaml", p.MANIFEST, p.with_values("values.yaml")),
    "chart-values": Case("build", "chart/values.yaml", p.MANIFEST, p.WITH_CHART, CHART),
    "chart-archive": Case("build", "chart/charts/db.tgz", p.OTHER, p.WITH_CHART, CHART),
    "files": Case("build", "report.py", "more than 1MiB of files", p.with_files("report.py")),
    "schemas": Case("build --schemas crds.yaml", "crds.yaml", p.MANIFEST),
    "evidence": Case("verify a-node-0.txt", "a-node-0.txt", p.EVIDENCE),
    "evidence-in-directory": Case("verify results", "results/a-node-1.log", p.EVIDENCE, beside=RESULTS),
    "evidence-map": Case("verify results --map names.csv", "names.csv", p.TABLE, beside=RESULTS),
    "archive-verify": Case("verify results", "results/all.tar.gz", None, beside=RESULTS),
    "archive-import": Case("import results -o new", "results/all.tar.gz", None, beside=HOSTS),
    "dump-import": Case("import nodes.json -o new", "nodes.json", p.EVIDENCE),
    "dump-live": Case("diff --live dump.json", "dump.json", p.EVIDENCE),
    "gitignore": Case("check files", "files/.gitignore", p.GITIGNORE, beside=MANIFESTS, is_optional=True),
    "gitignore-fmt": Case("fmt", ".gitignore", p.GITIGNORE, is_optional=True),
    "gitignore-build": Case("build", ".gitignore", p.GITIGNORE, is_optional=True),
    "stdin-fmt": Case("fmt -", p.STDIN, p.DESIGN),
    "stdin-check": Case("check -", p.STDIN, p.MANIFEST),
    "stdin-verify": Case("verify -", p.STDIN, p.EVIDENCE),
    "stdin-import": Case("import - -o new", p.STDIN, p.EVIDENCE),
    "stdin-eval": Case("eval", p.STDIN, p.DESIGN),
    "revision-design": Case("diff", "cluster.aic", p.DESIGN, make=in_revision(p.DESIGN, p.CLUSTER)),
    "revision-settings": Case("review", "aic.toml", p.SETTINGS, make=in_revision(p.SETTINGS)),
    "revision-lock": Case("diff", "cluster.lock", p.LOCK, make=in_revision(p.LOCK)),
    "revision-manifest": Case(
        "review", "a.yaml", p.MANIFEST, p.with_manifest("a.yaml"), make=in_revision(p.MANIFEST, p.CONFIG_MAP)
    ),
    "revision-archive": Case("review", "results.tar", None, make=in_revision(p.BUNDLE)),
}

for name, file in {
    "index": ".aic-files",
    "state": ".aic-state",
    "checksums": ".aic-checksums",
    "gitignore": ".gitignore",
    "plan": "plan.json",
    "map": "aic.map.json",
    "page": "README.md",
    "nics": "hosts/nics.csv",
    "values": "install/gpu-operator/values.yaml",
}.items():
    for verb, command in {"build": "build", "check": "build --check", "diff": "diff build cluster.aic"}.items():
        size = {"values": p.BUNDLE_YAML, "gitignore": p.GITIGNORE}.get(name, p.BUNDLE)
        limit = "missing or altered" if (name, verb) == ("state", "diff") else size
        CASES[f"bundle-{name}-{verb}"] = Case(command, f"build/{file}", limit, make=in_bundle, is_optional=True)
