//! Lowers the design, plan and node settings to artifacts, which are the files of a bundle. The
//! content is typed and records the declaration that it comes from.

// The stages, in order. A module imports only its own stage and those above it.
pub(crate) mod artifacts;

// The generators.
pub(crate) mod acceptance;
mod control_plane;
mod distributions;
pub(crate) mod hosts;
pub(crate) mod install;
pub mod kubernetes;
pub mod network;
pub(crate) mod provision;
mod users;

pub(crate) mod passes;

// The facts about the final objects.
mod choices;
mod effects;
pub(crate) mod needs;
pub(crate) mod recoveries;
pub(crate) mod settings;

// The scripts that read those facts.
mod ready;

pub(crate) mod pages;

// The driver, which is this file, and the modules that start it.
pub mod existing;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod job;
pub mod plan;

use std::sync::Arc;

use crate::generate::Compilation;
use crate::language::design::Component;
use crate::plan::choices::Choice;
use crate::plan::objects::{kinds, metrics, proxy};
pub use crate::plan::objects::{object, yaml};
pub use artifacts::{Artifacts, Content, FolderSettings, Stream};
pub use passes::images;
use passes::{marks, patches, release};

/// Generates all artifacts. The design must have no errors.
pub fn lower(compilation: &Compilation) -> Artifacts {
    mirrored(compilation, unmirrored(compilation))
}

/// Rewrites image references to use the registry mirror, if the design sets one.
pub fn mirrored(compilation: &Compilation, mut artifacts: Artifacts) -> Artifacts {
    let mirrors = compilation.design.cluster.mirrors();
    if !mirrors.is_empty() {
        let page = images::table(compilation, &artifacts, &mirrors);
        artifacts.text("images.csv", page);
        images::use_mirrors(&mut artifacts, &mirrors);
    }
    artifacts
}

/// Generates all artifacts with the upstream image references.
pub fn unmirrored(compilation: &Compilation) -> Artifacts {
    patched(compilation).0
}

/// Like [`unmirrored`], for a bundle that will be written. Lowering uses one thread, so another one
/// prepares `plan.json`.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn prepared(c: &Compilation) -> Artifacts {
    crate::support::base::parallel::join(true, || plan::prepare(c), || unmirrored(c)).1
}

/// The choices of a design without errors.
pub(crate) fn choices_of(c: &Compilation) -> &[Choice] {
    if c.chosen.get().is_none() {
        unmirrored(c);
    }
    c.chosen.get().map_or(&[], Vec::as_slice)
}

/// The forms of the jobs' names. They depend on the generated Jobs, which only a build has already.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn locked_jobs(c: &Compilation) -> crate::language::design::locked_jobs::LockedJobs {
    use crate::language::design::WorkloadWord;

    let has_jobs = c.design.workloads.iter().any(|workload| workload.word() == WorkloadWord::Batch);
    if has_jobs && c.job_names.get().is_none() && !c.has_errors() {
        unmirrored(c);
    }
    c.locked_jobs()
}

/// Like [`unmirrored`], but also returns what the patches have done.
pub(crate) fn patched(c: &Compilation) -> (Artifacts, patches::Applied) {
    let (cluster, mut artifacts) = (&c.design.cluster, Artifacts::default());

    // The generators. The nodes get only the labels that earlier files select.
    if cluster.supplier(Component::Kubernetes).is_owner() {
        distributions::lower_host_settings(c, &mut artifacts);
    }
    kubernetes::lower(c, &mut artifacts);
    artifacts.waits = artifacts::waits::Waits::of(c, &artifacts, || needs::secrets::named(c));
    c.job_names.get_or_init(|| artifacts.waits.forms());
    install::lower(c, &mut artifacts);
    marks::protect_data(&mut artifacts);
    let mut install_plan = None;
    if cluster.supplier(Component::Kubernetes).is_bundle() {
        install_plan = distributions::platform(cluster.distribution).lower(c, &mut artifacts);
    }
    if !cluster.supplier(Component::Hosts).is_bundle() {
        hosts::disk_scripts(c, &mut artifacts);
    }
    acceptance::lower(c, &mut artifacts);
    let programs = install::script::lower(c, &mut artifacts);
    hosts::nics::lower(c, &mut artifacts);
    network::lower(c, &mut artifacts);
    users::lower(c, &mut artifacts);
    artifacts.stream("plan.json", plan::write);

    // The passes.
    let applied = patches::apply(c, &mut artifacts);
    release::withdraw(c, &applied.changes, &mut artifacts);

    // The facts.
    c.recoveries.get_or_init(|| recoveries::read_recoveries(c, &artifacts));
    artifacts::waits::name_runs(c, &mut artifacts);
    let copied = artifacts.users_objects();
    let needs = needs::Needs::of(c, &artifacts, &copied, &programs);
    c.needed_namespaces.get_or_init(|| existing::namespaces(&needs.list));
    let effects = effects::of_hosts(c, &artifacts);
    let settings = Arc::new(settings::Settings::of(c, &artifacts, &copied, &applied));
    c.chosen.get_or_init(|| choices::collect(c, &artifacts));

    // The scripts and their tables.
    artifacts.text(needs::PATH, needs.table());
    let install_plan = install_plan.map(|plan| plan.write(effects.clone(), &mut artifacts));
    if cluster.is_layer {
        install::layer::lower(c, &needs.objects_of_user(), &mut artifacts);
    } else {
        ready::lower(c, &needs.required, &mut artifacts);
    }

    let pages = pages::all(&pages::Bundle {
        c,
        artifacts: &artifacts,
        copied: &copied,
        needs: &needs.list,
        effects: &effects,
        settings: &settings,
        plan: install_plan.as_ref(),
    });
    artifacts.files.extend(pages);

    // These passes add only what no fact or page depends on.
    install::finish(c, &mut artifacts);
    marks::mark_owner(&c.design, &mut artifacts);
    (artifacts, applied)
}
