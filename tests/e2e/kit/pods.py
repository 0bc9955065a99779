"""The parts of a kubelet that the labs need to run pods as processes."""

import re

from kit import api


def expand(text, variables):
    """Like a kubelet, keeps `$(NAME)` if NAME is not defined."""
    return re.sub(r"\$\((\w+)\)", lambda match: variables.get(match[1], match[0]), text)


def environment(container, resolve, inherited):
    """A container's variables. `resolve` returns the value of a `valueFrom` source."""
    variables = dict(inherited)
    for entry in container.get("env", []):
        source = entry.get("valueFrom")
        variables[entry["name"]] = resolve(source) if source else expand(entry.get("value", ""), variables)
    return variables


def setpriv(context):
    """The command prefix that applies the user, the groups and the added capabilities of a security context."""
    added = "".join(f",+{name.lower()}" for name in context["capabilities"].get("add", []))
    return [
        "setpriv",
        f"--reuid={context.get('runAsUser', 0)}",
        f"--regid={context.get('runAsGroup', 0)}",
        f"--groups={context['fsGroup']}" if "fsGroup" in context else "--clear-groups",
        f"--bounding-set=-all{added}",
        "--inh-caps=-all",
        "--no-new-privs",
    ]


def bound_pods():
    """The pods that have a node, by UID."""
    return {pod["metadata"]["uid"]: pod for pod in api.items("v1", "Pod") if "nodeName" in pod["spec"]}


def synchronize_workers(workers, bound, new_worker):
    """Keeps one thread per bound pod in `workers`. A thread must end after its event `deleted` is set."""
    for uid in workers.keys() - bound.keys():
        workers.pop(uid).deleted.set()

    for uid, pod in bound.items():
        if uid not in workers:
            workers[uid] = new_worker(pod)
            workers[uid].start()
        if "deletionTimestamp" in pod["metadata"]:
            workers[uid].deleted.set()
            if not workers[uid].is_alive():
                api.delete(pod)
