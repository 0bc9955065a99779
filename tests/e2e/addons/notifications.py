"""Follows alerts from a metric through the rules and routes to the receiver."""

import json
import os
import re
import time
from pathlib import Path

import daemons
import designs
import gpu_operator
import installation
import monitoring
import pod_network
import yaml
from daemons import STATE, eventually
from servers import Exporter, Receiver

from kit import api, control_plane
from kit.bundle import build, edit
from kit.files import write
from kit.runner import aic, sh
from kit.threads import repeat
from workloads import alerts

SLACK = 'alerts { receiver = slack, secret = "hook" }'
WEBHOOK = 'alerts { secret = "hook" }'
QUEUE = "queue team { gpus = 4 }"
# The chart's alerts report a missing target of these jobs.
CONTROL_PLANE = [("up", {"job": job}, 1) for job in ("apiserver", "kube-scheduler", "kube-controller-manager")]
WAITING_JOB = ("kueue_pending_workloads", {"cluster_queue": "team", "status": "active"}, 1)


def xid(code, gpu=3):
    return "DCGM_FI_DEV_XID_ERRORS", {"hostname": "node-1", "gpu": gpu}, code


def long_job(namespace):
    labels = {"job": "kube-state-metrics", "namespace": namespace, "job_name": "long"}
    return [("kube_job_status_start_time", labels, time.time() - 13 * 3600), ("kube_job_status_active", labels, 1)]


def full_quota(namespace):
    """The metrics of the chart's alert `KubeQuotaFullyUsed`, whose severity is `info`."""
    labels = {"job": "kube-state-metrics", "namespace": namespace, "resourcequota": "quota", "resource": "pods"}
    return [("kube_resourcequota", labels | {"type": kind}, 5) for kind in ("used", "hard")]


def own_rules():
    return [rule for item in monitoring.bundle_rules() for group in item["spec"]["groups"] for rule in group["rules"]]


def cluster_series():
    """The series of the workload tests, each with a healthy and a failing value."""
    plan = json.loads(Path("build/plan.json").read_text())
    design = json.loads(aic("build", "--emit", "design"))
    lists = (found for rule in own_rules() for found in re.findall(r'network_up{device=~"(.+?)"', rule["expr"]))
    return list(alerts.series(plan, design, alerts.DCGM_4_8, set("|".join(lists).split("|"))))


def healthy():
    """Only the nodes and one GPU of each report metrics."""
    nodes = [(metric, labels, value) for metric, labels, value, _ in cluster_series() if metric.startswith("kube_node")]
    names = {labels["node"] for _, labels, _ in nodes}
    gpus = [("DCGM_FI_DEV_GPU_TEMP", {"hostname": name, "gpu": 0}, 40) for name in names]
    return CONTROL_PLANE + nodes + gpus


def failing():
    def live(value):
        """promtool's notation `0+9` is a counter that grows by 9 per step."""
        start, _, step = str(value).partition("+")
        return (lambda: float(step) * time.monotonic()) if step else start

    return CONTROL_PLANE + [(metric, labels, live(value)) for metric, labels, _, value in cluster_series()]


def start(series, **other_receivers):
    exporter, receiver = Exporter(series), Receiver()
    urls = {"url": receiver.url} | {key: other.url for key, other in other_receivers.items()}
    monitoring.start(exporter, {"hook": urls})
    return exporter, receiver


def slack_messages(receiver):
    return [f"{part['title']}\n{part['text']}" for message in receiver.messages for part in message["attachments"]]


def slack_message(receiver, title):
    """Waits for a message whose title ends with `title`."""
    found = eventually(lambda: [text for text in slack_messages(receiver) if text.splitlines()[0].endswith(title)], 400)
    assert found, f"no message has the title {title}: {daemons.log('alertmanager').read_text()[-1000:]}"
    if "VERBOSE" in os.environ:
        print(found[0])
    return found[0]


def delivered(receiver):
    """The name and namespace of each alert that a webhook has received."""
    labels = (alert["labels"] for message in receiver.messages for alert in message["alerts"])
    return {(each["alertname"], each.get("namespace")) for each in labels}


