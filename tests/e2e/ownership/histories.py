"""Seeded histories in which neighbors act before and during a rollout and an uninstallation.

The verdict uses only the stored objects and the printed lists. An object may disappear only if it
was listed or descends from a listed object, and no neighbor's object may change or disappear.
"""

import functools
import random
import re
import time
from collections import Counter
from pathlib import Path

import designs
import lab
import observer
from lab import key
from observer import content, owners, title, uid

from kit import api, charts
from kit.bundle import build_design
from kit.kubernetes import group_of
from kit.runner import main

HISTORIES_PER_DESIGN = 5
QUEUE_KEY = "kueue.x-k8s.io/queue-name"
WORKLOADS = ("Deployment", "Service", "Job", "JobSet")

SHOP = designs.SERVICE
OLD = SHOP.replace("workload api", "workload old")
WEB = SHOP.replace("workload api", "workload web").replace('"shop"', '"web"')
TRAIN = """workload train : training {
  namespace = "team", form = jobset, image = "example.com/train:1", command = ["train"]
  nodes = 1, gpus = 1, cpu = 1, memory = 1GiB
}
"""
SHARED_QUEUE = 'queue batch { gpus = 1, namespace = "shop" }\n'
OTHER_QUEUE = 'queue other { gpus = 1, namespace = "shop" }\n'


def tiny(body, existing=("gpu_operator",)):
    return designs.design(body, existing, settings="extras = []")


# Each design has its state before and after the rollout.
DESIGNS = {
    "services": (designs.design(SHOP + OLD + WEB), designs.design(SHOP + OLD.replace("old", "new"))),
    "operator-removed": (tiny(SHOP + TRAIN), tiny(SHOP)),
    "operator-kept": (tiny(WEB + TRAIN), tiny(TRAIN)),
    "queue-removed": (tiny(SHOP + OTHER_QUEUE + designs.QUEUE), tiny(SHOP + OTHER_QUEUE)),
    "scheduler-removed": (tiny(SHOP + designs.QUEUE), tiny(SHOP)),
    "existing-namespaces": (
        tiny(SHOP + OLD + OTHER_QUEUE + SHARED_QUEUE, ["gpu_operator", "namespaces"]),
        tiny(SHOP + OTHER_QUEUE, ["gpu_operator", "namespaces"]),
    ),
}


def namespace_of(item):
    return item["metadata"].get("namespace")


def is_custom(item):
    return group_of(item) in lab.GROUPS.values()


def is_record(item):
    return item.get("type") == "helm.sh/release.v1"


def release_names(objects):
    return {item["metadata"]["labels"]["name"] for item in objects.values() if is_record(item)}


def with_descendants(uids, objects):
    found = set(uids)
    while more := {name for name, item in objects.items() if found.intersection(owners(item))} - found:
        found |= more
    return found


def is_deletion(call):
    return "delete" in call or "uninstall" in call


def deletes_contents(call):
    """Whether the call deletes a namespace, a CRD or a release, and with it objects that it does not name."""
    pattern = r"/(namespaces|customresourcedefinitions)/[^/ ]+( |$)| (namespace|customresourcedefinition|uninstall)\b"
    words = [word for word in call if not word.startswith("-")]
    return is_deletion(call) and bool(re.search(pattern, " ".join(words)))


class Bundle:
    def __init__(self, directory=None):
        objects = lab.bundle_objects(directory) if directory else []
        self.keys = {key(item) for item in objects}
        self.queues = {item["metadata"]["name"] for item in objects if item["kind"] == "LocalQueue"}
        self.releases = {item["name"]: item["namespace"] for item in lab.bundle_releases(directory)} if objects else {}


