//! Parses expressions by precedence climbing. Operators with higher precedence bind more tightly
//! and end up deeper in the tree.

use super::super::MAX_CHAIN;
use super::super::ast::{Expr, ExprKind, Operator};
use super::Parser;
use crate::support::base::{Diagnostic, Span};

impl Operator {
    /// `a or b and c` is `a or (b and c)`: `and` has the higher precedence.
    fn precedence(self) -> u8 {
        match self {
            Operator::Or => 1,
            Operator::And => 2,
            Operator::Not => 3,
            comparison if comparison.compares() => 4,
            Operator::Range | Operator::RangeInclusive => 5,
            Operator::Add | Operator::Subtract => 6,
            Operator::Multiply | Operator::Divide => 7,
            _ => 8,
        }
    }

    /// Whether the operator is a comparison. Chained comparisons such as `a < b < c` are errors.
    fn compares(self) -> bool {
        use Operator::*;
        matches!(self, Equal | NotEqual | Less | LessEqual | Greater | GreaterEqual | In)
    }
}

impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Option<Expr> {
        self.binary_expression(0)
    }

    /// Parses an expression inside brackets, skipping the newlines around it.
    fn bracketed(&mut self) -> Option<Expr> {
        self.newlines();
        let value = self.nested(Self::expression)?;
        self.newlines();
        Some(value)
    }

    /// Parses an operand and all following binary operators with precedence above `floor`. The
    /// caller handles the remaining operators.
    fn binary_expression(&mut self, floor: u8) -> Option<Expr> {
        let mut left = self.operand()?;
        let mut length = 0;
        while let Some(operator) = self.infix().filter(|operator| operator.precedence() > floor) {
            length += 1;
            if length > MAX_CHAIN {
                return None;
            }
            left = self.binary(left, operator)?;
        }
        Some(left)
    }

    /// Parses the operator and right operand that follow `left`.
    fn binary(&mut self, left: Expr, operator: Operator) -> Option<Expr> {
        let span = self.token(operator.text().len()).1;
        self.newlines();
        let right = self.binary_expression(operator.precedence())?;
        if operator.compares() && is_comparison(&left) {
            self.diagnostics.push(second_comparison(span));
            return Some(left);
        }
        let start = self.start_of(&left);
        Some(self.make_expr(start, ExprKind::Binary(operator, left, right, span)))
    }

    fn start_of(&self, value: &Expr) -> usize {
        (value.span.start - self.base) as usize
    }

    /// Peeks at the next binary operator.
    fn infix(&self) -> Option<Operator> {
        Some(match (self.byte(0), self.byte(1)) {
            (b'o', _) if self.word(0) == "or" => Operator::Or,
            (b'a', _) if self.word(0) == "and" => Operator::And,
            (b'i', _) if self.word(0) == "in" => Operator::In,
            (b'<', b'=') => Operator::LessEqual,
            (b'>', b'=') => Operator::GreaterEqual,
            (b'=', b'=') => Operator::Equal,
            (b'!', b'=') => Operator::NotEqual,
            (b'<', _) => Operator::Less,
            (b'>', _) => Operator::Greater,
            (b'.', b'.') if self.byte(2) == b'=' => Operator::RangeInclusive,
            (b'.', b'.') => Operator::Range,
            (b'+', _) => Operator::Add,
            // `--` joins the ends of a link, and `///` starts a doc comment.
            (b'-', next) if next != b'-' => Operator::Subtract,
            (b'*', _) => Operator::Multiply,
            (b'/', next) if next != b'/' => Operator::Divide,
            _ => return None,
        })
    }

    fn operand(&mut self) -> Option<Expr> {
        match self.prefix() {
            Some(prefix) => self.unary(prefix),
            None => {
                let value = self.primary()?;
                self.postfix(value, b".[(")
            }
        }
    }

    /// Peeks at the next unary operator.
    fn prefix(&self) -> Option<Operator> {
        match self.byte(0) {
            b'-' => Some(Operator::Negate),
            b'n' if self.word(0) == "not" => Some(Operator::Not),
            _ => None,
        }
    }

    fn unary(&mut self, prefix: Operator) -> Option<Expr> {
        let start = self.at;
        self.token(prefix.text().len());
        let value = self.nested(|parser| parser.binary_expression(prefix.precedence()))?;
        Some(self.make_expr(start, ExprKind::Unary(prefix, value)))
    }

    /// Parses member accesses `.a`, indices `[0]` and calls `(x)` whose first byte is in `allowed`.
    fn postfix(&mut self, mut value: Expr, allowed: &[u8]) -> Option<Expr> {
        let start = self.start_of(&value);
        while allowed.contains(&self.byte(0)) && !self.starts("..") {
            let kind = match self.byte(0) {
                b'.' => self.member_of(value)?,
                b'[' => self.index(value)?,
                _ => self.call(value)?,
            };
            value = self.make_expr(start, kind);
        }
        Some(value)
    }

    fn member_of(&mut self, value: Expr) -> Option<ExprKind> {
        self.eat(".")?;
        Some(ExprKind::Member(value, self.name()?))
    }

    fn index(&mut self, value: Expr) -> Option<ExprKind> {
        self.eat("[")?;
        let index = self.bracketed()?;
        self.eat("]")?;
        Some(ExprKind::Index(value, index))
    }

    fn call(&mut self, function: Expr) -> Option<ExprKind> {
        self.eat("(")?;
        Some(ExprKind::Call(function, self.list_until(")", Self::expression)?))
    }

    fn primary(&mut self) -> Option<Expr> {
        let start = self.at;
        let kind = match self.byte(0) {
            b'[' => return self.list(),
            b'{' => ExprKind::Record(self.body()?),
            b'(' => self.group()?,
            b'"' => return self.text(),
            b'0'..=b'9' => return self.numeric_literal(),
            _ if self.address().is_some() => return self.numeric_literal(),
            _ => match self.word(0) {
                "if" => return self.if_expression(),
                word => self.name_or_bool(word)?,
            },
        };
        Some(self.make_expr(start, kind))
    }

    fn group(&mut self) -> Option<ExprKind> {
        self.eat("(")?;
        let value = self.bracketed()?;
        self.eat(")")?;
        Some(ExprKind::Group(value))
    }

    fn name_or_bool(&mut self, word: &str) -> Option<ExprKind> {
        if !matches!(word, "true" | "false") {
            return Some(ExprKind::Name(self.name()?.text));
        }
        self.token(word.len());
        Some(ExprKind::Bool(word == "true"))
    }

    /// `[a, ..b]`.
    fn list(&mut self) -> Option<Expr> {
        let start = self.at;
        self.eat("[")?;
        let elements = self.list_until("]", Self::element)?;
        Some(self.make_expr(start, ExprKind::List(elements)))
    }

    fn element(&mut self) -> Option<(bool, Expr)> {
        Some((self.eat("..").is_some(), self.expression()?))
    }

    /// `if c then a else b`.
    fn if_expression(&mut self) -> Option<Expr> {
        let start = self.at;
        self.keyword("if")?;
        let condition = self.nested(Self::expression)?;
        let (then, otherwise) = (self.branch("then")?, self.branch("else")?);
        Some(self.make_expr(start, ExprKind::Choose(condition, then, otherwise)))
    }

    /// Parses `then` or `else` and its value. Newlines are allowed around the keyword.
    fn branch(&mut self, keyword: &str) -> Option<Expr> {
        self.newlines();
        self.keyword(keyword)?;
        self.newlines();
        self.nested(Self::expression)
    }

    /// Parses one end of a `link`: a device or a list of devices.
    pub(super) fn link_end(&mut self) -> Option<Expr> {
        if self.starts("[") {
            return self.list();
        }
        let start = self.at;
        let name = self.name()?.text;
        let first = self.make_expr(start, ExprKind::Name(name));
        self.postfix(first, b".[")
    }
}

fn second_comparison(span: Span) -> Diagnostic {
    Diagnostic::error("AIC0006", "comparisons cannot be chained")
        .at(span, "second comparison")
        .help("combine the comparisons with `and`")
}

fn is_comparison(value: &Expr) -> bool {
    matches!(&*value.kind, ExprKind::Binary(operator, ..) if operator.compares())
}
