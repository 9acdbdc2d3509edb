// SPDX-License-Identifier: Apache-2.0
//! Evaluates expressions over terms, and finds the cut that would make the result more precise.

use std::cell::Cell;

use cfa::{BinOp, CmpOp, Expr, ExprKind, IntTy, Undefined, VarId};
use cpa_core::evaluator::Evaluator;
use numeric::{ValueInterval, cmp_value};

use crate::valuation::{Cut, Term, Valuation, Value};

#[derive(Clone, Copy)]
pub(crate) enum Operand {
    /// The exact value.
    Term(Term),
    /// A superset of the values.
    Range(ValueInterval),
}

pub(crate) struct Evaluation<'a> {
    valuation: &'a Valuation,
    /// The first cut that would have decided an operator.
    pub(crate) cut: Cell<Option<Cut>>,
    pub(crate) may_be_undefined: bool,
}

impl<'a> Evaluation<'a> {
    pub(crate) fn new(valuation: &'a Valuation) -> Self {
        Self { valuation, cut: Cell::new(None), may_be_undefined: false }
    }

    /// Proposes a [cut](Term::cut), and leaves the operator to interval arithmetic.
    fn propose(&self, term: Term, thresholds: &[i128]) -> Option<Operand> {
        self.cut.set(self.cut.get().or_else(|| term.cut(&self.valuation.symbols, thresholds)));
        None
    }

    fn convert(&self, term: Term, ty: IntTy) -> Option<Operand> {
        let symbols = &self.valuation.symbols;
        let range = symbols[term.symbol].range;
        if ty.bits <= term.ty.bits {
            (range.high - range.low < 1 << ty.bits).then_some(Operand::Term(Term { ty, ..term }))
        } else if term.unwrapped(symbols).is_some() {
            Some(Operand::Term(Term { ty, offset: term.shift(symbols), ..term }))
        } else {
            self.propose(term, &[])
        }
    }

    /// Applies an operator to a term and a constant.
    fn with_constant(
        &self,
        kind: &ExprKind,
        term: Term,
        constant: i128,
        is_term_left: bool,
    ) -> Option<Operand> {
        let plus = |n| Some(Operand::Term(Term { offset: term.ty.wrap(term.offset + n), ..term }));
        match (kind, is_term_left) {
            (ExprKind::Binary(BinOp::Add, ..), _) => plus(constant),
            (ExprKind::Binary(BinOp::Sub, ..), true) => plus(-constant),
            (ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, ..), _) => {
                self.propose(term, &[constant, constant + 1])
            }
            (ExprKind::Cmp(op, ..), _) => {
                self.propose(term, &[constant + i128::from((*op == CmpOp::Le) == is_term_left)])
            }
            _ => None,
        }
    }

    /// Applies an operator to two terms with the same symbol and type.
    fn with_itself(&self, kind: &ExprKind, left: Term, right: Term) -> Option<Operand> {
        let symbols = &self.valuation.symbols;
        let difference = left.ty.wrap(left.offset - right.offset);
        let result = match *kind {
            ExprKind::Binary(BinOp::Sub, ..) => difference,
            ExprKind::Cmp(op @ (CmpOp::Eq | CmpOp::Ne), ..) => cmp_value(op, difference, 0).into(),
            ExprKind::Cmp(op, ..) => match (left.unwrapped(symbols), right.unwrapped(symbols)) {
                (Some(left), Some(right)) => cmp_value(op, left.low, right.low).into(),
                (None, _) => return self.propose(left, &[]),
                (_, None) => return self.propose(right, &[]),
            },
            _ => return None,
        };
        Some(Operand::Range(ValueInterval::constant(result)))
    }
}

impl Evaluator for Evaluation<'_> {
    type Value = Operand;

    fn variable(&mut self, var: VarId, ty: IntTy) -> Operand {
        match self.valuation.get(var) {
            None => Operand::Range(ValueInterval::top(ty)),
            Some(value) => match (value, value.bounds(&self.valuation.symbols)) {
                (Value::Term(term), bounds) if bounds.low < bounds.high => Operand::Term(term),
                (_, bounds) => Operand::Range(ValueInterval::Int(bounds)),
            },
        }
    }

    fn embed(&self, interval: ValueInterval) -> Operand {
        Operand::Range(interval)
    }

    fn bounds(&self, value: &Operand, _: IntTy) -> ValueInterval {
        match *value {
            Operand::Term(term) => ValueInterval::Int(term.bounds(&self.valuation.symbols)),
            Operand::Range(range) => range,
        }
    }

    fn apply(&mut self, expr: &Expr, operands: &[Operand]) -> Option<Operand> {
        let kind = &expr.kind;
        match *operands {
            [Operand::Term(term)] if matches!(kind, ExprKind::Cast(_)) => {
                self.convert(term, expr.ty)
            }
            [Operand::Term(term), Operand::Range(other)] => {
                self.with_constant(kind, term, other.as_constant()?, true)
            }
            [Operand::Range(other), Operand::Term(term)] => {
                self.with_constant(kind, term, other.as_constant()?, false)
            }
            [Operand::Term(a), Operand::Term(b)] if (a.symbol, a.ty) == (b.symbol, b.ty) => {
                self.with_itself(kind, a, b)
            }
            _ => None,
        }
    }

    fn is_nonzero(&self, value: &Operand, ty: IntTy) -> Option<bool> {
        if let Operand::Term(term) = *value {
            self.propose(term, &[0, 1]);
        }
        self.bounds(value, ty).truth()
    }

    fn undefined(&mut self, _: Undefined) {
        self.may_be_undefined = true;
    }
}
