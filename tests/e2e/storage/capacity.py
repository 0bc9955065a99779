"""Checks the reported capacity of seeded Ceph designs against CRUSH."""

import os
import random
import subprocess
from pathlib import Path

import bundle
import crush
import results

CODES = [(2, 2), (3, 2), (4, 2), (6, 3), (8, 3)]


def system(name, chance):
    disks = f"disk osd[{chance.choice([1, 2, 4, 6, 8])}] : nvme_{chance.choice([3840, 7680, 15360])}"
    return f"system {name} : cpu_1u {{ {disks}, link cpu[0] -- osd : pcie }}"


def part(chance):
    redundancy = f"replicas = {chance.choice([3, 3, 4])}"
    if chance.random() < 0.4:
        redundancy = "erasure {{ data = {}, parity = {} }}".format(*chance.choice(CODES))

    kind, domain = chance.choice(["filesystem", "block", "object"]), chance.choice(["host", "rack"])
    return f"{kind} data {{ {redundancy}, failure_domain = {domain} }}"


def design(seed):
    """Some designs have racks of different sizes, or two server models."""
    chance = random.Random(seed)
    systems = chance.choice([["first"], ["first"], ["first", "second"]])
    racks, smallest, spread = range(chance.randint(3, 8)), chance.randint(1, 4), chance.choice([0, 0, 1, 2])

    lines = [system(name, chance) for name in systems]
    for rack in racks:
        lines.append(f"rack r{rack} {{ host s[{smallest + chance.randint(0, spread)}] : {chance.choice(systems)} }}")

    hosts = ", ".join(f"r{rack}.s" for rack in racks)
    fill = chance.choice(["", "", ", fill = 70%", ", fill = 80%"])
    lines.append(f"storage ceph : ceph {{ hosts = [{hosts}], disks = osd, network = lan{fill}, {part(chance)} }}")
    return bundle.COMMON + "\n".join(lines) + "\n"


def builds_without_warnings(text):
    Path("cluster.aic").write_text(text)
    result = subprocess.run([os.environ["AIC"], "build", "--deny-warnings"], capture_output=True, check=False)
    assert result.returncode in (0, 1), result.stderr
    return result.returncode == 0


def is_safe(result):
    fullest = max(result["fullest"], result["fullest_after_failure"])
    return result["unmapped"] == result["unmapped_after_failure"] == 0 and fullest <= result["backfill_ratio"]


def seeded():
    first, count = map(int, os.environ.get("SEEDS", "0 30").split())
    measured = []
    for seed in range(first, first + 20 * count):
        os.mkdir(f"/var/tmp/seed-{seed}")
        os.chdir(f"/var/tmp/seed-{seed}")
        if not builds_without_warnings(design(seed)):
            continue

        result = crush.measure()
        print("ok  " if is_safe(result) else "FAIL", f"seed {seed}: {result}", flush=True)
        measured.append({"seed": seed, "design": design(seed), **result})
        if len(measured) == count:
            break

    assert len(measured) == count, f"only {len(measured)} designs have no warnings"
    assert any(result["failures"] for result in measured), "no storage plan promises recovery"
    results.record("crush", measured)

    failed = [result["seed"] for result in measured if not is_safe(result)]
    assert not failed, f"{len(failed)} of {count} designs failed: {failed}"
