// SPDX-License-Identifier: Apache-2.0
//! The contents of an abstract object, as a conjunction of facts. Bytes without a fact are arbitrary.

use std::ops::Range;
use std::sync::Arc;

use cfa::{IntTy, Table};
use numeric::Interval;

use crate::form::{Form, Symbol};
use crate::value::{Hull, Targets, Value};

/// An offset beyond all objects.
pub(crate) const END: i64 = 1 << 62;
/// The size of the widest cell in bytes.
pub(crate) const MAX_BYTES: i64 = 8;
/// The longest period of [`Zeros`].
const MAX_PERIOD: i64 = 128;

/// The bytes at a constant offset hold a value.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Cell {
    pub(crate) offset: i64,
    pub(crate) value: Value,
}

/// Equally spaced elements, such as one member of each structure in an array.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Grid {
    /// The offset of the first element.
    pub(crate) start: i64,
    /// The positive distance between elements.
    pub(crate) stride: i64,
    /// The size of an element.
    pub(crate) bytes: i64,
}

impl Grid {
    /// Whether an element starts at an offset.
    pub(crate) fn has(self, offset: i64) -> bool {
        offset >= self.start && (offset - self.start) % self.stride == 0
    }

    /// The offset of the first element that does not start before `offset`.
    pub(crate) fn next(self, offset: i64) -> i64 {
        if offset <= self.start {
            self.start
        } else {
            offset + (self.start - offset).rem_euclid(self.stride)
        }
    }
}

/// The byte ranges that an access may touch: the elements of `grid` up to the one at offset `last`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Places {
    pub(crate) grid: Grid,
    pub(crate) last: i64,
}

impl Places {
    pub(crate) fn one(offset: i64, bytes: i64) -> Self {
        Self { grid: Grid { start: offset, stride: bytes.max(1), bytes }, last: offset }
    }

    pub(crate) fn is_one(self) -> bool {
        self.grid.start == self.last
    }

    /// The bytes from the first element to the end of the last.
    pub(crate) fn extent(self) -> Range<i64> {
        self.grid.start..self.last.saturating_add(self.grid.bytes).min(END)
    }

    pub(crate) fn overlaps(self, offset: i64, bytes: i64) -> bool {
        let first = self.grid.next(offset - self.grid.bytes + 1);
        first <= self.last && first < offset + bytes
    }

    /// Whether each place is an element of a grid, or else disjoint from all its elements.
    pub(crate) fn is_aligned_with(self, other: Grid) -> bool {
        let period = self.common_period(other);
        self.grid.bytes == other.bytes
            && other.bytes <= period
            && (self.grid.start - other.start) % period == 0
    }

    /// Whether all places lie in the gaps of a grid.
    pub(crate) fn misses(self, other: Grid) -> bool {
        let period = self.common_period(other);
        let phase = (self.grid.start - other.start).rem_euclid(period);
        self.extent().end <= other.start
            || other.bytes <= phase && phase + self.grid.bytes <= period
    }

    fn common_period(self, other: Grid) -> i64 {
        if self.is_one() { other.stride } else { num_integer::gcd(self.grid.stride, other.stride) }
    }
}

/// The elements of a grid that start before `end` have values in a hull (compare Cousot, Cousot and
/// Logozzo, *A Parametric Segmentation Functor for Fully Automatic and Scalable Array Content
/// Analysis*, 2011).
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Segment {
    pub(crate) grid: Grid,
    pub(crate) end: Form,
    /// The possible values of the segment's elements. `None` if the segment has no element.
    pub(crate) values: Option<Hull>,
}

/// A periodic pattern of zero bytes: a byte in `start..end` is zero if `mask` has the bit for its
/// offset modulo `period`.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Zeros {
    pub(crate) start: i64,
    pub(crate) end: i64,
    period: i64,
    mask: u128,
}

