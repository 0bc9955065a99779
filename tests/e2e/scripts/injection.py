"""Makes each external call of a script fail in turn, and judges what the script does then."""

import random
import re
from collections import Counter
from dataclasses import dataclass, field


@dataclass
class Scenario:
    command: str
    # Shell commands that create the state before the command.
    setup: str = ""
    # If this command succeeds, the playbook takes the work as done.
    check: str = ""
    # A shell condition that must hold after every run, even a failed one.
    invariant: str = ""
    # A shell condition that must hold after a run without a fault.
    result: str = ""
    # Patterns of calls whose failure does not fail the script, each with the reason.
    optional: dict = field(default_factory=dict)
    # A pattern of files that a failed run may remove, because it has a copy of them.
    replaced: str = "^$"
    # Text with which the script records a failed measurement, and continues.
    recorded_as: str = ""
    # Whether the script polls until a deadline, so that a failed attempt adds no call.
    polls: bool = False


FALSE_SUCCESS = "false success"


def differences(expected, found, call):
    """A run may repeat or add an effect. Temporary files can remain if their removal is what failed."""
    names = {name for name in expected | found if expected.get(name) != found.get(name)}
    names -= {name for name in found if name.startswith("effect: ")}
    if call.startswith(("rm", "umount")):
        names = {name for name in names if "TEMP" not in name}
    return sorted(names)


class Trial:
    def __init__(self, machine, scenario):
        self.machine, self.scenario = machine, scenario
        machine.prepare(scenario.setup)
        machine.reset()
        self.before = machine.state()

        self.reference = machine.run(scenario.command)
        self.after = machine.state()

    def faults(self, sample):
        """Each call with the number of its occurrence."""
        counts = sorted(Counter(self.reference.calls).items())
        faults = [(call, occurrence + 1) for call, count in counts for occurrence in range(count)]
        if sample and sample < len(faults):
            return random.Random(self.scenario.command).sample(faults, sample)
        return faults

    def is_done(self):
        return bool(self.scenario.check) and self.machine.run(self.scenario.check).code == 0

    def holds(self, condition):
        return not condition or self.machine.run(condition, PATH="/usr/bin").code == 0

    def works_without_fault(self):
        scenario = self.scenario
        if self.reference.code or scenario.check and not self.is_done():
            return False
        return self.holds(scenario.invariant) and self.holds(scenario.result)

    def inject(self, call, occurrence):
        """Returns the script's mistake, if any."""
        self.machine.reset()
        run = self.machine.run(self.scenario.command, FAULT_CALL=call, FAULT_OCCURRENCE=str(occurrence))
        if run.calls.count(call) < occurrence:
            return "the call did not occur again"
        return self.judge_failure(call, run) if run.code else self.judge_success(call, run)

    def judge_success(self, call, run):
        if self.scenario.recorded_as and self.scenario.recorded_as in run.output:
            return None
        if any(re.search(pattern, call) for pattern in self.scenario.optional):
            return None

        if missing := differences(self.after, self.machine.state(), ""):
            return f"{FALSE_SUCCESS}: the result differs in {missing[:3]}"
        is_repeated = run.calls.count(call) > self.reference.calls.count(call)
        if not is_repeated and not (self.scenario.polls and run.output != self.reference.output):
            return f"{FALSE_SUCCESS}: the call was neither repeated nor reported"
        return None

    def judge_failure(self, call, run):
        machine, scenario = self.machine, self.scenario
        lost = (self.before.keys() & self.after.keys()) - machine.state().keys()
        # A service that is restarted can be stopped in between.
        lost = [name for name in lost if not re.search(f"^/world/active-|{scenario.replaced}", name)]
        if lost:
            return f"deleted {lost}"
        if not self.holds(scenario.invariant):
            return "broke the invariant"

        if not self.is_done():
            second = machine.run(scenario.command)
            if second.code:
                return f"the second run failed: {second.output[-200:]}"
        if missing := differences(self.after, machine.state(), call):
            return f"the second run left {missing[:3]}"

        if "injected failure" not in run.output and not scenario.recorded_as:
            return "hid the program's error"
        return None
