// SPDX-License-Identifier: Apache-2.0
//! What a loop changes, found by comparing the symbolic states before and after an iteration.
//!
//! After `v->data = realloc(v->data, n)`, the cell `v->data` may point to an object that the loop has
//! allocated. The cell then becomes an *owner*: in the next iteration, one *representative* stands
//! for whichever new object the cell points to.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::{Op, Program, RegionId, Scope, VarId};
use sat_circuit::Op::Eq;
use sat_circuit::Word;

use super::fields::Field;
use crate::executor::Executor;
use crate::memory::{Location, MAX_CASES};
use crate::state::State;

/// A place that holds one word. Earlier variants are preferred as owners.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Slot {
    Local(VarId),
    /// The cell at an offset of an object that is older than the loop.
    Cell(Location, u64),
    /// Several cells of such an object, which are the bytes of one word.
    Field(Location, Field),
    Global(VarId),
    /// The entry of a representative in a table of metadata, such as its size.
    Metadata(Representative, RegionId),
}

/// An index into [`Frame::owners`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Representative(pub(super) usize);

/// An object that a slot may point to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Pointee {
    /// The object with this base, which is older than the loop.
    Old(u64),
    New(Representative),
}

/// A set of numbers, as in constant propagation.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) enum Numbers {
    #[default]
    None,
    Only(u64),
    All,
}

impl Numbers {
    /// Adds a constant, or any number for `None`.
    fn add(&mut self, value: Option<u64>) {
        *self = match value {
            Some(value) if [Self::None, Self::Only(value)].contains(self) => Self::Only(value),
            _ => Self::All,
        };
    }
}

/// The values that a slot may have at the loop head.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(super) struct Values {
    pub(super) pointees: BTreeSet<Pointee>,
    pub(super) offsets: Numbers,
    /// The values that point to none of the pointees.
    pub(super) numbers: Numbers,
}

/// All that may differ between two visits of a loop head.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(super) struct Frame {
    /// The base of the last object that is older than the loop.
    last_old: u64,
    pub(super) slots: BTreeMap<Slot, Values>,
    /// The memory that changes at varying offsets.
    pub(super) blocks: BTreeSet<Location>,
    pub(super) owners: Vec<Slot>,
}

impl Frame {
    pub(super) fn new(last_old: u64) -> Self {
        Self { last_old, ..Self::default() }
    }

    /// Whether the loop has allocated the object with this base.
    pub(super) fn is_new(&self, base: u64) -> bool {
        base > self.last_old
    }
}

/// If `cond` holds, a representative stands for the new object at `base`.
pub(super) struct Renaming {
    base: u64,
    cond: Word,
    representative: Representative,
}

/// If `cond` holds, a slot points to `offset` in `pointee`.
pub(super) struct Alternative {
    pub(super) pointee: Pointee,
    pub(super) cond: Word,
    pub(super) offset: Word,
}

/// The ghost globals that are copied right after a call. They are dead at loop heads.
pub(super) fn result_metadata(program: &Program) -> BTreeSet<VarId> {
    let mut found = BTreeSet::new();
    for call in program.edges.iter().filter(|it| matches!(it.op, Op::Call { result: Some(_), .. }))
    {
        let mut node = call.dst;
        while let [edge] = program.node(node).leaving[..]
            && !program.loops.is_head(node)
            && let Op::Assign { value, .. } = program.edge(edge).op
            && let Some(source) = program.exprs.converted_var(value)
            && program.var(source).ghost
            && program.var(source).scope == Scope::Global
        {
            found.insert(source);
            node = program.edge(edge).dst;
        }
    }
    found
}

