//! Writes the defaults that the API server adds to the lists of a custom resource.
//!
//! Server-side apply treats an atomic list as one value, and identifies the elements of other lists
//! by their keys. A list that lacks such a default always differs from the one in the cluster.
//! Other defaults are left out, because an older CRD may not know their fields.

use serde_json::Value;

use super::rules::apply_defaults;
use super::{Definitions, is_custom, table};

/// The schemas of custom resources are the same for every version of Kubernetes.
const ANY_MINOR: u32 = 0;

/// Leaves built-in and unknown kinds unchanged.
pub(crate) fn add_list_defaults(object: &mut Value) {
    let (Some(api), Some(kind)) = (object["apiVersion"].as_str(), object["kind"].as_str()) else {
        return;
    };
    if !is_custom(object) {
        return;
    }

    if let Some(known) = table().kind(api, kind, ANY_MINOR) {
        visit(known.schema, object);
    }
}

fn visit(schema: &Value, value: &mut Value) {
    let schema = table().resolved(schema);
    match value {
        Value::Array(elements) if schema["x-kubernetes-list-type"] == "map" => {
            for element in elements {
                add_keys(schema, element);
                visit(&schema["items"], element);
            }
        }
        Value::Array(_) => apply_defaults(table(), schema, value),
        Value::Object(map) => {
            for (name, inner) in map {
                if let Some(field) = table().field(schema, name) {
                    visit(field, inner);
                }
            }
        }
        _ => {}
    }
}

fn add_keys(list: &Value, element: &mut Value) {
    let (Some(keys), Some(fields)) =
        (list["x-kubernetes-list-map-keys"].as_array(), element.as_object_mut())
    else {
        return;
    };

    let schema = table().resolved(&list["items"]);
    for key in keys.iter().filter_map(Value::as_str) {
        if let Some(default) = table().field(schema, key).and_then(|field| field.get("default")) {
            fields.entry(key).or_insert_with(|| default.clone());
        }
    }
}