class Neighbors:
    """Creates other people's objects, and remembers them as the API server has stored them."""

    def __init__(self, choices, installed, deployed):
        self.choices, self.queues = choices, sorted(deployed.queues)
        self.objects, self.deleted, self.number = {}, set(), 0

        def is_ours(item):
            return key(item) in deployed.keys or "meta.helm.sh/release-name" in item["metadata"].get("annotations", {})

        ours = sorted(filter(is_ours, installed.values()), key=key)
        self.originals = [item for item in ours if item["kind"] != "CustomResourceDefinition"]

        # The neighbors leave some namespaces and operators alone, which must then really disappear.
        namespaces = {namespace_of(item) for item in self.originals} - {None}
        self.namespaces = ["elsewhere", *(name for name in sorted(namespaces) if choices.random() < 0.6)]
        if choices.random() < 0.4:
            self.originals = [item for item in self.originals if not is_custom(item)]

    def act(self, namespace=None, removed=()):
        """Returns whether the API server has accepted a new object."""
        namespace = namespace if namespace in self.namespaces else self.choices.choice(self.namespaces)
        moves = [self.copy, self.copy, self.reuse_labels, self.reuse_labels, self.use_definition, self.add_data]
        moves += [self.submit_job] * bool(self.queues) + [functools.partial(self.take_name, removed)] * bool(removed)

        self.number += 1
        item = self.choices.choice(moves)(namespace) or self.add_data(namespace)
        created = observer.create(item)
        if created:
            self.objects[uid(created)] = created
        return bool(created)

    def new(self, version, kind, namespace, **fields):
        return api.new(version, kind, f"neighbor-{self.number}", namespace, **fields)

    def copy(self, namespace, originals=None):
        """The copy has all labels and annotations of the original."""
        item = observer.template(self.choices.choice(originals or self.originals))
        item["metadata"]["name"] += f"-copy-{self.number}"
        if namespace_of(item):
            item["metadata"]["namespace"] = namespace
        return item

    def use_definition(self, namespace):
        originals = list(filter(is_custom, self.originals))
        if not originals:
            return None

        item = self.copy(namespace, originals)
        if self.choices.random() < 0.5:
            item["metadata"].update(labels={}, annotations={})
        return item

    def workload(self, kind, namespace, labels):
        pod = {"containers": [{"name": "main", "image": "theirs"}]}
        own = {"neighbor": str(self.number)}
        template = {"metadata": {"labels": labels | own}, "spec": pod}

        if kind == "Job":
            pod["restartPolicy"] = "Never"
            item = self.new("batch/v1", kind, namespace, spec={"template": template})
        elif kind == "Deployment":
            item = self.new("apps/v1", kind, namespace, spec={"selector": {"matchLabels": own}, "template": template})
        elif kind == "Service":
            item = self.new("v1", kind, namespace, spec={"selector": labels, "ports": [{"port": 80}]})
        else:
            item = self.new("v1", kind, namespace, spec=pod)

        item["metadata"]["labels"] = labels
        return item

    def reuse_labels(self, namespace):
        original = self.choices.choice([item for item in self.originals if item["kind"] in WORKLOADS])
        labels = observer.template(original)["metadata"]["labels"]
        labels.pop(QUEUE_KEY, None)
        if self.queues:
            labels[self.choices.choice(["queue", "example.com/queue"])] = self.choices.choice(self.queues)

        return self.workload(self.choices.choice(["Deployment", "Job", "Service", "Pod"]), namespace, labels)

    def submit_job(self, namespace):
        return self.workload("Job", namespace, {QUEUE_KEY: self.choices.choice(self.queues)})

    def add_data(self, namespace):
        """Kubernetes also creates objects of most of these kinds, so the kind does not show who owns an object."""
        version, kind, fields = self.choices.choice(
            [
                ("v1", "Secret", {"stringData": {"a": "b"}}),
                ("v1", "ConfigMap", {"data": {"a": "b"}}),
                ("v1", "ServiceAccount", {}),
                ("v1", "Endpoints", {}),
                ("coordination.k8s.io/v1", "Lease", {"spec": {}}),
            ]
        )
        return self.new(version, kind, namespace, **fields)

    def take_name(self, removed, namespace):
        """Replaces an object that the script is about to delete with an object that has no mark."""
        candidates = [item for item in removed if namespace_of(item) == namespace and uid(item) not in self.deleted]
        if not candidates:
            return None

        original = self.choices.choice(candidates)
        if observer.request("GET", api.url(original)):
            self.deleted.add(uid(original))
            api.delete(original)

        item = self.workload(original["kind"], namespace, {"team": "theirs"})
        item["metadata"]["name"] = original["metadata"]["name"]
        return item


