// SPDX-License-Identifier: Apache-2.0
//! Dereferencing by value sets. An address that the program names has its object from the module,
//! and keeps it in the structure of the words that are computed from it. If a word shows no object,
//! it is compared with the bounds of all objects of its region.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{EdgeId, ObjectId, RegionId, Scope};
use sat_circuit::{Kind, Op, Word};

use crate::executor::{End, Executor};
use crate::induction::Event;
use crate::memory::{Data, Location, Write};
use crate::state::State;

#[derive(Clone, Copy)]
pub(crate) struct Object {
    pub(crate) size: Word,
    /// The number of addresses that are reserved for this object alone.
    pub(crate) extent: u64,
    /// The time of the object's allocation, on the clock of [`Scans`](crate::loops::Scans).
    pub(crate) created: u64,
    /// The scope of the variable that declares the object; [`Scope::Global`] for a dynamic object.
    pub(crate) scope: Scope,
    /// Whether the environment supplies the initial contents of the object.
    pub(crate) is_external: bool,
}

/// What a word points to.
#[derive(Clone)]
pub(crate) struct Targets {
    /// For each object, by base address: the condition under which the pointer points into the
    /// object, and the offset in the object.
    pub(crate) objects: BTreeMap<u64, (Word, Word)>,
    /// The condition under which the pointer may point into an object that the structure of its
    /// word does not reveal.
    opaque: Word,
}

/// One object that a memory access may hit, with the condition under which it does and the offset.
#[derive(Clone, Copy)]
pub(crate) struct Case {
    pub(crate) cond: Word,
    pub(crate) location: Location,
    pub(crate) offset: Word,
}

