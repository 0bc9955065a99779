"""Reviews changed Helm values with the real `helm`, for a local chart and for a chart archive."""

import functools
import json
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import render

from kit.bundle import edit
from kit.runner import aic, main, sh

RENDER = ("--render", "--charts", "../charts")
PASSES, FAILS = (0,), (1,)


@dataclass
class Site:
    distribution: str = "kubeadm"
    gitops: str = "none"
    has_remote_chart: bool = False


SITES = {
    "local": Site(),
    "k3s": Site(distribution="k3s"),
    "helmfile": Site(gitops="helmfile", has_remote_chart=True),
    "flux": Site(gitops="flux", has_remote_chart=True),
    "argocd": Site(gitops="argocd", has_remote_chart=True),
}


def commit_project(site: Site) -> None:
    shutil.copytree(Path(__file__).with_name("project"), ".", dirs_exist_ok=True)
    edit("kubeadm, gitops = none", f"{site.distribution}, gitops = {site.gitops}")

    if site.has_remote_chart:
        sh("helm", "package", "chart", "--destination", "../charts")
        shutil.rmtree("chart")
        edit('"./chart"', '"hub", repository = "https://charts.example.com", version = "0.5.0"')

    aic("lock")
    sh("git", "init")
    sh("git", "add", ".")
    sh("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-m", "Add the design")


def rendered_diff(codes: tuple[int]) -> dict:
    return json.loads(aic("diff", *RENDER, "--format", "json", codes=codes))


def passes_only_if_rendered(changed: str) -> None:
    assert "--render" in aic("review", codes=FAILS)
    aic("review", *RENDER)

    report = rendered_diff(PASSES)
    assert changed in report["not_checked"], report


def footer() -> None:
    edit("docs.example.com", "docs.example.com/quotas", "hub.yaml")
    passes_only_if_rendered("ConfigMap hub/hub")


def runners() -> None:
    edit("maxRunners: 1", "maxRunners: 2", "hub.yaml")
    passes_only_if_rendered("Deployment hub/hub")


def persistence() -> None:
    edit("enabled: true", "enabled: false", "hub.yaml")
    aic("review", codes=FAILS)
    aic("review", *RENDER, "--allow", "unknown", codes=FAILS)

    losses = rendered_diff(FAILS)["losses"]
    assert any("hub-data" in loss["subject"] for loss in losses), losses


def random_values() -> None:
    """The unused value makes `aic` render the chart, which generates another cookie each time."""
    edit("maxRunners: 1", "maxRunners: 1\nunused: 1", "hub.yaml")

    report = rendered_diff(PASSES)
    assert report["impact"] == "none", report
    assert all(change["file"].startswith("install/") for change in report["changes"]), report


def credentials() -> None:
    edit("canary-", "canary-new-", "hub.yaml")
    edit("73019465", "73019466", "hub.yaml")

    for options, codes in [((), FAILS), (RENDER, PASSES)]:
        reports = [
            aic("review", *options, "--comment", "../comment.md", codes=codes),
            aic("diff", *options, "--all", "--html", "../report.html", codes=codes),
            aic("diff", *options, "--format", "json", codes=codes),
            Path("../comment.md").read_text(),
            Path("../report.html").read_text(),
        ]

        assert any("masterkey" in report for report in reports)
        for report in reports:
            assert "canary" not in report and "7301946" not in report, report


def run(test: Callable[[], None], site: Site) -> None:
    commit_project(site)
    test()


if __name__ == "__main__":
    main(
        {
            f"{test.__name__.replace('_', '-')}-{name}": functools.partial(run, test, site)
            for test in (footer, runners, persistence, random_values, credentials)
            for name, site in SITES.items()
        }
        | render.TESTS
    )
