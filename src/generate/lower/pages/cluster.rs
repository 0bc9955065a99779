//! The tables that show a cluster, on the bundle's first page and in `aic doc`.

use std::fmt::Write as _;

use super::table::{Files, Table, section};
use crate::generate::Compilation;
use crate::generate::lower::artifacts::operations::for_bundle;
use crate::generate::lower::settings::Settings;
use crate::generate::view::Totals;
use crate::generate::view::fabrics::{self, FabricView};
use crate::generate::view::pools::{self, PoolView};
use crate::generate::view::workloads::{self, WorkloadView};
use crate::language::design::{Component, Origin, PoolId};
use crate::plan::choices::{Choice, Kind};
use crate::plan::flows::gateway_addresses;
use crate::plan::nodes::placement::Proof;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::nodes::{PodShape, format_amount};
use crate::support::base::compact::{map_of, set_of};
use crate::support::base::escape::code;
use crate::support::base::names::{count_of, grouped, list_of, some_of};

pub(crate) struct Page<'a> {
    pub c: &'a Compilation,
    pub choices: &'a [Choice],
    pub settings: &'a Settings,
    pub files: &'a Files,
    /// The text below the table of recoveries, which only a bundle has.
    pub release: &'a str,
}

pub(super) fn codes<S: AsRef<str>>(texts: impl IntoIterator<Item = S>) -> Vec<String> {
    texts.into_iter().map(|text| code(text.as_ref())).collect()
}

/// Shortens a long list to its ends.
pub(super) fn span(items: &[String]) -> String {
    match items {
        [first, _, _, .., last] => format!("{first} … {last} ({})", items.len()),
        _ => items.join(", "),
    }
}

pub(crate) fn sentence(c: &Compilation) -> String {
    let (design, totals) = (&c.design, Totals::of(c));
    let cluster = &design.cluster;
    let exists = cluster.supplier(Component::Kubernetes).is_owner() && !cluster.is_layer;
    let article = if exists { "an existing" } else { "a" };
    let bound = if design.pools.iter().any(|pool| design.scales(pool)) { "up to " } else { "" };

    let others = OtherHosts::of(c);
    let mut out = format!(
        "`{}` is {article} Kubernetes {} cluster of {bound}{} and {}",
        cluster.name,
        cluster.kubernetes,
        count_of(totals.hosts - others.hosts, "host"),
        count_of(totals.gpus - others.gpus, "GPU"),
    );
    if totals.racks > 0 {
        let _ = write!(out, " in {}", count_of(totals.racks, "rack"));
    }
    out.extend(others.sentence());
    let is_rented = cluster.supplier(Component::Hosts).is_distribution();
    if !is_rented && totals.load.power.value > 0.into() {
        let _ = write!(out, ". At full load, it draws {}", totals.load.power_text());
    }
    if !cluster.maintenance.is_empty() {
        let names = codes(cluster.maintenance.iter().map(|host| &design.hosts[*host].name));
        let _ = write!(
            out,
            ". **In maintenance: {}.** The queues, the fit and the single points of \
            failure count only the other hosts",
            some_of(&names)
        );
    }
    out + ".\n"
}

/// The hosts that are in no pool, and so are no nodes.
#[derive(Default)]
struct OtherHosts {
    hosts: usize,
    gpus: usize,
}

impl OtherHosts {
    fn of(c: &Compilation) -> Self {
        let (design, mut others) = (&c.design, Self::default());
        // A design without pools plans only hardware.
        if design.pools.is_empty() {
            return others;
        }

        // The GPUs of a hypervisor reach the cluster through its virtual machines.
        let hypervisors = set_of(design.hosts.iter().filter_map(|host| host.machine));
        for (id, host) in design.hosts.with_ids() {
            if c.nodes.pool_of_host[id].is_none() {
                others.hosts += 1;
                if host.machine.is_none() && !hypervisors.contains(&id) {
                    others.gpus += host.system.gpus().count();
                }
            }
        }
        others
    }

    fn sentence(&self) -> Option<String> {
        let mut hosts = count_of(self.hosts, "host");
        if self.gpus > 0 {
            hosts += &format!(" with {}", count_of(self.gpus, "GPU"));
        }
        (self.hosts > 0).then(|| format!(". Outside its pools, the design has {hosts}"))
    }
}

