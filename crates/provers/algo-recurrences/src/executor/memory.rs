// SPDX-License-Identifier: Apache-2.0
//! The memory model of the symbolic executor: one array per object and region. Every access must be
//! proved aligned and in bounds.

use std::collections::BTreeSet;

use cfa::ir::{BinOp, ExprKind, Region};
use cfa::{AllocKind, ExprId, IntTy, RegionId};

use crate::error::{Result, gave_up};
use crate::executor::Executor;
use crate::state::{Cells, Extent, ObjectId, Origin, PITCH, State};
use crate::term::arrays::Write;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, AtomKind, TermStore};

impl Executor<'_> {
    /// Whether an offset is provably within an object or one past its end.
    pub(super) fn reaches(&mut self, state: &State, base: Atom, distance: &Poly) -> Result<bool> {
        let (AtomKind::Base(object) | AtomKind::Row(object, _)) = *self.terms.kind(base) else {
            return Ok(false);
        };
        self.size(state, object).map_or(Ok(false), |size| self.in_bounds(state, distance, 0, &size))
    }

    /// The size in bytes of a static object, or of one that is allocated in a state.
    fn size(&self, state: &State, object: ObjectId) -> Option<Poly> {
        match self.program.objects.get(object as usize) {
            Some(declared) => Some(Poly::constant(declared.size.into())),
            None => Some(state.objects.get(&object)?.size.clone()),
        }
    }

    /// Whether `distance..distance + length` provably lies in `0..size`.
    fn in_bounds(
        &mut self,
        state: &State,
        distance: &Poly,
        length: i128,
        size: &Poly,
    ) -> Result<bool> {
        let begins = self.terms.at_most(&Poly::constant(0), distance)?;
        let ends = self.terms.at_most(&distance.offset(length)?, size)?;
        Ok(self.holds(state, begins)? && self.holds(state, ends)?)
    }

    /// The static objects that may overlap a region.
    pub(crate) fn fixed_objects(
        &self,
        region: RegionId,
    ) -> impl Iterator<Item = ObjectId> + use<'_> {
        self.program.region(region).objects.iter().map(|object| object.index() as ObjectId)
    }

    /// The current array of an object in a region.
    pub(crate) fn contents(&mut self, state: &State, cells: Cells) -> ArrayId {
        if let Some(array) = state.memory.get(&cells) {
            return *array;
        }
        let region: &Region = self.program.region(cells.1);
        if region.zeroed {
            return self.terms.intern_array(ArrayKind::Zero);
        }
        let ty = self.cell_type(cells);
        let name = self.names.name(Origin::Initial(cells), &State::default());
        self.terms.intern_array(ArrayKind::Unknown(name, Vec::new(), ty))
    }

    /// Resolves an access of `bits` bits at `addr` to the array that models the memory and the
    /// index of the element. Gives up if the access may be misaligned or its width differs from
    /// that of the region.
    pub(crate) fn locate(
        &mut self,
        state: &State,
        addr: ExprId,
        bits: u32,
        region: RegionId,
    ) -> Result<(Cells, Poly)> {
        let mut address = self.value(state, addr, true)?;
        if self.is_pointer(&address) {
            // The path condition may resolve a conditional pointer.
            address = self.simplify(&state.facts, &address)?;
        }
        let program = self.program;
        if program.region(region).width != Some(bits) {
            return gave_up("memory is accessed with different widths");
        }
        let bytes = i128::from(bits / 8);
        let (object, row, distance) = match self.base(&address)? {
            Some(base) => {
                let (object, mut row) = match self.terms.kind(base) {
                    AtomKind::Base(object) => (*object, None),
                    AtomKind::Row(object, index) => (*object, Some(index.clone())),
                    _ => unreachable!("it is an address"),
                };
                let mut distance = address.minus(&Poly::atom(base))?;
                let rows =
                    state.objects.get(&object).map_or(Vec::new(), |extent| extent.rows.clone());
                if !rows.is_empty() {
                    let Some((number, rest)) = self.row(state, &rows, distance, bytes)? else {
                        return gave_up("an access may be out of bounds");
                    };
                    (row, distance) = (Some(number), rest);
                } else if !self.guess
                    && !self.is_inside(state, (object, row.is_some()), region, &distance, bytes)?
                {
                    return gave_up("an access may be out of bounds");
                }
                (object, row, distance)
            }
            None => match self.fixed_objects(region).chain(state.objects.keys().copied()).next() {
                // A later pass solves the pointer.
                Some(object) if self.guess => (object, None, address),
                _ => return gave_up("an access may be out of bounds"),
            },
        };
        let column = if self.terms.is_multiple(&distance, bytes)? {
            distance.over(bytes)?
        } else if self.guess {
            // A later pass solves the offset.
            distance
        } else {
            return gave_up("an access may be misaligned");
        };
        let index = match row {
            Some(row) => row.scale(PITCH)?.plus(&column)?,
            None => column,
        };
        Ok(((object, region), index))
    }

    /// Splits an offset into a flattened row index and an offset in the row, if provably in bounds.
    fn row(
        &mut self,
        state: &State,
        rows: &[(Poly, Poly)],
        distance: Poly,
        bytes: i128,
    ) -> Result<Option<(Poly, Poly)>> {
        let (mut number, mut rest) = (Poly::constant(0), distance);
        for (at, (count, length)) in rows.iter().enumerate() {
            let (mut row, mut within) = rest.divided(length)?;
            // An offset from the end of a row appears as a negative offset into the next.
            if within.has_negative() && !self.in_bounds(state, &within, 1, length)? {
                let (before, from_end) = (row.offset(-1)?, within.plus(length)?);
                if self.in_bounds(state, &from_end, 1, length)? {
                    (row, within) = (before, from_end);
                }
            }
            let is_row = self.guess
                || self.in_bounds(state, &row, 1, count)?
                    && (at == 0 || self.fits(state, count)?);
            if !is_row {
                return Ok(None);
            }
            number = number.scale(PITCH)?.plus(&row)?;
            rest = within;
        }
        let Some((_, length)) = rows.last() else { return Ok(None) };
        let is_inside = self.guess
            || self.in_bounds(state, &rest, bytes, length)? && self.fits(state, length)?;
        Ok(is_inside.then_some((number, rest)))
    }

    /// Whether a value is provably at most [`PITCH`].
    fn fits(&mut self, state: &State, number: &Poly) -> Result<bool> {
        let fits = self.terms.at_most(number, &Poly::constant(PITCH))?;
        self.holds(state, fits)
    }

    /// Whether an access is in bounds, or cannot alias any other object.
    fn is_inside(
        &mut self,
        state: &State,
        (object, is_row): (ObjectId, bool),
        region: RegionId,
        distance: &Poly,
        bytes: i128,
    ) -> Result<bool> {
        let Some(size) = self.size(state, object) else { return Ok(false) };
        let inside = self.in_bounds(state, distance, bytes, &size)?;
        if !state.objects.contains_key(&object) {
            // A loop is taken to write only the static objects of its regions.
            return Ok(inside && self.fixed_objects(region).any(|listed| listed == object));
        }
        if is_row {
            // An offset beyond the pitch would alias the next row.
            return Ok(inside && self.fits(state, &distance.offset(bytes)?)?);
        }
        let alone = state.objects.len() == 1 && self.program.region(region).objects.is_empty();
        let space = Poly::constant(self.program.machine.size_type().max() + 1);
        Ok(inside || alone && self.in_bounds(state, distance, bytes, &space)?)
    }

    /// The size of a new object and its division into rows. A size that is a product indicates
    /// rows, also for heap objects indexed as `a[i * n + j]`.
    pub(super) fn extent(
        &mut self,
        state: &State,
        size: ExprId,
        kind: AllocKind,
        region: RegionId,
    ) -> Result<Extent> {
        let variable = kind == AllocKind::VariableLength;
        let mut extent = Extent { size: self.value(state, size, variable)?, rows: Vec::new() };
        let mut part = size;
        while variable
            && let ExprKind::Binary(BinOp::Mul, count, length) = self.program.exprs.get(part).kind
        {
            let bytes = self.value(state, length, true)?;
            if bytes.as_constant().is_some() {
                break;
            }
            extent.rows.push((self.value(state, count, true)?, bytes));
            part = length;
        }
        if kind == AllocKind::Heap {
            let of_region = self.row_lengths.iter().filter(|(of, _)| *of == region);
            let lengths: BTreeSet<Atom> =
                of_region.filter_map(|(_, var)| state.vars.get(var)?.as_atom()).collect();
            extent.rows.extend(extent.size.split_product(|atom| lengths.contains(&atom)));
        }
        Ok(extent)
    }

    /// Reads an element and simplifies it under the path condition.
    pub(crate) fn element(&mut self, state: &State, array: ArrayId, index: &Poly) -> Result<Poly> {
        let (prover, facts) = (&mut self.prover, &state.facts);
        let mut decide = |terms: &mut TermStore, cond| prover.decides(terms, facts, cond);
        let value = self.terms.read(array, index, &mut decide)?;
        self.simplify(&state.facts, &value)
    }

    /// Zeroes a part of an object.
    pub(super) fn clear(
        &mut self,
        state: &mut State,
        addr: ExprId,
        size: ExprId,
        region: RegionId,
    ) -> Result<()> {
        let Some(bits) = self.program.region(region).width else {
            return gave_up("memory is accessed with different widths");
        };
        let bytes = i128::from(bits / 8);
        let size = self.value(state, size, false)?;
        let address = self.value(state, addr, true)?;
        if let Some(base) = self.base(&address)?
            && let AtomKind::Base(object) = *self.terms.kind(base)
            && address == Poly::atom(base)
            && let Some(extent) = state.objects.get(&object).filter(|extent| extent.size == size)
        {
            if !extent.rows.is_empty() {
                state.memory.insert((object, region), self.terms.intern_array(ArrayKind::Zero));
                return Ok(());
            }
            // The whole object; a trailing partial element is left alone.
            let count = match self.terms.is_multiple(&size, bytes)? {
                true => size.over(bytes)?,
                false => self.terms.div(&size, bytes)?,
            };
            return self.clear_cells(state, (object, region), Poly::constant(0), &count);
        }
        let count = match size.as_constant() {
            Some(size) if size % bytes == 0 && size >= 0 => size / bytes,
            _ => return gave_up("the size of a cleared part is not known"),
        };
        if count == 0 {
            return Ok(());
        }
        // The first and the last element being in bounds suffices.
        let (cells, index) = self.locate(state, addr, bits, region)?;
        if state.objects.contains_key(&cells.0) {
            return gave_up("new objects that are cleared are not summarised");
        }
        let object = &self.program.objects[cells.0 as usize];
        let fits = index
            .as_constant()
            .is_some_and(|index| (index + count) * bytes <= i128::from(object.size));
        if !fits {
            return gave_up("an access may be out of bounds");
        }
        self.clear_cells(state, cells, index, &Poly::constant(count))
    }

    /// Zeroes a non-negative number of elements.
    fn clear_cells(
        &mut self,
        state: &mut State,
        cells: Cells,
        start: Poly,
        count: &Poly,
    ) -> Result<()> {
        let array = self.contents(state, cells);
        let write = Write::new(start, 1, Poly::constant(0));
        let hole = self.terms.hole();
        let array = self.terms.layer(array, count, &write, hole)?;
        state.memory.insert(cells, array);
        Ok(())
    }

    /// The element type of an array.
    pub(crate) fn cell_type(&self, cells: Cells) -> IntTy {
        IntTy {
            bits: self.program.region(cells.1).width.unwrap_or(8),
            signed: self.signed[cells.1.index()],
        }
    }

    /// The index and value of each store that leads from `base` to `array`, latest first; `None` if
    /// there are other updates.
    pub(crate) fn stores(&self, array: ArrayId, base: ArrayId) -> Option<Vec<(Poly, Poly)>> {
        let mut stores = Vec::new();
        let mut at = array;
        while at != base {
            let ArrayKind::Store(below, index, value) = self.terms.array(at) else { return None };
            stores.push((index.clone(), value.clone()));
            at = *below;
        }
        Some(stores)
    }
}
