//! Finds the objects that an object names. Pod templates have the same fields in every kind, at any
//! depth, so the name of a field identifies a reference.

use super::tree::Tree;

pub(crate) struct Target<'a, T> {
    pub kind: &'static str,
    /// `None` for a cluster-wide object.
    pub namespace: Option<&'a str>,
    pub name: &'a T,
    /// Whether the object also works without the target.
    pub is_optional: bool,
}

/// The references below `tree`, which is a part of an object in `namespace`.
pub(crate) fn find<'a, T: Tree>(tree: &'a T, namespace: Option<&'a str>) -> Vec<Target<'a, T>> {
    let mut found = Vec::new();
    collect(tree, namespace, &mut found);
    found.retain(|target| !target.name.string().is_empty());
    found
}

/// The name of a Secret below `tree`, even of one that a pod only uses to pull its images.
pub(crate) fn any_secret<T: Tree>(tree: &T) -> Option<&T> {
    let required = find(tree, None).into_iter().find(|target| target.kind == "Secret");
    required.map(|target| target.name).or_else(|| listed_secrets(tree).into_iter().next())
}

/// The names of all Secrets and ConfigMaps that the pods below `tree` read.
pub(crate) fn data_names<T: Tree>(tree: &T) -> Vec<&str> {
    let mut targets = find(tree, None);
    targets.retain(|target| matches!(target.kind, "Secret" | "ConfigMap"));

    let names = targets.into_iter().map(|target| target.name).chain(listed_secrets(tree));
    names.map(Tree::string).collect()
}

fn listed_secrets<T: Tree>(tree: &T) -> Vec<&T> {
    let mut names = Vec::new();
    for path in ["imagePullSecrets.*.name", "projected.sources.*.secret.name"] {
        names.extend(tree.find(path).into_iter().rev());
    }
    for child in tree.fields().map(|(_, value)| value).chain(tree.items()) {
        names.extend(listed_secrets(child));
    }
    names
}

fn collect<'a, T: Tree>(tree: &'a T, home: Option<&'a str>, found: &mut Vec<Target<'a, T>>) {
    for (key, value) in tree.fields() {
        found.extend(by_name(key, value, home));
        for item in value.items().chain([value]) {
            found.extend(by_record(key, item, home));
        }
        collect(value, home, found);
    }

    tree.items().for_each(|item| collect(item, home, found));
}

/// A field whose value is the name.
fn by_name<'a, T: Tree>(key: &str, name: &'a T, home: Option<&'a str>) -> Option<Target<'a, T>> {
    let (kind, namespace) = match key {
        "priorityClassName" => ("PriorityClass", None),
        "runtimeClassName" => ("RuntimeClass", None),
        "storageClassName" => ("StorageClass", None),
        "volumeName" => ("PersistentVolume", None),
        "deviceClassName" => ("DeviceClass", None),
        "gatewayClassName" => ("GatewayClass", None),
        "serviceAccountName" => ("ServiceAccount", home),
        "claimName" => ("PersistentVolumeClaim", home),
        "resourceClaimName" => ("ResourceClaim", home),
        "resourceClaimTemplateName" => ("ResourceClaimTemplate", home),
        "kueue.x-k8s.io/queue-name" => ("LocalQueue", home),
        "kueue.x-k8s.io/priority-class" => ("WorkloadPriorityClass", None),
        "clusterQueue" => ("ClusterQueue", None),
        "topologyName" => ("Topology", None),
        "queue" | "kai.scheduler/queue" => ("Queue", None),
        _ => return None,
    };
    Some(Target { kind, namespace, name, is_optional: false })
}

/// A field with a record, which can also name another namespace or kind.
fn by_record<'a, T: Tree>(
    key: &str,
    record: &'a T,
    home: Option<&'a str>,
) -> Option<Target<'a, T>> {
    let (kind, path) = match key {
        "configMap" | "configMapRef" | "configMapKeyRef" => ("ConfigMap", "name"),
        "secret" => ("Secret", "secretName"),
        "secretRef" | "secretKeyRef" => ("Secret", "name"),
        "flavors" => ("ResourceFlavor", "name"),
        "scaleTargetRef" => ("Deployment", "name"),
        "backend" => ("Service", "service.name"),
        "backendRefs" => ("Service", "name"),
        "parentRefs" => ("Gateway", "name"),
        "issuerRef" => ("Issuer", "name"),
        "roleRef" => ("Role", "name"),
        _ => return None,
    };
    if !["", kind].contains(&record.string_of("kind")) {
        return None;
    }

    let namespace = match kind {
        "ResourceFlavor" => None,
        _ => record.field("namespace").map(Tree::string).or(home),
    };
    Some(Target {
        kind,
        namespace,
        name: record.find(path).pop()?,
        is_optional: record.holds("optional", "true"),
    })
}
