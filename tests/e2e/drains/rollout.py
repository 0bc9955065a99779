"""Runs the commands of a rollout, and replaces each playbook with its requests to the Kubernetes API."""

import os
import re
import shlex
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import stand_ins
import state
import yaml
from stand_ins import Pods

from kit import api
from kit.bundle import install_plan, planned_nodes
from kit.threads import background

# A wait is stuck if it is blocked, and no pod has changed for this time. kubectl repeats an eviction every 5 s.
STUCK_SECONDS = 20
# The limit for a command that is slow or makes progress, which is also its AIC_TIMEOUT.
LONGEST_SECONDS = 240

PLAYBOOK = re.compile(r"\(cd ansible && ansible-playbook (.*)\)")
WAITS_FOR_PODS = re.compile(r"rollout status|kubectl .*\bwait\b|ready\.sh(?!.*--only)")
IF_PENDING = re.compile(r"# If pods of `(.+)` stay pending")
SCALES_TO_ZERO = re.compile(r"""set deployment/(\S+) '{"replicas":0}'""")
MANAGER_SETTINGS = ("cpuManager", "memoryManager", "topologyManager", "reserved", "kubeReserved", "systemReserved")


class Failed(Exception):
    """A command of the rollout has failed or is stuck."""


def disruptive_settings(bundle: Path, host: dict) -> dict[str, object]:
    """The inputs of the host's steps that need a drain, as aic_files.py, aic_steps.py and aic-host.sh read them."""
    plan = install_plan(bundle)
    steps = {step["name"] for step in plan["steps"] if step.get("disruption") and step["phase"] == "host"}

    found: dict[str, object] = {}
    for file in plan["files"]:
        if file.get("pool", host["pool"]) != host["pool"]:
            continue

        text = (bundle / file["source"]).read_text()
        if file.get("per_host"):
            text = text.partition(f"# host: {host['name']};")[2].partition("\n")[2].partition("\n---\n")[0]

        if file.get("step") in steps:
            found[file["path"]] = [line for line in text.splitlines() if line.strip() and line.split()[0] != "#"]
        elif file.get("step") == "kubelet":
            found["managers"] = {k: v for k, v in yaml.safe_load(text).items() if k.startswith(MANAGER_SETTINGS)}
    return found


