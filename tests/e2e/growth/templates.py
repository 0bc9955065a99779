"""Grows the tutorial's cluster and the templates to four times their size by following the messages."""

import re

from cases import output
from life import count_of, follow_help, lock_and_build, param, replace_count
from locks import Lock

from kit.runner import REPOSITORY

STEPS = 3


def scale(*counts):
    """Returns an edit that takes each count from `factor - 1` to `factor` times its first value."""

    def edit(text, factor):
        for count in counts:
            match = re.search(count, text)
            text = replace_count(text, match, int(match[1]) // (factor - 1) * factor)
        return text

    return edit


def grow_inference(text, factor):
    name = f"box{factor}"
    text = re.sub(r"attach = \[?(.*?port\[0\])\]?, existing", rf"attach = [\1, {name}.lan.port[0]], existing", text)
    text = re.sub(r"pool gpus { hosts = \[?(.*?)\]? }", rf"pool gpus {{ hosts = [\1, {name}] }}", text)
    return f"{text}\nhost {name} : server_2u {{ gpu = l40s, gpus = 2, address = 192.168.1.{210 + factor} }}\n"


def grow_university(text, factor):
    text = text.replace("hosts = [old, ", f"hosts = [old, more{factor}, ")
    return f"{text}\nhost more{factor}[5] : server_4u {{ gpu = rtx_a6000, gpus = 4, memory = 256GiB }}\n"


def grow_serving(text, factor):
    """The template has one spare host in addition to `model_hosts`."""
    return replace_count(text, re.search(param("model_hosts"), text), 2 * factor - 1)


GROWTH = {
    "tutorial": scale(count_of("rack train")),
    "starter": scale(count_of("host gpu")),
    "workstations": scale(count_of("host ws")),
    "training": scale(count_of("rack gpu")),
    "inference": grow_inference,
    "cloud": scale(count_of("host gpu"), count_of("host cpu")),
    "existing": scale(count_of("host worker")),
    "university": grow_university,
    "production": scale(
        *map(param, ["job_hosts", "spare_hosts", "cpu_hosts", "ceph_hosts", "gpu_racks", "infra_racks"])
    ),
    "serving": grow_serving,
}


def tutorial():
    """The tutorial's design."""
    return re.findall(r"```aic\n(.*?)```", (REPOSITORY / "docs/tour.md").read_text(), re.DOTALL)[0]


def quadruple(project, name):
    output(project, "new", str(project.folder), "--like", "starter" if name == "tutorial" else name)
    if name == "tutorial":
        project.write(tutorial())
    output(project, "lock")

    for factor in (2, 3, 4):
        before = Lock(project)
        project.write(GROWTH[name](project.text, factor))
        edited, trail = project.save(), []

        outcome, _ = follow_help(project, STEPS, trail)
        if not outcome.is_deployable or not lock_and_build(project, trail):
            project.restore(edited)
            raise AssertionError("\n".join([f"at {factor} times the size: {outcome.value}", *trail]))
        before.require_same_identities(Lock(project))
    return []
