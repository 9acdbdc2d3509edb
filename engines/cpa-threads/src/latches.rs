// SPDX-License-Identifier: Apache-2.0
//! Flags that are set once, and order what comes before and after that.
//!
//! ```c
//! message = 42;                                             while (!atomic_load(&is_ready)) {}
//! atomic_store_explicit(&is_ready, 1, memory_order_release);  use(message);
//! ```
//!
//! A *latch* is a number that is 0 when the first thread is created, and is never cleared. An access is *before* it
//! if no other thread can have set it by then: the current one is its only writer, or holds its lock and has
//! read 0. An access is *after* it if the thread has set it, or has read another value than 0 under that lock or by
//! an acquire. The first kind happens before the second (C17 5.1.2.4). That covers messages, initialisation on
//! demand, and double-checked locking.

use std::collections::BTreeMap;

use cfa::IntTy;
use numeric::Interval;

use crate::relations::Scalar;
use crate::transfer::Transfer;
use crate::unknowns::{Flag, Message, Route, Widened};
use crate::value::{ObjectName, Offsets, Value, spread_of};

/// The maximum number of elements that one access to an array of latches may refer to.
const MAX_ELEMENTS: i128 = 32;

impl Transfer<'_, '_> {
    /// The guessed latches that are not known to be wrong.
    pub(crate) fn latches(&mut self) -> Vec<Scalar> {
        let mut latches = self.domain.hints.latches();
        latches
            .retain(|&latch| !self.get(Flag::IsNoLatch(latch)) && !self.is_summary(latch.object));
        latches
    }

    fn is_clear(&mut self, latch: Scalar) -> bool {
        self.state.memory.contains_key(&latch.object)
            && self.observe(&Value::pointer(latch.object, latch.offset), latch.ty).value.is_zero()
    }

    /// Rejects each guessed latch that is not known to be 0. Called when the first thread is
    /// created.
    pub(crate) fn require_clear_latches(&mut self) {
        for latch in self.latches() {
            if !self.is_clear(latch) {
                self.set(Flag::IsNoLatch(latch));
            }
        }
    }

    /// Updates which latches the thread is before (no other thread can have set them yet) and after
    /// (they are known to be set).
    pub(crate) fn review_latches(&mut self) {
        self.state.before.clear();
        let mut open = if self.state.has_clear_start { self.latches() } else { Vec::new() };
        for &latch in &open {
            let block = self.block(latch.object);
            let cell = block.cell(Offsets::exactly(latch.offset), latch.width());
            if cell.is_some_and(|cell| cell.is_acquired && cell.value.truth() == Some(true)) {
                self.state.after.insert(latch);
            }
        }
        open.retain(|latch| !self.state.after.contains(latch));
        // To be before one latch may hide the writes to another.
        while let Some(at) = open.iter().position(|&latch| self.is_clear(latch)) {
            self.state.before.insert(open.remove(at));
        }
    }

    /// The scalars that an access to a shared object may refer to, if they are few.
    fn elements(&mut self, pointer: &Value, ty: IntTy) -> Option<Vec<Scalar>> {
        let (object, Offsets { range, class, .. }) = pointer.only_target()?;
        let step = class.modulus().max(1);
        let is_small = spread_of(range) / step < MAX_ELEMENTS;
        if !is_small || !self.domain.is_shared(object) || self.is_summary(object) {
            return None;
        }
        let offsets = (range.low..=range.high).step_by(step as usize);
        Some(offsets.map(|offset| Scalar { object, offset, ty }).collect())
    }

    /// Whether a load through `pointer` reads one of several latches.
    pub(crate) fn selects_latch(&mut self, pointer: &Value, ty: IntTy) -> bool {
        let latches = self.latches();
        !latches.is_empty()
            && self.elements(pointer, ty).is_some_and(|elements| {
                elements.len() > 1 && elements.iter().all(|element| latches.contains(element))
            })
    }

    /// Guesses that the destinations of a store are latches, if the store writes a non-zero
    /// constant or pointer under a lock or with release order.
    pub(crate) fn guess_latches(&mut self, pointer: &Value, ty: IntTy, value: &Value) {
        let is_flag =
            value.truth() == Some(true) && value.numbers.is_none_or(|it| it.low == it.high);
        if is_flag && (self.releases() || !self.state.locks.held.is_empty()) {
            for scalar in self.elements(pointer, ty).unwrap_or_default() {
                self.domain.guesses.note_set(scalar);
            }
        }
    }

    /// Updates the latches that a write to a shared object overlaps. Setting a whole latch to a
    /// non-zero value records the values that were written before it. Any other write rejects the
    /// latch, except a write of 0 while the latch is still clear.
    pub(crate) fn write_latches(
        &mut self,
        object: ObjectName,
        offsets: Offsets,
        width: i128,
        value: &Value,
    ) {
        for latch in self.latches().into_iter().filter(|it| it.overlaps(object, offsets, width)) {
            if value.is_zero() && self.state.before.contains(&latch) {
                continue;
            }
            let distances = offsets.overlap(width, Offsets::exactly(latch.offset), latch.width());
            let is_whole = width == latch.width() && distances == Some(Interval::constant(0));
            if is_whole && value.truth() == Some(true) {
                self.send_message(latch);
            } else {
                self.set(Flag::IsNoLatch(latch));
            }
            self.state.before.remove(&latch);
            self.has_new_orders = true;
        }
    }

    /// Whether threads write `scalar`, and do so only before `latch` is set.
    fn is_written_before(&mut self, scalar: Scalar, latch: Scalar) -> bool {
        let mut writes = self.writes_to(scalar);
        writes.retain(|write| !matches!(write.route, Route::Published(..)));
        !writes.is_empty() && writes.iter().all(|write| write.moment.before.contains(&latch))
    }

    /// Records the final values of the scalars that are written only before `latch` is set.
    fn send_message(&mut self, latch: Scalar) {
        let mut message = BTreeMap::new();
        for (object, block) in self.state.memory.clone() {
            for (&offset, cell) in block.cells.iter().filter(|(_, cell)| cell.width <= 8) {
                let ty = IntTy { bits: 8 * cell.width as u32, signed: true };
                let scalar = Scalar { object, offset, ty };
                if self.domain.is_shared(object) && self.is_written_before(scalar, latch) {
                    message.insert(scalar, self.observe(&Value::pointer(object, offset), ty).value);
                }
            }
        }
        self.env.globals.extend(Message(latch), &Widened::of(message, self.domain));
    }

    /// The value of `scalar`, if the value was final at the setting of a latch that the thread
    /// knows to be set.
    pub(crate) fn received(&mut self, scalar: Scalar) -> Option<Value> {
        let scalar = Scalar { ty: IntTy { signed: true, ..scalar.ty }, ..scalar };
        self.state.after.clone().into_iter().find_map(|latch| {
            let value = self.get(Message(latch)).value?.remove(&scalar)?;
            self.is_written_before(scalar, latch).then_some(value)
        })
    }
}
