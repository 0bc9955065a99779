//! What holds for the pod templates of every kind. `controllers` adds how many pods a kind starts.

use super::tree::Tree;

/// The pod templates of an object, at any depth. A Pod is its own template.
pub(crate) fn all<T: Tree>(object: &T) -> Vec<&T> {
    let containers = object.field("spec").and_then(|spec| spec.field("containers"));
    if containers.is_some_and(|list| list.items().next().is_some()) {
        return vec![object];
    }
    object.fields().map(|(_, value)| value).chain(object.items()).flat_map(all).collect()
}

/// The containers of a pod's `spec`, and then its init containers.
pub(crate) fn containers<T: Tree>(spec: &T) -> Vec<&T> {
    [spec.find("containers.*"), spec.find("initContainers.*")].concat()
}

/// Whether the pods that an object of this kind creates from `spec` run to completion.
pub(crate) fn is_job(kind: &str, spec: &impl Tree) -> bool {
    ["Job", "Workflow", "Spark", "TrainingRuntime"].iter().any(|word| kind.contains(word))
        || matches!(spec.string_of("restartPolicy"), "Never" | "OnFailure")
}
