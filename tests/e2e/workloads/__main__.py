"""Runs generated workloads on CPUs. The tests add the names and variables of each job controller."""

import functools
import shutil
import sys
import time
from pathlib import Path

import alerts
import checkpoint
import launch
import rdma
from pods import connect, output, start, wait_for_port

from kit.bundle import build, objects
from kit.kubernetes import pod_specs
from kit.runner import main, sh

TRAINED = "ranks 2, loss 0.000"
TORCHRUN = '["torchrun", "--no-python", "python", "-c"]'


def training(form, edits=()):
    scheduler = "volcano" if form == "volcano" else "kueue"
    build(
        "training",
        [
            ("nodes   = 4", f"nodes = 2, gpus = 1,  form = {form}"),
            ('"1.36"', f'"1.36", scheduler = {scheduler}'),
            *edits,
        ],
    )
    found = objects("build/kubernetes/workloads/hello")
    specs = pod_specs(found)
    return found[0]["spec"], [specs[0], specs[-1]]


def test_torchrun(form):
    job, specs = training(form)
    variables = None
    if form == "jobset":
        assert job["network"]["publishNotReadyAddresses"]
        names = [f"hello-{job['replicatedJobs'][0]['name']}-0-{rank}.{job['network']['subdomain']}" for rank in (0, 1)]
    elif form == "volcano":
        names = [f"hello-{job['tasks'][0]['name']}-{rank}.hello" for rank in (0, 1)]
    else:
        names = (
            ["hello-master-0", "hello-worker-0"]
            if form == "pytorchjob"
            else ["hello-node-0-0.hello", "hello-node-0-1.hello"]
        )
        variables = {"PET_NNODES": "2", "PET_MASTER_ADDR": names[0], "PET_MASTER_PORT": "29500"}
    connect(names)
    index = "volcano.sh/task-index" if form == "volcano" else "batch.kubernetes.io/job-completion-index"
    processes = [
        start(name, spec, variables=variables and variables | {"PET_NODE_RANK": rank}, annotations={index: rank})
        for rank, name, spec in zip("01", names, specs)
    ]
    assert all(TRAINED in output(process) for process in processes)


def test_mpi(edits, expected):
    job, (launcher, worker) = training("mpijob", edits)
    names = ["hello-launcher.hello", "hello-worker-0.hello"]
    connect(names)
    # Like the operator's base image, with an sshd that has a file capability.
    sh("setcap", "cap_net_bind_service=+ep", shutil.copy("/usr/sbin/sshd", "sshd"))
    sh("mount", "--bind", "sshd", "/usr/sbin/sshd")
    sh("mount", "-t", "tmpfs", "home", "/home")
    keys = Path(job["sshAuthMountPath"])
    keys.mkdir(parents=True)
    sh("ssh-keygen", "-q", "-N", "", "-f", keys / "id_rsa")
    shutil.copy(keys / "id_rsa.pub", keys / "authorized_keys")
    (keys / "config").write_text("Port 2222\nStrictHostKeyChecking no\n")
    (keys.parent / ".sshd_config").write_text(f"Port 2222\nHostKey {keys}/id_rsa\nStrictModes no\nPidFile none\n")
    sh("chown", "-R", "1000", keys.parent)
    Path("hostfile").write_text("".join(f"{name} slots={job['slotsPerWorker']}\n" for name in names))
    server = start(names[1], worker)
    wait_for_port(names[1], 2222, server)

    # The worker gets its DNS name after the launcher has started.
    hosts = Path("hosts").read_text()
    Path("hosts").write_text(hosts.replace("hello-worker", "pending"))
    variables = {"OMPI_MCA_orte_default_hostfile": "hostfile", "OMPI_MCA_orte_keep_fqdn_hostnames": "true"}
    process = start(names[0], launcher, variables=variables)
    time.sleep(5)
    Path("hosts").write_text(hosts)

    text = output(process)
    assert text.count(expected) == 2, text


def test_ray():
    script = "import ray, socket; f = ray.remote(num_gpus=1)(type('A', (), dict(host=lambda _: socket.gethostname()))); a = [f.remote(), f.remote()]; print(sorted(ray.get([x.host.remote() for x in a])))"
    job, (head, worker) = training("rayjob", [(TORCHRUN, '["python", "-c"]'), ("[script]", f'["{script}"]')])
    policy = next(
        item for item in objects("build/kubernetes/policy") if item["metadata"]["name"] == "hello-ray-operator"
    )
    port = policy["spec"]["ingress"][0]["ports"][0]["port"]
    connect(["head", "worker", "operator"])
    ray = "ray start --block --num-cpus=1 --num-gpus=1 --disable-usage-stats"

    # On a busy machine, the dashboard needs more than Ray's limit of 30 seconds.
    timeout = {"RAY_DASHBOARD_SUBPROCESS_MODULE_WAIT_READY_TIMEOUT": "120"}
    command = f"{ray} --head --dashboard-host=0.0.0.0 --node-ip-address=10.244.0.2"
    processes = [start("head", head, command.split(), timeout)]
    wait_for_port("head", port, processes[0])
    processes.append(start("worker", worker, f"{ray} --address=head:6379 --node-ip-address=10.244.0.3".split()))
    wait_for_port("worker", 52365, processes[1])
    assert "['head', 'worker']" in output(
        start(
            "operator",
            worker,
            ["ray", "job", "submit", f"--address=http://head:{port}", "--", "sh", "-c", job["entrypoint"]],
        )
    )


