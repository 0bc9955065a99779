//! Parses type annotations.

use super::super::ast::{Name, TypeExpr};
use super::Parser;

impl Parser<'_> {
    /// `Int`, `[Int]`, `{ a : Int }`, `a | b`.
    pub(super) fn ty(&mut self) -> Option<TypeExpr> {
        match self.byte(0) {
            b'[' => self.list_type(),
            b'{' => self.record_type(),
            b'A'..=b'Z' => Some(TypeExpr::Named(self.type_name())),
            _ => self.choice_type(),
        }
    }

    fn list_type(&mut self) -> Option<TypeExpr> {
        let start = self.at;
        self.eat("[")?;
        let element = self.nested(Self::ty)?;
        self.eat("]")?;
        Some(TypeExpr::List(Box::new(element), self.span_from(start)))
    }

    fn record_type(&mut self) -> Option<TypeExpr> {
        let start = self.at;
        self.eat("{")?;
        let fields = self.list_until("}", Self::typed_name)?;
        Some(TypeExpr::Record(fields, self.span_from(start)))
    }

    fn type_name(&mut self) -> Name {
        let rest = self.text[self.at..].bytes();
        self.token_name(rest.take_while(u8::is_ascii_alphanumeric).count())
    }

    fn choice_type(&mut self) -> Option<TypeExpr> {
        let start = self.at;
        let mut variants = vec![self.name()?];
        while self.eat("|").is_some() {
            variants.push(self.name()?);
        }
        Some(TypeExpr::Choice(variants, self.span_from(start)))
    }

    /// `name : Type`.
    pub(super) fn typed_name(&mut self) -> Option<(Name, TypeExpr)> {
        let name = self.name()?;
        self.eat(":")?;
        Some((name, self.ty()?))
    }
}
