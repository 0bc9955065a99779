//! Lists what each declaration sets, with evaluated values, so that a review can name what changed.

use std::collections::BTreeMap;

use super::value::{Node, Value};
use super::{Lang, stdlib};
use crate::language::design::catalog::KINDS;
use crate::language::syntax::ast::{Block, Expr, Item, ItemKind};
use crate::language::syntax::lexer::{Kind, lex};
use crate::support::base::Span;
use crate::support::base::redact;

#[derive(Default)]
pub(crate) struct Outline {
    pub declarations: Declarations,
    /// The source text of each declaration, without comments. Equal texts can have other values.
    pub code: BTreeMap<String, String>,
}

/// By title, such as `host node`, each with its elements by path.
pub(crate) type Declarations = BTreeMap<String, BTreeMap<String, Settings>>;

/// By path, such as `gpu.driver`.
pub(crate) type Settings = BTreeMap<String, Setting>;

#[derive(PartialEq)]
pub(crate) enum Setting {
    Shown(String),
    /// The text is long, or can hold a credential.
    Hidden(String),
    /// The names of selected hosts, ports or declarations.
    Members(Vec<String>),
    /// A nested block, which can have an effect without any field.
    Block,
}

const LONGEST_SHOWN: usize = 100;

fn without_indices(path: &str) -> String {
    path.split('[').map(|part| part.split_once(']').map_or(part, |(_, rest)| rest)).collect()
}

fn is_public(name: &str, value: &Value) -> bool {
    match value {
        Value::Text(text) => {
            !text.contains(char::is_whitespace)
                && !redact::is_credential(name, text)
                && redact::urls_in_report(text) == **text
        }
        // An argument can be a password that only the word before it gives away.
        Value::List(_) if name.contains("command") || name.contains("arg") => false,
        // A mount option can be a password too.
        Value::List(_) if name == "options" => false,
        Value::List(items) => items.iter().all(|item| is_public(name, item)),
        Value::Map(_) | Value::Record(_) => false,
        _ => true,
    }
}

