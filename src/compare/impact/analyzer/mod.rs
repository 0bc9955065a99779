//! Assigns an impact to each difference between two bundles.
//!
//! A change is harmless only if a rule says so. Every other change has an unknown impact.

mod harmless;
mod ports;

use super::install_plan;
use crate::compare::differences::embedded_files;
use crate::compare::differences::files::differs_in_comments;
use crate::compare::differences::renames::files_of_renamed_pools;
use crate::compare::reading::earlier;
use crate::compare::reading::{ADDRESSES, values_file};
use crate::generate::lower::provision;
use crate::language::design::effects::Risk;
use crate::support::base::compact::set_of;
use std::collections::BTreeSet;

use serde_json::Value;

use super::disks;
use super::manifest_releases::Paths;
use super::scope;
use super::server_settings::ServerChanges;
use super::{Fact, UNKNOWN, When, gitops, gpu_driver, gpu_values, overrides, versions};
use super::{host_networks, node_labels, release_risks, runtime};
use crate::compare::differences::fields::{self, Field, Path, Step};
use crate::compare::differences::files::{self, Difference, File};
use crate::compare::differences::objects::{self, Document, kind_of};
use crate::compare::differences::subject::{Setting, Subject};
use crate::compare::differences::tables;
use crate::compare::differences::{machines, rail_policies};
use crate::compare::impact::{self};
use crate::compare::reading::charts;
use crate::compare::reading::provenance::{Override, Provenance};
use crate::compare::reading::releases::lists_addon;
use crate::compare::{Alias, Change, ChangeKind, Impact, Plan, Side, Touched};
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::kinds;
use crate::language::design::distributions::K3S_CLASS;
use crate::language::design::{Capability, Existing};
use crate::support::base::bundle_path::{Area, BundlePath, PLAN};

use crate::support::base::folder::Folder;
use crate::support::base::names::some_of;
use crate::support::base::rancher_config::SERVER_FILE;
use harmless::is_inert;
use ports::{changed_devices, hosts_on_changed_ports};

/// The field that records an object's move to another Kustomization or Application.
pub(crate) const OWNER_FIELD: &str = "kustomization";

/// Lists the changes between two bundles, with their impacts.
pub(crate) fn changes(
    old: &Side,
    new: &Side,
    [before, after]: [&Plan; 2],
    maps: &[Provenance; 2],
) -> Result<Vec<Change>, String> {
    let scope = scope::Scope::new(before, [old, new]);
    let controllers = [old, new].map(Side::controller);
    let has_units = [old, new].map(gitops::has_units);
    let mut analyzer = ImpactAnalyzer {
        before,
        after,
        scope: &scope,
        maps,
        old,
        new,
        controllers,
        has_units,
        host_networks: host_networks::changes([old, new], before),
        changes: Vec::new(),
    };

    let [old_install, new_install] = [old, new].map(|side| side.install_plan());
    let (old_install, new_install) = (old_install?, new_install?);
    let kept_files = old_install.files_left_by(&new_install);
    analyzer.runtime(runtime::raised(&old_install, &new_install));
    let installed = old.installed_release(&old_install).zip(new.installed_release(&new_install));
    let (old_os, new_os) = (old_install.os, new_install.os);

    let [from, to] = [&before.cluster, &after.cluster];
    if !from.name.is_empty() && !to.name.is_empty() {
        // The same minor version gets a newer patch release from a newer `aic`. The releases of
        // two distributions have no order.
        let stated = [&*from.kubernetes, &*to.kubernetes];
        let releases = match &installed {
            Some((old, new)) if from.distribution == to.distribution => [&**old, &**new],
            _ => stated,
        };
        if releases[0] != releases[1] {
            let fact = versions::kubernetes(releases[0], releases[1], !new_os.is_empty());
            let shown = if stated[0] == stated[1] { releases } else { stated };
            analyzer.setting(Setting::Version, "kubernetes", shown, fact);
        }
        analyzer.setting(
            Setting::Distribution,
            "distribution",
            [&from.distribution, &to.distribution],
            versions::DISTRIBUTION,
        );
    }
    if let [Some(from), Some(to)] = [old, new].map(crate::compare::reading::releases::mark) {
        analyzer.setting(Setting::Mark, "design", [&from, &to], impact::objects::NEW_MARK);
    }
    if !old_os.is_empty() && !new_os.is_empty() {
        analyzer.setting(Setting::Os, "os", [&old_os, &new_os], versions::OS);
    }
    if controllers[0] != "none" {
        analyzer.setting(Setting::Gitops, "gitops", controllers, gitops::HAND_OVER);
    }
    if controllers[0] == controllers[1] {
        analyzer.layout();
    }
    for (subject, hosts, fact) in super::holders::losses(old, [before, after]) {
        analyzer.setting(
            Setting::Holders(subject.to_string()),
            "hosts",
            [&hosts.join(", "), ""],
            fact,
        );
    }
    let with_new_disks = analyzer.disks();
    analyzer.allocators();
    analyzer.machines(&with_new_disks)?;
    analyzer.releases();
    analyzer.files(files::compare([old, new], [before, after])?);

    // A new cluster has nothing that could be disturbed. A bundle with an emptied index is not new.
    let is_damaged =
        analyzer.changes.iter().any(|change| change.setting() == Some(&Setting::OldBundle));
    let is_new = old.paths.is_empty() && !is_damaged;
    let mut unchanged = files_of_renamed_pools(old, new, [before, after]);
    unchanged.extend(earlier::files_of_moved_mount(old, new));
    unchanged.extend(kept_files);
    unchanged.extend(first_site_settings(old, new, [before, after]));
    for change in &mut analyzer.changes {
        if is_new || unchanged.contains(&change.file) {
            (change.impact, change.why, change.source, change.touches) =
                (Impact::None, None, None, Default::default());
            (change.is_unchecked, change.fact) = (false, None);
        }
    }
    analyzer.mig_reboots();
    analyzer.pool_moves();
    analyzer.install_plans()?;
    defer_to_rendered(&mut analyzer.changes, new);
    Ok(analyzer.changes)
}

