//! Reads what only the bundles of earlier releases have, or finds elsewhere what they lack. A
//! deployed bundle must open in every later release, so none of this expires.

use std::collections::{BTreeMap, BTreeSet};

use regex::Regex;

use super::plan::{Disks, Host, Plan, Storage};
use super::releases::{LISTS, Release, flux_sources};
use super::scripts::DiskTask;
use super::{List, Listing, Side};
use crate::generate::lower::needs::{DEVICES, Due, Need};
use crate::generate::lower::plan::format::Forwarding;
use crate::k8s::manifests::bundled::Object;
use crate::language::design::HostRole;
use crate::language::design::disks::DiskRole;
use crate::support::base::bundle_path::KUSTOMIZATION;

impl Plan {
    /// Whether the plan has an extra only because its release added all of them by default.
    pub(crate) fn has_all_extras_unasked(&self) -> bool {
        self.extras.is_none()
    }

    /// Whether the bundle has only sentences for the settings of hosts that it does not install.
    pub(crate) fn lacks_site_settings(&self) -> bool {
        self.is_before_0_13()
    }

    /// Whether a person has applied the layer with the commands of its first page.
    pub(crate) fn is_layer_without_script(&self) -> bool {
        self.is_layer && self.aic == "0.13"
    }

    fn is_before_0_13(&self) -> bool {
        matches!(&*self.aic, "" | "0.12")
    }

    /// Plans before 0.4.0 have no roles, but the names of the implicit pools tell them.
    pub(super) fn implies_role(&self, host: &Host, role: HostRole) -> bool {
        host.roles.is_empty()
            && match role {
                HostRole::ControlPlane | HostRole::Etcd => host.pool == "control-plane",
                HostRole::Storage => self.storage.iter().any(|storage| storage.name == host.pool),
            }
    }

    /// Plans before 0.6.0 have only the total of each pool.
    pub(super) fn average_gpus_in(&self, pool: &str) -> usize {
        let pool = self.pools.iter().find(|known| known.name == pool);
        pool.and_then(|pool| pool.gpus.checked_div(pool.hosts)).unwrap_or(0)
    }

    /// For a plan that does not say which pools attach to a network.
    pub(super) fn pools_with_rails(&self) -> BTreeSet<&str> {
        let has_rails = |host: &&Host| host.allocatable.keys().any(|name| name.contains("/rail"));
        self.hosts.iter().filter(has_rails).map(|host| host.pool.as_str()).collect()
    }
}

/// Adds the facts that a plan before 0.13.0 lacks, from the other files of its bundle.
pub(super) fn complete(plan: &mut Plan, bundle: &Side) {
    if !plan.is_before_0_13() {
        return;
    }

    for queue in &mut plan.queues {
        let guide = bundle.read(&format!("users/{}/README.md", queue.name)).unwrap_or_default();
        queue.needs_selector = guide.contains("Give the pods of your own jobs the `nodeSelector`");
    }

    // Before 0.9.0, the list of parts had neither the uplinks nor this column.
    let parts = bundle.list(List::Parts);
    plan.lacks_uplinks = !parts.has_column("specification");
    let addresses = bundle.list(List::Addresses);
    for fabric in &mut plan.fabrics {
        fabric.uplinks = uplinks(&parts, &fabric.name);
        if fabric.is_ethernet() && !fabric.tiers.is_empty() {
            fabric.forwarding = Some(forwarding(bundle, &addresses, &fabric.name));
        }
    }
}

fn uplinks(parts: &Listing, fabric: &str) -> BTreeMap<String, u64> {
    let ending = format!(" of fabric {fabric} to the site");
    let mut counts = BTreeMap::new();
    for [class, model, count] in parts.columns(["class", "model", "count"]) {
        if class == "uplink" && model.ends_with(&ending) {
            counts.insert(model.to_owned(), count.parse().unwrap_or(0));
        }
    }
    counts
}

fn forwarding(bundle: &Side, addresses: &Listing, fabric: &str) -> Forwarding {
    // Only routed switches have a loopback. Leaves come first, and they have the tunnels.
    let loopbacks = format!("{fabric}-loopbacks");
    let mut rows = addresses.columns(["network", "device"]);
    let Some([_, switch]) = rows.find(|[network, _]| *network == loopbacks) else {
        return Forwarding::Bridged;
    };

    let prefix = format!("network/switches/{switch}.");
    let paths = bundle.paths.iter().filter(|path| path.starts_with(&prefix));
    let settings = String::from_iter(paths.filter_map(|path| bundle.read(path)));
    if settings.is_empty() {
        Forwarding::RoutedOrOverlay
    } else if settings.to_lowercase().contains("vxlan") {
        Forwarding::Overlay
    } else {
        Forwarding::Routed
    }
}