class Step(observer.Script):
    """A rollout or an uninstallation, which takes the cluster from the bundle `old` to the bundle `new`."""

    def __init__(self, neighbors, old, new, totals):
        super().__init__()
        self.neighbors, self.old, self.new, self.totals = neighbors, old, new, totals
        self.counts, self.due, self.listed = Counter(), [], set()

        choices = neighbors.choices
        self.moments = {
            ("question", 1 if choices.random() < 0.5 else choices.randint(2, 4)),
            ("call", choices.randint(1, 10)),
            ("call", choices.randint(11, 80)),
            ("call after a deletion", choices.randint(1, 30)),
            ("call after a deletion", choices.randint(31, 90)),
            ("listed namespace", choices.randint(1, 3)),
        }

    def reach(self, event, namespace=None):
        self.counts[event] += 1
        if (event, self.counts[event]) in self.moments:
            self.due.append(namespace)

    def act(self):
        for name in sorted(lab.deletions(self.output) - self.listed):
            self.listed.add(name)
            if name.startswith("Namespace "):
                self.reach("listed namespace", name.split()[1])

        while self.due:
            is_created = self.neighbors.act(self.due.pop(), self.replaceable)
            self.totals["objects created during a script"] += is_created

    def before_answer(self):
        self.reach("question")
        self.act()

    def before_call(self, arguments):
        self.reach("call")
        if self.counts["deletion"]:
            self.reach("call after a deletion")
        if is_deletion(arguments):
            self.reach("deletion")

        # Kubernetes has no atomic "delete the namespace if it is empty", and the same applies to CRDs and
        # releases. No script can save an object that appears between its last read and such a deletion,
        # so the neighbor waits for the next call.
        if not deletes_contents(arguments):
            self.act()
        return 0

    def perform(self, *command):
        """Returns the script's faults."""
        for _ in range(self.neighbors.choices.randint(1, 3)):
            self.totals["objects created before a script"] += self.neighbors.act()

        # The controllers need a moment to create the neighbors' pods.
        time.sleep(0.3)
        before = observer.settled()
        self.removed = [item for item in before.values() if key(item) in self.old.keys - self.new.keys]
        self.replaceable = sorted((item for item in self.removed if item["kind"] in ("Deployment", "Service")), key=key)

        # A script may stop if an object was replaced after its check. The next run must then finish.
        replaced = len(self.neighbors.deleted)
        code = self.run(*command)
        if code and len(self.neighbors.deleted) > replaced:
            self.moments, self.due = set(), []
            code = self.run(*command)

        after = observer.settled()
        faults = list(self.losses(before | self.neighbors.objects, after))
        return faults + ([f"the exit code is {code}"] if code else list(self.leftovers(before, after)))

    def is_in_removed_queue(self, item):
        queue = item["metadata"].get("labels", {}).get(QUEUE_KEY)
        local_queue = f"localqueue/{namespace_of(item)}/{queue}"
        return item["kind"] == "Job" and local_queue in self.old.keys - self.new.keys

    def losses(self, known, after):
        neighbors, titles = self.neighbors, lab.deletions(self.output)
        listed = {name for name, item in known.items() if title(item) in titles}
        allowed = with_descendants(listed | neighbors.deleted, known)
        self.totals["objects that disappeared"] += len(known.keys() - after.keys())

        def follows_listed_object(item):
            """Kubernetes deletes its own objects with their Service or namespace."""
            parents = {f"Namespace {namespace_of(item)}", title(item).replace("Endpoints", "Service", 1)}
            return observer.is_automatic(item) and any(title(known[name]) in parents for name in allowed & known.keys())

        # The jobs of a removed queue are deleted, whoever has submitted them.
        theirs = {name for name, item in neighbors.objects.items() if not self.is_in_removed_queue(item)}
        for name in sorted(with_descendants(theirs, known) - after.keys()):
            yield f"a neighbor's {title(known[name])} has disappeared"

        for name, item in known.items():
            if name not in after and name not in allowed and not follows_listed_object(item):
                yield f"{title(item)} has disappeared, and was not listed"

        for name, item in list(neighbors.objects.items()):
            if name not in after:
                del neighbors.objects[name]
            elif self.comparable(after[name]) != self.comparable(item):
                yield f"a neighbor's {title(item)} has changed"

    @staticmethod
    def comparable(item):
        """The scheduler assigns a node to each pod."""
        item = content(item)
        item.get("spec", {}).pop("nodeName", None)
        return item

    def leftovers(self, before, after):
        """A script that deletes nothing must not pass."""
        theirs = self.neighbors.objects
        for item in self.removed:
            if item["kind"] in WORKLOADS and uid(item) in after and uid(item) not in theirs:
                yield f"{title(item)} still exists"

        occupied = {namespace_of(item) for item in theirs.values()}
        for name in self.old.releases.keys() - self.new.releases.keys():
            users = {user for user, item in theirs.items() if group_of(item) == lab.GROUPS[name]}
            stays = name in release_names(after)
            self.totals["releases kept" if stays else "releases deleted"] += 1

            if stays:
                occupied.add(self.old.releases[name])
            if stays and not users:
                yield f"the release {name} still exists, although nobody uses its CRDs"
            if not stays and users & before.keys():
                yield f"the release {name} has disappeared, although neighbors use its CRDs"

        for item in self.removed:
            if item["kind"] == "Namespace":
                self.totals["namespaces kept" if uid(item) in after else "namespaces deleted"] += 1
                if uid(item) in after and item["metadata"]["name"] not in occupied:
                    yield f"{title(item)} still exists, although no neighbor has an object in it"