/// The host files that an upgrade of `aic` adds to an existing cluster. They describe its hosts as
/// the design always has, so they ask for no reboot.
fn first_site_settings(old: &Side, new: &Side, [before, after]: [&Plan; 2]) -> Vec<String> {
    if !before.lacks_site_settings() || !after.has_existing(Existing::Kubernetes) {
        return Vec::new();
    }

    let is_of_hosts =
        |path: &&String| matches!(BundlePath(path).area(), Area::Hosts | Area::Cluster);
    new.paths.difference(&old.paths).filter(is_of_hosts).cloned().collect()
}

/// Determines the impact of each difference.
struct ImpactAnalyzer<'a> {
    before: &'a Plan,
    after: &'a Plan,
    scope: &'a scope::Scope<'a>,
    maps: &'a [Provenance; 2],
    /// The GitOps controllers of the old and the new bundle.
    controllers: [&'static str; 2],
    has_units: [bool; 2],
    host_networks: Vec<host_networks::HostChange>,
    old: &'a Side<'a>,
    new: &'a Side<'a>,
    changes: Vec<Change>,
}

/// A changed object or file and its origin.
#[derive(Default)]
struct Changed<'a> {
    file: &'a str,
    subject: Subject,
    /// The name for reports. `None` for a text file.
    name: Option<String>,
    former_id: Option<ObjectId>,
    alias: Alias,
    /// The source declaration and line.
    origin: Option<(&'a str, Option<&'a str>)>,
    /// The devices mentioned in the changed lines.
    devices: BTreeSet<&'a str>,
    has_user_values: bool,
    /// Whether a patch sets one of the changed fields.
    is_patched: bool,
    /// Whether the document is in a workload's directory, but names no declaration.
    is_copied: bool,
    notices: Vec<&'static str>,
    /// The rule of each changed field, with the field's index.
    field_facts: Vec<(&'static Fact, usize)>,
}

impl<'a> Changed<'a> {
    /// Describes a document, using the source line of the field at `pointer`.
    fn document(name: &str, document: &'a Document, map: &'a Provenance, pointer: &str) -> Self {
        let Object { file, index, value, .. } = &document.object;
        Self {
            file,
            is_copied: objects::is_copied(file, value),
            subject: document.subject.clone(),
            name: Some(name.into()),
            alias: Alias { name: document.written_name.clone(), ..Alias::default() },
            origin: map.lookup(file, *index, pointer),
            ..Self::default()
        }
    }

    fn setting(setting: Setting) -> Self {
        Self {
            file: PLAN,
            name: Some(setting.to_string()),
            subject: Subject::Setting(setting),
            ..Self::default()
        }
    }
}