/// Before 0.13.0, the kubelet of an EKS node group was asked to add its default thresholds for the
/// disks. Returns whether a new bootstrap text only lists those thresholds instead.
pub(crate) fn only_lists_disk_thresholds(old: &str, new: &str) -> bool {
    const MERGE: &str = "mergeDefaultEvictionSettings: true";
    const DEFAULTS: [&str; 4] = [
        "nodefs.available: 10%",
        "nodefs.inodesFree: 5%",
        "imagefs.available: 15%",
        "imagefs.inodesFree: 5%",
    ];

    let old_rest = old.lines().filter(|line| line.trim() != MERGE);
    let new_rest = new.lines().filter(|line| !DEFAULTS.contains(&line.trim()));
    old.contains(MERGE) && old_rest.eq(new_rest)
}

/// Before version 0.8, a bundle had no table of needs.
pub(super) fn needs(bundle: &Side) -> Vec<Need> {
    [needs_in_ready_script(bundle), needs_in_readme(bundle)].concat()
}

/// Before version 0.8, only `ready.sh` listed the objects that the user creates.
fn needs_in_ready_script(bundle: &Side) -> Vec<Need> {
    let script = bundle.read("install/ready.sh").unwrap_or_default();

    let mut all = Vec::new();
    for line in script.lines() {
        let words = line.strip_prefix("  needs ").and_then(shlex::split).unwrap_or_default();
        if let Ok([value, namespace, name, command]) = <[String; 4]>::try_from(words) {
            all.push(Need { value, namespace, name, command, due: Due::Later, ..Need::default() });
        }
    }
    all
}

/// Before version 0.8, only the README said what storages and device pools need.
fn needs_in_readme(bundle: &Side) -> Vec<Need> {
    let readme = bundle.read("README.md").unwrap_or_default();

    let mut all = Vec::new();
    for item in readme.lines().filter_map(|line| line.strip_prefix("- ")) {
        let advice = item.trim_end_matches('.').to_owned();
        if let Some(start) = advice.rfind("(storage.") {
            let source = advice[start..].trim_matches(['(', ')']).to_owned();
            all.push(Need { source, advice, ..Need::default() });
        } else if advice.contains(" must provide ") || advice.contains(" must have the MIG ") {
            let name = advice.split('`').nth(1).unwrap_or_default().to_owned();
            all.push(Need { kind: DEVICES.into(), name, advice, ..Need::default() });
        }
    }
    all
}

/// Before version 0.8, only the commands named the releases.
pub(super) fn releases(side: &Side) -> BTreeMap<String, Release> {
    let mut out = BTreeMap::new();
    for line in commands(side).lines() {
        // Helm only renders a chart of CRDs, and kubectl applies it.
        let rest = line.split_once("helm upgrade --install ").or(line.split_once("helm template "));
        let words = Vec::from_iter(
            rest.unwrap_or_default().1.split(' ').map(|word| word.trim_matches('\'')),
        );
        let option = |name| words.windows(2).find(|pair| pair[0] == name).map_or("", |p| p[1]);

        if let [name, chart, ..] = words[..]
            && (!out.contains_key(name) || !option("--namespace").is_empty())
        {
            let parts = [option("--repo"), chart, option("--version"), option("--namespace")];
            out.insert(name.to_owned(), Release::new(parts, String::new()));
        }
    }
    out
}

/// Before version 0.3, only the README had the commands.
fn commands(side: &Side) -> String {
    side.read(SCRIPT).or_else(|| side.read("install/README.md")).unwrap_or_default()
}

const SCRIPT: &str = "install/install.sh";

/// Before version 0.8, only the URLs and the objects of an installer named the tags.
pub(super) fn git_tags(side: &Side) -> BTreeMap<String, String> {
    let script = commands(side);
    let sources = flux_sources(side);
    let applications = side.objects(LISTS[2]);

    let mut tags = BTreeMap::new();
    for chart in crate::support::versions::CHARTS.iter().filter(|chart| chart.is_folder()) {
        let overlay =
            side.read(&format!("install/{}/{KUSTOMIZATION}", chart.name)).unwrap_or_default();
        let url = format!("{}//{}?ref=", chart.repository, chart.chart);
        let in_url = [&script, &overlay]
            .into_iter()
            .find_map(|text| text.split_once(&url)?.1.split(['"', '\'', ' ', '\n']).next());

        let listed = sources
            .iter()
            .chain(&applications)
            .find(|object| object.name() == chart.name)
            .map(Object::spec);
        let in_list = listed.and_then(|spec| {
            spec["ref"]["tag"].as_str().or(spec["source"]["targetRevision"].as_str())
        });
        tags.extend(in_list.or(in_url).map(|tag| (chart.name.into(), tag.into())));
    }
    tags
}

