// SPDX-License-Identifier: Apache-2.0
//! The instructions on lanes of floating-point numbers, which round to nearest.
//!
//! In their names, `ps` and `pd` stand for all lanes of `float` or `double`, and `ss` and `sd` for the
//! first lane alone.

use c_expand::Val;
use c_sema::types::{Type, int};
use cfa::{CmpOp, ExprId, Exprs, FloatFn, FloatOp, FloatTy};

use super::integers::ones_if;
use super::{elements, lanes, signed, vector};
use crate::Caller;
use crate::math::integer_or_least;

/// The result of the instruction `name`; `None` if it is none of this module.
pub(super) fn compute(out: &mut impl Caller, name: &str, operands: &[Val]) -> Option<Val> {
    if let Some(conversion) = name.strip_prefix("cvt") {
        return convert(out, conversion, operands);
    }
    let (mut result, element) = elements(out, operands.first()?)?;
    let format = element.format().filter(|_| operands.len() <= 2)?;
    let right = lanes(out, operands.last()?, format.bits())?;
    if let Some(relation) = name.trim_start_matches('u').strip_prefix("comi") {
        let is_unordered = compare(out.exprs(), "unord", format, result[0], right[0])?;
        out.refuse_if(is_unordered, "a comparison with a NaN that depends on the compiler");
        let relation = relation.trim_start_matches("sd");
        let holds = compare(out.exprs(), relation, format, result[0], right[0])?;
        let holds = out.saved(holds);
        return Some(out.int_value(holds));
    }
    let (stem, count) = match name.split_at_checked(name.len().checked_sub(2)?)? {
        (stem, "ps" | "pd") => (stem, result.len()),
        (stem, "ss" | "sd") => (stem, 1),
        _ => return None,
    };
    for (left, right) in result.iter_mut().zip(right).take(count) {
        *left = apply(out.exprs(), stem, format, *left, right)?;
    }
    Some(vector(out, &result, element))
}

fn apply(exprs: &mut Exprs, stem: &str, format: FloatTy, x: ExprId, y: ExprId) -> Option<ExprId> {
    Some(match stem {
        "add" => exprs.float(FloatOp::Add, format, x, y),
        "sub" => exprs.float(FloatOp::Sub, format, x, y),
        "mul" => exprs.float(FloatOp::Mul, format, x, y),
        "div" => exprs.float(FloatOp::Div, format, x, y),
        "sqrt" => exprs.float_fn(FloatFn::Sqrt, format, x),
        "min" | "max" => {
            let is_first = compare(exprs, if stem == "min" { "lt" } else { "gt" }, format, x, y)?;
            exprs.ite(is_first, x, y)
        }
        _ => {
            let holds = compare(exprs, stem.strip_prefix("cmp")?, format, x, y)?;
            ones_if(exprs, holds)
        }
    })
}

/// Whether a `relation` such as `le` or `nlt` holds.
fn compare(
    exprs: &mut Exprs,
    relation: &str,
    format: FloatTy,
    x: ExprId,
    y: ExprId,
) -> Option<ExprId> {
    Some(match relation {
        "eq" => exprs.float_cmp(CmpOp::Eq, format, x, y),
        "lt" => exprs.float_cmp(CmpOp::Lt, format, x, y),
        "le" => exprs.float_cmp(CmpOp::Le, format, x, y),
        "gt" => exprs.float_cmp(CmpOp::Lt, format, y, x),
        "ge" => exprs.float_cmp(CmpOp::Le, format, y, x),
        "ord" => {
            let [x, y] = [x, y].map(|it| exprs.float_cmp(CmpOp::Eq, format, it, it));
            exprs.and(x, y)
        }
        _ => {
            let opposite = relation.strip_prefix("un").or(relation.strip_prefix('n'))?;
            let opposite = compare(exprs, opposite, format, x, y)?;
            exprs.not(opposite)
        }
    })
}

/// A conversion such as `tps2dq`, where `t` stands for truncation. The last operand is converted. The
/// remaining lanes of the result are those of another operand, or 0.
fn convert(out: &mut impl Caller, name: &str, operands: &[Val]) -> Option<Val> {
    let rounding = if name.starts_with('t') { FloatFn::Trunc } else { FloatFn::RoundEven };
    let (from, to) = name.trim_start_matches('t').split_once('2')?;
    let (source, others) = operands.split_last()?;
    let (sources, source_format) = match from {
        "si" => (vec![out.scalar(source.clone(), &int(32, true))], None),
        "si64" => (vec![out.scalar(source.clone(), &int(64, true))], None),
        "dq" | "pi" => (lanes(out, source, signed(32))?, None),
        "ps" | "ss" => (lanes(out, source, FloatTy::F32.bits())?, Some(FloatTy::F32)),
        "pd" | "sd" => (lanes(out, source, FloatTy::F64.bits())?, Some(FloatTy::F64)),
        _ => return None,
    };
    let (element, length) = match to {
        "si" => (int(32, true), 1),
        "si64" => (int(64, true), 1),
        "pi" => (int(32, true), 2),
        "dq" => (int(32, true), 4),
        "ps" | "ss" => (Type::of_format(FloatTy::F32, out.machine()), 4),
        "pd" | "sd" => (Type::of_format(FloatTy::F64, out.machine()), 2),
        _ => return None,
    };
    let storage = element.storage(out.machine())?;
    let mut result = match others {
        [] => vec![out.size(0); length],
        [kept] => lanes(out, kept, storage)?,
        _ => return None,
    };
    let count = if to.starts_with('s') { 1 } else { length };
    for (lane, source) in result.iter_mut().zip(sources).take(count) {
        *lane = match (source_format, element.format()) {
            (None, to) => out.exprs().float_from_int(to?, source),
            (Some(from), Some(_)) => out.exprs().float_to_float(from, source),
            (Some(from), None) => {
                let rounded = out.exprs().float_fn(rounding, from, source);
                integer_or_least(out, rounded, from, storage)
            }
        };
    }
    Some(match result[..] {
        [scalar] => Val::Int(out.saved(scalar), element),
        _ => vector(out, &result, element),
    })
}
