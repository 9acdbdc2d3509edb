// SPDX-License-Identifier: Apache-2.0
//! Memory as cells at symbolic addresses, with one summary interval for each region.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{IntTy, RegionId};
use numeric::Interval;

use crate::constraints::Infeasible;
use crate::linear::{Linear, Symbol};
use crate::state::State;

/// The most symbolic cells of a region.
const MAX_CELLS: usize = 32;
/// The most constants that one operation writes or joins.
const MAX_CONSTANTS: i128 = 1024;
/// The size of the widest cell in bytes.
const MAX_BYTES: i128 = 8;

/// The fact that the bytes at an address hold a value. Cells may overlap.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cell {
    pub(crate) address: Linear,
    pub(crate) ty: IntTy,
    pub(crate) value: Linear,
}

/// What is known about a region.
#[derive(Clone, Debug, Default)]
pub(crate) struct Contents {
    /// The cells without symbols, by address.
    pub(crate) constants: Rc<BTreeMap<i128, (IntTy, i128)>>,
    /// The other cells, oldest first.
    pub(crate) cells: Vec<Cell>,
    /// Contains a representative of every value, in a region of uniform width or of zeros.
    pub(crate) summary: Option<Interval>,
}

fn bytes(ty: IntTy) -> i128 {
    (ty.bits / 8).into()
}

impl Contents {
    pub(crate) fn insert(&mut self, cell: Cell) {
        if let Some((address, value)) = cell.address.as_constant().zip(cell.value.as_constant()) {
            Rc::make_mut(&mut self.constants).insert(address, (cell.ty, value));
            return;
        }
        if self.cells.len() >= MAX_CELLS {
            self.cells.remove(
                self.cells.iter().position(|cell| cell.value.as_constant().is_none()).unwrap_or(0),
            );
        }
        self.cells.push(cell);
    }

    /// The value of a cell at exactly this address, or else one assembled from constant bytes.
    pub(crate) fn get(&self, address: &Linear, ty: IntTy) -> Option<Linear> {
        if let Some(cell) =
            self.cells.iter().find(|cell| cell.ty.bits == ty.bits && cell.address == *address)
        {
            return Some(cell.value.clone());
        }
        let at = address.offset();
        let absolute =
            if address.terms().is_empty() { at - MAX_BYTES..at + bytes(ty) } else { 0..0 };
        let fixed = self.constants.range(absolute);
        let relative = self.cells.iter().filter(|cell| cell.address.terms() == address.terms());
        let relative = relative
            .filter_map(|cell| Some((cell.address.offset(), (cell.ty, cell.value.as_constant()?))));
        let near = fixed.map(|(&start, &cell)| (start, cell)).chain(relative);
        let value = (at..at + bytes(ty)).rev().try_fold(0, |sum, at| {
            let (start, (_, value)) =
                near.clone().find(|&(start, (ty, _))| (start..start + bytes(ty)).contains(&at))?;
            Some(sum << 8 | value >> (8 * (at - start)) & 0xff)
        })?;
        Some(Linear::constant(ty.wrap(value)))
    }
}

