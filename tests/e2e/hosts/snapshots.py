"""Restores a cluster without backups from its scheduled snapshots, with the guide's commands."""

import base64
import re

import operators
from clusters import api_answers, one_host, three
from operations import guide, members, read_guides, reinstall, shell, use_inventory

from kit.namespaces import wait
from kit.runner import aic, sh
from stock.user import HOME, get, play

SNAPSHOTS = "/var/backups/aic-etcd"
KEYS = "cd /etc/kubernetes; sha256sum pki/ca.* pki/sa.* pki/etcd/ca.* aic/encryption.yaml"
K3S_STATE = "cat /etc/rancher/k3s/token /var/lib/rancher/k3s/server/db/etcd/member/snap/db"


def section(title):
    return re.search(rf"^## {title}\n(.*?)^#", read_guides() + "#", re.DOTALL | re.MULTILINE)[1]


def await_timer(host):
    """Makes the host's own timer elapse once."""
    drop_in = "/run/systemd/system/aic-snapshot.timer.d/soon.conf"
    settings = r"[Timer]\nOnActiveSec=1\nAccuracySec=1\nRandomizedDelaySec=0\n"
    host.run("systemctl is-active aic-snapshot.timer")
    host.run(f"printf '{settings}' | install -D -m 644 /dev/stdin {drop_in}")
    host.run("systemctl daemon-reload; systemctl restart aic-snapshot.timer")

    def has_lease():
        leases = get("leases", "-n", "kube-system")["items"]
        return any(item["metadata"]["name"] == f"aic-snapshot-{host.name}" for item in leases)

    assert wait(has_lease, 120), host.run("journalctl -u aic-snapshot")


def reset_control_plane():
    """Step 1 of the restore from a backup."""
    playbook = re.search(r"`(reset\.yml [^`]*)`", section("Restore etcd from a backup"))[1]
    run = shell(f"cd build/ansible && ansible-playbook {playbook} -e aic_confirm=three")
    run.says(f"The etcd snapshots remain in {SNAPSHOTS}", "contain the cluster's keys")


def copy_snapshot(host):
    text = section("Restore etcd from a local snapshot")
    commands = re.search(r"```sh\n(.*?)\n *```", text, re.DOTALL)[1]
    listing, fetch = commands.replace("HOST", host.name).splitlines()
    newest = re.findall(r"\w+Z\.tar", shell(f"cd build/ansible; {listing}").text)[-1]
    shell(f"cd build/ansible; {fetch.replace('FILE', newest)}")
    assert (HOME / "etcd.tar").stat().st_mode & 0o077 == 0


def restore(options="", fails=False):
    text = section("Restore etcd from a local snapshot")
    option = re.search(r"`(-e aic_snapshot=[^`]*)`", text)[1]
    aic("build")
    return guide("restore.yml", options=f"{option} {options}", fails=fails, AIC_CONFIRM="three")


def lost_quorum():
    """The copy follows the reset, which is the order that could lose the snapshots."""
    survivor, *failed = hosts = three()
    play("site.yml")
    use_inventory()
    keys = survivor.run(KEYS)
    sh("kubectl", "create", "secret", "generic", "old", "--from-literal=word=remembered")
    await_timer(survivor)
    sh("kubectl", "create", "secret", "generic", "new")

    reinstall(*(host.name for host in failed))
    assert wait(lambda: not api_answers(), 60)
    reset_control_plane()
    copy_snapshot(survivor)
    operators.stop_gateways()
    restore().says("Ready nodes: 3.")

    secrets = {item["metadata"]["name"]: item.get("data") for item in get("secrets")["items"]}
    assert base64.b64decode(secrets["old"]["word"]) == b"remembered" and "new" not in secrets
    assert [host.run(KEYS) for host in hosts] == [keys] * 3
    assert members() == [host.name for host in hosts]


def k3s():
    """The stub of k3s gets its token and its database back."""
    host = one_host(
        (", vip = keepalived", ", vip = kube_vip"),
        ("scheduler = kube,", "scheduler = kube, distribution = k3s,"),
    )
    play("site.yml", "--skip-tags", "addons")
    use_inventory()
    state = host.run(K3S_STATE)
    host.run("k3s etcd-snapshot save --name etcd-snapshot; systemctl start aic-snapshot")

    for _ in range(2):
        reset_control_plane()
    host.run("ls /var/lib/rancher/k3s/server/db/snapshots/etcd-snapshot-*")
    assert state.startswith(host.run(f"cat {SNAPSHOTS}/k3s-*.token"))

    for about in ("other v1.34.3+k3s1", "three v1.33.4+k3s1", "three v1.34.3"):
        (HOME / "about").write_text(about)
        sh("tar", "-C", HOME, "-cf", HOME / "etcd.tar", "about")
        restore(fails=True).says("Nothing was changed", f"the snapshot is from the cluster {about}")
    (HOME / "etcd.tar").unlink()

    copy_snapshot(host)
    restore("--skip-tags addons")
    assert host.run(K3S_STATE) == state

    run = play("reset.yml", "-e", "aic_confirm=three", "-e", "aic_erase_data=true")
    assert "snapshots remain" not in run.text
    assert host.run(f"find {SNAPSHOTS} /var/lib/rancher -type f") == ""


TESTS = {"snapshot-restore": lost_quorum, "snapshot-k3s": k3s}
