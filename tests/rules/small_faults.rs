//! Mistakes that each need only one edit of an example, with the right form beside them.

use crate::common::{
    aic, build_bundle, checked, directory, documents, example, project, reported, with_edits,
};

fn messages(name: &str, edit: (&str, &str)) -> String {
    reported(&checked(&with_edits(&example(name), &[edit]))).join("\n")
}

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
fn rke2_cannot_turn_off_encryption() {
    let with = |value| {
        messages("rke2", ("= rke2", &format!("= rke2, security {{ encryption = {value} }}")))
    };
    assert!(with(false).contains("RKE2 always encrypts"), "{}", with(false));
    assert_eq!(with(true), "");
}

#[test]
fn mpi_ranks_need_the_names_of_their_variables() {
    let with = |rest: &str| {
        let job = format!("nodes = 4, form = mpijob, secret {{ name = \"hub\"{rest} }}");
        messages("training", ("nodes = 4", &job))
    };
    assert!(with("").contains("MPI ranks"), "{}", with(""));
    assert!(!with(", env { TOKEN = \"token\" }").contains("MPI ranks"));
}

#[test]
fn a_chained_comparison_is_one_error() {
    let found = reported(&checked(&project(
        &(example("chat")["cluster.aic"].clone() + "assert 1 < 2 < 3"),
    )));
    assert_eq!(found.len(), 1, "{found:?}");
}

#[test]
fn the_gpu_operator_gets_the_published_memory_for_300_nodes() {
    let limit = |hosts: &str| {
        let design = format!(
            "use std\ncluster lab {{ kubernetes = \"1.35\", pods {{ cidr = 10.128.0.0/12 }} }}\n\
            host head : control_plane_1u\nhost gpu[{hosts}] : l40s_2u\n\
            control_plane {{ hosts = head }}\npool gpus {{ hosts = gpu }}"
        );
        let values = documents(
            &build_bundle(&checked(&project(&design))),
            "install/gpu-operator/values.yaml",
        );
        values[0]["operator"]["resources"]["limits"]["memory"].clone()
    };

    assert_eq!(limit("300"), "1400Mi");
    assert!(limit("30").is_null());
}

#[test]
fn the_gateway_crds_have_one_owner() {
    for (distribution, version, controller, is_disabled) in [
        ("rke2", "1.37", "agentgateway", true),
        ("k3s", "1.37", "cilium", true),
        ("k3s", "1.37", "agentgateway", false),
        ("rke2", "1.36", "agentgateway", false),
    ] {
        let bundle = build_bundle(&checked(&project(&format!(
            r#"use std
            cluster lab {{ kubernetes = "{version}", distribution = {distribution}
                pods {{ cni = cilium }} }}
            host node[3] : server_1u
            fabric lan : ethernet {{ attach = all, existing = true }}
            network lan {{ cidr = 10.10.0.0/24 }}
            control_plane {{ hosts = node[0] }}
            pool apps {{ hosts = node[1..3] }}
            gateway public {{ addresses = 10.10.0.200, controller = {controller} }}"#
        ))));

        let disables = bundle.values().any(|text| text.contains("gateway-api-crd\n"));
        assert_eq!(disables, is_disabled, "{distribution} {version} {controller}");
    }
}

#[test]
fn a_version_suffix_names_a_prerelease() {
    let with = |version| messages("chat", ("\"1.36\"", version));
    assert!(with("\"1.36.4-x\"").contains("is not a release"));
    assert_eq!(with("\"1.36.0-rc.1\""), "");
}

#[test]
fn an_incomplete_allow_is_explained() {
    for attribute in ["@allow", "@allow(AIC0509)", "@allow(AIC0509, lab)", "@allow(\"lab\")"] {
        let found = messages("chat", ("storage disk", &format!("{attribute}\nstorage disk")));
        assert!(
            found.contains("needs a rule and a reason") && found.lines().count() == 1,
            "{found}"
        );
    }
}

#[test]
fn topo_finds_a_system_that_no_host_uses() {
    let design = example("chat")["cluster.aic"].clone() + "system spare : dgx_h100 {}\n";
    let files = directory(&[("cluster.aic", &design)]);
    assert!(aic(files.path(), &["topo", "spare"]).1.contains("GPU7"));
    assert_eq!(aic(files.path(), &["topo", "absent"]).0, 2);
}

