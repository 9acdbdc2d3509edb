// SPDX-License-Identifier: Apache-2.0
//! Abstract states: partial assignments of variables and memory cells.

use std::fmt;
use std::rc::Rc;

use cfa::{IntTy, Program, RegionId, VarId};

use crate::lvalue::{Cell, Lvalue, Lvalues, Slot, var_slot};
use crate::precision::Tracked;
use crate::radix_map::RadixMap;

/// The entry of a variable of which only `x != 0` is known. No value of a type narrower than 64 bits
/// has these bits, and wider variables never get this entry.
const NON_ZERO: u64 = u64::MAX;

/// A zeroed block of memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Zeros {
    region: RegionId,
    start: u64,
    end: u64,
}

/// A state of the explicit-value analysis: the known values of variables and cells, and the zeroed
/// blocks of memory. Cells and zeroed blocks never overlap.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ValueState {
    /// Values as bits, without sign extension, or [`NON_ZERO`].
    map: RadixMap,
    /// The zeroed blocks of memory, disjoint and in ascending order.
    zeros: Rc<[Zeros]>,
}

impl fmt::Display for ValueState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut entries = Vec::new();
        self.map.visit(&mut |slot, value| entries.push(format!("{:?}={value:#x}", Slot(slot))));
        entries.extend(
            self.zeros.iter().map(|zeros| format!("{:#x}..{:#x}=0", zeros.start, zeros.end)),
        );
        f.write_str(&entries.join(" "))
    }
}

impl ValueState {
    /// The variables with known values.
    pub fn known_vars(&self, program: &Program) -> Vec<(VarId, i128)> {
        let mut known = Vec::new();
        self.map.visit(&mut |slot, _| {
            if (slot as usize) < program.vars.len() {
                let var = VarId::new(slot as usize);
                known.extend(self.var(var, program.var(var).ty).map(|value| (var, value)));
            }
        });
        known
    }

    pub(crate) fn var(&self, var: VarId, ty: IntTy) -> Option<i128> {
        let bits = self.map.get(var_slot(var).0)?;
        if means_non_zero(bits, ty) { None } else { Some(ty.wrap(i128::from(bits))) }
    }

    /// Whether the variable has no known value, but is known to differ from 0.
    pub(crate) fn is_non_zero(&self, var: VarId, ty: IntTy) -> bool {
        self.map.get(var_slot(var).0).is_some_and(|bits| means_non_zero(bits, ty))
    }

    /// Records that a variable of unknown value differs from 0, if its type is narrow enough.
    pub(crate) fn set_non_zero(&mut self, var: VarId, ty: IntTy) {
        if means_non_zero(NON_ZERO, ty) {
            self.map.insert(var_slot(var).0, NON_ZERO);
        }
    }

    pub(crate) fn set_var(&mut self, var: VarId, value: i128, ty: IntTy) {
        self.map.insert(var_slot(var).0, bits(value, ty));
    }

    pub(crate) fn get(&self, slot: Slot) -> Option<u64> {
        self.map.get(slot.0)
    }

    /// Sets or forgets the bits of an lvalue.
    pub(crate) fn put(&mut self, slot: Slot, bits: Option<u64>) {
        match bits {
            Some(bits) => self.map.insert(slot.0, bits),
            None => self.forget(slot),
        }
    }

    pub(crate) fn forget(&mut self, slot: Slot) {
        self.map.remove(slot.0);
    }

    pub(crate) fn knows(&self, slot: Slot) -> bool {
        self.map.get(slot.0).is_some()
    }

    /// Like [`Self::knows`], but also true of the zeroed blocks of a region.
    pub(crate) fn constrains(&self, lvalues: &Lvalues, slot: Slot) -> bool {
        self.knows(slot) || matches!(lvalues.lvalue(slot), Lvalue::Zeros(of) if self.has_zeros(of))
    }

    fn has_zeros(&self, region: RegionId) -> bool {
        self.zeros.iter().any(|zeros| zeros.region == region)
    }

    /// All slots with known values, ascending.
    pub(crate) fn slots(&self) -> Vec<Slot> {
        let mut slots = Vec::with_capacity(self.map.len());
        self.map.visit(&mut |slot, _| slots.push(Slot(slot)));
        slots
    }

