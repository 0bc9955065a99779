//! The first page's table of queues.

use serde_json::Value;

use super::cluster::{Page, codes, span};
use super::table::Table;
use crate::generate::Compilation;
use crate::generate::lower::settings::Settings;
use crate::generate::view::queues::{self, Allowance, QueueView, Scope};
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Queue, QueueId, Scheduler};
use crate::plan::nodes::format_amount;
use crate::support::base::escape::code;
use crate::support::base::names::{grouped, some_of};

const QUEUES: &str = "kubernetes/scheduling/queues.yaml";

pub(super) fn table(page: &Page) -> String {
    let Page { c, settings, files, .. } = *page;
    let (scopes, queues) = stated(c, settings);
    let mut headings = vec!["Queue".to_owned(), "Namespace, if different".into(), "Cohort".into()];
    headings.extend(scopes.iter().map(|it| format!(">Quota in {}", span(&codes(&it.pools)))));
    headings.extend(["Other quotas".into(), ">GPUs that workloads request".into()]);

    let mut table = Table::new(headings);
    let mut promised = vec![Some(0); scopes.len()];
    // A column of names would keep many equal queues apart.
    let names_namespaces = queues.len() <= 8;
    for view in &queues {
        let queue = view.queue;
        let namespace = match &queue.namespaces[..] {
            [name] if *name == queue.name => String::new(),
            names if names_namespaces => some_of(&codes(names)),
            _ => "see its link".into(),
        };
        let mut cells = vec![namespace, codes(&queue.cohort).concat()];
        for ((allowance, scope), sum) in view.allowances.iter().zip(&scopes).zip(&mut promised) {
            cells.push(allowance_text(*allowance, scope));
            match allowance {
                Allowance::Closed => {}
                Allowance::Unlimited => *sum = None,
                Allowance::Quota { nominal, .. } => {
                    *sum = sum.map(|sum| sum + i128::from(*nominal))
                }
            }
        }

        let is_deleted = settings.queues[view.id].as_ref().is_some_and(|object| object.is_deleted);
        cells.push(match is_deleted {
            true => "**none, because a patch deletes the queue**".into(),
            false => others(c, settings, view.id).join(", "),
        });
        cells.push(match view.devices.has_instances() {
            _ if scopes.is_empty() => String::new(),
            true => view.devices.text(),
            false => grouped(view.requested),
        });

        let guide = format!("users/{}/README.md", queue.name);
        let target = if files.has(&guide) { &guide } else { QUEUES };
        table.merge(files.link(&queue.name, target), cells);
    }
    table.shorten(files);

    let mut add_row = |name: &str, amounts: Vec<Option<i128>>| {
        let mut cells = vec![String::new(); 2];
        for (amount, scope) in amounts.iter().zip(&scopes) {
            cells.push(amount.map_or(String::new(), |it| scope.amount(it as usize)));
        }
        if amounts.iter().any(Option::is_some) {
            table.push(name.into(), [cells, vec![String::new(); 2]].concat());
        }
    };
    let rest = scopes.iter().zip(&promised).map(|(scope, sum)| Some(scope.total - (*sum)?));
    add_row("**In no quota**", rest.map(|rest| rest.filter(|rest| *rest > 0)).collect());
    add_row("Total in the pools", scopes.iter().map(|scope| Some(scope.total)).collect());

    let text = table.text("queue");
    if let Some(sentence) = bypassed(c) {
        return text + &sentence;
    }

    let mut borrowed = Vec::new();
    for allowance in queues.iter().flat_map(|view| &view.allowances) {
        if let Allowance::Quota { borrow, .. } = allowance {
            borrowed.push(*borrow);
        }
    }
    if borrowed.is_empty() || borrowed.iter().any(|amount| *amount != Some(0)) {
        return text;
    }
    let queues = files.link("queues", QUEUES);
    format!("{text}\nThe {queues} do not borrow, so none can exceed its quota.\n")
}

