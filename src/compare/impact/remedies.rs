//! The edits that keep what is deployed, for the failing changes that new defaults can cause.

use crate::compare::differences::fields::Field;
use crate::compare::reading::releases::releases;
use crate::compare::reading::{EKSCTL, values_file};
use crate::compare::{Change, ChangeKind, Comparison, Side};
use crate::k8s::manifests::kinds;
use crate::support::base::compact::set_of;
use crate::support::base::text::regex;

impl Comparison {
    pub(crate) fn remedies(&self, sides: [&Side; 2]) -> Vec<String> {
        let failing = Vec::from_iter(self.changes.iter().filter(|change| change.fails()));

        let mut all = set_of(chart_pins(&failing, sides));
        for change in failing {
            all.extend(self.former_namespace(change));
            if let (EKSCTL, ChangeKind::Fields { fields, .. }) = (&*change.file, &change.what) {
                all.extend(fields.iter().filter_map(reserved_cores));
            }
        }
        all.into_iter().collect()
    }

    fn former_namespace(&self, change: &Change) -> Option<String> {
        if !change.is_gone() {
            return None;
        }

        let old = change.deployed_id()?;
        let name = old.name_if(kinds::PERSISTENT_VOLUME_CLAIM)?;
        let namespace = old.namespace.as_deref()?;

        let mut successors = self.changes.iter().filter(|other| other.file == change.file);
        let has_moved = successors.any(|other| {
            other.what != ChangeKind::Removed
                && other.name_if(kinds::PERSISTENT_VOLUME_CLAIM) == Some(name)
                && other.namespace() != Some(namespace)
        });
        has_moved.then(|| {
            format!(
                "write `namespace: {namespace}` in the manifest of PVC `{name}`, and of its pods"
            )
        })
    }
}

/// EKS replaces a node group whose kubelet configuration changes.
fn reserved_cores(field: &Field) -> Option<String> {
    let pattern = regex(r#"Reserved:\s+cpu: "(\d+)""#);
    let [before, after] = [&field.old, &field.new].map(|value| {
        let cores = pattern.captures_iter(value.as_ref()?.as_str()?);
        Some(cores.filter_map(|found| found[1].parse::<u32>().ok()).sum::<u32>())
    });

    let cores = before.filter(|cores| *cores > 0 && after.is_some_and(|new| new != *cores))?;
    Some(format!("set `cpu {{ reserved_cores = {cores} }}` in the pool of {}", field.path))
}

fn chart_pins(failing: &[&Change], sides: [&Side; 2]) -> Vec<String> {
    let [before, after] = sides.map(releases);

    let mut pins = Vec::new();
    for (name, old) in &before {
        let is_upgraded = after.get(name).is_some_and(|new| new.version != old.version);
        if is_upgraded && failing.iter().any(|change| change.file == values_file(name)) {
            let addon = name.replace('-', "_");
            pins.push(format!(
                "declare `@allow(addon-override, \"deployed\") addon {addon} {{ version = {:?} }}`",
                old.version
            ));
        }
    }
    pins
}
