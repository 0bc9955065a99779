//! Evaluates parameters and their `--set` overrides.

use super::modules::Module;
use super::settings::Parameter;
use super::value::{Binding, Env, Value};
use super::{Lang, fault};
use crate::language::schema::Type;
use crate::language::syntax::ast::{Expr, TypeExpr};
use crate::support::base::Span;

impl Lang<'_> {
    /// Evaluates a parameter. `--set` takes precedence over the entry file, then the default.
    pub(super) fn parameter(
        &self,
        module: usize,
        binding: &Binding,
        ty: &TypeExpr,
        default: Option<&Expr>,
    ) -> Value {
        let env = Env::module(module);
        let module = self.modules.borrow()[module].clone();
        let ty = self.type_of(ty);
        let key = module.key(&binding.name);

        if let Some((_, text)) = self.options.set.iter().rev().find(|(name, _)| *name == key) {
            let parameter = Parameter { key: &key, declared: binding.span };
            let value = self.setting(parameter, text, ty.as_ref());
            let is_version = matches!((&ty, &value), (Some(Type::Version), Value::Text(_)));
            if is_version || !may_have_text(&value) {
                self.map.borrow_mut().settings_without_text.insert(key);
            }
            return value;
        }
        if let Some(given) = self.given_value(&module, &binding.name, ty.as_ref()) {
            return given;
        }
        if let Some(default) = default {
            return self.eval_as_opt(default, &env, ty.as_ref());
        }

        self.poison(fault::parameter_without_value(&module.name, &binding.name, &key, binding.span))
    }

    /// The value that the entry file passes to a module parameter.
    fn given_value(&self, module: &Module, name: &str, ty: Option<&Type>) -> Option<Value> {
        let given = module.given.borrow();
        let (_, value, env) = given.iter().find(|(parameter, ..)| &*parameter.text == name)?;
        Some(self.eval_as_opt(value, env, ty))
    }

    /// Adds `text` to the source map as a virtual file and returns its full span.
    pub(super) fn add_text(&self, name: &str, text: &str) -> Span {
        let file = self.map.borrow_mut().add(name, text);
        Span { file, start: 0, end: text.len() as u32 }
    }

    /// The names that `--set` accepts.
    pub(crate) fn parameter_keys(&self) -> Vec<String> {
        let modules = self.modules.borrow().clone();
        let mut known: Vec<String> = Vec::new();
        for module in modules.iter().filter(|module| !module.std) {
            known.extend(module.parameters().iter().map(|name| module.key(name)));
        }
        known
    }

    /// Reports each `--set` that names an unknown parameter.
    pub(super) fn check_settings(&self) {
        let known = self.parameter_keys();
        for (name, text) in &self.options.set {
            if !known.contains(name) && !self.report.borrow_mut().is_full() {
                let span = self.add_text(&format!("--set {name}"), text);
                self.error(fault::unknown_setting(name, text, &known, span));
            }
        }
    }
}

/// An invalid setting counts too, because it may be a string for another parameter.
fn may_have_text(value: &Value) -> bool {
    match value {
        Value::Text(_) | Value::Map(_) | Value::Record(_) | Value::Poison => true,
        Value::List(items) => items.iter().any(may_have_text),
        _ => false,
    }
}