impl Lang<'_> {
    pub(crate) fn outline(&self) -> Outline {
        let mut outline = Outline::default();
        let products = self
            .modules
            .borrow()
            .iter()
            .filter(|module| !module.std)
            .map(|module| module.items.clone())
            .collect::<Vec<_>>();
        for item in products.iter().flat_map(|items| items.iter()) {
            if let Some((title, settings)) = self.as_written(item) {
                outline.declarations.insert(title, [(String::new(), settings)].into());
            }
        }

        for kind in KINDS.iter() {
            for object in self.objects_of(kind.name) {
                let mut settings = Settings::new();
                if let Some(product) = &object.product {
                    settings.insert("type".into(), Setting::Shown(product.name.to_string()));
                }
                self.add_settings(&self.node_of(object.id), "", &mut settings);

                // A host's parameters explain the name of its derived system.
                if super::variants::PARAMETERS.iter().any(|(name, _)| settings.contains_key(*name))
                    && object.product.is_some()
                {
                    let head = self.text_at(object.head);
                    settings.insert(
                        "type".into(),
                        Setting::Shown(head.rsplit(':').next().unwrap_or_default().trim().into()),
                    );
                }

                let title = match *object.source == *kind.name {
                    true => kind.name.to_owned(),
                    false => format!("{} `{}`", kind.name, without_indices(&object.path)),
                };
                outline.code.entry(title.clone()).or_insert_with(|| self.code_at(object.whole));
                let elements = outline.declarations.entry(title).or_default();
                elements.insert(object.path.clone(), settings);
            }
        }
        outline
    }

    /// A parameter, a constant or a product. Only its source text shows whether it was edited.
    fn as_written(&self, item: &Item) -> Option<(String, Settings)> {
        let single = |field: &str, name: &str, value: &Expr| {
            Settings::from([(field.to_owned(), self.written(name, value))])
        };

        let (kind, name, settings) = match &item.kind {
            ItemKind::Param { name, default, .. } => {
                ("param", name, single("default", &name.text, default.as_ref()?))
            }
            ItemKind::Let { name, value, .. } => ("let", name, single("value", &name.text, value)),
            ItemKind::Block(block) if stdlib::of_kind(&block.kind.text).next().is_some() => {
                (&*block.kind.text, block.label.as_ref()?, self.product_settings(block))
            }
            _ => return None,
        };
        Some((format!("{kind} `{}`", name.text), settings))
    }

    fn product_settings(&self, block: &Block) -> Settings {
        let mut settings = Settings::new();
        let mut rest = self.code_at(block.head);
        for item in block.body.iter().flat_map(|body| body.items.iter()) {
            match &item.kind {
                ItemKind::Field { key, value } => {
                    settings.insert(key.text.to_string(), self.written(&key.text, value));
                }
                _ => rest += &self.code_at(item.span),
            }
        }
        settings.insert("its definition".into(), Setting::Hidden(rest));
        settings
    }

    /// Only a single number or name is shown, because a string can hold a credential.
    fn written(&self, name: &str, value: &Expr) -> Setting {
        let code = self.code_at(value.span);
        let is_plain =
            self.text_at(value.span).chars().all(|c| c.is_alphanumeric() || "_./%".contains(c));
        if is_plain && !redact::is_credential(name, &code) {
            Setting::Shown(code)
        } else {
            Setting::Hidden(code)
        }
    }

    fn code_at(&self, span: Span) -> String {
        let text = self.text_at(span);
        let tokens =
            lex(&text).filter(|token| !matches!(token.kind, Kind::Comment | Kind::Newline));
        tokens.map(|token| token.text).collect()
    }

    fn add_settings(&self, node: &Node, prefix: &str, settings: &mut Settings) {
        if let Some(model) = node.model {
            settings.insert(format!("{prefix}type"), Setting::Shown(model.name.into()));
        }
        for (name, slot) in &node.fields {
            let (path, value) =
                (format!("{prefix}{name}"), self.field(node, name).unwrap_or(Value::Unknown));
            let Value::Map(entries) = &value else {
                settings.insert(path, self.outlined(name, &value, slot.value_span));
                continue;
            };
            for (key, value) in entries.iter() {
                // A single value in place of a map has no key.
                if key.is_empty() {
                    settings.insert(path.clone(), self.outlined(name, value, slot.value_span));
                    continue;
                }
                settings.insert(
                    format!("{path}.{key}"),
                    Setting::Hidden(self.full_text(value, slot.value_span)),
                );
            }
        }

        for (index, (kind, group)) in node.groups.iter().enumerate() {
            let earlier = node.groups[..index].iter().filter(|(other, _)| other == kind).count();
            let path = match &group.label {
                Some(label) => format!("{prefix}{kind} {label}"),
                // A mount that is inserted above another one does not change that one.
                None if let Some(volume) = self.mounted_volume(kind, group)
                    && !settings.contains_key(&format!("{prefix}{kind} {volume}")) =>
                {
                    format!("{prefix}{kind} {volume}")
                }
                None if earlier > 0 => format!("{prefix}{kind}[{earlier}]"),
                None => format!("{prefix}{kind}"),
            };
            self.add_settings(group, &format!("{path}."), settings);
            settings.entry(path).or_insert(Setting::Block);
        }
    }

    fn mounted_volume(&self, kind: &str, group: &Node) -> Option<String> {
        if kind != "mount" {
            return None;
        }
        self.selected_names(&self.field(group, "volume")?)?.pop()
    }

    fn outlined(&self, name: &str, value: &Value, at: Span) -> Setting {
        if let Some(members) = self.selected_names(value).filter(|names| !names.is_empty()) {
            return Setting::Members(members);
        }

        let text = self.full_text(value, at);
        if text.len() <= LONGEST_SHOWN && is_public(name, value) {
            Setting::Shown(text)
        } else {
            Setting::Hidden(text)
        }
    }

    fn selected_names(&self, value: &Value) -> Option<Vec<String>> {
        match value {
            Value::Selection(all) => {
                Some(all.flat().map(|entity| self.entity_name(entity)).collect())
            }
            Value::List(items) => Some(
                items
                    .iter()
                    .map(|item| self.selected_names(item))
                    .collect::<Option<Vec<_>>>()?
                    .concat(),
            ),
            _ => None,
        }
    }

    fn full_text(&self, value: &Value, at: Span) -> String {
        match value {
            Value::Map(entries) => entries
                .iter()
                .map(|(key, member)| format!("{key}=({})", self.full_text(member, at)))
                .collect(),
            Value::List(items) => {
                Vec::from_iter(items.iter().map(|element| self.full_text(element, at))).join(", ")
            }
            Value::Record(_) => self.text_at(at),
            Value::IpRange(first, last) if first == last => first.to_string(),
            Value::Product(product) => product.name.to_string(),
            _ => self.display_value(value),
        }
    }
}