impl Zeros {
    pub(crate) fn new(Range { start, end }: Range<i64>) -> Self {
        Self { start, end, period: 1, mask: 1 }
    }

    pub(crate) fn is_solid(self) -> bool {
        self.period == 1
    }

    /// Converts the mask to another `period`. A bit is set only if all bytes that it stands for are
    /// known to be zero.
    fn mask_for(self, period: i64) -> u128 {
        if period == self.period || self.is_solid() {
            return if self.is_solid() { u128::MAX >> (MAX_PERIOD - period) } else { self.mask };
        }
        let step = num_integer::gcd(period, self.period);
        let is_set = |bit: &i64| {
            (bit % step..self.period).step_by(step as usize).all(|at| self.mask >> at & 1 == 1)
        };
        (0..period).filter(is_set).fold(0, |mask, bit| mask | 1 << bit)
    }

    /// Whether the mask marks the first element of `grid` as zero or, if `all` is set, every
    /// element.
    pub(crate) fn has(self, grid: Grid, all: bool) -> bool {
        let is_set = |at: i64| self.mask >> at.rem_euclid(self.period) & 1 == 1;
        self.is_solid()
            || (!all || grid.stride % self.period == 0)
                && (0..grid.bytes).all(|at| is_set(grid.start + at))
    }

    pub(crate) fn within(self, range: Range<i64>) -> Option<Self> {
        let (start, end) = (self.start.max(range.start), self.end.min(range.end));
        (start < end && self.mask != 0).then_some(Self { start, end, ..self })
    }

    /// The zeros that both facts state.
    fn common(self, other: Self) -> Option<Self> {
        let period = self.period.max(other.period);
        Self { period, mask: self.mask_for(period) & other.mask_for(period), ..self }
            .within(other.start..other.end)
    }

    /// The known zero bytes that lie in the gaps between the elements of `places`.
    fn between(self, places: Places) -> Option<Self> {
        let Grid { start, stride: period, bytes } = places.grid;
        if places.is_one() || bytes >= period || period > MAX_PERIOD {
            return None;
        }
        let hit = (start..start + bytes).fold(0, |mask, at| mask | 1 << (at % period));
        Self { period, mask: self.mask_for(period) & !hit, ..self }.within(places.extent())
    }
}

#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Contents {
    /// The values at constant offsets, disjoint and in ascending order. Empty for an abstract
    /// object with `is_many`.
    pub(crate) cells: Vec<Cell>,
    pub(crate) segments: Vec<Segment>,
    /// The ranges with known zero bytes, disjoint and in ascending order.
    pub(crate) zeros: Vec<Zeros>,
    /// The symbolic offset of a byte that is known to be zero, and so bounds the length of a
    /// string. The byte need not be the first zero.
    pub(crate) terminator: Option<Form>,
    /// Whether the last byte is zero. Unlike a terminator, this can hold for many objects.
    pub(crate) ends_with_zero: bool,
    /// The objects whose addresses may be stored in this object, whether or not a fact says so. For
    /// each allocation site, the set has both abstract objects (most recent and older) or neither.
    pub(crate) referenced: Targets,
    /// Whether the abstract object may stand for several live ones. The facts hold for each.
    pub(crate) is_many: bool,
    /// If the object is a constant table, all its bytes. Such contents have no other facts and are
    /// not stored in any state.
    pub(crate) table: Option<Arc<Table>>,
}

impl Contents {
    pub(crate) fn arbitrary(referenced: Targets) -> Self {
        Self { referenced, ..Self::default() }
    }

    /// The indices into `cells` of the cells that overlap the byte range `range`.
    pub(crate) fn cells_in(&self, range: Range<i64>) -> Range<usize> {
        let first =
            self.cells.partition_point(|cell| cell.offset + cell.value.bytes() <= range.start);
        first..first + self.cells[first..].partition_point(|cell| cell.offset < range.end)
    }

