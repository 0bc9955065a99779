"""Somebody changes the kubectl context, or adds an object, while a script runs."""

import contextlib
import os
import shutil

import designs
import lab
from collisions import install_release
from hand_over import OTHER, claim
from lab import assert_unchanged, exists, says

from kit import api, control_plane, proxy
from kit.bundle import build_design
from kit.control_plane import kubectl

# The design has the release gpu-operator, so that Helm also has work to do.
SHOP = designs.design(designs.SERVICE, existing=[], settings="extras = []")
UNINSTALL = ("build/install/install.sh", "--uninstall")


def switch_context():
    kubectl("config use-context prod")


@contextlib.contextmanager
def in_production():
    """Selects the second cluster in a copy of the kubeconfig file."""
    original = os.environ["KUBECONFIG"]
    os.environ["KUBECONFIG"] = shutil.copy(original, "/var/tmp/prod-kubeconfig")
    try:
        switch_context()
        yield
    finally:
        os.environ["KUBECONFIG"] = original


@contextlib.contextmanager
def beside_production():
    """Starts a second cluster with our names, and checks afterward that it is unchanged."""
    control_plane.start_second("prod")
    with in_production():
        service = api.new("v1", "Service", "api", "shop", spec={"ports": [{"port": 80}]})
        control_plane.create([api.new("v1", "Namespace", "shop"), service, claim("shop")])
        install_release("gpu-operator", "gpu-operator")
        before = lab.snapshot()

    try:
        yield
    finally:
        with in_production():
            assert_unchanged(before)

    assert kubectl("config current-context").strip() == "prod", "the script has changed the user's context"
    kubectl("config use-context test")


def switch_at_first_change():
    """Returns a responder for the proxy, which switches the context before it relays the first real write."""
    switches = []

    def respond(request):
        is_trial = "dryRun" in request.path or "authorization.k8s.io/v1/self" in request.path
        if request.command != "GET" and not is_trial and not switches:
            switches.append(switch_context())
        request.relay()

    return respond


def assert_uninstalled():
    assert not exists("namespace", "shop")
    assert not lab.releases()


def test_uninstall_question():
    lab.install_design(SHOP)

    with beside_production():
        lab.confirm_after(lambda _: switch_context(), *UNINSTALL)
    assert_uninstalled()


def test_uninstall_removal():
    lab.install_design(SHOP)

    with beside_production(), proxy.between(switch_at_first_change()):
        lab.uninstall()
    assert_uninstalled()


def test_install():
    build_design(SHOP)
    lab.start()

    with beside_production():
        lab.confirm_after(lambda _: switch_context(), "build/install/install.sh", "--no-wait")
    assert exists("deployment", "api", "shop")
    assert "gpu-operator" in lab.releases()


def test_rollout():
    lab.install_design(SHOP)
    lab.write_rollout(SHOP.replace(designs.SERVICE, OTHER))

    with beside_production(), proxy.between(switch_at_first_change()):
        lab.run("sh", "rollout.sh", "--yes")
    assert exists("deployment", "web", "web")
    assert not exists("namespace", "shop")


def test_late_object():
    lab.install_design(designs.design(designs.SERVICE + OTHER))
    secret = api.new("v1", "Secret", "late", "shop", stringData={"a": "b"})

    output = lab.confirm_after(lambda _: api.apply(secret), *UNINSTALL)
    assert lab.is_intact(secret)
    assert lab.is_intact(api.new("v1", "Namespace", "shop"))
    says(output, "Secret shop/late")

    assert not exists("deployment", "api", "shop")
    assert not exists("namespace", "web")
