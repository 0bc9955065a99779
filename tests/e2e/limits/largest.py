"""Valid, ordinary inputs just below a limit. Each command must succeed."""

import json
import os
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import chain, count, islice
from pathlib import Path

import project as p
import workbooks
from project import MIB

from kit.files import write
from kit.runner import aic

# The fraction of each limit to use. A small one gives a quick estimate.
SCALE = 1 / float(os.environ.get("DIVISOR", "1"))
CPU_SECONDS = int(os.environ.get("CPU_SECONDS", "1800"))


@dataclass
class Case:
    command: str
    file: str
    # Writes the file, given the limit.
    make: Callable[[str, int], None]
    limit: int
    design: str = p.CLUSTER
    beside: dict[str, str] = field(default_factory=dict)
    # A comparison that finds drift or an edited bundle exits with 1.
    status: int = 0

    def run(self) -> None:
        with p.project(self.design):
            for name, text in self.beside.items():
                write(name, text)
            self.make(self.file, int(self.limit * SCALE))
            length = Path(self.file).stat().st_size
            result = p.measure(self.command, self.file if self.file == p.STDIN else None, CPU_SECONDS)

        print(f"aic {self.command}: {length / MIB:.1f} MiB of input, {result}")
        assert result.status == self.status, result.message[:500]


def filled(piece: Callable[[int], str], start: str = "", end: str = "") -> Callable[[str, int], None]:
    """Writes as many numbered pieces as fit in the limit."""

    def make(file: str, limit: int) -> None:
        Path(file).parent.mkdir(parents=True, exist_ok=True)
        room = limit - len(start) - len(end)
        with open(file, "w") as output:
            output.write(start)
            for text in map(piece, count()):
                room -= len(text)
                if room < 0:
                    break
                output.write(text)
            output.write(end)

    return make


def listed(item: Callable[[int], object]) -> Callable[[str, int], None]:
    """A List in the layout of kubectl."""

    def piece(n: int) -> str:
        return ("," if n else "") + ("\n" + json.dumps(item(n), indent=4)).replace("\n", "\n" + " " * 8)

    return filled(piece, '{"apiVersion": "v1", "kind": "List", "items": [', "]}\n")


def table(header: str, row: Callable[[int], str]) -> Callable[[str, int], None]:
    """Writes as many rows as fit in a limit of cells."""

    def make(file: str, cells: int) -> None:
        lines = islice(chain([header], map(row, count())), cells // len(header.split(",")))
        if file.endswith(".xlsx"):
            workbooks.write(file, workbooks.rows(lines))
        else:
            write(file, "".join(lines))

    return make


def after(prepare: Callable[[], object], make: Callable[[str, int], None]) -> Callable[[str, int], None]:
    def both(file: str, limit: int) -> None:
        prepare()
        make(file, limit)

    return both


def build() -> None:
    aic("build", "--quiet")


def address(n: int) -> str:
    return f"10.{n >> 16 & 255}.{n >> 8 & 255}.{n & 255}"


def mac(n: int) -> str:
    return "02:00:" + n.to_bytes(4).hex(":")


def system(n: int) -> str:
    return f"/// Offer {n} of the supplier.\nsystem offer_{n} : server_2u {{\n  nic rail : connectx_7\n}}\n\n"


def workload(n: int) -> str:
    return f"""workload report_{n} : batch {{
  pool     = gpus
  replicas = 0
  image    = "registry.example.com/reports/daily:{n}"
  command  = ["python", "report.py", "--customer", "{n}"]
  cpu      = 2
  memory   = 4GiB
}}

"""


def application(n: int) -> str:
    return f"""---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app{n}
spec:
  replicas: 0
  selector:
    matchLabels:
      app: app{n}
  template:
    metadata:
      labels:
        app: app{n}
    spec:
      containers:
        - name: main
          image: example.com/app:{n}
          env:
            - name: MODE
              value: fast
          ports:
            - containerPort: 80
          resources:
            limits:
              cpu: 500m
              memory: 1Gi
---
apiVersion: v1
kind: Service
metadata:
  name: app{n}
spec:
  clusterIP: None
  selector:
    app: app{n}
  ports:
    - port: 80
"""


def tenant(n: int) -> str:
    return f"  - name: team{n}\n    enabled: true\n    owner: team{n}@example.com\n    limits:\n      requests: 100\n"


def definition(n: int) -> str:
    setting = "                setting{}:\n                  description: A setting of the operator.\n"
    setting += "                  type: string\n"
    return f"""---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: widgets.team{n}.example.com
spec:
  group: team{n}.example.com
  names: {{kind: Widget, plural: widgets}}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
{"".join(map(setting.format, range(200)))}"""


def node(n: int) -> object:
    amounts = {"cpu": "64", "memory": "1024Gi", "nvidia.com/gpu": "2"}
    labels = {f"feature.node.kubernetes.io/cpu-cpuid.FLAG{flag}": "true" for flag in range(60)}
    images = [{"names": [f"example.com/image@sha256:{image:064}"], "sizeBytes": image} for image in range(25)]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": f"a-node-{n}", "labels": labels | {"nvidia.com/gpu.product": "NVIDIA-L40S"}},
        "status": {
            "addresses": [{"type": "InternalIP", "address": address(n + 10)}],
            "allocatable": amounts,
            "capacity": amounts,
            "conditions": [{"type": "Ready", "status": "True"}],
            "images": images,
        },
    }


