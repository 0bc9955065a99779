"""Checks that each change to a host belongs to a declared effect, and that kept parts do not change."""

import csv
import json
import os
import re
import shutil
import subprocess
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

import yaml
from changes import COMMANDS, FILES, KERNEL_ARGUMENTS, first_rule
from effect_hosts import RELEASES, Recorder

from kit.runner import EXAMPLES, REPOSITORY

BUNDLE = Path("design/build")
DISTRIBUTIONS = ["kubeadm", "k3s", "rke2"]
SYSTEMS = ["ubuntu_22_04", "ubuntu_24_04", "ubuntu_26_04", "debian_12", "debian_13", "rhel_9", "rhel_10", "flatcar"]
SWITCHES = ["firewall", "selinux", "toolkit", "nic_firmware", "kernel"]
# Together, these designs have most kinds of steps.
VARIED = [EXAMPLES / name for name in ("starter", "training", "lustre", "rke2")]
# Kubernetes opens these ports, so no script shows the effect.
INVISIBLE = {"metrics-ports"}

# The start of the row in hosts/README.md for each setting of Talos.
TALOS = {
    r"machine\.sysctls": "Sets sysctls",
    r"machine\.kernel": "Sets kernel modules",
    r"machine\.baseRuntimeSpecOverrides": "Raises the limits",
    r"machine\.network": "Configures the planned ports",
    r"machine\.kubelet": "Installs, configures and starts Kubernetes",
    r"cluster\.etcd": "Serves the metrics of etcd",
    r"customization\.extraKernelArgs": "Adds kernel arguments",
    r"customization\.systemExtensions|machine\.install": "Installs the operating system",
}


@dataclass
class Host:
    distribution: str
    family: str
    files: dict

    def for_distribution(self, text):
        """The mocks and the states of k3s also serve for RKE2."""
        return text.replace("k3s", "rke2").replace("K3S", "RKE2") if self.distribution == "rke2" else text


