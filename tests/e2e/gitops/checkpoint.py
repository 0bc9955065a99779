"""The rollout that removes a training job waits for its checkpoint before the push."""

import cases
import rollout
import user
from delivery import Delivery, eventually
from programs import STATE

from kit.threads import repeat

# mocks/kubectl uses both paths.
CHECKPOINTS = STATE / "checkpoints"
LISTINGS = STATE / "exec.log"


def test(controller):
    delivery = Delivery(controller, "checkpoint")
    delivery.install()
    delivery.follow_readme()
    delivery.settle()
    eventually(lambda: not (user.running_pods("fit") and user.running_pods("web")) and "a workload has not started")
    job, web, commit = user.running_pods("fit"), user.running_pods("web"), delivery.commit

    def train():
        """The job writes its checkpoint only after the script has looked three times, and before any push."""
        is_awaited = LISTINGS.exists() and len(LISTINGS.read_text().splitlines()) >= 3
        if is_awaited and delivery.commit == commit and user.running_pods("fit") == job:
            (CHECKPOINTS / "step-1").mkdir(parents=True, exist_ok=True)

    repeat(train)
    delivery.remove("workload fit")
    pushes = rollout.follow(delivery)
    assert CHECKPOINTS.exists(), "the job was removed before its checkpoint"
    assert pushes == 1, pushes

    eventually(lambda: user.running_pods("fit"))
    assert not delivery.live("JobSet/fit")
    assert delivery.live("PersistentVolumeClaim/runs")["status"]["phase"] == "Bound"
    assert user.running_pods("web") == web
    cases.push_without_change(delivery)