    /// The lattice order: whether this state implies `greater`.
    pub(crate) fn leq(&self, greater: &ValueState) -> bool {
        let inside = |part: &Zeros| {
            let candidates = self.zeros.iter().filter(|zeros| zeros.region == part.region);
            candidates.clone().any(|zeros| zeros.start <= part.start && part.end <= zeros.end)
        };
        greater.map.subset(&self.map)
            && (Rc::ptr_eq(&self.zeros, &greater.zeros) || greater.zeros.iter().all(inside))
    }

    pub(crate) fn shape(&self) -> u64 {
        self.map.keys_hash()
    }

    pub(crate) fn content(&self) -> u64 {
        self.map.hash()
    }

    /// A hash of this state's values for the lvalues that `example` knows. `None` if this state
    /// lacks one of them.
    pub(crate) fn project(&self, example: &ValueState) -> Option<u64> {
        self.map.hash_of_keys(&example.map)
    }

    /// The bytes of a cell, if all are known.
    pub(crate) fn load(&self, lvalues: &mut Lvalues, cell: Cell) -> Option<u64> {
        let slot = lvalues.cell(cell);
        if let Some(bits) = self.map.get(slot.0) {
            return Some(bits);
        }
        let parts: Vec<(Cell, u64)> = lvalues
            .overlapping(slot)
            .iter()
            .filter_map(|&other| self.map.get(other.0).map(|bits| (lvalues.cell_of(other), bits)))
            .collect();
        let mut bits = 0;
        for offset in 0..cell.bytes {
            let addr = cell.addr + offset;
            let part = parts.iter().find(|(part, _)| part.addr <= addr && addr < part.end());
            let byte = match part {
                Some((part, bits)) => bits >> (8 * (addr - part.addr)) & 0xff,
                None if self.is_zero(cell.region, addr) => 0,
                None => return None,
            };
            bits |= byte << (8 * offset);
        }
        Some(bits)
    }

    /// Whether no byte of a cell is known.
    pub(crate) fn knows_nothing_of(&self, lvalues: &Lvalues, slot: Slot) -> bool {
        let Cell { region, addr, bytes } = lvalues.cell_of(slot);
        let known = |&other: &Slot| self.knows(other);
        !self.knows(slot)
            && !lvalues.overlapping(slot).iter().any(known)
            && !(addr..addr + bytes).any(|addr| self.is_zero(region, addr))
    }

    fn is_zero(&self, region: RegionId, addr: u64) -> bool {
        self.zeros
            .iter()
            .any(|zeros| zeros.region == region && zeros.start <= addr && addr < zeros.end)
    }

    /// The slots from which a load of `cell` takes its bytes.
    pub(crate) fn load_sources(&self, lvalues: &mut Lvalues, cell: Cell) -> Vec<Slot> {
        let slot = lvalues.cell(cell);
        if self.knows(slot) {
            return vec![slot];
        }
        let mut sources: Vec<Slot> =
            lvalues.overlapping(slot).iter().copied().filter(|&other| self.knows(other)).collect();
        if self.has_zeros(cell.region) {
            sources.push(lvalues.zeros(cell.region));
        }
        sources
    }

    /// Overwrites a cell with a known or unknown value.
    pub(crate) fn store(
        &mut self,
        lvalues: &mut Lvalues,
        cell: Cell,
        value: Option<u64>,
        tracked: Tracked<'_>,
    ) {
        let slot = lvalues.cell(cell);
        let overlapping: Vec<Slot> =
            lvalues.overlapping(slot).iter().copied().filter(|&other| self.knows(other)).collect();
        self.split(lvalues, &overlapping, cell.addr, cell.end(), tracked);
        self.cut_zeros(cell.region, cell.addr, cell.end());
        self.put(slot, if tracked.contains(slot) { value } else { None });
    }

    /// Invalidates the bytes `start..end` of a region.
    pub(crate) fn forget_bytes(
        &mut self,
        lvalues: &mut Lvalues,
        (region, start, end): (RegionId, u64, u64),
        tracked: Tracked<'_>,
    ) {
        let overlapping = lvalues.within(region, start, end);
        self.split(lvalues, &overlapping, start, end, tracked);
        self.cut_zeros(region, start, end);
    }

