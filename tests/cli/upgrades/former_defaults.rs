//! A project of 0.12 keeps its installer, its monitoring and its extras, or accepts their loss.

use super::Project;

const OBSERVABILITY: &str = "add `observability {}` to the cluster";

/// The upgrade builds without an accepted loss, and restarts nothing.
#[track_caller]
fn assert_changes_no_pod(project: &Project) {
    let diff: serde_json::Value = {
        let (_, out, _) = super::aic(project.0.path(), &["diff", "build", "--format", "json"]);
        serde_json::from_str(&out).unwrap()
    };
    for change in diff["changes"].as_array().unwrap() {
        // An existing cluster's new host files describe what its hosts already had to have.
        let is_host_file = change["file"].as_str().unwrap().starts_with("hosts/");
        // The single writer of a volume gets the label of its fence, whatever the design says.
        let mut fields = change["fields"].as_array().into_iter().flatten();
        let is_writer = fields.any(|field| field["path"].as_str().unwrap().contains("/writes-"));
        // Every Cilium now lets the hosts' other VLANs pass.
        let passes_vlans =
            change["fields"][0]["new"]["vlanBypass"].is_array() && change["fields"][1].is_null();
        let is_expected = is_host_file || is_writer || passes_vlans || follows_pins(change);
        assert!(change["impact"] == "none" || is_expected, "{change}");
    }
    project.run("build", true);
}

#[test]
fn the_printed_edits_keep_the_installer_and_the_alerts() {
    let project = Project::released("0.12.0", "workers");
    let said = project.run("build", false);
    let allowance = r#"@allow(ephemeral-metrics, "deployed without a volume")"#;
    for edit in ["add `control_plane : managed {}`", OBSERVABILITY, allowance, "erases its history"]
    {
        assert!(said.contains(edit), "{said}");
    }

    let cluster =
        format!("control_plane : managed {{}}\n{allowance}\ncluster serve {{ observability {{}},");
    project.edit("cluster.aic", "cluster serve {", &cluster);

    // The pods keep the API server's usual port, and also get that of a managed one.
    assert_eq!(project.accept(&project.run("build", false)), ["access"]);
    assert_changes_no_pod(&project);
    assert!(project.read("build/kubernetes/observability/rules.yaml").contains("alert:"));
    assert!(project.read("build/install/install.sh").contains("kube-prometheus-stack"));
}

#[test]
fn the_printed_edit_keeps_each_extra_of_an_existing_cluster() {
    let project = Project::released("0.12.0", "neighbors");
    let said = project.run("build", false);
    for extra in ["priorities", "monitoring", "acceptance", "users"] {
        assert!(said.contains(&format!("The extra {extra} is no longer a default")), "{said}");
    }

    let (_, edit) = said.split_once("to keep it, set `").unwrap();
    let (extras, _) = edit.split_once('`').unwrap();
    project.edit("cluster.aic", "cluster campus {", &format!("cluster campus {{ {extras},"));

    // Members with Roles lose the ports of file servers.
    let losses = project.accept(&project.run("build", false));
    assert_eq!(losses, ["the internet access of queues", "the traffic out of namespace research"]);
    assert_changes_no_pod(&project);
}

#[test]
fn the_printed_edit_keeps_prometheus_and_its_volume() {
    let project = Project::released("0.12.0", "server");
    assert!(project.run("build", false).contains(OBSERVABILITY));

    project.edit("cluster.aic", "kubernetes ", "observability {}\n  kubernetes ");
    assert_changes_no_pod(&project);
}

#[test]
fn an_accepted_loss_uninstalls_no_chart() {
    for name in ["server", "workers"] {
        let project = Project::released("0.12.0", name);
        project.accept(&project.run("build", false));

        let rollout = project.run("rollout build", true);
        let (_, released) = rollout.split_once("Release what stays in the cluster").unwrap();
        let step = released.split("\n## ").next().unwrap();
        assert!(step.contains("kube-prometheus-stack"), "{rollout}");
        for removal in ["delete release", "uninstall these", "helm uninstall"] {
            assert!(!rollout.contains(removal), "{rollout}");
        }
        project.run("build", true);
    }
}

#[test]
fn the_hosts_do_not_lose_their_playbooks_through_another_edit() {
    let project = Project::released("0.12.0", "workers");
    project.edit("cluster.aic", "cluster serve {", "cluster serve { existing = [kubernetes],");
    assert!(project.run("build", false).contains("nothing installs or upgrades the hosts"));
}

/// Whether a change only raises versions, as it does with or without an edit.
fn follows_pins(change: &serde_json::Value) -> bool {
    let object = change["object"].as_str().unwrap_or_default();
    let is_pinned = |field: &serde_json::Value| {
        let path = field["path"].as_str().unwrap().to_lowercase();
        ["version", "image", "tag"].iter().any(|end| path.ends_with(end))
    };
    let mut fields = change["fields"].as_array().into_iter().flatten().peekable();
    object.starts_with("Install plan")
        || object == "Container runtime"
        || change["fields"][0]["path"] == "kubernetes"
        || fields.peek().is_some() && fields.all(is_pinned)
}