impl ImpactAnalyzer<'_> {
    /// Analyzes text files immediately. Objects are collected first, because they can move between
    /// files.
    fn files(&mut self, files: Vec<File>) {
        self.damaged_files(&files);

        let (mut old_objects, mut new_objects) = (Vec::new(), Vec::new());
        for File { path, difference, .. } in files {
            match difference {
                Difference::None => {}
                Difference::Documents { old, new } => {
                    old_objects.extend(old);
                    new_objects.extend(new);
                }
                Difference::Text(kind) => self.text(path, kind),
            }
        }
        self.objects([old_objects, new_objects]);
    }

    /// A missing or altered file can hide any loss, because it is unknown what the file provided.
    fn damaged_files(&mut self, files: &[File]) {
        let missing = files.iter().filter(|file| file.is_missing);
        let missing = Vec::from_iter(missing.map(|file| file.path.to_owned()));

        for (field, mut paths) in [("missing", missing), ("altered", self.old.texts.altered())] {
            paths.retain(|path| !BundlePath(path).is_for_people());
            if !paths.is_empty() {
                self.setting(Setting::OldBundle, field, ["", &some_of(&paths)], impact::INCOMPLETE);
            }
        }
    }

    fn objects(&mut self, documents: [Vec<Document>; 2]) {
        let [old, new] = objects::by_name(documents);
        let mut renamed =
            objects::renames(&objects::unmatched(&old, &new), &objects::unmatched(&new, &old));
        renamed.retain(|name, _| self.is_only_one(&new[name].object.value));

        let former = set_of(renamed.values());
        for (name, document) in &old {
            if !new.contains_key(name) && !former.contains(name) {
                self.removed(name, document);
            }
        }

        for (name, document) in &new {
            let before = renamed.get(name);
            match old.get(before.unwrap_or(name)) {
                Some(old) => self.changed(name, before, [old, document]),
                None => self.added(name, document),
            }
        }
    }

    /// Whether no other object of this kind has the same declaration. A volume that many namespaces
    /// share has a PVC in each, and a new Node is another machine.
    fn is_only_one(&self, object: &Value) -> bool {
        let source = objects::source_of(object);
        let files = self.maps[1].files_of(source.unwrap_or_default());
        let mut alike = files.flat_map(|file| self.new.objects(file)).filter(|other| {
            other.kind() == kind_of(object) && objects::source_of(&other.value) == source
        });
        kind_of(object) != "Node" && alike.nth(1).is_none()
    }

    /// Compares what the playbook does to the hosts of each pool.
    fn install_plans(&mut self) -> Result<(), String> {
        for pool in install_plan::compare([self.old, self.new])? {
            let declaration = format!("pool.{}", pool.name);
            if let Some([old, new]) = &pool.systems {
                let setting = Setting::PoolOs(pool.name.clone());
                self.declared_setting(&declaration, setting, "os", [old, new], versions::OS);
            }
            if pool.fields.is_empty() {
                continue;
            }

            // A review lists what weakens security as wider access.
            let mut effects = install_plan::added_effects(&pool.fields);
            effects.retain(|effect| effect.risk != Some(Risk::WeakensSecurity));
            let subject = Changed {
                file: provision::PATH,
                origin: Some((&declaration, None)),
                notices: effects.iter().map(|effect| effect.text).collect(),
                ..Changed::setting(Setting::InstallPlan(pool.name))
            };
            self.add(subject, ChangeKind::Fields { renamed_from: None, fields: pool.fields }, None);
        }
        Ok(())
    }

    /// Names the reboot beside each change that gives nodes another MIG layout.
    fn mig_reboots(&mut self) {
        let is_of_label = |field: &Field| field.path.to_string().contains(machines::MIG_LABEL);
        let relabels = |change: &&mut Change| {
            let has_label = match &change.what {
                ChangeKind::Fields { fields, .. } => fields.iter().any(is_of_label),
                _ => false,
            };
            change.impact >= Impact::Drain
                && (has_label || change.follows(impact::hosts::MIG_SWITCHED))
        };

        let changes = Vec::from_iter(self.changes.iter_mut().filter(relabels));
        // The old manager removes the last layout.
        if changes.is_empty() || !self.old.reboots_for_mig() && !self.new.reboots_for_mig() {
            return;
        }
        for change in changes {
            change.notices.push(impact::notices::MIG_REBOOT);
        }
    }

    fn releases(&mut self) {
        for risk in release_risks::risks(self.old, self.new, self.after) {
            let is_pending = risk.changes_driver_pods() && self.new.installs_driver();
            let [old, new] = &risk.values;
            self.setting(Setting::Release(risk.release), risk.field, [old, new], risk.fact);
            if is_pending && let Some(change) = self.changes.last_mut() {
                change.notices.push(gpu_driver::PENDING_RESTART);
            }
        }
    }

    fn runtime(&mut self, fields: Vec<Field>) {
        if !fields.is_empty() {
            let kind = ChangeKind::Fields { renamed_from: None, fields };
            self.add(Changed::setting(Setting::Runtime), kind, Some(runtime::UPGRADE));
        }
    }

    fn pool_moves(&mut self) {
        use super::pool_moves::{Reboot, reboots};

        for Reboot { pools, host, path, fact } in
            reboots([self.old, self.new], [self.before, self.after])
        {
            let subject = Changed {
                file: &path,
                subject: Subject::Document { kind: String::new(), host: Some(host.to_string()) },
                name: Some(format!("{path} of {host}")),
                ..Changed::default()
            };

            let [old, new] = pools.map(|pool| Some(pool.into()));
            let fields = vec![Field { path: Path(vec![Step::Key("pool".into())]), old, new }];
            self.add(subject, ChangeKind::Fields { renamed_from: None, fields }, Some(fact));
        }
    }

    fn allocators(&mut self) {
        for (pool, hosts) in
            crate::compare::differences::allocators::switched(self.before, self.after)
        {
            let old = crate::compare::differences::allocators::of(self.before, hosts[0]);
            let new = if old == "dra" { "device_plugin" } else { "dra" };
            let setting = Setting::Allocation(pool.to_string());
            let fact = impact::objects::NEW_ALLOCATOR;
            self.declared_setting(&format!("pool.{pool}"), setting, "allocation", [old, new], fact);
        }
    }

    /// Returns the hosts whose disks a storage's procedure changes.
    fn disks(&mut self) -> BTreeSet<String> {
        let after = self.after;
        let mut hosts = BTreeSet::new();
        for change in disks::changes([self.old, self.new], [self.before, after]) {
            let setting =
                Setting::Disks(format!("{} on {}", change.storage, some_of(&change.hosts)));
            let [old, new] = [&change.old, &change.new].map(ToString::to_string);
            let storage = format!("storage.{}", change.storage);
            self.declared_setting(&storage, setting, "disks", [&old, &new], change.fact());
            hosts.extend(change.hosts);
        }

        let Some(ceph) = after.ceph() else { return hosts };
        for disks::CrushMove { host, locations: [old, new] } in
            disks::crush_moves(self.before, after)
        {
            let setting = Setting::Disks(host.name.clone());
            self.declared_setting(
                &format!("storage.{}", ceph.name),
                setting,
                "location",
                [&old, &new],
                impact::storage::CRUSH_MOVE,
            );
        }
        hosts
    }

    fn declared_setting(
        &mut self,
        declaration: &str,
        setting: Setting,
        field: &str,
        [old, new]: [&str; 2],
        fact: &'static Fact,
    ) {
        let origin = Some((declaration, None));
        let subject = Changed { origin, ..Changed::setting(setting) };

        let path = Path(vec![Step::Key(field.into())]);
        let fields = vec![Field { path, old: Some(old.into()), new: Some(new.into()) }];
        self.add(subject, ChangeKind::Fields { renamed_from: None, fields }, Some(fact));
    }

    /// Reports a changed value that belongs to no single field of a file.
    fn setting(
        &mut self,
        setting: Setting,
        field: &str,
        [old, new]: [&str; 2],
        fact: &'static Fact,
    ) {
        if old == new {
            return;
        }
        let field = Field {
            path: Path(vec![Step::Key(field.into())]),
            old: Some(old.into()),
            new: Some(new.into()),
        };
        let subject = Changed::setting(setting);
        self.add(
            subject,
            ChangeKind::Fields { renamed_from: None, fields: vec![field] },
            Some(fact),
        );
    }

    /// Reports a change in how the same controller divides the bundle, if it needs a manual step.
    fn layout(&mut self) {
        let prefixes = [self.old, self.new].map(gitops::has_prefix);
        if !gitops::renamed_units([self.old, self.new]).is_empty() {
            let names =
                prefixes.map(|has_prefix| if has_prefix { "with a prefix" } else { "plain" });
            return self.setting(Setting::Layout, "names", names, gitops::UNITS_RENAMED);
        }

        let fact = match (self.has_units, self.controllers[1]) {
            ([true, false], _) => gitops::UNITS_REMOVED,
            ([false, true], "argocd") => gitops::NEW_ROOT,
            _ => return,
        };
        let layouts = self.has_units.map(|has_units| if has_units { "units" } else { "sequence" });
        self.setting(Setting::Layout, "layout", layouts, fact);
    }

    /// Reports an object that one Kustomization or Application hands to another.
    fn new_owner(&mut self, documents: [&Document; 2]) {
        let Some(id) = documents[1].subject.id() else { return };
        let [old, new] = documents.map(|document| &document.object);
        let has_units = self.has_units == [true; 2];
        let has_owners = has_units || self.controllers[0] == "flux";
        if !has_owners
            || self.controllers[0] != self.controllers[1]
            || !BundlePath(&old.file).is_under(Area::Kubernetes)
        {
            return;
        }

        let [from, to] = [old, new].map(|object| gitops::owner(&object.file, has_units));
        let removal = fact_of(old, When::Removed);
        let fact = if removal.impact == Impact::DataLoss { removal } else { gitops::MOVED };
        self.setting(Setting::Owner(id.clone()), OWNER_FIELD, [&from, &to], fact);
        if from != to
            && let Some(change) = self.changes.last_mut()
        {
            change.alias.name =
                documents[1].written_name.as_ref().map(|name| format!("{name} (moved)"));
        }
    }

    /// The fields that differ. For Argo CD, a bundle writes some of the API server's defaults.
    fn changed_fields(&self, sides: [&Object; 2]) -> Vec<Field> {
        if let [Some(old), Some(new)] = sides.map(|object| embedded_files::decoded(&object.value)) {
            // The decoded form lacks the modes of the files, which may be all that differs.
            let decoded = fields::compare(&old, &new);
            if !decoded.is_empty() {
                return decoded;
            }
        }
        if !self.controllers.contains(&"argocd") {
            return fields::compare(&sides[0].value, &sides[1].value);
        }

        let [old, new] = sides.map(|object| {
            let mut value = Value::clone(&object.value);
            crate::k8s::openapi::add_list_defaults(&mut value);
            value
        });
        fields::compare(&old, &new)
    }

    fn machines(&mut self, with_new_disks: &BTreeSet<String>) -> Result<(), String> {
        if self.after.cluster.has(Capability::Cloud) {
            return Ok(());
        }

        let differences =
            machines::Differences::new([self.old, self.new], [self.before, self.after])?;
        for pair in machines::pairs(self.before, self.after) {
            let mut fields = differences.of(pair);
            fields.retain(|field| {
                !field.path.starts_with("disks") || !with_new_disks.contains(&pair.new.name)
            });
            let fact = match &fields[..] {
                [] => continue,
                [only] if only.path.starts_with(machines::DRIVER) => impact::hosts::NEW_DRIVER,
                _ => impact::hosts::NEW_HARDWARE,
            };

            let subject = Changed::setting(Setting::Machine(pair.old.name.clone()));
            self.add(subject, ChangeKind::Fields { renamed_from: None, fields }, Some(fact));
        }
        Ok(())
    }

    fn removed(&mut self, name: &str, document: &Document) {
        let object = &document.object;
        let fact = match gitops::release(&object.file, &object.value) {
            Some((release, _)) if gitops::installs(self.new, release) => None,
            None if self.is_setting_of_addon(&object.file) => Some(impact::releases::STAYS),
            _ if !self.is_in_use(&document.subject) && !is_of_addon(object) => None,
            _ => {
                node_labels::of_removed(&object.value, self.after).or(Some(self.of_removal(object)))
            }
        };
        self.add(Changed::document(name, document, &self.maps[0], ""), ChangeKind::Removed, fact);
    }

    /// The settings of the deployed storage decide whether a deletion destroys its data.
    fn of_removal(&self, object: &Object) -> &'static Fact {
        let spec = &object.value["spec"];
        let is_retained = || {
            let classes = self.old.storage_classes();
            classes.iter().any(|class| {
                spec["storageClassName"] == class.name() && class.value["reclaimPolicy"] == "Retain"
            })
        };

        match kind_of(&object.value) {
            "PersistentVolumeClaim" if is_retained() => impact::storage::RETAINED,
            "CephFilesystem" if spec["preserveFilesystemOnDelete"] == true => {
                impact::storage::PRESERVED
            }
            "CephObjectStore" if spec["preservePoolsOnDelete"] == true => {
                impact::storage::PRESERVED
            }
            _ => of_drop_in(object).unwrap_or_else(|| fact_of(object, When::Removed)),
        }
    }

    /// Returns false for a namespace without volumes, queues or manifests, which holds no data.
    fn is_in_use(&self, subject: &Subject) -> bool {
        let namespace = subject.id().and_then(|id| id.name_if(kinds::NAMESPACE));
        namespace.is_none_or(|namespace| self.before.may_have_data(namespace))
    }

    fn added(&mut self, name: &str, document: &Document) {
        let object = &document.object;
        let subject = Changed {
            has_user_values: Paths::of(&object.file, &object.value).is_some(),
            notices: Vec::from_iter(impact::notices::of_added(object, || {
                self.old.objects(&object.file)
            })),
            ..Changed::document(name, document, &self.maps[1], "")
        };
        let kind = ChangeKind::Added { value: Value::clone(&object.value) };

        // The user's new release has no pods yet. A built-in one can take over from the platform.
        let listed = gitops::release(&object.file, &object.value).map(|(release, _)| release);
        let own_folder = || object.file.strip_prefix("install/")?.strip_suffix("/release.yaml");
        let is_new_release = listed.or_else(own_folder).is_some_and(|release| {
            crate::plan::addons::operators::named(release).is_none()
                && !gitops::installs(self.old, release)
        });
        let replaces_cni = listed.is_some_and(|release| {
            ["cilium", "calico"].contains(&release) && !gitops::installs(self.old, release)
        }) && self.before.cluster.has(Capability::Cloud)
            && self.before.existing == self.after.existing;
        let selected = rail_policies::selected(&object.value, self.after, self.before);
        let is_harmless = is_new_release || selected.is_some_and(|hosts| hosts.is_empty());
        let fact = node_labels::of_added(&object.value, self.before)
            .or(replaces_cni.then_some(&impact::creation::CNI_PLUGIN))
            .or_else(|| of_drop_in(object))
            .or((!is_harmless).then(|| fact_of(object, When::Added)));
        self.add(subject, kind, fact);
    }

    /// The impact of a document for OpenShift's installer, if only its hosts' networks change.
    fn of_host_networks(&self, document: &Document, fields: &[Field]) -> Option<&'static Fact> {
        let host = document.subject.host();
        let is_network = |field: &Field| field.path.pointer().contains("/networkConfig");
        if host.is_none() && !fields.iter().all(is_network) {
            return None;
        }

        let of_host =
            self.host_networks.iter().filter(|change| host.is_none_or(|host| host == change.host));
        of_host.map(|change| Some(change.fact())).fold(None, worse)
    }

    /// Analyzes an object that is in both bundles. `before` is its old name if it was renamed.
    fn changed(&mut self, name: &str, before: Option<&String>, documents: [&Document; 2]) {
        let [old, new] = documents.map(|document| &document.object);

        // A renamed object is deleted in any case.
        if before.is_none() {
            self.new_owner(documents);
        }

        let fields = self.changed_fields([old, new]);
        if fields.is_empty() && before.is_none() {
            return;
        }
        let facts = self.facts_of_fields([old, new], &fields);
        let (mut fact, field) = worst_of(&facts).map(|(fact, at)| (fact, &fields[at])).unzip();
        if host_networks::is_file(&new.file) && fact.is_some_and(|fact| fact.is(UNKNOWN)) {
            fact = self.of_host_networks(documents[1], &fields).or(fact);
        }
        if self.controllers[1] != "none" && before.is_none() {
            fact = fact.map(|fact| gitops::of_edit([&old.value, &new.value], fact));
        }
        let pointer =
            field.or(fields.first()).map_or_else(String::new, |field| field.path.pointer());
        let devices = match &*new.file {
            machines::MIG_LAYOUTS => machines::repartitioned(self.before, self.after),
            gpu_values::FILE if !fields.iter().any(gpu_driver::is_of_driver) => {
                machines::repartitioned(self.before, self.after)
            }
            file => hosts_on_changed_ports(file, &fields).unwrap_or_default(),
        };
        if *new.file == *machines::MIG_LAYOUTS && machines::keeps_layouts([&old.value, &new.value])
        {
            fact = Some(impact::hosts::OTHER_LAYOUTS);
        }
        let devices = devices.iter().map(String::as_str).collect();
        let has_user_values = self.has_user_values([old, new], &fields);
        let mut subject = Changed {
            devices,
            has_user_values,
            is_patched: fields.iter().any(|field| self.is_overridden([old, new], field)),
            field_facts: facts.clone(),
            ..Changed::document(name, documents[1], &self.maps[1], &pointer)
        };
        if before.is_some() {
            subject.former_id = documents[0].subject.id().cloned();
            subject.alias.renamed_from.clone_from(&documents[0].written_name);
        } else {
            subject.notices = match self.server_changes(new) {
                Some(servers) => {
                    let merged = Object { file: SERVER_FILE.into(), ..Object::clone(new) };
                    impact::notices::of(&merged, &servers.caused_by(&fields), self.after)
                }
                None => impact::notices::of(new, &fields, self.after),
            };

            // The values of one chart can concern several programs.
            let is_mild = facts.iter().any(|(fact, _)| fact.why == impact::ADDON_UPGRADE);
            subject.notices.extend(is_mild.then_some(impact::ADDON_UPGRADE));
        }

        // A rename deletes the old object, so its immutable fields do not matter.
        let removed = before.map(|_| self.of_removal(old));
        let is_only_immutable = fact.is_some_and(|fact| fact.impact == Impact::Recreate);
        let fact = if before.is_some() && (holds_files(new) || is_only_immutable) {
            removed
        } else {
            fact
        };
        let grows = kind_of(&new.value) == "PersistentVolumeClaim"
            && fields.iter().any(|field| field.path.starts_with("spec.resources"));
        let fixed =
            (grows && self.has_fixed_size(&new.value)).then_some(impact::storage::NO_EXPANSION);
        let kind = ChangeKind::Fields { renamed_from: before.cloned(), fields };
        self.add(subject, kind, [removed, fact, fixed].into_iter().fold(None, worse));
    }

    /// Whether the user wrote the changed Helm values: in a manifest, for a packaged chart, for a
    /// chart of their own, or as an override of a built-in one.
    fn has_user_values(&self, sides: [&Object; 2], fields: &[Field]) -> bool {
        if let Some(paths) = Paths::of(&sides[1].file, &sides[1].value) {
            return fields.iter().any(|field| paths.is_value(field));
        }
        let Some((release, _)) = gitops::release(&sides[1].file, &sides[1].value) else {
            return kind_of(&sides[1].value) == "HelmChartConfig";
        };
        crate::plan::addons::operators::named(release).is_none()
            || fields.iter().any(|field| self.is_overridden(sides, field))
    }

    /// Whether a patch or a chart value of the design sets a field.
    fn is_overridden(&self, sides: [&Object; 2], field: &Field) -> bool {
        let pointer = field.path.pointer();
        let mut maps = self.maps.iter().zip(sides);
        maps.any(|(map, object)| map.override_of(&object.file, object.index, &pointer).is_some())
    }

    /// Whether a PVC is bound statically, or has a StorageClass that is known not to expand it.
    fn has_fixed_size(&self, claim: &Value) -> bool {
        let Some(name) = claim["spec"]["storageClassName"].as_str() else { return false };
        let classes = self.new.storage_classes();
        match classes.iter().find(|class| class.name() == name) {
            Some(class) => class.value["allowVolumeExpansion"] != true,
            None => name.is_empty() || name == K3S_CLASS,
        }
    }

    /// The fact and the index of each changed field. No harmless rule covers what a patch or a
    /// chart value sets.
    fn facts_of_fields(
        &self,
        sides: [&Object; 2],
        fields: &[Field],
    ) -> Vec<(&'static Fact, usize)> {
        let of_file = field_facts(&sides[1].value, &sides[1].file);
        let servers = self.server_changes(sides[1]);
        let rule_of = |field: &Field| match &servers {
            Some(servers) if *sides[1].file == *SERVER_FILE => servers.fact_of(field),
            Some(servers) => worse(of_file(field), servers.fact_of(field)),
            None => of_file(field),
        };
        let release = Paths::of(&sides[1].file, &sides[1].value);

        let mut facts = Vec::new();
        for (index, field) in fields.iter().enumerate() {
            if !self.is_relevant(sides, field) {
                continue;
            }

            let fact = match release.and_then(|paths| paths.judge(field)) {
                Some(fact) => fact,
                None if self.keeps_partitions(sides[1], field) => impact::hosts::OTHER_LAYOUTS,
                None if self.is_updated_in_place(sides, field) => impact::queues::UPDATED_IN_PLACE,
                None if impact::creation::is_of_disk_thresholds(field) => {
                    &impact::creation::DISK_THRESHOLDS
                }
                None => {
                    let refusal = impact::creation::refusal(&sides[1].value, field);
                    self.with_overrides(sides, field, refusal.or_else(|| rule_of(field)))
                }
            };
            facts.push((fact, index));
        }
        facts
    }

    fn is_updated_in_place(&self, sides: [&Object; 2], field: &Field) -> bool {
        impact::queues::is_mutable_in_pinned_kueue(sides.map(|side| &*side.value), field)
            && impact::queues::has_recent_kueue(self.new)
    }

    /// Whether a file only comes or goes with a setting of an add-on that both bundles install.
    fn is_setting_of_addon(&self, file: &str) -> bool {
        let path = BundlePath(file);
        if !path.is_under(Area::Install) || path.is_local_chart() {
            return false;
        }
        path.release()
            .is_some_and(|name| lists_addon(self.old, name) && lists_addon(self.new, name))
    }

    fn server_changes(&self, object: &Object) -> Option<ServerChanges> {
        ServerChanges::of(&object.file, [self.old, self.new], [self.before, self.after])
    }

    /// Whether a layer only gains or loses MIG layouts. The labels of the nodes then tell the rest.
    fn keeps_partitions(&self, values: &Object, field: &Field) -> bool {
        *values.file == *gpu_values::FILE
            && gpu_values::is_of_layouts(field)
            && machines::repartitioned(self.before, self.after).is_empty()
    }

    /// The fact for a changed field. A patch or a chart value replaces a mild `rule`.
    fn with_overrides(
        &self,
        sides: [&Object; 2],
        field: &Field,
        rule: Option<&'static Fact>,
    ) -> &'static Fact {
        let pointer = field.path.pointer();
        let mut maps = self.maps.iter().zip(sides);
        let source =
            maps.find_map(|(map, object)| map.override_of(&object.file, object.index, &pointer));

        let impact = rule.map_or(Impact::None, |rule| rule.impact);
        match source {
            Some(Override::Values) if impact <= Impact::RollingRestart => {
                if overrides::is_tuning(field) { overrides::TUNED } else { overrides::CHART_VALUE }
            }
            Some(Override::Patch) if impact == Impact::None => {
                if overrides::is_descriptive(field) {
                    overrides::DESCRIPTIVE
                } else {
                    overrides::PATCHED
                }
            }
            _ if rule.is_none() && overrides::is_descriptive(field) => overrides::DESCRIPTIVE,
            _ => rule.unwrap_or(UNKNOWN),
        }
    }

    fn has_only_bmcs(&self, path: &str, rows: &[Field]) -> bool {
        path == ADDRESSES
            && !rows.is_empty()
            && machines::addresses_set_by_hand(self.after, rows).len() == rows.len()
    }

    fn text(&mut self, path: &str, kind: ChangeKind) {
        let of_selector = node_labels::of_selector(path, [self.old, self.new]);
        let fact = match &kind {
            _ if of_selector.is_some() => of_selector,
            _ if BundlePath(path).is_derived() => None,
            ChangeKind::Added { .. } => Some(fact_of_file("", path, When::Added)),
            ChangeKind::Removed => Some(fact_of_file("", path, When::Removed)),
            ChangeKind::Lines { rows, .. } if self.has_only_bmcs(path, rows) => {
                Some(impact::hosts::NEW_BMC_ADDRESS)
            }
            ChangeKind::Lines { rows, .. } if !rows.is_empty() => {
                let rule_of = field_facts(&Value::Null, path);
                let rows = rows.iter().filter(|row| !is_inert(row));
                rows.fold(None, |worst, row| worse(worst, Some(rule_of(row).unwrap_or(UNKNOWN))))
            }
            ChangeKind::Lines { pieces, is_too_long: false, .. }
                if pieces
                    .iter()
                    .all(|piece| differs_in_comments(path, [&piece.old, &piece.new])) =>
            {
                None
            }
            ChangeKind::Lines { .. } | ChangeKind::Fields { .. } => {
                Some(impact::of_text(path).unwrap_or(UNKNOWN))
            }
            ChangeKind::Derived => None,
        };

        let devices = match &kind {
            _ if tables::Table::of(path).is_some() => Some(changed_devices(&kind, self.scope)),
            ChangeKind::Lines { rows, .. } => hosts_on_changed_ports(path, rows),
            _ => None,
        };
        let affects_no_device = devices.as_ref().is_some_and(|devices| devices.is_empty());
        let fact = if affects_no_device { None } else { fact };

        let devices = devices.iter().flatten().map(String::as_str).collect();
        self.add(Changed { file: path, devices, ..Changed::default() }, kind, fact);
    }

    fn add(&mut self, changed: Changed, kind: ChangeKind, fact: Option<&'static Fact>) {
        let is_unchecked = is_unchecked(&changed, &kind, fact);
        let Changed {
            file,
            subject,
            name,
            former_id,
            alias,
            origin,
            devices,
            has_user_values,
            is_patched,
            is_copied,
            notices,
            mut field_facts,
        } = changed;
        let (declaration, line) = origin.unzip();

        let impact = fact.map_or(Impact::None, |fact| fact.impact);
        let node_groups = match &kind {
            ChangeKind::Fields { fields, .. }
                if impact == Impact::Drain && subject.kind() == "ClusterConfig" =>
            {
                self.scope.node_groups(fields)
            }
            _ => None,
        };
        let touches = node_groups.unwrap_or_else(|| {
            self.scope.affected_by(impact, declaration.unwrap_or(""), file, &subject, &devices)
        });

        let impact = effective_impact(impact, file, &kind, &touches);
        let reason = fact.filter(|fact| fact.impact == impact);
        field_facts.retain(|(of_field, _)| reason.is_some_and(|fact| fact.why == of_field.why));

        self.changes.push(Change {
            file: file.to_owned(),
            object: name,
            declaration: declaration.map(str::to_owned),
            line: line.flatten().map(str::to_owned),
            impact,
            what: kind,
            why: reason.map(|fact| fact.why),
            source: reason.map(|fact| fact.source),
            touches,
            subject,
            former_id,
            alias,
            fact: reason,
            decisive: field_facts.into_iter().map(|(_, index)| index).collect(),
            notices,
            extent: String::new(),
            is_refused: fact.is_some_and(impact::creation::is_refusal),
            is_released: false,
            is_unchecked: is_unchecked && impact == Impact::Unknown,
            has_user_values,
            is_handwritten: is_patched || is_copied,
        });
    }
}