def deployment(n: int) -> object:
    container = {
        "name": "main",
        "image": f"example.com/app:{n}",
        "env": [{"name": f"SETTING_{key}", "value": "on"} for key in range(10)],
        "resources": {"limits": {"cpu": "500m", "memory": "1Gi"}},
    }
    labels = {"app": f"app{n}"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": f"app{n}", "namespace": "other", "labels": labels},
        "spec": {"selector": {"matchLabels": labels}, "template": template},
    }


def log_line(n: int) -> str:
    return f"a-node-0:{n % 9999}:{n % 7777} [0] NCCL INFO Channel {n % 32:02}/0 : 0[0] -> 1[1] via P2P/CUMEM\n"


def person(n: int) -> str:
    return f"s{n},{n % 8},Student {n},team{n % 50},s{n}@example.com,2026,physics,{n % 500}\n"


def asset(n: int) -> str:
    name = f"a-node-{n}" if n < 2 else f"server-{n}"
    return f"{name},SN{n:010},{mac(n)},Dell PowerEdge R760,Hall {n % 9},in service\n"


def cable(n: int) -> str:
    if n < 2:
        return f"ib-1,{n + 1},a-node-{n},rail,C{n:08},MCP7Y00-N003,3m\n"
    return f"other-leaf-{n // 32},{n % 32 + 1},other-server-{n // 8},rail{n % 8},C{n:08},MCP7Y00-N003,3m\n"


def retired_host(n: int) -> str:
    return f"old[{n // 8}].node[{n % 8}] name=old-{n // 8}-node-{n % 8} ip.lan={address(n)}\n"


def lock(file: str, limit: int) -> None:
    aic("lock", "--quiet")
    filled(retired_host, Path(file).read_text())(file, limit)


def cable_list(file: str, rows: int) -> None:
    """Remarks bring the list close to the limit of bytes, too."""
    width = p.TABLE * MIB // p.ROWS
    lines = (f"{cable(n).rstrip()},installed".ljust(width - 1, ".") + "\n" for n in range(rows - 1))
    write(file, CABLES + "".join(lines))


def bundle_cables(file: str, limit: int) -> None:
    """The bundle's own cable list, with the cables of further racks."""
    build()
    text = Path(file).read_text()
    row = next(line for line in text.splitlines(keepends=True) if "a-node-0" in line and "ib-leaf-0" in line)
    filled(lambda n: row.replace("a-node-0", f"b-node-{n}").replace("ib-leaf-0", f"ib-leaf-{n + 1}"), text)(file, limit)


def wide_row(file: str, limit: int) -> None:
    filled(lambda _: "a remark ", "hostname,remarks\na-node-0,", "\n")(file, limit)


PEOPLE = table("id,gpus,name,team,mail,year,subject,quota\n", person)
PRICES = table("class,model,base,price_usd\n", lambda n: f"switch,model_{n},,{1000 + n % 900}\n")
ASSETS = "hostname,serial,mac,product,site,status\n"
CABLES = "Switch,Switch Port,Host,Host Port,Label,Part,Length,Remarks\n"
APPLICATIONS = filled(application)
VALUES = filled(tenant, "tenants:\n")
RANKS = "".join(f"#  Rank {n} Pid 1 on a-node-{n // 2} device {n % 2} [0] NVIDIA L40S\n" for n in range(4))
RATES = "".join(f"{1 << power} 1 float sum -1 9 30 45 0 9 30 45 0\n" for power in range(20, 35))
LOG = filled(log_line, "# nThread 1\n" + RANKS, RATES + "# Avg bus bandwidth : 45\n")
RESULTS = {"a-node-0.txt": p.GPUS}
ACCEPTANCES = filled(lambda n: f"cluster.aic: PersistentVolumeClaim lab/home-s{n} # The student has left.\n")

