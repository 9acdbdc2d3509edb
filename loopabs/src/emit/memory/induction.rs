// SPDX-License-Identifier: Apache-2.0
//! Guesses induction variables, bounds on the number of iterations, and stores that sweep an array.

use c_syntax::ast::{Binary, Expr, ExprRef, Range, Unary};

use super::body::{Body, Store};
use super::frames::guarded;
use super::unit::contains;

/// The stores of successive iterations, at a constant distance.
pub(super) struct Sweep {
    /// The address in the first iteration.
    pub(super) first: String,
    /// The distance in bytes.
    stride: String,
    /// The bytes of one store.
    width: String,
    is_descending: bool,
}

impl Sweep {
    /// The start and the size of the range that covers the iterations 0 to `last`.
    pub(super) fn hull(&self, first: &str, last: &str) -> (String, String) {
        let distance = format!("{last} * {}", self.stride);
        let start = match self.is_descending {
            true => format!("{first} - (long long)({distance})"),
            false => first.to_owned(),
        };
        (start, format!("({distance} + {})", self.width))
    }
}

/// A conjunct of the loop condition that compares a variable with an invariant expression.
struct Comparison<'a> {
    name: &'a str,
    /// What is added to the variable after it is read.
    after: i64,
    op: Binary,
    /// `None` for zero.
    limit: Option<ExprRef>,
}

pub(super) struct Induction<'b, 'a> {
    body: &'b Body<'a>,
    conjuncts: Vec<ExprRef>,
    /// The body without the clauses of the loop.
    statement: Range,
    prefix: &'b str,
}

impl<'b, 'a> Induction<'b, 'a> {
    pub(super) fn new(
        body: &'b Body<'a>,
        cond: Option<ExprRef>,
        statement: Range,
        prefix: &'b str,
    ) -> Self {
        let (mut conjuncts, mut rest) = (Vec::new(), Vec::from_iter(cond));
        while let Some(next) = rest.pop() {
            match *body.unit.ast.expr(next) {
                Expr::Binary(Binary::And, left, right) => rest.extend([right, left]),
                _ => conjuncts.push(next),
            }
        }
        Self { body, conjuncts, statement, prefix }
    }

    fn is_in_statement(&self, expr: ExprRef) -> bool {
        contains(self.statement, self.body.unit.ast.expr_range(expr))
    }

    /// What each iteration adds to a variable, if that is a constant other than 0.
    pub(super) fn step(&self, name: &str) -> Option<i64> {
        let added = |&it: &ExprRef| {
            let is_certain = !self.is_in_statement(it) || self.body.is_unconditional(it);
            self.body.increment(it).filter(|_| is_certain)
        };
        let sum: Option<i64> = self.body.variables.get(name)?.iter().map(added).sum();
        sum.filter(|step| *step != 0)
    }