impl Executor<'_> {
    /// Extends `frame` by the effects of an iteration from `before` to `after`.
    pub(super) fn grow_frame(
        &mut self,
        frame: &Frame,
        entry: &State,
        before: &State,
        after: &State,
    ) -> Frame {
        let mut frame = frame.clone();
        let mut slots = self.written_cells(&mut frame, before, after);
        slots.extend(before.locals.keys().map(|&var| Slot::Local(var)));
        slots.extend(before.globals.keys().map(|&var| Slot::Global(var)));
        for slot in slots {
            let old = self.slot_value(before, slot, &[]);
            let old = after.path.simplify(self.circuit, old);
            if self.slot_value(after, slot, &[]) != old {
                frame.slots.entry(slot).or_default();
            }
        }
        let fields = Vec::from_iter(frame.slots.keys().filter_map(|slot| match *slot {
            Slot::Field(location, field) => Some((location, field)),
            _ => None,
        }));
        for (location, field) in fields {
            field.bytes().for_each(|at| _ = frame.slots.remove(&Slot::Cell(location, at)));
        }
        frame.slots.retain(|slot, _| {
            !matches!(slot, Slot::Cell(at, 1..) | Slot::Field(at, _) if frame.blocks.contains(at))
        });

        let renamings = self.add_owners(&mut frame, after);
        for (slot, mut values) in frame.slots.clone() {
            self.add_value(&frame, &mut values, entry, slot, &[]);
            self.add_value(&frame, &mut values, after, slot, &renamings);
            frame.slots.insert(slot, values);
        }
        frame
    }

    /// The cells of old objects that may have changed. A block that is not described cell by cell is
    /// added to `frame` instead.
    fn written_cells(&self, frame: &mut Frame, before: &State, after: &State) -> Vec<Slot> {
        let mut cells = Vec::new();
        for (&location, new) in after.memory.iter() {
            let old = before.memory.get(&location).cloned().unwrap_or_default();
            if frame.is_new(location.base) || Rc::ptr_eq(&old, new) {
                continue;
            }
            let slot_at = |at| match self.field_at(location, at) {
                Some(field) => Slot::Field(location, field),
                None => Slot::Cell(location, at),
            };
            match old.differences(new).map(|it| BTreeSet::from_iter(it.into_iter().map(slot_at))) {
                Some(slots) if slots.len() <= MAX_CASES && !self.has_ended(location.base) => {
                    cells.extend(slots);
                }
                _ => _ = frame.blocks.insert(location),
            }
            // A table of metadata has the entry for an object in its first cell.
            if self.program.region(location.region).shadow
                && old.is_table_entry()
                && !self.has_ended(location.base)
            {
                cells.push(Slot::Cell(location, 0));
            }
        }
        cells
    }

    /// Whether an object is a local of a function that is not running.
    fn has_ended(&self, base: u64) -> bool {
        let Scope::Local(func) = self.objects[&base].scope else { return false };
        self.calls.iter().all(|&entry| self.program.node(entry).func != func)
    }

    /// Makes an owner of each slot that points to a new object without a representative, and adds the
    /// slots for the metadata. Returns the renamings for `state`.
    fn add_owners(&mut self, frame: &mut Frame, state: &State) -> Vec<Renaming> {
        let mut renamings = self.renamings(frame, state);
        for slot in Vec::from_iter(frame.slots.keys().copied()) {
            let value = self.slot_value(state, slot, &[]);
            let lacks_name =
                |base| frame.is_new(base) && renamings.iter().all(|it| it.base != base);
            if self.known_objects(state, value).into_keys().any(lacks_name) {
                frame.owners.push(slot);
                renamings = self.renamings(frame, state);
            }
        }
        for (location, block) in state.memory.iter() {
            if self.program.region(location.region).shadow && block.is_table_entry() {
                for renaming in renamings.iter().filter(|it| it.base == location.base) {
                    let slot = Slot::Metadata(renaming.representative, location.region);
                    frame.slots.entry(slot).or_default();
                }
            }
        }
        renamings
    }

    /// Which new objects of `state` the representatives stand for. An object to which several owners
    /// point belongs to the first, so the mapping is one-to-one in each execution.
    pub(super) fn renamings(&mut self, frame: &Frame, state: &State) -> Vec<Renaming> {
        let mut renamings: Vec<Renaming> = Vec::new();
        for (index, &owner) in frame.owners.iter().enumerate() {
            let value = self.slot_value(state, owner, &[]);
            for (base, (mut cond, _)) in self.known_objects(state, value) {
                if !frame.is_new(base) {
                    continue;
                }
                for earlier in renamings.iter().filter(|earlier| earlier.base == base) {
                    cond = self.circuit.ite(earlier.cond, Word::FALSE, cond);
                }
                renamings.push(Renaming { base, cond, representative: Representative(index) });
            }
        }
        renamings
    }

    /// The word in a slot. The metadata of a representative that stands for no object is 0.
    pub(super) fn slot_value(&mut self, state: &State, slot: Slot, renamings: &[Renaming]) -> Word {
        match slot {
            Slot::Local(var) | Slot::Global(var) => self.get(state, var),
            Slot::Cell(location, at) => self.get_cells(state, location, &[at]),
            Slot::Field(location, field) => {
                self.get_cells(state, location, &Vec::from_iter(field.bytes()))
            }
            Slot::Metadata(representative, region) => {
                let mut value = self.circuit.constant(0, self.cell_width(region));
                for renaming in renamings.iter().filter(|it| it.representative == representative) {
                    let cell = Slot::Cell(Location { base: renaming.base, region }, 0);
                    let entry = self.slot_value(state, cell, &[]);
                    value = self.circuit.ite(renaming.cond, entry, value);
                }
                value
            }
        }
    }

    /// What `value` points to, with representatives in place of new objects.
    pub(super) fn alternatives(
        &mut self,
        frame: &Frame,
        state: &State,
        value: Word,
        renamings: &[Renaming],
    ) -> Vec<Alternative> {
        let mut found = Vec::new();
        for (base, (cond, offset)) in self.known_objects(state, value) {
            if !frame.is_new(base) {
                found.push(Alternative { pointee: Pointee::Old(base), cond, offset });
            }
            for renaming in renamings.iter().filter(|renaming| renaming.base == base) {
                let pointee = Pointee::New(renaming.representative);
                let cond = self.circuit.and(cond, renaming.cond);
                found.push(Alternative { pointee, cond, offset });
            }
        }
        found
    }

    /// Extends `values` by what `slot` holds in `state`.
    fn add_value(
        &mut self,
        frame: &Frame,
        values: &mut Values,
        state: &State,
        slot: Slot,
        renamings: &[Renaming],
    ) {
        let value = self.slot_value(state, slot, renamings);
        let mut is_number = Word::TRUE;
        for alternative in self.alternatives(frame, state, value, renamings) {
            values.pointees.insert(alternative.pointee);
            values.offsets.add(self.circuit.value(alternative.offset));
            is_number = self.circuit.ite(alternative.cond, Word::FALSE, is_number);
        }
        let number = self.as_number(frame, value);
        if is_number == Word::TRUE {
            values.numbers.add(self.circuit.value(number));
        } else if values.numbers != Numbers::All && self.is_feasible_with(state, is_number) {
            let is_null = self.circuit.apply_constant(Eq, number, 0);
            let is_other = self.circuit.ite(is_null, Word::FALSE, is_number);
            let is_only_null = !self.is_feasible_with(state, is_other);
            values.numbers.add(is_only_null.then_some(0));
        }
    }

    /// `value` as a number for the next iteration. It is arbitrary where it depends on the address of
    /// a new object, since that object is then elsewhere.
    pub(super) fn as_number(&mut self, frame: &Frame, value: Word) -> Word {
        let mut is_moved = Word::FALSE;
        for (&base, &(cond, _)) in &self.targets(value).objects {
            if frame.is_new(base) {
                is_moved = self.circuit.or(is_moved, cond);
            }
        }
        let any = self.fresh(self.circuit.width(value));
        self.circuit.ite(is_moved, any, value)
    }
}
