//! Affinity terms and API versions in user manifests.

use crate::common::{aic, directory, example};

#[test]
fn an_empty_affinity_term_matches_no_node() {
    let check = |term: &str| {
        let pod = format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{ name: a }}\nspec:\n  \
            containers: [{{ name: a, image: 'example.com/a:1' }}]\n  \
            affinity: {{ nodeAffinity: {{ requiredDuringSchedulingIgnoredDuringExecution: \
            {{ nodeSelectorTerms: [{term}] }} }} }}\n"
        );
        let files =
            directory(&[("cluster.aic", &example("chat")["cluster.aic"]), ("a.yaml", &pod)]);
        aic(files.path(), &["check", "a.yaml", "--format", "json"]).1.contains("AIC1603")
    };

    assert!(check("{}"));
    assert!(!check("{}, { matchExpressions: [{ key: kubernetes.io/os, operator: Exists }] }"));
}

#[test]
fn only_a_supplied_crd_makes_an_unserved_version_an_error() {
    let crd = "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
        metadata: { name: widgets.example.com }\n\
        spec: { group: example.com, scope: Namespaced, names: { kind: Widget, plural: widgets }, \
        versions: [{ name: v2, served: true, schema: { openAPIV3Schema: { type: object } } }] }\n";

    for (api, kind, severity) in
        [("example.com/v1", "Widget", "error"), ("cert-manager.io/v1alpha2", "Issuer", "warning")]
    {
        let object = format!("apiVersion: {api}\nkind: {kind}\nmetadata: {{ name: a }}\n");
        let files = directory(&[
            ("crd.yaml", crd),
            ("a.yaml", &object),
            ("aic.toml", "project.aic = \">=0.6.0\""),
        ]);
        let (_, _, errors) = aic(files.path(), &["check", "a.yaml", "--schemas", "crd.yaml"]);
        assert!(errors.contains(&format!("{severity}[AIC1616]")), "{errors}");
    }
}
