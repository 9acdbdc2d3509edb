// SPDX-License-Identifier: Apache-2.0
//! The layer of initialisation: which values have certainly been written.
//!
//! | Storage | What says that it is initialised |
//! |---|---|
//! | a variable or a cell | [`Value::is_initialised`] |
//! | a field | the absence of [`Flags::UNINITIALISED`] |
//! | the used part of an array | a [`Prefix`] |
//!
//! A copy of an uninitialised value is no fault, and gives an uninitialised value. The layer does not
//! track single bits, so a bit-field is initialised only together with its neighbours.

mod prefixes;

use cfa::{ExprId, ExprKind, Fault, Scope};
use cpa_core::domain::{Alarms, Cause, Known};
use mem_numbers::numbers::Infeasible;
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::hull::Values;
use mem_values::targets::END;
use numeric::Interval;

pub(crate) use self::prefixes::Prefix;
use crate::cells::{Block, Location};
use crate::state::{State, Value};

impl Value {
    /// This value as the result of an operation that certainly writes all its bits.
    pub(crate) fn initialised(self, heap: &Heap) -> Self {
        Self { is_initialised: heap.tables.checks_initialisation, ..self }
    }

    /// The flag that a field gets from this value because it may be uninitialised.
    pub(crate) fn initialisation_flag(&self, heap: &Heap) -> Flags {
        if self.is_initialised { Flags::empty() } else { uninitialised(heap) }
    }
}

/// The flag of a value that may be uninitialised; none if that is not checked.
pub(crate) fn uninitialised(heap: &Heap) -> Flags {
    heap.indeterminate() & Flags::UNINITIALISED
}

/// Reports that a value may be used without having been written.
pub(crate) fn raise_alarm(alarms: &mut dyn Alarms) {
    alarms.raise(Fault::UninitializedRead, Cause::Uninitialised, Known::Nothing);
}

impl State {
    /// Whether initialisation is checked, and all variables of the expression `id` are initialised.
    pub(crate) fn is_initialised(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<bool, Infeasible> {
        if !heap.tables.checks_initialisation {
            return Ok(false);
        }
        for var in heap.module().exprs.vars(heap.tables.unplaced[id.index()]) {
            if !self.read(heap, var)?.is_initialised {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Raises an alarm if the expression `id` may be uninitialised.
    pub(crate) fn check_initialised(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        if self.is_initialised(heap, id)? {
            return Ok(());
        }
        raise_alarm(alarms);
        if let ExprKind::Var(var) = heap.module().exprs.get(id).kind
            && heap.module().vars[var.index()].scope != Scope::Global
        {
            let value = self.read(heap, var)?;
            self.set_local(var, value.initialised(heap));
        }
        Ok(())
    }

    /// Notes that `location`, which has just been loaded, is initialised. Otherwise the check of the
    /// loaded value ends the execution.
    pub(crate) fn assume_initialised(&mut self, heap: &mut Heap, location: Location) {
        let Location { object, offset, bytes } = location;
        let Some(at) = self.find_cell(object, &self.numbers.folded(&offset), bytes) else { return };
        self.cells[at].value = self.cells[at].value.initialised(heap);
        if heap.has_fields()
            && !self.cells[at].is_dirty
            && self.object(object).pending.is_none()
            && self.is_certain(heap, object)
            && let [place] = self.places(heap, object, &offset, bytes)[..]
            && let Some(field) = heap.known_field(place).filter(|_| place.is_scalar())
            && heap.field(field).place == place
        {
            self.changes.remove(field, Flags::UNINITIALISED);
        }
    }

    /// What a field holds after the commit of `value`.
    pub(crate) fn stored_values(&mut self, heap: &mut Heap, value: &Value) -> Values {
        let mut values = self.abstracted(heap, value);
        values.flags |= value.initialisation_flag(heap);
        values
    }

    /// Whether initialisation is checked, and a byte of `block` may be uninitialised.
    pub(crate) fn may_be_uninitialised(&mut self, heap: &mut Heap, block: Block) -> bool {
        if !heap.tables.checks_initialisation || self.is_in_prefix(&block) {
            return false;
        }
        let has_uninitialised_cell = self.cells.iter().any(|cell| {
            cell.is_dirty
                && !cell.value.is_initialised
                && self.may_alias(heap, cell.object, block.object)
        });
        if has_uninitialised_cell || self.object(block.object).flags.intersects(Flags::WILD) {
            return true;
        }
        let last = self.numbers.bounds(&block.length).high.clamp(1, END.into()) - 1;
        let distance = self.numbers.any_in(Interval::new(0, last));
        block.offset.plus(1, &distance).is_none_or(|offset| {
            self.flags_without_cells(heap, block.object, &offset, 1).contains(Flags::UNINITIALISED)
        })
    }
}