    fn comparisons(&self) -> impl Iterator<Item = Comparison<'a>> {
        let compare = |operand, op, limit: Option<ExprRef>| {
            let used = self.body.variable_use(operand)?;
            let is_varying = self.body.variables.contains_key(used.name);
            (is_varying && limit.is_none_or(|limit| self.body.is_invariant(limit)))
                .then_some(Comparison { name: used.name, after: used.after, op, limit })
        };
        self.conjuncts.iter().filter_map(move |&it| match *self.body.unit.ast.expr(it) {
            Expr::Binary(op, left, right) if op.is_comparison() => {
                let mirrored = match op {
                    Binary::Lt => Binary::Gt,
                    Binary::Le => Binary::Ge,
                    Binary::Gt => Binary::Lt,
                    Binary::Ge => Binary::Le,
                    _ => op,
                };
                compare(left, op, Some(right)).or_else(|| compare(right, mirrored, Some(left)))
            }
            _ => compare(it, Binary::Ne, None),
        })
    }

    /// How a variable that only moves towards a limit compares with its first value.
    pub(super) fn monotone(&self, name: &str) -> Option<&'static str> {
        let moves = |sign: i64| {
            let mut added = self.body.variables[name].iter().map(|it| self.body.increment(*it));
            added.all(|added| added.is_some_and(|added| added.signum() == sign))
        };
        self.comparisons().filter(|it| it.name == name).find_map(|it| match it.op {
            Binary::Lt | Binary::Le if moves(1) => Some(">="),
            Binary::Gt | Binary::Ge if moves(-1) => Some("<="),
            _ => None,
        })
    }

    /// Upper bounds on the number of iterations that follow the first one.
    pub(super) fn bounds(&self) -> Vec<String> {
        self.comparisons().filter_map(|comparison| self.bound(&comparison)).collect()
    }

    fn bound(&self, &Comparison { name, after, op, limit }: &Comparison<'_>) -> Option<String> {
        let (unit, step) = (self.body.unit, self.step(name)?);
        let is_pointer = unit.is_address(self.body.variables[name][0]);
        let (symbol, excluded) = match (op, step > 0) {
            (Binary::Lt, true) => ("<", 1),
            (Binary::Le, true) => ("<=", 0),
            (Binary::Gt, false) => (">", 1),
            (Binary::Ge, false) => (">=", 0),
            (Binary::Ne, _) if limit.is_some() || !is_pointer => ("!=", 1),
            _ => return None,
        };
        let end = limit.map_or("0".to_owned(), |limit| format!("({})", unit.spelling(limit)));
        // The value that the first test after an iteration reads.
        let (first, added) = (format!("{}first_{name}", self.prefix), step - after);
        let (tested, cast) = match is_pointer {
            true => (format!("({first} + {added})"), format!("(__typeof__({name}))")),
            false => (
                format!("(__typeof__({name}))((unsigned long long){first} + {added})"),
                "(unsigned long long)".to_owned(),
            ),
        };
        let (low, high) = if step > 0 { (&tested, &end) } else { (&end, &tested) };
        let distance = format!("(unsigned long long)({cast}{high} - {cast}{low})");
        let bound = format!(
            "({tested} {symbol} {end} ? ({distance} - {excluded}) / {} + 1 : 0)",
            step.abs()
        );
        Some(limit.map_or(bound.clone(), |limit| guarded(self.body, limit, bound)))
    }

    /// The last conjuncts of the condition, as far as they have no side effects.
    pub(super) fn retained_conditions(&self) -> Vec<String> {
        let impure = self.conjuncts.iter().rposition(|it| !self.body.is_pure(*it));
        let pure = &self.conjuncts[impure.map_or(0, |last| last + 1)..];
        pure.iter().map(|it| self.body.unit.spelling(*it)).collect()
    }

    /// The sweep of a store that each iteration makes at `a[v]`, `*v`, `v[c]` or `v + c`.
    pub(super) fn sweep(&self, store: Store) -> Option<Sweep> {
        let (body, unit) = (self.body, self.body.unit);
        let (whole, width) = match store {
            Store::Lvalue(lvalue) => (lvalue, format!("sizeof({})", unit.spelling(lvalue))),
            Store::Bytes { pointer, size } => (pointer, body.constant(size)?.to_string()),
        };
        let (pointer, index) = match (store, unit.ast.expr(whole)) {
            (Store::Lvalue(_), &Expr::Unary(Unary::Deref, pointer)) => (pointer, None),
            (Store::Lvalue(_), &Expr::Index(pointer, index))
            | (Store::Bytes { .. }, &Expr::Binary(Binary::Add, pointer, index)) => {
                (pointer, Some(index))
            }
            (Store::Lvalue(_), _) => return None,
            (Store::Bytes { .. }, _) => (whole, None),
        };
        let (moving, fixed) = match index {
            Some(index) if body.is_invariant(pointer) => (index, Some(pointer)),
            _ => (pointer, index),
        };
        let used = body.variable_use(moving)?;
        let step = self.step(used.name)?;
        let is_regular = self.is_in_statement(whole) && body.is_unconditional(whole);
        if !is_regular || fixed.is_some_and(|fixed| !body.is_invariant(fixed)) {
            return None;
        }
        let is_earlier = |it: &&ExprRef| {
            self.is_in_statement(**it)
                && unit.ast.expr_range(**it).1 <= unit.ast.expr_range(whole).0
        };
        let earlier = body.variables[used.name].iter().filter(is_earlier);
        let added = earlier.filter_map(|it| body.increment(*it)).sum::<i64>() + used.before;
        let value = format!("({} + {added})", used.name);
        let first = fixed.map_or(value.clone(), |fixed| {
            guarded(body, fixed, format!("({}) + {value}", unit.spelling(fixed)))
        });
        let stride = format!("{} * sizeof *({})", step.abs(), unit.spelling(pointer));
        Some(Sweep { first, stride, width, is_descending: step < 0 })
    }
}
