"""Checks the first page of each bundle. The arguments are test names. See README.md."""

import itertools
import random
import shutil
import string
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import edits
import patches
import statements
import tables
from facts import Facts, Json, pods_of
from page import Page, codes, links

from kit.bundle import json_report, read_plan
from kit.runner import EXAMPLES, REPOSITORY, aic

SITES = REPOSITORY / "tests/sites"
RUNNING_SITES = Path(__file__).resolve().with_name("sites")
CHECKS = (*tables.ALL, *statements.ALL)
MOST_WORDS = 800
LINKING_PAGES = ("README.md", "*/README.md", "install/contents.md", "storage/plan.md")
STATED = ("workstations", "production", "atlas", "chat", "existing", "amd", "cloud", "inference", "university")
RENAMED = (
    *(EXAMPLES / name for name in ("atlas", "inference", "chat", "disaggregated")),
    *(SITES / name for name in ("institute", "uit", "liftwing")),
    Path(__file__).with_name("designs"),
)
SEEDS = range(5)
PATCHED = (
    *(EXAMPLES / name for name in ("training", "university", "volcano", "chat", "disaggregated")),
    *(SITES / name for name in ("q2-flat-roce", "q4-physics")),
)


def build(project: Path, output: Path) -> list[str]:
    """Returns the errors."""
    shutil.rmtree(output, ignore_errors=True)
    report = json_report("-C", project, "build", "-o", output)
    return [entry["message"] for entry in report["diagnostics"] if entry["severity"] == "error"]


def copy(project: Path, scratch: Path) -> Path:
    """Builds a copy of a project into `before`, and returns the copy's design."""
    shutil.rmtree(scratch / "project", ignore_errors=True)
    shutil.copytree(project, scratch / "project", ignore=shutil.ignore_patterns("build"))
    errors = build(scratch / "project", scratch / "before")
    assert not errors, f"{project}: {errors}"
    return scratch / "project/cluster.aic"


def bundles(scratch: Path) -> Iterator[tuple[str, Path]]:
    projects = [path for folder in (EXAMPLES, SITES, RUNNING_SITES) for path in sorted(folder.glob("*/"))]
    for project in projects:
        output = scratch / project.parent.name / project.name
        if (project / "cluster.aic").exists():
            aic("build", project / "cluster.aic", "-o", output)
            yield str(output.relative_to(scratch)), output
            continue

        aic("-C", project, "build", "-o", output)
        sites = sorted(output.glob("*/overview.svg"))
        assert sites, f"{project} has no bundle"
        yield from ((str(site.parent.relative_to(scratch)), site.parent) for site in sites)


def contradictions(name: str, bundle: Path, counts: Counter[str]) -> Iterator[str]:
    page, facts = Page(bundle), Facts(bundle)
    for check in CHECKS:
        for subject, shown, actual in check(page, facts):
            counts[f"{check.__name__} {'without evidence' if actual is None else 'compared'}"] += 1
            if actual is not None and shown != actual:
                yield f"{name}: {subject}: the page has {shown}, but the files have {actual}"


def check_tables(scratch: Path, counts: Counter[str]) -> Iterator[str]:
    for name, bundle in bundles(scratch):
        page = Page(bundle)
        counts["bundles"] += 1
        counts["most words"] = max(counts["most words"], page.words)
        if page.words > MOST_WORDS:
            yield f"{name}: {page.words} words beside the tables"

        for file in (file for pattern in LINKING_PAGES for file in bundle.glob(pattern)):
            found = list(links(file))
            counts["links"] += len(found)
            yield from (f"{name}: {file.relative_to(bundle)}: broken link {to}" for to, works in found if not works)

        yield from contradictions(name, bundle, counts)

    yield from (f"{it.__name__}: nothing compared" for it in CHECKS if not counts[f"{it.__name__} compared"])


def check_patches(scratch: Path, counts: Counter[str]) -> Iterator[str]:
    for project in PATCHED:
        design = copy(project, scratch)
        text, facts = design.read_text(), Facts(scratch / "before")

        for (kind, write), seed in itertools.product(patches.KINDS.items(), SEEDS[:2]):
            if not (patch := write(random.Random(f"{project.name} {kind} {seed}"), facts)):
                continue

            design.write_text(text + patch.text())
            if build(design.parent, scratch / "after"):
                counts["refused by aic"] += 1
                continue

            counts[kind] += 1
            name = f"{project.name}, {patch.target}"
            yield from contradictions(name, scratch / "after", counts)
            if patch.expected and (file := scratch / "after" / patch.expected[0]).exists():
                yield from ([] if patch.expected[1] in file.read_text() else [f"{name}: no `{patch.expected[1]}`"])

    yield from (f"{kind}: no patch was accepted" for kind in patches.KINDS if not counts[kind])