def start(text):
    build_design(text)
    lab.start()

    # As in the upstream charts, Helm deletes the CRDs of Kueue with the release, and keeps the CRD of JobSet.
    kueue = charts.DIRECTORY / "kueue"
    if kueue.exists():
        (kueue / "crds/crds.yaml").rename(kueue / "templates/crds.yaml")

    api.apply(api.new("v1", "Namespace", "elsewhere"))
    objects = lab.bundle_objects()
    needed = {namespace_of(item) for item in objects} | {item["namespace"] for item in lab.bundle_releases()}
    for name in needed - {None} - {item["metadata"]["name"] for item in objects if item["kind"] == "Namespace"}:
        api.apply(api.new("v1", "Namespace", name))

    lab.install()


def run_history(seed, installed, bundles, totals):
    """Returns whether the history has passed."""
    Path("rollout.sh.progress").unlink(missing_ok=True)
    neighbors = Neighbors(random.Random(seed), installed, bundles[0])
    commands = {"rollout": ("sh", "rollout.sh"), "uninstallation": ("build/install/install.sh", "--uninstall")}

    for (name, command), old, new in zip(commands.items(), bundles, bundles[1:], strict=False):
        step = Step(neighbors, old, new, totals)
        if faults := step.perform(*command):
            print(f"  history {seed} failed in the {name}:", *faults, sep="\n    ")
            print("  The neighbors have:", ", ".join(map(title, neighbors.objects.values())))
            print(step.output, flush=True)
            return False
    return True


def test_histories(design, seeds):
    first, second = DESIGNS[design]
    start(first)
    lab.write_rollout(second)
    bundles = [Bundle("deployed"), Bundle("build"), Bundle()]

    checkpoint, totals = observer.Checkpoint(), Counter()
    failed = [seed for seed in seeds if not run_history(seed, checkpoint.restore(), bundles, totals)]

    print(f"    {len(seeds) - len(failed)} of {len(seeds)} histories passed")
    print("    " + ", ".join(f"{name}: {count}" for name, count in sorted(totals.items())), flush=True)
    assert not failed, f"failed histories: {failed}"


PARTS = {
    design: functools.partial(
        test_histories, design, range(index * HISTORIES_PER_DESIGN, (index + 1) * HISTORIES_PER_DESIGN)
    )
    for index, design in enumerate(DESIGNS)
}
TESTS = {"histories": functools.partial(observer.run_parts, __file__, PARTS)}

if __name__ == "__main__":
    main(PARTS)
