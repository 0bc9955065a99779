//! Builds the [`Design`] from an evaluated program. Evaluation has already assigned each field its
//! value or schema default. This stage converts the fields to plain data and adds defaults that
//! depend on other declarations. For example, a network inherits its fabric's MTU.

mod addon;
mod checked_files;
pub(crate) mod checkpoint;
mod cluster;
mod derive;
mod engine;
mod fabric;
mod gateway;
mod hardware;
mod kept;
mod leaf_addresses;
mod model;
mod needs;
mod node_network;
mod pool;
mod racks;
mod reader;
pub(crate) mod routing;
mod server;
mod soundness;
mod storage;
mod trust;
mod workload;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::rc::Rc;
use std::sync::Arc;

use ipnet::IpNet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::language::design::define::Shaped;
use crate::language::design::*;
use crate::language::lang::{Entity, Lang, Node, Object, ObjectId, Product, Value};
use crate::support::base::compact::{Order as _, map_of};
use crate::support::base::names::in_numbers;
use crate::support::base::text::split_at_byte;
use crate::support::base::{Diagnostic, Dimension, Id, Quantity, Rational, Span, Table};
use derive::derive;
pub(crate) use kept::Kept;
use needs::find_unique;
use reader::Reader;

/// Like [`design`], but reuses what an editor has kept.
pub(crate) fn design_with(kept: Option<&Kept>, lang: &Lang<'_>, lock: Arc<Lock>) -> Design {
    kept.inspect(|kept| kept.begin_build());
    let mut design =
        Builder { lock: remap_lock_paths(lang, lock), kept, ..Builder::new(lang) }.design();
    design.port_roles = crate::language::design::devices::roles::PortRoles::plan(&design);
    design.layouts = crate::language::design::devices::layouts::Layouts::plan(&design);
    design
}

/// Updates lock file paths when a single rack or host becomes the first element of an array, or the
/// reverse. Both paths refer to the same hardware.
fn remap_lock_paths(lang: &Lang<'_>, lock: Arc<Lock>) -> Arc<Lock> {
    if !lock.exists {
        return lock;
    }

    let objects: Vec<_> =
        ["rack", "host", "switch"].into_iter().flat_map(|kind| lang.objects_of(kind)).collect();
    let paths = || objects.iter().filter_map(|object| Some(split_at_byte(&object.source, b'.')?.1));
    let mut declared = FxHashSet::with_capacity_and_hasher(objects.len(), Default::default());
    declared.extend(paths());

    let is_declared = |(path, device): (&String, &Arc<LockedDevice>)| match &device.rack {
        Some(rack) => rack == "-" || declared.contains(&**rack),
        // A PDU has no name, and is not declared.
        None if device.name.is_none() && path.contains(".pdu[") => {
            path.rsplit_once('.').is_some_and(|(rack, _)| declared.contains(rack))
        }
        None => declared.contains(&**path),
    };

    if lock.things.iter().all(is_declared) { lock } else { Arc::new(lock.respelled(paths())) }
}

/// Returns all switch models from the standard library and user files. The design does not include
/// this list, because reading it takes longer than compiling a small design.
pub fn switch_models(lang: &Lang<'_>) -> Vec<Arc<SwitchModel>> {
    let builder = Builder::new(lang);
    lang.products("switch").iter().map(|p| builder.switch(p)).collect()
}

/// Product data keyed by the product's memory address. Thousands of hosts can share a product,
/// which is read only once.
type Cache<T> = RefCell<FxHashMap<usize, Arc<T>>>;

#[derive(Default)]
struct Products {
    /// The systems used by the design's hosts and racks.
    design_systems: RefCell<Table<System, Arc<System>>>,
    /// Maps a system's memory address to its ID in `design_systems`.
    system_ids: RefCell<FxHashMap<usize, Id<System>>>,
    /// The placeholder for hosts whose system could not be read.
    unknown_system: Arc<System>,
    systems: Cache<System>,
    /// Systems whose firmware reduces the NUMA node count, keyed by the system's memory address and
    /// the number of nodes per socket.
    fewer_numa_nodes: RefCell<FxHashMap<(usize, i64), Arc<System>>>,
    switches: Cache<SwitchModel>,
    /// Templates for hosts that set no fields, keyed by the product's memory address.
    plain_hosts: RefCell<FxHashMap<usize, Host>>,
    cpus: Cache<Cpu>,
    gpus: Cache<Gpu>,
    nics: Cache<Nic>,
    disks: Cache<Disk>,
}

