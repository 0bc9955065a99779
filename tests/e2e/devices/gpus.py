"""The GPU tests. Each compares a group of designs with their plans, and with the recorded results."""

import itertools
import os
import shutil
import tomllib
from pathlib import Path

import designs
from bundle import Bundle
from comparison import Comparison

from kit import gpu_records
from kit.bundle import installable_examples, passes_check
from kit.runner import EXAMPLES, REPOSITORY, aic


def example_designs():
    yield from (EXAMPLES / name / "cluster.aic" for name in installable_examples())

    for project in EXAMPLES.glob("*/aic.toml"):
        sites = tomllib.loads(project.read_text()).get("project", {}).get("sites", [])
        yield from (project.with_name(site) for site in sites)


def save(name, text):
    path = Path(f"{name}.aic").resolve()
    path.write_text(text)
    aic("fmt", path)
    return path


def generated(paths):
    return [Bundle(f"{gpu_records.DIRECTORY}/{path.name}", path) for path in paths]


def update(prefix, bundles, results):
    """Replaces the results whose names start with the prefix, and their generated designs."""
    if prefix.startswith(gpu_records.DIRECTORY):
        for path in REPOSITORY.glob(f"{prefix}*.aic"):
            path.unlink()
        for bundle in bundles:
            shutil.copy(bundle.design, REPOSITORY / bundle.name)

    others = {name: result for name, result in gpu_records.read().items() if not name.startswith(prefix)}
    gpu_records.write(others | results)


def compare(bundles, prefix=None):
    """Without a prefix, the results are not recorded."""
    comparison = Comparison()
    comparison.run(bundles)
    if prefix and "UPDATE_VERDICTS" in os.environ:
        update(prefix, bundles, comparison.results)

    assert comparison.results and not comparison.failed, "the nodes differ from the plan"
    if prefix:
        recorded = {name: result for name, result in gpu_records.read().items() if name.startswith(prefix)}
        assert recorded == comparison.results, "the results have changed; set UPDATE_VERDICTS=1"


def examples():
    bundles = [Bundle(str(path.relative_to(REPOSITORY)), path) for path in sorted(example_designs())]
    compare(bundles, "examples/")


def pairs():
    compare(generated(save(name, text) for name, text in designs.pairs()), f"{gpu_records.DIRECTORY}/pair-")


def seeded():
    """SEEDS is the first seed and the number of designs. Designs with errors are skipped."""
    first, count = map(int, os.environ.get("SEEDS", "1 50").split())
    candidates = (save(f"seed-{seed:03}", designs.seeded(seed)) for seed in range(first, first + 20 * count))
    bundles = generated(itertools.islice(filter(passes_check, candidates), count))
    assert len(bundles) == count, f"only {len(bundles)} designs pass `aic check`"

    compare(bundles, None if "SEEDS" in os.environ else f"{gpu_records.DIRECTORY}/seed-")


TESTS = {"gpu-examples": examples, "gpu-pairs": pairs, "gpu-seeded": seeded}
