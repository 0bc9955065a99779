//! The one reader of a bundle's objects. It returns them as a cluster receives them: with the
//! scalars of Kubernetes, without Lists, and after the directory's kustomization.

use std::sync::Arc;

use serde_json::Value;

use super::tree::{At as _, Tree as _};
use super::{flatten_list, kinds, yaml};
use crate::k8s::manifests::identity::ObjectId;
use crate::support::base::FileId;
use crate::support::base::bundle_path::{BundlePath, KUSTOMIZATION};

/// Returns the text of a file of the bundle, or `None` if there is no such file.
pub(crate) type Files<'a> = &'a dyn Fn(&str) -> Result<Option<String>, String>;

/// A Kubernetes object, or another YAML document.
#[derive(Clone, Debug)]
pub(crate) struct Object {
    pub file: Arc<str>,
    /// The position of its document in the file.
    pub index: usize,
    pub value: Arc<Value>,
    /// The identity that the file itself gives it, if the kustomization changes that.
    pub written_id: Option<ObjectId>,
}

impl Object {
    pub fn id(&self) -> Option<ObjectId> {
        ObjectId::of(&self.value)
    }

    pub fn kind(&self) -> &str {
        self.value.string_of("kind")
    }

    pub fn name(&self) -> &str {
        self.value.at("metadata").string_of("name")
    }

    /// Empty for a cluster-wide object.
    pub fn namespace(&self) -> &str {
        self.value.at("metadata").string_of("namespace")
    }

    pub fn spec(&self) -> &Value {
        &self.value["spec"]
    }

    /// Such as `Deployment chat/chat`.
    pub fn title(&self) -> String {
        format!("{} {}/{}", self.kind(), self.namespace(), self.name())
    }
}

/// The objects of one file. A missing file has none, and neither has a patch.
pub(crate) fn read(files: Files<'_>, path: &str) -> Result<Vec<Object>, String> {
    Source::load(files, path)?.objects()
}

/// All that the objects of a file depend on. Equal sources need to be parsed only once.
pub(crate) struct Source<'a> {
    path: &'a str,
    text: String,
    /// What parsing the text gives, if that is known.
    documents: Option<Vec<Arc<Value>>>,
    namespace: Option<String>,
    patches: Vec<Patch>,
}

impl PartialEq for Source<'_> {
    fn eq(&self, other: &Self) -> bool {
        let Self { path, text, documents: _, namespace, patches } = self;
        (path, text) == (&other.path, &other.text)
            && (namespace, patches) == (&other.namespace, &other.patches)
    }
}

#[derive(PartialEq)]
struct Patch {
    path: String,
    target: Value,
    operations: Value,
}

impl<'a> Source<'a> {
    pub fn load(files: Files<'_>, path: &'a str) -> Result<Self, String> {
        let text = files(path)?.unwrap_or_default();
        let mut source = Self { path, text, documents: None, namespace: None, patches: Vec::new() };

        // Only the kustomization of a user's manifest does more than list files.
        let place = BundlePath(path);
        if place.workload().is_none() || !place.holds_objects() {
            return Ok(source);
        }

        let document = |path: &str| -> Result<Value, String> {
            let first = parse(path, &files(path)?.unwrap_or_default())?.into_iter().next();
            Ok(first.map(|resource| Arc::unwrap_or_clone(resource.value)).unwrap_or_default())
        };
        let kustomization = document(&place.sibling(KUSTOMIZATION))?;
        // Version 0.6 copied a manifest with another ending, but never installed it.
        if kustomization.is_null() && path.ends_with(".json") {
            source.text.clear();
        }

        source.namespace = kustomization["namespace"].as_str().map(str::to_owned);
        for entry in kustomization["patches"].items() {
            let path = place.sibling(entry.string_of("path"));
            source.patches.push(Patch {
                operations: document(&path)?,
                target: entry["target"].clone(),
                path,
            });
        }
        Ok(source)
    }

    pub fn with_documents(self, documents: Option<&[Arc<Value>]>) -> Self {
        Self { documents: documents.map(<[_]>::to_vec), ..self }
    }

    fn written_objects(&self) -> Result<Vec<Object>, String> {
        let Some(documents) = &self.documents else { return parse(self.path, &self.text) };

        let file: Arc<str> = self.path.into();
        let object = |(index, value)| Object { file: file.clone(), index, value, written_id: None };
        Ok(documents.iter().cloned().enumerate().map(object).collect())
    }