/// The part of [`Origin`] that array elements share, because they come from one declaration.
#[derive(Clone)]
struct SharedOrigin {
    fields: Arc<BTreeMap<String, Span>>,
    docs: Arc<[String]>,
}

/// Collects the spans of all fields and groups in a body, keyed by their [`Origin`] lookup paths.
fn collect_spans(node: &Node, prefix: &str, out: &mut Vec<(String, Span)>) {
    for (name, slot) in &node.fields {
        let mut value = String::with_capacity(prefix.len() + name.len() + 1);
        value.extend([prefix, name]);
        out.push((value.clone(), slot.span));
        out.push((value + "=", slot.value_span));
        out.extend(
            slot.elements()
                .into_iter()
                .enumerate()
                .map(|(i, element)| (format!("{prefix}{name}=[{i}]"), element)),
        );
    }
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for (name, group) in &node.groups {
        let n = counts.entry(name).or_default();
        let key = match &group.label {
            Some(label) => format!("{prefix}{name}.{label}"),
            None if *n == 0 => format!("{prefix}{name}"),
            None => format!("{prefix}{name}[{n}]"),
        };
        *n += 1;
        out.push((key.clone(), group.head));
        if let Some(span) = group.model_span {
            out.push((format!("{key}:"), span));
        }
        collect_spans(group, &format!("{key}."), out);
    }
}

struct Builder<'a, 'l> {
    lang: &'a Lang<'l>,
    /// Each declaration's index within its kind, which is also its ID in the design.
    ids: RefCell<FxHashMap<ObjectId, usize>>,
    /// The number of racks placed in each row so far.
    racks_in_row: RefCell<FxHashMap<i64, i64>>,
    /// The GPUs that the workloads read so far request in each pool.
    gpus_in_pool: RefCell<FxHashMap<PoolId, i64>>,
    products: Products,
    lock: Arc<Lock>,
    kept: Option<&'a Kept>,
    /// Origin data shared by array elements, keyed by the span of the declaration.
    shared: RefCell<FxHashMap<Span, SharedOrigin>>,
}

/// The kinds of declaration that a design contains.
const KINDS: &[&str] = &[
    "cluster",
    "rack",
    "host",
    "switch",
    "fabric",
    "network",
    "control_plane",
    "pool",
    "storage",
    "volume",
    "queue",
    "workload",
    "gateway",
    "addon",
    "patch",
];

/// Many defaults take the first declaration of these kinds, and generated lists follow their order.
/// Sorting them lets users move declarations without changing the cluster.
const SORTED_KINDS: &[&str] = &["pool", "storage", "gateway"];

fn sorted_by_name(objects: &[Rc<Object>]) -> Vec<Rc<Object>> {
    let mut keyed =
        Vec::from_iter(objects.iter().map(|object| (in_numbers(&object.source), object)));
    keyed.order_by(|a, b| a.0.cmp(&b.0).then(a.1.source.cmp(&b.1.source)));
    keyed.into_iter().map(|(_, object)| object.clone()).collect()
}

impl<'a, 'l> Builder<'a, 'l> {
    fn new(lang: &'a Lang<'l>) -> Self {
        Self {
            lang,
            ids: RefCell::default(),
            racks_in_row: RefCell::default(),
            gpus_in_pool: RefCell::default(),
            products: Products::default(),
            lock: Arc::default(),
            kept: None,
            shared: RefCell::default(),
        }
    }
}