impl Page<'_> {
    pub fn pools(&self) -> String {
        let mut table = Table::new([
            "Pool",
            ">Hosts",
            "GPUs",
            "Taints",
            "RuntimeClass",
            "RDMA resources",
            "HugePages per host",
        ]);
        for view in pools::all(self.c) {
            let pool = view.pool;
            let mut rdma = span(&codes(&view.rdma));
            rdma.extend(
                pool.rdma.as_ref().map(|settings| format!(", by `{}`", settings.mode.word())),
            );
            let class = view
                .runtime_class
                .as_ref()
                .filter(|name| !self.settings.is_deleted("RuntimeClass", name));
            let pages = pool.hugepages.iter().map(|it| format!("{} × {}", it.count, it.size));
            let kernel = format!("hosts/{}/kernel-cmdline", pool.name);
            let pages = Vec::from_iter(pages.map(|text| self.files.link(&text, &kernel)));

            table.merge(
                self.files.link(&pool.name, &format!("kubernetes/nodes/{}.yaml", pool.name)),
                vec![
                    grouped(pool.hosts.len() as i128),
                    gpus_text(&view),
                    self.taints(view.id),
                    codes(class).concat(),
                    rdma.trim_start_matches(", ").to_owned(),
                    pages.join(", "),
                ],
            );
        }
        table.shorten(self.files);
        table.text("pool")
    }

    fn taints(&self, pool: PoolId) -> String {
        let mut texts = Vec::new();
        for (taint, is_everywhere) in &self.settings.taints[pool] {
            texts.push(code(taint) + if *is_everywhere { "" } else { " on some hosts" });
        }
        texts.join(", ")
    }

    /// Everything below the first screen.
    pub fn details(&self) -> String {
        [
            section("Networks", &self.networks()),
            section("Queues", &super::quotas::table(self)),
            section("Storage", &super::stores::table(self)),
            section("Workloads", &self.workloads()),
            section("Recovery", &self.recovery()),
            section("Single points of failure", &super::single_points::text(self.c)),
            section("What aic chose", &super::choices::text(self.choices, self.files)),
        ]
        .concat()
    }

    fn recovery(&self) -> String {
        let table = super::recovery::table(self.c, self.files);
        let table = for_bundle(&self.c.design.cluster, table);
        table
            + self.release
            + super::recovery::missing_alerts(self.c)
            + super::recovery::unprotected_data(self.c)
    }

    fn networks(&self) -> String {
        let pools = self.c.design.pools.iter().filter(|pool| !pool.hosts.is_empty()).count();
        let mut table = Table::new([
            "Fabric",
            "Subnets",
            "Pools",
            "Switches",
            "Per host",
            "Disconnected if one switch fails",
        ]);
        for view in fabrics::all(self.c) {
            let FabricView { id, fabric, plan, .. } = view;
            let subnets = Vec::from_iter(view.networks.iter().map(|it| it.cidr.to_string()));
            let names = Vec::from_iter(view.pools.iter().map(|name| (*name).to_owned()));
            let (mut switches, mut loss) = (fabrics::switches(plan), String::new());
            switches.extend(plan.ratio_text().map(|ratio| format!(", ratio {ratio}")));
            if !plan.switches.is_empty() {
                loss = fabrics::worst_switch_loss(self.c, id);
            } else if fabric.existing {
                (switches, loss) = ("yours".into(), "not checked".into());
            }

            let picture = format!("network/fabric-{}.svg", fabric.name);
            let target = if self.files.has(&picture) { &picture } else { "network/README.md" };
            let pools = if names.len() == pools { "all".into() } else { some_of(&names) };
            table.merge(
                self.files.link(&fabric.name, target),
                vec![span(&subnets), pools, switches, view.per_host(), loss],
            );
        }
        table.shorten(self.files);
        table.text("fabric") + &self.entrances()
    }

    /// Where clients reach the cluster.
    fn entrances(&self) -> String {
        let design = &self.c.design;
        let endpoint = design.control_plane.as_ref().and_then(|plane| plane.endpoint.as_ref());
        let mut sentences = Vec::from_iter(
            endpoint.map(|it| format!("The API server is at {}.", code(&it.to_string()))),
        );

        for gateway in design.gateways.iter().take(4) {
            let addresses = gateway_addresses(design, &self.c.topology, gateway);
            let addresses = Vec::from_iter(addresses.iter().map(ToString::to_string));
            let routes = design.routes_of(gateway);
            let hosts = set_of(routes.iter().filter_map(|route| route.port.host.as_deref()));

            let mut text =
                format!("Gateway `{}` has {}", gateway.name, count_of(routes.len(), "route"));
            if !hosts.is_empty() {
                let _ = write!(text, " for {}", span(&codes(hosts)));
            }
            if !addresses.is_empty() {
                let _ = write!(text, ", at {}", span(&addresses));
            }
            sentences.push(text + ".");
        }

        let target = "network/README.md#ingress-and-egress";
        if super::network::connectivity::is_configured(design) && self.files.has(target) {
            sentences.push(format!("See [ingress and egress]({target})."));
        }
        if sentences.is_empty() { String::new() } else { format!("\n{}\n", sentences.join(" ")) }
    }

    fn workloads(&self) -> String {
        let design = &self.c.design;
        let chosen = self.choices.iter().filter(|choice| choice.kind == Kind::Pool);
        let reasons = map_of(chosen.map(|choice| (choice.declaration.as_deref(), &choice.text)));
        let reason = |at: &Origin| match reasons.get(&Some(&*at.source)) {
            Some(text) => (*text).clone(),
            None if at.set("pool").is_some() => "The design sets `pool`.".into(),
            None => String::new(),
        };

        let mut table = Table::new([
            "Workload",
            "Pods",
            "Queue",
            "Pool",
            "Why this pool",
            "Selected by",
            "Taint tolerated by",
        ]);
        let views = workloads::all(self.c);
        // A column of names would keep the equal workloads of many queues apart.
        let names_queues = set_of(views.iter().filter_map(|view| view.workload.queue)).len() <= 8;

        for view in &views {
            let workload = view.workload;
            let file = self.files.first_in(&format!("kubernetes/workloads/{}/", workload.name));
            let queue =
                if names_queues { workload.queue.map(|id| &design.queues[id].name) } else { None };
            let pools = Vec::from_iter(view.pools.iter().map(|pool| pool.name.clone()));
            let mut cells = vec![
                all_pods_text(self.c, view),
                queue.cloned().unwrap_or_default(),
                some_of(&pools),
                reason(&workload.at),
            ];
            cells.extend(placement_cells(self, view));
            table.merge(self.files.link(&workload.name, file), cells);
        }
        table.shorten(self.files);

        if let Some(cells) = ceph_cells(self.c) {
            table.push(self.files.link("Ceph", "kubernetes/storage/ceph-cluster.yaml"), cells);
        }
        for gateway in design.gateways.iter().filter(|gateway| !gateway.controller.is_sites()) {
            let Some(pool) = gateway.pool else { continue };
            let file = format!("kubernetes/gateways/gateway-{}.yaml", gateway.name);
            let mut cells = vec![String::new(); 6];
            (cells[2], cells[3]) = (design.pools[pool].name.clone(), reason(&gateway.at));
            table.push(self.files.link(&format!("Gateway `{}`", gateway.name), &file), cells);
        }

        let text = table.text("workload");
        if text.is_empty() {
            return text;
        }
        format!("\n{}\n{text}", self.about_placement(!views.is_empty()))
    }

    fn about_placement(&self, has_workloads: bool) -> String {
        let mut sentences = Vec::new();
        if has_workloads {
            let is_changed = self.settings.changes_placement;
            let mut shapes = self.c.nodes.pods.iter().flatten();
            let needs_chart = shapes.any(|shape| !shape.of_charts.is_empty());

            sentences.push(match self.c.nodes_in_service().proof {
                _ if is_changed => "**It is not checked whether all workloads fit at once,** \
                    because a patch changes what the placement counted."
                    .to_owned(),
                Proof::Fits if needs_chart => "All workloads fit at once, **but the resources \
                    that only a chart provides are not checked.**"
                    .into(),
                Proof::Fits => "All workloads fit at once.".into(),
                Proof::Unknown => "It is not checked whether all workloads fit at once.".into(),
                _ => "**The workloads do not all fit at once.** See `aic capacity`.".into(),
            });
        }

        let pools = pools::all(self.c);
        if self.files.has(RUNTIME_CLASSES)
            || self.files.0.is_empty() && pools.iter().any(|it| it.runtime_class.is_some())
        {
            sentences.push(
                "A pool's RuntimeClass selects its nodes and tolerates their taints, so **a pod \
                that sets `runtimeClassName` needs no node affinity**."
                    .into(),
            );
        }

        let open = pools.iter().filter(|view| self.settings.taints[view.id].is_empty());
        let open = codes(open.map(|view| &view.pool.name));
        if !self.c.addons.releases.is_empty() && !open.is_empty() && open.len() < pools.len() {
            let operators = self.files.link("Operators", "install/README.md");
            sentences.push(format!("{operators} can run in {}, without a taint.", some_of(&open)));
        }
        sentences.join(" ")
    }
}