/// The most disruptive fact, and the first field that has it.
fn worst_of(facts: &[(&'static Fact, usize)]) -> Option<(&'static Fact, usize)> {
    let rank = |fact: &Fact| (fact.impact, impact::creation::is_refusal(fact));
    facts.iter().rev().copied().max_by_key(|(fact, _)| rank(fact))
}

/// Whether a ConfigMap has the `files` of a workload.
fn holds_files(object: &Object) -> bool {
    kind_of(&object.value) == "ConfigMap"
        && objects::source_of(&object.value).is_some_and(|s| s.ends_with(".files"))
}

/// A kubelet drop-in that comes or goes changes each of its settings.
fn of_drop_in(object: &Object) -> Option<&'static Fact> {
    if !object.file.ends_with(crate::support::base::bundle_path::KUBELET_DROP_IN) {
        return None;
    }

    let of_setting = |key: &String| {
        let field = Field { path: Path(vec![Step::Key(key.into())]), old: None, new: None };
        impact::of_field(kind_of(&object.value), &object.file, &field)
    };
    object.value.as_object()?.keys().filter_map(of_setting).max_by_key(|fact| fact.impact)
}

fn fact_of(object: &Object, when: When) -> &'static Fact {
    if crate::k8s::manifests::kinds::is_namesake(&*object.value) {
        return UNKNOWN;
    }
    if holds_files(object) {
        return impact::objects::FILES;
    }
    if when == When::Removed && gitops::cascades(&object.value) {
        return gitops::PRUNED;
    }
    match gitops::release(&object.file, &object.value) {
        Some((release, _)) => fact_of_file("", &values_file(release), when),
        None => fact_of_file(kind_of(&object.value), &object.file, when),
    }
}

