// SPDX-License-Identifier: Apache-2.0
//! The bounds of member arrays.
//!
//! ```c
//! void put(char *text, int at) { text[at] = 0; }
//! put(state->title, length);
//! ```
//!
//! A guard ends each execution in which that store leaves `title`. So the target of `text` has the bounds of the array, and
//! the store changes no other member. [`cfa::MemberPointers`] says where bounds go and where they are checked; any other
//! operation drops them. A library model gets bounds only for an argument through which all its writes are checked.

use cfa::{
    BoundsSource, ExprId, FuncId, Holder, MemberPointer, ObjectOp, Op, Receiver, Scope, VarId,
};
use numeric::Interval;

use crate::domain::Path;
use crate::memory::Place;
use crate::offsets::{Bytes, Elements, Offsets};
use crate::state::{Operator, Slot, Term};
use crate::targets::{Operation, TargetSet};
use crate::transfer::Transfer;
use crate::values::Value;

impl Transfer<'_> {
    pub(crate) fn is_in_model(&self) -> bool {
        self.contexts[self.unit].users_call.is_some()
    }

    /// `slot` as the value of `var`. It is computed by the expression `operand`, unless it is loaded.
    pub(crate) fn for_variable(
        &mut self,
        path: &mut Path,
        var: VarId,
        operand: Option<ExprId>,
        slot: Slot,
    ) -> Slot {
        let data = self.checked.var(var);
        if data.scope != Scope::Global && (data.temporary || self.is_in_model()) {
            return slot;
        }
        self.for_receiver(path, Receiver::Variable(var), operand, slot)
    }

    /// `slot`, the value of `arg`, as one of the arguments `args` of `callee`.
    pub(crate) fn for_callee(
        &mut self,
        path: &mut Path,
        callee: FuncId,
        (arg, args): (ExprId, &[ExprId]),
        slot: Slot,
    ) -> Slot {
        let is_model = self.checked.module.is_model(callee);
        if is_model && self.is_in_model() {
            return slot;
        }
        let receiver = if is_model { Receiver::Write } else { Receiver::Parameter(callee) };
        let is_unique = args.iter().filter(|&&other| other == arg).count() == 1;
        self.for_receiver(path, receiver, is_unique.then_some(arg), slot)
    }

    /// `slot`, with the bounds that the current edge gives to `receiver` with its `operand`.
    pub(crate) fn for_receiver(
        &mut self,
        path: &mut Path,
        receiver: Receiver,
        operand: Option<ExprId>,
        slot: Slot,
    ) -> Slot {
        let targets = self.passed_targets(path, receiver, operand, path.state[slot].targets);
        with_targets(path, slot, targets)
    }

    /// `slot` without bounds.
    pub(crate) fn unbounded(&mut self, path: &mut Path, slot: Slot) -> Slot {
        let targets = self.memory.sets.unbounded(path.state[slot].targets);
        with_targets(path, slot, targets)
    }

    /// The `targets` of the pointer `base`, with the bounds within which the current edge writes to `place`.
    pub(crate) fn written_targets(
        &mut self,
        path: &mut Path,
        base: Slot,
        place: Place,
        mut targets: TargetSet,
    ) -> TargetSet {
        let op = &self.checked.edge(self.edge).op;
        // The arguments of a call have got their bounds.
        if !self.is_in_model() && !matches!(op, Op::Call { .. }) {
            targets = self.passed_targets(path, Receiver::Write, destination(op), targets);
        }
        if self.memory.sets.digest(targets).has_members {
            return targets;
        }
        let Some((array, reach)) = self.subscript(path, base, place) else { return targets };
        let starts = self.memory.sets.apply(array, Operation::Move(reach.starts));
        self.memory.sets.apply(targets, Operation::Bound(starts, reach.bytes, Holder::Variable))
    }

    /// If `base` is an element of an array in several structures, as `&list[i].name[j]` is: the targets of that array, and
    /// the bytes of it among which `place` lies.
    fn subscript(&self, path: &Path, base: Slot, place: Place) -> Option<(TargetSet, Elements)> {
        path.state.terms_of(base).find_map(|term| {
            let Operator::Index(scale) = term.operator else { return None };
            let [array, index] = term.operands.map(|slot| &path.state[slot]);
            if !index.is_number() || self.memory.sets.digest(array.targets).offsets.is_constant() {
                return None;
            }
            let distances = index.numbers.non_empty()? * Interval::constant(scale.into());
            let starts = Offsets::multiples(distances, 1).plus(place.offsets);
            Some((array.targets, Elements { starts, ..place.elements() }.span()?))
        })
    }

    fn passed_targets(
        &mut self,
        path: &mut Path,
        receiver: Receiver,
        operand: Option<ExprId>,
        targets: TargetSet,
    ) -> TargetSet {
        if targets.is_empty() {
            return targets;
        }
        let (checked, operand) = (self.checked, operand.map(|id| self.tables.unplaced[id.index()]));
        // A load may write to the variable itself.
        let is_meant = |it: &&MemberPointer| {
            Some(it.pointer) == operand
                || matches!((it.source, receiver), (BoundsSource::Held(_), Receiver::Variable(_)))
        };
        let mut listed = checked.module.member_pointers.of(checked.edge(self.edge).span, receiver);
        let operation = match listed.find(is_meant).map(|it| (it.source, it.holder)) {
            Some((BoundsSource::Held(from), to)) => Operation::Pass(from, to),
            Some((BoundsSource::Array { start, size }, holder))
                if let Ok(size) = Bytes::try_from(size)
                    && let Ok(start) = self.evaluate(path, start) =>
            {
                Operation::Bound(path.state[start].targets, size, holder)
            }
            _ => return self.memory.sets.unbounded(targets),
        };
        self.memory.sets.apply(targets, operation)
    }
}

/// A slot for the same pointer as `slot`, with other `targets`.
fn with_targets(path: &mut Path, slot: Slot, targets: TargetSet) -> Slot {
    if targets == path.state[slot].targets {
        return slot;
    }
    let term = Term::unary(Operator::Displace(0), slot);
    if let Some(known) = path.state.find(term).filter(|&it| path.state[it].targets == targets) {
        return known;
    }
    path.state.facts.retain(|fact| fact.term != term);
    path.state.define(term, Value { targets, ..path.state[slot] })
}

/// The pointer through which `op` writes.
fn destination(op: &Op) -> Option<ExprId> {
    match (op, op.as_object()) {
        (&Op::Store { addr, .. } | &Op::Zero { addr, .. }, _) => Some(addr),
        (_, Some(&(ObjectOp::Fill { to, .. } | ObjectOp::Copy { to, .. }))) => Some(to),
        (_, Some(ObjectOp::When(_, inner))) => destination(inner),
        _ => None,
    }
}