impl State<'_> {
    fn contents(&mut self, region: RegionId) -> &mut Contents {
        Rc::make_mut(self.memory.entry(region).or_default())
    }

    pub(crate) fn retain_cells(&mut self, keep: impl Fn(RegionId, &Cell) -> bool) {
        for (&region, contents) in &mut self.memory {
            if !contents.cells.iter().all(|cell| keep(region, cell)) {
                Rc::make_mut(contents).cells.retain(|cell| keep(region, cell));
            }
        }
    }

    /// The address of a new object.
    pub(crate) fn allocate(&mut self, size: &Linear) -> Result<Linear, Infeasible> {
        let program = self.context.program;
        let heap = Interval::new(
            program.heap_start().into(),
            program.machine.size_type().max() - cfa::MARGIN,
        );
        let base = self.unknown(heap);
        self.objects.extend(base.symbols().map(|symbol| (symbol, size.clone())));
        // The object does not wrap around; this must not exclude any size.
        if self.constraints.entails(size, Interval::at_most(heap.high - heap.low)) {
            self.constraints
                .restrict(&base.minus(&size.negated()), Interval::at_most(heap.high))?;
        }
        Ok(base)
    }

    /// The object of a valid access, if it is evident: a dynamic one, or `None` for any fixed one.
    fn owner(&self, address: &Linear) -> Option<Option<Symbol>> {
        let fixed = Interval::new(0, i128::from(self.context.program.heap_start()) - 1);
        match *address.part(|symbol, _| self.objects.contains_key(&symbol)).terms() {
            [(object, 1)] => {
                // Any address can be written as that of this object plus some offset.
                let offset = address.minus(&Linear::symbol(object));
                let entails = |form: &Linear, least| {
                    self.constraints.entails(form, Interval::at_least(least))
                };
                let is_inside = offset.as_constant() == Some(0)
                    || entails(&offset, 0) && entails(&self.objects[&object].minus(&offset), 1);
                is_inside.then_some(Some(object))
            }
            [] => self.constraints.entails(address, fixed).then_some(None),
            _ => None,
        }
    }

    /// The value at an address, if anything is known about it.
    pub(crate) fn peek(&mut self, region: RegionId, address: &Linear, ty: IntTy) -> Option<Linear> {
        let contents = self.memory.get(&region)?;
        if let Some(value) = contents.get(address, ty) {
            return Some(value);
        }
        let range = self.join_constants(contents, address, ty).or(contents.summary)?;
        Some(self.unknown(range.wrap(ty)))
    }

    /// The hull of the constants at all addresses that a form may have.
    fn join_constants(&self, contents: &Contents, address: &Linear, ty: IntTy) -> Option<Interval> {
        contents.constants.first_key_value()?;
        let (range, stride) = (self.constraints.bounds(address), address.content().max(1));
        let count = Some((range.upper()?.checked_sub(range.lower()?)?) / stride)
            .filter(|&count| count < MAX_CONSTANTS)?;
        let mut values = (0..=count).map(|index| {
            let (_, value) = contents
                .constants
                .get(&(range.low + index * stride))
                .filter(|cell| cell.0.bits == ty.bits)?;
            Some(Interval::constant(ty.wrap(*value)))
        });
        let first = values.next()??;
        values.try_fold(first, |all, value| Some(all.join(value?)))
    }

    pub(crate) fn load(&mut self, region: RegionId, address: Linear, ty: IntTy) -> Linear {
        if let Some(value) =
            self.memory.get(&region).and_then(|contents| contents.get(&address, ty))
        {
            return value;
        }
        let value =
            self.peek(region, &address, ty).unwrap_or_else(|| self.unknown(Interval::of_type(ty)));
        self.contents(region).insert(Cell { address, ty, value: value.clone() });
        value
    }

    /// Forgets the cells that `length` bytes at an address may overlap.
    fn invalidate(&mut self, region: RegionId, address: &Linear, length: i128) {
        let word = self.context.program.machine.size_type();
        let owner = self.owner(address);
        let mut cells = std::mem::take(&mut self.contents(region).cells);
        cells.retain(|cell| {
            let distance = cell.address.minus(address);
            let above = Interval::new(length, word.max() + 1 - bytes(cell.ty));
            owner.is_some() && self.owner(&cell.address).is_some_and(|other| Some(other) != owner)
                || self.constraints.entails(&distance, above)
                || self.constraints.entails(&distance.shifted(word.max() + 1), above)
        });
        self.contents(region).cells = cells;
        if owner.flatten().is_none() && !self.contents(region).constants.is_empty() {
            let written =
                (self.constraints.bounds(address) + Interval::new(0, length.max(1) - 1)).wrap(word);
            let constants = Rc::make_mut(&mut self.contents(region).constants);
            let overlaps =
                |start: &i128, cell: &mut (IntTy, i128)| start + bytes(cell.0) > written.low;
            constants.extract_if(written.low - MAX_BYTES..=written.high, overlaps).for_each(drop);
        }
    }

    pub(crate) fn store(&mut self, region: RegionId, cell: Cell) {
        self.invalidate(region, &cell.address, bytes(cell.ty));
        let is_uniform = self.context.program.region(region).width.is_some();
        let summary = self
            .contents(region)
            .summary
            .map(|old| old.join(self.constraints.bounds(&cell.value).wrap(cell.ty)));
        let contents = self.contents(region);
        contents.summary = summary.filter(|all| is_uniform || all.as_constant() == Some(0));
        contents.insert(cell);
    }

    pub(crate) fn zero(&mut self, region: RegionId, address: &Linear, size: &Linear) {
        let program = self.context.program;
        let sizes = self.constraints.interval(size).wrap(program.machine.size_type());
        self.invalidate(region, address, sizes.high);
        let ty = IntTy { bits: program.region(region).width.unwrap_or(8), signed: true };
        let most = if address.terms().is_empty() { MAX_CONSTANTS } else { MAX_CELLS as i128 / 2 };
        let contents = self.contents(region);
        contents.summary = contents.summary.map(|old| old.join(Interval::constant(0)));
        // The last element matters most, as the terminator of a string.
        let first =
            (0..most.min(sizes.low / bytes(ty))).map(|index| address.shifted(index * bytes(ty)));
        let last =
            if ty.bits == 8 && sizes.low > 0 { address.plus(1, &size.shifted(-1)) } else { None };
        for address in first.chain(last) {
            contents.insert(Cell { address, ty, value: Linear::constant(0) });
        }
    }

    /// Makes the cells constant whose value is a form that has been found to be zero.
    pub(crate) fn note_terminators(&mut self, zero: &Linear) {
        let first_free = self.context.pinned.get();
        let is_zero = |cell: &Cell| {
            !zero.is_older(first_free)
                && !cell.address.terms().is_empty()
                && (cell.value == *zero || cell.value == zero.negated())
        };
        for contents in
            self.memory.values_mut().filter(|contents| contents.cells.iter().any(is_zero))
        {
            let cells = Rc::make_mut(contents).cells.iter_mut().filter(|cell| is_zero(cell));
            cells.for_each(|cell| cell.value = Linear::constant(0));
        }
    }

    /// After a condition on `tested`, concludes that cells with different values have different
    /// addresses. This keeps a scan of a string before its terminator.
    pub(crate) fn separate_cells(&mut self, tested: &Linear) -> Result<(), Infeasible> {
        let equalities =
            self.constraints.relations.iter().filter(|(_, range)| range.low == range.high);
        let linked =
            equalities.filter(|(form, _)| form.symbols().any(|s| tested.coefficient(s) != 0));
        let tested =
            Vec::from_iter(tested.symbols().chain(linked.flat_map(|(form, _)| form.symbols())));
        let is_tested = |cell: &&Cell| cell.value.symbols().any(|symbol| tested.contains(&symbol));
        let bases = |cell: &Cell| cell.address.part(|symbol, _| self.objects.contains_key(&symbol));
        let mut distances = Vec::new();
        for contents in self.memory.values() {
            for cell in contents.cells.iter().filter(is_tested) {
                let range = self.constraints.interval(&cell.address);
                let next = contents
                    .constants
                    .range(range.high..)
                    .take(MAX_CONSTANTS as usize)
                    .find(|entry| entry.1.1 == 0);
                let next = next.map(|(&at, &(ty, _))| Cell {
                    address: Linear::constant(at),
                    ty,
                    value: Linear::constant(0),
                });
                for other in contents
                    .cells
                    .iter()
                    .chain(&next)
                    .filter(|other| other.value.as_constant().is_some() || is_tested(other))
                {
                    let difference = cell.value.minus(&other.value);
                    let most = (1 << cell.ty.bits) - 1;
                    if other.ty.bits == cell.ty.bits
                        && bases(other) == bases(cell)
                        && self.constraints.entails(&difference, Interval::new(-most, most))
                        && self.constraints.excludes_zero(&difference)
                    {
                        distances.push(cell.address.minus(&other.address));
                    }
                }
            }
        }
        distances.iter().for_each(|distance| self.context.note_comparison(distance));
        distances.iter().try_for_each(|distance| self.constraints.exclude_zero(distance))
    }
}
