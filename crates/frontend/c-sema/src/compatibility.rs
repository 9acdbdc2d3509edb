// SPDX-License-Identifier: Apache-2.0
//! Compatibility of types (C17 6.2.7), and the weaker relations by which declarations, calls and
//! definitions of different translation units are compared.

use cfa::MachineModel;
use cfa::ir::FloatTy;

use crate::layout::{Member, Record};
use crate::spelling::{Form, Rank, Spelling};
use crate::types::{FunctionType, Type};

/// Whether two types are compatible, apart from their top-level qualifiers; `None` if
/// that is unknown, because a [`Spelling`] is partial.
pub(crate) fn are_compatible(
    (left, ours): (&Type, &Spelling),
    (right, theirs): (&Type, &Spelling),
    machine: MachineModel,
) -> Option<bool> {
    let ranks = ours.rank().zip(theirs.rank());
    let (ours, theirs) = (ours.target(), theirs.target());
    match (left, right) {
        (Type::Unknown(_) | Type::VaList | Type::Vla(..), _)
        | (_, Type::Unknown(_) | Type::VaList | Type::Vla(..))
        | (Type::Function(_), Type::Function(_)) => None,
        (Type::Pointer(left), Type::Pointer(right)) => {
            let known =
                [&ours, &theirs].iter().all(|one| !matches!(one.form, Form::Basic(_, None)));
            both(
                known.then(|| ours.qualifiers() == theirs.qualifiers()),
                are_compatible((left, &ours), (right, &theirs), machine),
            )
        }
        (Type::Array(left, n), Type::Array(right, m)) => both(
            Some(n.zip(*m).is_none_or(|(n, m)| n == m)),
            are_compatible((left, &ours), (right, &theirs), machine),
        ),
        _ if left != right => Some(false),
        (Type::Int(ty), _) => {
            let (ours, theirs) = ranks.filter(|&(a, b)| a.min(b) > Rank::NonInteger)?;
            let distinct = match (ty.bits, machine.long_bits) {
                (8, _) => Rank::PlainChar,
                // `short` and `int` have the same rank here.
                (16, _) if machine.int_bits == 16 => return None,
                (32, _) if machine.int_bits == 16 => return Some(true),
                (32, 32) => Rank::Long,
                (64, 64) => Rank::LongLong,
                _ => return Some(true),
            };
            Some((ours == distinct) == (theirs == distinct))
        }
        (Type::Void, _) => {
            Some(ranks.is_none_or(|(a, b)| (a == Rank::NullPointer) == (b == Rank::NullPointer)))
        }
        // Two floating types may have one format, and `_Float32` is not `float`.
        (Type::Float(..), _) if *left == Type::long_double(machine) && !left.is_multiword() => None,
        (Type::Float(..), _) if machine.double_bits == 32 => None,
        (Type::Float(..), _) => ranks.map(|_| true),
        // The ranks of their elements are not tracked.
        (Type::Complex(_) | Type::Vector(..), _) => None,
        _ => Some(true),
    }
}

fn both(left: Option<bool>, right: Option<bool>) -> Option<bool> {
    if left == Some(false) || right == Some(false) { Some(false) } else { left.and(right) }
}

/// The composite of two compatible types (C17 6.2.7p3).
pub(crate) fn composite(ty: Type, earlier: &Type) -> Type {
    match (ty, earlier) {
        (Type::Array(element, length), Type::Array(other, known)) => {
            Type::Array(composite((*element).clone(), other).into(), length.or(*known))
        }
        (Type::Pointer(target), Type::Pointer(other)) => {
            Type::Pointer(composite((*target).clone(), other).into())
        }
        (Type::Function(function), Type::Function(_)) if function.unspecified => earlier.clone(),
        (ty, _) => ty,
    }
}

/// Whether two types have the same representation, as compatible types of different units do.
pub fn interchangeable(left: &Type, right: &Type, records: &[Record]) -> bool {
    match (left, right) {
        (Type::Pointer(_), Type::Pointer(_)) => true,
        (Type::Array(left, n), Type::Array(right, m)) => {
            n == m && interchangeable(left, right, records)
        }
        (Type::Record(left), Type::Record(right)) if left != right => {
            let (left, right) = (&records[*left], &records[*right]);
            left.layout.is_some()
                && members_match(left, right, |a, b| interchangeable(a, b, records))
        }
        _ => left == right,
    }
}

/// Whether two records have one layout, and members at the same places whose types are `alike`.
fn members_match(left: &Record, right: &Record, alike: impl Fn(&Type, &Type) -> bool) -> bool {
    let (Some(ours), Some(theirs)) = (&left.members, &right.members) else { return false };
    let same = |a: &Member, b: &Member| (a.bit, a.width) == (b.bit, b.width) && alike(&a.ty, &b.ty);
    (left.union, left.layout, ours.len()) == (right.union, right.layout, theirs.len())
        && ours.iter().all(|a| theirs.iter().any(|b| same(a, b)))
}

