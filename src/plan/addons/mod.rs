//! The add-on stage: resolves each Helm release once, before pods are placed.
//!
//! Every installer renders the resulting [`Release`]s.

mod chart;
mod claims;
mod customize;
mod files;
mod helmignore;
pub mod operators;
mod other_version;
mod overrides;
pub mod pods;
pub mod validate;

use serde_json::Value;

pub use chart::Chart;
use operators::{Catalogued, Operator, Wave, calico, cilium, gpu_operator};

use crate::language::design::{Cni, Design};
use crate::language::design::{Component, GatewayController, PodSecurity};
use crate::language::lang::Lang;
use crate::plan::nodes::Nodes;
use crate::plan::objects::patch::Patches;
use crate::plan::topology::Topology;
use crate::support::base::compact::Order as _;
use crate::support::base::folder::Folder;
use crate::support::base::{Diagnostic, Span};
use crate::support::versions;
use files::Files;

/// The input of the stage. The pods in `nodes` are not placed yet.
pub struct Context<'a> {
    pub design: &'a Design,
    pub topology: &'a Topology,
    pub nodes: &'a Nodes,
    pub manifests: &'a [crate::k8s::manifests::Manifest],
}

/// A chart with its final values. Undocumented fields are those of [`Operator`].
pub struct Release {
    pub chart: Chart,
    /// The tested version of a built-in chart.
    pub pinned: Option<&'static versions::Chart>,
    pub wave: Wave,
    /// The declaration or field that needs the release.
    pub source: String,
    pub values: Value,
    pub reasons: &'static [(&'static str, &'static str)],
    /// Set if the distribution installs the operator from its catalog instead of the chart.
    pub catalogued: Option<&'static Catalogued>,
    pub serves: &'static [Folder],
    pub after: Option<Folder>,
    /// Whether the chart shares a workload's namespace. It may need that workload, which is applied
    /// later, so no installer waits for the chart.
    pub is_guest: bool,
    /// The Helm releases that must be ready first.
    pub needs: Vec<Chart>,
    /// The level of a built-in chart. The table of namespaces has those of the user's charts.
    pub pod_security: PodSecurity,
    /// The `addon` declaration, if there is one.
    pub span: Span,
    /// The values that the user sets, as JSON pointers with their locations.
    pub fields: Vec<(String, Span)>,
    /// The files of a local chart, by relative path.
    pub files: Vec<(String, String)>,
}

impl Release {
    fn new(name: &str, source: String) -> Self {
        Self {
            chart: Chart { name: name.into(), namespace: name.into(), ..Chart::default() },
            pinned: None,
            is_guest: false,
            wave: Wave::User,
            source,
            values: serde_json::json!({}),
            reasons: &[],
            catalogued: None,
            serves: &[],
            after: None,
            needs: Vec::new(),
            pod_security: PodSecurity::Privileged,
            span: Span::default(),
            fields: Vec::new(),
            files: Vec::new(),
        }
    }

    fn built_in(c: &Context, operator: &'static Operator, source: String) -> Self {
        let (values, reasons) = operator.configure(c);
        let chart = operator.chart;
        Self {
            chart: Chart::pinned(chart),
            pinned: Some(chart),
            wave: operator.wave,
            values,
            reasons,
            catalogued: operator.catalogued(c.design.cluster.distribution),
            serves: operator.serves,
            after: operator.after,
            ..Self::new(operator.chart.name, source)
        }
    }

    /// The namespace in which the pods run.
    pub fn namespace(&self) -> &str {
        self.catalogued.map_or(&self.chart.namespace, |catalogued| catalogued.package.namespace)
    }

    fn uses_helm(&self) -> bool {
        self.catalogued.is_none() && !self.chart.is_folder()
    }
}

/// The add-ons of a cluster.
#[derive(Default)]
pub struct Addons {
    /// The releases that the bundle installs, in installation order.
    pub releases: Vec<Release>,
    /// The charts that the distribution installs and the bundle only configures.
    pub packaged: Vec<Release>,
    /// The operators that the design needs but the bundle does not install.
    pub existing: Vec<&'static Operator>,
    pub(crate) patches: Patches,
    pub diagnostics: Vec<Diagnostic>,
}

impl Addons {
    /// Reads only the patches, because the pods that they change decide which add-ons are needed.
    pub fn with_patches(design: &Design, lang: &Lang) -> Self {
        let (files, mut diagnostics) = (Files { lang, code: "AIC1413" }, Vec::new());
        let mut bodies = Vec::new();
        for patch in &design.patches {
            let body = files.patch(patch).map_err(|error| diagnostics.push(*error));
            bodies.push(body.unwrap_or_default());
        }
        Self { patches: Patches::new(design, bodies), diagnostics, ..Self::default() }
    }

