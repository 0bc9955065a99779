//! What holds for the pod templates of every kind. `controllers` adds how many pods a kind starts.

use super::tree::Tree;
use crate::support::base::escape::pointer_segment;

/// The pod templates of an object, at any depth. A Pod is its own template.
pub(crate) fn all<T: Tree>(object: &T) -> Vec<&T> {
    let mut found = Vec::new();
    if !super::kinds::states_only_rules(object) {
        collect(object, &mut found);
    }
    found
}

fn collect<'a, T: Tree>(tree: &'a T, found: &mut Vec<&'a T>) {
    if is_template(tree) {
        return found.push(tree);
    }

    tree.fields().filter(|(key, _)| *key != "metadata").for_each(|(_, it)| collect(it, found));
    tree.items().for_each(|item| collect(item, found));
}

fn is_template(tree: &impl Tree) -> bool {
    let containers = tree.field("spec").and_then(|spec| spec.field("containers"));
    containers.is_some_and(|list| list.items().next().is_some())
}

/// The JSON pointers of the pod templates, for a caller that edits them.
pub(crate) fn pointers(object: &impl Tree) -> Vec<String> {
    if is_template(object) {
        return vec![String::new()];
    }

    let mut found = Vec::new();
    for (key, value) in object.fields().filter(|(key, _)| *key != "metadata") {
        let below = pointers(value).into_iter();
        found.extend(below.map(|rest| format!("/{}{rest}", pointer_segment(key))));
    }
    for (index, item) in object.items().enumerate() {
        found.extend(pointers(item).into_iter().map(|rest| format!("/{index}{rest}")));
    }
    found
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
