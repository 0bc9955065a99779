"""Designs for an existing cluster."""

import random

from kit.bundle import EPHEMERAL_METRICS

SERVICE = """workload api : service {
  namespace = "shop"
  image     = "example.com/api:1"
  cpu       = 1
  memory    = 1GiB
  port http { number = 8080 }
}
"""
JOB = """workload run : batch { namespace = "team", image = "example.com/job:1", gpus = 1, cpu = 2, memory = 8GiB }
"""
QUEUE = """queue research { gpus = 2 }
workload tune : batch { queue = research, image = "example.com/tune:1", gpus = 1, cpu = 2, memory = 4GiB }
"""
TENANT = ["gpu_operator", "namespaces", "priority_classes"]
# More than the default, so that a bundle also has Roles and objects outside its namespaces.
EXTRAS = "extras = [network_policies, hardening, limits, priorities, tuning, acceptance, users]"


def design(body, existing=("gpu_operator",), name="lab", settings="", monitoring=False, team="a"):
    scheduler = "kueue" if "queue " in body else "kube"
    return f"""use std

{EPHEMERAL_METRICS if monitoring else ""}
cluster {name} {{
  kubernetes = "1.34"
  scheduler  = {scheduler}
  existing   = [{", ".join(["kubernetes", *existing])}]
  observability {{ enabled = {str(monitoring).lower()} }}
  {"" if "extras" in settings else EXTRAS}
  {settings}
}}

host box[2] : server_2u {{ gpu = l40s, gpus = 2, hostname = "{team}-{{index}}" }}
pool gpus {{ hosts = box, selector = {{ "example.com/team" = "{team}" }} }}

{body}"""


def seeded(seed):
    """Returns a design, and a change of it that edits, adds and removes workloads."""
    choices = random.Random(seed)

    def maybe(text):
        return text if choices.random() < 0.5 else ""

    namespace = choices.choice(["shop", "vision", "serving"])
    body = SERVICE.replace("shop", namespace) + maybe(QUEUE) + maybe(JOB)
    body += maybe(f"""storage files : nfs {{ server = "10.0.0.9:/export", capacity = 1TB }}
volume data {{ storage = files, size = 10GB, access = read_write_many }}
workload web : service {{ namespace = "{namespace}", image = "example.com/web:1", cpu = 1, memory = 1GiB, replicas = 2, mount {{ volume = data, path = "/data" }} }}
""")
    body += maybe("workload chat : inference { model = qwen3_0_6b, gpus = 1 }\n")

    options = {"existing": choices.choice([[], ["gpu_operator"]]), "monitoring": choices.random() < 0.5}
    removed = (
        f'workload old : service {{ namespace = "{namespace}", image = "example.com/old:1", cpu = 1, memory = 1GiB }}\n'
    )
    added = removed.replace("old", "new")
    return design(body + removed, **options), design(body.replace("api:1", "api:2") + added, **options)