def gpu_failure():
    """A GPU falls off the bus while a job waits. Slack gets one message for each, and one for the repair."""
    designs.build(QUEUE, settings=SLACK, ephemeral_metrics=True)
    exporter, receiver = start([*healthy(), xid(79), WAITING_JOB])

    check_gpu_message(receiver)
    assert "cluster_queue=team" in slack_message(receiver, "[FIRING:1] QueueWaiting")

    exporter.series = [*healthy(), xid(0), WAITING_JOB]
    assert "hostname=node-1" in slack_message(receiver, "[RESOLVED] GpusGpuXidReset")
    assert len(receiver.messages) == 3, slack_messages(receiver)


def installed():
    """install.sh and the Prometheus Operator set up the same path, with unchanged waiting times."""
    designs.build(settings=SLACK, ephemeral_metrics=True)
    installation.start(installation.STACK)
    receiver = Receiver(pod_network.LAB)

    installation.install()
    command = re.search(r"`(kubectl .*create secret .*)FILE`", Path("build/install/README.md").read_text())[1]
    write(STATE / "url", f"{receiver.url}\n")
    installation.run(f"{command}{STATE}/url && sh install/ready.sh")
    installation.install_again()

    gpu_operator.exporters["node-1"].series = [xid(79)]
    check_gpu_message(receiver)


def provision_volumes():
    if api.items("storage.k8s.io/v1", "StorageClass"):
        control_plane.provision_volumes()


def installed_with_volume():
    """install.sh applies the StorageClass after the chart, so Helm must not wait for Prometheus's pod."""
    designs.write("storage disk : local_path { metrics = true }")
    edit("node[2]", "node[1]")
    aic("build")
    installation.start(installation.STACK)
    repeat(provision_volumes, pause=2)

    installation.install()
    assert eventually(lambda: installation.pods("prometheus"))

    (claim,) = api.items("v1", "PersistentVolumeClaim")
    assert claim["metadata"]["name"].startswith("prometheus-") and claim["status"]["phase"] == "Bound", claim
    installation.install_again()


def check_gpu_message(receiver):
    message = slack_message(receiver, "[FIRING:1] GpusGpuXidReset")
    for part in ("GPU 3 reports Xid 79.", "hostname=node-1", "Runbook: Drain the node"):
        assert part in message, message
    command = re.search("run `(.+?)` in the bundle", message)[1]
    assert "node-1" in sh("sh", "-c", command, cwd="build")


def info_alerts():
    """InfoInhibitor suppresses only the chart's alerts. A long Job notifies only in an add-on's namespace."""
    designs.build(QUEUE, settings=WEBHOOK, ephemeral_metrics=True)
    idle = ("DCGM_FI_DEV_GPU_UTIL", {"hostname": "node-1", "gpu": 0}, 0)
    jobs = long_job("team") + long_job("monitoring")

    # The faults begin after the start, so that InfoInhibitor reaches Alertmanager before the alerts that it suppresses.
    exporter, receiver = start(healthy())
    exporter.series = [*exporter.series, WAITING_JOB, xid(13), idle, *jobs, *full_quota("other")]

    ours = ("QueueWaiting", "GpusGpuXidApplication", "GpusGpusIdle")
    expected = {(name, None) for name in ours} | {("KubeJobNotCompleted", "monitoring")}
    assert eventually(lambda: delivered(receiver) >= expected), delivered(receiver)

    # The other alerts fire too, and have had the time to arrive.
    assert eventually(lambda: "Watchdog" in monitoring.alert_states())
    time.sleep(15)
    for labels in ('alertname="InfoInhibitor", namespace=""', 'alertname="KubeJobNotCompleted", namespace="team"'):
        assert monitoring.query(f'ALERTS{{{labels}, alertstate="firing"}}'), labels
    states = monitoring.alert_states()
    assert states["KubeQuotaFullyUsed"] == "suppressed", states
    assert all(states[name] == "active" for name in (*ours, "Watchdog", "InfoInhibitor")), states
    assert delivered(receiver) == expected, delivered(receiver)