/// Whether two types are certainly incompatible. Qualifiers, signedness, the names of members and
/// the targets of pointers are not compared.
pub fn disagree(left: &Type, right: &Type, records: &[Record]) -> bool {
    match (left, right) {
        (Type::Unknown(_) | Type::VaList | Type::Vla(..), _)
        | (_, Type::Unknown(_) | Type::VaList | Type::Vla(..))
        | (Type::Pointer(_), Type::Pointer(_))
        | (Type::Int128 { .. }, Type::Int128 { .. }) => false,
        (Type::Int(left) | Type::BitInt(left), Type::Int(right) | Type::BitInt(right)) => {
            left.bits.div_ceil(8).next_power_of_two() != right.bits.div_ceil(8).next_power_of_two()
        }
        (Type::Array(left, n), Type::Array(right, m)) => {
            n.zip(*m).is_some_and(|(n, m)| n != m) || disagree(left, right, records)
        }
        (Type::Record(left), Type::Record(right)) if left != right => {
            let (left, right) = (&records[*left], &records[*right]);
            left.layout.is_some()
                && right.layout.is_some()
                && !members_match(left, right, |a, b| !disagree(a, b, records))
        }
        _ => left != right,
    }
}

/// How well a call agrees with the definition of its callee, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Agreement {
    /// The call matches the definition: no argument or result type is certainly incompatible (see
    /// [`disagree`]).
    Compatible,
    /// The types differ, so the behaviour is undefined (C17 6.5.2.2), but under the System V ABI
    /// the values still arrive intact. An example is a pointer that is passed for an integer of the
    /// same width.
    Passable,
    /// Like `Passable`, but the prototype of the call has more parameters than that of the callee.
    SurplusParameters,
    /// The callee or the caller would read something other than what is passed.
    Incompatible,
}

/// A call, as its translation unit sees it.
pub struct CallSite<'c> {
    /// The type of the called expression.
    pub ty: &'c FunctionType,
    /// The types of the arguments.
    pub arguments: &'c [Type],
    /// Whether the result is used.
    pub uses_result: bool,
}

impl CallSite<'_> {
    /// How well the argument and result types of this call agree with `callee`, the type of the
    /// definition. An `old_style` (K&R) definition, which includes one with an empty parameter
    /// list, takes promoted arguments.
    pub fn agreement(
        &self,
        callee: &FunctionType,
        old_style: bool,
        records: &[Record],
        machine: MachineModel,
    ) -> Agreement {
        let word = |ty: &Type| ty.storage(machine).filter(|_| !ty.is_float()).map(|ty| ty.bits);
        let compare = |ours: &Type, theirs: &Type| match (word(ours), word(theirs)) {
            _ if !disagree(ours, theirs, records) => Agreement::Compatible,
            (Some(a), Some(b)) if a == b => Agreement::Passable,
            _ => Agreement::Incompatible,
        };
        let mut worst = compare(&self.ty.ret, &callee.ret);
        let is_scalar = |ty: &Type| *ty == Type::Void || word(ty).is_some();
        if self.ty.ret == Type::Void || (!self.uses_result && is_scalar(&callee.ret)) {
            worst = worst.min(Agreement::Passable);
        }
        if callee.unspecified {
            return worst;
        }
        let unprototyped = self.ty.unspecified;
        let declared = if unprototyped { callee.params.len() } else { self.ty.params.len() };
        let has_fixed_prototype = !callee.variadic && !old_style;
        if self.arguments.len() < callee.params.len()
            || (has_fixed_prototype && declared < callee.params.len())
        {
            return Agreement::Incompatible;
        }
        if has_fixed_prototype && declared > callee.params.len() {
            worst = worst.max(Agreement::SurplusParameters);
        }
        if (self.arguments.len() > callee.params.len() && !callee.variadic)
            || (!unprototyped
                && (self.ty.variadic, declared) != (callee.variadic, callee.params.len()))
        {
            worst = worst.max(Agreement::Passable);
        }
        for (at, (argument, param)) in self.arguments.iter().zip(&callee.params).enumerate() {
            let promote = |ty| promoted(ty, machine);
            worst = worst.max(match self.ty.params.get(at) {
                Some(ours) if old_style => compare(&promote(ours), &promote(param)),
                Some(ours) => compare(ours, param),
                None if word(argument).is_some() && word(param).is_some() => {
                    compare(&promote(argument), &promote(param)).min(Agreement::Passable)
                }
                None if old_style => compare(&promote(argument), &promote(param)),
                None => compare(&promote(argument), param),
            });
        }
        worst
    }
}

/// The default argument promotions (C17 6.5.2.2p6).
fn promoted(ty: &Type, machine: MachineModel) -> Type {
    match ty.integer() {
        Some(integer) if integer.bits < machine.int_bits => Type::int(machine),
        _ if ty.format() == Some(FloatTy::F32) => Type::double(machine),
        _ => ty.clone(),
    }
}
