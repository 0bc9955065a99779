//! One view of a Kubernetes object, whether it was read from YAML or generated as JSON. Selectors,
//! pod templates, references and Pod Security are defined once, over this view.

use std::borrow::Cow;

use serde_json::Value as Json;

use super::yaml::Node;

pub(crate) trait Tree: Sized {
    /// A null counts as missing.
    fn field(&self, key: &str) -> Option<&Self>;

    fn fields(&self) -> impl Iterator<Item = (&str, &Self)>;

    fn items(&self) -> impl Iterator<Item = &Self>;

    /// Empty unless this is a string.
    fn string(&self) -> &str;

    /// A string, a number or a boolean as the API server reads it.
    fn scalar(&self) -> Cow<'_, str>;

    fn string_of(&self, key: &str) -> &str {
        self.field(key).map_or("", Self::string)
    }

    /// The values at a path, in which `*` stands for the items of a list.
    fn find(&self, path: &str) -> Vec<&Self> {
        let mut values = vec![self];
        for step in path.split('.') {
            values = match step {
                "*" => values.into_iter().flat_map(Self::items).collect(),
                key => values.into_iter().filter_map(|value| value.field(key)).collect(),
            };
        }
        values
    }

    fn holds(&self, path: &str, scalar: &str) -> bool {
        self.find(path).iter().any(|value| value.scalar() == scalar)
    }
}

impl Tree for Node {
    fn field(&self, key: &str) -> Option<&Self> {
        self.get(key).map(|value| &**value).filter(|value| !value.is_null())
    }

    fn fields(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.pairs().iter().map(|(key, value)| (key.as_str(), &**value))
    }

    fn items(&self) -> impl Iterator<Item = &Self> {
        self.elements().iter().map(|item| &**item)
    }

    fn string(&self) -> &str {
        self.as_str()
    }

    fn scalar(&self) -> Cow<'_, str> {
        if self.is_number_or_bool() { self.json().to_string().into() } else { self.as_str().into() }
    }
}

impl Tree for Json {
    fn field(&self, key: &str) -> Option<&Self> {
        self.get(key).filter(|value| !value.is_null())
    }

    fn fields(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.as_object().into_iter().flatten().map(|(key, value)| (key.as_str(), value))
    }

    fn items(&self) -> impl Iterator<Item = &Self> {
        self.as_array().into_iter().flatten()
    }

    fn string(&self) -> &str {
        self.as_str().unwrap_or_default()
    }

    fn scalar(&self) -> Cow<'_, str> {
        match self {
            Json::Null | Json::String(_) => self.string().into(),
            other => other.to_string().into(),
        }
    }
}
