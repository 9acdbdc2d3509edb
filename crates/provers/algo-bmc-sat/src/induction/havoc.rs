// SPDX-License-Identifier: Apache-2.0
//! The state at the start of an arbitrary iteration, in which new inputs describe all of a frame.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::RegionId;
use cpa_core::Stop;
use sat_circuit::Word;

use super::frame::{Frame, Numbers, Pointee, Slot, Values};
use super::terms::Substitution;
use crate::executor::Executor;
use crate::memory::Location;
use crate::state::State;

/// The parts of the arbitrary value of a slot.
pub(super) struct Unknown {
    pub(super) slot: Slot,
    /// An input for each pointee. The first that is set selects its object.
    selectors: BTreeMap<Pointee, Word>,
    /// The condition under which the slot points to each pointee.
    pub(super) points_to: BTreeMap<Pointee, Word>,
    /// The condition under which it points to none of them.
    pub(super) is_number: Word,
    /// An input or a constant.
    pub(super) offset: Word,
    /// An input or a constant.
    pub(super) number: Word,
}

/// The state at the start of an arbitrary iteration.
pub(super) struct Havoc {
    pub(super) state: State,
    /// The input on the path of the state, under which the candidates hold. All words before it are
    /// the same in each iteration.
    pub(super) is_active: Word,
    pub(super) unknowns: Vec<Unknown>,
    /// For each block of the frame, the input for the number of bytes at its start that are unchanged.
    pub(super) kept: BTreeMap<Location, Word>,
}

impl Executor<'_> {
    /// The state `entry` with any values in `frame`.
    pub(super) fn havoc(&mut self, frame: &Frame, entry: &State) -> Result<Havoc, Stop> {
        let mut state = entry.clone();
        let is_active = self.fresh(1);
        state.path.assume(self.circuit, is_active);
        let dead = &self.induction().result_metadata;
        Rc::make_mut(&mut state.globals).retain(|var, _| !dead.contains(var));

        let mut kept = BTreeMap::new();
        for &location in &frame.blocks {
            let length = self.fresh(self.program.machine.pointer_bits);
            self.havoc_block(&mut state, location, length);
            kept.insert(location, length);
        }
        let mut bases = Vec::new();
        for _ in &frame.owners {
            bases.push(self.add_representative(&mut state)?);
        }
        let mut unknowns = Vec::new();
        for (&slot, values) in &frame.slots {
            let unknown = self.unknown(slot, values);
            let value = self.assemble(&unknown, &bases);
            match slot {
                Slot::Local(var) | Slot::Global(var) => self.set(&mut state, var, value),
                Slot::Cell(location, at) => state.set_cell(location, at, value),
                Slot::Field(location, field) => self.set_field(&mut state, location, field, value),
                Slot::Metadata(representative, region) => {
                    state.set_cell(Location { base: bases[representative.0], region }, 0, value);
                }
            }
            unknowns.push(unknown);
        }
        Ok(Havoc { state, is_active, unknowns, kept })
    }

    /// Adds an object with any size, contents and metadata. Returns its base.
    fn add_representative(&mut self, state: &mut State) -> Result<u64, Stop> {
        let size = self.fresh(self.program.machine.pointer_bits);
        let base = self.reserve(state, size, false)?;
        let nothing = self.word(0);
        for region in (0..self.program.regions.len()).map(RegionId::new) {
            self.havoc_block(state, Location { base, region }, nothing);
        }
        Ok(base)
    }

    fn unknown(&mut self, slot: Slot, values: &Values) -> Unknown {
        let width = match slot {
            Slot::Local(var) | Slot::Global(var) => self.program.var(var).ty.bits,
            Slot::Field(_, field) => field.bits,
            Slot::Cell(Location { region, .. }, _) | Slot::Metadata(_, region) => {
                self.cell_width(region)
            }
        };
        let [offset, number] = [values.offsets, values.numbers].map(|numbers| match numbers {
            Numbers::None => self.circuit.constant(0, width),
            Numbers::Only(value) => self.circuit.constant(value, width),
            Numbers::All => self.fresh(width),
        });
        let mut selectors = BTreeMap::new();
        let mut points_to = BTreeMap::new();
        let mut is_number = Word::TRUE;
        for &pointee in &values.pointees {
            let is_last =
                values.numbers == Numbers::None && values.pointees.last() == Some(&pointee);
            let selector = if is_last { Word::TRUE } else { self.fresh(1) };
            selectors.insert(pointee, selector);
            points_to.insert(pointee, self.circuit.and(is_number, selector));
            is_number = self.circuit.ite(selector, Word::FALSE, is_number);
        }
        Unknown { slot, selectors, points_to, is_number, offset, number }
    }

    /// The value of a slot, given the `bases` of the representatives.
    fn assemble(&mut self, unknown: &Unknown, bases: &[u64]) -> Word {
        let mut value = unknown.number;
        for (&pointee, &selector) in unknown.selectors.iter().rev() {
            let base = match pointee {
                Pointee::Old(base) => base,
                Pointee::New(representative) => bases[representative.0],
            };
            let address = self.circuit.address(base, unknown.offset);
            value = self.circuit.ite(selector, address, value);
        }
        value
    }

    /// The values of the inputs of `havoc` for which it describes `state`, which `frame` must include.
    pub(super) fn valuation(
        &mut self,
        frame: &Frame,
        havoc: &Havoc,
        state: &State,
    ) -> Substitution {
        let renamings = self.renamings(frame, state);
        let mut images = Vec::new();
        for unknown in &havoc.unknowns {
            let value = self.slot_value(state, unknown.slot, &renamings);
            let alternatives = self.alternatives(frame, state, value, &renamings);
            for (&pointee, &selector) in &unknown.selectors {
                let own = alternatives.iter().filter(|it| it.pointee == pointee);
                let cond = own.fold(Word::FALSE, |any, it| self.circuit.or(any, it.cond));
                images.push((selector, cond));
            }
            let mut offset = self.circuit.constant(0, self.circuit.width(value));
            for alternative in &alternatives {
                offset = self.circuit.ite(alternative.cond, alternative.offset, offset);
            }
            images.push((unknown.offset, offset));
            images.push((unknown.number, self.as_number(frame, value)));
        }
        images.retain(|&(word, _)| self.circuit.value(word).is_none());
        Substitution::new(havoc.is_active, images)
    }
}
