//! Merges a user's Helm values into the generated ones.

use serde_json::Value;

use super::operators::kueue;
use super::{Release, files};
use crate::language::design::GENERATED;
use crate::plan::objects::{merge, yaml};
use crate::support::base::Span;
use crate::support::versions;

/// The generated values for which a chart has no default. `.ci/charts` writes the table.
const WITHOUT_DEFAULTS: &str = include_str!("without_defaults.csv");

impl Release {
    /// The value that has a YAML document as one string.
    fn document_pointer(&self) -> Option<&'static str> {
        (self.chart.name == versions::KUEUE.name).then_some(kueue::CONFIGURATION)
    }

    pub(super) fn overridden_document(&self) -> Option<Value> {
        if self.fields.is_empty() { None } else { self.document() }
    }

    pub(super) fn document(&self) -> Option<Value> {
        let text = self.values.pointer(self.document_pointer()?)?.as_str()?;
        files::parse(GENERATED.file, text).ok()
    }

    /// Turns that string into a map if one of the layers has a map in its place.
    pub(super) fn open_document(&mut self, layers: &[(Value, Span)]) {
        let Some(pointer) = self.document_pointer() else { return };
        if layers.iter().any(|(values, _)| values.pointer(pointer).is_some_and(Value::is_object))
            && let Some(document) = self.document()
            && let Some(value) = self.values.pointer_mut(pointer)
        {
            *value = document;
        }
    }

    pub(super) fn close_document(&mut self) {
        if let Some(pointer) = self.document_pointer()
            && let Some(document) = self.values.pointer_mut(pointer)
            && document.is_object()
        {
            remove_nulls(document);
            *document = yaml::text(document).into();
        }
    }

    pub(super) fn merge(&mut self, layers: &[(Value, Span)]) {
        for (index, (values, span)) in layers.iter().enumerate() {
            // An earlier layer can have replaced the document with another string.
            self.open_document(&layers[index..]);

            let before = self.values.clone();
            merge::values(&mut self.values, values);
            for pointer in merge::changes(&before, &self.values) {
                self.fields.push((pointer, *span));
            }
        }
        self.prefer_stated_volume();
    }

    /// The Prometheus Operator ignores a claim beside an `emptyDir`, which is only our fallback.
    fn prefer_stated_volume(&mut self) {
        const STORAGE: &str = "/prometheus/prometheusSpec/storageSpec";

        let empty_dir = format!("{STORAGE}/emptyDir");
        let is_stated = self.fields.iter().any(|(pointer, _)| pointer.starts_with(&empty_dir));
        if let Some(Value::Object(storage)) = self.values.pointer_mut(STORAGE)
            && storage.get("volumeClaimTemplate").is_some_and(Value::is_object)
            && !is_stated
        {
            storage.shift_remove("emptyDir");
        }
    }

    /// Helm removes a null only together with a default of the chart. Templates see any other null
    /// as a key that is set. Source: Helm 4.2.4, `coalesce.go`.
    pub(super) fn remove_unread_nulls(&mut self) {
        for (chart, pointer) in WITHOUT_DEFAULTS.lines().filter_map(|row| row.split_once(',')) {
            if chart != self.chart.name {
                continue;
            }
            let Some((outer, key)) = pointer.rsplit_once('/') else { continue };
            let Some(outer) = self.values.pointer_mut(outer) else { continue };

            if key.is_empty() {
                remove_nulls(outer);
            } else if let Value::Object(fields) = outer {
                match fields.get_mut(key) {
                    Some(Value::Null) => _ = fields.shift_remove(key),
                    Some(inner) => remove_nulls(inner),
                    None => {}
                }
            }
        }
    }
}

fn remove_nulls(value: &mut Value) {
    if let Value::Object(fields) = value {
        fields.retain(|_, field| !field.is_null());
        fields.values_mut().for_each(remove_nulls);
    }
}
