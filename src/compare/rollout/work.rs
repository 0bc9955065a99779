//! What the steps of a rollout need to know about the two bundles, besides their changes.

use super::addons::AddonSteps;
use super::breakouts::Breakouts;
use super::cables::{manual_ports, moved_cables};
use super::claims::ClaimUser;
use super::early::{RailAgents, address_holders};
use super::eks::EksSteps;
use super::labels::LabelSteps;
use super::layer::LayerWork;
use super::network::wider_subnets;
use super::owners::OldReleases;
use super::platforms::unmirrored;
use super::prerequisites::Prerequisites;
use super::rdma_mode::ModeArguments;
use super::site::SiteSteps;
use super::switch_links::SwitchLinks;
use crate::compare::impact::{gitops, host_networks};
use crate::compare::{Comparison, Side};
use crate::generate::lower::provision;
use crate::k8s::manifests::identity::ObjectId;

/// It is read with the comparison, because a rollout no longer has the bundles.
#[derive(Debug, Default)]
pub(crate) struct Work {
    /// The steps of the old bundle's install plan.
    pub(super) installed: Vec<provision::Step>,
    pub(super) moved_cables: Vec<String>,
    pub(super) wider_subnets: Vec<String>,
    pub(super) manual_ports: Vec<[String; 3]>,
    pub(super) switch_links: SwitchLinks,
    pub(super) breakouts: Breakouts,
    /// The images that the new bundle first needs in a registry mirror.
    pub(super) unmirrored: Vec<String>,
    pub(super) prerequisites: Prerequisites,
    pub(super) eks_steps: EksSteps,
    pub(super) site_steps: SiteSteps,
    pub(super) address_holders: Vec<ObjectId>,
    pub(super) host_networks: Vec<host_networks::HostChange>,
    /// Whether the new bundle has the script that labels nodes.
    pub(super) labels_nodes: bool,
    pub(super) label_steps: LabelSteps,
    pub(super) layer: LayerWork,
    pub(super) addon_steps: AddonSteps,
    pub(super) old_releases: OldReleases,
    /// Whether the Flux Kustomizations of the new bundle have a prefix.
    pub(super) has_prefixed_units: bool,
    /// The old Flux Kustomizations whose objects pass to Kustomizations with other names.
    pub(super) renamed_units: Vec<String>,
    pub(super) claim_users: Vec<ClaimUser>,
    pub(super) rail_agents: RailAgents,
    pub(super) mode_arguments: ModeArguments,
}

impl Work {
    pub fn between(comparison: &Comparison, sides: [&Side; 2]) -> Self {
        Self {
            moved_cables: moved_cables(&comparison.changes, sides),
            wider_subnets: wider_subnets(&comparison.changes, sides),
            manual_ports: manual_ports(comparison, sides),
            switch_links: SwitchLinks::between(comparison, sides),
            breakouts: Breakouts::between(comparison, sides),
            installed: sides[0].install_plan().unwrap_or_default().steps,
            unmirrored: unmirrored(sides),
            rail_agents: RailAgents::between(comparison, sides),
            mode_arguments: ModeArguments::between(comparison, sides),
            claim_users: ClaimUser::of_changed_templates(&comparison.changes, sides[1]),
            prerequisites: Prerequisites::between(sides),
            eks_steps: EksSteps::between(sides),
            address_holders: address_holders(sides),
            site_steps: SiteSteps::between(comparison, sides),
            host_networks: host_networks::changes(sides, &comparison.before),
            labels_nodes: sides[1].labels_nodes(),
            label_steps: LabelSteps::between(comparison, sides),
            layer: LayerWork::between(comparison, sides),
            addon_steps: AddonSteps::between(comparison, sides),
            old_releases: OldReleases::between(comparison, sides),
            has_prefixed_units: gitops::has_prefix(sides[1]),
            renamed_units: gitops::renamed_units(sides),
        }
    }
}
