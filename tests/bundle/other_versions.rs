//! Versions of add-ons and of Kubernetes that `aic` does not pin.

use aic::internal::base::Severity;

use crate::common::{StringMap, build_bundle, checked, example, reported};
use crate::rules::spellings::LAB;

fn bundle(design: String, warning: &str) -> StringMap {
    let c = checked(&[("cluster.aic".to_owned(), design)].into());
    assert!(
        !c.has_errors() && c.diagnostics.iter().any(|d| d.code == warning),
        "{:#?}",
        reported(&c)
    );
    build_bundle(&c)
}

#[test]
fn another_version_keeps_no_pinned_image() {
    let addons = "queue q { gpus = 4 }\naddon kueue { version = \"0.99.1\" }\naddon gpu_operator { \
        version = \"v99.1.0\", \
        values { operator { env = [{ name = \"OWN\", value = \"1\" }] } } }";
    let files = bundle(format!("{LAB}{addons}"), "AIC1411");
    assert!(files["install/kueue/values.yaml"].contains("tag: v0.99.1"));
    assert!(files["install/install.sh"].contains("owned.sh apply-crds kueue\n"));

    let values = &files["install/gpu-operator/values.yaml"];
    assert!(values.contains("name: OWN") && values.contains("name: DEVICE_PLUGIN_IMAGE"));
    let policy = &files["kubernetes/gpu/clusterpolicy.yaml"];
    let images =
        Vec::from_iter(policy.lines().filter_map(|line| line.trim().strip_prefix("image: ")));
    assert_eq!(images, ["driver"]);
}

/// An upgrade from 26.4 must pass through this release.
#[test]
fn the_device_plugins_follow_the_version_of_the_network_operator() {
    let mut files = example("amd");
    let design = files.get_mut("cluster.aic").unwrap();
    design.push_str("addon network_operator { version = \"26.7.1\" }\n");
    let files = build_bundle(&checked(&files));

    let objects = files.iter().filter(|(path, _)| path.starts_with("kubernetes/"));
    let text = String::from_iter(objects.map(|(_, text)| text.as_str()));
    assert!(text.contains("kind: NicNodePolicy"));
    let tags = text.matches("network-operator-v").count();
    assert_eq!(text.matches("network-operator-v26.7.1").count(), tags);
}

#[test]
fn a_newer_kubernetes_gets_a_complete_release_number() {
    for (written, release) in [("1.99", "v1.99.0"), ("1.99.2", "v1.99.2")] {
        let files = bundle(LAB.replace("1.36", written), "AIC1403");
        assert!(
            files.values().any(|text| text.contains(&format!("kubernetesVersion: {release}\n")))
        );
    }
}

fn with_cluster(settings: &str) -> StringMap {
    [("cluster.aic".to_owned(), LAB.replace("kubernetes = \"1.36\"", settings))].into()
}

fn version_findings(files: &StringMap) -> Vec<Severity> {
    let c = checked(files);
    c.diagnostics.iter().filter(|d| d.code == "AIC1403").map(|d| d.severity).collect()
}

#[test]
fn only_kubeadm_has_kubernetes_1_38() {
    assert!(version_findings(&with_cluster("kubernetes = \"1.38\"")).is_empty());
    let k3s = with_cluster("kubernetes = \"1.38\", distribution = k3s");
    assert_eq!(version_findings(&k3s), [Severity::Warning]);
}

#[test]
fn only_a_new_cluster_gets_a_warning_for_the_end_of_life() {
    let new = with_cluster("kubernetes = \"1.34\"");
    assert_eq!(version_findings(&new), [Severity::Warning]);
    assert_eq!(version_findings(&crate::topology::lock::locked(&new)), [Severity::Advice]);
}

#[test]
fn a_kubernetes_version_names_one_release() {
    let is_reported = |version: &str| {
        let c = checked(&[("cluster.aic".to_owned(), LAB.replace("1.36", version))].into());
        c.diagnostics.iter().any(|d| d.code == "AIC1403")
    };

    for version in ["1.36.x", "1.36.4x", "1.36.4.1", "1.36.04", "1.99.x"] {
        assert!(is_reported(version), "{version}");
    }
    for version in ["1.36", "v1.36.4", "1.36.0-rc.1"] {
        assert!(!is_reported(version), "{version}");
    }
}