/// Adding or removing a host's configuration file has the same impact as changing it.
fn fact_of_file(kind: &str, file: &str, when: When) -> &'static Fact {
    let is_on_host =
        BundlePath(file).is_under(Area::Hosts) || BundlePath(file).is_under(Area::ControlPlane);
    match impact::of_object(kind, file, when) {
        Some(fact) => fact,
        None if is_on_host => impact::of_object(kind, file, When::Changed).unwrap_or(UNKNOWN),
        None => UNKNOWN,
    }
}

/// Returns the more disruptive of two optional facts.
fn worse(first: Option<&'static Fact>, second: Option<&'static Fact>) -> Option<&'static Fact> {
    first.into_iter().chain(second).reduce(|a, b| if b.impact > a.impact { b } else { a })
}

/// A change to the files of hosts that do not exist yet has no impact.
fn effective_impact(impact: Impact, file: &str, kind: &ChangeKind, touches: &Touched) -> Impact {
    let is_new = matches!(kind, ChangeKind::Added { .. });
    let drains = matches!(impact, Impact::Drain | Impact::Reboot);
    let needs_hosts = is_new && (drains || BundlePath(file).is_under(Area::Hosts))
        || BundlePath(file).pool().is_some() && impact == Impact::RollingRestart
        || drains && BundlePath(file).is_under(Area::Network);
    if needs_hosts && touches.hosts == 0 { Impact::None } else { impact }
}

