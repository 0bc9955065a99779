use crate::language::design::{Capability, Cluster, Component, Design, Distribution};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::nearest;
use crate::support::base::{Diagnostic, Report, Severity};
use crate::support::versions::{
    KUBERNETES, awaits_distributions, end_of_life, is_release, kubernetes,
};

pub static RULE: Rule = Rule {
    code: "AIC1403",
    severity: Severity::Error,
    summary: "`kubernetes` version is not supported",
    check: Plain(check),
    in_yaml: Unwritable("kubernetes"),
    opposite: Yes,
    ..rule!("kubernetes-version")
};

fn check(cx: &Context, report: &mut Report) {
    let cluster = &cx.design.cluster;
    if cluster.sound && kubernetes(&cluster.kubernetes).is_none() {
        let runs = cluster.supplier(Component::Kubernetes).is_owner()
            && crate::support::versions::minor(&cluster.kubernetes).is_some();
        report.push(if runs {
            existing_cluster_warning(cluster)
        } else if crate::support::versions::is_newer_than_known(&cluster.kubernetes) {
            newer_version(cluster)
        } else {
            unknown_version(cluster)
        });
    }
    report.extend(invalid_patch(cluster));
    report.extend(foreign_revision(cluster));
    report.extend(unreleased(cluster));
    report.extend(unmaintained(cx.design));
}

/// AIC1407 checks the releases of OpenShift.
fn unreleased(cluster: &Cluster) -> Option<Diagnostic> {
    let distribution = cluster.distribution;
    let is_unknown = cluster.sound
        && awaits_distributions(&cluster.kubernetes)
        && !cluster.supplier(Component::Kubernetes).is_owner()
        && !matches!(distribution, Distribution::Kubeadm | Distribution::Talos)
        && !distribution.has(Capability::OwnInstaller);
    if !is_unknown {
        return None;
    }

    let message =
        format!("`aic` knows no release of {distribution} with Kubernetes 1.{}", cluster.minor());
    let release = crate::support::versions::kubernetes_patch(&cluster.kubernetes);
    let warning = Diagnostic::warning(RULE.code, message)
        .at(cluster.at.field("kubernetes"), format!("the bundle uses {release}"))
        .help(format!("check that {distribution} offers this version, or use an older one"));
    Some(warning)
}

/// Providers and OpenShift have their own support periods.
fn unmaintained(design: &Design) -> Option<Diagnostic> {
    let cluster = &design.cluster;
    let is_upstream = cluster.sound
        && design.installs_cluster()
        && !cluster.distribution.has(Capability::OwnInstaller);
    if !is_upstream {
        return None;
    }

    let day = end_of_life(&cluster.kubernetes)?;

    // A deployed cluster cannot choose its version freely.
    let severity = if design.lock.exists { Severity::Advice } else { Severity::Warning };
    let message = format!("Kubernetes 1.{} reached its end of life on {day}", cluster.minor());
    Some(
        RULE.diagnostic_at(cluster.at.field("kubernetes"), message)
            .with_severity(severity)
            .why("it gets no security fixes")
            .help("use a newer version; a running cluster upgrades one minor version at a time"),
    )
}

/// The bundle passes the version to the installer as it is written, so it must name one release.
fn invalid_patch(cluster: &Cluster) -> Option<Diagnostic> {
    let version = &cluster.kubernetes;
    if !cluster.sound || cluster.supplier(Component::Kubernetes).is_owner() {
        return None;
    }

    // Providers add their own suffixes, as in `1.36.4-gke.100`.
    let is_upstream = !cluster.supplier(Component::ControlPlane).is_distribution();
    if is_release(version) && !(is_upstream && has_unknown_suffix(version)) {
        return None;
    }

    let known = kubernetes(version)?;
    let message = format!("`{version}` is not a release of Kubernetes");
    let diagnostic = RULE
        .diagnostic_at(cluster.at.field("kubernetes"), message)
        .help(format!("write `\"{}\"`, or a release such as `\"{}\"`", known.minor, known.patch))
        .fix(cluster.at.set("kubernetes="), format!("\"{}\"", known.minor));
    Some(diagnostic)
}

/// The prereleases of Kubernetes end in `-alpha.N`, `-beta.N` or `-rc.N`. k3s and RKE2 omit the
/// dot.
fn has_unknown_suffix(version: &str) -> bool {
    let release = version.split('+').next().unwrap_or_default();
    let Some((_, suffix)) = release.split_once('-') else { return false };

    let number = ["alpha", "beta", "rc"].iter().find_map(|stage| suffix.strip_prefix(stage));
    number.is_none_or(|number| number.trim_start_matches('.').parse::<u32>().is_err())
}

fn newer_version(cluster: &Cluster) -> Diagnostic {
    let release = crate::support::versions::kubernetes_patch(&cluster.kubernetes);
    let message = format!(
        "Kubernetes {} is newer than this `aic`, so its changes are not checked",
        cluster.kubernetes
    );
    Diagnostic::warning(RULE.code, message)
        .at(cluster.at.field("kubernetes"), format!("the bundle uses {release}"))
        .help("test the bundle on another cluster first, or upgrade `aic`")
}

fn foreign_revision(cluster: &Cluster) -> Option<Diagnostic> {
    if !cluster.sound {
        return None;
    }

    let (version, revision) = cluster.kubernetes.split_once('+')?;
    let distribution = cluster.distribution;
    (!revision.starts_with(distribution.as_str())).then(|| {
        RULE.diagnostic(format!("`+{revision}` is not a revision of {distribution}"))
            .at(cluster.at.field("kubernetes"), "here")
            .help(format!("write `\"{version}\"`, or change `distribution`"))
    })
}

/// Only a warning: the design does not control an existing cluster's version, and the other checks
/// still apply.
fn existing_cluster_warning(cluster: &Cluster) -> Diagnostic {
    let diagnostic = Diagnostic::warning(RULE.code, unknown_version(cluster).message)
        .at(cluster.at.field("kubernetes"), "here");
    diagnostic.help(
        "run `kubectl apply --dry-run=server` to check whether the cluster accepts the bundle",
    )
}

fn unknown_version(cluster: &Cluster) -> Diagnostic {
    let version = &cluster.kubernetes;
    let known: Vec<&str> = KUBERNETES.iter().map(|version| version.minor).collect();
    let near = nearest(version, known.iter().copied()).unwrap_or(known[0]);
    RULE.diagnostic(format!("`aic` does not support Kubernetes {version}"))
        .at(cluster.at.field("kubernetes"), "here")
        .help(format!("use one of these versions: {}", known.join(", ")))
        .fix(cluster.at.set("kubernetes="), format!("\"{near}\""))
}