    /// Zeroes `range`, given as a region, a start and an end. The bytes become unknown instead
    /// unless the region's zeroed blocks are `tracked`.
    pub(crate) fn zero(
        &mut self,
        lvalues: &mut Lvalues,
        range: (RegionId, u64, u64),
        tracked: Tracked<'_>,
    ) {
        self.forget_bytes(lvalues, range, tracked);
        let (region, start, end) = range;
        if start < end && tracked.contains(lvalues.zeros(region)) {
            self.add_zeros(vec![Zeros { region, start, end }]);
        }
    }

    fn add_zeros(&mut self, mut more: Vec<Zeros>) {
        if !more.is_empty() {
            more.extend_from_slice(&self.zeros);
            more.sort_unstable();
            self.zeros = more.into();
        }
    }

    /// Invalidates a whole region.
    pub(crate) fn forget_region(&mut self, lvalues: &Lvalues, region: RegionId) {
        // Iterate over the smaller of the two sets.
        let slots = if self.map.len() * 4 < lvalues.count() {
            self.slots()
        } else {
            lvalues.of_region(region)
        };
        let inside = |slot: &Slot| matches!(lvalues.lvalue(*slot), Lvalue::Cell(cell) if cell.region == region);
        slots.into_iter().filter(inside).for_each(|slot| self.forget(slot));
        self.cut_zeros(region, 0, u64::MAX);
    }

    /// Keeps the values of some slots and the zeros of some regions.
    pub(crate) fn retain(
        &mut self,
        slots: &dyn Fn(Slot) -> bool,
        regions: &dyn Fn(RegionId) -> bool,
    ) {
        for slot in self.slots().into_iter().filter(|&slot| !slots(slot)) {
            self.forget(slot);
        }
        if self.zeros.iter().any(|zeros| !regions(zeros.region)) {
            self.zeros = self.zeros.iter().filter(|zeros| regions(zeros.region)).copied().collect();
        }
    }

    /// Copies some slots and the zeroed blocks of some regions from `other`. Requires that they
    /// overlap nothing in this state.
    pub(crate) fn import(
        &mut self,
        other: &ValueState,
        slots: &dyn Fn(Slot) -> bool,
        regions: &dyn Fn(RegionId) -> bool,
    ) {
        other.map.visit(&mut |slot, value| {
            if slots(Slot(slot)) {
                self.map.insert(slot, value);
            }
        });
        let new = |zeros: &Zeros| regions(zeros.region) && !self.has_zeros(zeros.region);
        self.add_zeros(other.zeros.iter().copied().filter(new).collect());
    }

    /// Forgets `cells`, which a write to `start..end` overlaps. Their bytes outside that range stay
    /// known as one-byte cells, if these are `tracked`.
    fn split(
        &mut self,
        lvalues: &mut Lvalues,
        cells: &[Slot],
        start: u64,
        end: u64,
        tracked: Tracked<'_>,
    ) {
        for &slot in cells {
            let Some(bits) = self.map.get(slot.0) else { continue };
            self.forget(slot);
            let Cell { region, addr, bytes } = lvalues.cell_of(slot);
            for offset in (0..bytes).filter(|offset| addr + offset < start || addr + offset >= end)
            {
                let byte = lvalues.cell(Cell { region, addr: addr + offset, bytes: 1 });
                if tracked.contains(byte) {
                    self.map.insert(byte.0, bits >> (8 * offset) & 0xff);
                }
            }
        }
    }

    fn cut_zeros(&mut self, region: RegionId, start: u64, end: u64) {
        let touched =
            |zeros: &Zeros| zeros.region == region && zeros.start < end && start < zeros.end;
        if !self.zeros.iter().any(touched) {
            return;
        }
        let mut rest = Vec::with_capacity(self.zeros.len() + 1);
        for zeros in self.zeros.iter() {
            if !touched(zeros) {
                rest.push(*zeros);
                continue;
            }
            if zeros.start < start {
                rest.push(Zeros { end: start, ..*zeros });
            }
            if end < zeros.end {
                rest.push(Zeros { start: end, ..*zeros });
            }
        }
        self.zeros = rest.into();
    }
}

