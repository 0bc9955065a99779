//! Compares what the install plans of two bundles do to the hosts of each pool.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::compare::Side;
use crate::compare::differences::fields::{self, Field};
use crate::generate::lower::provision::Step;
use crate::language::design::effects::{self, Effect};

#[derive(Default, Deserialize)]
#[serde(default)]
struct InstallPlan {
    os: String,
    /// By pool and system.
    hardware: BTreeMap<String, BTreeMap<String, Value>>,
    steps: Vec<Step>,
    /// Empty before version 0.9.
    effects: Vec<Value>,
    kept: BTreeMap<String, Value>,
    site: Value,
}

impl InstallPlan {
    fn stated_os(&self, pool: &str) -> Option<&str> {
        self.hardware.get(pool)?.values().find_map(|system| system["os"].as_str())
    }

    /// What no other file of the bundle says about a pool.
    fn settings(&self, pool: &str) -> Value {
        let mut settings = json!({ "effects": {}, "keep": {}, "steps": {}, "capacities": {} });
        for row in &self.effects {
            // Only a reset erases data, and only on request.
            if row["name"] == effects::ERASE.name() {
                continue;
            }
            if row["pools"].as_array().is_some_and(|pools| pools.contains(&pool.into())) {
                settings["effects"][row["name"].as_str().unwrap_or_default()] = row["text"].clone();
            }
        }
        for key in ["parts", "ports"] {
            settings["keep"][key] = self.kept.get(pool).map_or(json!([]), |kept| kept[key].clone());
        }
        for step in self.steps.iter().filter(|step| step.prepares(pool)) {
            settings["steps"][&step.name] = step.run.as_str().into();
        }
        for space in self.site["space"].as_array().into_iter().flatten() {
            if let (Some(path), Some(bytes)) = (space["path"].as_str(), space.get("capacity")) {
                settings["capacities"][path] = bytes.clone();
            }
        }
        settings
    }
}

/// The changes for a pool that both bundles have.
pub(super) struct PoolChanges {
    pub name: String,
    /// The old and the new operating system, unless the pool follows the cluster in both.
    pub systems: Option<[String; 2]>,
    pub fields: Vec<Field>,
}

pub(super) fn compare([old, new]: [&Side; 2]) -> Result<Vec<PoolChanges>, String> {
    let (old, new): (InstallPlan, InstallPlan) = (old.of_install_plan()?, new.of_install_plan()?);
    // A plan without effects is from before version 0.9, so every effect would seem new.
    if old.effects.is_empty() {
        return Ok(Vec::new());
    }

    let mut all = Vec::new();
    for pool in new.hardware.keys().filter(|pool| old.hardware.contains_key(*pool)) {
        // If the pool follows the cluster in both plans, the cluster's change is reported instead.
        let is_stated = old.stated_os(pool).is_some() || new.stated_os(pool).is_some();
        let [before, after] = [&old, &new].map(|plan| plan.stated_os(pool).unwrap_or(&plan.os));
        let systems = (is_stated && before != after).then(|| [before.into(), after.into()]);

        all.push(PoolChanges {
            name: pool.clone(),
            systems,
            fields: fields::compare(&old.settings(pool), &new.settings(pool)),
        });
    }
    Ok(all)
}

/// The entries of the catalog that only the new plan has.
pub(crate) fn added_effects(fields: &[Field]) -> Vec<&'static Effect> {
    let is_added = |effect: &&Effect| {
        let pointer = format!("/effects/{}", effect.name());
        fields.iter().any(|field| field.old.is_none() && field.path.pointer() == pointer)
    };
    effects::ALL.iter().copied().filter(is_added).collect()
}
