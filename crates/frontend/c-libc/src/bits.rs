// SPDX-License-Identifier: Apache-2.0
//! The type-generic bit builtins of gcc 14 and clang 19, clang's rotations and reversals, and the
//! functions of `<stdbit.h>`.

use c_expand::Val;
use c_expand::arith::{BitFunction, Digit, End, bit_function};
use c_sema::types::{Type, int};
use c_syntax::ast::Expr;
use cfa::{BinOp, CmpOp, Compiler, ExprId, Fault, HavocOrigin, IntTy, MachineModel, Operands};

use crate::caller::or_unsupported;
use crate::{Call, Caller};

/// The operation of a bit builtin or of a function of `<stdbit.h>`.
#[derive(Clone, Copy)]
enum Operation {
    /// A function of one operand.
    Plain(BitFunction),
    /// The number of leading or trailing zeros. For the argument 0, the result is the second
    /// argument if there is one, and undefined otherwise.
    Zeros(End),
    /// A rotation to the left (`Leading`) or to the right (`Trailing`).
    Rotation(End),
}

struct Signature {
    operation: Operation,
    /// The type of the first parameter, unless the function is type-generic.
    param: Option<Type>,
    /// The type of the result, unless it is that of the first operand.
    result: Option<Type>,
}

/// The signature of the type-generic function `stdc_NAME`, given `name` without the prefix; `None`
/// for an unknown name.
fn standard(name: &str, machine: MachineModel) -> Option<Signature> {
    use {BitFunction::*, Digit::*, End::*};
    let operation = match name {
        "rotate_left" => Operation::Rotation(Leading),
        "rotate_right" => Operation::Rotation(Trailing),
        _ => Operation::Plain(match name {
            "leading_zeros" => Run(Leading, Zero),
            "leading_ones" => Run(Leading, One),
            "trailing_zeros" => Run(Trailing, Zero),
            "trailing_ones" => Run(Trailing, One),
            "first_leading_zero" => First(Leading, Zero),
            "first_leading_one" => First(Leading, One),
            "first_trailing_zero" => First(Trailing, Zero),
            "first_trailing_one" => First(Trailing, One),
            "count_zeros" => Count(Zero),
            "count_ones" => Count(One),
            "has_single_bit" => HasSingleBit,
            "bit_width" => Width,
            "bit_floor" => Floor,
            "bit_ceil" => Ceiling,
            _ => return None,
        }),
    };
    let result = match operation {
        Operation::Plain(HasSingleBit) => Some(Type::Bool),
        Operation::Plain(Floor | Ceiling) | Operation::Rotation(_) => None,
        _ => Some(int(machine.int_bits, false)),
    };
    Some(Signature { operation, param: None, result })
}

/// The signature of the bit builtin `__builtin_NAME`, given `name` without the prefix; `None` for
/// an unknown name.
fn builtin(name: &str, machine: MachineModel) -> Option<Signature> {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let param = match &name[stem.len()..] {
        "" => None,
        bits @ ("8" | "16" | "32" | "64") => Some(int(bits.parse().ok()?, false)),
        _ => return None,
    };
    let count = Some(Type::int(machine));
    let (operation, result) = match (stem, &param) {
        ("clzg", None) => (Operation::Zeros(End::Leading), count),
        ("ctzg", None) => (Operation::Zeros(End::Trailing), count),
        ("popcountg", None) => (Operation::Plain(BitFunction::Count(Digit::One)), count),
        ("parityg", None) => (Operation::Plain(BitFunction::Parity), count),
        ("ffsg", None) => (Operation::Plain(BitFunction::First(End::Trailing, Digit::One)), count),
        ("clrsbg", None) => (Operation::Plain(BitFunction::RedundantSignBits), count),
        ("bswapg", None) => (Operation::Plain(BitFunction::Reverse(8)), None),
        ("bitreverseg", None) | ("bitreverse", Some(_)) => {
            (Operation::Plain(BitFunction::Reverse(1)), None)
        }
        ("rotateleft", Some(_)) => (Operation::Rotation(End::Leading), None),
        ("rotateright", Some(_)) => (Operation::Rotation(End::Trailing), None),
        _ => return standard(name.strip_prefix("stdc_")?, machine),
    };
    Some(Signature { operation, param, result })
}