pub(super) const RUNTIME_CLASSES: &str = "kubernetes/runtime/runtimeclasses.yaml";

fn gpus_text(view: &PoolView) -> String {
    let models =
        view.gpus.iter().map(|(model, count)| format!("{} × {model}", grouped(*count as i128)));
    let mut text = list_of(&Vec::from_iter(models), "and");

    let whole = view.count_gpus() as i128;
    let is_plain =
        view.offered.iter().all(|(name, amount)| name.ends_with("/gpu") && *amount == whole);
    if !is_plain {
        let offered =
            view.offered.iter().map(|(name, amount)| format!("{} × `{name}`", grouped(*amount)));
        let _ = write!(text, ", as {}", list_of(&Vec::from_iter(offered), "and"));
    }
    text
}

/// Equal jobs share one entry.
fn all_pods_text(c: &crate::generate::Compilation, view: &WorkloadView) -> String {
    let is_equal = |a: &&PodShape, b: &&PodShape| {
        view.workload.roles().is_empty() && a.controller == b.controller && a.requests == b.requests
    };
    let parts = view.workload.parts();

    let mut texts = Vec::new();
    for shapes in view.pods.chunk_by(is_equal) {
        let part = parts.iter().find(|part| part.name == shapes[0].name);
        let most = part.filter(|part| !part.autoscale().is_empty()).map(|part| part.most_pods());
        texts.push(pods_text(c, shapes[0], shapes.iter().map(|shape| shape.count).sum(), most));
    }
    if texts.len() > 4 {
        let others = texts.drain(3..).count();
        texts.push(format!("{others} more kinds"));
    }
    texts.join("; ")
}

