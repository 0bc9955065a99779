"""Injects failures into the generated scripts, and tests backups and certificates with real programs.

SAMPLE=N injects only N seeded failures in each scenario.
"""

import os
import re
from pathlib import Path

import backups
import certificates
import containerd
import disks
import effects
import etcd
import host_network
import preflight
import runtime_upgrade
import scenarios as s
import switch_loading
from injection import FALSE_SUCCESS, Scenario, Trial
from machine import Machine

from kit.bundle import DESIGN, build, edit
from kit.runner import aic, main


def inject_all(scenarios):
    machine = Machine()
    machine.install("build")

    injected, mistakes = 0, []
    for scenario in scenarios:
        trial = Trial(machine, scenario)
        if not trial.works_without_fault():
            mistakes.append(f"{scenario.command}: does not work without a fault: {trial.reference.output[-300:]}")
            continue

        for call, occurrence in trial.faults(int(os.environ.get("SAMPLE", "0"))):
            injected += 1
            if mistake := trial.inject(call, occurrence):
                mistakes.append(f"{scenario.command}: after {call[:110]!r} ({occurrence}): {mistake}")

    print(
        f"  {injected} injected failures, {sum(FALSE_SUCCESS in text for text in mistakes)} false successes", flush=True
    )
    assert not mistakes, "\n" + "\n".join(mistakes)


def faults(example, scenarios, *edits):
    def test():
        build(example, edits)
        inject_all(scenarios)

    return test


def disk_faults(kind):
    return lambda: inject_all(disks.fault_scenarios(kind))


def rollout():
    build("starter")
    design = Path("cluster.aic")
    design.write_text(design.read_text().replace("workload notebook", "workload desk"))
    script = aic("rollout", "build", "--script")
    aic("build")
    Path("build/rollout.sh").write_text(script)
    inject_all([s.ROLLOUT])


def breakout():
    build(
        "amd", [("sn2201}", "sn2201, arista_7060x6_64pe}"), ("leaf             = sn5610", "leaf = arista_7060x6_64pe")]
    )
    script = next(Path("build/network/switches").glob("*.breakout.sh"))
    inject_all([Scenario(f"/bin/sh /bundle/network/switches/{script.name}")])


def rails(reason="", edits=(), variable=""):
    """install.sh must either create the job that tests the rails, or print why it does not."""
    DESIGN.write_text(preflight.SRIOV)
    for old, new in edits:
        edit(old, new)
    aic("build")

    machine = Machine()
    machine.install("build")
    run = Trial(machine, Scenario(f"{variable} {s.INSTALL.command}", s.INSTALL.setup)).reference
    assert run.code == 0, run.output

    has_job = any(re.search("create -f .*rdma.yaml", call) for call in run.calls)
    reasons = re.findall(r"^Not checked: the rails.*, because (.*)\.$", run.output, re.MULTILINE)
    assert (has_job, reasons) == ((False, [reason]) if reason else (True, [])), run.output


def coverage():
    """Every action of a script needs a scenario, except those of owned.sh, which has a stand-in."""
    groups = [s.HOST, s.NETWORK, s.KUBEADM, s.RANCHER, s.BACKUP, s.OPERATE, s.QUEUES]
    commands = "".join(f"{scenario.command} \n" for group in groups for scenario in group).replace(".sh ", " ")
    for example in ("lustre", "workstations"):
        build(example)
        for script in set(Path("build").rglob("*.sh")) - {Path("build/install/owned.sh")}:
            for action in re.findall(r"^do_(\w+)\(\)", script.read_text(), re.MULTILINE):
                assert f"{script.stem} {action.replace('_', '-')} " in commands, f"{script}: {action}"
        Path("build").rename(example)


TESTS = {
    "faults-coverage": coverage,
    "faults-host": faults("starter", s.HOST),
    "faults-network": faults("starter", s.NETWORK),
    "faults-kubeadm": faults("starter", s.KUBEADM),
    "faults-rancher": faults("workstations", s.RANCHER),
    "faults-backup": faults("lustre", s.BACKUP),
    "faults-operate": faults("starter", s.OPERATE),
    "faults-queues": faults("training", s.QUEUES, ("kubernetes ", "login {}, kubernetes ")),
    "faults-cluster": faults("training", s.CLUSTER),
    "faults-gitops": faults("starter", [s.INSTALL], ("kubernetes ", "gitops = flux, kubernetes ")),
    "faults-acceptance": faults("training", s.ACCEPTANCE),
    "faults-rollout": rollout,
    "faults-breakout": breakout,
    "faults-pool": faults("atlas", [s.of_pool("peers.sh")]),
    **{f"faults-disks-{kind}": disk_faults(kind) for kind in disks.STORAGES},
    "faults-services": faults("nvl72", [s.of_pool("services.sh", "mark unit-nvidia-imex.service")]),
    "faults-boot": faults("rke2", [s.of_pool("roce.sh", s.RDMA_PORTS), s.of_pool("kubelet-state.sh")]),
    "faults-packages": faults(
        "starter",
        [s.of_pool("packages.sh", "provide apt-get")],
        ("pool gpus {", 'pool gpus { os { packages = ["jq"] },'),
    ),
    "rails-tested": rails,
    "rails-turned-off": lambda: rails("their test is turned off", variable="AIC_SKIP_RDMA_TEST=1"),
    "rails-one-host": lambda: rails("it has fewer than two running hosts", [("node[2]", "node[1]")]),
    "rails-no-extra": lambda: rails("`extras` omits `acceptance`", [("kubernetes =", "extras = [], kubernetes =")]),
    **backups.TESTS,
    **certificates.TESTS,
    **containerd.TESTS,
    **runtime_upgrade.TESTS,
    **disks.TESTS,
    **effects.TESTS,
    **etcd.TESTS,
    **host_network.TESTS,
    **preflight.TESTS,
    **switch_loading.TESTS,
}

if __name__ == "__main__":
    main(TESTS)