impl<'l> Builder<'_, 'l> {
    /// Returns a declaration's ID in the design. For a part, returns the enclosing declaration's
    /// ID.
    fn index_of<T>(&self, entity: Option<Entity>) -> Option<Id<T>> {
        match entity? {
            Entity::Object(id) | Entity::Part(id, _) => {
                self.ids.borrow().get(&id).copied().map(Id::new)
            }
            _ => None,
        }
    }

    fn reader<'a>(&'a self, node: Rc<Node>, is_valid: &'a Cell<bool>) -> Reader<'a, 'l> {
        Reader {
            builder: self,
            lang: self.lang,
            node,
            is_valid,
            declared: None,
            product: None,
            derived: &[],
        }
    }

    /// Groups the declarations by kind. All IDs are assigned before any declaration is read, so
    /// that forward references work.
    fn objects(&self) -> FxHashMap<&'static str, Vec<Rc<Object>>> {
        let mut ids = self.ids.borrow_mut();
        let mut numbered = |kind: &'static str| {
            let mut objects = self.lang.objects_of(kind);
            objects.retain(|object| kind != "switch" || object.product.is_some());
            if SORTED_KINDS.contains(&kind) {
                objects = sorted_by_name(&objects);
            }
            ids.extend(objects.iter().enumerate().map(|(i, object)| (object.id, i)));
            (kind, objects)
        };
        KINDS.iter().map(|kind| numbered(kind)).collect()
    }

    /// Returns the source locations of a declaration and its fields.
    fn origin(&self, object: &Object, node: &Node) -> Origin {
        let read = || {
            let mut fields = Vec::with_capacity(2 * node.fields.len());
            collect_spans(node, "", &mut fields);
            let docs = object.docs.iter().cloned().collect();
            SharedOrigin { fields: Arc::new(map_of(fields)), docs }
        };
        let read_or_reuse = || {
            if let Some(kept) = self.kept
                && !node.broken
                && let Some(block) = object.literal_block()
            {
                return kept.origin(block, read);
            }
            read()
        };

        let mut shared = self.shared.borrow_mut();
        let SharedOrigin { fields, docs } =
            shared.entry(object.whole).or_insert_with(read_or_reuse);
        Origin {
            manifest_kind: None,
            source: object.source.clone(),
            head: object.head,
            whole: object.whole,
            fields: fields.clone(),
            docs: docs.clone(),
        }
    }

    fn design(&self) -> Design {
        let objects = self.objects();
        let mut design = self.hardware(&objects);
        design.control_plane =
            self.read_all(&objects["control_plane"], |r| self.control_plane(r)).pop();
        design.pools = self.read_all(&objects["pool"], |r| self.pool(&design, r)).into();
        pool::add_hosts_on_demand(&mut design);
        pool::enable_imex_in_racks(&mut design);
        cluster::choose_cni_for_firewalld(&mut design);

        design.storages = self.read_all(&objects["storage"], |r| self.storage(&design, r)).into();
        design.volumes = self.read_all(&objects["volume"], |r| Volume::read(r)).into();
        self.add_placeholder(&mut design.storages, !design.volumes.is_empty());

        design.set_queues(self.read_all(&objects["queue"], |r| self.queue(&design, r)).into());
        design.set_workloads(self.workloads(&design, &objects["workload"]).into());
        cluster::leave_namespaces_to_site(&mut design);
        self.add_checked_files(&mut design);
        design.gateways = self.read_all(&objects["gateway"], |r| self.gateway(&design, r)).into();
        design.addons = self.read_all(&objects["addon"], |r| self.addon(r)).into();

        design.patches =
            self.read_all(&objects["patch"], |r| crate::language::design::Patch::read(r));
        if design.changes_objects()
            || design.adds_capabilities()
            || design.workloads.iter().any(|workload| workload.word() == WorkloadWord::Manifest)
        {
            design.holder = Some(self.holder(&design, crate::language::design::GENERATED));
        }
        if design.changes_objects() || design.workloads.iter().any(model::may_serve) {
            design.models = self.language_models();
        }

        let names_volume =
            |w: &Workload| !w.sound && (!w.mounts.is_empty() || w.at.set("checkpoint").is_some());
        self.add_placeholder(&mut design.volumes, design.workloads.iter().any(names_volume));
        self.add_placeholder(&mut design.storages, !design.volumes.is_empty());
        design.systems = self.products.design_systems.take();
        (design.cables, design.transceivers) = (self.all_products(), self.all_products());

        design.shorten_nfs_caches();
        derive(&mut design, &self.default_pool());
        routing::apply_defaults(&mut design);
        self.lang.set_positions(self.ids.take());
        design
    }

    /// Workloads fill the pools in the order in which they are read, so that order must be stable.
    /// The result keeps the order of the source, in which `aic capacity` submits the workloads.
    fn workloads(&self, design: &Design, objects: &[Rc<Object>]) -> Vec<Workload> {
        let sorted = sorted_by_name(objects);
        let workloads = self.read_all(&sorted, |r| self.workload(design, r));

        let ids = self.ids.borrow();
        let mut rows = Vec::from_iter(objects.iter().map(|_| None));
        for (object, workload) in sorted.iter().zip(workloads) {
            rows[ids[&object.id]] = Some(workload);
        }
        rows.into_iter().flatten().collect()
    }

    /// Builds the infrastructure: the cluster, racks, hosts, switches, fabrics and networks.
    fn hardware(&self, objects: &FxHashMap<&str, Vec<Rc<Object>>>) -> Design {
        let has_control_plane = !objects["control_plane"].is_empty();
        let mut design = Design {
            cluster: self
                .read_all(&objects["cluster"], |r| self.cluster(r, has_control_plane))
                .pop()
                .unwrap_or_default(),
            racks: self.read_all(&objects["rack"], |r| self.rack(r)).into(),
            hosts: self.read_all(&objects["host"], |r| self.host(r)).into(),
            rack_switches: self.read_all(&objects["switch"], |r| self.rack_switch(r)).into(),
            lock: self.lock.clone(),
            ..Design::default()
        };
        racks::add_tray_ports(&mut design);
        design.fabrics = self.read_all(&objects["fabric"], |r| self.fabric(&design, r)).into();
        design.networks = self.read_all(&objects["network"], |r| self.network(&design, r)).into();
        self.add_placeholder(&mut design.fabrics, !design.networks.is_empty());
        node_network::take_stated(&mut design);
        design
    }

    /// An invalid required reference falls back to ID 0. If the table is empty, this adds an
    /// unsound row so that every ID in the design is in range.
    fn add_placeholder<T: Shaped>(&self, table: &mut Table<T>, is_named: bool) {
        if is_named && table.is_empty() {
            let node = Rc::new(Node::empty(&T::SHAPE, Span::default(), "".into()));
            table.push(T::read(&self.reader(node, &Cell::new(false))));
        }
    }

    /// Records the list entry or table cell of each invalid namespace, as `namespace NAME`.
    fn locate_invalid_namespace(&self, node: &Rc<Node>, at: &mut Origin) {
        use crate::language::lang::Value;

        let field = ["namespace", "namespaces"].into_iter().find(|field| at.set(field).is_some());
        let names = match field.and_then(|field| self.lang.field(node, field)) {
            Some(Value::List(names)) => names.to_vec(),
            other => Vec::from_iter(other),
        };

        for value in &names {
            if let Value::Text(name) = value
                && crate::support::base::names::dns_label_fault(name, 63).is_some()
                && let Some(entry) = self.lang.origin(value)
            {
                Arc::make_mut(&mut at.fields).insert(format!("namespace {name}"), entry);
            }
        }
    }

    /// Records where each field of a `pod` block is written, as its path and a JSON pointer.
    fn locate_pod_fields(&self, node: &Node, prefix: &str, at: &mut Origin) {
        if node.fields.contains_key(PodBlock::FIELD) {
            for path in self.lang.data_paths(node, PodBlock::FIELD) {
                let key = format!("{prefix}{}{}", PodBlock::FIELD, path.pointer);
                Arc::make_mut(&mut at.fields).insert(key, path.span);
            }
        }

        for role in node.groups_named("role") {
            let name = role.label.as_deref().unwrap_or_default();
            self.locate_pod_fields(role, &format!("role.{name}."), at);
        }
    }

    /// Reads the declarations of a kind.
    fn read_all<T>(&self, objects: &[Rc<Object>], read: impl Fn(&Reader<'_, 'l>) -> T) -> Vec<T> {
        let read_object = |object: &Rc<Object>| {
            let node = self.lang.node_of(object.id);
            let mut at = self.origin(object, &node);
            self.locate_invalid_namespace(&node, &mut at);
            if node.shape.name == "workload" {
                self.locate_pod_fields(&node, "", &mut at);
            }
            let is_valid =
                Cell::new(!node.broken && !object.broken && !self.lang.is_cut_short.get());
            read(&Reader { declared: Some((object, &at)), ..self.reader(node, &is_valid) })
        };
        objects.iter().map(read_object).collect()
    }
}

/// All declared and library models and GPUs.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn models_and_gpus(
    lang: &Lang<'_>,
) -> (Vec<crate::language::design::LanguageModel>, Vec<Gpu>) {
    let builder = Builder::new(lang);
    (builder.language_models(), builder.all_products())
}