#[test]
fn roster_faults_point_at_their_cells() {
    for (id, message) in [("S99", "namespace name `S99`"), ("total", "looks like a summary")] {
        let mut files = with_edits(
            &example("university"),
            &[("size = 500GB,", "size = 500GB, namespaces = [id],")],
        );
        let roster = files.get_mut("students.csv").unwrap();
        let template = roster.lines().last().unwrap().split_once(',').unwrap().1.to_owned();
        *roster += &format!("{id},{template}\n");

        let c = checked(&files);
        let found = c.diagnostics.iter().find(|found| found.message.contains(message)).expect(id);
        assert_eq!(c.sources.get(found.labels[0].span.file).name, "students.csv");
    }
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

#[test]
fn a_host_reboots_if_its_new_pool_has_other_boot_settings() {
    let design = |split: usize, settings: &str| {
        project(&format!(
            r#"use std
            cluster lab {{ kubernetes = "1.36" }}
            host node[5] : server_1u
            fabric lan : ethernet {{ attach = all, existing = true }}
            network lan {{ cidr = 10.10.0.0/24 }}
            control_plane {{ hosts = node[0] }}
            pool a {{ hosts = node[1..{split}] }}
            pool b {{ hosts = node[{split}..5]
                {settings}
            }}"#
        ))
    };

    for (settings, reboots) in [("hugepages { size = 1GiB, count = 4 }", true), ("", false)] {
        let comparison = crate::common::compared(&design(4, settings), &design(3, settings));
        let mut impacts = comparison.changes.iter().map(|change| change.impact);
        assert_eq!(impacts.any(|impact| impact == aic::compare::Impact::Reboot), reboots);

        let script = crate::common::commands(&comparison);
        assert!(!reboots || script.contains("node-3") && !script.contains("node-4"), "{script}");
    }
}

#[test]
fn a_locked_cable_can_be_too_long() {
    let files = directory(&[("cluster.aic", &example("training")["cluster.aic"])]);
    assert_eq!(aic(files.path(), &["lock"]).0, 0);
    assert!(!aic(files.path(), &["check"]).2.contains("AIC0407"));

    let path = files.path().join("cluster.lock");
    let lock = std::fs::read_to_string(&path).unwrap();
    std::fs::write(path, lock.replacen("dac,3m", "dac,10m", 1)).unwrap();

    let (code, _, errors) = aic(files.path(), &["build"]);
    assert!(code == 0 && errors.contains("warning[AIC0407]"), "{errors}");
    let parts = std::fs::read_to_string(files.path().join("build/network/bom.csv")).unwrap();
    assert!(parts.contains("no known part"), "{parts}");
}

#[test]
fn a_distant_rack_changes_the_installed_transceivers() {
    let design = |racks: usize, last_column: usize| {
        let rack = format!("rack gpu[{racks}] {{ column = [1, 2, {last_column}][index],");
        let edits = [("rack gpu[2] {", &*rack), ("rack infra  {", "rack infra { column = 0,")];
        with_edits(&example("training"), &edits)["cluster.aic"].clone()
    };

    for (column, standard) in [(30, "SR4"), (100, "DR4")] {
        let files = directory(&[("cluster.aic", &design(2, column))]);
        assert_eq!(aic(files.path(), &["lock"]).0, 0);
        std::fs::write(files.path().join("cluster.aic"), design(3, column)).unwrap();

        let (code, _, errors) = aic(files.path(), &["build"]);
        assert_eq!(code, 0, "{errors}");
        let links = std::fs::read_to_string(files.path().join("build/network/links.csv")).unwrap();
        assert!(links.contains(&format!("compute,host,400,fibre,{standard},")), "{links}");

        let is_reported = errors.contains("SR4 for 50m becomes DR4 for 100m on 32 links");
        assert_eq!(is_reported, standard == "DR4", "{errors}");
        assert_eq!(errors.contains("AIC0407"), is_reported, "{errors}");
        assert!(!aic(files.path(), &["check"]).2.contains("AIC0407"));
    }
}
