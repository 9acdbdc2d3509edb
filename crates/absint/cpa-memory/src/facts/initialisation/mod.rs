// SPDX-License-Identifier: Apache-2.0
//! Initialisation: which values have certainly been written.
//!
//! | Storage | What says that it is initialised |
//! |---|---|
//! | a variable or a cell | [`Value::is_initialised`] |
//! | a field | the absence of [`Flags::UNINITIALISED`] |
//! | the used part of an array | a [`Prefix`] |
//!
//! A copy of an uninitialised value is no fault, and gives an uninitialised value. The fact does not
//! track single bits, so a bit-field is initialised only together with its neighbours.

mod join;
mod prefixes;

use cfa::{Check, ExprId, ExprKind, Fault, FuncId, Scope};
use cpa_core::domain::{Alarms, Env};
use mem_invariants::Heap;
use mem_numbers::{Form, Infeasible, Purpose};
use mem_values::{Changes, END, Flags};
use module_interp::{Mismatch, require};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use self::prefixes::Prefix;
use crate::cells::{Block, Location, raise_uninitialised};
use crate::facts::{Fact, Lifetime, Outcome, Overwrite};
use crate::join::Join;
use crate::membership::Membership;
use crate::state::{Frame, ObjectIndex, State, Value};
use crate::units::Import;

/// The most bytes at each end of a prefix that are tested for initialisation.
const MAX_PREFIX_BYTES: usize = 32;

/// The core carries the bit of each value, and the flag of each field.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Initialisation {
    /// The parts of objects that are initialised.
    prefixes: Vec<Prefix>,
}

