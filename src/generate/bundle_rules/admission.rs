//! Predicts whether a user of a queue can submit a checked file (AIC1629).
//!
//! The answer comes from the bundle's own Roles and admission policies.

use serde_json::{Map, Value, json};

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::kubernetes::admission::secrets::CANNOT_READ_SECRETS;
use crate::generate::lower::kubernetes::admission::{IS_USER, NEXT_REASON};
use crate::k8s::manifests::tree::Tree as _;
use crate::k8s::manifests::{Object, selectors};
use crate::k8s::openapi::policies::Evaluation;
use crate::language::design::Queue;
use crate::plan::pods::queues::QUEUE_LABEL;
use crate::support::base::compact::set_of;
use crate::support::base::{Diagnostic, Severity};

const CODE: &str = "AIC1629";

pub(crate) fn examine(c: &Compilation, bundle: &Artifacts) -> Vec<Diagnostic> {
    let checked = c.manifests.iter().filter(|manifest| manifest.survey.is_some());
    let objects = Vec::from_iter(checked.flat_map(|manifest| &manifest.objects));
    if objects.is_empty() || c.design.queues.is_empty() {
        return Vec::new();
    }

    let generated =
        bundle.documents_under("kubernetes/").into_iter().map(|(_, document)| &document.value);
    let cluster = Cluster { objects: generated.collect() };

    // A file without a job belongs to an administrator, and so does a copy of a declared object.
    let submitted =
        objects.iter().filter(|object| !object.pods.is_empty() && !cluster.delivers(c, object));
    let files = set_of(submitted.map(|object| object.root.span.file));

    let mut found = Vec::new();
    for object in objects.into_iter().filter(|object| files.contains(&object.root.span.file)) {
        let mut queues = c.design.queues_in(&object.home);
        let is_named =
            |queue: &&Queue| object.queue().is_some_and(|name| name.as_str() == queue.name);
        let Some(queue) = queues.clone().find(is_named).or_else(|| queues.next()) else { continue };

        let Some(diagnostic) = cluster.verdict(queue, object) else { continue };
        // Without users, an administrator probably applies the file.
        found.push(match c.design.restricts_users() {
            true => diagnostic,
            false => diagnostic.with_severity(Severity::Advice),
        });
    }
    found
}

/// The objects of the bundle.
struct Cluster<'a> {
    objects: Vec<&'a Value>,
}

