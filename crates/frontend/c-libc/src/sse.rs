// SPDX-License-Identifier: Apache-2.0
//! The builtins with which the headers of gcc and clang define the intrinsics of MMX, SSE and SSE2
//! (*Intel 64 and IA-32 Architectures Software Developer's Manual*, volume 2).
//!
//! Each expands to straight-line code on the *lanes* of its operands. So an uninitialised lane affects
//! no other, and a solver can follow the computation. Proofs use only the builtins that access memory.
//!
//! Left out are the control register, and the approximate reciprocals, in which processors differ.

mod floats;
mod integers;
mod memory;

use c_expand::Val;
use c_sema::layout::size_align;
use c_sema::types::Type;
use cfa::{BinOp, ExprId, IntTy};

pub(crate) use self::memory::access;
use crate::caller::or_unsupported;
use crate::{Call, Caller};

const fn signed(bits: u32) -> IntTy {
    IntTy { bits, signed: true }
}

const fn unsigned(bits: u32) -> IntTy {
    IntTy { bits, signed: false }
}

/// Expands a builtin that computes on vectors; `None` for other functions.
pub(crate) fn compute(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let builtin = call.name.strip_prefix("__builtin_")?;
    if let Some(instruction) = builtin.strip_prefix("ia32_") {
        // The size of the operands tells SSE2 from MMX.
        let (name, operands) = (instruction.replace("128", ""), out.values(&[]));
        let families = [rearrange, integers::compute, floats::compute];
        let result = families.into_iter().find_map(|family| family(out, &name, &operands));
        let what = || format!("the instruction of '{}'", call.name);
        return Some(result.unwrap_or_else(|| out.unsupported(what())));
    }
    let result = match (builtin, call.args) {
        ("shufflevector", _) => {
            let operands = out.values(&[]);
            shuffle_vectors(out, &operands)
        }
        ("convertvector", &[_, ty]) => {
            let (ty, operands) = (out.named_type(ty)?, out.values(&[]));
            convert_vector(out, &operands[0], &ty)
        }
        _ => {
            let (name, operands) = (builtin.strip_prefix("elementwise_")?, out.values(&[]));
            integers::elementwise(out, name, &operands)
        }
    };
    Some(or_unsupported(out, call.name, result))
}

/// The bits of a vector, divided into lanes of the type `lane`; `None` for another value.
fn lanes(out: &mut impl Caller, value: &Val, lane: IntTy) -> Option<Vec<ExprId>> {
    let Val::Aggregate(_, ty @ Type::Vector(..)) = value else { return None };
    let (bytes, _) = size_align(ty, out.records(), out.machine()).filter(|it| it.0 >= 8)?;
    let divided = Type::Vector(Type::Int(lane).into(), 8 * bytes / u64::from(lane.bits));
    let value = out.convert(value.clone(), &divided);
    Some(out.words(value))
}

/// The elements of a vector, with their type; `None` for another value.
fn elements(out: &mut impl Caller, value: &Val) -> Option<(Vec<ExprId>, Type)> {
    let Val::Aggregate(_, Type::Vector(element, _)) = value else { return None };
    Some((out.words(value.clone()), Type::clone(element)))
}

/// The vector of some `lanes`, which are truncated to the type `element`.
fn vector(out: &mut impl Caller, lanes: &[ExprId], element: Type) -> Val {
    out.value_of_words(lanes, &Type::Vector(element.into(), lanes.len() as u64))
}

/// The bits of an integer operand from position `shift` on that are in `mask`.
///
/// An immediate operand is not constant here if the header passes it through an inline function.
fn field(out: &mut impl Caller, operand: &Val, shift: usize, mask: usize) -> ExprId {
    let ty = unsigned(32);
    let value = out.scalar(operand.clone(), &Type::Int(ty));
    let [shift, mask] = [shift, mask].map(|it| out.exprs().constant(ty, it as i128));
    let shifted = out.exprs().binary(BinOp::Shr, value, shift);
    out.exprs().binary(BinOp::BitAnd, shifted, mask)
}

/// The lane with the number `index`, or 0 if there is none.
fn select(out: &mut impl Caller, lanes: &[ExprId], index: ExprId) -> ExprId {
    let exprs = out.exprs();
    let zero = exprs.constant(exprs.ty(lanes[0]), 0);
    (0..).zip(lanes).fold(zero, |other, (number, &lane)| {
        let is_chosen = exprs.equals(index, number);
        exprs.ite(is_chosen, lane, other)
    })
}

