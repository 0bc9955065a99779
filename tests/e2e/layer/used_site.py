"""Runs apply.sh on a cluster that others use already, and follows its advice."""

import re
from functools import partial

import first_page
import lab
import site_cluster
import snapshot
from project import SUPPLIED, Object, conclude, create_template, expect, use_helm
from site_cluster import GPU_NODES

from kit import api
from kit.bundle import edit
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import aic, sh

STOPPED = 3
LEVEL = "pod-security.kubernetes.io/enforce"
TAINT = {"key": "nvidia.com/gpu", "value": "present", "effect": "NoSchedule"}
NEW_NAMESPACE = "research-gpus"
ADOPTABLE = [
    "nicclusterpolicy/nic-cluster-policy",
    "release/kueue-system/kueue",
    "release/nvidia-network-operator/network-operator",
    "taint/nvidia.com/gpu",
]


def add_namespace(name: str, level: str) -> None:
    namespace = api.new("v1", "Namespace", name)
    namespace["metadata"]["labels"] = {LEVEL: level, "cost-center": "4711"}
    api.apply(namespace)


def add_other_team(node: str) -> None:
    """Nothing would create this pod again."""
    add_namespace("other-team", "baseline")
    spec = {"nodeName": node, "containers": [{"name": "main", "image": "unused"}]}
    pod = api.new("v1", "Pod", "notebook", "other-team", spec=spec)
    assert wait(lambda: api.apply(pod, codes=(200, 201, 403))["kind"] == "Pod"), "the other team's pod is refused"


def add_own_queue() -> None:
    api.apply(api.new(lab.KUEUE, "ResourceFlavor", "a100", spec={"nodeLabels": {"example.com/gpu": "a100"}}))
    flavor = {"name": "a100", "resources": [{"name": "nvidia.com/gpu", "nominalQuota": 64}]}
    spec: Object = {"resourceGroups": [{"coveredResources": ["nvidia.com/gpu"], "flavors": [flavor]}]}
    api.apply(api.new(lab.KUEUE, "ClusterQueue", "campus", spec=spec))


def add_own_network_operator() -> None:
    """The site has applied it without Helm, so only its CRDs and its policy show it."""
    kubectl(f"apply --server-side -f {SUPPLIED}/charts/network-operator/crds")
    assert wait(lambda: "nicclusterpolicies" in kubectl("api-resources -o name", codes=(0, 1)))

    driver = {"repository": "nvcr.io/nvidia/mellanox", "image": "doca-driver", "version": "doca3.1.0-25.07-0.9.7.0-0"}
    api.apply(api.new("mellanox.com/v1alpha1", "NicClusterPolicy", "nic-cluster-policy", spec={"ofedDriver": driver}))


def use_site() -> None:
    add_namespace("research", "restricted")
    add_other_team(next(iter(GPU_NODES)))
    for name in GPU_NODES:
        api.merge(api.new("v1", "Node", name), {"spec": {"taints": [TAINT]}})

    add_own_network_operator()
    add_namespace("kueue-system", "baseline")
    sh("helm", "install", "kueue", SUPPLIED / "charts/kueue", "--namespace=kueue-system", "--wait")
    add_own_queue()


def follow_advice(output: str) -> None:
    """Takes the edits from the output of apply.sh."""
    words = dict.fromkeys(re.findall(r"To keep .*`existing = \[(\w+)\]`", output))
    edit('kubernetes = "1.36"', f'kubernetes = "1.36", existing = [{", ".join(words)}]')

    (declaration,) = re.findall(r'set `namespace = "\.\.\."` in `(.*?)`', output)
    edit(f"{declaration} {{", f'{declaration} {{ namespace = "{NEW_NAMESPACE}",')
    add_namespace(NEW_NAMESPACE, "privileged")

    ((taints, switch),) = re.findall(r"`(taints \{.*\})`.*`(taint = false)`", output)
    edit("taint     = true", f"{switch}\n  {taints}")
    aic("build")


