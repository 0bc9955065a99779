//! What holds for the pod templates of every kind. `controllers` adds how many pods a kind starts.

use super::tree::Tree;

/// The pod templates of an object, at any depth. A Pod is its own template.
pub(crate) fn all<T: Tree>(object: &T) -> Vec<&T> {
    let mut found = Vec::new();
    if !super::kinds::states_only_rules(object) {
        collect(object, &mut found);
    }
    found
}

fn collect<'a, T: Tree>(tree: &'a T, found: &mut Vec<&'a T>) {
    let containers = tree.field("spec").and_then(|spec| spec.field("containers"));
    if containers.is_some_and(|list| list.items().next().is_some()) {
        return found.push(tree);
    }

    tree.fields().filter(|(key, _)| *key != "metadata").for_each(|(_, it)| collect(it, found));
    tree.items().for_each(|item| collect(item, found));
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