/// Takes one lane from each of the `sources`, as consecutive fields of `control` say.
fn permute(out: &mut impl Caller, sources: &[&[ExprId]], control: &Val) -> Vec<ExprId> {
    let mut result = Vec::new();
    for (position, lanes) in sources.iter().enumerate() {
        let index = field(out, control, position * lanes.len().ilog2() as usize, lanes.len() - 1);
        result.push(select(out, lanes, index));
    }
    result
}

fn interleave(left: &[ExprId], right: &[ExprId]) -> Vec<ExprId> {
    left.iter().zip(right).flat_map(|(&left, &right)| [left, right]).collect()
}

/// The instructions that only move lanes.
fn rearrange(out: &mut impl Caller, name: &str, operands: &[Val]) -> Option<Val> {
    const FAMILIES: [&str; 7] = ["punpck", "unpck", "pshuf", "shuf", "mov", "vec_ext", "vec_set"];
    if !FAMILIES.iter().any(|it| name.starts_with(it)) || name.starts_with("movmsk") {
        return None;
    }
    let (first, element) = elements(out, operands.first()?)?;
    let (low, high) = first.split_at(first.len() / 2);
    let second = operands.get(1).and_then(|operand| elements(out, operand));
    let second = second.map(|(lanes, _)| lanes).unwrap_or_default();
    let (second_low, second_high) = second.split_at(second.len() / 2);
    let result = match (name, &operands[1..]) {
        (_, [_]) if name.contains("unpckl") => interleave(low, second_low),
        (_, [_]) if name.contains("unpckh") => interleave(high, second_high),
        ("movss" | "movsd", [_]) => [second.get(..1)?, &first[1..]].concat(),
        ("movhlps", [_]) => [second_high, high].concat(),
        ("movlhps", [_]) => [low, second_low].concat(),
        ("movq", []) => vec![first[0], out.size(0)],
        ("pshufd" | "pshufw", [control]) => permute(out, &[&first[..]; 4], control),
        ("pshuflw", [control]) => [&permute(out, &[low; 4], control), high].concat(),
        ("pshufhw", [control]) => [low, &permute(out, &[high; 4], control)].concat(),
        ("shufps" | "shufpd", _) if second.is_empty() => return None,
        ("shufps", [_, control]) => permute(out, &[&first, &first, &second, &second], control),
        ("shufpd", [_, control]) => permute(out, &[&first, &second], control),
        (_, [index]) if name.starts_with("vec_ext") => {
            let index = field(out, index, 0, first.len() - 1);
            return Some(Val::Int(select(out, &first, index), element));
        }
        (_, [value, index]) if name.starts_with("vec_set") => {
            let index = field(out, index, 0, first.len() - 1);
            let (value, exprs) = (out.scalar(value.clone(), &element), out.exprs());
            let replace = |(number, &lane)| {
                let is_replaced = exprs.equals(index, number);
                exprs.ite(is_replaced, value, lane)
            };
            (0..).zip(&first).map(replace).collect()
        }
        _ => return None,
    };
    (result.len() == first.len()).then(|| vector(out, &result, element))
}

/// `__builtin_shufflevector`: two vectors, and indices into their concatenation. The index -1 stands
/// for any value.
fn shuffle_vectors(out: &mut impl Caller, operands: &[Val]) -> Option<Val> {
    let [first, second, indices @ ..] = operands else { return None };
    let (mut sources, element) = elements(out, first)?;
    sources.extend(elements(out, second)?.0);
    let mut result = Vec::new();
    for index in indices {
        let index = out.promoted(index.clone());
        result.push(select(out, &sources, index));
    }
    (!result.is_empty()).then(|| vector(out, &result, element))
}

/// `__builtin_convertvector`.
fn convert_vector(out: &mut impl Caller, value: &Val, to: &Type) -> Option<Val> {
    let (lanes, element) = elements(out, value).filter(|_| matches!(to, Type::Vector(..)))?;
    let values = lanes.into_iter().map(|lane| Val::Int(lane, element.clone())).collect();
    Some(c_expand::arith::value_of_elements(out, values, to))
}
