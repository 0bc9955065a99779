//! The table of the fields that promise an outcome.
//!
//! A promise holds if the design meets its conditions, and if no patch, `pod` block or manifest
//! weakens the generated objects that enforce it.

mod conditions;
mod enforcers;
mod launchers;
mod promises;

use std::collections::{BTreeMap, BTreeSet};

use super::checks::named_checks;
use super::kubernetes::unkept_guarantee::RULE;
use super::storage::checkpoint_ephemeral::{lost_with_host, read_only, unmounted};
use super::{Context, NamedCheck};
use crate::language::design::GATEWAYS;
use crate::plan::objects::object::Document;
use crate::support::base::{Diagnostic, Report, Severity, Span};
use conditions::*;
use enforcers::*;
use launchers::impatient_launcher;
pub(super) use promises::Promise;

named_checks! {
    AUTH = "unkept-auth", "a client can reach a port without its `auth`";
    CALLERS = "unkept-callers", "a client outside `from` or `namespaces` can reach a port";
    REACHES = "unkept-reaches", "a pod can connect to more than its `reaches`";
    QUOTA = "unkept-quota", "a job can exceed the quota of its queue";
    MEMBERS = "unkept-membership", "a member of a queue can start a privileged pod";
    TIME_LIMIT = "unkept-time-limit", "a job can exceed the `time_limit` of its queue";
    RETENTION = "unkept-retention", "metrics are deleted before the end of `retention`";
    TIMEOUT = "unkept-timeout", "a response is cut off before its `timeout`";
    CHECKPOINT = "unkept-checkpoint", "a job cannot write its last `checkpoint`";
    WEIGHTS = "unkept-weights", "a server downloads its `model` at each restart";
    READ_ONLY = "unkept-read-only", "a member of a queue can write to a `read_only_many` volume";
    GROUPS = "unkept-groups", "a group that `groups` does not list can use a queue";
    MOUNTS = "unkept-mounts", "a member of a queue can reach a file server outside a mount";
}

pub(super) const NAMED_CHECKS: &[NamedCheck] = CHECKS;

struct Guarantee {
    check: NamedCheck,
    /// An error if a broken promise exposes something or loses data.
    severity: Severity,
    promises: for<'a> fn(&Context<'a>) -> Vec<Promise<'a>>,
    enforced_by: &'static [Enforcer],
    /// Each function reports one way in which the design defeats the enforcers.
    relies_on_no: &'static [fn(&Context, &Promise) -> Option<Diagnostic>],
}

impl Guarantee {
    fn tag(&self, found: Diagnostic) -> Diagnostic {
        let severity = found.severity.min(self.severity);
        self.check.tag(found.with_severity(severity))
    }
}

const GUARANTEES: [Guarantee; 13] = [
    Guarantee {
        check: AUTH,
        severity: Severity::Error,
        promises: promises::auth,
        enforced_by: &[GATEWAY_LOGIN, PUBLISHED_PATHS, INGRESS_POLICY, POD_NETWORK],
        relies_on_no: &[missing_key, unprotected_path],
    },
    Guarantee {
        check: CALLERS,
        severity: Severity::Error,
        promises: promises::callers,
        enforced_by: &[GATEWAY_RANGES, INGRESS_POLICY, POD_NETWORK],
        relies_on_no: &[],
    },
    Guarantee {
        check: REACHES,
        severity: Severity::Error,
        promises: promises::reaches,
        enforced_by: &[EGRESS_POLICY, POD_NETWORK],
        relies_on_no: &[unknown_pod_range, unselected_pods],
    },
    Guarantee {
        check: QUOTA,
        severity: Severity::Warning,
        promises: promises::quota,
        enforced_by: &[GPU_LIMITS, QUEUE_OF_UNLABELLED_JOBS],
        relies_on_no: &[
            unlimited_namespace,
            room_for_waiting_pods,
            ignored_resource,
            unmanaged_jobs,
        ],
    },
    Guarantee {
        check: MEMBERS,
        severity: Severity::Error,
        promises: promises::members,
        enforced_by: &[POD_SECURITY],
        relies_on_no: &[foreign_namespace, privileged_level],
    },
    Guarantee {
        check: TIME_LIMIT,
        severity: Severity::Warning,
        promises: promises::time_limit,
        enforced_by: &[TENANT_POLICY, TIME_LIMIT_LABELS],
        relies_on_no: &[foreign_namespace, looser_queue],
    },
    // Helm values enforce this one, and the conditions read the final ones.
    Guarantee {
        check: RETENTION,
        severity: Severity::Warning,
        promises: promises::retention,
        enforced_by: &[],
        relies_on_no: &[shorter_history],
    },
    Guarantee {
        check: TIMEOUT,
        severity: Severity::Warning,
        promises: promises::timeout,
        enforced_by: &[GATEWAY_TIMEOUT, GRACE_PERIOD],
        relies_on_no: &[unknown_controller, shorter_setting, cut_responses],
    },
    Guarantee {
        check: CHECKPOINT,
        severity: Severity::Error,
        promises: promises::checkpoints,
        enforced_by: &[MOUNT, GRACE_PERIOD],
        relies_on_no: &[lost_with_host, unmounted, read_only, cut_checkpoint, impatient_launcher],
    },
    Guarantee {
        check: WEIGHTS,
        severity: Severity::Warning,
        promises: promises::weights,
        enforced_by: &[MOUNT],
        relies_on_no: &[weights_in_container],
    },
    Guarantee {
        check: READ_ONLY,
        severity: Severity::Error,
        promises: promises::read_only_volumes,
        enforced_by: &[READ_ONLY_MOUNTS],
        relies_on_no: &[writable_claim, writable_neighbor],
    },
    Guarantee {
        check: GROUPS,
        severity: Severity::Error,
        promises: promises::groups,
        enforced_by: &[],
        relies_on_no: &[default_groups],
    },
    Guarantee {
        check: MOUNTS,
        severity: Severity::Error,
        promises: promises::file_servers,
        enforced_by: &[],
        relies_on_no: &[late_policies, unselected_members],
    },
];

