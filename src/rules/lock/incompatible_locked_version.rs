use crate::language::design::locked_versions::PinKey;
use crate::language::design::{Design, Pool};
use crate::plan::addons::operators::nvidia_dra_driver::runs_in;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Report, Severity};
use crate::support::versions::Pin;

pub static RULE: Rule = Rule {
    code: "AIC1707",
    severity: Severity::Error,
    summary: "locked version does not work with the design's charts",
    check: Plain(check),
    explains: &[&super::insecure_locked_version::RULE],
    in_yaml: Unwritable("host"),
    ..rule!("incompatible-locked-version")
};

/// The oldest version of a pinned program with which a pool works.
struct Minimum {
    key: PinKey,
    version: &'static str,
    needed_by: &'static str,
}

fn check(cx: &Context, report: &mut Report) {
    for pinned in cx.design.pinned_versions() {
        // Without an update, the version is the design's own or the newest.
        if pinned.update.is_none() {
            continue;
        }

        let is_unmet = |minimum: &Minimum| {
            minimum.key == pinned.key && minimum.key.pin.is_before(&pinned.version, minimum.version)
        };
        for (_, pool) in cx.pools() {
            let Some(minimum) = minimums(cx.design, pool).into_iter().find(is_unmet) else {
                continue;
            };

            let message = format!(
                "the lock file keeps {} {}, but {} needs {} or newer",
                pinned.key, pinned.version, minimum.needed_by, minimum.version
            );
            let diagnostic =
                super::at_locked_version(RULE.diagnostic(message), cx.design, &pinned.key);
            report.push(diagnostic.at(pool.at.head, "needed in this pool"));
            break;
        }
    }
}

/// Source: the release notes, the platform support and the DRA guide of GPU Operator 26.7.3.
fn minimums(design: &Design, pool: &Pool) -> Vec<Minimum> {
    let manager = |needed_by| Minimum {
        key: PinKey::for_cluster(Pin::DriverManager),
        version: "v0.13.0",
        needed_by,
    };

    let mut all = Vec::new();
    if pool.passes_gpus() {
        all.push(manager("GPU passthrough"));
    }
    if design.installs_nvidia_driver(pool) {
        let key = PinKey::for_cluster(Pin::Containerd);
        all.push(Minimum { key, version: "2.0.0", needed_by: "the GPU Operator" });

        if runs_in(design, pool) {
            let needed_by = "NVIDIA's DRA driver";
            all.push(manager(needed_by));
            all.push(Minimum { key: PinKey::for_driver(&pool.name), version: "580.0", needed_by });
        }
    }
    all
}
