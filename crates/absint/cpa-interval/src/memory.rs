// SPDX-License-Identifier: Apache-2.0
//! Loads and stores on the memory cells of an interval state.

use std::sync::Arc;

use cfa::{FloatTy, IntTy};
use numeric::{Interval, ValueInterval};

use crate::state::{IntervalState, Value};

/// The largest cell, in bytes.
const MAX_CELL: u64 = 8;
/// The largest zeroed block whose contents are tracked, in bytes.
const MAX_ZEROS: i128 = 512;
/// The maximum width in bytes of an address interval for which a load or store considers the
/// individual cells.
const MAX_SPAN: u64 = 1 << 14;

impl IntervalState {
    /// Loads a value. `aligned` promises that the address is a multiple of the size; the candidate
    /// cells of an imprecise address can then be joined.
    pub(crate) fn load(
        &self,
        addr: Value,
        ty: IntTy,
        format: Option<FloatTy>,
        aligned: bool,
    ) -> Value {
        let unknown = Value::tainted(ValueInterval::top(ty), addr.taint | self.memory_taint);
        let loaded = match addresses(addr.interval) {
            Some((low, high)) if low == high => self.read(low, ty),
            Some((low, high)) if aligned => {
                self.read_any(low, high, ty, format).map(|interval| Value { interval, ..unknown })
            }
            _ => None,
        };
        loaded.map_or(unknown, |value| Value { taint: value.taint | addr.taint, ..value })
    }

    /// Joins the aligned cells between two addresses, if all of them are known.
    fn read_any(
        &self,
        low: u64,
        high: u64,
        ty: IntTy,
        format: Option<FloatTy>,
    ) -> Option<ValueInterval> {
        let size = u64::from(ty.bits / 8);
        let mut cells = (low.div_ceil(size)..=high / size).map(|at| self.read(at * size, ty));
        let first = cells.next()??.interval;
        cells.try_fold(first, |all, cell| Some(all.join(cell?.interval, format)))
    }

    /// Assembles a value from the cells that cover it; `None` if a byte is not covered.
    fn read(&self, addr: u64, ty: IntTy) -> Option<Value> {
        let (mut sum, mut taint, mut done) = (Interval::constant(0), 0, 0);
        while done < ty.bits {
            let at = addr + u64::from(done / 8);
            let (&start, &(width, value)) = self.memory.range(..=at).next_back()?;
            if at - start >= u64::from(width / 8) {
                return None;
            }
            if start == addr && width == ty.bits && value.interval.fits(ty) {
                return Some(value);
            }
            let skipped = 8 * (at - start) as u32;
            let bits = (width - skipped).min(ty.bits - done);
            sum = sum + extract(value, skipped, bits) * Interval::constant(1 << done);
            taint |= value.taint;
            done += bits;
        }
        Some(Value::tainted(ValueInterval::Int(sum.wrap(ty)), taint))
    }

    /// The contents of `width` bits at an address, of either signedness, if they are known.
    pub(crate) fn cell(&self, addr: u64, width: u32) -> Option<Value> {
        let ty = IntTy { bits: width, signed: false };
        match self.memory.get(&addr) {
            Some(&(same, value)) if same == width => Some(value),
            _ => self.read(addr, ty).filter(|value| value.interval != ValueInterval::top(ty)),
        }
    }

    /// Stores `value`: by a strong update if `addr` is known, and by a weak update if `addr` has a
    /// narrow range and is `aligned` to the size of `ty`. Any other store forgets all cells.
    pub(crate) fn store(&mut self, addr: Value, ty: IntTy, value: Value, aligned: bool) {
        self.memory_taint |= value.taint;
        let size = u64::from(ty.bits / 8);
        match addresses(addr.interval) {
            Some((low, high)) if low == high => return self.write(low, ty.bits, value),
            Some((low, high)) if aligned => {
                for (start, (width, old)) in self.evict(low, high + size) {
                    if width == ty.bits && start.is_multiple_of(size) {
                        let interval = old.interval.join(value.interval, None);
                        let joined = Value::tainted(interval, self.memory_taint | addr.taint);
                        Arc::make_mut(&mut self.memory).insert(start, (width, joined));
                    }
                }
            }
            _ => self.memory = Arc::default(),
        }
        self.memory_taint |= addr.taint;
    }

    fn write(&mut self, addr: u64, width: u32, value: Value) {
        let end = addr + u64::from(width / 8);
        let (value, overwritten) = (self.numbered(value), self.evict(addr, end));
        let memory = Arc::make_mut(&mut self.memory);
        for (start, (width, old)) in overwritten {
            // Keep the bytes of the old cell before and after the new one.
            for (from, to) in [(start, addr), (end, start + u64::from(width / 8))] {
                if from < to {
                    let bits = 8 * (to - from) as u32;
                    let rest = ValueInterval::Int(extract(old, 8 * (from - start) as u32, bits));
                    memory.insert(from, (bits, Value::tainted(rest, old.taint)));
                }
            }
        }
        memory.insert(addr, (width, value));
    }

    /// Removes and returns the cells that overlap `from..to`.
    fn evict(&mut self, from: u64, to: u64) -> Vec<(u64, (u32, Value))> {
        let near = from.saturating_sub(MAX_CELL)..to;
        let memory = Arc::make_mut(&mut self.memory);
        memory.extract_if(near, |start, (width, _)| start + u64::from(*width / 8) > from).collect()
    }

    /// Zeroes `size` bytes at `addr`. A block above `MAX_ZEROS` bytes becomes unknown instead, and
    /// all memory becomes unknown if `addr` or `size` is not constant.
    pub(crate) fn zero(&mut self, addr: Value, size: Value) {
        let block = addr.interval.as_constant().zip(size.interval.as_constant());
        match block.and_then(|(at, size)| Some((address(at)?, address(at + size)?, size))) {
            Some((from, to, size)) if from >> 32 == to >> 32 => {
                if size <= MAX_ZEROS {
                    (from..to)
                        .for_each(|at| self.write(at, 8, Value::new(ValueInterval::constant(0))));
                } else {
                    self.evict(from, to);
                }
            }
            _ => {
                self.memory_taint |= addr.taint | size.taint;
                self.memory = Arc::default();
            }
        }
    }
}

/// The address, unless an access there could wrap around a 32-bit or 64-bit address space.
fn address(addr: i128) -> Option<u64> {
    u64::try_from(addr).ok().filter(|addr| addr & 0xffff_ffff < 0xffff_fff0)
}

/// The bounds of a narrow address interval in which no access wraps around.
fn addresses(addr: ValueInterval) -> Option<(u64, u64)> {
    let (low, high) = (address(addr.integers().low)?, address(addr.integers().high)?);
    (high - low <= MAX_SPAN && low >> 32 == high >> 32).then_some((low, high))
}

/// The range of the `bits` bits of `cell` above its lowest `skipped` bits, as an unsigned integer.
fn extract(cell: Value, skipped: u32, bits: u32) -> Interval {
    let Interval { low, high } = cell.interval.integers();
    Interval::new(low >> skipped, high >> skipped).wrap(IntTy { bits, signed: false })
}
