// SPDX-License-Identifier: Apache-2.0
//! Models of `<math.h>` (C11 7.12, F.10) and the corresponding builtins. Exact functions become
//! expressions; the others return an unmodelled value, on which no counterexample may depend.
//!
//! Floating-point exceptions are not modelled.

use cfa::ids::{ExprId, FuncId};
use cfa::ir::{BinOp, CmpOp, FloatFn, FloatOp, FloatTy, IntTy};

use crate::ast::{Binary, Expr, ExprRef, Range};
use crate::library::Usage;
use crate::types::{Type, int};

use super::call::Call;
use super::{Lower, Val};

const EDOM: i128 = 33;

/// Functions with implementation-defined accuracy.
const INEXACT: [&str; 35] = [
    "sin",
    "cos",
    "tan",
    "asin",
    "acos",
    "atan",
    "atan2",
    "sinh",
    "cosh",
    "tanh",
    "asinh",
    "acosh",
    "atanh",
    "exp",
    "exp2",
    "expm1",
    "log",
    "log2",
    "log10",
    "log1p",
    "logb",
    "pow",
    "hypot",
    "cbrt",
    "erf",
    "erfc",
    "tgamma",
    "remainder",
    "ldexp",
    "scalbn",
    "nextafter",
    "fma",
    "scalbln",
    "drem",
    "exp10",
];

