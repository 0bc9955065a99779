"""The rows of the sweep: each promise, the declarations that state it, and its oracle.

Each declaration is on one line, so the line of a diagnostic identifies its subject.
"""

from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from oracle import data, gateways, queues, traffic
from oracle.bundle import Bundle


class Row(NamedTuple):
    name: str
    subject: str  # The name of the declaration that states the promise.
    declarations: list[str]
    oracle: Callable[[Bundle, str], Iterator[str]]
    topic: str  # A diagnostic about this promise matches the pattern.
    cluster: str = ""


PROGRAM = 'image = "registry.example.com/program:1.0", cpu = 1, memory = 4GiB $pod'
CLIENTS = "192.0.2.0/24"
PARTNER = "198.51.100.0/24"
REACHES = f"reaches {{ internet = false, networks = [{PARTNER}] }}"

WEB = 'gateway web { certificate : secret { secret = "tls" } $web }'
OFFICE = f'gateway office {{ from = {CLIENTS}, certificate : secret {{ secret = "tls" }} $office }}'


def service(name: str, port: str) -> str:
    return f"workload {name} : service {{ {PROGRAM}, port http {{ {port} }} }}"


def exposed(name: str, number: int, fields: str, gateway: str = "web") -> str:
    return service(name, f'number = {number}, expose = {gateway}, host = "{name}.example.com", {fields}')


def job(name: str, fields: str) -> str:
    return f"workload {name} : batch {{ {PROGRAM}, {fields} }}"


def queue(name: str, fields: str) -> list[str]:
    return [f"queue {name} {{ {fields} }}", job(f"{name}_job", f"queue = {name}, gpus = 1")]


METRICS = 'storage disks : external { class = "block", access = [read_write_once] $metrics }'
SERVER = [
    WEB,
    (
        'workload chat : inference { model = qwen3_8b $image $pod, secret { name = "api", env { VLLM_API_KEY = "key" } },'
        ' port http { number = 8000, expose = web, host = "chat.example.com", auth = own, timeout = 10min } }'
    ),
]
TRAINING = [
    'storage files : nfs { server = "10.10.0.250:/files", capacity = 9TB, throughput { read = 1GB/s, write = 1GB/s } }',
    "volume saved { storage = files, size = 1TB, access = read_write_many }",
    (
        f'workload train : training {{ {PROGRAM}, command = ["torchrun", "train.py"], nodes = 1, gpus = 1,'
        ' mount { volume = saved, path = "/saved" }, checkpoint { volume = saved, size = 100GB, every = 1h } }'
    ),
]

AUTH = r"`auth|authenticat|API key|require a login"
FROM = r"`from`|(client|source) address"
TIMEOUT = r"timeout"
MEMBERS = r"privileged|limits the users"

filters_clients = partial(gateways.filters_clients, allowed=CLIENTS)
finishes_responses = partial(gateways.finishes_responses, timeout=600)

WORKLOADS = [
    Row("auth-keys", "keyed", [WEB, exposed("keyed", 8001, "auth = keys")], gateways.requires_key, AUTH),
    Row("auth-login", "board", [WEB, exposed("board", 8002, "auth = login")], gateways.requires_password, AUTH),
    Row("auth-own", "chat", SERVER, gateways.publishes_guarded_paths, AUTH),
    Row("from-port", "near", [WEB, exposed("near", 8003, f"auth = own, from = {CLIENTS}")], filters_clients, FROM),
    Row("from-gateway", "wiki", [OFFICE, exposed("wiki", 8004, "auth = own", "office")], filters_clients, FROM),
    Row(
        "namespaces",
        "private",
        [service("private", 'number = 8005, namespaces = ["friend"]')],
        partial(traffic.admits_only, caller="friend"),
        r"`namespaces`",
    ),
    Row(
        "reaches-workload",
        "closed",
        [job("closed", REACHES)],
        partial(traffic.workload_reaches_only, network=PARTNER),
        r"`reaches`",
    ),
    Row("timeout-server", "chat", SERVER, finishes_responses, TIMEOUT),
    Row(
        "timeout-service",
        "slow",
        [WEB, exposed("slow", 8006, "auth = own, timeout = 10min")],
        finishes_responses,
        TIMEOUT,
    ),
    Row("weights", "chat", SERVER, partial(data.keeps_weights, size=16.4e9), r"weights"),
    Row("checkpoint", "train", TRAINING, partial(data.saves_checkpoint, claim="saved", write_time=100), r"checkpoint"),
]
QUOTAS = [
    Row("quota", "small", queue("small", "gpus = 2"), partial(queues.enforces_quota, gpus=2), r"quota|`gpus` of"),
    Row(
        "reaches-queue",
        "sealed",
        queue("sealed", f"gpus = 2, {REACHES}"),
        partial(traffic.queue_reaches_only, network=PARTNER),
        r"`reaches`",
    ),
    Row(
        "retention",
        "lab",
        [METRICS],
        partial(data.retains_metrics, days=90),
        r"retention|no volume for its metrics",
        cluster="observability { retention = 90d }",
    ),
]
TEAMS = [
    Row("users", "pair", queue("pair", 'gpus = 2, users = ["s01"]'), queues.refuses_privileges, MEMBERS),
    Row("groups", "class", queue("class", 'gpus = 2, groups = ["students"]'), queues.refuses_privileges, MEMBERS),
    Row(
        "only-groups",
        "seminar",
        queue("seminar", 'gpus = 1, groups = ["students"]'),
        partial(queues.admits_only, group="students"),
        r"also get access",
    ),
]
TIME_LIMITS = [
    Row(
        "time-limit",
        "short",
        queue("short", "gpus = 2, time_limit = 8h"),
        partial(queues.limits_time, limit=8 * 3600),
        r"time.limit|limits the users",
    ),
]

# Members and time limits can add protections to all queues, which would hide the faults of other rows.
DESIGNS = {"workloads": WORKLOADS, "quotas": QUOTAS, "members": TEAMS, "time-limits": TIME_LIMITS}