CASES = {
    "design-systems": Case("build", "cluster.aic", filled(system, p.CLUSTER), p.DESIGN * MIB),
    "design-workloads": Case("build", "cluster.aic", filled(workload, p.CLUSTER), p.DESIGN * MIB),
    "design-fmt": Case("fmt", "cluster.aic", filled(workload, p.CLUSTER), p.DESIGN * MIB),
    "acceptances": Case("diff", "aic.accept", after(p.commit, ACCEPTANCES), p.SETTINGS * MIB),
    "parameters": Case(
        "check --params p.toml",
        "p.toml",
        filled(lambda n: f'  "student-{n}@example.com",\n', "members = [\n", "]\n"),
        p.SETTINGS * MIB,
        p.CLUSTER + "param members : [String] = []\n",
    ),
    "gitignore": Case(
        "check files",
        "files/.gitignore",
        filled(lambda n: f"/results/run-{n}/*.log\n"),
        p.GITIGNORE * MIB,
        beside={"files/a.yaml": p.CONFIG_MAP},
    ),
    "manifest": Case("check a.yaml --no-design", "a.yaml", APPLICATIONS, p.MANIFEST * MIB),
    "manifest-of-workload": Case("build", "a.yaml", APPLICATIONS, p.MANIFEST * MIB, p.with_manifest("a.yaml")),
    "values": Case("build", "values.yaml", VALUES, p.VALUES * MIB, p.with_values("values.yaml")),
    "schemas": Case("build --schemas crds.yaml", "crds.yaml", filled(definition), p.MANIFEST * MIB),
    "chart-file": Case(
        "build", "chart/files/tenants.txt", VALUES, p.OTHER * MIB, p.WITH_CHART, {"chart/Chart.yaml": p.CHART}
    ),
    "inventory-ini": Case(
        "check",
        "hosts.ini",
        filled(
            lambda n: f"server-{n} ansible_host={address(n)} ansible_user=admin ansible_port=22 site=hall{n % 9}\n",
            "[all]\na-node-0\na-node-1\n",
        ),
        p.OTHER * MIB,
        p.with_inventory("hosts.ini"),
    ),
    "inventory": Case("check", "hosts.csv", table(ASSETS, asset), p.CELLS, p.with_inventory("hosts.csv")),
    "inventory-remarks": Case(
        "check",
        "hosts.csv",
        filled(lambda n: asset(n).replace("in service", "serviced by the vendor " * 11), ASSETS),
        p.TABLE * MIB,
        p.with_inventory("hosts.csv"),
    ),
    "inventory-row": Case("check", "hosts.csv", wide_row, p.ROW * MIB, p.with_inventory("hosts.csv")),
    "cable-list": Case("check", "cables.csv", cable_list, p.ROWS, p.with_cabling("cables.csv")),
    "nic-table": Case(
        "build",
        "cluster.nics.csv",
        table("host,interface,mac\n", lambda n: f"old-{n // 8},rail{n % 8},{mac(n)}\n"),
        p.CELLS,
    ),
    "lock": Case("build", "cluster.lock", lock, p.LOCK * MIB),
    "csv": Case('eval count(csv("t.csv"))', "t.csv", PEOPLE, p.CELLS),
    "workbook": Case('eval count(csv("t.xlsx"))', "t.xlsx", PEOPLE, p.CELLS),
    "prices": Case("capacity --html proposal.html --prices prices.csv", "prices.csv", PRICES, p.CELLS),
    "evidence-log": Case("verify a-node-0.txt nccl.log", "nccl.log", LOG, p.EVIDENCE * MIB, beside=RESULTS),
    "evidence-stdin": Case("verify a-node-0.txt -", p.STDIN, LOG, p.EVIDENCE * MIB, beside=RESULTS),
    "evidence-nodes": Case("verify nodes.json", "nodes.json", listed(node), p.EVIDENCE * MIB),
    "dump-import": Case("import nodes.json -o new", "nodes.json", listed(node), p.EVIDENCE * MIB),
    "dump-live": Case(
        "diff --live dump.json",
        "dump.json",
        listed(lambda n: deployment(n) if n > 1 else node(n)),
        p.EVIDENCE * MIB,
        status=1,
    ),
    "bundle-build": Case("build", "build/network/cables.csv", bundle_cables, p.BUNDLE * MIB),
    "bundle-table-diff": Case(
        "diff build cluster.aic", "build/network/cables.csv", bundle_cables, p.BUNDLE * MIB, status=1
    ),
    "bundle-values-diff": Case(
        "diff build cluster.aic",
        "build/install/app/values.yaml",
        after(build, VALUES),
        p.BUNDLE_YAML * MIB,
        p.with_values("values.yaml"),
        {"values.yaml": "tenants: []\n"},
        status=1,
    ),
}