impl State {
    /// Whether all variables of the expression `id` are known to be initialised.
    pub(crate) fn is_initialised(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<bool, Infeasible> {
        Ok(heap.tables.checks_initialisation && self.has_initialised_variables(heap, id)?)
    }

    /// Whether all variables of the expression `id` are initialised.
    fn has_initialised_variables(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<bool, Infeasible> {
        for var in heap.module().exprs.vars(heap.tables.unplaced[id.index()]) {
            if !self.read(heap, var)?.is_initialised {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Raises an alarm if the expression `id` may be uninitialised.
    fn check_initialised(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        if self.is_initialised(heap, id)? {
            return Ok(());
        }
        raise_uninitialised(alarms);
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
    fn assume_initialised(&mut self, heap: &mut Heap, location: Location) {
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

    /// Whether the cells or the fields allow that a byte of `block` is uninitialised.
    fn has_uninitialised_contents(&mut self, heap: &mut Heap, block: Block) -> bool {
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

impl Import<'_> {
    /// The prefixes of the exit state, as blocks of the caller.
    fn initialised_blocks(&mut self) -> Vec<Block> {
        let exit = self.exit;
        let imported = |prefix: &Prefix| {
            let (object, shift) = self.object(prefix.object);
            Block {
                object,
                offset: shift.shifted(prefix.start),
                length: self.form(&prefix.block().length),
            }
        };
        exit.facts.initialisation.prefixes.iter().map(imported).collect()
    }
}

impl Initialisation {
    /// Whether all of `block` is initialised, by a prefix or by its cells and fields.
    pub(crate) fn is_block_initialised(state: &mut State, heap: &mut Heap, block: Block) -> bool {
        state.is_in_prefix(&block) || !state.has_uninitialised_contents(heap, block)
    }

    /// The end of the last initialised part of `object` that starts at or before `offset`.
    pub(crate) fn end_of_written(state: &State, object: ObjectIndex, offset: Form) -> Option<Form> {
        Some(state.prefixes_before(object, offset).max_by_key(|prefix| prefix.start)?.end)
    }

    /// `block` has been filled with bytes that are all initialised, or may not be.
    pub(crate) fn on_fill(state: &mut State, heap: &mut Heap, block: Block, is_initialised: bool) {
        if is_initialised {
            state.note_initialised(heap, block);
        } else {
            state.note_uninitialised(heap, block);
        }
    }

    /// Gives the caller the prefixes of the exit state, once it has got their inequalities.
    pub(crate) fn after_import(import: &mut Import<'_>) {
        for block in import.initialised_blocks() {
            import.caller.note_initialised(import.heap, block);
        }
    }
}

impl Fact for Initialisation {
    fn decides(heap: &Heap, fault: Fault) -> bool {
        fault == Fault::UninitializedRead && heap.tables.checks_initialisation
    }

    fn check(
        state: &mut State,
        heap: &mut Heap,
        check: Check,
        env: &mut Env<'_>,
    ) -> Option<Outcome> {
        let Check::Initialised(id) = check else { return None };
        Some(state.check_initialised(heap, id, env.alarms))
    }

    fn after_load(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        value: Value,
        _: &mut Vec<State>,
    ) -> Outcome {
        let Block { object, offset, length } = location.block();
        if !value.is_initialised
            && heap.tables.checked_loads.contains(heap.edge.index())
            && !state.may_stray(heap, object, &offset, &length)
        {
            state.assume_initialised(heap, location);
        }
        Ok(())
    }

    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        match event {
            Lifetime::Publication(_) => state.promote_prefixes(heap),
            Lifetime::Discard(object) => {
                state.facts.initialisation.prefixes.retain(|prefix| prefix.object != object);
            }
            _ => {}
        }
    }

    fn mentions(state: &State, object: ObjectIndex) -> bool {
        state.facts.initialisation.prefixes.iter().any(|prefix| prefix.object == object)
    }

    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>) {
        if let Some((location, value)) = write.as_store() {
            state.note_stored(heap, location, &value);
        }
    }

    fn on_disturbance(state: &mut State, object: ObjectIndex, effect: Flags) {
        if effect.contains(Flags::SPOILED) {
            state.facts.initialisation.prefixes.retain(|prefix| prefix.object != object);
        }
    }

    fn promote(state: &mut State, heap: &mut Heap) {
        state.promote_prefixes(heap);
    }

    fn before_join(heap: &mut Heap, first: &mut State, second: &mut State, purpose: Purpose) {
        if !purpose.is_interface() {
            first.adopt_arrays(heap, second);
            second.adopt_arrays(heap, first);
        }
    }

    fn keeps_declared(join: &Join<'_>, objects: [ObjectIndex; 2]) -> bool {
        Self::mentions(join.sides[0], objects[0])
            || join.takes_new_prefixes() && Self::mentions(join.sides[1], objects[1])
    }

    fn join_forms(join: &mut Join<'_>, _: &[Frame]) {
        join.facts.initialisation.prefixes = join.prefixes();
    }

    fn guess_thresholds(
        join: &Join<'_>,
        values: &(impl Iterator<Item = Value> + Clone),
        thresholds: &mut Vec<Form>,
    ) {
        for prefix in &join.facts.initialisation.prefixes {
            thresholds.extend(join.reaches_of(prefix, values.clone()));
        }
    }

    fn export(state: &State, _: &mut Heap, entry: &mut State, _: &mut Changes) {
        entry.facts.initialisation = state.facts.initialisation.clone();
    }

    /// Gives the caller the symbols of the prefixes, so that it gets their inequalities.
    fn import_rest(import: &mut Import<'_>, _: FuncId) {
        import.initialised_blocks();
    }

    /// Tests that the bytes at both ends of each prefix are initialised.
    fn admits(test: &Membership<'_>) -> Result<(), Mismatch> {
        for block in test.state.facts.initialisation.prefixes.iter().map(|prefix| prefix.block()) {
            let Some((instance, start)) = test.address(block.object, &block.offset) else {
                continue;
            };
            let offsets = start..start + test.numbers.bounds(&block.length).low;
            let first = offsets.clone().take(MAX_PREFIX_BYTES);
            for offset in first.chain(offsets.rev().take(MAX_PREFIX_BYTES)) {
                let byte = test.execution.load(instance, offset, 1);
                require(byte.is_none_or(|byte| byte.is_initialised), || {
                    format!("the byte at offset {offset} of a prefix is uninitialised")
                })?;
            }
        }
        Ok(())
    }

    fn around_copy(
        state: &mut State,
        heap: &mut Heap,
        to: Block,
        from: Block,
        may_be_uninitialised: bool,
        proceed: impl FnOnce(&mut State, &mut Heap),
    ) {
        let initialised =
            if may_be_uninitialised { state.copied_prefixes(to, from) } else { vec![to] };
        if may_be_uninitialised {
            state.note_uninitialised(heap, to);
        }
        proceed(state, heap);
        initialised.into_iter().for_each(|part| state.note_initialised(heap, part));
    }
}
