"""Follows a server's metric through the Prometheus Operator, Prometheus and a provider to the number of pods."""

import collections
import functools

import designs
import installation
import kubelet
import monitoring
import pod_network
import replicas
from daemons import eventually
from installation import STACK, pods
from replicas import HPA
from servers import Exporter

from kit import api
from kit.bundle import edit
from kit.runner import sh

RUNNING, WAITING = "vllm:num_requests_running", "vllm:num_requests_waiting"
PENDING = "nv_inference_pending_request_count"
# The load of one pod. Every target is 10.
IDLE, BUSY = 1, 40
PROVIDERS = {"hpa": "prometheus-adapter", "keda": "keda"}

IMAGE = 'image = "registry.example.com/serve:1"'
SIZE = "gpus = 1, cpu = 2, memory = 8GiB"
HTTP = "port http { number = 8000 }"
LIMITS = "min = 1, max = 2, target = 10"
SERVERS = f"""
workload plain : inference {{ {IMAGE}, {SIZE}, {HTTP}, autoscale {{ {LIMITS}, metric = requests }} }}
workload portless : inference {{ {IMAGE}, {SIZE}, autoscale {{ {LIMITS}, metric = requests }} }}
workload split : inference {{
  {IMAGE}, {HTTP}
  role prefill {{ {SIZE} }}
  role decode {{ {SIZE} }}
  autoscale {{ role = decode, {LIMITS}, metric = requests }}
}}
workload both : inference {{
  {IMAGE}, {SIZE}, {HTTP}
  autoscale {{ {LIMITS}, metric = requests }}
  autoscale {{ {LIMITS}, metric = queue_depth }}
}}
workload triton : inference {{
  {IMAGE}, {SIZE}, {HTTP}
  port metrics {{ number = 8002 }}
  autoscale {{ {LIMITS}, metric = queue_depth }}
}}
workload fixed : inference {{ model = qwen3_8b, {SIZE}, {HTTP}, replicas = 2 }}"""
# The series that scales each Deployment.
SIGNALS = {
    "plain": RUNNING,
    "portless": RUNNING,
    "split-decode": RUNNING,
    "both": WAITING,
    "triton": PENDING,
}

# The series that each pod of a Deployment exports.
series = collections.defaultdict(list)


def deployment_of(pod):
    return pod["metadata"]["name"].rsplit("-", 2)[0]


def run_server(pod):
    """As in a real server, the port does not depend on the ports that the pod declares."""
    name = deployment_of(pod)
    Exporter(series[name], pod["status"]["podIP"], 8002 if name == "triton" else 8000)


def set_load(name, values):
    series[name][:] = [(metric, {}, value) for metric, value in values.items()]


def set_all_loads(value):
    for name, metric in SIGNALS.items():
        set_load(name, {metric: value})
    set_load("both", {WAITING: value, RUNNING: IDLE})


def short_delays(controller):
    """A patch that lets a server shrink after 10 seconds instead of 10 minutes."""
    behavior = """behavior { scaleDown {
      stabilizationWindowSeconds = 10, policies = [{ type = "Pods", value = 1, periodSeconds = 10 }]
    } }"""
    if controller == "hpa":
        return f'patch fast {{ target = "HorizontalPodAutoscaler/*", merge {{ spec {{ {behavior} }} }} }}'

    spec = f"advanced {{ horizontalPodAutoscalerConfig {{ {behavior} }} }}"
    return f'patch fast {{ target = "ScaledObject/*", merge {{ spec {{ {spec} }} }} }}'


def activity():
    """Why each Deployment's HPA can or cannot scale. KEDA creates an HPA too."""
    found = api.items(*HPA)
    return {
        item["spec"]["scaleTargetRef"]["name"]: api.condition(item, "ScalingActive").get("reason") for item in found
    }


def sizes():
    found = (item for item in api.items("apps/v1", "Deployment") if item["metadata"]["name"] in SIGNALS)
    return {item["metadata"]["name"]: item["status"].get("readyReplicas") for item in found}


def for_all(value):
    return dict.fromkeys(SIGNALS, value)


def reaches(observe, expected):
    assert eventually(lambda: observe() == expected, 600), f"{observe()} is not {expected}; HPAs: {activity()}"


def start(*providers):
    kubelet.stand_ins.update({"registry.example.com/serve": run_server, "vllm/vllm-openai": run_server})
    installation.start(STACK, *providers)
    installation.install()


def up_and_down(controller):
    pod_network.domain = "k8s.example.com"
    settings = f'domain = "{pod_network.domain}", autoscaling {{ controller = {controller} }}'
    designs.build(SERVERS, short_delays(controller), settings=settings)
    start(PROVIDERS[controller])
    scrape_fixed_server()

    # The load of the prefill role must not scale the decode role.
    set_load("split-prefill", {RUNNING: BUSY})
    set_all_loads(IDLE)
    reaches(activity, for_all("ValidMetricFound"))
    assert sizes() == for_all(1), sizes()

    set_all_loads(BUSY)
    reaches(sizes, for_all(2))
    installation.install_again()
    lose_metrics(controller)

    set_all_loads(IDLE)
    reaches(sizes, for_all(1))

    set_load("both", {WAITING: IDLE, RUNNING: BUSY})
    reaches(sizes, for_all(1) | {"both": 2})