fn known(name: &str, machine: MachineModel) -> Option<Signature> {
    if let Some(name) = name.strip_prefix("__builtin_") {
        return builtin(name, machine);
    }
    let (name, suffix) = name.strip_prefix("stdc_")?.rsplit_once('_')?;
    let bits = match suffix {
        "uc" => 8,
        "us" => 16,
        "ui" => machine.int_bits,
        "ul" => machine.long_bits,
        "ull" => 64,
        _ => return None,
    };
    Some(Signature { param: Some(int(bits, false)), ..standard(name, machine)? })
}

/// Expands a call of a bit builtin or of a function of `<stdbit.h>`; `None` for other functions.
pub(crate) fn bits(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let signature = known(call.name, out.machine())?;
    let values = out.values(signature.param.as_slice());
    // The value of a bit-field is already promoted, and compilers disagree on its width.
    let is_bit_field = signature.param.is_none()
        && call.args.first().is_some_and(|&first| {
            matches!(call.ast.expr(first), Expr::Member { .. }) && out.bit_width(first).is_some()
        });
    let result = if is_bit_field { None } else { apply(out, call, signature, &values) };
    Some(or_unsupported(out, call.name, result))
}

fn apply(
    out: &mut impl Caller,
    call: &Call<'_>,
    signature: Signature,
    values: &[Val],
) -> Option<Val> {
    let (value, rest) = values.split_first()?;
    let ty = match value.ty() {
        Type::Bool => IntTy { bits: 1, signed: false },
        ty => ty.integer()?,
    };
    let to = signature.result.unwrap_or(value.ty());
    let function = match (signature.operation, rest) {
        (Operation::Plain(BitFunction::Reverse(group)), []) if ty.bits % group != 0 => return None,
        (Operation::Plain(function), []) => function,
        (Operation::Zeros(end), [] | [_]) => BitFunction::Run(end, Digit::Zero),
        (Operation::Rotation(end), [count]) => {
            let count = match &signature.param {
                Some(param) if call.name.starts_with("__") => out.convert(count.clone(), param),
                _ => count.clone(),
            };
            BitFunction::RotateLeft(left_count(out, call, count, end, ty.bits)?)
        }
        _ => return None,
    };
    let result = bit_function(out, function, value.clone(), ty, &to);
    if !matches!(signature.operation, Operation::Zeros(_)) {
        return Some(result);
    }
    let (count, is_set) = (out.scalar(result, &to), out.condition(value.clone()));
    let is_zero = out.exprs().not(is_set);
    let count = if let [fallback] = rest {
        let fallback = out.scalar(fallback.clone(), &to);
        out.exprs().ite(is_zero, fallback, count)
    } else {
        let operand = out.words(value.clone())[0];
        out.guard(Fault::Precondition, is_zero, Operands::Value(operand));
        let what = format!("result of '{}' for 0", call.name).into();
        out.havoc_if(is_zero, count, HavocOrigin::Unmodelled { what })
    };
    Some(Val::Int(count, to))
}

/// The count of the equivalent rotation to the left, less than `width`. A negative count is
/// undefined for gcc, and reverses the direction for clang.
fn left_count(
    out: &mut impl Caller,
    call: &Call<'_>,
    count: Val,
    towards: End,
    width: u32,
) -> Option<ExprId> {
    if count.is_multiword() || count.ty().integer().is_none() {
        return None;
    }
    let count = out.promoted(count);
    let ty = out.exprs().ty(count);
    let [zero, width] = [0, width].map(|value| out.exprs().constant(ty, value.into()));
    if call.dialect.compiler == Compiler::Gcc {
        let is_negative = out.exprs().cmp(CmpOp::Lt, count, zero);
        out.guard(Fault::ShiftCount, is_negative, Operands::Value(count));
    }
    let remainder = out.exprs().binary(BinOp::Rem, count, width);
    let op = if towards == End::Leading { BinOp::Add } else { BinOp::Sub };
    let positive = out.exprs().binary(op, width, remainder);
    Some(out.exprs().binary(BinOp::Rem, positive, width))
}