def every_alert():
    build("production", [("cluster production {", f"cluster production {{\n  {SLACK}")])
    names = {rule["alert"] for rule in own_rules()}

    # These two alerts fire only while the nodes and Ceph report nothing.
    exporter, receiver = start(CONTROL_PLANE)
    for name in ("GpusGpusMissing", "CephHealthUnknown"):
        slack_message(receiver, name)

    exporter.series = [series for series in healthy() if not series[0].startswith("DCGM_")]
    slack_message(receiver, "GpusGpuMetricsMissing")

    exporter.series = failing()
    for name in sorted(names):
        message = slack_message(receiver, f"] {name}")
        assert re.search(rf"^\*{name}\* \(\w+\): \w", message, re.MULTILINE) and "\nRunbook: " in message, message
    print(f"  {len(names)} alerts reached the receiver")


def group_name():
    """A pool has the name of the rule group for queues."""
    designs.build(QUEUE, settings=WEBHOOK, pool="queues", ephemeral_metrics=True)
    _, receiver = start([*healthy(), xid(79), WAITING_JOB])

    expected = {("QueuesGpuXidReset", None), ("QueueWaiting", None)}
    assert eventually(lambda: delivered(receiver) == expected), delivered(receiver)


def own_template():
    """In a string of a design, two braces produce one."""
    addon = """addon kube_prometheus_stack { values { alertmanager { "templateFiles" {
      "mine.tmpl" = "{{{{ define \\"slack.default.text\\" }}}}Call the administrator.{{{{ end }}}}"
    } } } }"""
    designs.build(addon, settings=SLACK, ephemeral_metrics=True)
    _, receiver = start([*healthy(), xid(79)])

    assert slack_message(receiver, "GpusGpuXidReset") == "[FIRING:1] GpusGpuXidReset\nCall the administrator."


def own_route():
    addon = """addon kube_prometheus_stack { values { alertmanager { config {
      route { routes = [{ receiver = "pager", matchers = ["severity = critical"] }] }
      receivers = [
        { name = "alerts", webhook_configs = [{ url_file = "/etc/alertmanager/secrets/hook/url" }] },
        { name = "pager", webhook_configs = [{ url_file = "/etc/alertmanager/secrets/hook/pager" }] },
      ]
    } } } }"""
    designs.build(QUEUE, addon, settings=WEBHOOK, ephemeral_metrics=True)
    pager = Receiver()
    _, receiver = start([*healthy(), xid(79), WAITING_JOB], pager=pager)

    assert eventually(lambda: delivered(pager) and ("QueueWaiting", None) in delivered(receiver)), delivered(receiver)
    assert delivered(pager) == {("GpusGpuXidReset", None)}, delivered(pager)
    assert not delivered(pager) & delivered(receiver), delivered(receiver)


def static_targets():
    """Under Argo CD, scrape jobs replace the chart's Endpoints and ServiceMonitors of the control plane."""
    ports = {"kube-etcd": 2381, "kube-controller-manager": 10257, "kube-scheduler": 10259}
    designs.build(settings="gitops = argocd, observability {}", ephemeral_metrics=True)
    chart = monitoring.render()

    monitors = [item["metadata"]["name"] for item in monitoring.of_kind(chart, "ServiceMonitor")]
    assert monitors and not [name for name in monitors if name.endswith(tuple(ports))], monitors
    assert not monitoring.of_kind(chart, "Endpoints")

    (prometheus,) = monitoring.of_kind(chart, "Prometheus")
    reference = prometheus["spec"]["additionalScrapeConfigs"]
    jobs = yaml.safe_load(monitoring.secret(chart, reference["name"])[reference["key"]])
    targets = {job["job_name"]: job["static_configs"][0]["targets"] for job in jobs}
    assert targets == {job: [f"10.10.0.{host}:{port}" for host in (2, 3, 4)] for job, port in ports.items()}, targets

    write("/run/secrets/kubernetes.io/serviceaccount/token", "unused")
    write(STATE / "jobs.yaml", json.dumps({"scrape_configs": jobs}))
    monitoring.promtool("check", "config", STATE / "jobs.yaml")

    # The chart keeps its rules for these jobs.
    rules = json.dumps(monitoring.of_kind(chart, "PrometheusRule"))
    for name in ("etcdMembersDown", "KubeControllerManagerDown", "KubeSchedulerDown"):
        assert name in rules, name


TESTS = {
    "slack": gpu_failure,
    "installed": installed,
    "installed-volume": installed_with_volume,
    "info": info_alerts,
    "every": every_alert,
    "group-name": group_name,
    "own-template": own_template,
    "own-route": own_route,
    "static-targets": static_targets,
}