    pub(crate) fn cell(&self, offset: i64, bytes: i64) -> Option<&Value> {
        let at = self.cells.binary_search_by_key(&offset, |cell| cell.offset).ok()?;
        Some(&self.cells[at].value).filter(|value| value.bytes() == bytes)
    }

    /// The scalars of the table that lie within a range.
    pub(crate) fn table_cells(&self, range: Range<i64>) -> impl Iterator<Item = Cell> {
        let offsets = range.start as u64..range.end as u64;
        let scalars = self.table.iter().flat_map(move |table| table.scalars(offsets.clone()));
        scalars.map(|(at, ty, value)| Cell { offset: at as i64, value: Value::constant(value, ty) })
    }

    /// Adds a cell in place of those that it overlaps. The other bytes of constants stay known.
    pub(crate) fn set(&mut self, offset: i64, value: Value) {
        let (end, new) = (offset + value.bytes(), Cell { offset, value });
        let overlapped = self.cells_in(offset..end);
        let old = &mut self.cells[overlapped.clone()];
        if let [same] = old
            && same.offset == offset
            && same.value.bytes() == value.bytes()
        {
            *same = new;
            return;
        }
        let bytes = |cell: &Cell, range: Range<i64>| {
            let (start, constant) = (cell.offset, cell.value.as_constant());
            range.filter_map(move |offset| {
                let byte = constant? >> (8 * (offset - start)) & 0xff;
                Some(Cell {
                    offset,
                    value: Value::constant(byte, IntTy { bits: 8, signed: false }),
                })
            })
        };
        let before = old.first().into_iter().flat_map(|cell| bytes(cell, cell.offset..offset));
        let after = old
            .last()
            .into_iter()
            .flat_map(|cell| bytes(cell, end..cell.offset + cell.value.bytes()));
        let cells = Vec::from_iter(before.chain([new]).chain(after));
        self.cells.splice(overlapped, cells);
    }

    pub(crate) fn zeros_at(&self, offset: i64) -> Option<Zeros> {
        self.zeros[self.zeros_in(offset..offset + 1)].first().copied()
    }

    /// The indices into `zeros` of the patterns that overlap the byte range `range`.
    pub(crate) fn zeros_in(&self, range: Range<i64>) -> Range<usize> {
        let first = self.zeros.partition_point(|zeros| zeros.end <= range.start);
        first..first + self.zeros[first..].partition_point(|zeros| zeros.start < range.end)
    }

    /// The unsigned value of `bytes` bytes at `offset`, if constant cells and known zeros determine
    /// it.
    pub(crate) fn constant(&self, offset: i64, bytes: i64) -> Option<i128> {
        if let Some(table) = &self.table {
            return table.read(offset as u64, IntTy { bits: 8 * bytes as u32, signed: false });
        }
        (offset..offset + bytes).rev().try_fold(0, |sum, at| {
            let of_cell = self.cells[self.cells_in(at..at + 1)].first().and_then(|cell| {
                Some(cell.value.as_constant()? >> (8 * (at - cell.offset)) & 0xff)
            });
            let is_zero =
                || self.zeros_at(at).is_some_and(|it| it.has(Places::one(at, 1).grid, false));
            Some(sum << 8 | of_cell.or_else(|| is_zero().then_some(0))?)
        })
    }

    /// The first offset from `from` on whose byte is known to be zero.
    pub(crate) fn next_zero(&self, from: i64) -> Option<i64> {
        if let Some(table) = &self.table {
            let distance = table.bytes.get(from as usize..)?.iter().position(|&byte| byte == 0)?;
            return Some(from + distance as i64);
        }
        let cells = self.cells[self.cells_in(from..END)].iter();
        let mut cells = cells.filter(|cell| cell.value.as_constant() == Some(0));
        let solid = self.zeros.iter().find(|zeros| zeros.end > from && zeros.is_solid());
        let starts =
            cells.next().map(|cell| cell.offset).into_iter().chain(solid.map(|it| it.start));
        starts.min().map(|start| start.max(from))
    }

