// SPDX-License-Identifier: Apache-2.0
//! The contents of objects: a word for each cell with a constant offset, over a functional array that
//! is expanded only where it is read. Initial contents are made consistent by Ackermann's reduction.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::RegionId;
use itertools::Itertools;
use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Op, Word};

use crate::cursors::Cell;
use crate::executor::Executor;
use crate::induction::Event;
use crate::state::State;

/// An access with at most this many possible offsets is split into cases.
pub(crate) const MAX_CASES: usize = 64;
/// A read that may hit more consecutive cells than this is encoded as a binary decision tree on the
/// bits of the offset.
const MAX_CHAIN: usize = 16;

/// The part of an object that lies in one region.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Location {
    pub(crate) base: u64,
    pub(crate) region: RegionId,
}

/// An index into [`Arrays::all`]; `None` for the initial contents.
type ArrayId = Option<usize>;

#[derive(Clone, Default)]
pub(crate) struct Block {
    /// The values of the cells at constant byte offsets.
    cells: BTreeMap<u64, Word>,
    /// The contents at all offsets that are not in `cells`.
    rest: ArrayId,
}

impl Block {
    /// The offsets at which two blocks may differ; `None` if that may be anywhere.
    pub(crate) fn differences(&self, other: &Self) -> Option<Vec<u64>> {
        let offsets = self.cells.keys().merge(other.cells.keys()).dedup().copied();
        let differing = offsets.filter(|at| self.cells.get(at) != other.cells.get(at));
        (self.rest == other.rest).then(|| differing.collect())
    }

    /// Whether only the first cell has a value of its own, as in a table that is indexed by objects.
    pub(crate) fn is_table_entry(&self) -> bool {
        self.cells.keys().eq([&0])
    }
}

impl State {
    /// The values of all variables, and of the cells at constant offsets.
    pub(crate) fn words(&self) -> impl Iterator<Item = Word> {
        let cells = self.memory.values().flat_map(|block| block.cells.values());
        self.locals.values().chain(self.globals.values()).chain(cells).copied()
    }

    pub(crate) fn set_cell(&mut self, location: Location, at: u64, value: Word) {
        let block = Rc::make_mut(&mut self.memory).entry(location).or_default();
        Rc::make_mut(block).cells.insert(at, value);
    }
}

/// What a write puts into cells.
#[derive(Clone)]
pub(crate) enum Data {
    Value(Word),
    /// Bytes copied from memory in `region`, into cells of `width` bits. Of several possible
    /// sources, the one whose condition holds is read.
    Copy {
        sources: Rc<[Source]>,
        region: RegionId,
        width: u32,
    },
}

pub(crate) struct Source {
    pub(crate) cond: Word,
    pub(crate) location: Location,
    pub(crate) block: Rc<Block>,
    /// The offset of the first byte that is copied.
    pub(crate) start: Word,
}

/// A write to one cell, or to `length` bytes, that happens if `cond` holds.
#[derive(Clone)]
pub(crate) struct Write {
    pub(crate) cond: Word,
    pub(crate) offset: Word,
    pub(crate) length: Option<Word>,
    pub(crate) data: Data,
}

#[derive(Clone)]
enum Array {
    Zeros,
    Written(ArrayId, Write),
    Ite(Word, ArrayId, ArrayId),
    /// The first `kept` bytes of `before`, followed by any contents.
    Havocked {
        before: Rc<Block>,
        kept: Word,
    },
}

#[derive(Default)]
pub(crate) struct Arrays {
    all: Vec<Array>,
    reads: FxHashMap<(Location, ArrayId, Word), Word>,
    /// The offsets at which the initial contents were read, with the inputs for them.
    pub(crate) initial: BTreeMap<Location, Vec<(Word, Word)>>,
    /// The same for each havocked array.
    havocked: FxHashMap<ArrayId, Vec<(Word, Word)>>,
    /// The reads of initial memory contents, in execution order, kept until quantifiers are matched
    /// against them.
    pub(crate) triggers: Vec<(Location, Word)>,
    /// For each object whose initial contents were read, the number of addresses reserved for it,
    /// by base address.
    pub(crate) extents: BTreeMap<u64, u64>,
}