def effects(bundle: Path) -> dict[str, object]:
    """The objects, the Helm values and the cables, without comments and source annotations."""
    facts = Facts(bundle)
    found: dict[str, object] = {"cables": facts.csv("network/cables.csv")}
    for file in bundle.glob("install/*/values.yaml"):
        found[file.parent.name] = [line for line in file.read_text().splitlines() if not line.lstrip().startswith("#")]

    for item in facts.objects:
        metadata = item["metadata"]
        metadata.get("annotations", {}).pop("aic.local/source", None)
        found[f"{item['kind']} {metadata.get('namespace', '')}/{metadata.get('name')}"] = item
    return found


def is_shown(page: Page, choice: Json, counts_more: bool = False) -> bool:
    kind, _, name = choice["declaration"].partition(".")
    if choice["kind"] == "pool":
        title = f"Gateway `{name}`" if kind == "gateway" else name.replace("_", "-")
        wanted = title.strip("`")
        return any(
            row.get("Why this pool") == choice["text"] for own, row in tables.each(page, "Workload") if own == wanted
        )

    for row in page.rows("Subject") + page.rows("Assumption"):
        # A long list names only its first declaration.
        is_listed = f"{kind} {name}" in codes(row["Field"]) or (counts_more and row["Field"].endswith(" more"))
        if choice["field"] in codes(row["Field"]) and is_listed:
            return True
    return False


def check_choices(scratch: Path, counts: Counter[str]) -> Iterator[str]:
    for example in STATED:
        design = copy(EXAMPLES / example, scratch)
        text, before, page = design.read_text(), effects(scratch / "before"), Page(scratch / "before")

        for choice in (it for it in read_plan(scratch / "before")["choices"] if "value" in it):
            subject = f"{example}: `{choice['field']} = {choice['value']}` in {choice['declaration']}"
            edited = edits.state(text, choice["declaration"], choice["field"], choice["value"])
            counts["stated" if edited else "not editable"] += 1
            if not edited:
                continue

            design.write_text(edited)
            if errors := build(design.parent, scratch / "after"):
                yield f"{subject}: {errors[0]}"
                continue

            if not is_shown(page, choice, counts_more=True):
                yield f"{subject}: the page had no row"
            if is_shown(Page(scratch / "after"), choice):
                yield f"{subject}: the row remains"

            after = effects(scratch / "after")
            if changed := sorted(key for key in before.keys() | after.keys() if before.get(key) != after.get(key)):
                yield f"{subject}: changes {changed}"

    if counts["stated"] < len(STATED):
        yield "too few choices were stated"


def places(bundle: Path) -> dict[str, set[str]]:
    """The pools that the pods of each workload select."""
    facts = Facts(bundle)
    return {
        name: {pool for pod in pods_of(objects) for pool in facts.selected_pools(pod.spec) or []}
        for name, objects in facts.workloads.items()
    }


def can_rename(design: Path, text: str, name: str) -> bool:
    """The edit misses references in strings and other files, and names that are also keywords."""
    design.write_text(edits.rename(text, name, "renamed"))
    report = json_report("-C", design.parent, "check")
    return all(entry["severity"] != "error" for entry in report["diagnostics"])


def check_renaming(scratch: Path, counts: Counter[str]) -> Iterator[str]:
    for project in RENAMED:
        design = copy(project, scratch)
        text, before = design.read_text(), places(scratch / "before")
        reasons = {
            name: row.get("Why this pool", "") for name, row in tables.each(Page(scratch / "before"), "Workload")
        }

        names = [name for name in edits.declared(text) if can_rename(design, text, name)]
        counts.update({"declarations": len(names), "not renamable": len(edits.declared(text)) - len(names)})

        for seed in SEEDS:
            generator, edited, old_names = random.Random(seed), text, {}
            for name in names:
                new = "".join(generator.choices(string.ascii_lowercase, k=6))
                edited, old_names[new] = edits.rename(edited, name, new), name.replace("_", "-")

            design.write_text(edited)
            if errors := build(design.parent, scratch / "after"):
                yield f"{project.name}, seed {seed}: {errors[0]}"
                continue

            counts["renamed designs"] += 1
            for new, pools in places(scratch / "after").items():
                name, now = old_names.get(new, new), {old_names.get(pool, pool) for pool in pools}
                counts["workloads with a pool"] += bool(now)
                counts["moved"] += now != before[name]
                if now != before[name] and not reasons.get(name, "").startswith("It is the first"):
                    yield f"{project.name}, seed {seed}: {name} moves from {before[name]} to {now} without a listed choice"

    if not counts["workloads with a pool"]:
        yield "no workload has a pool"


TESTS = {"tables": check_tables, "patches": check_patches, "choices": check_choices, "renaming": check_renaming}


def main() -> bool:
    failed = False
    for name in sys.argv[1:] or TESTS:
        counts: Counter[str] = Counter()
        with tempfile.TemporaryDirectory() as scratch:
            for fault in TESTS[name](Path(scratch), counts):
                print(f"{name}: {fault}", flush=True)
                counts["faults"] += 1

        print(f"{name}: {'failed' if counts['faults'] else 'passed'}")
        print("".join(f"  {key}: {count}\n" for key, count in counts.items()), end="", flush=True)
        failed |= counts["faults"] > 0
    return failed


sys.exit(main())
