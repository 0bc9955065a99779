"""Runs Prometheus and Alertmanager with the objects of the real chart. It stands in for the Prometheus Operator."""

import base64
import json
import os
import shutil
import signal
import urllib.parse
import urllib.request
from pathlib import Path

import daemons
import yaml
from daemons import STATE, eventually

from kit.bundle import load, objects
from kit.files import write
from kit.runner import sh

RELEASE = "kube-prometheus-stack"
PROMETHEUS = "127.0.0.1:9090"
ALERTMANAGER = "127.0.0.1:9093"


def debian(path):
    """A file of the unpacked Debian packages."""
    return Path(os.environ["AIC_PROMETHEUS"], path)


def values():
    applications = Path("build/install/argocd/applications.yaml")
    if not applications.exists():
        return Path(f"build/install/{RELEASE}/values.yaml").read_text()

    (application,) = (item for item in load(applications.read_text()) if item["metadata"]["name"] == RELEASE)
    return json.dumps(application["spec"]["source"]["helm"]["valuesObject"])


def render():
    chart = Path(os.environ["AIC_ADDONS"], "charts", RELEASE)
    options = ["--namespace=monitoring", "--kube-version=1.34.0", "--values=-"]
    return load(sh("helm", "template", RELEASE, chart, *options, stdin=values()))


def of_kind(items, kind):
    return [item for item in items if item["kind"] == kind]


def secret(chart, name):
    (found,) = (item for item in of_kind(chart, "Secret") if item["metadata"]["name"] == name)
    return {key: base64.b64decode(value).decode() for key, value in found["data"].items()}


def bundle_rules():
    return of_kind(objects("build/kubernetes/observability"), "PrometheusRule")


def promtool(*arguments):
    return sh(debian("usr/bin/promtool"), *arguments)


def get(address, path):
    try:
        with urllib.request.urlopen(f"http://{address}{path}", timeout=30) as response:
            return json.load(response)
    except OSError:
        return None


def query(expression, address=PROMETHEUS):
    answer = get(address, f"/api/v1/query?query={urllib.parse.quote(expression)}")
    return answer["data"]["result"] if answer else []


def alert_states():
    """The state of each alert in Alertmanager, by name: `active` or `suppressed`."""
    return {alert["labels"]["alertname"]: alert["status"]["state"] for alert in get(ALERTMANAGER, "/api/v2/alerts")}


def start_alertmanager(chart, secrets):
    """`secrets` has the data of the user's Secrets by name. Only the waiting times of the route change."""
    daemons.make_private("/etc")
    (alertmanager,) = of_kind(chart, "Alertmanager")
    for name in alertmanager["spec"].get("secrets", []):
        for key, text in secrets[name].items():
            write(f"/etc/alertmanager/secrets/{name}/{key}", text)

    files = secret(chart, f"alertmanager-{alertmanager['metadata']['name']}")
    configuration = yaml.safe_load(files["alertmanager.yaml"])
    configuration["route"].update(group_wait="10s", group_interval="5s")
    for name, text in (files | {"alertmanager.yaml": json.dumps(configuration)}).items():
        write(f"/etc/alertmanager/config/{name}", text)

    # Debian's program reads the default templates from this directory.
    daemons.make_private("/usr/share")
    templates = "usr/share/prometheus/alertmanager"
    shutil.copytree(debian(templates), f"/{templates}", dirs_exist_ok=True, symlinks=True)

    options = ["--config.file=/etc/alertmanager/config/alertmanager.yaml", f"--storage.path={STATE}/alertmanager"]
    options += [f"--web.listen-address={ALERTMANAGER}", "--cluster.listen-address="]
    daemons.start("alertmanager", debian("usr/bin/prometheus-alertmanager"), *options)
    assert eventually(lambda: get(ALERTMANAGER, "/api/v2/status"))


def start_prometheus(jobs):
    configuration = {
        "global": {
            "scrape_interval": "2s",
            "evaluation_interval": "3s",
            "external_labels": {"prometheus": f"monitoring/{RELEASE}-prometheus"},
        },
        "alerting": {"alertmanagers": [{"static_configs": [{"targets": [ALERTMANAGER]}]}]},
        "rule_files": ["rules/*.yaml"],
        "scrape_configs": jobs,
    }
    write(STATE / "prometheus.yaml", json.dumps(configuration))

    options = ["--config.file=prometheus.yaml", "--storage.tsdb.path=series", f"--web.listen-address={PROMETHEUS}"]
    daemons.start("prometheus", debian("usr/bin/prometheus"), *options)
    assert eventually(lambda: query("up == 1"))


def load_rules(items):
    """Writes one file per PrometheusRule, as the operator does. Each `for` becomes six seconds."""
    for item in items:
        for rule in (rule for group in item["spec"]["groups"] for rule in group["rules"] if "for" in rule):
            rule["for"] = "6s"
        write(STATE / "rules" / f"{item['metadata']['name']}.yaml", yaml.safe_dump(item["spec"]))

    daemons.processes["prometheus"].send_signal(signal.SIGHUP)
    has_rules = eventually(lambda: query('ALERTS{alertname="Watchdog"}'))
    assert has_rules, daemons.log("prometheus").read_text()[-2000:]

    # After a reload, Prometheus drops alerts until it finds Alertmanager again, and resends them a minute later.
    assert eventually(lambda: get(PROMETHEUS, "/api/v1/alertmanagers")["data"]["activeAlertmanagers"])


def start(exporter, secrets):
    chart = render()
    start_alertmanager(chart, secrets)
    start_prometheus([{"job_name": "lab", "honor_labels": True, "static_configs": [{"targets": [exporter.address]}]}])
    load_rules(of_kind(chart, "PrometheusRule") + bundle_rules())
