// SPDX-License-Identifier: Apache-2.0
//! The starts and ends of lifetimes.
//!
//! A pointer in a state dangles if one of its targets has been released since it was last used. A
//! pointer from memory dangles if one of its targets may have been released at any earlier time.

use cfa::{AllocKind, ExprId, ObjectId, Op, VarId};
use cpa_core::domain::Unit;
use cpa_core::domain::Use;
use numeric::Interval;

use crate::classes::Traits;
use crate::domain::Path;
use crate::effects::{Effect, Question, Scope};
use crate::memory::Site;
use crate::state::{Operator, Slot, State, Term};
use crate::targets::TargetSet;
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value, Words};

impl Transfer<'_> {
    /// The pointer to a new object of `size` bytes.
    pub(crate) fn allocate(
        &mut self,
        path: &mut Path,
        size: ExprId,
        kind: AllocKind,
    ) -> Result<Slot, Infeasible> {
        let size = self.number(path, size)?;
        let pointer = if matches!(kind, AllocKind::Stack | AllocKind::VariableLength) {
            self.stack_object(self.edge)
        } else {
            let site = Site { edge: self.edge, unit: self.unit };
            self.memory.allocate(
                site,
                self.contexts.origin(site.unit, site.edge),
                path.state[size].numbers,
            )
        };
        let slot = path.state.add(Value { flags: pointer.flags - Flags::SHARED, ..pointer });
        path.state.equate(Term::unary(Operator::Size, slot), size);
        Ok(slot)
    }

    /// Notes that other code may get to know the value of `slot`.
    pub(crate) fn share(&mut self, state: &mut State, slot: Slot) {
        let shared = state[slot];
        if !shared.is_wild()
            && !self.memory.sets.digest(shared.targets).traits.intersects(Traits::MORTAL)
        {
            return;
        }
        for value in state
            .values
            .iter_mut()
            .filter(|it| !it.flags.contains(Flags::SHARED) && it.may_have_object())
        {
            if shared.is_wild()
                || value.is_wild()
                || self.memory.sets.intersect(value.targets, shared.targets)
            {
                value.flags |= Flags::SHARED;
            }
        }
    }

    /// The pointer to an object that `edge` allocates on the stack. All of them have one class.
    fn stack_object(&mut self, edge: cfa::EdgeId) -> Value {
        let Op::Alloc { size, .. } = self.checked.edge(edge).op else {
            unreachable!("it allocates")
        };
        let sizes = self.exprs.as_const(size).map_or(Interval::NATURAL, Interval::constant);
        self.memory.allocate(Site { edge, unit: Unit::START }, edge, sizes)
    }

    /// Makes the contents of a declared object indeterminate.
    pub(crate) fn declare(&mut self, path: &mut Path, object: ObjectId) {
        let own = self.memory.address(object).targets;
        self.forget_loads(path, |this, cell| this.memory.sets.intersect(cell.targets, own));
        for value in &mut path.state.values {
            if self.memory.sets.intersect(value.targets, own) {
                value.flags |= Flags::UNWRITTEN;
                value.written = Words::NONE;
            }
        }
    }

    /// Ends the lifetimes of the objects that the current call has allocated into the stack slot
    /// `variable`.
    pub(crate) fn end_scope(&mut self, path: &mut Path, variable: VarId) {
        for &edge in self.tables.slots.allocations(variable) {
            let ended = self.stack_object(edge).targets;
            path.effects.push(Effect::Release(ended));
            for (index, value) in path.state.values.iter_mut().enumerate() {
                let is_older = path.state.frame.arguments.contains(&Slot::new(index));
                if !is_older
                    && (value.is_wild() || self.memory.sets.intersect(value.targets, ended))
                {
                    value.flags |= Flags::DANGLING;
                }
            }
        }
    }

    /// Ends the lifetime of the object of `pointer`. If that is wild, its kind of storage is among
    /// `kinds`.
    pub(crate) fn release(&mut self, path: &mut Path, pointer: Value, kinds: Traits) {
        if !pointer.may_have_object() {
            return;
        }
        let first = path.effects.len();
        path.effects.push(Effect::Release(pointer.targets));
        if pointer.may_reach_escaped() {
            self.memory.escape_reach(&pointer, Use::Release);
            path.effects.push(Effect::WildRelease(kinds));
        }
        if self.has_threads() {
            for &effect in &path.effects[first..] {
                self.effects.add_anywhere(Scope::Threads, effect, self.memory);
            }
        }
        for slot in (0..path.state.values.len()).map(Slot::new) {
            let value = path.state[slot];
            let has_kind = self.memory.sets.digest(value.targets).traits.intersects(kinds);
            if value.is_wild()
                || has_kind && self.memory.sets.intersect(value.targets, pointer.targets)
                || has_kind
                    && pointer.may_reach_escaped()
                    && self.ask(Question::HasEscaped(value.targets))
            {
                path.state[slot].flags |= Flags::DANGLING;
            }
        }
    }

    /// Whether an object of one of the `targets` may have been released at any time before.
    pub(crate) fn may_be_released(&mut self, path: &Path, targets: TargetSet) -> bool {
        if !self.memory.sets.digest(targets).traits.intersects(Traits::MORTAL) {
            return false;
        }
        if self.has_threads() || self.may_be_freed_later() {
            return !self.has_threads() || self.may_be_released_by_thread(targets);
        }
        let released = self.effects.released_before(path.point, &self.memory.schedule);
        !released.is_empty()
            && self.memory.sets.classes(targets).any(|it| released.contains(it.index()))
            || path.effects.iter().any(|effect| match *effect {
                Effect::Release(released) => self.memory.sets.intersect(released, targets),
                Effect::WildRelease(_) | Effect::Call(_) => true,
                Effect::Write(..) | Effect::WildWrite => false,
            })
    }
}
