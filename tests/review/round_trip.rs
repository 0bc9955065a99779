//! Applies the changes of a comparison to the old bundle. A complete comparison gives the new one.

use std::collections::BTreeMap;

use aic::internal::compare::fields::{Field, Step, compare, name};
use aic::internal::compare::{ChangeKind, Comparison, patched};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::common::{StringMap, proptest_cases};

/// The objects of a bundle, by their names, and its other files.
pub struct Contents {
    pub objects: BTreeMap<String, Value>,
    pub texts: StringMap,
}

/// A comparison names some changes without their content, which then comes from `new`.
pub fn apply_comparison(comparison: &Comparison, old: &mut Contents, new: &Contents) {
    for change in &comparison.changes {
        let shown = match &change.what {
            ChangeKind::Added { value } => value.to_string(),
            other => serde_json::to_string(other).unwrap(),
        };
        // The files of a MachineConfig are compared in their decoded form.
        let is_hidden = shown.contains("hidden") || shown.contains("storage.files[/");

        if let Some(name) = &change.object {
            let former = match &change.what {
                ChangeKind::Fields { renamed_from: Some(former), .. } => former,
                _ => name,
            };
            let value = match (&change.what, old.objects.remove(former)) {
                (ChangeKind::Removed, _) => None,
                _ if is_hidden => new.objects.get(name).cloned(),
                (ChangeKind::Added { value }, _) => Some(value.clone()),
                (ChangeKind::Fields { fields, .. }, Some(mut value)) => {
                    apply(&mut value, fields);
                    Some(value)
                }
                (_, unchanged) => unchanged,
            };
            old.objects.extend(value.map(|value| (name.clone(), value)));
            continue;
        }

        let listed = new.texts.get(&change.file).cloned();
        let text = match (&change.what, old.texts.remove(&change.file)) {
            (ChangeKind::Removed, _) => None,
            (ChangeKind::Fields { .. }, unchanged) => unchanged,
            (ChangeKind::Derived | ChangeKind::Lines { is_too_long: true, .. }, _) => listed,
            _ if is_hidden => listed,
            (ChangeKind::Added { value }, _) => Some(value.as_str().unwrap_or("").to_owned()),
            (ChangeKind::Lines { pieces, .. }, text) => text.map(|text| patched(&text, pieces)),
        };
        old.texts.extend(text.map(|text| (change.file.clone(), text)));
    }
}

/// Applies changes to the old value to produce the new value.
fn apply(value: &mut Value, fields: &[Field]) {
    // Stop at an unresolved path: it means that the changes belong to a different value.
    let _ = fields.iter().try_for_each(|field| apply_field(value, field));
}

/// Applies one change. Returns `None` if its path does not exist.
fn apply_field(value: &mut Value, field: &Field) -> Option<()> {
    let Some((last, parents)) = field.path.0.split_last() else {
        *value = field.new.clone().unwrap_or_default();
        return Some(());
    };
    put(parents.iter().try_fold(value, child_mut)?, last, field.new.as_ref())
}

fn child_mut<'v>(at: &'v mut Value, step: &Step) -> Option<&'v mut Value> {
    match step {
        Step::Key(key) => Some(&mut at[key]),
        Step::Place(index) => Some(&mut at[*index]),
        Step::Element(keys, name, _) => {
            let index = element_index(at, keys, name)?;
            Some(&mut at[index])
        }
        Step::Order(_) => None,
    }
}

fn element_index(list: &Value, keys: &[&str], id: &str) -> Option<usize> {
    list.as_array()?.iter().position(|element| name(element, keys).as_deref() == Some(id))
}

/// Sets the child at `last`, or removes it if `new` is `None`.
fn put(at: &mut Value, last: &Step, new: Option<&Value>) -> Option<()> {
    match (last, new) {
        (Step::Key(key), Some(new)) => at[key] = new.clone(),
        (Step::Key(key), None) => drop(at.as_object_mut().map(|object| object.shift_remove(key))),
        (Step::Place(index), new) => at[*index] = new.cloned().unwrap_or_default(),
        (Step::Element(keys, name, _), new) => {
            let index = element_index(at, keys, name);
            put_element(at.as_array_mut()?, index, new);
        }
        (Step::Order(keys), new) => *at = sorted(at, keys, new),
    }
    Some(())
}

fn put_element(list: &mut Vec<Value>, index: Option<usize>, new: Option<&Value>) {
    match (index, new) {
        (Some(index), Some(new)) => list[index] = new.clone(),
        (Some(index), None) => drop(list.remove(index)),
        (None, new) => list.extend(new.cloned()),
    }
}

/// Reorders a list to match the element names in `order`.
fn sorted(list: &Value, keys: &[&str], order: Option<&Value>) -> Value {
    let names = order.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
    names.filter_map(|name| Some(list[element_index(list, keys, name)?].clone())).collect()
}

/// Its lists can have merge keys, in any order.
fn any_value() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![Just(Value::Null), (0..4).prop_map(Value::from)];
    leaf.prop_recursive(4, 40, 5, |inner| {
        let named = prop::collection::btree_map("[a-e]", inner.clone(), 0..5).prop_map(|map| {
            Vec::from_iter(map.iter().map(|(name, value)| json!({ "name": name, "value": value })))
        });
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            named.prop_shuffle().prop_map(Value::from),
            prop::collection::btree_map("[a-d]", inner, 0..4).prop_map(Value::from_iter),
        ]
    })
}

proptest! {
    #![proptest_config(proptest_cases(256))]

    #[test]
    fn the_changed_fields_turn_the_old_value_into_the_new(old in any_value(), new in any_value()) {
        let mut made = old.clone();
        apply(&mut made, &compare(&old, &new));
        prop_assert_eq!(made, new);
    }
}
