// SPDX-License-Identifier: Apache-2.0
//! Operations that need `softfloat`: those on `long double`, conversions of 128-bit integers, and
//! everything that rounds in a program that uses `fesetround`.

use cfa::{CmpOp, ExprId, Fault, FloatFn, FloatTy, HavocOrigin, IntTy, Op, Scope, VarId};

use super::pair::{Exact, Pair};
use super::relation;
use super::softfloat::{DOWNWARD, Float, Format, TO_NEAREST, TOWARD_ZERO, UPWARD};
use crate::ast::{Binary, Range};
use crate::lower::float::float_operator;
use crate::lower::{Init, Lower, Rank, Val};
use crate::types::Type;

impl Lower<'_> {
    /// The variable that `fesetround` writes.
    pub(in crate::lower) fn rounding_variable(&mut self, range: Range) -> VarId {
        if let Some(var) = self.multiword.rounding {
            return var;
        }
        let var = self.new_var("(rounding mode)", IntTy::INT, Scope::Global, false);
        let ops =
            vec![Op::Assign { var, value: self.exprs.constant(IntTy::INT, TO_NEAREST.into()) }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        *self.multiword.rounding.insert(var)
    }

    /// Whether the rounding mode may vary here. The arithmetic of library models is exact.
    fn has_rounding_mode(&self) -> bool {
        self.file < self.library
            && !self.before_start
            && self.library_function("fesetround").is_some()
    }

    /// Whether an operator depends on the rounding mode; gcc folds constants to nearest.
    pub(in crate::lower) fn rounds_dynamically(&self, operands: &[ExprId]) -> bool {
        self.has_rounding_mode() && operands.iter().any(|word| self.exprs.as_const(*word).is_none())
    }

    fn rounding_mode(&mut self, dynamic: bool, range: Range) -> ExprId {
        if !dynamic {
            return self.exprs.constant(IntTy::INT, TO_NEAREST.into());
        }
        let var = self.rounding_variable(range);
        let mode = self.exprs.var(var, IntTy::INT);
        self.saved(mode, range)
    }

    /// Rounds to an integral value in the current mode.
    pub(in crate::lower) fn rint(&mut self, x: ExprId, format: FloatTy, range: Range) -> ExprId {
        let mut result = self.exprs.float_fn(FloatFn::RoundEven, format, x);
        if self.has_rounding_mode() {
            let mode = self.rounding_mode(true, range);
            for (code, function) in
                [(DOWNWARD, FloatFn::Floor), (UPWARD, FloatFn::Ceil), (TOWARD_ZERO, FloatFn::Trunc)]
            {
                let code = self.exprs.constant(IntTy::INT, code.into());
                let applies = self.exprs.cmp(CmpOp::Eq, mode, code);
                let rounded = self.exprs.float_fn(function, format, x);
                result = self.exprs.ite(applies, rounded, result);
            }
        }
        result
    }

    /// The result of a function that is modelled only for rounding to nearest.
    pub(in crate::lower) fn if_nearest(
        &mut self,
        name: &str,
        result: ExprId,
        range: Range,
    ) -> ExprId {
        if !self.has_rounding_mode() {
            return result;
        }
        let mode = self.rounding_mode(true, range);
        let what = format!("result of '{name}' with directed rounding").into();
        self.havoc_if(mode, result, HavocOrigin::Unmodelled { what }, range)
    }

    /// An operator in a real floating type; `None` for integer-only operators.
    pub(in crate::lower) fn soft_arithmetic(
        &mut self,
        op: Binary,
        operands: [Val; 2],
        ty: &Type,
        range: Range,
    ) -> Option<Val> {
        let (format, operands) =
            (Format::of(ty), operands.map(|value| self.assigned_words(value, ty, range)));
        if op.is_comparison() {
            let holds = self.circuit(range, |circuit| {
                let [a, b] = operands.map(|words| Float::unpack(circuit, &words, format));
                relation(op, a, b, Float::compare).id
            });
            return Some(Val::Int(holds, Type::INT));
        }
        let op = float_operator(op)?;
        let mode = self.rounding_mode(self.rounds_dynamically(&operands.concat()), range);
        let words = self.circuit(range, |circuit| {
            let [a, b] = operands.map(|words| Float::unpack(circuit, &words, format));
            let mode = circuit.input(mode);
            a.apply(op, b, mode).round(format, mode)
        });
        Some(self.value_of_words(&words, ty, range))
    }

    /// Converts between real types; the target is not `_Bool`.
    pub(in crate::lower) fn convert_real(&mut self, value: Val, to: &Type, range: Range) -> Val {
        let (from, words) = (value.ty(), self.words(value, range));
        let mode = self.rounding_mode(to.is_float() && self.rounds_dynamically(&words), range);
        let words = self.circuit(range, |circuit| {
            let number = match (from.integer(), to.integer()) {
                (Some(from), Some(_)) => return Pair::input(circuit, &words, from.signed).words(),
                (Some(from), None) => Float::of_integer(Exact::input(circuit, &words, from.signed)),
                (None, _) => Float::unpack(circuit, &words, Format::of(&from)),
            };
            let Some(to) = to.integer() else {
                return number.round(Format::of(to), circuit.input(mode));
            };
            let exact = number.truncated();
            let invalid = exact.exceeds(to);
            circuit.guard(Fault::FloatToInteger, || invalid);
            exact.wrapped().undefined_if(invalid, "out-of-range conversion to an integer").words()
        });
        self.value_of_words(&words, to, range)
    }

    /// Replaces the `long double` operands of a classification or comparison macro by `double`s of
    /// the same class and sign, or in the same order.
    pub(in crate::lower) fn narrow_for_predicate(&mut self, values: &mut [Val], range: Range) {
        let (extended, double) = (Type::long_double(self.machine), self.float_type(FloatTy::F64));
        if values.iter().all(|value| value.ty() != extended) {
            return;
        }
        let first = if values.len() == 2 { 0 } else { values.len() - 1 };
        let operands: Vec<_> = values[first..]
            .iter()
            .map(|value| self.assigned_words(value.clone(), &extended, range))
            .collect();
        let [one, infinity, nan] = [1.0, f64::INFINITY, f64::NAN.abs()].map(f64::to_bits);
        let words = self.circuit(range, |circuit| {
            let x = Float::unpack(circuit, &operands[0], Format::EXTENDED);
            let (negative, magnitude) = if let Some(other) = operands.get(1) {
                let y = Float::unpack(circuit, other, Format::EXTENDED);
                let (less, equal) = x.compare(y);
                (less, (x.nan | y.nan).select(nan, equal.select(0, one)))
            } else {
                let finite = x.significand.high.top_bit().select(one, x.significand.any().word());
                (x.negative, x.nan.select(nan, x.infinite.select(infinity, finite)))
            };
            [(magnitude | negative.select(1 << 63, 0)).id, circuit.word(0).id]
        });
        for (value, word) in values[first..].iter_mut().zip(words) {
            *value = Val::Int(word, double.clone());
        }
    }
}