/// The value at `offset` of an unknown array: that of an `earlier` read at an equal offset, or else
/// `input`. Adds the read to the earlier ones.
fn consistent_read(
    circuit: &mut Circuit,
    earlier: &mut Vec<(Word, Word)>,
    offset: Word,
    input: Word,
) -> Word {
    let value = earlier.iter().rfold(input, |otherwise, &(at, input)| {
        let same = circuit.apply(Op::Eq, offset, at);
        circuit.ite(same, input, otherwise)
    });
    earlier.push((offset, input));
    value
}

impl Executor<'_> {
    /// The width of the cells of a region in bits.
    pub(crate) fn cell_width(&self, region: RegionId) -> u32 {
        self.program.region(region).width.unwrap_or(8)
    }

    fn array(&mut self, array: Array) -> ArrayId {
        self.unrolling.arrays.all.push(array);
        Some(self.unrolling.arrays.all.len() - 1)
    }

    /// The state at the entry of the program, in which only the constant tables are known.
    pub(crate) fn initial_state(&mut self) -> State {
        let mut memory = BTreeMap::<Location, Rc<Block>>::new();
        for (region, object, offset, bits) in self.program.table_cells() {
            let block = memory.entry(Location { base: object.addr, region }).or_default();
            let value = self.circuit.constant(bits, self.cell_width(region));
            Rc::make_mut(block).cells.insert(offset, value);
        }
        State { memory: memory.into(), ..State::default() }
    }

    pub(crate) fn clear(&mut self, state: &mut State, location: Location) {
        let rest = if self.program.region(location.region).zeroed {
            None
        } else {
            self.array(Array::Zeros)
        };
        Rc::make_mut(&mut state.memory)
            .insert(location, Block { cells: BTreeMap::new(), rest }.into());
    }

    /// Gives any contents to all but the first `kept` bytes of a block.
    pub(crate) fn havoc_block(&mut self, state: &mut State, location: Location, kept: Word) {
        let before = state.memory.get(&location).cloned().unwrap_or_default();
        let rest = self.array(Array::Havocked { before, kept });
        Rc::make_mut(&mut state.memory)
            .insert(location, Block { cells: BTreeMap::new(), rest }.into());
    }

    /// The constant byte offsets of the cells at `location` that `offset` may denote; `None` unless
    /// there are between 1 and `most`. If guards check accesses, offsets outside the object are
    /// left out.
    fn cases(&self, location: Location, offset: Word, most: usize) -> Option<Vec<u64>> {
        let (facts, region) = (self.circuit.facts(offset), self.program.region(location.region));
        let step = u64::from(self.cell_width(location.region) / 8);
        let is_valid = self.accesses_are_checked && !region.shadow;
        let high = if is_valid {
            facts
                .high
                .min(self.circuit.facts(self.objects[&location.base].size).high.checked_sub(1)?)
        } else {
            facts.high
        };
        if high.checked_sub(facts.low)? / step >= 8 * most as u64 {
            return None;
        }
        let all = facts.low.checked_next_multiple_of(step)?..=high;
        let cases = Vec::from_iter(
            all.step_by(step as usize)
                .filter(|&at| facts.contains(at) && (!is_valid || region.offsets.contains(at))),
        );
        (1..=most).contains(&cases.len()).then_some(cases)
    }

    pub(crate) fn cell(&mut self, location: Location, block: &Block, at: u64) -> Word {
        block.cells.get(&at).copied().unwrap_or_else(|| {
            let offset = self.word(at);
            self.select(location, block.rest, offset)
        })
    }

    /// The value of a cursor in memory, if it has been stored at its constant offset.
    pub(crate) fn stored(&mut self, state: &State, (location, at, bits): Cell) -> Option<Word> {
        let (block, width) = (state.memory.get(&location)?, self.cell_width(location.region));
        let part = |byte| block.cells.get(&at.wrapping_add(byte)).copied();
        let parts = (0..u64::from(bits / width)).map(part).collect::<Option<Vec<_>>>()?;
        Some(self.circuit.concat(&parts))
    }

    /// The value of the cell of `block` at the byte offset `offset`, which may be symbolic.
    pub(crate) fn read(&mut self, location: Location, block: &Block, offset: Word) -> Word {
        if let Some(at) = self.circuit.value(offset) {
            return self.cell(location, block, at);
        }
        if let Some(cases) = self.cases(location, offset, MAX_CASES.max(2 * block.cells.len())) {
            let cells =
                Vec::from_iter(cases.into_iter().map(|at| (at, self.cell(location, block, at))));
            return self.decision_tree(offset, &cells);
        }
        let facts = self.circuit.facts(offset);
        let cells = block.cells.range(facts.low..=facts.high);
        let rest = self.select(location, block.rest, offset);
        self.chain(offset, cells.map(|(&at, &value)| (at, value)), rest)
    }

    fn chain(
        &mut self,
        offset: Word,
        cells: impl Iterator<Item = (u64, Word)>,
        default: Word,
    ) -> Word {
        cells.fold(default, |otherwise, (at, value)| {
            let here = self.circuit.apply_constant(Op::Eq, offset, at);
            self.circuit.ite(here, value, otherwise)
        })
    }

    /// The value at an offset that is known to be one of those of `cells`.
    fn decision_tree(&mut self, offset: Word, cells: &[(u64, Word)]) -> Word {
        if cells.len() <= MAX_CHAIN
            && cells
                .iter()
                .any(|cell| !matches!(self.circuit.kind(cell.1), sat_circuit::Kind::Const(_)))
            || cells.len() == 1
        {
            return self.chain(offset, cells[1..].iter().copied(), cells[0].1);
        }
        let bit = (cells[0].0 ^ cells[cells.len() - 1].0).ilog2();
        let (low, high) = cells.split_at(cells.partition_point(|cell| cell.0 >> bit & 1 == 0));
        let cond = self.circuit.extract(offset, bit, 1);
        let low = self.decision_tree(offset, low);
        let high = self.decision_tree(offset, high);
        self.circuit.ite(cond, high, low)
    }

    fn select(&mut self, location: Location, array: ArrayId, offset: Word) -> Word {
        if let Some(&known) = self.unrolling.arrays.reads.get(&(location, array, offset)) {
            return known;
        }
        let value = match array.map(|at| self.unrolling.arrays.all[at].clone()) {
            None if !self.program.region(location.region).zeroed => self.initial(location, offset),
            None | Some(Array::Zeros) => self.circuit.constant(0, self.cell_width(location.region)),
            Some(Array::Written(before, write)) => {
                self.after(&write, offset, |this| this.select(location, before, offset))
            }
            Some(Array::Havocked { before, kept }) => {
                let input = self.fresh(self.cell_width(location.region));
                let earlier = self.unrolling.arrays.havocked.entry(array).or_default();
                let any = consistent_read(self.circuit, earlier, offset, input);
                let is_kept = self.circuit.apply(Op::Ult, offset, kept);
                let old =
                    if is_kept == Word::FALSE { any } else { self.read(location, &before, offset) };
                self.circuit.ite(is_kept, old, any)
            }
            Some(Array::Ite(cond, yes, no)) => {
                let [yes, no] = [yes, no].map(|array| self.select(location, array, offset));
                self.circuit.ite(cond, yes, no)
            }
        };
        self.unrolling.arrays.reads.insert((location, array, offset), value);
        value
    }

    fn initial(&mut self, location: Location, offset: Word) -> Word {
        let input = self.fresh(self.cell_width(location.region));
        if !self.objects[&location.base].is_external {
            self.indeterminate.insert(input);
        }
        self.unrolling.arrays.extents.insert(location.base, self.objects[&location.base].extent);
        self.unrolling.arrays.triggers.push((location, offset));
        let earlier = self.unrolling.arrays.initial.entry(location).or_default();
        consistent_read(self.circuit, earlier, offset, input)
    }

    /// The value of the cell at `offset` after `write`. `before` computes the earlier value, and is
    /// called only if the write may miss the cell.
    fn after(
        &mut self,
        write: &Write,
        offset: Word,
        before: impl FnOnce(&mut Self) -> Word,
    ) -> Word {
        let distance = write.length.map(|_| self.circuit.apply(Op::Sub, offset, write.offset));
        let hits = match distance.zip(write.length) {
            Some((distance, length)) => self.circuit.apply(Op::Ult, distance, length),
            None => self.circuit.apply(Op::Eq, offset, write.offset),
        };
        let hits = self.circuit.and(write.cond, hits);
        let value = match &write.data {
            _ if hits == Word::FALSE => return before(self),
            Data::Value(value) => *value,
            &Data::Copy { ref sources, region, width } => {
                let distance = distance.expect("a copy has a length");
                let cases = Vec::from_iter(
                    sources
                        .iter()
                        .map(|source| (source.cond, self.copied(source, distance, width))),
                );
                self.choose(region, cases, width)
            }
        };
        let before = if hits == Word::TRUE { value } else { before(self) };
        self.circuit.ite(hits, value, before)
    }

    /// The `width` bits at a distance from the start of a source, whose cells may have another width.
    fn copied(&mut self, source: &Source, distance: Word, width: u32) -> Word {
        let cell = self.cell_width(source.location.region);
        let read = |this: &mut Self, distance| {
            let offset = this.circuit.apply(Op::Add, source.start, distance);
            this.read(source.location, &source.block, offset)
        };
        if cell <= width {
            let parts = Vec::from_iter((0..width / cell).map(|byte| {
                let distance = self.circuit.apply_constant(Op::Add, distance, byte.into());
                read(self, distance)
            }));
            return self.circuit.concat(&parts);
        }
        let within = u64::from(cell / 8 - 1);
        let (aligned, byte) = (
            self.circuit.apply_constant(Op::And, distance, !within),
            self.circuit.apply_constant(Op::And, distance, within),
        );
        let (whole, byte) = (read(self, aligned), self.circuit.resize(byte, cell, false));
        self.record_exposure(whole);
        let bit = self.circuit.apply_constant(Op::Mul, byte, 8);
        let shifted = self.circuit.apply(Op::Lshr, whole, bit);
        self.circuit.extract(shifted, 0, width)
    }

    pub(crate) fn write(&mut self, state: &mut State, location: Location, write: Write) {
        self.record(Event::Write(location, write.offset));
        let block = Rc::make_mut(Rc::make_mut(&mut state.memory).entry(location).or_default());
        let cases = match (write.length, self.circuit.value(write.offset)) {
            (None, Some(at)) => Some(vec![at]),
            (None, None) => self.cases(location, write.offset, MAX_CASES),
            (Some(_), _) => None,
        };
        for at in cases.clone().unwrap_or_else(|| block.cells.keys().copied().collect()) {
            let offset = self.word(at);
            let value = self.after(&write, offset, |this| this.cell(location, block, at));
            block.cells.insert(at, value);
        }
        if cases.is_none() {
            block.rest = self.array(Array::Written(block.rest, write));
        }
    }

    pub(crate) fn merge_blocks(
        &mut self,
        location: Location,
        selector: Word,
        [a, b]: [&Block; 2],
    ) -> Block {
        let cells = a.cells.keys().merge(b.cells.keys()).dedup().map(|&at| {
            let [a, b] = [a, b].map(|block| self.cell(location, block, at));
            (at, self.circuit.ite(selector, a, b))
        });
        let mut cells = BTreeMap::from_iter(cells);
        cells.extend(self.merge_pointer_fields(location, selector, [a, b]));
        Block {
            cells,
            rest: if a.rest == b.rest {
                a.rest
            } else {
                self.array(Array::Ite(selector, a.rest, b.rest))
            },
        }
    }
}
