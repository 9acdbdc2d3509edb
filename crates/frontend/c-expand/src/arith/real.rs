// SPDX-License-Identifier: Apache-2.0
//! Operations that need `softfloat`: those on `long double`, conversions of 128-bit integers, and
//! everything that rounds in a program that uses `fesetround`.

use crate::{Emitter, Val};
use c_sema::types::Type;
use c_syntax::ast::Binary;
use cfa::{CmpOp, ExprId, Fault, FloatFn, FloatOp, FloatTy, HavocOrigin, IntTy};

use crate::arith::circuit::circuit;
use crate::arith::operators::relation;
use crate::arith::pair::{Exact, Pair};
use crate::arith::softfloat::{DOWNWARD, Float, Format, TO_NEAREST, TOWARD_ZERO, UPWARD};

/// Whether an operation on `operands` must use the run-time rounding mode: the mode may vary here,
/// and the compiler does not fold the operation.
pub(crate) fn rounds_dynamically(out: &mut impl Emitter, operands: &[ExprId]) -> bool {
    out.rounding_mode().is_some()
        && (operands.iter().any(|word| out.exprs().as_const(*word).is_none())
            || !out.folds_constants())
}

/// The rounding mode for an operation on `operands`: the run-time mode if `rounds_dynamically`
/// holds, and otherwise to nearest.
fn mode_for(out: &mut impl Emitter, operands: &[ExprId]) -> ExprId {
    match out.rounding_mode() {
        Some(mode) if rounds_dynamically(out, operands) => out.saved(mode),
        _ => out.exprs().constant(IntTy::INT, TO_NEAREST.into()),
    }
}

/// Rounds to an integral value in the current mode.
pub fn rint(out: &mut impl Emitter, x: ExprId, format: FloatTy) -> ExprId {
    let mut result = out.exprs().float_fn(FloatFn::RoundEven, format, x);
    if let Some(mode) = out.rounding_mode() {
        let mode = out.saved(mode);
        for (code, function) in
            [(DOWNWARD, FloatFn::Floor), (UPWARD, FloatFn::Ceil), (TOWARD_ZERO, FloatFn::Trunc)]
        {
            let code = out.exprs().constant(IntTy::INT, code.into());
            let applies = out.exprs().cmp(CmpOp::Eq, mode, code);
            let rounded = out.exprs().float_fn(function, format, x);
            result = out.exprs().ite(applies, rounded, result);
        }
    }
    result
}

/// Yields `result` if the run-time rounding mode is to nearest, and an unmodelled value otherwise.
/// `name` is the library function, whose model covers only that mode.
pub fn if_nearest(out: &mut impl Emitter, name: &str, result: ExprId) -> ExprId {
    let Some(mode) = out.rounding_mode() else { return result };
    let what = format!("result of '{name}' with directed rounding").into();
    out.havoc_if(mode, result, HavocOrigin::Unmodelled { what })
}

/// Lowers an operator in the real floating type `ty` to integer operations (software floating
/// point); `None` for integer-only operators.
pub(crate) fn soft_arithmetic(
    out: &mut impl Emitter,
    op: Binary,
    operands: [Val; 2],
    ty: &Type,
) -> Option<Val> {
    let (format, operands) = (Format::of(ty), operands.map(|value| out.assigned_words(value, ty)));
    if op.is_comparison() {
        let holds = circuit(out, |circuit| {
            let [a, b] = operands.map(|words| Float::unpack(circuit, &words, format));
            relation(op, a, b, Float::compare).id
        });
        return Some(out.int_value(holds));
    }
    let op = float_operator(op)?;
    let mode = mode_for(out, &operands.concat());
    // A compiler that folds constants need not get the NaN of the processor. In a function, gcc folds
    // no invalid operation.
    let is_never_folded = out.options().dialect.compiler == cfa::Compiler::Gcc && !out.is_static();
    // gcc moves the sign of a constant even without optimisation, as in `x * -1.0L`.
    let mut heads = operands.iter().filter_map(|words| out.exprs().as_const(*words.last()?));
    let may_move_sign = op != FloatOp::Add && heads.any(|bits| bits >> format.sign_bit() & 1 == 1);
    let is_on_x87 = out.is_concrete()
        && !may_move_sign
        && (is_never_folded
            || operands.iter().flatten().any(|&word| out.exprs().as_const(word).is_none()));
    let words = circuit(out, |circuit| {
        let [a, b] = operands.map(|words| Float::unpack(circuit, &words, format));
        let mode = circuit.input(mode);
        a.apply(op, b, mode).round(format, mode, is_on_x87.then(|| a.x87_nan(b)))
    });
    Some(out.value_of_words(&words, ty))
}

/// Converts between integer and real floating types, including multiword types, by integer
/// operations alone. `to` must not be `_Bool`.
pub(crate) fn convert_real(out: &mut impl Emitter, value: Val, to: &Type) -> Val {
    let (from, words) = (value.ty(), out.words(value));
    let mode = mode_for(out, if to.is_float() { &words } else { &[] });
    let is_concrete = out.is_concrete();
    let words = circuit(out, |circuit| {
        let number = match (from.integer(), to.integer()) {
            (Some(from), Some(_)) => return Pair::input(circuit, &words, from.signed).words(),
            (Some(from), None) => Float::of_integer(Exact::input(circuit, &words, from.signed)),
            (None, _) => Float::unpack(circuit, &words, Format::of(&from)),
        };
        let Some(to) = to.integer() else {
            let nan = is_concrete.then(|| number.x87_nan(number));
            return number.round(Format::of(to), circuit.input(mode), nan);
        };
        let exact = number.truncated();
        let invalid = exact.exceeds(to);
        circuit.guard(Fault::FloatToInteger, || invalid);
        exact.wrapped().undefined_if(invalid, "out-of-range conversion to an integer").words()
    });
    out.value_of_words(&words, to)
}

/// Replaces the `long double` operands of a classification or comparison macro by `double`s of
/// the same class and sign, or in the same order.
pub fn narrow_for_predicate(out: &mut impl Emitter, values: &mut [Val]) {
    let (extended, double) =
        (Type::long_double(out.machine()), Type::of_format(FloatTy::F64, out.machine()));
    if !extended.is_multiword() || values.iter().all(|value| value.ty() != extended) {
        return;
    }
    let first = if values.len() == 2 { 0 } else { values.len() - 1 };
    let operands: Vec<_> =
        values[first..].iter().map(|value| out.assigned_words(value.clone(), &extended)).collect();
    let [one, infinity, nan] = [1.0, f64::INFINITY, f64::NAN.abs()].map(f64::to_bits);
    let words = circuit(out, |circuit| {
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

/// The floating-point operation of an arithmetic operator.
pub(crate) fn float_operator(op: Binary) -> Option<FloatOp> {
    match op {
        Binary::Add => Some(FloatOp::Add),
        Binary::Sub => Some(FloatOp::Sub),
        Binary::Mul => Some(FloatOp::Mul),
        Binary::Div => Some(FloatOp::Div),
        _ => None,
    }
}