/// The model of a mathematical function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Math {
    /// An exact function within one format, named without its suffix.
    Number(&'static str, FloatTy),
    /// A constant.
    Constant(&'static str, FloatTy),
    /// Rounding to an integer of the given width in bits; 0 means `long`.
    ToInteger(FloatFn, FloatTy, u32),
    /// A type-generic classification or comparison.
    Predicate(&'static str),
    /// A result that is not modelled.
    Inexact(FloatTy),
}

/// The functions of one format and the number of their arguments.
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

/// The constants and the number of their arguments.
const CONSTANTS: [(&str, usize); 4] = [("nan", 1), ("nans", 1), ("inf", 0), ("huge_val", 0)];

/// The names of the modelled functions, without the prefix `__builtin_`.
pub(super) fn functions() -> impl Iterator<Item = String> {
    let stems = EXACT.into_iter().chain(CONSTANTS).map(|(name, _)| name);
    let stems = stems.chain(INEXACT).chain(TO_INTEGER.map(|(name, ..)| name));
    stems
        .flat_map(|stem| [stem.to_owned(), format!("{stem}f")])
        .chain(PREDICATES.map(|(name, _)| name.to_owned()))
}

/// Looks up the model of a bodyless function by name and arity.
fn known(name: &str, args: usize) -> Option<Math> {
    let plain = name.strip_prefix("__builtin_").or_else(|| name.strip_prefix("__")).unwrap_or(name);
    let formats = [(plain, FloatTy::F64), (plain.strip_suffix('f').unwrap_or(""), FloatTy::F32)];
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
        if INEXACT.contains(&stem) {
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

impl<'a> Lower<'a> {
    /// Lowers a call of a mathematical function; `None` for other functions.
    pub(super) fn math(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, func, args, usage, range, .. } = *call;
        let math = known(name, args.len()).filter(|math| self.is_declared_as(name, *math, func))?;
        let params =
            func.map(|func| self.signatures[func.index()].params.clone()).unwrap_or_default();
        let mut values = self.values(call, &params);
        let signbit = match values.first().map(Val::ty) {
            Some(Type::Float(4, _)) => "signbitf",
            Some(Type::Float(10.., _)) => "signbitl",
            _ => "signbit",
        };
        match math {
            Math::Predicate(_) => self.narrow_for_predicate(&mut values, range),
            Math::Number(_, format) | Math::ToInteger(_, format, _) => {
                for value in values.iter_mut().filter(|value| value.is_multiword()) {
                    *value = self.convert(value.clone(), &self.float_type(format), range);
                }
            }
            Math::Constant(..) | Math::Inexact(_) => {}
        }
        self.call_site(name, range);
        self.math_errors(math, &values, range);
        Some(match self.math_value(name, math, values, args, range) {
            // GCC returns different bits for true, depending on the format and the instruction set.
            Some(Val::Int(negative, ty))
                if math == Math::Predicate("signbit")
                    && usage > Usage::Truth
                    && !self.before_start =>
            {
                let chosen = self.implementation_choice(signbit, &ty, range);
                let is_true = self.exprs.and(negative, chosen);
                Val::Int(self.exprs.ite(is_true, chosen, negative), ty)
            }
            Some(value) => value,
            None => self
                .unsupported_value(format!("call of '{name}' with operands of these types"), range),
        })
    }

    /// Writes `errno` where a domain or range error may occur (C17 7.12.1).
    fn math_errors(&mut self, math: Math, values: &[Val], range: Range) {
        match (math, values) {
            _ if self.libc.errno.is_none() || self.before_start => {}
            (Math::Number("sqrt", format), [value @ Val::Int(..)]) => {
                let (x, zero) = (
                    self.in_format(value.clone(), format, range),
                    self.exprs.constant(format.bits(), 0),
                );
                let negative = self.exprs.float_cmp(CmpOp::Lt, format, x, zero);
                let code = self.constant(EDOM, Type::INT);
                self.when(negative, range, |lower| lower.set_errno(code, range));
            }
            (Math::Number("fdim", _) | Math::Inexact(_) | Math::ToInteger(..), _) => {
                self.clobber_errno(range)
            }
            _ => {}
        }
    }

    /// Whether the program's declaration is compatible with the library function.
    fn is_declared_as(&self, name: &str, math: Math, func: Option<FuncId>) -> bool {
        let number = matches!(math, Math::Number(..) | Math::Constant(..) | Math::Inexact(_));
        match func {
            Some(func) => self.signatures[func.index()].ret.is_float() == number,
            // An undeclared function returns `int`, unless it is a builtin.
            None => name.starts_with("__builtin_") || !number,
        }
    }

    /// Applies a model to evaluated arguments; `None` if their format is not modelled.
    fn math_value(
        &mut self,
        name: &str,
        math: Math,
        values: Vec<Val>,
        args: &'a [ExprRef],
        range: Range,
    ) -> Option<Val> {
        let known = |value: &Val| matches!(value, Val::Int(_, ty) if !ty.is_pointer_like());
        match math {
            Math::Constant("inf" | "huge_val", format) => {
                let bits = infinity(format);
                Some(self.constant(bits, self.float_type(format)))
            }
            // The string argument selects the NaN payload.
            Math::Constant(function, format) => match self.ast().expr(args[0]) {
                Expr::Str(text) if matches!(*text, "\"\"" | "\"0\"") && function == "nan" => {
                    Some(self.constant(quiet_nan(format), self.float_type(format)))
                }
                _ => Some(self.unmodelled(name, &self.float_type(format), range)),
            },
            Math::Inexact(format) => Some(self.unmodelled(name, &self.float_type(format), range)),
            _ if !values.iter().all(known) => None,
            Math::Number(function, format) => {
                let numbers: Vec<ExprId> =
                    values.into_iter().map(|value| self.in_format(value, format, range)).collect();
                let expr = self.number(function, format, &numbers, range);
                Some(Val::Int(self.bounded(expr, range), self.float_type(format)))
            }
            Math::ToInteger(function, format, bits) => {
                let value = values.into_iter().next()?;
                let expr = self.in_format(value, format, range);
                let expr = match function {
                    FloatFn::RoundEven => self.rint(expr, format, range),
                    _ => self.exprs.float_fn(function, format, expr),
                };
                let ty = int(if bits == 0 { self.machine.long_bits() } else { bits }, true);
                let storage = ty.storage(self.machine).expect("an integer type");
                // Out of range the result is unspecified, not undefined; on x86 it is the minimum.
                let least = self.exprs.constant(storage, storage.min());
                let low = self.exprs.float_from_int(format, least);
                let high = self.negated(low, format);
                let above = self.exprs.float_cmp(CmpOp::Le, format, low, expr);
                let below = self.exprs.float_cmp(CmpOp::Lt, format, expr, high);
                let fits = self.exprs.and(above, below);
                let expr = self.exprs.ite(fits, expr, low);
                let expr = self.exprs.float_to_int(format, expr, storage);
                Some(Val::Int(self.bounded(expr, range), ty))
            }
            Math::Predicate(function) => self.predicate(function, values, range),
        }
    }

    fn number(&mut self, function: &str, format: FloatTy, args: &[ExprId], range: Range) -> ExprId {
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
            return self.exprs.float_fn(rounding, format, x);
        }
        match function {
            "sqrt" => {
                let root = self.exprs.float_fn(FloatFn::Sqrt, format, x);
                self.if_nearest(function, root, range)
            }
            "rint" | "nearbyint" => self.rint(x, format, range),
            "fabs" => self.magnitude(x, format),
            "copysign" => {
                let sign = self.sign_bit(format);
                let sign = self.exprs.binary(BinOp::BitAnd, args[1], sign);
                let magnitude = self.magnitude(x, format);
                self.exprs.binary(BinOp::BitOr, magnitude, sign)
            }
            "fdim" => {
                // A NaN operand propagates through the subtraction.
                let below = self.exprs.float_cmp(CmpOp::Le, format, x, args[1]);
                let zero = self.exprs.constant(format.bits(), 0);
                let difference = self.exprs.float(FloatOp::Sub, format, x, args[1]);
                let difference = self.if_nearest(function, difference, range);
                self.exprs.ite(below, zero, difference)
            }
            "fmin" | "fmax" => self.extremum(function == "fmin", format, x, args[1], range),
            _ => unreachable!("all functions of the table are here"),
        }
    }

    /// `fmin` and `fmax` (C11 F.10.9) ignore a NaN argument. The choice between zeros of opposite
    /// sign is unspecified.
    fn extremum(
        &mut self,
        least: bool,
        format: FloatTy,
        x: ExprId,
        y: ExprId,
        range: Range,
    ) -> ExprId {
        let (small, large) = if least { (x, y) } else { (y, x) };
        let takes_x = self.exprs.float_cmp(CmpOp::Lt, format, small, large);
        let takes_y = self.exprs.float_cmp(CmpOp::Lt, format, large, small);
        let x_is_number = self.exprs.float_cmp(CmpOp::Eq, format, x, x);
        let other = self.exprs.ite(x_is_number, x, y);
        let else_y = self.exprs.ite(takes_y, y, other);
        let value = self.exprs.ite(takes_x, x, else_y);

        // Only zeros are equal and have different bits.
        let equal = self.exprs.float_cmp(CmpOp::Eq, format, x, y);
        let differ = self.exprs.cmp(CmpOp::Ne, x, y);
        let tie = self.exprs.and(equal, differ);
        if self.exprs.as_const(tie) == Some(0) {
            return value;
        }
        let (open, decided) = (self.fresh(), self.fresh());
        self.assume(tie, open, decided, range);
        self.cur = open;
        let name = if least { "fmin" } else { "fmax" };
        let value_of =
            self.unmodelled(&format!("{name} of zeros of different signs"), &Type::Bool, range);
        let chosen = self.condition(value_of, range);
        let choice = self.exprs.ite(chosen, x, y);
        self.join((self.cur, choice), (decided, value), &self.float_type(format), range)
    }

    /// Clears the sign bit.
    fn magnitude(&mut self, expr: ExprId, format: FloatTy) -> ExprId {
        let ty = format.bits();
        let mask = self.exprs.constant(ty, ty.max() >> 1);
        self.exprs.binary(BinOp::BitAnd, expr, mask)
    }

    fn predicate(&mut self, function: &str, mut values: Vec<Val>, range: Range) -> Option<Val> {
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
            let format = self.common_format(&left, &right)?;
            if let Some(op) = comparison {
                return self.float_arithmetic(op, format, left, right, range);
            }
            let (left, right) =
                (self.in_format(left, format, range), self.in_format(right, format, range));
            let less = self.exprs.float_cmp(CmpOp::Lt, format, left, right);
            let greater = self.exprs.float_cmp(CmpOp::Lt, format, right, left);
            let either = self.exprs.or(less, greater);
            let expr = if function == "islessgreater" {
                either
            } else {
                let equal = self.exprs.float_cmp(CmpOp::Eq, format, left, right);
                let ordered = self.exprs.or(either, equal);
                self.exprs.not(ordered)
            };
            return Some(Val::Int(self.bounded(expr, range), Type::INT));
        }
        let Val::Int(expr, ty) = values.pop()? else { return None };
        let format = ty.format()?;
        let expr = if function == "fpclassify" {
            // NaN, infinite, normal, subnormal, zero: the builtin takes the five results as
            // arguments.
            let results: Vec<ExprId> = match values.is_empty() {
                true => {
                    [0, 1, 4, 3, 2].map(|class| self.exprs.constant(IntTy::INT, class)).to_vec()
                }
                false => values.into_iter().map(|value| self.promoted(value, range)).collect(),
            };
            let mut value = results[2];
            for (class, at) in [("issubnormal", 3), ("iszero", 4), ("isinf", 1), ("isnan", 0)] {
                let cond = self.class_of(class, expr, format);
                value = self.exprs.ite(cond, results[at], value);
            }
            value
        } else {
            self.class_of(function, expr, format)
        };
        Some(Val::Int(self.bounded(expr, range), Type::INT))
    }

    /// 1 if the value is in the class, else 0; the signed variant yields -1 for negative infinity.
    fn class_of(&mut self, function: &str, expr: ExprId, format: FloatTy) -> ExprId {
        let ty = format.bits();
        let magnitude = self.magnitude(expr, format);
        let infinite = self.exprs.constant(ty, infinity(format));
        let zero = self.exprs.constant(ty, 0);
        let normal = self.exprs.constant(ty, infinity(format) & -infinity(format));
        match function {
            "isnan" => {
                let equal = self.exprs.float_cmp(CmpOp::Eq, format, expr, expr);
                self.exprs.not(equal)
            }
            "isinf" => self.exprs.cmp(CmpOp::Eq, magnitude, infinite),
            "isinf_sign" => {
                let is = self.exprs.cmp(CmpOp::Eq, magnitude, infinite);
                let minus = self.exprs.constant(IntTy::INT, -1);
                let negative = self.exprs.cmp(CmpOp::Lt, infinite, expr);
                let one = self.exprs.truth_const(true);
                let signed = self.exprs.ite(negative, minus, one);
                let none = self.exprs.truth_const(false);
                self.exprs.ite(is, signed, none)
            }
            "isfinite" | "finite" => self.exprs.cmp(CmpOp::Lt, magnitude, infinite),
            "iszero" => self.exprs.cmp(CmpOp::Eq, magnitude, zero),
            "isnormal" => {
                let large = self.exprs.cmp(CmpOp::Le, normal, magnitude);
                let finite = self.exprs.cmp(CmpOp::Lt, magnitude, infinite);
                self.exprs.and(large, finite)
            }
            "issubnormal" => {
                let small = self.exprs.cmp(CmpOp::Lt, magnitude, normal);
                let some = self.exprs.cmp(CmpOp::Ne, magnitude, zero);
                self.exprs.and(small, some)
            }
            "signbit" => {
                let sign = self.sign_bit(format);
                self.exprs.cmp(CmpOp::Le, sign, expr)
            }
            _ => unreachable!("all predicates of the table are here"),
        }
    }
}

/// The bits of positive infinity.
pub(super) fn infinity(format: FloatTy) -> i128 {
    if format == FloatTy::F32 { 0x7f80_0000 } else { 0x7ff0_0000_0000_0000 }
}

/// The bits that are set in every quiet NaN.
pub(super) fn quiet_nan(format: FloatTy) -> i128 {
    infinity(format) | 1 << if format == FloatTy::F32 { 22 } else { 51 }
}
