"""Seeded designs whose workloads call each other, and the manual's rule for who may call whom."""

import random
from dataclasses import dataclass

PORT = 8000
SITE = """use std
cluster lab {{ kubernetes = "1.36", distribution = {distribution}, dns = 10.10.0.1{settings} }}
host cp : control_plane_1u
host gpu[4] : l40s_2u
fabric lan : ethernet {{ attach = all, existing = true }}
network lan {{ cidr = 10.10.0.0/24, gateway = 10.10.0.1, reserved = 10.10.0.1..=10.10.0.19 }}
control_plane {{ hosts = cp }}
pool gpus {{ hosts = gpu, taint = false }}
gateway front {{ addresses = 10.10.0.15, from = 10.10.0.0/24, certificate : secret {{ secret = "tls" }} }}
storage files : {storage}
queue red {{ gpus = 8{red} }}
queue blue {{ gpus = 8 }}
"""
# k3s applies policies too late to protect a file server, so a design that grants Roles cannot have both.
STORAGE = {
    "kubeadm": 'nfs { server = "10.10.0.5:/export", capacity = 20TB }',
    "k3s": 'external { class = "files", access = [read_write_many] }',
}
SHOP = """let small = { namespace = "shop", pool = gpus, image = "example.com/app:1", cpu = 1, memory = 1GiB }
workload db : service { ..small, port sql { number = 5432, protocol = tcp, namespaces = ["red"] } }
workload api : service { ..small, reaches { workloads = [db] } }
workload web : service { ..small, port http { number = 8000 } }
workload password : manifest { namespace = "shop", file = "secret.yaml" }
"""
NAMED_SERVER = """storage nas : nfs { server = "nas.example.com:/export", capacity = 20TB }
let small = { image = "example.com/app:1", cpu = 1, memory = 1GiB }
workload member : batch { ..small, queue = blue }
workload trusted : batch { ..small, queue = red }
"""
EXTERNAL_SECRET = """apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: password}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  dataFrom: [{extract: {key: shop}}]
"""
EGRESS = ["internet = false", "networks = [10.10.0.15/32]", "networks = [10.0.0.0/8]", "networks = [10.10.0.0/24]"]


@dataclass
class Workload:
    name: str
    kind: str
    queue: str
    # Empty, `open`, `exposed`, or the namespace that the port lists.
    port: str
    reaches: list

    def may_call(self, other):
        if self.queue and self.queue == other.queue:
            return True
        if not self.queue and other.port == "open":
            return True
        return other.name in self.reaches or other.port == (self.queue or self.name)

    def is_protected_from(self, caller):
        """Whether a design with `login` restricts the connection without the extra `network_policies`."""
        return bool(self.queue or caller.queue) or self.port not in ("", "open")


def site(distribution="kubeadm", settings="", red=""):
    return SITE.format(distribution=distribution, storage=STORAGE[distribution], settings=settings, red=red)


def declaration(workload, dice):
    name, volume = workload.name, ""
    fields = [f"queue = {workload.queue}" if workload.queue else "pool = gpus", "cpu = 1", "memory = 32GiB"]
    if workload.kind == "inference":
        fields.append("model = qwen3_8b, gpus = 1")
        if dice.random() < 0.4:
            fields.append("autoscale { min = 1, max = 2, metric = queue_depth, target = 4 }")
    else:
        fields.append('image = "example.com/app:1"')
    if workload.kind == "training":
        fields.append("nodes = 2, gpus = 1")

    if workload.port:
        exposed = f', expose = front, host = "{name}.example.com", auth = login'
        access = {"open": "", "exposed": exposed}.get(workload.port, f', namespaces = ["{workload.port}"]')
        fields.append(f"port http {{ number = {PORT}{access} }}")
        if dice.random() < 0.3:
            fields.append("port admin { number = 9000 }")

    if dice.random() < 0.3:
        volume = f"volume {name}_data {{ storage = files, size = 1TB, access = read_write_many }}\n"
        fields.append(f'mount {{ volume = {name}_data, path = "/data" }}')

    reaches = [f"workloads = [{', '.join(workload.reaches)}]"] if workload.reaches else []
    if workload.kind != "inference" and dice.random() < 0.4:
        reaches.append(dice.choice(EGRESS))
    if reaches:
        fields.append(f"reaches {{ {', '.join(reaches)} }}")
    return f"{volume}workload {name} : {workload.kind} {{ {', '.join(fields)} }}\n"


def design(seed, settings=None):
    """Returns the text and the workloads. `settings` replaces the cluster's seeded settings."""
    dice = random.Random(seed)

    workloads = []
    for index in range(dice.randint(4, 7)):
        kind = dice.choice(["service", "service", "inference", "batch", "training"])
        has_port = kind == "inference" or kind == "service" and dice.random() < 0.7
        port = dice.choice(["open", "open", "exposed", "red"]) if has_port else ""
        reaches = [other.name for other in workloads if other.port and dice.random() < 0.2]
        workloads.append(Workload(f"w{index}", kind, dice.choice(["", "", "red", "blue"]), port, reaches))

    distribution = dice.choice(["kubeadm", "k3s"])
    seeded_settings = dice.choice(["", ", login {}", ', proxy { url = "http://10.10.0.3:3128" }'])
    red = dice.choice(["", f", reaches {{ {dice.choice(EGRESS[1:])} }}"])

    text = site(distribution, settings or seeded_settings, red)
    return text + "".join(declaration(workload, dice) for workload in workloads), workloads