class Rollout:
    def __init__(self, old: Path, new: Path, pods: Pods, log: Callable[[str], None]) -> None:
        self.bundle, self.pods, self.log = new, pods, log
        self.hosts = {host["name"]: host for host in planned_nodes(new)}

        self.settings = {host["name"]: disruptive_settings(old, host) for host in planned_nodes(old)}
        self.releases = dict.fromkeys(self.settings, install_plan(old)["release"])

        self.current = ""
        self.finished: list[str] = []
        self.skipped: list[str] = []
        # The pending server whose advice the lab follows, and the Deployments that this advice has stopped.
        self.advised = ""
        self.stopped_on_advice: set[str] = set()

    def follow(self, steps: list[dict]) -> None:
        for step in steps:
            self.log(f"== {step['title']}")
            for command in step["commands"] + step["check"]:
                self.current = command
                self.follow_command(command)

        self.current = "the wait after the last step"
        self.settle()

    def follow_command(self, command: str) -> None:
        self.log(command if command.startswith("#") else f"$ {command}")
        if self.advised and command.startswith("#   "):
            self.follow_advice(command.removeprefix("#   "))
            return

        advice = IF_PENDING.match(command)
        self.advised = advice[1] if advice and self.stays_pending(advice[1]) else ""
        if command.startswith(("# By hand", "helm ")):
            self.skipped.append(command)
        if command.startswith(("#", "helm ")):
            return

        if playbook := PLAYBOOK.fullmatch(command):
            self.play(*shlex.split(playbook[1]))
        else:
            assert "ansible-playbook" not in command, f"the lab cannot read this command: {command}"
            self.run(command)
        self.finished.append(command)

    def stays_pending(self, server: str) -> bool:
        """Waits until the pods have stopped changing."""
        began = time.monotonic()
        while time.monotonic() - max(began, self.pods.changed_at) < 3 * stand_ins.START_SECONDS:
            time.sleep(0.3)
        return any(stand_ins.workload_of(pod).endswith(f"/{server}") for pod in self.pods.having("unschedulable"))

    def follow_advice(self, line: str) -> None:
        if not line.startswith("Wait until"):
            self.stopped_on_advice.update(f"Deployment {name}" for name in SCALES_TO_ZERO.findall(line))
            self.run(line)
        elif self.stays_pending(self.advised):
            raise Failed(f"the advice for {self.advised} does not help: {self.pending()}")

    def is_idle(self, since: float) -> bool:
        return time.monotonic() - max(since, self.pods.changed_at) > STUCK_SECONDS

    def pending(self) -> str:
        reasons = {
            stand_ins.workload_of(pod): api.condition(pod, "PodScheduled").get("message", "").partition(". ")[0]
            for pod in self.pods.having("unschedulable")
        }
        return "; ".join(f"a pod of {name} is pending ({reason})" for name, reason in reasons.items())

    def run(self, command: str) -> None:
        if "install/install.sh" in command:
            self.skipped.append(f"Helm in: {command}")

        began, lines, refusals = time.monotonic(), [], []
        process = subprocess.Popen(
            ["sh", "-ec", command],
            cwd=self.bundle,
            env=os.environ | {"AIC_TIMEOUT": str(LONGEST_SECONDS)},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )

        def read() -> None:
            for line in process.stdout or []:
                lines.append(line.rstrip())
                self.log(f"  | {lines[-1]}")
                if "Cannot evict pod" in line:
                    refusals.append(time.monotonic())

        def is_blocked() -> bool:
            is_refused = any(moment > self.pods.changed_at + STUCK_SECONDS / 2 for moment in refusals)
            return is_refused or bool(WAITS_FOR_PODS.search(command) and self.pending())

        background(read)
        while process.poll() is None:
            time.sleep(0.1)
            if (self.is_idle(began) and is_blocked()) or time.monotonic() - began > LONGEST_SECONDS:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
                raise Failed(f"`{command}` is stuck: {' '.join(lines[-1:])} {self.pending()}")

        if process.returncode:
            time.sleep(0.2)
            raise Failed(f"`{command}` exits with {process.returncode}: {' '.join(lines[-6:])}")

    def settle(self) -> None:
        """ready.sh does not wait for the Deployments of manifests."""
        began = time.monotonic()
        while names := state.unfinished(self.pods):
            if self.is_idle(began):
                raise Failed(f"after the last step, the update of {', '.join(names)} is stuck: {self.pending()}")
            time.sleep(0.3)

    # Playbooks

    def play(self, playbook: str, *arguments: str) -> None:
        options = list(zip(arguments[::2], arguments[1::2], strict=True))
        variables = dict(value.split("=", 1) for option, value in options if option == "-e")

        if playbook == "remove.yml":
            for action in ("describe", "leave", "forget"):
                self.run(f"sh install/operate.sh {action} {variables['aic_remove']}")
            return

        assert playbook in ("site.yml", "upgrade.yml"), f"the lab has no substitute for {playbook}"
        assert playbook == "upgrade.yml" or ("--skip-tags", "addons") in options, "the lab installs no add-ons"
        assert variables.get("aic_batch", "1") == "1", "the lab updates one host at a time"

        names = dict(options)["--limit"].split(",")
        for name in sorted(names, key=lambda name: name not in self.settings):
            if name in self.settings:
                self.update(self.hosts[name], playbook == "upgrade.yml")
            else:
                self.join(self.hosts[name])

    def join(self, host: dict) -> None:
        stand_ins.add_node(host)
        self.settings[host["name"]] = disruptive_settings(self.bundle, host)
        self.releases[host["name"]] = install_plan(self.bundle)["release"]

    def update(self, host: dict, upgrades: bool) -> None:
        """Follows tasks/configure.yml, tasks/drain.yml and tasks/ready.yml."""
        name, settings = host["name"], disruptive_settings(self.bundle, host)
        release = install_plan(self.bundle)["release"] if upgrades else self.releases[name]
        if (settings, release) == (self.settings[name], self.releases[name]):
            self.log(f"  {name} needs no drain")
            return

        was_cordoned = name in state.cordoned()
        self.run(f"kubectl drain {name} --ignore-daemonsets --delete-emptydir-data --timeout={LONGEST_SECONDS}s")

        status = {key: host[key] for key in ("capacity", "allocatable")}
        api.merge(api.new("v1", "Node", name), {"status": status}, "/status")
        self.settings[name], self.releases[name] = settings, release

        if not was_cordoned:
            self.run(f"kubectl uncordon {name}")