    /// Forgets the cells that a write may overlap.
    pub(crate) fn forget_cells(&mut self, places: Places) {
        let is_hit = |cell: &mut Cell| places.overlaps(cell.offset, cell.value.bytes());
        let near = self.cells_in(places.extent());
        self.cells.extract_if(near, is_hit).for_each(drop);
    }

    /// Forgets the zeros that a write may overlap.
    pub(crate) fn forget_zeros(&mut self, places: Places) {
        let extent = places.extent();
        let hit = self.zeros_in(extent.clone());
        let parts = |zeros: &Zeros| {
            [zeros.within(0..extent.start), zeros.between(places), zeros.within(extent.end..END)]
        };
        let rest = Vec::from_iter(self.zeros[hit.clone()].iter().flat_map(parts).flatten());
        self.zeros.splice(hit, rest);
    }

    pub(crate) fn add_zeros(&mut self, mut zeros: Zeros) {
        self.forget_zeros(Places::one(zeros.start, zeros.end - zeros.start));
        let mut neighbours = self.zeros_in(zeros.start - 1..zeros.end + 1);
        if zeros.is_solid() && self.zeros[neighbours.clone()].iter().all(|it| it.is_solid()) {
            for other in &self.zeros[neighbours.clone()] {
                (zeros.start, zeros.end) = (zeros.start.min(other.start), zeros.end.max(other.end));
            }
        } else {
            neighbours = self.zeros_in(zeros.start..zeros.end);
        }
        self.zeros.splice(neighbours, [zeros]);
    }

    pub(crate) fn common_zeros(&self, other: &Self) -> Vec<Zeros> {
        if self.zeros == other.zeros {
            return self.zeros.clone();
        }
        let near = |ours: Zeros| {
            other.zeros[other.zeros_in(ours.start..ours.end)]
                .iter()
                .filter_map(move |it| ours.common(*it))
        };
        self.zeros.iter().copied().flat_map(near).collect()
    }

    /// Whether the known zero patterns of these contents imply the pattern `fact`.
    pub(crate) fn implies(&self, fact: Zeros) -> bool {
        let mut covered = fact.start;
        for zeros in &self.zeros[self.zeros_in(fact.start..fact.end)] {
            if (zeros.start..zeros.end).contains(&covered)
                && fact.mask_for(fact.period) & !zeros.mask_for(fact.period) == 0
            {
                covered = zeros.end;
            }
        }
        covered >= fact.end
    }

    /// The linear forms in these contents, except for the values of cells.
    pub(crate) fn bounds(&self) -> impl Iterator<Item = &Form> {
        self.segments.iter().map(|segment| &segment.end).chain(&self.terminator)
    }

    /// Whether all symbols were created before `first`.
    pub(crate) fn is_older(&self, first: Symbol) -> bool {
        first == Symbol::MAX
            || self.cells.iter().all(|cell| cell.value.is_older(first))
                && self.bounds().all(|form| form.is_older(first))
    }
}

/// An offset as a machine integer, limited to the range of objects.
pub(crate) fn clamped(offset: i128) -> i64 {
    offset.clamp(0, END.into()) as i64
}

/// The places that an access of `bytes` bytes may touch if the value of `offset` lies in `range`.
/// `None` if no such place can lie within an object.
pub(crate) fn places(offset: &Form, range: Interval, bytes: i64) -> Option<Places> {
    let stride = offset.content().max(1) as i64;
    let phase = offset.constant.rem_euclid(stride.into()) as i64;
    let start = Grid { start: phase, stride, bytes }.next(clamped(range.low));
    if range.high < start.into() || start >= END {
        return None;
    }
    let last = clamped(range.high) - (clamped(range.high) - start) % stride;
    Some(if start == last {
        Places::one(start, bytes)
    } else {
        Places { grid: Grid { start, stride, bytes }, last }
    })
}
