"""install.sh upgrades a Helm release only if its chart, its values or its objects require it."""

import json
from pathlib import Path

import designs
import lab
from collisions import settle
from lab import assert_unchanged, exists, install, revisions, says

from kit import api
from kit.bundle import build_design
from kit.control_plane import kubectl
from kit.runner import sh

SETTINGS = """apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {color: '{{ .Values.color }}'}
"""
CLAIM = """apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes}
spec: {accessModes: [ReadWriteOnce], storageClassName: theirs, resources: {requests: {storage: 1Gi}}}
"""
PASSWORD = """apiVersion: v1
kind: Secret
metadata: {name: password}
stringData: {password: '{{ randAlphaNum 20 }}'}
"""
IF_ABSENT = 'not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "notes")'
IF_FIRST = ".Release.IsInstall"


def design(color="red", body=""):
    addon = f'addon notes {{ chart = "./notes", values {{ color = "{color}" }} }}\n'
    return designs.design(designs.SERVICE + addon + body, settings="extras = []")


def write_notes(**templates):
    """Writes the local chart `notes`, which always has the same version."""
    Path("notes/templates").mkdir(parents=True, exist_ok=True)
    Path("notes/Chart.yaml").write_text("{apiVersion: v2, name: notes, version: 1.0.0}\n")
    Path("notes/values.yaml").write_text("color: none\n")
    for name, text in ({"settings": SETTINGS} | templates).items():
        Path(f"notes/templates/{name}.yaml").write_text(text)


def settings():
    return json.loads(kubectl("get configmap settings -n notes -o json"))["data"]


def assert_second_run_changes_nothing():
    """The snapshot includes Helm's records, so a new revision is a change."""
    before = settle()
    output = install()
    assert_unchanged(before)
    assert not lab.planned_changes(output), output


def test_volume_once(condition):
    """Each Helm upgrade of this chart deletes its PVC."""
    write_notes(claim=f"{{{{- if {condition} }}}}\n{CLAIM}{{{{- end }}}}\n")
    lab.install_design(design())
    assert exists("pvc", "notes", "notes")
    assert_second_run_changes_nothing()

    # A missing object and new values both need an upgrade.
    kubectl("delete configmap settings -n notes")
    before = settle()
    for color in ("red", "blue"):
        build_design(design(color))
        output = install(code=1)
        says(output, "would delete PersistentVolumeClaim notes/notes")
        assert_unchanged(before)

    install(*lab.advised(output, r"accept the loss with (--skip \S+)\.").split())
    assert settings() == {"color": "blue"}
    assert not exists("pvc", "notes", "notes")


def test_volume_in_rollout():
    """The rollout installs another add-on, and must not upgrade the unchanged release."""
    write_notes(claim=f"{{{{- if {IF_ABSENT} }}}}\n{CLAIM}{{{{- end }}}}\n")
    lab.install_design(design())
    before = settle()

    lab.roll_out(design(body=designs.QUEUE))
    assert_unchanged(before, ["persistentvolumeclaim/notes/notes"])
    assert revisions()["notes"] == 1


def test_random_content():
    """Each rendering of this chart has another password."""
    write_notes(password=PASSWORD)
    lab.install_design(design())

    assert_second_run_changes_nothing()
    build_design()
    assert_second_run_changes_nothing()


def test_deleted_objects():
    lab.install_design(designs.design(designs.SERVICE + designs.QUEUE, existing=[], settings="extras = []"))
    assert_second_run_changes_nothing()
    first = revisions()

    kubectl("delete service api -n shop")
    says(install(), "Service shop/api")
    assert exists("service", "api", "shop")
    assert revisions() == first

    # One part has a namespace, and the other part is cluster-wide.
    kubectl("delete configmap kueue-values -n kueue-system")
    kubectl("delete runtimeclass nvidia")
    says(lab.planned_changes(install()), "kueue-system/kueue", "gpu-operator/gpu-operator")
    assert exists("configmap", "kueue-values", "kueue-system") and exists("runtimeclass", "nvidia")
    assert revisions() == first | {name: first[name] + 1 for name in ("kueue", "gpu-operator")}

    # Helm's manifest does not include the CRDs in crds/.
    kubectl("delete crd localqueues.kueue.x-k8s.io")
    install()
    assert exists("localqueue", "research", "research")
    assert_second_run_changes_nothing()


def assert_upgrades(name):
    """One run creates one revision of only this release, and the next run changes nothing."""
    before = revisions()
    says(lab.planned_changes(install()), f"/{name}")
    assert revisions() == before | {name: before[name] + 1}, revisions()
    assert_second_run_changes_nothing()


def test_changed_local_chart():
    write_notes()
    lab.install_design(design())

    build_design(design("blue"))
    assert_upgrades("notes")
    assert settings() == {"color": "blue"}

    write_notes(settings=SETTINGS.replace("{color", "{size: large, color"))
    build_design()
    assert_upgrades("notes")
    assert settings() == {"color": "blue", "size": "large"}


def test_changed_in_rollout():
    """install.sh must recognize the revision that a rollout has created."""
    write_notes()
    lab.install_design(design())

    lab.roll_out(design("blue"))
    assert settings() == {"color": "blue"}
    assert_second_run_changes_nothing()


def test_changed_remote_chart():
    def with_addon(fields):
        allow = '@allow(addon-override, "The test changes the add-on.")\n'
        return designs.design(f"{designs.QUEUE}{allow}addon kueue {{ {fields} }}\n", settings="extras = []")

    lab.install_design(designs.design(designs.QUEUE, settings="extras = []"))

    build_design(with_addon('values { color = "blue" }'))
    assert_upgrades("kueue")
    says(sh("helm", "get", "values", "kueue", "-n", "kueue-system"), "color: blue")

    [release] = lab.bundle_releases()
    version = release["version"].rpartition(".")[0] + ".99"
    build_design(with_addon(f'version = "{version}", values {{ color = "blue" }}'))
    lab.write_chart("kueue", version)
    assert_upgrades("kueue")

    # The publisher replaces the chart, and keeps its version.
    lab.write_chart("kueue", version, [api.new("v1", "ConfigMap", "added")])
    assert_upgrades("kueue")
    assert exists("configmap", "added", "kueue-system")


def test_changed_by_hand():
    """Helm copies the labels of a release to each new revision, whoever creates it."""
    write_notes()
    lab.install_design(design())
    build_design(design("blue"))
    install()

    for command in (["rollback", "notes", "1"], ["upgrade", "notes", "./notes", "--set", "color=red"]):
        sh("helm", *command, "-n", "notes")
        assert settings() == {"color": "red"}

        assert_upgrades("notes")
        assert settings() == {"color": "blue"}


def test_resource_policy():
    """`helm uninstall` keeps an object with any value of this annotation."""
    annotated = SETTINGS.replace("settings}", "settings, annotations: {helm.sh/resource-policy: delete}}")
    write_notes(settings=annotated)
    lab.install_design(design())

    lab.run("env", "AIC_TIMEOUT=20", "build/install/install.sh", "--uninstall", "--yes")
    assert not lab.releases()
