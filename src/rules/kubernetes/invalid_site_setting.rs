use crate::language::design::{
    Capability, Cluster, Component, Design, Existing, Family, Gitops, Pool, Suggest as _,
};
use crate::plan::addons::validate::{is_plain, is_repository};
use crate::rules::{Case, report_first};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::Grammar;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1415",
    severity: Severity::Error,
    summary: "mirror, alert or operating system setting cannot be applied",
    check: Plain(check),
    in_yaml: Unwritable("addon"),
    ..rule!("invalid-site-setting")
};

fn check(cx: &Context, report: &mut Report) {
    let cluster = &cx.design.cluster;
    report_first(
        &RULE,
        "the cluster",
        |field| cluster.at.field(field),
        &cluster_cases(cluster),
        report,
    );
    report_first(
        &RULE,
        "the cluster",
        |field| cluster.at.field(field),
        &trust_cases(cx.design),
        report,
    );
    if cluster.is_layer {
        report.extend(needs_installer(cluster));
    }
    for (_, pool) in cx.pools().filter(|(_, pool)| pool.at.set("os").is_some()) {
        report_first(
            &RULE,
            &format!("pool `{}`", pool.name),
            |field| pool.at.field(field),
            &pool_cases(cluster, pool),
            report,
        );
        report.extend(cgroup_v1(cluster, pool));
    }
}

/// A layer has none of the scripts with which the bundle sets up a GitOps tool.
fn needs_installer(cluster: &Cluster) -> Option<Diagnostic> {
    if cluster.gitops == Gitops::None {
        return None;
    }

    let existing = Vec::from_iter(cluster.components_of_site().into_iter().map(Existing::as_str));
    let edit = cluster.at.edit("existing", format!("[{}]", existing.join(", ")));
    Some(
        RULE.diagnostic("`gitops` needs the installer, but this bundle is a layer")
            .at(cluster.at.field("gitops"), "here")
            .why("the design has no `control_plane`, no cloud and no existing cluster")
            .suggest(edit.noting("the bundle then installs the charts"))
            .or("add `control_plane : managed {}`, which also installs the hosts")
            .or("remove it"),
    )
}

/// Source: the default of `failCgroupV1` in k8s.io/kubelet, config/v1beta1/types.go.
fn cgroup_v1(cluster: &Cluster, pool: &Pool) -> Option<Diagnostic> {
    let mut values = pool
        .kernel_args
        .iter()
        .filter_map(|arg| arg.strip_prefix("systemd.unified_cgroup_hierarchy="));
    let is_refused = crate::support::versions::minor(&cluster.kubernetes) >= Some(35);
    (is_refused && values.any(|value| ["0", "false"].contains(&value))).then(|| {
        let message =
            format!("pool `{}` selects cgroup v1, on which the kubelet does not start", pool.name);
        RULE.diagnostic(message)
            .at(pool.at.field("os.kernel_args"), "here")
            .help("remove the kernel argument")
    })
}

fn is_host(text: &str) -> bool {
    Grammar::Subdomain.holds(&text.replace(':', "."))
}

fn trust_cases(design: &Design) -> [Case; 4] {
    let cluster = &design.cluster;
    let has_playbook =
        design.installs_cluster() && matches!(cluster.os.family(), Family::Ubuntu | Family::Rhel);
    [
        (
            cluster.ca.is_some() && !design.installs_cluster(),
            "ca",
            "has a CA, but the bundle does not configure its hosts",
            "add the CA to the node image",
        ),
        (
            !cluster.http_mirrors.is_empty()
                && (!design.installs_cluster()
                    || cluster.distribution.has(Capability::OwnInstaller)),
            "images",
            "has an HTTP mirror, but the bundle does not configure its container runtime",
            "allow HTTP in the runtime yourself, and omit the scheme",
        ),
        (
            !cluster.registry_logins.iter().all(|name| is_host(name)),
            "images.logins",
            "has a login for an invalid registry",
            "write only the host and its port; the playbook reads the credentials from a file",
        ),
        (
            !cluster.registry_logins.is_empty() && !has_playbook,
            "images.logins",
            "has registry logins, but the bundle has no playbook that installs them",
            "give the credentials to the container runtime yourself, or use `pull_secrets`",
        ),
    ]
}