def expect_site_kept(before: snapshot.Snapshot) -> None:
    """The nodes get labels, and the control plane extends its own ClusterRoles with those of the charts."""
    after = snapshot.take()
    kept = {key: item for key, item in before.items() if item["kind"] != "Node" and "aggregationRule" not in item}
    changed = snapshot.versions(kept).items() - snapshot.versions(after).items()
    expect(sorted(key for key, _ in changed), [], "the site's objects that have changed")

    for name in GPU_NODES:
        expect(after[f"Node/{name}"]["spec"]["taints"], [TAINT], f"the taints of {name}")


def test(helm: int) -> None:
    use_helm(helm)
    create_template()
    aic("build")
    site_cluster.start()
    use_site()

    site = snapshot.take()
    output = first_page.run("sh apply.sh", STOPPED)
    expect(sorted(re.findall(r"--adopt (\S+)\.$", output, re.MULTILINE)), ADOPTABLE, "the offered adoptions")

    # A namespace stops the script even then.
    options = " ".join(f"--adopt {key}" for key in [*ADOPTABLE, "namespace/research"])
    remaining = first_page.run(f"sh apply.sh {options}", STOPPED)
    expect(re.findall(r"^(\S+ \S+) .* would ", remaining, re.MULTILINE), ["Namespace research"], "the conflicts left")
    snapshot.expect_untouched(site, "the stopped script")

    follow_advice(output)
    site = snapshot.take()
    first_page.run("sh apply.sh --check")
    snapshot.expect_untouched(site, "--check")

    first_page.run("sh apply.sh")
    first_page.check_objects()
    expect_site_kept(site)

    applied = snapshot.take()
    first_page.run('bundle=$PWD; cd /; sh "$bundle/apply.sh"')
    snapshot.expect_untouched(applied, "the second run")
    conclude()


def test_options(helm: int) -> None:
    """The site installs Kueue with our values, and hands an older JobSet and its taint over."""
    use_helm(helm)
    create_template()
    aic("build")
    site_cluster.start()

    kubectl(f"taint node {next(iter(GPU_NODES))} nvidia.com/gpu=present:NoSchedule")
    add_namespace("jobset-system", "baseline")
    sh("helm", "install", "jobset", SUPPLIED / "charts/jobset-0.12.0", "--namespace=jobset-system", "--wait")
    own_kueue = ["kueue", SUPPLIED / "charts/kueue", "--namespace=kueue-system", "--create-namespace"]
    sh("helm", "install", *own_kueue, "--values=build/install/kueue/values.yaml", "--wait")
    site = snapshot.take()

    first_page.run("sh apply.sh --skip-chart keue", 2)
    adoptions = "--adopt release/jobset-system/jobset --adopt taint/nvidia.com/gpu"
    output = first_page.run(f"sh apply.sh --no-workloads --skip-chart kueue {adoptions}")
    expect("jobset-system keeps its Pod Security level" in output, True, "the notice about the existing namespace")
    first_page.check_nodes()

    after = snapshot.take()
    expect([key for key in after if key.startswith("JobSet/")], [], "the jobs after --no-workloads")
    for key in ("Namespace/jobset-system", "Namespace/kueue-system", "Secret/kueue-system/sh.helm.release.v1.kueue.v1"):
        expect(after[key]["metadata"], site[key]["metadata"], f"the site's {key}")
    definition = "CustomResourceDefinition/jobsets.jobset.x-k8s.io"
    expect(after[definition]["spec"] == site[definition]["spec"], False, "JobSet still has its old CRD")

    # An adoption is needed only once.
    first_page.run("AIC_SKIP_CHARTS=kueue sh apply.sh")
    first_page.check_job()
    conclude()


TESTS = {
    f"{name}-helm{helm}": partial(function, helm)
    for name, function in {"used-site": test, "options": test_options}.items()
    for helm in (3, 4)
}
