"""Checks that a second installation of a bundle restarts no pod."""

import contextlib
import time

from kit.control_plane import items
from kit.runner import sh

# Operators react after the installation has returned.
QUIET_SECONDS = 20


def title(item):
    return "{kind} {namespace}/{name}".format(kind=item["kind"], **item["metadata"])


def identity(item):
    """A changed template also counts, because a DaemonSet with `OnDelete` restarts its pods later."""
    if item["kind"] != "Pod":
        return item["metadata"]["uid"], item["spec"]["template"]

    restarts = sum(container["restartCount"] for container in item["status"].get("containerStatuses", []))
    return item["metadata"]["uid"], item["metadata"].get("deletionTimestamp"), restarts


def snapshot():
    found = items("pods,deployments,daemonsets,statefulsets")
    return {title(item): identity(item) for item in found if item["status"].get("phase") != "Succeeded"}


def settled_snapshot(pause):
    current = snapshot()
    for _ in range(15):
        pause(QUIET_SECONDS)
        previous, current = current, snapshot()
        if current == previous:
            return current
    raise AssertionError(f"these objects keep changing: {changed(previous, current)}")


def changed(before, after):
    return sorted(name for name in before | after if before.get(name) != after.get(name))


@contextlib.contextmanager
def forbidden(pause=time.sleep):
    """`pause` waits for a number of seconds, while the lab's kubelets keep working."""
    version = sh("helm", "version", "--short").strip()
    assert version.startswith("v4."), f"Helm {version} does not use server-side apply"

    before = settled_snapshot(pause)
    pods = [name for name in before if name.startswith("Pod ")]
    assert pods, "the first installation has started no pod"

    yield

    restarted = changed(before, settled_snapshot(pause))
    assert not restarted, f"the second installation has changed {restarted}"
    print(f"ok   the second installation with Helm {version} keeps all {len(pods)} pods", flush=True)