pub(super) fn check_conditions(cx: &Context, report: &mut Report) {
    // Several promises can fail for one reason.
    let mut reported = BTreeSet::new();
    for guarantee in &GUARANTEES {
        for promise in (guarantee.promises)(cx) {
            for condition in guarantee.relies_on_no {
                let Some(mut found) = condition(cx, &promise) else { continue };

                // Some conditions belong to other rules.
                if found.code == RULE.code {
                    found = guarantee.tag(found);
                }
                if reported.insert((found.span(), found.message.clone())) {
                    report.push(found);
                }
            }
        }
    }
}

/// The history of one object. `None` stands for a time at which it does not exist.
#[derive(Default)]
pub(crate) struct Versions<'a> {
    /// The object before each change, with the place of that change.
    pub before: Vec<(Option<&'a Document>, Span)>,
    pub last: Option<&'a Document>,
}

/// The promises that an object can affect.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope<'a> {
    Namespace(&'a str),
    Queue(&'a str),
    Cluster,
}
pub(crate) fn check_objects<'a>(
    cx: &Context<'a>,
    objects: &BTreeMap<Scope<'a>, Vec<Versions>>,
) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    for guarantee in &GUARANTEES {
        for promise in (guarantee.promises)(cx) {
            let mut scopes = Vec::from([promise.namespace, GATEWAYS].map(Scope::Namespace));
            scopes.extend(promise.queue.map(|queue| Scope::Queue(&queue.name)));
            scopes.push(Scope::Cluster);
            let related = Vec::from_iter(scopes.iter().filter_map(|it| objects.get(it)).flatten());

            for enforcer in guarantee.enforced_by {
                let Some(change) = weakening_change(enforcer, &promise, &related) else { continue };
                let broken = promise.broken(enforcer.when_weakened).at(change, "changed here");
                found.push(guarantee.tag(broken.help("undo the change, or remove the field")));
            }
        }
    }
    found
}

/// If the final objects enforce less than the generated ones, finds the change that caused it.
fn weakening_change(enforcer: &Enforcer, promise: &Promise, objects: &[&Versions]) -> Option<Span> {
    objects.iter().find(|versions| !versions.before.is_empty())?;
    let strength = |state: &[Option<&Document>]| {
        (enforcer.strength)(promise, &Vec::from_iter(state.iter().flatten().copied()))
    };

    let mut state = Vec::from_iter(objects.iter().map(|versions| versions.last));
    let generated = objects
        .iter()
        .map(|versions| versions.before.first().map_or(versions.last, |(first, _)| *first));
    let final_strength = strength(&state);
    if final_strength >= strength(&Vec::from_iter(generated)) {
        return None;
    }

    for (index, versions) in objects.iter().enumerate() {
        for (earlier, change) in versions.before.iter().rev() {
            state[index] = *earlier;
            if strength(&state) > final_strength {
                return Some(*change);
            }
        }
    }
    None
}
