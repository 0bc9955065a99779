//! Resolves type annotations to schema types.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use super::{Lang, fault, kinds};
use crate::language::schema::Type;
use crate::language::syntax::ast::{Name, TypeExpr};
use crate::support::base::Dimension;

/// Types that are neither a dimension nor a kind.
const PRIMITIVES: &[(&str, Type)] = &[
    ("Bool", Type::Bool),
    ("Int", Type::Int),
    ("Float", Type::Float),
    ("String", Type::String),
    ("Version", Type::Version),
    ("Image", Type::Image),
    ("Ip", Type::Ip),
    ("Cidr", Type::Cidr),
    ("Label", Type::Label),
    ("Port", Type::Port),
    ("Device", Type::Device),
];

impl Lang<'_> {
    /// Resolves a type annotation. Reports an unknown type and returns `None` for it.
    pub(super) fn type_of(&self, ty: &TypeExpr) -> Option<Type> {
        match ty {
            TypeExpr::List(inner, _) => Some(Type::List(intern_type(self.type_of(inner)?))),
            TypeExpr::Choice(words, _) => {
                let words = words.iter().map(|word| word.text.to_string()).collect();
                Some(Type::Word(intern_words(words)))
            }
            TypeExpr::Record(..) => None,
            TypeExpr::Named(name) => self.named_type(name),
        }
    }

    fn named_type(&self, name: &Name) -> Option<Type> {
        let ty = primitive(&name.text)
            .or_else(|| dimension(&name.text))
            .or_else(|| kind(&name.text).map(kind_type));
        if ty.is_none() && self.checked_spans.borrow_mut().insert(name.span) {
            self.error(fault::unknown_type(name, &type_names()));
        }
        ty
    }
}

fn primitive(name: &str) -> Option<Type> {
    PRIMITIVES.iter().find(|(plain, _)| *plain == name).map(|(_, ty)| *ty)
}

fn dimension(name: &str) -> Option<Type> {
    let matched = Dimension::ALL.into_iter().find(|dimension| dimension.type_name() == name);
    matched.map(Type::Quantity)
}

/// Looks up a kind by its type name.
fn kind(name: &str) -> Option<&'static str> {
    kinds::names().find(|kind| pascal_case(kind) == name)
}

fn type_names() -> Vec<String> {
    let plain = PRIMITIVES.iter().map(|(name, _)| (*name).to_owned());
    let dimensions = Dimension::ALL.into_iter().map(|dimension| dimension.type_name().to_owned());
    let kinds = kinds::names().map(pascal_case);
    plain.chain(dimensions).chain(kinds).collect()
}

/// Converts `control_plane` to `ControlPlane`.
fn pascal_case(kind: &str) -> String {
    kind.split('_').map(|word| word[..1].to_uppercase() + &word[1..]).collect()
}

/// The type of a reference to a declaration of this kind.
pub(super) fn kind_type(kind: &'static str) -> Type {
    if kinds::is_product(kind) {
        Type::Product(kind)
    } else {
        Type::Ref(intern_words(vec![kind.to_owned()]))
    }
}

/// The kinds that the expected type accepts.
pub(super) fn wanted_kinds(want: Option<&Type>) -> Vec<&'static str> {
    match want {
        Some(Type::List(element)) => wanted_kinds(Some(element)),
        Some(Type::Ref(kinds)) => kinds.to_vec(),
        Some(Type::Product(kind)) => vec![kind],
        _ => Vec::new(),
    }
}

/// Interns a user-defined type such as `a | b`. Each distinct type is leaked once.
pub(super) fn intern_type(ty: Type) -> &'static Type {
    static TYPES: Mutex<BTreeMap<String, &'static Type>> = Mutex::new(BTreeMap::new());
    let mut types = TYPES.lock().unwrap_or_else(PoisonError::into_inner);
    types.entry(format!("{ty:?}")).or_insert_with(|| Box::leak(Box::new(ty)))
}

fn intern_words(words: Vec<String>) -> &'static [&'static str] {
    static WORDS: Mutex<BTreeMap<Vec<String>, &'static [&'static str]>> =
        Mutex::new(BTreeMap::new());
    let mut known = WORDS.lock().unwrap_or_else(PoisonError::into_inner);
    known.entry(words.clone()).or_insert_with(|| {
        let leaked: Vec<&'static str> =
            words.into_iter().map(|word| &*Box::leak(word.into_boxed_str())).collect();
        Box::leak(leaked.into_boxed_slice())
    })
}
