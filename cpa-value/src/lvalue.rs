// SPDX-License-Identifier: Apache-2.0
//! Dense numbering of lvalues: variables and memory cells at known addresses.

use std::collections::BTreeMap;
use std::fmt;

use cfa::{IntTy, Program, RegionId, VarId};
use rustc_hash::FxHashMap;

/// The dense index of a variable, memory cell or other lvalue in `Lvalues`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Slot(pub(crate) u32);

impl fmt::Debug for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s{}", self.0)
    }
}

/// Bytes of memory that are read or written together.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Cell {
    /// The region; cells of different regions never overlap.
    pub region: RegionId,
    /// The address of the first byte.
    pub addr: u64,
    /// The number of bytes, at most 8.
    pub bytes: u64,
}

impl Cell {
    /// The cell of an access; `None` if it wraps around the address space.
    pub(crate) fn new(region: RegionId, addr: i128, ty: IntTy) -> Option<Self> {
        let (addr, bytes) = (addr as u64, u64::from(ty.bits / 8));
        addr.checked_add(bytes).map(|_| Self { region, addr, bytes })
    }

    /// The address after the last byte.
    pub(crate) fn end(self) -> u64 {
        self.addr + self.bytes
    }
}

/// A part of the program state whose value the explicit-value analysis can track.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lvalue {
    /// A variable.
    Var(VarId),
    /// The zeroed blocks of a region; used only in precisions.
    Zeros(RegionId),
    /// The heap pointer: the address of the next allocation.
    Heap,
    /// A cell.
    Cell(Cell),
}

/// The table that gives each lvalue its slot number: variables first, then the zeroed blocks of
/// each region and the heap pointer, then cells on demand.
#[derive(Debug)]
pub(crate) struct Lvalues {
    vars: u32,
    regions: u32,
    slots: FxHashMap<Cell, Slot>,
    cells: Vec<InternedCell>,
    starts: BTreeMap<(RegionId, u64), Vec<Slot>>,
}

/// A cell that has a slot, with the cells that overlap it.
#[derive(Debug)]
struct InternedCell {
    cell: Cell,
    /// The other numbered cells that share a byte with this cell.
    overlapping: Vec<Slot>,
}

impl Lvalues {
    pub(crate) fn new(program: &Program) -> Self {
        let count = |len: usize| u32::try_from(len).expect("fewer than 2^32 entities");
        Self {
            vars: count(program.vars.len()),
            regions: count(program.regions.len()),
            slots: FxHashMap::default(),
            cells: Vec::new(),
            starts: BTreeMap::new(),
        }
    }

    pub(crate) fn lvalue(&self, slot: Slot) -> Lvalue {
        let number = slot.0;
        if number < self.vars {
            Lvalue::Var(VarId::new(number as usize))
        } else if number < self.vars + self.regions {
            Lvalue::Zeros(RegionId::new((number - self.vars) as usize))
        } else if slot == self.heap() {
            Lvalue::Heap
        } else {
            Lvalue::Cell(self.known(slot).cell)
        }
    }

    /// How many cells are numbered.
    pub(crate) fn count(&self) -> usize {
        self.cells.len()
    }

    /// The slot of the zeroed blocks of a region.
    pub(crate) fn zeros(&self, region: RegionId) -> Slot {
        Slot(self.vars + region.index() as u32)
    }

    /// The slot of the heap pointer.
    pub(crate) fn heap(&self) -> Slot {
        Slot(self.vars + self.regions)
    }

    /// The position of a cell among the cells.
    fn index(&self, slot: Slot) -> usize {
        (slot.0 - self.heap().0 - 1) as usize
    }

    fn known(&self, slot: Slot) -> &InternedCell {
        &self.cells[self.index(slot)]
    }

    /// The slot of `cell`, which is assigned on first use.
    pub(crate) fn cell(&mut self, cell: Cell) -> Slot {
        if let Some(&slot) = self.slots.get(&cell) {
            return slot;
        }
        let overlapping = self.within(cell.region, cell.addr, cell.end());
        let slot = Slot(
            self.heap().0 + 1 + u32::try_from(self.cells.len()).expect("fewer than 2^32 cells"),
        );
        for &other in &overlapping {
            let index = self.index(other);
            self.cells[index].overlapping.push(slot);
        }
        self.cells.push(InternedCell { cell, overlapping });
        self.slots.insert(cell, slot);
        self.starts.entry((cell.region, cell.addr)).or_default().push(slot);
        slot
    }

    /// The region, address and size of the cell with this `slot`.
    pub(crate) fn cell_of(&self, slot: Slot) -> Cell {
        self.known(slot).cell
    }

    /// The other numbered cells that share a byte with this one.
    pub(crate) fn overlapping(&self, slot: Slot) -> &[Slot] {
        &self.known(slot).overlapping
    }

    /// The numbered cells that overlap the bytes `start..end` of `region`.
    pub(crate) fn within(&self, region: RegionId, start: u64, end: u64) -> Vec<Slot> {
        let range = self.starts.range((region, start.saturating_sub(7))..(region, end));
        let slots = range.flat_map(|(_, slots)| slots.iter().copied());
        slots.filter(|&slot| self.cell_of(slot).end() > start).collect()
    }

    /// All numbered cells of a region.
    pub(crate) fn of_region(&self, region: RegionId) -> Vec<Slot> {
        let range = self.starts.range((region, 0)..=(region, u64::MAX));
        range.flat_map(|(_, slots)| slots.iter().copied()).collect()
    }
}

/// The slot of a variable.
pub(crate) fn var_slot(var: VarId) -> Slot {
    Slot(var.index() as u32)
}
