"""The namespaces of a queue's list share one quota, which is smaller than the pool."""

import threading
import time

import lab
from jobs import bundle, kubelet, observe

from kit.bundle import DESIGN

CLUSTER = """\
use std
cluster lab { kubernetes = "1.34", existing = [kubernetes], scheduler = volcano }
host node[4] : server_4u { gpu = l40s, gpus = 4 }
pool gpus { hosts = node }
queue team { gpus = 4, namespace = ["vision", "speech"] }

let job = { image = "registry.example.com/app:1", replicas = 0, gpus = 4, cpu = 4, memory = 16GiB }
workload see : batch { ..job }
workload hear : batch { ..job, namespace = "speech" }
"""


def test() -> None:
    lab.start_control_plane("--service-cluster-ip-range=10.96.0.0/16", "--use-service-account-credentials")
    threading.Thread(target=kubelet.run, daemon=True).start()
    DESIGN.write_text(CLUSTER)
    bundle.install()

    bundle.apply(bundle.runs("see", "first"))
    observe.expect(first=1)

    for holder, waiting, template, namespace in (
        ("first", "second", "hear", "speech"),
        ("second", "third", "see", "vision"),
    ):
        bundle.apply(bundle.runs(template, waiting))
        time.sleep(4 * observe.CYCLES)
        assert observe.started() == {holder: 1}, f"{waiting} exceeds the quota:\n{observe.describe()}"

        observe.finish(holder)
        observe.expect(**{waiting: 1})
        assert observe.running(waiting)[0]["metadata"]["namespace"] == namespace


TESTS = {"namespaces-volcano": test}