/// `most` is the limit of an autoscaler.
fn pods_text(
    c: &crate::generate::Compilation,
    shape: &PodShape,
    count: usize,
    most: Option<i64>,
) -> String {
    let mut needs = Vec::new();
    for (name, amount) in &shape.requests {
        if let Some(profile) = crate::generate::view::queues::profile_of_pod(c, shape, name) {
            needs.push(format!("{amount} × `{profile}`"));
        } else if name.ends_with("/gpu") {
            needs.push(count_of(*amount as usize, "GPU"));
        } else if is_gpu(name) {
            needs.push(format!("{amount} × `{name}`"));
        } else if name.starts_with("hugepages-") {
            needs.push(format!("{} of HugePages", format_amount(name, *amount)));
        }
    }

    let most = most.filter(|most| *most > count as i64);
    let range = most.map(|most| format!(" to {}", grouped(most.into()))).unwrap_or_default();
    let pods = format!("{}{range} ({})", grouped(count as i128), shape.controller.kind());
    let each = if count == 1 && most.is_none() { "" } else { "each " };
    if needs.is_empty() { pods } else { format!("{pods}, {each}with {}", list_of(&needs, "and")) }
}

/// What selects the nodes, and what tolerates their taints.
fn placement_cells(page: &Page, view: &WorkloadView) -> [String; 2] {
    let Page { c, settings, .. } = *page;
    let Some(placement) = &view.placement else { return ["its manifests".into(), String::new()] };

    let has_patched_class = placement
        .class
        .as_ref()
        .is_some_and(|name| settings.is_patched("RuntimeClass", None, Some(name)));
    if view.has_other_hosts || has_patched_class {
        return ["a patch or a `pod` block".into(), String::new()];
    }

    let mut selectors = Vec::new();
    if let Some(host) = c.design.hosts_with_data(view.workload).next() {
        selectors.push(format!("`nodeSelector` for host `{}`", c.design.hosts[host].name));
    } else if placement.selector.is_some() {
        selectors.push("`nodeSelector`".to_owned());
    }
    if placement.taints.is_none() {
        selectors.extend(placement.class.iter().map(|class| format!("RuntimeClass `{class}`")));
    }

    let pool = c.design.pool_of(view.workload);
    let [declared, applied] =
        pool.map_or([0, 0], |id| [c.nodes.taints[id].len(), settings.taints[id].len()]);
    let tolerator = match placement.taints {
        _ if applied == 0 => "",
        _ if applied != declared => "not checked",
        None => "the RuntimeClass",
        Some(_) => "a toleration",
    };
    [list_of(&selectors, "and"), tolerator.into()]
}

/// Rook decides the number of Ceph's pods, so their cell is empty.
fn ceph_cells(c: &Compilation) -> Option<Vec<String>> {
    let ceph = c.design.storages.iter().find_map(|storage| storage.ceph())?;
    let pools = set_of(ceph.hosts.iter().filter_map(|host| c.nodes.pool_of_host[*host]));
    let names = Vec::from_iter(pools.iter().map(|id| c.design.pools[*id].name.clone()));

    let is_tainted = pools.iter().any(|id| !c.nodes.taints[*id].is_empty());
    let tolerator = if is_tainted { "a toleration" } else { "" };
    let cells = ["", "", &some_of(&names), "The design sets `hosts`.", "node affinity", tolerator];
    Some(cells.map(str::to_owned).into())
}
