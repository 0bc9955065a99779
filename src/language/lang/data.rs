//! Free-form data, such as Helm values and patches.

use super::maps::MapBuilder;
use super::value::{Entry, Value};
use super::{Lang, fault};
use crate::language::schema::Type;
use crate::language::syntax::ast::ItemKind;
use crate::support::base::Dimension;
use crate::support::base::{Diagnostic, Span};
use serde_json::Value as Json;
use std::rc::Rc;

impl Lang<'_> {
    pub(super) fn convert_data(&self, value: Value, span: Span) -> Value {
        match value.into_plain() {
            Value::Record(record) => self.data_entries(&self.entries(&record.items, &record.env)),
            Value::List(list) => Value::list(
                list.iter().map(|item| self.convert(item.clone(), &Type::Data, span)).collect(),
            ),
            value if value.json().is_some() => value,
            value => self.mismatch(&value, &Type::String, span),
        }
    }

    pub(super) fn data_entries(&self, entries: &[Entry]) -> Value {
        const MAX_DEPTH: u32 = 32;
        let mut map = MapBuilder::default();
        for entry in entries {
            self.record_allows(entry.item());
            if super::bodies::is_check(entry.item()) {
                self.defer_assert(entry);
                continue;
            }

            let span = entry.item().span;
            // Records are lazy, so a record can contain itself.
            if self.data_depth.get() == MAX_DEPTH {
                let error = Diagnostic::error(
                    "AIC0202",
                    format!("the data has more than {MAX_DEPTH} levels"),
                );
                return self
                    .poison(error.at(span, "here").help("check whether a record contains itself"));
            }
            if !self.spend_steps(1, span) {
                return Value::Poison;
            }
            self.data_depth.update(|depth| depth + 1);
            let pair = self.data_entry(entry);
            self.data_depth.update(|depth| depth - 1);
            match pair {
                Some((_, Value::Poison)) => return Value::Poison,
                Some((key, value)) => map.set(key, value),
                None => self.error(fault::invalid_map_item(span)),
            }
        }
        self.finish_map(map, entries)
    }

    fn data_entry(&self, entry: &Entry) -> Option<(Rc<str>, Value)> {
        Some(match &entry.item().kind {
            ItemKind::Field { key, value }
                if self.map.borrow().text(value.span).trim() == "null" =>
            {
                (key.text.clone(), Value::Word("null".into()))
            }
            ItemKind::Field { key, value } => {
                self.check_unquoted(value);
                (key.text.clone(), self.eval_written(value, &entry.env, &Type::Data))
            }
            ItemKind::Block(block)
                if block.label.is_none() && block.model.is_none() && block.count.is_none() =>
            {
                (
                    block.kind.text.clone(),
                    self.data_entries(&self.entries(&block.body.as_ref()?.items, &entry.env)),
                )
            }
            ItemKind::Broken { .. } => ("".into(), Value::Poison),
            _ => return None,
        })
    }
}

impl Value {
    /// Converts data to JSON. A size becomes a Kubernetes quantity.
    pub(crate) fn json(&self) -> Option<Json> {
        Some(match self {
            Value::Bool(flag) => (*flag).into(),
            Value::Int(number) => (*number).into(),
            Value::Float(number) => crate::support::base::exact::float(*number).into(),
            Value::Word(word) if &**word == "null" => Json::Null,
            Value::Quantity(size) if size.dimension == Dimension::Bytes => {
                crate::support::base::quantity::format_bytes(size.whole()).into()
            }
            Value::Text(_) | Value::Word(_) | Value::Ip(_) | Value::Cidr(_) => self.text()?.into(),
            Value::List(list) => list.iter().map(Value::json).collect::<Option<_>>()?,
            Value::Map(map) => map
                .iter()
                .map(|(key, value)| Some((&**key, value.json()?)))
                .collect::<Option<_>>()?,
            _ => return None,
        })
    }
}