fn cluster_cases(cluster: &Cluster) -> [Case; 4] {
    let is_mirror = |text: &str| {
        is_plain(text) && !text.ends_with('/') && text.split('/').next().is_some_and(is_host)
    };
    let has_alertmanager = cluster.observability
        && !cluster.supplier(Component::Prometheus).is_owner()
        && !cluster.distribution.has(Capability::MonitoringStack);
    [
        (
            cluster
                .registry_mirrors
                .iter()
                .any(|(registry, mirror)| !is_host(registry) || !is_mirror(mirror)),
            "images.registries",
            "has an invalid registry mirror",
            "omit `https://`, as in `\"docker.io\" = \"mirror.example.com/docker\"`",
        ),
        (
            cluster
                .chart_mirrors
                .iter()
                .any(|(url, mirror)| url != "*" && !is_repository(url) || !is_repository(mirror)),
            "images.charts",
            "has an invalid chart mirror",
            "use `https://`, `http://` or `oci://` URLs without credentials",
        ),
        (
            cluster.alerts.is_some() && !has_alertmanager,
            "alerts",
            "has an alert receiver, but the bundle does not install Alertmanager",
            "remove `alerts`, and configure your own Alertmanager",
        ),
        (
            cluster.alerts.as_ref().is_some_and(|alerts| {
                !Grammar::Subdomain.holds(&alerts.secret) || !Grammar::File.holds(&alerts.key)
            }),
            "alerts",
            "has an invalid Secret name or key",
            "give the name of a Secret that contains the URL",
        ),
    ]
}

fn pool_cases(cluster: &Cluster, pool: &Pool) -> [Case; 8] {
    let family = cluster.os.family();
    let is_word = |text: &String| is_plain(&text.replace(['=', ',', '@', '~'], "-"));
    let is_path = |path: &String| {
        path.strip_prefix('/').is_some_and(|rest| {
            rest.split('/').all(|name| Grammar::File.holds(&name.replace('@', "-")))
        }) && !pool.files.keys().any(|other| other.starts_with(&format!("{path}/")))
    };
    [
        (
            cluster.supplier(Component::Hosts).is_distribution(),
            "os",
            "has an `os` block, but the bundle does not configure its hosts",
            "change the node image, or use a `patch` for the files in `cluster/`",
        ),
        (
            !pool.packages.is_empty() && !matches!(family, Family::Ubuntu | Family::Rhel),
            "os.packages",
            "has packages, but its operating system has no package manager",
            "add the software to the node image",
        ),
        (
            !pool.files.is_empty() && family == Family::Talos,
            "os.files",
            "has files, but the Talos file system is read-only",
            "set `machine.files` with a `patch` for the pool's `patch.yaml`",
        ),
        (
            pool.sysctls.iter().any(|(key, value)| {
                !is_plain(key) || value.is_empty() || value.contains(char::is_control)
            }),
            "os.sysctls",
            "has an invalid sysctl",
            "write entries such as `\"vm.swappiness\" = \"10\"`",
        ),
        (
            !pool.kernel_args.iter().all(is_word),
            "os.kernel_args",
            "has an invalid kernel argument",
            "write one argument per string, without spaces or quotes",
        ),
        (
            !pool.packages.iter().all(is_word),
            "os.packages",
            "has an invalid package name",
            "write one package per string",
        ),
        (
            pool.files.keys().any(|path| path.contains("-aic.")),
            "os.files",
            "has a file with the name of a generated file",
            "use a name without `-aic`",
        ),
        (
            !pool.files.keys().all(is_path),
            "os.files",
            "has an invalid file path",
            "use an absolute file path without spaces or `..`",
        ),
    ]
}