def test_starter_job():
    build("starter")
    connect(["tune"])
    assert (
        output(start("tune", pod_specs(objects("build/kubernetes/workloads/tune"))[0])).count("ranks 4, loss 0.000")
        == 4
    )


def test_production_job():
    """The job of a new cluster finds its volumes empty."""
    build(
        "production",
        [
            ("nodes      = job_hosts", "nodes = 2, gpus = 1"),
            # The model does not fit into two GPUs, and the job's script does not load it.
            ("model      { base = llm,", "// "),
            ("let days_to_train", "// "),
            ("assert days_to_train", "// "),
            ("assert llama", "// "),
        ],
    )
    (spec,) = pod_specs(objects("build/kubernetes/workloads/llama"))
    names = [f"llama-worker-0-{rank}.llama" for rank in (0, 1)]
    connect(names)

    index = "batch.kubernetes.io/job-completion-index"
    processes = [start(name, spec, annotations={index: rank}) for rank, name in zip("01", names)]
    assert all("2 ranks are ready" in output(process) for process in processes)


def test_notebook():
    build("starter")
    (spec,) = pod_specs(objects("build/kubernetes/workloads/notebook"))
    port = spec["containers"][0]["ports"][0]["containerPort"]
    connect(["notebook", "client"])
    server = start(
        "notebook",
        spec,
        ["jupyter", "server", "--ip=0.0.0.0", "--ServerApp.root_dir=/run"],
        {"JUPYTER_TOKEN": "test"},
        image_user=1000,
    )
    wait_for_port("notebook", port, server)
    request = f"import urllib.request as u; print(u.urlopen('http://notebook:{port}/api/contents?token=test', b'{{}}').status)"
    assert output(start("client", spec, [sys.executable, "-c", request])) == "201\n"
    # This batch does not fit in the default 64 MiB of /dev/shm.
    loader = "import torch; print(len(next(iter(torch.utils.data.DataLoader(torch.ones(128, 3, 224, 224), 128, num_workers=1)))))"
    assert output(start("notebook", spec, ["python", "-c", loader], image_user=1000)).endswith("128\n")


def test_capabilities():
    build(
        "starter",
        extra='workload db : service { pool = gpus, image = "example.com/db:1", cpu = 0.5, memory = 1GiB, user = 999 }',
    )
    connect(["db"])

    # apt and sshd make these calls when they drop their privileges.
    as_daemon = "import os; os.setgroups([]); os.chroot('/'); os.setuid(100)"
    raw_socket = "from socket import *; socket(AF_PACKET, SOCK_RAW)"
    for name, script, is_allowed in (("tune", as_daemon, True), ("tune", raw_socket, False), ("db", as_daemon, False)):
        spec = pod_specs(objects(f"build/kubernetes/workloads/{name}"))[0]
        assert (start("db", spec, [sys.executable, "-c", script]).wait() == 0) == is_allowed, (name, script)


tests = {form: functools.partial(test_torchrun, form) for form in ("jobset", "volcano", "trainjob", "pytorchjob")}
tests["mpi-torchrun"] = lambda: test_mpi([], TRAINED)
tests["mpi-mpirun"] = lambda: test_mpi(
    [(TORCHRUN, '["mpirun", "printenv"]'), ("[script]", '["MARK"], env { "MARK" = "forwarded" }')], "forwarded\n"
)
tests |= {f"launch-{name}": functools.partial(launch.test, *case) for name, case in launch.CASES.items()}
tests |= rdma.TESTS
tests |= {
    "alerts-fence": alerts.test_fence,
    "alerts-snapshots": alerts.test_snapshots,
    "alerts-rails": alerts.test_rails,
    "checkpoint": checkpoint.test,
    "ray": test_ray,
    "starter-job": test_starter_job,
    "production-job": test_production_job,
    "notebook": test_notebook,
    "capabilities": test_capabilities,
}
main(
    tests
    | {
        f"alerts-{name}": functools.partial(alerts.test, name)
        for name in ("inference", "eks", "amd", "volcano", "atlas", "rke2")
    }
)
