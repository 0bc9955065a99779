"""A read that fails does not show that an object is absent."""

import json

import designs
import lab
from collisions import lookalike, settle
from lab import assert_unchanged, attempt, exists

from kit import api, proxy
from kit.bundle import build_design
from kit.namespaces import wait

SHOP = designs.design(designs.SERVICE, settings="extras = []")
OWNED = ("sh", "build/install/owned.sh")
NAMESPACE = api.new("v1", "Namespace", "shop")


def start_with_foreign(kind):
    """Somebody else has the bundle's object of this kind. Returns a snapshot."""
    build_design(SHOP)
    lab.start()
    api.apply(NAMESPACE)

    [item] = [item for item in lab.bundle_objects() if item["kind"] == kind]
    api.apply(lookalike(item))
    return settle()


def missing_page(resource):
    """Returns a responder that answers each read of a resource as a misconfigured proxy does."""

    def respond(request):
        if request.command == "GET" and resource in request.resource:
            request.answer(404, "text/html", "<html><body><h1>404 Not Found</h1></body></html>")
        else:
            request.relay()

    return respond


def stale_group(name, times):
    """Returns a responder whose first discovery documents have no resources of an API group."""
    remaining = iter(range(times))

    def respond(request):
        is_discovery = request.resource == "/apis" and "apidiscovery" in request.headers.get("Accept", "")
        if not is_discovery or next(remaining, None) is None:
            request.relay()
            return

        response = request.forward()
        document = json.load(response)
        [group] = [group for group in document["items"] if group["metadata"]["name"] == name]
        group["versions"] = [{"version": each["version"], "freshness": "Stale"} for each in group["versions"]]
        request.answer(200, response.getheader("Content-Type"), json.dumps(document))

    return respond


def break_api(group, version):
    """Registers an aggregated API whose Service does not exist."""
    spec = {
        "group": group,
        "version": version,
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
        "insecureSkipTLSVerify": True,
        "service": {"namespace": "default", "name": "missing"},
    }
    service = api.new("apiregistration.k8s.io/v1", "APIService", f"{version}.{group}", spec=spec)
    api.apply(service)
    assert wait(lambda: api.condition(api.call("GET", api.url(service)), "Available").get("status") == "False")


def assert_done_or_failed(respond):
    """A command that reports success must have released or deleted the Deployment."""
    with proxy.between(respond):
        code, output = attempt(*OWNED, "release", "deployment/shop/api")
    labels = lab.snapshot()["deployment/shop/api"]["metadata"]["labels"]
    assert code != 0 or "aic.local/design" not in labels, f"nothing was released:\n{output}"

    with proxy.between(respond):
        code, output = attempt(*OWNED, "delete", "deployment/shop/api")
    assert code != 0 or not exists("deployment", "api", "shop"), f"nothing was deleted:\n{output}"

    with proxy.between(respond):
        code, output = attempt("build/install/install.sh", "--uninstall", "--yes")
    assert code != 0 or not exists("deployment", "api", "shop"), f"nothing was uninstalled:\n{output}"


def test_html_apply():
    before = start_with_foreign("Service")

    with proxy.between(missing_page("/services")):
        code, output = attempt(*OWNED, "apply", "kubernetes/workloads")
    assert_unchanged(before, ["service/shop/api"])
    assert code != 0, output


def test_html_delete():
    lab.install_design(SHOP)
    assert_done_or_failed(missing_page("/deployments"))


def test_stale_apply():
    """The group recovers at different moments of the command."""
    before = start_with_foreign("Deployment")

    for times in range(1, 6):
        with proxy.between(stale_group("apps", times)):
            code, output = attempt(*OWNED, "apply", "kubernetes/workloads")
        assert_unchanged(before, ["deployment/shop/api"])
        assert code != 0, output


def test_stale_delete():
    lab.install_design(SHOP)
    assert_done_or_failed(stale_group("apps", times=1000))


def test_aggregated_api():
    """The namespace can have objects of the API that is down."""
    lab.install_design(SHOP)
    break_api("widgets.example.com", "v1")

    # Kubernetes cannot finish the deletion of a namespace now, so a script that tries it would wait.
    for command in [(*OWNED, "delete", "namespace/shop"), ("build/install/install.sh", "--uninstall", "--yes")]:
        _, output = attempt("timeout", "90", *command)
        assert lab.is_intact(NAMESPACE), output
        lab.says(output, "widgets.example.com")


def test_metrics_api():
    """The metrics API stores no objects, so its failure stops nothing."""
    build_design(SHOP)
    lab.start()
    break_api("metrics.k8s.io", "v1beta1")

    lab.install()
    assert exists("deployment", "api", "shop")
    assert "Namespace shop" in lab.deletions(lab.install("--uninstall", "--plan"))