fn means_non_zero(entry: u64, ty: IntTy) -> bool {
    entry == NON_ZERO && ty.bits < 64
}

/// The bit pattern of `value` at the width of `ty`, without sign extension.
pub(crate) fn bits(value: i128, ty: IntTy) -> u64 {
    IntTy { signed: false, ..ty }.wrap(value) as u64
}

#[cfg(test)]
mod tests {
    use cfa::{Options, Source};
    use proptest::prelude::*;

    use super::*;
    use crate::precision::SlotSet;

    /// An operation on a memory of 32 bytes.
    #[derive(Clone, Copy, Debug)]
    enum Change {
        Store(u64, u64, Option<u64>),
        Zero(u64, u64),
        Forget(u64, u64),
        ForgetRegion,
    }

    fn change() -> impl Strategy<Value = Change> {
        let bytes = prop_oneof![Just(1u64), Just(2), Just(4), Just(8)];
        prop_oneof![
            6 => (0u64..24, bytes, prop::option::weighted(0.8, any::<u64>())).prop_map(|(a, b, v)| Change::Store(a, b, v)),
            2 => (0u64..32, 0u64..20).prop_map(|(a, n)| Change::Zero(a, a.saturating_add(n).min(32))),
            1 => (0u64..32, 0u64..20).prop_map(|(a, n)| Change::Forget(a, a.saturating_add(n).min(32))),
            1 => Just(Change::ForgetRegion),
        ]
    }

    proptest! {
        /// Memory agrees with a byte-array model: exactly at full precision, and soundly otherwise.
        #[test]
        fn memory_is_a_memory_of_bytes(changes in prop::collection::vec(change(), 0..25), mask in any::<u64>()) {
            let source = Source { name: "t.c".into(), text: "int main(void) { return 0; }".into() };
            let program = cfa_c::load(&[source], &Options::default()).unwrap();
            let mut lvalues = Lvalues::new(&program);
            let region = RegionId::new(0);
            let some: SlotSet = (0..400).filter(|n| mask >> (n % 64) & 1 == 1).map(Slot).collect();
            let (mut full, mut partial) = (ValueState::default(), ValueState::default());
            let mut model: Vec<Option<u8>> = vec![None; 32];
            for change in changes {
                for (state, tracked) in [(&mut full, Tracked::All), (&mut partial, Tracked::Set(&some))] {
                    match change {
                        Change::Store(addr, bytes, value) => {
                            let mask = if bytes == 8 { u64::MAX } else { (1 << (8 * bytes)) - 1 };
                            let cell = Cell { region, addr, bytes };
                            state.store(&mut lvalues, cell, value.map(|value| value & mask), tracked);
                        }
                        Change::Zero(start, end) => state.zero(&mut lvalues, (region, start, end), tracked),
                        Change::Forget(start, end) => state.forget_bytes(&mut lvalues, (region, start, end), tracked),
                        Change::ForgetRegion => state.forget_region(&lvalues, region),
                    }
                }
                let (range, value) = match change {
                    Change::Store(addr, bytes, value) => (addr..addr + bytes, value),
                    Change::Zero(start, end) => (start..end, Some(0)),
                    Change::Forget(start, end) => (start..end, None),
                    Change::ForgetRegion => (0..32, None),
                };
                for (offset, addr) in range.enumerate() {
                    model[addr as usize] = value.map(|value| if value == 0 { 0 } else { (value >> (8 * offset)) as u8 });
                }
            }
            for bytes in [1, 2, 4, 8] {
                for addr in 0..=32 - bytes {
                    let known = model[addr as usize..(addr + bytes) as usize].iter().rev()
                        .try_fold(0u64, |value, byte| Some(value << 8 | u64::from((*byte)?)));
                    let cell = Cell { region, addr, bytes };
                    prop_assert_eq!(full.load(&mut lvalues, cell), known);
                    let less = partial.load(&mut lvalues, cell);
                    prop_assert!(less.is_none() || less == known);
                }
            }
            prop_assert!(full.leq(&full) && full.leq(&ValueState::default()));
        }
    }
}
