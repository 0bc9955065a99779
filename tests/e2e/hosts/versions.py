"""The hosts get the versions of the lock file, until `aic lock --update` raises them."""

import re
from pathlib import Path

import lab
from clusters import ETCD_DISK, three
from operations import nodes, shell, use_inventory

from kit.bundle import edit, write_rollout
from kit.runner import aic, sh
from stock import mirror
from stock.user import play

LOCK = Path("cluster.lock")
# conda-forge has no newer Kubernetes than 1.34.3.
LOWERED = {"kubernetes": "1.34.3", "containerd": "2.3.4", "runc": "1.4.3"}


def locked() -> dict[str, str]:
    versions = dict(re.findall(r"^version:(\S+) is=(\S+)", LOCK.read_text(), re.MULTILINE))
    return {name: versions[name] for name in LOWERED}


def assert_downloaded(host: lab.Host, versions: dict[str, str]) -> None:
    """The host has fetched these versions from the mirror, and no others."""
    paths = [path for client, path in mirror.requests if client in (host.initial, host.address)]
    matches = (re.match(r"/(k8s|containerd|runc)/v([^/]+)/", path) for path in paths)
    found = {(match[1].replace("k8s", "kubernetes"), match[2]) for match in matches if match}
    print(f"  {host.name} downloaded {sorted(found)}", flush=True)
    assert found == set(versions.items()), versions


def assert_running(release: str) -> None:
    kubelets = [node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes().values()]
    assert kubelets == [f"v{release}"] * len(lab.hosts), kubelets
    assert f'"v{release}"' in sh("kubectl", "get", "--raw", "/version")


def locked_versions() -> None:
    server, worker = three(
        ('"1.34.3"', '"1.34"'),
        ("hosts = ws, endpoint", "hosts = ws[0], endpoint"),
        (ETCD_DISK, ""),
        ("host ws[3]", "host ws[2]"),
    )
    aic("lock")
    newest = locked()
    for name, version in LOWERED.items():
        assert newest[name] != version, newest
        edit(f"version:{name} is={newest[name]}", f"version:{name} is={version}", LOCK)
    mirror.add_patch_release(f"v{newest['kubernetes']}", f"v{LOWERED['kubernetes']}")

    aic("build")
    play("site.yml", "--limit", server.name, "--skip-tags", "addons")
    assert_downloaded(server, LOWERED)

    # The worker is still fresh, so it downloads every program of the second build.
    assert worker.is_untouched()
    aic("build")
    play("site.yml").says("Ready nodes: 2.")
    for host in (server, worker):
        assert_downloaded(host, LOWERED)
    assert_running(LOWERED["kubernetes"])

    mirror.requests.clear()
    use_inventory()
    aic("lock", "--update")
    write_rollout()
    shell("sh rollout.sh --yes").says("The rollout is complete.")
    for host in (server, worker):
        assert_downloaded(host, newest)
    assert_running(newest["kubernetes"])
    assert not any(node["spec"].get("unschedulable") for node in nodes().values())


TESTS = {"locked-versions": locked_versions}
