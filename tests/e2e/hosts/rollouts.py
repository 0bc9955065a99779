"""The printed rollout script retires a pool and renames a host, while a client calls a service."""

import collections
import contextlib
import http.client
import json
import re
import shutil
import threading
from pathlib import Path

import lab
from operations import nodes, reinstall, shell, use_inventory

from kit.runner import aic
from stock.user import HOME, get, play

DESIGN = Path("cluster.aic")
GATEWAY = "10.10.0.6"


def request():
    """Returns the status or the error. A failed request is not repeated."""
    try:
        with contextlib.closing(http.client.HTTPConnection(GATEWAY, timeout=30)) as connection:
            connection.request("GET", "/")
            return connection.getresponse().status
    except OSError as error:
        return str(error)


@contextlib.contextmanager
def client():
    answers, finished = collections.Counter(), threading.Event()

    def call():
        while not finished.wait(0.5):
            answers[request()] += 1

    thread = threading.Thread(target=call, daemon=True)
    thread.start()
    yield

    assert thread.is_alive(), "the client has stopped early"
    finished.set()
    thread.join()
    assert set(answers) == {200}, answers
    print(f"  all {answers[200]} requests got status 200", flush=True)


def edit(pattern, replacement):
    text, count = re.subn(pattern, replacement, DESIGN.read_text())
    assert count, pattern
    DESIGN.write_text(text)


def manual_steps():
    """Runs the script, which stops at each manual step. Yields the instruction, then confirms it and resumes."""
    Path("rollout.sh").write_text(aic("rollout", "build", "--script"))
    aic("build")
    aic("lock")

    run = shell("sh rollout.sh --yes", fails=None)
    while run.code:
        run.says("Is this done? [y/N] Stopped.")
        instruction = run.text.rpartition("By hand: ")[2].partition("\nIs this done?")[0]
        print(f"  by hand: {instruction}", flush=True)
        yield instruction

        run = shell("sh rollout.sh --yes", fails=None, answers="y\n")
    run.says("The rollout is complete.")


def replica_hosts():
    pods = get("pods", "-n", "web", "--field-selector=status.phase=Running")["items"]
    return sorted(pod["spec"]["nodeName"] for pod in pods if "deletionTimestamp" not in pod["metadata"])


def retire_pool():
    assert replica_hosts() == ["b-old-0", "b-old-1"], replica_hosts()
    edit(r"(rack b|pool legacy) .*\n", "")
    edit("= legacy", "= current")

    for instruction in manual_steps():
        if "to remove" in instruction:
            for name in lab.hosts.keys() & instruction.split():
                lab.hosts[name].off()

    assert set(nodes()) == {"a-head", "a-worker"}, list(nodes())
    assert len(replica_hosts()) == 2 and set(replica_hosts()) <= set(nodes()), replica_hosts()


def rename_in_inventory(old, new):
    inventory = json.loads((HOME / "hosts.yml").read_text())
    inventory["all"]["hosts"][new] = inventory["all"]["hosts"][old]
    (HOME / "hosts.yml").write_text(json.dumps(inventory))


def rename_host():
    edit(r"(host worker .*) }", r'\1, hostname = "serve" }')
    aic("replan", "a.worker")

    for instruction in manual_steps():
        assert not re.search(r"cables? to ", instruction), instruction
        if "reinstall" in instruction:
            reinstall("a-worker")
            rename_in_inventory("a-worker", "serve")

    host = lab.hosts["a-worker"]
    assert set(nodes()) == {"a-head", "serve"} and host.run("uname -n") == "serve\n", list(nodes())

    node = nodes()["serve"]
    assert {"type": "InternalIP", "address": host.address} in node["status"]["addresses"]
    assert node["metadata"]["labels"]["aic.local.node-restriction.kubernetes.io/pool"] == "current"
    assert node["status"]["allocatable"]["nvidia.com/gpu"] == "2" and not node["spec"].get("unschedulable")


def retire_and_rename():
    shutil.copy(Path(__file__).with_name("rollouts.aic"), DESIGN)
    aic("lock")
    aic("build")
    lab.start()
    play("site.yml").says("Ready nodes: 4.")
    use_inventory()

    for change in (retire_pool, rename_host):
        with client():
            change()


TESTS = {"retire-and-rename": retire_and_rename}
