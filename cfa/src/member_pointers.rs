// SPDX-License-Identifier: Apache-2.0
//! The pointers that have the bounds of a member array.
//!
//! The guards of those bounds are conditions on ghost variables, which only a relational analysis can connect with a
//! pointer. This table says the same to one that follows pointers alone. An operation without an entry passes no bounds on.
//!
//! The guard of a pointer from memory depends on a [choice](crate::HavocOrigin::Derivation). The table holds for the
//! executions that choose rightly. Others may pass the guard, and then contradict a proof that relies on the table.

use rustc_hash::FxHashMap;

use crate::{ExprId, FuncId, Span, VarId};

/// What an operation does with a bounded pointer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Receiver {
    /// The variable gets the pointer with its bounds.
    Variable(VarId),
    /// The pointer is stored with its bounds, by the assignment that starts at this byte of its file.
    Memory(u32),
    /// A parameter of this function gets the pointer with its bounds.
    Parameter(FuncId),
    /// The operation or the library writes through the pointer, and a guard fails if that leaves the bounds.
    Write,
}

/// The variables, or a class of pointers in memory, whose bounds a guard knows in one way. Bounds do not pass to another
/// holder unless the table says so, even if the same bytes are read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Holder {
    /// Any variable with bounds of its own.
    Variable,
    /// The class with this number.
    Class(u32),
}

/// Where an operand has its bounds from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BoundsSource {
    /// It is computed from the address of a member array.
    Array {
        /// The first byte of the array.
        start: ExprId,
        /// Its size in bytes.
        size: u64,
    },
    /// It is computed from a pointer of this holder.
    Held(Holder),
}

/// An operand that may have the bounds of a member array.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MemberPointer {
    /// The operand.
    pub pointer: ExprId,
    /// Where it has its bounds from.
    pub source: BoundsSource,
    /// Where it goes.
    pub receiver: Receiver,
    /// Who then has the bounds.
    pub holder: Holder,
}

/// The bounded operands of all operations, by the ends of their spans. The span of a call grows to the left if its
/// result is assigned.
#[derive(Clone, Default, Debug)]
pub struct MemberPointers(FxHashMap<(u32, u32), Vec<MemberPointer>>);

impl MemberPointers {
    /// Notes an operand of the operation at `span`.
    pub fn add(&mut self, span: Span, operand: MemberPointer) {
        let known = self.0.entry((span.file, span.end)).or_default();
        if !known.contains(&operand) {
            known.push(operand);
        }
    }

    /// Removes the entries for `pointer` at `span`.
    pub fn remove(&mut self, span: Span, pointer: ExprId) {
        if let Some(known) = self.0.get_mut(&(span.file, span.end)) {
            known.retain(|operand| operand.pointer != pointer);
        }
    }

    /// The operands that the operation at `span` gives to `receiver`.
    pub fn of(&self, span: Span, receiver: Receiver) -> impl Iterator<Item = &MemberPointer> {
        let all = self.0.get(&(span.file, span.end)).into_iter().flatten();
        all.filter(move |operand| operand.receiver == receiver)
    }

    /// Replaces each expression by its entry in `images`, which is indexed by expression.
    pub fn substitute(&mut self, images: &[ExprId]) {
        for operand in self.0.values_mut().flatten() {
            operand.pointer = images[operand.pointer.index()];
            if let BoundsSource::Array { start, .. } = &mut operand.source {
                *start = images[start.index()];
            }
        }
    }
}
