"""Asks the real kubelet whether it admits seeded random pods."""

import csv
import io
import json
import random

from kit import records
from kit.namespaces import wait
from kit.runner import sh

RECORD = records.DATA / "kubelet-verdicts.csv"


def shapes():
    generator = random.Random(47)
    for policy, count in (("single_numa_node", 14), ("restricted", 18), ("best_effort", 5), ("none", 3)):
        for _ in range(count):
            yield {
                "policy": policy,
                "gpus": generator.choice([0, 1, 2, 2, 3, 4]),
                "millicores": generator.choice([1500, 2000, 2000, 4000, 4000, 6000, 8000]),
                "memory_mib": generator.choice([256, 1024, 2048, 2900, 3600, 5000]),
                "hugepages_mib": generator.choice([0, 0, 128, 256, 384]),
            }


def admit(shape):
    limits = {
        "nvidia.com/gpu": shape["gpus"],
        "cpu": f"{shape['millicores']}m",
        "memory": f"{shape['memory_mib']}Mi",
        "hugepages-2Mi": f"{shape['hugepages_mib']}Mi",
    }
    limits = {name: amount for name, amount in limits.items() if amount not in (0, "0Mi")}
    container = {"name": "test", "image": "example.test/shell:1", "resources": {"limits": limits}}
    spec = {"nodeName": "numa", "hostNetwork": True, "terminationGracePeriodSeconds": 1, "containers": [container]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "test"}, "spec": spec}
    sh("kubectl", "create", "-f", "-", stdin=json.dumps(pod))

    def verdict():
        status = json.loads(sh("kubectl", "get", "pod", "test", "-o", "json"))["status"]
        return status["phase"] != "Pending" and status.get("reason", status["phase"])

    result = wait(verdict, 300)
    sh("kubectl", "delete", "pod", "test")
    return result


def compare(rows):
    text = io.StringIO()
    table = csv.DictWriter(text, rows[0], lineterminator="\n")
    table.writeheader()
    table.writerows(rows)

    records.compare(RECORD, text.getvalue())