def scrape_fixed_server():
    """Prometheus has one series for each pod of a vLLM server without `autoscale`."""
    service = api.call("GET", api.path("v1", "Service", "monitoring", f"{STACK}-prometheus"))
    address = f"{service['spec']['clusterIP']}:9090"

    def scraped_pods():
        found = monitoring.query(f'{RUNNING}{{namespace="fixed"}}', address)
        return sorted(each["metric"]["pod"] for each in found)

    set_load("fixed", {RUNNING: BUSY})
    reaches(lambda: len(pods("fixed")), 2)
    reaches(scraped_pods, sorted(name for name, _ in pods("fixed")))


def lose_metrics(controller):
    """The autoscalers report a failure and keep the pods, even if a second metric shows little load."""
    for name in SIGNALS:
        set_load(name, {RUNNING: IDLE} if name == "both" else {})

    reaches(activity, for_all("FailedGetExternalMetric"))
    assert not eventually(lambda: sizes() != for_all(2), 60), sizes()

    if controller == "keda":
        found = api.items("keda.sh/v1alpha1", "ScaledObject")
        states = {item["metadata"]["name"]: api.condition(item, "Ready")["status"] for item in found}
        assert states.keys() == SIGNALS.keys() and "True" not in states.values(), states


def change_controller():
    """The printed rollouts replace Prometheus Adapter with KEDA, and go back. Each autoscaler then adds a pod."""
    designs.build(
        replicas.SERVER.replace(replicas.REPLICAS, replicas.AUTOSCALE), settings="autoscaling { controller = hpa }"
    )
    start(*PROVIDERS.values())
    replicas.has_pods(6)
    history = replicas.record_replicas()
    running = grow_to(7)

    for old, new in (("hpa", "keda"), ("keda", "hpa")):
        edit(f"controller = {old}", f"controller = {new}")
        installation.roll_out()
        installation.install_again()
        assert pods("llm") == running, history

        provider = api.call("GET", "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.external.metrics.k8s.io")
        assert provider["spec"]["service"]["name"].startswith(PROVIDERS[new]), provider["spec"]
        running = grow_to(len(running) + 1)
        assert len(api.items(*HPA)) == 1

    assert list(dict.fromkeys(history)) == [6, 7, 8, 9], history


def grow_to(count):
    """The autoscaler adds one pod per minute, so the load can return to its target in time."""
    set_load("llm", {RUNNING: BUSY})
    reaches(lambda: len(pods("llm")), count)
    set_load("llm", {RUNNING: 10})
    return pods("llm")


def run_state_metrics(pod):
    """Stands in for kube-state-metrics, with only the desired replicas of the server `plain`."""

    def desired():
        found = api.call("GET", api.path("apps/v1", "Deployment", "plain", "plain"), codes=(200, 404))
        return found["spec"]["replicas"] if "spec" in found else "NaN"

    labels = {"namespace": "plain", "deployment": "plain"}
    Exporter([("kube_deployment_spec_replicas", labels, desired)], pod["status"]["podIP"], 8080)


def keda_state():
    """The number of pods, and the conditions of the only ScaledObject."""
    (item,) = api.items("keda.sh/v1alpha1", "ScaledObject")
    conditions = {kind for kind in ("Ready", "Active") if api.condition(item, kind).get("status") == "True"}
    return len(pods("plain")), conditions


def stays(observe, expected):
    reaches(observe, expected)
    assert not eventually(lambda: observe() != expected, 45), f"{expected} has become {observe()}"


def wake_server():
    """Only pods report load, so KEDA must pause until Prometheus has scraped the first pod."""
    annotate = ("kubectl", "annotate", "scaledobject", "plain", "--namespace=plain")
    scrapes = []
    set_load("plain", {RUNNING: lambda: scrapes.append(True) or IDLE})

    sh(*annotate, "autoscaling.keda.sh/paused-replicas=1")
    assert eventually(lambda: len(scrapes) > 1, 400), "Prometheus does not scrape the pod"
    sh(*annotate, "autoscaling.keda.sh/paused-replicas-")


def scale_to_zero():
    """With `min = 0`, a missing metric is a failure only while the server has pods."""
    autoscale = "autoscale { min = 0, max = 2, target = 10, metric = requests }"
    designs.build(
        '@allow(AIC1013, "the test starts the first pod")',
        f"workload plain : inference {{ {IMAGE}, {SIZE}, {HTTP}, {autoscale} }}",
        'patch fast { target = "ScaledObject/*", merge { spec { cooldownPeriod = 10, pollingInterval = 5 } } }',
        settings="autoscaling { controller = keda }",
    )
    kubelet.stand_ins["kube-state-metrics/kube-state-metrics"] = run_state_metrics
    start("keda")

    wake_server()
    reaches(keda_state, (1, {"Ready", "Active"}))

    set_load("plain", {})
    stays(keda_state, (1, set()))

    set_load("plain", {RUNNING: 0})
    reaches(lambda: pods("plain"), set())
    installation.install_again()
    stays(keda_state, (0, {"Ready"}))


TESTS = {
    "hpa": functools.partial(up_and_down, "hpa"),
    "keda": functools.partial(up_and_down, "keda"),
    "to-zero": scale_to_zero,
    "to-keda": change_controller,
}