impl Executor<'_> {
    /// The address word, as base and offset, for `number`; `None` unless `number` lies in the
    /// addresses reserved for some object.
    pub(crate) fn as_address(&mut self, number: u64) -> Option<Word> {
        let (&base, object) = self.objects.range(..=number).next_back()?;
        let offset = (number - base < object.extent).then(|| self.word(number - base))?;
        Some(self.circuit.address(base, offset))
    }

    pub(crate) fn targets(&mut self, word: Word) -> Rc<Targets> {
        if let Some(known) = self.targets.get(&word) {
            return Rc::clone(known);
        }
        let mut result = Targets { objects: BTreeMap::new(), opaque: Word::FALSE };
        match self.circuit.kind(word) {
            Kind::Address(base, offset) => {
                result.objects.insert(base, (Word::TRUE, offset));
                // The base may cancel out, as in `p + (q - p)`.
                if self.has_address(offset) {
                    result.opaque = Word::TRUE;
                }
            }
            Kind::Ite(cond, yes, no) => {
                let [yes, no] = [yes, no].map(|branch| self.targets(branch));
                result.opaque = self.circuit.ite(cond, yes.opaque, no.opaque);
                for (&base, &(_, offset)) in yes.objects.iter().chain(&no.objects) {
                    let [a, b] = [&yes, &no].map(|side| {
                        side.objects.get(&base).copied().unwrap_or((Word::FALSE, offset))
                    });
                    result.objects.insert(
                        base,
                        (self.circuit.ite(cond, a.0, b.0), self.circuit.ite(cond, a.1, b.1)),
                    );
                }
            }
            Kind::Apply(op @ (Op::Add | Op::Sub), a, b) => {
                let (pointer, distance) =
                    if op == Op::Add && self.has_address(b) { (b, a) } else { (a, b) };
                result = Targets::clone(&self.targets(pointer));
                result
                    .objects
                    .values_mut()
                    .for_each(|(_, offset)| *offset = self.circuit.apply(op, *offset, distance));
                if self.has_address(distance) {
                    result.objects.extend(&self.targets(distance).objects);
                    result.opaque = Word::TRUE;
                } else if result.objects.is_empty()
                    && !matches!(self.circuit.kind(distance), Kind::Const(_))
                {
                    result.opaque = Word::TRUE;
                }
            }
            // Integer arithmetic has computed it, as in `(uintptr_t)pool + 7 & ~7`.
            Kind::Const(number) => match self.as_address(number) {
                // Induction moves dynamic objects, which must not change a mere number.
                Some(address) if self.induction.is_none() || number < self.program.heap_start() => {
                    return self.targets(address);
                }
                _ if number >= self.program.machine.first_address() / 2 => {
                    result.opaque = Word::TRUE
                }
                _ => {}
            },
            _ if self.is_indeterminate(word)
                || self.circuit.facts(word).high < self.program.machine.first_address() / 2 => {}
            _ => result.opaque = Word::TRUE,
        }
        Rc::clone(self.targets.entry(word).or_insert(result.into()))
    }

    /// The objects into which `word` evidently points in `state`, by base address, each with the
    /// condition for that and the offset. The conditions exclude each other.
    pub(crate) fn known_objects(
        &mut self,
        state: &State,
        word: Word,
    ) -> BTreeMap<u64, (Word, Word)> {
        let mut found = BTreeMap::new();
        if self.circuit.width(word) != self.program.machine.pointer_bits {
            return found;
        }
        let targets = self.targets(word);
        for (&base, &(cond, offset)) in &targets.objects {
            let cond = self.circuit.ite(targets.opaque, Word::FALSE, cond);
            if state.path.decide(self.circuit, cond) != Some(false) {
                found.insert(base, (cond, offset));
            }
        }
        found
    }

    /// Records for a proof by induction that the bits of `word`, which may be an address, are used as
    /// a number.
    pub(crate) fn record_exposure(&mut self, word: Word) {
        if self.induction.is_some() {
            for base in self.known_objects(&State::default(), word).into_keys() {
                self.record(Event::Exposure(base));
            }
        }
    }

    pub(crate) fn has_address(&mut self, word: Word) -> bool {
        self.circuit.facts(word).high >= self.program.machine.first_address()
            && !self.targets(word).objects.is_empty()
    }

    /// Whether some bits are uninitialised, so that the word is no valid pointer.
    fn is_indeterminate(&self, word: Word) -> bool {
        match self.circuit.kind(word) {
            Kind::Concat(high, low) => self.is_indeterminate(high) || self.is_indeterminate(low),
            Kind::Extract(whole, _) => self.indeterminate.contains(&whole),
            Kind::Ite(_, yes, no) => self.indeterminate.contains(&yes) && self.is_indeterminate(no),
            _ => self.indeterminate.contains(&word),
        }
    }

    /// The condition under which the object of an address must be found by comparisons. Unchecked
    /// arithmetic may lead from one object into another; until that is shown to happen, such a path
    /// ends with [`End::OutOfObject`].
    fn opaque_condition(&mut self, state: &State, targets: &Targets) -> Word {
        if self.accesses_are_checked {
            return targets.opaque;
        }
        let mut escapes = Word::FALSE;
        for (base, &(cond, offset)) in &targets.objects {
            let inside = self.circuit.apply_constant(Op::Ult, offset, self.objects[base].extent);
            let outside = self.circuit.ite(inside, Word::FALSE, cond);
            escapes = self.circuit.or(escapes, outside);
        }
        if self.bounds.crosses_objects {
            return self.circuit.or(targets.opaque, escapes);
        }
        if escapes != Word::FALSE {
            self.unrolling
                .ends
                .push((End::OutOfObject, self.circuit.and(state.path.word(), escapes)));
        }
        targets.opaque
    }

    /// The objects in `region` that an access at `address` may hit, each with its condition and
    /// offset. If none of the conditions holds, the access hits no object. `writes` is true for a
    /// store.
    pub(crate) fn dereference(
        &mut self,
        state: &State,
        region: RegionId,
        address: Word,
        writes: bool,
    ) -> Vec<Case> {
        if self.induction.is_some() {
            // The state lacks some objects of earlier iterations, so no comparison would find them.
            let opaque = self.targets(address).opaque;
            let is_null = self.circuit.apply_constant(Op::Eq, address, 0);
            let is_unknown = self.circuit.ite(is_null, Word::FALSE, opaque);
            let is_lost = self.circuit.and(state.path.word(), is_unknown);
            if is_lost != Word::FALSE {
                self.unrolling.ends.push((End::OutOfObject, is_lost));
            }
        }
        self.accessed(state, region, address, writes)
    }

    /// Like [`Self::dereference`], but in a proof by induction the caller must allow for an address
    /// that shows no object.
    fn accessed(
        &mut self,
        state: &State,
        region: RegionId,
        address: Word,
        writes: bool,
    ) -> Vec<Case> {
        let (targets, data) = (self.targets(address), self.program.region(region));
        let mut objects = targets.objects.clone();
        let opaque = self.opaque_condition(state, &targets);
        if self.induction.is_none()
            && state.path.decide(self.circuit, opaque) != Some(false)
            && self.is_feasible_with(state, opaque)
        {
            let is_any = data.shadow && writes || region.index() == 0;
            let mut bases = Vec::new();
            for (index, &cfa::Object { addr: base, .. }) in self.program.objects.iter().enumerate()
            {
                let has_shadow =
                    data.shadow && state.memory.contains_key(&Location { base, region });
                if is_any || has_shadow || data.objects.binary_search(&ObjectId::new(index)).is_ok()
                {
                    bases.push(base);
                }
            }
            objects.clear();
            if data.others {
                bases.extend(state.allocated.iter().copied());
            }
            for base in bases {
                let plain = self.circuit.apply_constant(Op::Sub, address, base);
                let extent = self.objects[&base].extent;
                let inside = self.circuit.apply_constant(Op::Ult, plain, extent);
                objects.insert(
                    base,
                    (
                        inside,
                        self.circuit.apply_constant(Op::And, plain, extent.next_power_of_two() - 1),
                    ),
                );
            }
        }
        let mut cases = Vec::new();
        for (base, (cond, offset)) in objects {
            let location = Location { base, region };
            let offset = state.path.simplify(self.circuit, offset);
            if let Some(at) = self.circuit.value(offset) {
                self.scans.visit(base, &self.objects[&base], at);
            }
            match state.path.decide(self.circuit, cond) {
                Some(true) => return vec![Case { cond: Word::TRUE, location, offset }],
                Some(false) => {}
                None => cases.push(Case { cond, location, offset }),
            }
        }
        if let [only] = &mut cases[..]
            && self.accesses_are_checked
            && !data.shadow
        {
            only.cond = Word::TRUE;
        }
        cases
    }

    /// Combines `cases`, pairs of a condition and a value, into the result of a load. If no
    /// condition holds, the result is zero in a shadow region, and otherwise unspecified.
    pub(crate) fn choose(
        &mut self,
        region: RegionId,
        cases: Vec<(Word, Word)>,
        width: u32,
    ) -> Word {
        let default = match cases.first() {
            _ if self.program.region(region).shadow => self.circuit.constant(0, width),
            Some(&(cond, value)) if cond == Word::TRUE || self.accesses_are_checked => value,
            _ => {
                let garbage = self.fresh(width);
                // Only pointers from the environment lead outside of all objects.
                if region.index() != 0 {
                    self.indeterminate.insert(garbage);
                }
                garbage
            }
        };
        cases
            .into_iter()
            .fold(default, |otherwise, (cond, value)| self.circuit.ite(cond, value, otherwise))
    }

    pub(crate) fn load(
        &mut self,
        (edge, state): (EdgeId, &State),
        region: RegionId,
        address: Word,
        width: u32,
    ) -> Word {
        let mut values = Vec::new();
        for case @ Case { cond, location, offset } in self.accessed(state, region, address, false) {
            self.find_cursor(edge, &case, width);
            let block = state.memory.get(&location).cloned().unwrap_or_default();
            let cells = Vec::from_iter((0..width / self.cell_width(region)).map(|byte| {
                let offset = self.circuit.apply_constant(Op::Add, offset, byte.into());
                let cell = self.read(location, &block, offset);
                state.path.simplify(self.circuit, cell)
            }));
            let value = self.circuit.concat(&cells);
            self.record_bytes_read(state, location, offset, value);
            values.push((cond, value));
        }
        let value = self.choose(region, values, width);
        if self.induction.is_none() {
            return value;
        }
        let opaque = self.targets(address).opaque;
        let any = self.fresh(width);
        self.circuit.ite(opaque, any, value)
    }

    pub(crate) fn store(
        &mut self,
        (edge, state): (EdgeId, &mut State),
        region: RegionId,
        address: Word,
        value: Word,
    ) {
        let width = self.cell_width(region);
        for case @ Case { cond, location, offset } in self.dereference(state, region, address, true)
        {
            self.find_cursor(edge, &case, self.circuit.width(value));
            if width < self.circuit.width(value) {
                self.record_field(location, offset, value);
            }
            for byte in 0..self.circuit.width(value) / width {
                let offset = self.circuit.apply_constant(Op::Add, offset, byte.into());
                let data = Data::Value(self.circuit.extract(value, 8 * byte, width));
                self.write(state, location, Write { cond, offset, length: None, data });
            }
        }
    }

    /// Writes `data` to the `length` bytes at `address` in `region`, like `memset` or `memcpy`.
    pub(crate) fn fill(
        &mut self,
        state: &mut State,
        region: RegionId,
        address: Word,
        length: Word,
        data: &Data,
    ) {
        for Case { cond, location, offset } in self.dereference(state, region, address, true) {
            let is_whole = cond == Word::TRUE
                && self.circuit.value(offset) == Some(0)
                && length == self.objects[&location.base].size;
            match *data {
                Data::Value(value) if is_whole && self.circuit.value(value) == Some(0) => {
                    self.clear(state, location)
                }
                _ => self.write(
                    state,
                    location,
                    Write { cond, offset, length: Some(length), data: data.clone() },
                ),
            }
        }
    }
}