    /// Resolves the built-in add-ons that the design needs, and applies its declarations.
    pub fn resolve(self, c: &Context, lang: &Lang) -> Self {
        let mut addons = Self { packaged: packaged_cni(c).into_iter().collect(), ..self };
        for (operator, source) in operators::wanted(c) {
            if operator.exists_in(&c.design.cluster).is_some() {
                addons.existing.push(operator);
            } else {
                addons.releases.push(Release::built_in(c, operator, source));
            }
        }
        let traefik = c.design.gateways.iter().find(|gateway| {
            gateway.controller == GatewayController::Traefik
                && !c.design.cluster.supplier(Component::Ingress).is_owner()
        });
        addons
            .packaged
            .extend(traefik.map(|gateway| Release::new("traefik", gateway.at.source.to_string())));
        addons.read_declarations(c, lang);

        let prometheus = addons.find(versions::PROMETHEUS.name);
        let of_volume = prometheus.and_then(|it| operators::prometheus::check_volume(c, it));
        addons.diagnostics.extend(of_volume);

        // The Network Operator's chart needs the CRDs of Node Feature Discovery.
        let brings_discovery = gpu_operator::brings_feature_discovery(c.design);
        addons.releases.order_by_key(|release| match &*release.chart.name {
            name if brings_discovery && name == versions::GPU_OPERATOR.name => {
                operators::position(versions::NFD.name)
            }
            name => operators::position(name),
        });
        for index in 0..addons.releases.len() {
            let needs = addons.wave_before(addons.releases[index].wave);
            addons.releases[index].needs.extend(needs);
            addons.releases[index].chart.use_mirror(&c.design.cluster);
        }
        addons
    }

    fn read_declarations(&mut self, c: &Context, lang: &Lang) {
        let files = Files { lang, code: "AIC1410" };
        let errors = match validate::order(c.design, &files) {
            Ok(order) => order
                .into_iter()
                .filter_map(|addon| self.customize(c, addon, &files).err())
                .collect(),
            Err(cycle) => vec![cycle],
        };
        self.diagnostics.extend(errors.into_iter().map(|error| *error));
    }

    fn wave_before(&self, wave: Wave) -> Vec<Chart> {
        let charts = || self.releases.iter().filter(|release| release.uses_helm());
        let before = charts().map(|release| release.wave).filter(|other| *other < wave).max();
        charts()
            .filter(|release| Some(release.wave) == before)
            .map(|release| release.chart.clone())
            .collect()
    }

    pub(crate) fn settings(&self) -> crate::plan::nodes::AddonSettings {
        let kueue = self.find(versions::KUEUE.name).and_then(Release::overridden_document);
        let prometheus = self.find(versions::PROMETHEUS.name);
        crate::plan::nodes::AddonSettings {
            kueue: kueue.unwrap_or_default(),
            prometheus: prometheus
                .map(|release| release.values["prometheus"]["prometheusSpec"].clone()),
        }
    }

    /// The StorageClasses that the built-in charts create from their values.
    pub(crate) fn storage_classes(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for release in self.releases.iter().filter(|release| release.pinned.is_some()) {
            match &release.values["storageClasses"] {
                Value::Object(classes) => names.extend(classes.keys().map(String::as_str)),
                Value::Array(classes) => {
                    names.extend(classes.iter().filter_map(|class| class["name"].as_str()))
                }
                _ => {}
            }

            let class = &release.values["storageClass"];
            if class["create"] == true {
                names.extend(class["name"].as_str());
            }
        }
        names
    }

    /// Finds an installed or packaged release.
    pub fn find(&self, name: &str) -> Option<&Release> {
        self.releases.iter().chain(&self.packaged).find(|release| release.chart.name == name)
    }

    /// Whether the bundle's Kueue has a feature gate, after the user's values.
    pub(crate) fn has_kueue_gate(&self, gate: &str) -> bool {
        let configuration = self.find(versions::KUEUE.name).and_then(Release::document);
        configuration.is_some_and(|configuration| configuration["featureGates"][gate] == true)
    }
}

fn packaged_cni(c: &Context) -> Option<Release> {
    let cluster = &c.design.cluster;
    let operator =
        match cluster.pods.as_ref().filter(|pods| cluster.distribution.packages(pods.cni))?.cni {
            Cni::Cilium => &cilium::OPERATOR,
            Cni::Calico => &calico::OPERATOR,
            Cni::AwsVpc | Cni::Gke | Cni::OvnKubernetes | Cni::None => return None,
        };
    Some(Release::built_in(c, operator, "cluster.pods".into()))
}
