//! Writes the pages of a bundle, from its final files. Each page has one writer.

mod acceptance;
pub(crate) mod choices;
pub(crate) mod cluster;
mod first;
pub(crate) mod hosts;
pub(super) mod installation;
pub(crate) mod layer;
mod network;
mod operators;
mod patched;
mod platforms;
pub(crate) mod queue;
mod quotas;
mod recovery;
pub(crate) mod restrictions;
mod review;
mod single_points;
mod steps;
mod storage;
mod stores;
pub(crate) mod table;
mod unexecuted;
mod warnings;

use std::sync::Arc;

use super::artifacts::HostEffect;
use super::needs::Need;
use super::provision::InstallPlan;
use super::settings::Settings;
use super::{Artifacts, Content};
use crate::generate::Compilation;
use crate::generate::picture::overview;
use crate::language::design::{Component, Distribution};
use table::Files;

const FIRST: &str = "README.md";
const USERS: &str = "users/README.md";

/// The final files without the pages, and the facts about them.
#[derive(Clone, Copy)]
pub(super) struct Bundle<'a> {
    pub c: &'a Compilation,
    pub artifacts: &'a Artifacts,
    /// The objects of the users' manifests.
    pub copied: &'a [crate::k8s::manifests::bundled::Object],
    pub needs: &'a [Need],
    pub effects: &'a [HostEffect],
    pub settings: &'a Arc<Settings>,
    pub plan: Option<&'a InstallPlan>,
}

impl Bundle<'_> {
    fn installed_distribution(&self) -> Option<Distribution> {
        let cluster = &self.c.design.cluster;
        cluster.supplier(Component::Kubernetes).is_bundle().then_some(cluster.distribution)
    }

    fn page_of_restrictions(&self) -> &'static str {
        if self.artifacts.has_path("users/") { USERS } else { self.page_of_installation() }
    }

    fn page_of_unexecuted_features(&self) -> &'static str {
        if self.artifacts.has_path("acceptance/") {
            acceptance::PATH
        } else {
            self.page_of_installation()
        }
    }

    fn page_of_installation(&self) -> &'static str {
        if self.c.design.cluster.is_layer { FIRST } else { installation::PATH }
    }
}

/// Each page with its path.
pub(super) fn all(bundle: &Bundle) -> Vec<(String, Content)> {
    let Bundle { c, artifacts, .. } = *bundle;
    let mut texts = vec![
        ("storage/plan.md", storage::page(c, bundle.settings)),
        (storage::CSV_PATH, storage::csv(c)),
        (USERS, users_page(bundle)),
        (acceptance::PATH, acceptance::page(bundle)),
    ];
    if !c.design.cluster.is_layer {
        texts.extend([
            ("cluster/README.md", platforms::page(bundle)),
            ("control-plane/README.md", hosts::control_plane_page(bundle)),
            (hosts::PATH, hosts::page(bundle)),
            (installation::PATH, Some(installation::page(bundle))),
            ("install/contents.md", Some(review::page(c, artifacts))),
        ]);
    }

    let mut pages = Vec::new();
    for (path, text) in texts {
        pages.extend(text.map(|text| (path.to_owned(), Content::Text(text))));
    }
    for (path, text) in queue::pages(c, bundle.settings) {
        pages.push((path, Content::Text(text)));
    }
    pages.extend(network::page(bundle).map(|page| ("network/README.md".into(), page)));

    let picture = Box::new(|c: &Compilation, out: &mut dyn std::io::Write| {
        out.write_all(overview::draw(c).svg().as_bytes())
    });
    pages.push(("overview.svg".into(), Content::Stream(picture)));

    let paths = artifacts.files.keys().chain(pages.iter().map(|(path, _)| path));
    let first = first::page(bundle, Files(paths.filter(|path| is_linked(path)).cloned().collect()));
    pages.push((FIRST.into(), Content::Stream(first)));
    pages
}

/// Whether the first page can link to a file.
fn is_linked(path: &str) -> bool {
    !path.starts_with("network/switches/") && path.matches('/').count() < 4
}

fn users_page(bundle: &Bundle) -> Option<String> {
    if bundle.page_of_restrictions() != USERS {
        return None;
    }

    let restrictions = restrictions::section(bundle);
    Some(format!("# Users of {}\n{restrictions}", bundle.c.design.cluster.name))
}
