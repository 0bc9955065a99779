//! What a workload waits for: the jobs in its `after`, and the Secrets that others provide.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Artifacts, Content, patch, references};
use crate::generate::Compilation;
use crate::k8s::manifests::providers;
use crate::language::design::locked_jobs::JobName;
use crate::language::design::{WorkloadId, WorkloadWord};
use crate::support::base::names::shortened;

/// An object that must exist, or have completed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Awaited {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
}

impl Awaited {
    pub fn is_job(&self) -> bool {
        self.kind == "Job"
    }

    /// The name by which the scripts know the object.
    pub fn key(&self) -> String {
        let resource = if self.is_job() { "job.batch".into() } else { self.kind.to_lowercase() };
        format!("{resource}/{}/{}", self.namespace, self.name)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Wait {
    /// `None` if only an add-on, a gateway or another provider needs the object.
    pub unit: Option<WorkloadId>,
    pub object: Awaited,
    pub provider: WorkloadId,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Waits {
    /// The Job of each awaited workload. An edit gives it a new name, so that it runs again.
    pub runs: BTreeMap<WorkloadId, Awaited>,
    /// The awaited jobs, and those that keep their hash after the last `after` is gone.
    names: BTreeMap<WorkloadId, RunName>,
    pub rows: BTreeSet<Wait>,
}

#[derive(Clone, Debug)]
struct RunName {
    text: String,
    form: JobName,
}

/// The Secrets or ConfigMaps of the manifests, each with its workload.
type Owners = BTreeMap<Awaited, WorkloadId>;

impl Waits {
    /// `artifacts` must have the workloads, before their patches. `required` are the objects that
    /// the design names.
    pub fn of(
        c: &Compilation,
        artifacts: &Artifacts,
        required: impl FnOnce() -> Vec<Awaited>,
    ) -> Self {
        let provided = provided(c);
        let hashed = with_locked_hash(c);
        let has_after = c.design.workloads.iter().any(|it| !it.after.is_empty());
        if provided.is_empty() && hashed.is_empty() && !has_after {
            return Self::default();
        }

        let (mut waits, objects) = (Self::default(), objects(c, artifacts));
        for (id, workload) in c.design.workloads.with_ids() {
            for &job in &workload.after {
                let object = waits.run(c, &objects, job);
                waits.rows.insert(Wait { unit: Some(id), object, provider: job });
            }
        }

        for id in hashed {
            if !waits.runs.contains_key(&id) {
                // Nothing waits for this job, so only its name counts.
                let mut alone = waits.clone();
                alone.run(c, &objects, id);
                waits.names.extend(alone.names.remove_entry(&id));
            }
        }

        // A workload with a provider is applied whole, so that no two wait for each other.
        let providers = BTreeSet::from_iter(provided.values());
        let mut others = BTreeSet::from_iter(required());
        for (id, of_unit) in &objects {
            for object in of_unit.iter().flat_map(named_data) {
                let Some(&provider) = provided.get(&object) else { continue };
                if providers.contains(id) {
                    others.insert(object);
                } else {
                    waits.rows.insert(Wait { unit: Some(*id), object, provider });
                }
            }
        }

        for (object, provider) in provided {
            if others.contains(&object) && waits.rows.iter().all(|row| row.object != object) {
                waits.rows.insert(Wait { unit: None, object, provider });
            }
        }
        waits
    }

    /// Names the run of a job after everything that it reads. The design has no cycle.
    fn run(
        &mut self,
        c: &Compilation,
        objects: &BTreeMap<WorkloadId, Vec<Value>>,
        id: WorkloadId,
    ) -> Awaited {
        if let Some(known) = self.runs.get(&id) {
            return known.clone();
        }

        let workload = &c.design.workloads[id];
        let mut inputs = String::new();
        for (registry, mirror) in c.design.cluster.mirrors() {
            inputs += &format!("{registry}={mirror}\n");
        }
        for &earlier in &workload.after {
            inputs += &self.run(c, objects, earlier).name;
        }

        let job =
            objects.get(&id).and_then(|of_unit| of_unit.iter().find(|it| it["kind"] == "Job"));
        let job = job.unwrap_or(&Value::Null);
        // An awaited Job has no time to live, so a patch of it changes nothing.
        let mut spec = job["spec"].clone();
        if let Some(fields) = spec.as_object_mut() {
            fields.shift_remove(TIME_TO_LIVE);
        }
        inputs += &sorted(&spec);

        let read = references::of(job);
        for (&provider, map) in
            objects.iter().flat_map(|(id, all)| all.iter().map(move |it| (id, it)))
        {
            let reference = references::Reference::to(map).filter(|it| read.contains(it));
            let Some(reference) = reference.filter(|it| it.kind == "ConfigMap") else { continue };
            inputs += &(sorted(&map["data"]) + &sorted(&map["binaryData"]));

            // A manifest that follows the job is applied after it.
            if provider != id && !c.design.earlier_jobs(provider).contains(&id) {
                let object = data(reference.kind, &workload.namespace, reference.name);
                self.rows.extend(object.map(|object| Wait { unit: Some(id), object, provider }));
            }
        }

        let hash = xxhash_rust::xxh3::xxh3_64(inputs.as_bytes()) as u32;
        let form = JobName::next(c.design.lock.jobs.0.get(&workload.name).copied(), hash);
        let name = match form {
            JobName::Hashed => format!("{}-{hash:08x}", shortened(&workload.name, 48)),
            JobName::Plain | JobName::PlainUntilEdited(_) => workload.name.clone(),
        };
        self.names.insert(id, RunName { text: name.clone(), form });

        let run = Awaited { kind: "Job", namespace: workload.namespace.clone(), name };
        self.runs.insert(id, run.clone());
        run
    }

    pub fn forms(&self) -> BTreeMap<WorkloadId, JobName> {
        self.names.iter().map(|(id, name)| (*id, name.form)).collect()
    }

    /// The workloads that must be delivered before a workload.
    pub fn providers_of(&self, id: WorkloadId) -> impl Iterator<Item = WorkloadId> {
        self.rows.iter().filter(move |row| row.unit == Some(id)).map(|row| row.provider)
    }
}

const TIME_TO_LIVE: &str = "ttlSecondsAfterFinished";

/// The jobs that are deployed with a hash in their names.
fn with_locked_hash(c: &Compilation) -> Vec<WorkloadId> {
    let mut ids = Vec::new();
    for (id, job) in c.design.workloads.with_ids() {
        // Several Jobs cannot share the name of one run.
        let is_one_job = job.word() == WorkloadWord::Batch && job.replicas == 1;
        if is_one_job && c.design.lock.jobs.0.get(&job.name) == Some(&JobName::Hashed) {
            ids.push(id);
        }
    }
    ids
}

fn sorted(value: &Value) -> String {
    let mut copy = value.clone();
    copy.sort_all_objects();
    copy.to_string()
}

fn data(kind: &str, namespace: &str, name: &str) -> Option<Awaited> {
    let kind = ["Secret", "ConfigMap"].into_iter().find(|known| *known == kind)?;
    Some(Awaited { kind, namespace: namespace.into(), name: name.into() })
}

fn named_data(object: &Value) -> Vec<Awaited> {
    let (required, others) = (references::required_by(object), references::side_secrets(object));
    required.union(&others).filter_map(|it| data(it.kind, it.namespace?, it.name)).collect()
}

fn provided(c: &Compilation) -> Owners {
    let mut all = Owners::new();
    for manifest in c.manifests.iter() {
        for object in &manifest.objects {
            for (kind, name) in providers::created_by(&*object.root) {
                all.extend(data(kind, &object.home, name).map(|it| (it, manifest.workload)));
            }
        }
    }
    all
}

/// The objects of each workload, after the patches.
fn objects(c: &Compilation, artifacts: &Artifacts) -> BTreeMap<WorkloadId, Vec<Value>> {
    let ids = BTreeMap::from_iter(c.design.workloads.with_ids().map(|(id, it)| (&*it.name, id)));
    let mut all = BTreeMap::<_, Vec<Value>>::new();

    for (path, document) in artifacts.documents_under("kubernetes/workloads/") {
        let Some(id) = path.split('/').nth(2).and_then(|name| ids.get(name)) else { continue };
        all.entry(*id).or_default().push(patch::preview(c, path, document).into_owned());
    }

    for manifest in c.manifests.iter() {
        for object in &manifest.objects {
            let mut value = object.root.json();
            if let Some(Value::Object(metadata)) = value.get_mut("metadata") {
                metadata.insert("namespace".into(), object.home.clone().into());
            }
            all.entry(manifest.workload).or_default().push(value);
        }
    }
    all
}

/// Gives each of these Jobs the name of its run. This follows the patches, which use the old name.
pub(crate) fn name_runs(c: &Compilation, artifacts: &mut Artifacts) {
    for (id, name) in &artifacts.waits.names {
        let is_awaited = artifacts.waits.runs.contains_key(id);
        let reason = match (name.form, is_awaited) {
            (JobName::Hashed, true) => {
                "Other workloads wait for this run. An edit changes its hash."
            }
            (JobName::Hashed, false) => {
                "The lock file keeps the hash, so that the job stays finished."
            }
            _ => "Other workloads wait for this run. An edit adds a hash to its name.",
        };

        let workload = &c.design.workloads[*id].name;
        let directory = format!("kubernetes/workloads/{workload}/");

        let files = artifacts.files.range_mut(directory.clone()..);
        for (_, content) in files.take_while(|(path, _)| path.starts_with(&directory)) {
            let Content::Documents(documents) = content else { continue };
            for job in documents.iter_mut().filter(|it| it.value["kind"] == "Job") {
                job.value["metadata"]["name"] = name.text.clone().into();
                job.value["metadata"]["labels"]["aic.local/run-of"] = workload.clone().into();
                if is_awaited && let Some(spec) = job.value["spec"].as_object_mut() {
                    spec.shift_remove(TIME_TO_LIVE);
                }
                job.reasons.push(("/metadata/name".into(), reason.into()));
            }
        }
    }
}