impl Cluster<'_> {
    fn find(&self, kind: &str, namespace: Option<&str>, name: &str) -> Option<&Value> {
        self.objects.iter().copied().find(|object| {
            let metadata = &object["metadata"];
            object["kind"] == kind
                && metadata["name"] == name
                && metadata["namespace"].as_str() == namespace
        })
    }

    fn delivers(&self, c: &Compilation, object: &Object) -> bool {
        let declared = c.manifests.iter().filter(|manifest| manifest.survey.is_none());
        let is_same = |other: &Object| {
            (&other.kind, &other.home, &other.name) == (&object.kind, &object.home, &object.name)
        };

        self.find(&object.kind, Some(&object.home), &object.name).is_some()
            || declared.flat_map(|manifest| &manifest.objects).any(is_same)
    }

    fn verdict(&self, queue: &Queue, object: &Object) -> Option<Diagnostic> {
        let at = object.root.get("kind").map_or(object.root.span, |kind| kind.span);
        let refused =
            |message: String| Diagnostic::warning(CODE, message).at(at, "submitted by a user");

        if !self.may_create(queue, object) {
            let message = format!("the users of queue `{}` cannot create {object}", queue.name);
            return Some(
                refused(message)
                    .why(format!(
                        "Role `{}-user` does not allow the kind {}",
                        queue.name, object.kind
                    ))
                    .help(match &*object.kind {
                        "PersistentVolumeClaim" => {
                            "declare a `volume` with the queue's namespace in `namespaces`"
                        }
                        _ => "submit a Job instead, or declare the file as a `manifest` workload",
                    }),
            );
        }

        let refusals = match self.refusals(object) {
            Ok(refusals) => refusals,
            Err(error) => {
                let message = format!("the admission of {object} is not checked");
                return Some(
                    refused(message)
                        .with_severity(Severity::Advice)
                        .why(error)
                        .help("run `kubectl create --dry-run=server` as a user of the queue"),
                );
            }
        };

        let mut reasons = refusals.iter().flat_map(|message| message.split(NEXT_REASON));
        let message = format!("the cluster refuses {object} from a user of queue `{}`", queue.name);
        let first = refused(message).help(reasons.next()?);
        Some(reasons.fold(first, |diagnostic, reason| diagnostic.note(format!("also {reason}"))))
    }

    fn may_create(&self, queue: &Queue, object: &Object) -> bool {
        let role = self.find("Role", Some(&object.home), &format!("{}-user", queue.name));
        role.into_iter()
            .flat_map(|role| role.find("rules.*"))
            .any(|rule| lists(rule, "verbs", "create") && covers(rule, object))
    }

    /// The messages of the policies that refuse the object, after all defaults are supplied.
    fn refusals(&self, object: &Object) -> Result<Vec<String>, String> {
        let Some(namespace) = self.find("Namespace", None, &object.home) else {
            return Ok(Vec::new());
        };
        let evaluate = |spec, value: &Value| {
            Evaluation::start(
                spec,
                inputs(object, value, namespace),
                &[IS_USER, CANNOT_READ_SECRETS],
            )
        };

        let mut value = self.with_server_defaults(object);
        for spec in self.policies("MutatingAdmissionPolicy", namespace, object) {
            if let Some(evaluation) = evaluate(spec, &value)? {
                value = evaluation.mutated()?;
            }
        }

        let mut messages = Vec::new();
        for spec in self.policies("ValidatingAdmissionPolicy", namespace, object) {
            if let Some(evaluation) = evaluate(spec, &value)? {
                messages.extend(evaluation.refusal()?);
            }
        }
        Ok(messages)
    }

    /// The specs of the policies that judge the creation of an object.
    fn policies(&self, kind: &str, namespace: &Value, object: &Object) -> Vec<&Value> {
        let label = |key: &str| match key {
            "kubernetes.io/metadata.name" => Some(object.home.as_str()),
            _ => namespace["metadata"]["labels"][key].as_str(),
        };

        let mut specs = Vec::from_iter(
            self.objects
                .iter()
                .filter(|object| object["kind"] == kind)
                .map(|object| &object["spec"]),
        );
        specs.retain(|spec| {
            let constraints = &spec["matchConstraints"];
            let is_covered =
                |rule: &Value| lists(rule, "operations", "CREATE") && covers(rule, object);

            constraints
                .get("namespaceSelector")
                .is_none_or(|selector| selectors::selects(selector, label))
                && constraints.find("resourceRules.*").into_iter().any(is_covered)
        });
        specs
    }

    /// Adds what the API server and Kueue's webhook set before a policy reads it.
    fn with_server_defaults(&self, object: &Object) -> Value {
        let mut value = object.root.json();
        value["metadata"]["name"] = object.name.as_str().into();

        let has_default_queue = self.find("LocalQueue", Some(&object.home), "default").is_some();
        if has_default_queue && object.queue().is_none() && !object.pods.is_empty() {
            if !value["metadata"]["labels"].is_object() {
                value["metadata"]["labels"] = json!({});
            }
            value["metadata"]["labels"][QUEUE_LABEL] = "default".into();
        }

        for pods in object.pods.iter().filter(|pods| pods.are_built_in()) {
            let pointer = format!("{}/spec", pods.pointer.as_deref().unwrap_or_default());
            if let Some(Value::Object(spec)) = value.pointer_mut(&pointer) {
                spec.entry("schedulerName").or_insert("default-scheduler".into());
            }
        }
        without_nulls(&mut value);
        value
    }
}

/// The API server drops a field whose value is null.
fn without_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(without_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(without_nulls),
        _ => {}
    }
}

fn lists(rule: &Value, field: &str, wanted: &str) -> bool {
    rule[field]
        .as_array()
        .is_some_and(|all| all.iter().any(|listed| listed == wanted || listed == "*"))
}

fn covers(rule: &Value, object: &Object) -> bool {
    lists(rule, "apiGroups", object.group()) && lists(rule, "resources", &resource(object))
}

/// The plural of every kind that a generated Role or policy names.
fn resource(object: &Object) -> String {
    format!("{}s", object.kind.to_lowercase())
}

fn inputs(object: &Object, value: &Value, namespace: &Value) -> Map<String, Value> {
    let request = json!({
        "operation": "CREATE",
        "namespace": object.home,
        "name": object.name,
        "kind": { "group": object.group(), "kind": object.kind },
        "resource": { "group": object.group(), "resource": resource(object) },
        "userInfo": { "username": "user", "groups": [] }
    });

    Map::from_iter([
        ("object".into(), value.clone()),
        ("oldObject".into(), Value::Null),
        ("request".into(), request),
        ("namespaceObject".into(), namespace.clone()),
    ])
}