/// Before 0.6, only the scripts described the disks. `planned` has those of the other bundle.
pub(crate) fn disks_in_scripts<'a>(
    side: &Side,
    plan: &'a Plan,
    storage: &Storage,
    planned: &BTreeMap<&str, Disks>,
) -> BTreeMap<&'a str, Disks> {
    let mut by_host = BTreeMap::new();
    for path in side.paths.iter().filter(|path| path.ends_with(".sh")) {
        let ["hosts", pool, file] = Vec::from_iter(path.split('/'))[..] else { continue };
        let Some(disks) = side.read(path).and_then(|text| of_script(storage, file, &text)) else {
            continue;
        };

        let hosts = plan.hosts.iter().filter(|host| host.pool == pool);

        // Such a script had the disks of the first host, and failed on hosts with other disks.
        let first = hosts.clone().find_map(|host| planned.get(&*host.name));
        for host in hosts.filter(|host| planned.get(&*host.name) == first) {
            by_host.insert(host.name.as_str(), disks.clone());
        }
    }
    by_host
}

fn of_script(storage: &Storage, file: &str, text: &str) -> Option<Disks> {
    let role = match (storage.kind.as_str(), file.split(['-', '.']).next()?) {
        ("ceph", "osd") => DiskRole::Osds,
        ("local_nvme", "lvm") => DiskRole::VolumeGroup,
        ("local_nvme", "disks") => DiskRole::FileSystems,
        _ => return None,
    };
    let task =
        DiskTask::read(text).filter(|task| role == DiskRole::Osds || task.name == storage.name)?;
    Some(Disks {
        name: task.name.into(),
        role: if task.is_striped { DiskRole::StripedFileSystem } else { role },
        bus: None,
        bytes: (task.smallest.parse::<f64>().ok()? / 0.95).round() as u64,
        count: task.count.parse().ok()?,
    })
}

impl<'a> DiskTask<'a> {
    /// Up to 0.4.0, the settings were part of the commands.
    pub(super) fn read_older(script: &'a str) -> Option<Self> {
        let find =
            |pattern: &str| Some(Regex::new(pattern).ok()?.captures(script)?.get(1)?.as_str());
        Some(Self {
            name: find(r"(?:\nvgs |' /mnt/aic/|/60-aic-)([A-Za-z0-9_-]+)")?,
            bus: "nvme",
            count: find(r" -eq ([0-9]+) ")?,
            smallest: find(r"\$2 > ([^ ]+) ")?,
            is_striped: script.contains(" --stripes "),
        })
    }
}

/// Running k3s and RKE2 hosts keep the mount of their etcd disk. Only new hosts get the new one.
pub(crate) fn files_of_moved_mount(old: &Side, new: &Side) -> Vec<String> {
    let pair = |path: &String| {
        let moved = format!("{}-db.mount", path.strip_suffix("-db-etcd.mount")?);
        new.paths.contains(&moved).then(|| [path.clone(), moved])
    };
    old.paths.iter().filter_map(pair).flatten().collect()
}

/// Plans before 0.4.0 have no addresses of nodes, but the table of addresses has them.
pub(crate) fn node_addresses(
    sides: [&Side; 2],
    [old, new]: [&Plan; 2],
) -> BTreeMap<String, String> {
    let [before, after] = sides.map(|side| side.list(List::Addresses));
    let sample = new.hosts.iter().find_map(|host| host.address.as_deref());
    let Some(row) = rows(&after).find(|row| Some(row.address) == sample) else {
        return BTreeMap::new();
    };

    // A node without a planned address has that of its default route.
    let mut routed = Vec::new();
    for [network, gateway] in before.columns(["network", "gateway"]) {
        if !gateway.is_empty() && !routed.contains(&network) {
            routed.push(network);
        }
    }
    match &routed[..] {
        [only] if matches!(&*old.cluster.distribution, "k3s" | "rke2") => {
            addresses_on(&before, only)
        }
        _ => addresses_on(&before, row.network),
    }
}

/// The address of each device on one network of an address table.
fn addresses_on(table: &Listing, network: &str) -> BTreeMap<String, String> {
    let mut addresses = BTreeMap::new();
    for row in rows(table).filter(|row| row.network == network) {
        addresses.entry(row.device.to_owned()).or_insert_with(|| row.address.to_owned());
    }
    addresses
}

struct Row<'a> {
    device: &'a str,
    network: &'a str,
    address: &'a str,
}

fn rows(table: &Listing) -> impl Iterator<Item = Row<'_>> {
    let rows = table.columns(["device", "network", "address"]);
    rows.map(|[device, network, address]| Row { device, network, address })
}