fn field_facts(object: &Value, file: &str) -> impl Fn(&Field) -> Option<&'static Fact> {
    let (facts, values) = match gitops::release(file, object) {
        Some((release, values)) => (impact::of_subject("", &values_file(release)), Some(values)),
        None => (impact::of_document(object, file), None),
    };
    move |field| match values.filter(|values| field.path.starts_with(values)) {
        Some(values) => {
            let mut field = field.clone();
            field.path.0.drain(..values.split_terminator('.').count());
            impact::first_of_field(&facts, &field)
        }
        None if values.is_some() && gitops::is_procedure(field) => Some(gitops::PROCEDURE),
        None => impact::first_of_field(&facts, field),
    }
}

/// Whether an `addon` declaration generated the object. The namespace of a user chart may hold
/// data.
fn is_of_addon(object: &Object) -> bool {
    objects::source_of(&object.value).is_some_and(|source| source.starts_with("addon."))
}

/// Without a rule, a change is only "not checked". It still fails if it can destroy what no fact
/// describes: cloud resources, the objects of a chart, or whatever an operator keeps for an object.
fn is_unchecked(changed: &Changed, kind: &ChangeKind, fact: Option<&Fact>) -> bool {
    let (path, group) = (BundlePath(changed.file), changed.subject.id().map_or("", |id| &id.group));

    let has_no_rule = fact.is_some_and(|fact| fact.is(UNKNOWN) || fact.is(overrides::PATCHED));
    let is_users = path.is_in(Folder::Workloads) || path.is_rendered();
    let is_custom = !crate::k8s::openapi::is_built_in(group) || group == "apiextensions.k8s.io";
    let is_removed =
        matches!(kind, ChangeKind::Removed | ChangeKind::Fields { renamed_from: Some(_), .. });
    let can_destroy = matches!(path.area(), Area::Cluster | Area::Install)
        || (is_users && is_custom && is_removed);

    has_no_rule && !can_destroy
}

/// The release whose values or chart a change concerns.
fn release_of(change: &Change) -> Option<&str> {
    let path = change.path();
    match path.area() {
        Area::Install if path.is_local_chart() || path.file_name() == "values.yaml" => {
            path.release()
        }
        Area::Install => Some(&change.id()?.name),
        _ if let Some(Setting::Release(name)) = change.setting() => Some(name),
        _ => None,
    }
}

/// The objects of a rendered release replace the guesses about its values, and get their line.
fn defer_to_rendered(changes: &mut [Change], new: &Side) {
    let guesses = [UNKNOWN, overrides::CHART_VALUE, overrides::TUNED];
    let mut lines = std::collections::BTreeMap::new();
    for change in changes.iter_mut() {
        let Some(file) =
            release_of(change).map(charts::file).filter(|file| new.paths.contains(file))
        else {
            continue;
        };
        lines.extend(change.line.clone().map(|line| (file, line)));
        if guesses.iter().any(|guess| change.follows(guess)) {
            (change.impact, change.why) =
                (Impact::None, Some("the rendered objects are compared instead"));
        }
    }

    for change in changes {
        if let Some(line) = lines.get(&change.file) {
            change.line = Some(line.clone());
        }
    }
}
