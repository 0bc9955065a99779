"""Pulls images with containerd from a private registry. Only the bundle configures the host."""

import re
from pathlib import Path

import host
import playbook
import yaml
from playbook import CREDENTIALS, SECRET
from server import ADDRESS, PROGRAMS, USER, Registry, add_image, new_ca

from kit.files import put
from kit.runner import main, sh

PASSWORD = f"""a"b'c:d\\e\\1 #{{{{ x }}}}$ü{SECRET}\\"""
MIRROR = f'mirror = "{ADDRESS}/cache"'
LOGINS = f'logins = "{ADDRESS}"'
PRIVATE = f'ca = "ca.pem", images {{ {MIRROR}, {LOGINS} }}'
UNTRUSTED = "certificate signed by unknown authority"


def check_pulls() -> None:
    for registry in ("registry.k8s.io", "docker.io", f"{ADDRESS}/cache"):
        error = host.pull(f"{registry}/team/app:{add_image('cache/team/app')}")
        assert not error, error


def check_refused(reason: str) -> None:
    error = host.pull(f"{ADDRESS}/cache/team/app:{add_image('cache/team/app')}")
    assert reason in error, error or "the pull succeeded"


def check_forgotten() -> None:
    assert list(host.files_with(SECRET)) == [str(CREDENTIALS)], host.files_with(SECRET)


def apply(settings: str) -> None:
    playbook.build(settings)
    playbook.run()


def start() -> Registry:
    host.start()
    put("ca.pem", new_ca())
    playbook.set_password(PASSWORD)

    registry = Registry()
    registry.restart(PASSWORD)
    return registry


def private() -> None:
    registry = start()
    apply(PRIVATE)
    check_pulls()
    assert " changed=0 " in playbook.run()

    registry.restart(f"new{PASSWORD}")
    playbook.set_password(f"new{PASSWORD}")
    playbook.run("--check")
    check_refused("401 Unauthorized")
    playbook.run()
    check_pulls()

    # During a rotation, the file has both CAs.
    put("ca.pem", Path("ca.pem").read_text() + new_ca())
    registry.restart(f"new{PASSWORD}")
    check_refused(UNTRUSTED)
    apply(PRIVATE)
    check_pulls()

    apply(f'ca = "ca.pem", images {{ {MIRROR} }}')
    check_refused("no basic auth credentials")
    check_forgotten()

    apply(f"images {{ {MIRROR} }}")
    check_refused(UNTRUSTED)


def http() -> None:
    registry = start()
    mirror = f'mirror = "http://{ADDRESS}/cache"'
    registry.restart(None, tls=False)
    apply(f"images {{ {mirror} }}")
    check_pulls()

    # A login without TLS is an error. It must still work in a project that lowers the error.
    put("aic.toml", '[lint]\nwarn = ["AIC1422"]\n')
    registry.restart(PASSWORD, tls=False)
    apply(f"images {{ {mirror}, {LOGINS} }}")
    check_pulls()


def preinstalled() -> None:
    """The configuration is that of the kubeadm installation guide."""
    start()
    Path("/usr/local/bin/containerd").symlink_to(PROGRAMS / "containerd")
    config = sh("containerd", "config", "default").replace("SystemdCgroup = false", "SystemdCgroup = true")
    put("/etc/containerd/config.toml", config)

    playbook.build(PRIVATE)
    assert "containerd ignores the logins" in playbook.run(fails=True)

    config = config.replace("imports = []", "imports = ['/etc/containerd/conf.d/*.toml']")
    config = re.sub(r"\bconfig_path = .*", "config_path = '/etc/containerd/certs.d'", config)
    put("/etc/containerd/config.toml", config)
    playbook.run()
    check_pulls()


def credentials() -> None:
    start()
    playbook.build(PRIVATE)
    cases = [
        (f"{ADDRESS} {SECRET}".encode(), "line 1 of"),
        (f"\n{USER}:{SECRET}".encode(), "line 2 of"),
        (f"other.test {USER}:{SECRET}".encode(), f"has no line for the registry {ADDRESS}"),
        (f"{ADDRESS} {USER}:{PASSWORD}".encode("latin-1"), "is not UTF-8"),
    ]
    for content, message in cases:
        CREDENTIALS.write_bytes(content)
        output = playbook.run(fails=True)
        assert message in output, output[-2000:]

    CREDENTIALS.unlink()
    assert f"{CREDENTIALS} is missing" in playbook.run(fails=True)
    assert not Path("/var/lib/aic").exists()


def k3s() -> None:
    start()
    apply(f"distribution = k3s, {PRIVATE}")
    config = yaml.safe_load(Path("/etc/rancher/k3s/registries.yaml").read_text())
    assert config["configs"] == {ADDRESS: {"auth": {"username": USER, "password": PASSWORD}}}, config
    assert config["mirrors"]["*"] == {"endpoint": [f"https://{ADDRESS}"], "rewrite": {"^(.*)$": "cache/$1"}}, config
    assert " changed=0 " in playbook.run()

    apply("distribution = k3s")
    check_forgotten()


main({test.__name__: test for test in (private, http, preinstalled, credentials, k3s)})