def build(source, **fields):
    """Builds a design with other values for fields of its cluster. Returns the diagnostics if aic refuses it."""
    shutil.rmtree("design", ignore_errors=True)
    shutil.copytree(source, "design", ignore=shutil.ignore_patterns("build", "*.lock"))

    design = Path("design/cluster.aic")
    text = design.read_text()
    for field, value in fields.items():
        text = re.sub(rf"^ +{field} += \S+\n", "", text, flags=re.MULTILINE)
        setting = f"{field} {value}" if value.startswith("{") else f"{field} = {value}"
        text = re.sub(r"^cluster \w+ \{", rf"\g<0>\n  {setting}\n", text, count=1, flags=re.MULTILINE)
    design.write_text(text)

    command = [os.environ["AIC"], "-C", "design", "build", "cluster.aic", "-o", "build"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    return (result.stderr or "aic failed") if result.returncode else ""


def family_of(plan, pool):
    if (BUNDLE / "hosts" / pool / "nmstate.yaml").exists():
        return "rhel"
    if (BUNDLE / "hosts" / pool / "netplan.yaml").exists():
        return "debian"
    return plan["os"].split("_")[0].replace("ubuntu", "debian")


def planned_interfaces(pool):
    names = set()
    for file in filter(Path.exists, (BUNDLE / "hosts" / pool / name for name in ("netplan.yaml", "nmstate.yaml"))):
        for document in filter(None, yaml.safe_load_all(file.read_text())):
            names.update(link["name"] for link in document.get("interfaces", []))
            for section in ("ethernets", "bonds", "vlans"):
                names.update(document.get("network", {}).get(section, {}))
    return names


def roles_of(plan, pool):
    """The first host of each role in a pool."""
    roles = {}
    for name, *_ in list(csv.reader((BUNDLE / "hosts" / pool / "hosts.csv").read_text().splitlines()))[1:]:
        role = "first" if name == plan["servers"][0] else "server" if name in plan["servers"] else "worker"
        roles.setdefault(role, name)
    return roles


def further_commands(step):
    if step["run"] == "aic-host network":
        return ["aic-host confirm-network", "aic-host restore-network"]
    return [step[key] for key in ("ready", "credentials") if key in step]


def commands_of_file(path, text):
    """The file as a script, or the scripts that it starts as a systemd unit."""
    if is_pool_script(path):
        return [path]
    return re.findall(r"^ExecStart(?:Pre)?=(/opt/aic/bin/aic-.*)", text, re.MULTILINE)


def is_pool_script(path):
    return re.fullmatch(r"/opt/aic/(bin/)?(?!aic-)[^/]+", path)


class Audit:
    def __init__(self):
        self.recorder = Recorder()
        self.faults = defaultdict(list)
        self.declared, self.observed = set(), set()
        self.bundles = 0

    def check_bundle(self, name, kept=()):
        """`kept` has the switches and the ports that the test has added to the design."""
        self.name = name
        self.bundles += 1
        for patch in BUNDLE.glob("hosts/*/schematic.yaml"):
            self.check_talos(patch.parent)

        if not (BUNDLE / "hosts/install-plan.json").exists():
            assert not list(BUNDLE.glob("hosts/**/*.sh")), f"{name} has host scripts, but no plan"
            return

        self.plan = json.loads((BUNDLE / "hosts/install-plan.json").read_text())
        for script in BUNDLE.glob("hosts/**/*.sh"):
            if str(script.relative_to(BUNDLE)) not in [file["source"] for file in self.plan["files"]]:
                self.report(f"the plan does not install {script.name}")

        for pool in sorted(path.parent.name for path in BUNDLE.glob("hosts/*/hosts.csv")):
            stated = self.plan.get("kept", {}).get(pool, {})
            self.kept = {*kept, *stated.get("parts", []), *stated.get("ports", [])}
            self.listed = {own["name"]: own["changes"] for own in self.plan["effects"] if pool in own["pools"]}

            # The playbook installs no network configuration if `keep` names every interface.
            interfaces = planned_interfaces(pool)
            self.omitted = {"network"} if interfaces and interfaces <= set(stated.get("ports", [])) else set()
            for effect in self.omitted & self.listed.keys():
                self.report(f"the pool's list has {effect}, although `keep` leaves it nothing to change")

            for role, host in roles_of(self.plan, pool).items():
                self.check_host(pool, role, host)

    def check_host(self, pool, role, name):
        def select(entries):
            own = [entry for entry in entries if entry.get("pool", pool) == pool and role in entry["roles"]]
            own = [entry for entry in own if not self.omitted & set(entry["effects"])]
            return [entry for entry in own if name in entry.get("hosts", [name])]

        files = select(self.plan["files"])
        texts = {file["path"]: (BUNDLE / file["source"]).read_text() for file in files}
        distribution = next((own for own in DISTRIBUTIONS if f"+{own}" in self.plan["release"]), "kubeadm")
        host = Host(distribution, family_of(self.plan, pool), texts)

        for file in files:
            self.check_file(host, file["path"], file["effects"])
        for step in select(self.plan["steps"]):
            self.check_step(host, step)
        if host.family == "flatcar":
            self.check_butane(host, pool)

    def check_file(self, host, path, effects):
        self.declared.update(effects)
        if effects == ["user-files"]:
            self.observed.add("user-files")
            return

        if not is_pool_script(path):
            self.judge("the installation of files", path, FILES, effects)
        if path == "/etc/aic/kernel-cmdline":
            for argument in host.files[path].splitlines()[-1].split():
                self.judge(path, argument, KERNEL_ARGUMENTS, effects)

        for command in commands_of_file(path, host.files[path]):
            self.check_command(host, command, effects)

    def check_step(self, host, step):
        self.declared.update(step["effects"])
        self.check_command(host, step["run"], step["effects"], step.get("unless"))
        for command in further_commands(step):
            self.check_command(host, command, step["effects"])

    def check_butane(self, host, pool):
        """Butane's entries name no effects, so the pool's list applies."""
        butane = yaml.safe_load((BUNDLE / "hosts" / pool / "butane.yaml").read_text())
        for argument in butane.get("kernel_arguments", {}).get("should_exist", []):
            self.judge("butane.yaml", argument, KERNEL_ARGUMENTS, self.listed)

        machine = next(yaml.safe_load_all((BUNDLE / "hosts" / pool / "machines.yaml").read_text()))
        for file in butane["storage"]["files"] + machine["storage"]["files"]:
            path = file["path"]
            if not is_pool_script(path):
                self.judge("butane.yaml", path, FILES, self.listed)
                continue

            script = "#!/bin/sh\n" + file["contents"]["inline"]
            with_script = Host(host.distribution, host.family, {**host.files, path: script})
            self.check_command(with_script, path, self.listed)

    def check_talos(self, directory):
        readme = (BUNDLE / "hosts/README.md").read_text()
        for file in ("patch.yaml", "schematic.yaml", "machines.yaml"):
            documents = yaml.safe_load_all((directory / file).read_text())
            document = next((own for own in documents if own and "kind" not in own), {})
            for key in (f"{section}.{key}" for section, keys in document.items() for key in keys or []):
                row = next((row for pattern, row in TALOS.items() if re.fullmatch(pattern, key)), None)
                if row is None:
                    self.report(f"Talos: {key} is unknown")
                elif f"\n| {row}" not in readme:
                    self.report(f"Talos: {key} needs the row `{row}` in hosts/README.md")

    def check_command(self, host, command, effects, unless=None):
        """The command `unless` runs first, and must change nothing."""
        release = self.plan["release"], RELEASES[host.distribution]
        commands = [own.replace(*release) for own in (unless, command) if own]
        results = self.recorder.record(host, commands)

        if unless:
            self.check_result(host, unless, results[0], [], codes=(0, 1))
        self.check_result(host, command, results[-1], effects)

    def check_result(self, host, command, result, effects, codes=(0,)):
        run, calls, paths = result
        source = " ".join(command.split()[:2])
        if run.code not in codes:
            self.report(f"{source}: fails on {host.family} with {host.distribution}: {run.output[-300:]}")

        for call in calls:
            self.judge(source, call, COMMANDS, effects)
        for path in paths:
            self.judge(source, path, FILES, effects)

    def judge(self, source, change, rules, effects):
        rule = first_rule(rules, change)
        if rule is None:
            self.report(f"{source}: `{change}` is not a known change")
            return

        for part in self.kept & {rule.kept, *(set(re.split(r"[ /]", change)) - set(SWITCHES))}:
            self.report(f"{source}: `{change}` changes the kept {part}")

        owners = set(rule.effects.split()) & set(effects)
        self.observed |= owners
        if not owners:
            self.report(f"{source}: `{change}` needs one of the effects [{rule.effects}]")
        elif not any(rule.subject in self.listed.get(owner, []) for owner in owners):
            self.report(f"{source}: the pool's list lacks {min(owners)} with the subject {rule.subject}")

    def report(self, fault):
        if self.name not in self.faults[fault]:
            self.faults[fault].append(self.name)

    def finish(self):
        print(f"  {self.bundles} bundles, {len(self.recorder.results)} distinct commands", flush=True)
        lines = [f"{fault} ({len(names)} bundles, such as {names[0]})" for fault, names in self.faults.items()]

        # Otherwise, the mocks have kept a script from its work.
        lines += [f"no change shows the effect {name}" for name in sorted(self.declared - self.observed - INVISIBLE)]
        assert not lines, "\n" + "\n".join(lines)


def designs():
    audit = Audit()
    for design in sorted([*EXAMPLES.glob("*/cluster.aic"), *REPOSITORY.glob("tests/sites/*/cluster.aic")]):
        error = build(design.parent)
        assert not error, f"{design}: {error}"
        audit.check_bundle(design.parent.name)

        # Most designs use Ubuntu. aic refuses some of them on RHEL.
        if (BUNDLE / "hosts/install-plan.json").exists() and not build(design.parent, os="rhel_9"):
            audit.check_bundle(f"{design.parent.name} on rhel_9")
    audit.finish()


def sample():
    """The short run of .ci/lab-samples. This site has two operating systems, and keeps parts of its hosts."""
    audit = Audit()
    error = build(REPOSITORY / "tests/sites/institute")
    assert not error, error
    audit.check_bundle("institute")
    audit.finish()


def check_variants(audit, kept=(), **fields):
    """Checks those of the designs that aic accepts with these fields."""
    errors = []
    for source in VARIED:
        if error := build(source, **fields):
            errors.append(error)
            continue
        audit.check_bundle(f"{source.name} with {fields}", kept)
    assert len(errors) < len(VARIED), f"no design builds with {fields}: {errors[0]}"


def systems():
    audit = Audit()
    for distribution in DISTRIBUTIONS:
        for system in SYSTEMS:
            # Flatcar gets static addresses, so it cannot learn a name server from DHCP.
            name_server = {"dns": "192.0.2.53"} if system == "flatcar" else {}
            check_variants(audit, distribution=distribution, os=system, **name_server)
    audit.finish()


def kept_parts():
    audit = Audit()
    for distribution, system in [("kubeadm", "ubuntu_24_04"), ("kubeadm", "rhel_9"), ("rke2", "rhel_9")]:
        platform = {"distribution": distribution, "os": system}
        for switch in SWITCHES:
            driver = {"host_gpu_driver": "true"} if switch in ("toolkit", "kernel") else {}
            check_variants(audit, [switch], keep=f"{{ {switch} = true }}", **platform, **driver)

    # roce.sh configures this port, so aic must either refuse the design or omit the port.
    if not build(EXAMPLES / "rke2", keep='{ ports = ["enp24s0np0"] }'):
        audit.check_bundle("rke2 with a kept port", ["enp24s0np0"])
    audit.finish()


def mutations():
    """Each added line must be reported, also in a step that declares the same subject."""
    audit = Audit()
    cases = [
        ("do_swap", "systemctl disable auditd", "systemctl disable auditd", []),
        ("do_swap", "systemctl disable --now firewalld", "firewalld-off", []),
        ("do_service", "systemctl disable chronyd", "systemctl disable chronyd", []),
        ("do_swap", "tuned-adm off 2>/dev/null || true", "tuned-adm off", []),
        ("do_swap", "/usr/bin/true unrecorded", "unrecorded", []),
        ("do_swap", "echo 1 >/etc/issue", "/etc/issue", []),
        ("check_swap", "swapoff --all", "aic-host --check", []),
        ("do_swap", ":", "changes the kept firewall", ["firewall"]),
    ]
    assert not build(EXAMPLES / "starter")
    script = BUNDLE / "hosts/aic-host.sh"
    original = script.read_text()

    # The other steps would only take time.
    plan_file = BUNDLE / "hosts/install-plan.json"
    plan = json.loads(plan_file.read_text())
    plan["steps"] = [step for step in plan["steps"] if step["name"] in ("swap", "certificates", "firewall")]
    plan_file.write_text(json.dumps(plan))

    audit.check_bundle("starter")
    assert not audit.faults, audit.faults

    for function, line, expected, kept in cases:
        audit.faults.clear()
        script.write_text(original.replace(f"\n{function}() {{\n", f"\n{function}() {{\n  {line}\n"))
        audit.check_bundle("starter", kept)
        assert any(expected in fault for fault in audit.faults), f"{line}: {list(audit.faults)}"


TESTS = {
    "effects-sample": sample,
    "effects-designs": designs,
    "effects-systems": systems,
    "effects-kept": kept_parts,
    "effects-mutations": mutations,
}