/// Names the namespaces in which nothing makes a pod join a queue.
fn bypassed(c: &Compilation) -> Option<String> {
    let mut names = Vec::from_iter(c.nodes.admission.namespaces.keys());
    names.retain(|name| !c.design.may_limit_namespace(name));

    if names.is_empty() {
        return None;
    }

    // Kueue gives the LocalQueue of this name to every job without a label.
    let is_default = |queue: &Queue| queue.name == "default";
    let has_default = c.design.cluster.scheduler == Scheduler::Kueue
        && names.iter().all(|name| c.design.queues_in(name).any(is_default));
    let uncounted =
        if has_default { "of a kind that Kueue does not manage" } else { "that names no queue" };
    Some(format!(
        "\n**The quota can be bypassed in {}.** The bundle leaves an existing namespace to its \
        owner, so a pod {uncounted} is not counted.\n",
        some_of(&codes(names))
    ))
}

/// The queues with the allowances that their final objects give them.
pub(super) fn stated<'a>(
    c: &'a Compilation,
    settings: &Settings,
) -> (Vec<Scope<'a>>, Vec<QueueView<'a>>) {
    let (scopes, mut views) = queues::all(c);
    let has_patched_queue =
        ["ClusterQueue", "Queue"].iter().any(|kind| settings.is_patched(kind, None, None));

    for view in &mut views {
        let Some(object) = &settings.queues[view.id] else { continue };

        for (allowance, scope) in view.allowances.iter_mut().zip(&scopes) {
            let has_flavors = object.quotas.iter().any(|quota| quota.flavor.is_some());
            *allowance = match (object.gpus(c, scope.flavor), *allowance) {
                (None, _) if object.is_deleted || has_flavors => Allowance::Closed,
                (_, Allowance::Closed) if !has_flavors => Allowance::Closed,
                (None, _) => Allowance::Unlimited,
                (Some((nominal, _)), Allowance::Unlimited)
                    if i128::from(nominal) >= scope.total =>
                {
                    Allowance::Unlimited
                }
                // Without a limit, a queue can borrow what the others have.
                (Some((nominal, None)), Allowance::Quota { borrow, .. }) if !has_patched_queue => {
                    Allowance::Quota { nominal, borrow }
                }
                (Some((nominal, borrow)), _) => Allowance::Quota { nominal, borrow },
            };
        }
    }
    (scopes, views)
}

/// The quota of each resource that a queue's `resources` names, for each flavor, and the limits
/// that patches and manifests set in its namespace.
pub(super) fn others(c: &Compilation, settings: &Settings, id: QueueId) -> Vec<String> {
    let mut texts = Vec::new();
    for (name, declared) in &c.design.queues[id].resources {
        let Some(object) = &settings.queues[id] else {
            texts.push(format!("{} {}", format_amount(name, declared.whole()), code(name)));
            continue;
        };

        let quotas = Vec::from_iter(object.quotas.iter().filter(|quota| quota.resource == *name));
        for quota in &quotas {
            let place = match &quota.flavor {
                Some(flavor) if quotas.len() > 1 => format!(" in {}", code(flavor)),
                _ => String::new(),
            };
            texts.push(format!("{} {}{place}", quota.amount(), code(name)));
        }
    }

    // The namespaces of a list often have the same limits.
    let namespaces = c.design.queues[id].namespaces.iter();
    for limit in namespaces.filter_map(|name| settings.added_limits.get(name)).flatten() {
        let text = limit_text(limit);
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    texts
}

fn limit_text(object: &Value) -> String {
    let name = code(object["metadata"].string_of("name"));
    let title = format!("the limits of {} {name}", object.string_of("kind"));

    let hard = object["spec"]["hard"].fields();
    let hard = Vec::from_iter(hard.map(|(key, limit)| code(&format!("{key}: {}", limit.scalar()))));
    if hard.is_empty() { title } else { format!("{title} ({})", some_of(&hard)) }
}

fn allowance_text(allowance: Allowance, scope: &Scope) -> String {
    let Allowance::Quota { nominal, borrow } = allowance else {
        return if allowance == Allowance::Unlimited { "no limit".into() } else { String::new() };
    };

    let amount = scope.amount(nominal as usize);
    match borrow {
        Some(0) if nominal == 0 => "**0**".into(),
        Some(0) => amount,
        Some(borrow) => format!("{amount}, and may borrow {}", grouped(borrow.into())),
        None => format!("{amount}, and may borrow without a limit"),
    }
}
