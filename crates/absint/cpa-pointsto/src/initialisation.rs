// SPDX-License-Identifier: Apache-2.0
//! Which values may be uninitialised.
//!
//! Operators ignore [`Flags::UNINITIALISED`]. It is set where a value is loaded, and where an
//! expression with an uninitialised variable is assigned, stored or passed.

use cfa::{ExprId, ExprKind, Fault, IntTy};
use cpa_core::domain::Cause;

use crate::classes::Contents;
use crate::domain::Path;
use crate::memory::{Memory, size_of};
use crate::state::{Operator, Slot, State};
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value};

impl Memory {
    /// `value`, which may be uninitialised. No value has that flag unless initialisation is checked.
    pub(crate) fn uninitialised(&self, mut value: Value) -> Value {
        value.flags.set(Flags::UNINITIALISED, self.tables.checks_initialisation);
        value
    }
}

impl Value {
    pub(crate) fn initialised(self) -> Self {
        Self { flags: self.flags - Flags::UNINITIALISED, ..self }
    }

    /// This value, which is uninitialised if `source` is.
    pub(crate) fn derived_from(self, source: &Self) -> Self {
        Self { flags: self.flags | (source.flags & Flags::UNINITIALISED), ..self }
    }
}

impl Transfer<'_> {
    /// Whether a variable of the expression `id` may be uninitialised.
    fn may_be_uninitialised(&mut self, path: &mut Path, id: ExprId) -> Result<bool, Infeasible> {
        if !self.tables.checks_initialisation {
            return Ok(false);
        }
        for var in self.exprs.vars(self.tables.unplaced[id.index()]) {
            let slot = self.read(path, var)?;
            if path.state[slot].flags.contains(Flags::UNINITIALISED) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Evaluates `id` for an assignment, a store or an argument of type `ty`.
    pub(crate) fn copy_of(
        &mut self,
        path: &mut Path,
        id: ExprId,
        ty: IntTy,
    ) -> Result<Slot, Infeasible> {
        let slot = self.evaluate(path, id)?;
        let slot = self.convert(path, slot, self.exprs.ty(id), ty)?;
        let is_uninitialised = self.may_be_uninitialised(path, id)?;
        Ok(self.mark(path, slot, is_uninitialised))
    }

    /// A slot with the value of `slot` that includes uninitialised values if `is_uninitialised`.
    pub(crate) fn mark(&self, path: &mut Path, slot: Slot, is_uninitialised: bool) -> Slot {
        let value = path.state[slot];
        if is_uninitialised && !value.flags.contains(Flags::UNINITIALISED) {
            // An initialised value may have the same slot.
            return path.state.add(self.memory.uninitialised(value));
        }
        slot
    }

    /// Raises an alarm if the expression `id` may be uninitialised.
    pub(crate) fn check_initialised(
        &mut self,
        path: &mut Path,
        id: ExprId,
    ) -> Result<(), Infeasible> {
        if self.may_be_uninitialised(path, id)? {
            self.raise(&[Fault::UninitializedRead], Cause::Uninitialised);
            if let ExprKind::Var(var) = self.exprs.get(id).kind {
                let slot = self.read(path, var)?;
                self.assume_initialised(&mut path.state, slot);
            }
        }
        Ok(())
    }

    /// Notes that `slot` is initialised, and so are the bytes from which it was loaded.
    pub(crate) fn assume_initialised(&self, state: &mut State, slot: Slot) {
        state[slot] = state[slot].initialised();
        for fact in state.facts.iter_mut().filter(|fact| fact.slot == slot) {
            fact.is_informative = true;
            let Operator::Load(offset, ty) = fact.term.operator else { continue };
            let (pointer, sets) =
                (&mut state.values[fact.term.operands[0].index()], &self.memory.sets);
            let starts_uninitialised =
                |class| matches!(sets.class(class).contents, Contents::Indeterminate);
            if pointer.has_object()
                && !pointer.is_wild()
                && sets.classes(pointer.targets).all(starts_uninitialised)
            {
                pointer.written.add(offset, offset + size_of(ty));
            }
        }
    }
}