    pub fn objects(&self) -> Result<Vec<Object>, String> {
        // The file is itself a patch.
        if self.patches.iter().any(|patch| patch.path == self.path) {
            return Ok(Vec::new());
        }

        let mut objects = self.written_objects()?;
        objects.retain(|object| object.value.as_object().is_some_and(|all| !all.is_empty()));
        if self.patches.is_empty() && self.namespace.is_none() {
            return Ok(objects);
        }

        let written = Vec::from_iter(objects.iter().filter_map(Object::id));
        for object in &mut objects {
            for patch in &self.patches {
                patch.apply(object).map_err(|error| format!("{}: {error}", patch.path))?;
            }
            if let Some(namespace) = &self.namespace {
                move_subjects(Arc::make_mut(&mut object.value), &written, namespace);
                let id_before = object.id();
                move_to(Arc::make_mut(&mut object.value), namespace);
                object.written_id = id_before.filter(|id| Some(id) != object.id().as_ref());
            }
        }
        Ok(objects)
    }
}

impl Patch {
    fn apply(&self, object: &mut Object) -> Result<(), String> {
        if self.target["kind"] != object.kind() || self.target["name"] != object.name() {
            return Ok(());
        }
        if self.operations.is_null() {
            return Err("the patch is missing".into());
        }

        let patch: json_patch::Patch =
            serde_json::from_value(self.operations.clone()).map_err(|error| error.to_string())?;
        json_patch::patch(Arc::make_mut(&mut object.value), &patch)
            .map_err(|error| error.to_string())
    }
}

/// The documents of a text as they are written, with one for each item of a List.
pub(crate) fn parse(path: &str, text: &str) -> Result<Vec<Object>, String> {
    let (documents, fault) = yaml::parse(FileId(0), text);
    if let Some((_, message)) = fault {
        return Err(format!("{path}: {message}"));
    }

    let file: Arc<str> = path.into();
    let mut objects = Vec::new();
    for (index, document) in documents.into_iter().enumerate() {
        // Helm values can have a key `items` too.
        let may_be_list = document.has("kind") || BundlePath(path).holds_objects();
        for root in if may_be_list { flatten_list(&document) } else { vec![document] } {
            objects.push(Object {
                file: file.clone(),
                index,
                value: root.json().into(),
                written_id: None,
            });
        }
    }
    Ok(objects)
}

/// Splits a file that `aic` has generated, so that unchanged documents need no parsing.
pub(crate) fn generated_documents(text: &str) -> Vec<&str> {
    text.split("\n---\n").collect()
}

/// Kustomize also replaces a namespace that is written, and renames a Namespace.
fn move_to(object: &mut Value, namespace: &str) {
    if ObjectId::of(object).is_some_and(|id| id.is(kinds::NAMESPACE)) {
        object["metadata"]["name"] = namespace.into();
    } else if is_namespaced(object) {
        object["metadata"]["namespace"] = namespace.into();
    }
}

/// In a role binding, Kustomize follows the accounts that it moves, and any account `default`.
fn move_subjects(object: &mut Value, moved: &[ObjectId], namespace: &str) {
    if !matches!(object.string_of("kind"), "RoleBinding" | "ClusterRoleBinding") {
        return;
    }

    for subject in object.get_mut("subjects").and_then(Value::as_array_mut).into_iter().flatten() {
        let is_meant = |id: &ObjectId| {
            let home = id.namespace.as_deref().unwrap_or("default");
            subject["kind"] == id.kind
                && subject["name"] == id.name
                && subject["namespace"].as_str().is_none_or(|namespace| namespace == home)
        };
        if subject["name"] == "default" || moved.iter().any(is_meant) {
            subject["namespace"] = namespace.into();
        }
    }
}

/// Gives an object the namespace in which Helm applies it, unless it is cluster-wide or has one.
pub(crate) fn set_default_namespace(object: &mut Value, namespace: &str) {
    if is_namespaced(object) && !object["metadata"]["namespace"].is_string() {
        object["metadata"]["namespace"] = namespace.into();
    }
}

fn is_namespaced(object: &Value) -> bool {
    object["metadata"].is_object()
        && !kinds::is_cluster_wide(object.string_of("apiVersion"), object.string_of("kind"))
}
