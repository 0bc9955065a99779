"""Compares `aic capacity` with Volcano or KAI on random designs that are near the limits of their queues."""

import random
from pathlib import Path
from typing import NamedTuple

from jobs import bundle, observe

from kit import api
from kit.namespaces import wait

FORMS = ["jobset", "jobset", "trainjob", "mpijob", "rayjob"]


class Workload(NamedTuple):
    name: str
    kind: str
    priority: int
    # The pods that run at once, and in total.
    pods: int
    completions: int
    needs_one_rack: bool
    text: str


def queues(rng, gpus):
    """Returns the declarations by name. Some GPUs can belong to no queue."""
    names = "abc"[: rng.randint(1, 3)]
    has_cohort = len(names) > 1 and rng.random() < 0.7
    found = {}
    for name in names:
        quota = gpus // len(names) - rng.choice([0, 0, 2])
        sharing = f', cohort = "lab", borrow = {rng.choice([0, 4, 8])}' if has_cohort else ""
        found[name] = f"queue {name} {{ pool = gpus, gpus = {quota}{sharing} }}"
    return found


def workload(rng, scheduler, name, queue, priority):
    kind = rng.choice(["training", "training", "batch", "inference"])
    place = rng.choice(["", "", "within = rack", "prefer = rack"])
    nodes = pods = completions = rng.choice([1, 2, 2, 3, 4])

    if kind == "training":
        form = rng.choice(FORMS + ["volcano"] * (scheduler == "volcano"))
        program = "python" if form == "rayjob" else "torchrun"
        fields = f'form = {form}, nodes = {nodes}, command = ["{program}", "train.py"]'
    elif kind == "batch":
        completions += rng.choice([0, 1, 2])
        fields = f"parallelism = {pods}, completions = {completions}"
    else:
        nodes, replicas = rng.choice([1, 2]), rng.randint(1, 3)
        pods = nodes * replicas
        fields = f'nodes = {nodes}, replicas = {replicas}, port http {{ number = 8000, health = "/health" }}'

    fields += f", gpus = {rng.choice([1, 2, 4, 4])}, cpu = {rng.choice([4, 8, 30])}, memory = 16GiB"
    fields += f", queue = {queue}, priority = {priority}"
    fields += f", place {{ {place} }}" if place and nodes > 1 else ""
    text = f'workload {name} : {kind} {{ image = "registry.example.com/app:1", {fields} }}'
    return Workload(name, kind, priority, pods, completions, "within" in fields, text)


def design(seed, scheduler):
    """Writes the design, and returns its workloads in the order that docs/queues.md gives for the simulation."""
    rng = random.Random(seed)
    racks, hosts = rng.choice([(1, 4), (2, 2), (2, 3), (3, 2), (2, 4)])
    declared = queues(rng, racks * hosts * 4)
    priorities = rng.choice([[0], [0], [0, 10, 20]])
    workloads = [
        workload(rng, scheduler, name, rng.choice(list(declared)), rng.choice(priorities))
        for name in "jklmn"[: rng.randint(2, 5)]
    ]

    lines = [
        "use std",
        f'cluster lab {{ kubernetes = "1.34", existing = [kubernetes], scheduler = {scheduler} }}',
        f"rack r[{racks}] {{ power = 30kW, host n[{hosts}] : server_4u {{ gpu = l40s, gpus = 4 }} }}",
        "pool gpus { hosts = r.n }",
        *declared.values(),
        *(each.text for each in workloads),
    ]
    Path("cluster.aic").write_text("\n".join(lines) + "\n")
    return sorted(workloads, key=lambda each: (-each.priority, each.name))


def test(workloads):
    """Returns the number of started pods of each workload."""
    capacity = bundle.capacity()
    bundle.install()

    if capacity["fits"] and not capacity["depends_on_order"]:
        bundle.submit("")
    else:
        for each in workloads:
            bundle.submit(each.name)
            observe.await_verdict(each.name, each.pods)

    promised = {entry["name"]: len(entry["placed"]) for entry in capacity["workloads"]}
    is_kept = wait(lambda: all(observe.started()[name] >= count for name, count in promised.items()), 40)
    started = {name: observe.started()[name] for name in promised}
    assert is_kept, f"aic starts {promised}, and the scheduler {started}; {capacity['verdict']}"

    for each in (each for each in workloads if each.needs_one_rack):
        assert all(len(observe.racks(group)) == 1 for group in observe.replicas(each.name)), each.name

    drain(workloads, keeps_servers=capacity["fits"])
    return started


def drain(workloads, keeps_servers):
    """Adds two runs of the largest training job. A server never ends, so it stays only if everything fits."""
    gangs = {each.name: each.pods for each in workloads if each.kind == "training"}
    batches = {each.name: each.completions for each in workloads if each.kind == "batch"}
    if gangs:
        largest = max(gangs, key=gangs.get)
        bundle.apply(bundle.runs(largest, "one", "two"))
        gangs |= dict.fromkeys(["one", "two"], gangs[largest])

    for each in (each for each in workloads if each.kind == "inference" and not keeps_servers):
        for item in bundle.workload(each.name):
            api.delete(item)

    observe.run_in_turn(gangs, batches)
