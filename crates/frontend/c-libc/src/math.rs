// SPDX-License-Identifier: Apache-2.0
//! Models of `<math.h>` (C11 7.12, F.10) and the corresponding builtins. Exact functions become
//! expressions; the others return an unmodelled value, on which no counterexample may depend.
//!
//! Floating-point exceptions are not modelled.

use c_expand::Val;
use c_expand::arith::in_format;
use c_sema::types::{Type, double_format, int};
use c_spec::Fact;
use c_syntax::ast::{Binary, Expr};
use cfa::{BinOp, CmpOp, ExprId, FloatFn, FloatOp, FloatTy, IntTy, MachineModel, Op};

use crate::caller::{any_result, clobber_errno, or_unsupported};
use crate::{Call, Caller, Usage};

const EDOM: i128 = 33;

/// The model of a mathematical function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Math {
    /// A function that is computed exactly and whose operands and result have one format, such as
    /// `sqrt`. The name lacks the suffix `f`.
    Number(&'static str, FloatTy),
    /// A function that returns an infinity or a NaN, such as `__builtin_inf`.
    Constant(&'static str, FloatTy),
    /// Rounding to an integer of the given width in bits; 0 means `long`.
    ToInteger(FloatFn, FloatTy, u32),
    /// A type-generic classification or comparison.
    Predicate(&'static str),
    /// A function with implementation-defined accuracy, such as `sin`, whose result is unmodelled.
    Inexact(FloatTy),
}

/// The mathematical functions that are computed exactly, each with its number of arguments.
const EXACT: [(&str, usize); 13] = [
    ("fabs", 1),
    ("sqrt", 1),
    ("floor", 1),
    ("ceil", 1),
    ("trunc", 1),
    ("round", 1),
    ("rint", 1),
    ("nearbyint", 1),
    ("roundeven", 1),
    ("copysign", 2),
    ("fmin", 2),
    ("fmax", 2),
    ("fdim", 2),
];

const PREDICATES: [(&str, usize); 15] = [
    ("isnan", 1),
    ("isinf", 1),
    ("isinf_sign", 1),
    ("isfinite", 1),
    ("finite", 1),
    ("isnormal", 1),
    ("signbit", 1),
    ("fpclassify", 1),
    ("fpclassify", 6),
    ("isgreater", 2),
    ("isgreaterequal", 2),
    ("isless", 2),
    ("islessequal", 2),
    ("islessgreater", 2),
    ("isunordered", 2),
];

/// The functions that round to an integer type, with the fields of [`Math::ToInteger`].
const TO_INTEGER: [(&str, FloatFn, u32); 4] = [
    ("lround", FloatFn::Round, 0),
    ("llround", FloatFn::Round, 64),
    ("lrint", FloatFn::RoundEven, 0),
    ("llrint", FloatFn::RoundEven, 64),
];

/// The functions that return a NaN or an infinity, each with its number of arguments.
const CONSTANTS: [(&str, usize); 4] = [("nan", 1), ("nans", 1), ("inf", 0), ("huge_val", 0)];

/// The names of the modelled functions, without the prefix `__builtin_`.
pub(crate) fn functions() -> impl Iterator<Item = String> {
    let stems = EXACT.into_iter().chain(CONSTANTS).map(|(name, _)| name);
    let inexact = Fact::Inexact.functions().iter().copied();
    let stems = stems.chain(inexact).chain(TO_INTEGER.map(|(name, ..)| name));
    stems
        .flat_map(|stem| [stem.to_owned(), format!("{stem}f")])
        .chain(PREDICATES.map(|(name, _)| name.to_owned()))
}

/// Whether a function of `<math.h>` returns another type than `int`. Compilers know its prototype even if the
/// program does not declare it.
pub fn needs_prototype(name: &str) -> bool {
    !PREDICATES.iter().any(|(own, _)| *own == name) && functions().any(|own| own == name)
}

/// Looks up the model of a bodyless function by name and arity.
fn known(name: &str, args: usize, machine: MachineModel) -> Option<Math> {
    let plain = name.strip_prefix("__builtin_").or_else(|| name.strip_prefix("__")).unwrap_or(name);
    let formats =
        [(plain, double_format(machine)), (plain.strip_suffix('f').unwrap_or(""), FloatTy::F32)];
    for (stem, format) in formats {
        if let Some((exact, _)) =
            EXACT.iter().find(|(exact, count)| *exact == stem && *count == args)
        {
            return Some(Math::Number(exact, format));
        }
        let is_constant = |(constant, count): &&(&str, usize)| *constant == stem && *count == args;
        // C has no functions `inf` and `huge_val`.
        if let Some((constant, _)) = CONSTANTS.iter().find(is_constant)
            && (stem == "nan" || plain != name)
        {
            return Some(Math::Constant(constant, format));
        }
        if let (Some((_, function, bits)), 1) =
            (TO_INTEGER.into_iter().find(|(known, ..)| *known == stem), args)
        {
            return Some(Math::ToInteger(function, format, bits));
        }
        if Fact::Inexact.holds_for(stem) {
            return Some(Math::Inexact(format));
        }
        // `__isnanf` and `__finitef` of older libraries, `__builtin_isnan`, and macros that were
        // not expanded.
        if let Some((predicate, _)) = PREDICATES
            .iter()
            .find(|(p, count)| (*p == stem || plain.strip_suffix('l') == Some(p)) && *count == args)
        {
            // glibc's function returns the sign of the infinity.
            let signed = *predicate == "isinf" && !name.starts_with("__builtin_");
            return Some(Math::Predicate(if signed { "isinf_sign" } else { predicate }));
        }
    }
    None
}

/// Expands a call of a mathematical function; `None` for other functions.
pub(crate) fn math(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let Call { name, args, usage, .. } = *call;
    let math = known(name, args.len(), out.machine()).filter(|math| is_declared_as(call, *math))?;
    let mut values = out.values(call.declared.as_ref().map_or(&[], |ty| &ty.params));
    let signbit = match values.first().map(Val::ty) {
        Some(Type::Float(4, _)) => "signbitf",
        Some(Type::Float(10.., _)) => "signbitl",
        _ => "signbit",
    };
    match math {
        Math::Predicate(_) => c_expand::arith::narrow_for_predicate(out, &mut values),
        Math::Number(_, format) | Math::ToInteger(_, format, _) => {
            for value in values.iter_mut().filter(|value| value.is_multiword()) {
                *value = out.convert(value.clone(), &Type::of_format(format, out.machine()));
            }
        }
        Math::Constant(..) | Math::Inexact(_) => {}
    }
    out.call_site(name);
    math_errors(out, math, &values);
    let result = math_value(out, call, math, values);
    Some(match result {
        // GCC returns different bits for true, depending on the format and the instruction set.
        Some(Val::Int(negative, ty))
            if math == Math::Predicate("signbit") && usage > Usage::Truth && !out.is_static() =>
        {
            let chosen = out.implementation_choice(signbit, &ty);
            let is_true = out.exprs().and(negative, chosen);
            Val::Int(out.exprs().ite(is_true, chosen, negative), ty)
        }
        result => or_unsupported(out, name, result),
    })
}

/// Writes `errno` where a domain or range error may occur (C17 7.12.1).
fn math_errors(out: &mut impl Caller, math: Math, values: &[Val]) {
    match (math, values) {
        _ if !out.is_linked("__errno_set") || out.is_static() => {}
        (Math::Number("sqrt", _), _) if out.options().has_fast_math => clobber_errno(out),
        (Math::Number("sqrt", format), [value @ Val::Int(..)]) => {
            let (x, zero) =
                (in_format(out, value.clone(), format), out.exprs().constant(format.bits(), 0));
            let negative = out.exprs().float_cmp(CmpOp::Lt, format, x, zero);
            let code = out.int_constant(EDOM);
            out.when(negative, |out| out.call_model("__errno_set", vec![code]));
        }
        (Math::Number("fdim", _) | Math::Inexact(_) | Math::ToInteger(..), _) => clobber_errno(out),
        _ => {}
    }
}

/// Whether the declared result type is floating exactly if that of the model `math` is. Parameters
/// are not compared.
fn is_declared_as(call: &Call<'_>, math: Math) -> bool {
    let number = matches!(math, Math::Number(..) | Math::Constant(..) | Math::Inexact(_));
    match &call.declared {
        Some(ty) => ty.ret.is_float() == number,
        // An undeclared function returns `int`, unless it is a builtin.
        None => call.name.starts_with("__builtin_") || !number,
    }
}

/// Applies a model to evaluated arguments; `None` if their format is not modelled.
fn math_value(out: &mut impl Caller, call: &Call<'_>, math: Math, values: Vec<Val>) -> Option<Val> {
    let Call { name, args, .. } = *call;
    let known = |value: &Val| matches!(value, Val::Int(_, ty) if !ty.is_pointer_like());
    match math {
        Math::Constant("inf" | "huge_val", format) => {
            let bits = infinity(format);
            Some(out.constant(bits, Type::of_format(format, out.machine())))
        }
        // The string argument selects the NaN payload.
        Math::Constant(function, format) => match call.ast.expr(args[0]) {
            Expr::Str(text) if matches!(*text, "\"\"" | "\"0\"") && function == "nan" => {
                Some(out.constant(quiet_nan(format), Type::of_format(format, out.machine())))
            }
            _ => Some(any_result(out, name, &Type::of_format(format, out.machine()))),
        },
        Math::Inexact(format) => {
            Some(any_result(out, name, &Type::of_format(format, out.machine())))
        }
        _ if !values.iter().all(known) => None,
        Math::Number(function, format) => {
            let numbers: Vec<ExprId> =
                values.into_iter().map(|value| in_format(out, value, format)).collect();
            let expr = number(out, function, format, &numbers);
            Some(Val::Int(expr, Type::of_format(format, out.machine())))
        }
        Math::ToInteger(function, format, bits) => {
            let value = values.into_iter().next()?;
            let expr = in_format(out, value, format);
            let expr = match function {
                FloatFn::RoundEven => c_expand::arith::rint(out, expr, format),
                _ => out.exprs().float_fn(function, format, expr),
            };
            let ty = int(if bits == 0 { out.machine().long_bits } else { bits }, true);
            let storage = ty.storage(out.machine()).expect("an integer type");
            // Out of range the result is unspecified, not undefined; on x86 it is the minimum.
            Some(Val::Int(integer_or_least(out, expr, format, storage), ty))
        }
        Math::Predicate(function) => predicate(out, function, values),
    }
}

/// Converts an integral number to the signed type `storage`, or gives its minimum if it does not fit.
pub(crate) fn integer_or_least(
    out: &mut impl Caller,
    expr: ExprId,
    format: FloatTy,
    storage: IntTy,
) -> ExprId {
    let least = out.exprs().constant(storage, storage.min());
    let low = out.exprs().float_from_int(format, least);
    let high = magnitude(out, low, format);
    let above = out.exprs().float_cmp(CmpOp::Le, format, low, expr);
    let below = out.exprs().float_cmp(CmpOp::Lt, format, expr, high);
    let fits = out.exprs().and(above, below);
    let expr = out.exprs().ite(fits, expr, low);
    out.exprs().float_to_int(format, expr, storage)
}

fn number(out: &mut impl Caller, function: &str, format: FloatTy, args: &[ExprId]) -> ExprId {
    let x = args[0];
    let rounding = match function {
        "floor" => Some(FloatFn::Floor),
        "ceil" => Some(FloatFn::Ceil),
        "trunc" => Some(FloatFn::Trunc),
        "round" => Some(FloatFn::Round),
        "roundeven" => Some(FloatFn::RoundEven),
        _ => None,
    };
    if let Some(rounding) = rounding {
        return out.exprs().float_fn(rounding, format, x);
    }
    match function {
        "sqrt" => {
            let root = out.exprs().float_fn(FloatFn::Sqrt, format, x);
            c_expand::arith::if_nearest(out, function, root)
        }
        "rint" | "nearbyint" => c_expand::arith::rint(out, x, format),
        "fabs" => magnitude(out, x, format),
        "copysign" => {
            let sign = sign_bit(out, format);
            let sign = out.exprs().binary(BinOp::BitAnd, args[1], sign);
            let magnitude = magnitude(out, x, format);
            out.exprs().binary(BinOp::BitOr, magnitude, sign)
        }
        "fdim" => {
            // A NaN operand propagates through the subtraction.
            let below = out.exprs().float_cmp(CmpOp::Le, format, x, args[1]);
            let zero = out.exprs().constant(format.bits(), 0);
            let difference = out.exprs().float(FloatOp::Sub, format, x, args[1]);
            let difference = c_expand::arith::if_nearest(out, function, difference);
            out.exprs().ite(below, zero, difference)
        }
        "fmin" | "fmax" => extremum(out, function == "fmin", format, x, args[1]),
        _ => unreachable!("all functions of the table are here"),
    }
}

/// Computes `fmin(x, y)` if `least`, and otherwise `fmax(x, y)` (C11 F.10.9). A NaN argument is
/// ignored, and the choice between zeros of opposite sign is unspecified.
fn extremum(out: &mut impl Caller, least: bool, format: FloatTy, x: ExprId, y: ExprId) -> ExprId {
    let (small, large) = if least { (x, y) } else { (y, x) };
    let takes_x = out.exprs().float_cmp(CmpOp::Lt, format, small, large);
    let takes_y = out.exprs().float_cmp(CmpOp::Lt, format, large, small);
    let x_is_number = out.exprs().float_cmp(CmpOp::Eq, format, x, x);
    let other = out.exprs().ite(x_is_number, x, y);
    let else_y = out.exprs().ite(takes_y, y, other);
    let value = out.exprs().ite(takes_x, x, else_y);

    // Only zeros are equal and have different bits.
    let equal = out.exprs().float_cmp(CmpOp::Eq, format, x, y);
    let differ = out.exprs().cmp(CmpOp::Ne, x, y);
    let tie = out.exprs().and(equal, differ);
    if out.exprs().as_const(tie) == Some(0) {
        return value;
    }
    let var = out.temporary(&Type::of_format(format, out.machine()));
    out.emit(Op::Assign { var, value });
    out.when(tie, |out| {
        let name = if least { "fmin" } else { "fmax" };
        let chosen = any_result(out, &format!("{name} of zeros of different signs"), &Type::Bool);
        let chosen = out.condition(chosen);
        let value = out.exprs().ite(chosen, x, y);
        out.emit(Op::Assign { var, value });
    });
    out.exprs().var(var, format.bits())
}

fn sign_bit(out: &mut impl Caller, format: FloatTy) -> ExprId {
    out.exprs().constant(format.bits(), 1 << (format.bits().bits - 1))
}

/// Clears the sign bit.
fn magnitude(out: &mut impl Caller, expr: ExprId, format: FloatTy) -> ExprId {
    let ty = format.bits();
    let mask = out.exprs().constant(ty, ty.max() >> 1);
    out.exprs().binary(BinOp::BitAnd, expr, mask)
}

fn predicate(out: &mut impl Caller, function: &str, mut values: Vec<Val>) -> Option<Val> {
    let comparison = match function {
        "isgreater" => Some(Binary::Gt),
        "isgreaterequal" => Some(Binary::Ge),
        "isless" => Some(Binary::Lt),
        "islessequal" => Some(Binary::Le),
        _ => None,
    };
    if values.len() == 2 {
        let right = values.pop()?;
        let left = values.pop()?;
        let format = left.ty().format().max(right.ty().format())?;
        if let Some(op) = comparison {
            return Some(out.arithmetic(op, left, right));
        }
        let (left, right) = (in_format(out, left, format), in_format(out, right, format));
        let less = out.exprs().float_cmp(CmpOp::Lt, format, left, right);
        let greater = out.exprs().float_cmp(CmpOp::Lt, format, right, left);
        let either = out.exprs().or(less, greater);
        let expr = if function == "islessgreater" {
            either
        } else {
            let equal = out.exprs().float_cmp(CmpOp::Eq, format, left, right);
            let ordered = out.exprs().or(either, equal);
            out.exprs().not(ordered)
        };
        return Some(out.int_value(expr));
    }
    let Val::Int(expr, ty) = values.pop()? else { return None };
    let format = ty.format()?;
    let expr = if function == "fpclassify" {
        // NaN, infinite, normal, subnormal, zero: the builtin takes the five results as
        // arguments.
        let results: Vec<ExprId> = match values.is_empty() {
            true => [0, 1, 4, 3, 2].map(|class| out.exprs().constant(IntTy::INT, class)).to_vec(),
            false => values.into_iter().map(|value| out.promoted(value)).collect(),
        };
        let mut value = results[2];
        for (class, at) in [("issubnormal", 3), ("iszero", 4), ("isinf", 1), ("isnan", 0)] {
            let cond = class_of(out, class, expr, format);
            value = out.exprs().ite(cond, results[at], value);
        }
        value
    } else {
        class_of(out, function, expr, format)
    };
    Some(out.int_value(expr))
}

/// Evaluates the classification macro `function`, such as `isnan`, to 1 or 0. `isinf_sign` yields
/// -1 for negative infinity.
fn class_of(out: &mut impl Caller, function: &str, expr: ExprId, format: FloatTy) -> ExprId {
    let ty = format.bits();
    let magnitude = magnitude(out, expr, format);
    let infinite = out.exprs().constant(ty, infinity(format));
    let zero = out.exprs().constant(ty, 0);
    let normal = out.exprs().constant(ty, infinity(format) & -infinity(format));
    match function {
        "isnan" => {
            let equal = out.exprs().float_cmp(CmpOp::Eq, format, expr, expr);
            out.exprs().not(equal)
        }
        "isinf" => out.exprs().cmp(CmpOp::Eq, magnitude, infinite),
        "isinf_sign" => {
            let is = out.exprs().cmp(CmpOp::Eq, magnitude, infinite);
            let minus = out.exprs().constant(IntTy::INT, -1);
            let negative = out.exprs().cmp(CmpOp::Lt, infinite, expr);
            let one = out.exprs().truth_const(true);
            let signed = out.exprs().ite(negative, minus, one);
            let none = out.exprs().truth_const(false);
            out.exprs().ite(is, signed, none)
        }
        "isfinite" | "finite" => out.exprs().cmp(CmpOp::Lt, magnitude, infinite),
        "iszero" => out.exprs().cmp(CmpOp::Eq, magnitude, zero),
        "isnormal" => {
            let large = out.exprs().cmp(CmpOp::Le, normal, magnitude);
            let finite = out.exprs().cmp(CmpOp::Lt, magnitude, infinite);
            out.exprs().and(large, finite)
        }
        "issubnormal" => {
            let small = out.exprs().cmp(CmpOp::Lt, magnitude, normal);
            let some = out.exprs().cmp(CmpOp::Ne, magnitude, zero);
            out.exprs().and(small, some)
        }
        "signbit" => {
            let sign = sign_bit(out, format);
            out.exprs().cmp(CmpOp::Le, sign, expr)
        }
        _ => unreachable!("all predicates of the table are here"),
    }
}

/// The bits of positive infinity.
pub(crate) fn infinity(format: FloatTy) -> i128 {
    if format == FloatTy::F32 { 0x7f80_0000 } else { 0x7ff0_0000_0000_0000 }
}

/// The bits that are set in every quiet NaN.
pub(crate) fn quiet_nan(format: FloatTy) -> i128 {
    infinity(format) | 1 << if format == FloatTy::F32 { 22 } else { 51 }
}
