// SPDX-License-Identifier: Apache-2.0
//! Pointers to the registers of a device that are kept in memory, as in the handles of a HAL.
//!
//! ```c
//! static struct uart { struct registers *registers; } console;   // null until it is opened
//! console.registers->data = byte;
//! ```
//!
//! The address of a device is a number. An interval from null to that number would include the
//! addresses of all other devices, so the load of such a pointer has two cases.

use mem_invariants::Heap;
use mem_values::Flags;

use crate::cells::Location;
use crate::state::{State, Value};

impl State {
    /// If the pointer that has just been loaded from `location` is either null or the address of a
    /// device, restricts this state to the second case. Returns that address, and the state for
    /// the first case.
    pub(crate) fn split_by_device(
        &mut self,
        heap: &mut Heap,
        location: Location,
    ) -> Option<(Value, Self)> {
        if heap.module().device_memory.is_empty() || !heap.has_fields() {
            return None;
        }
        let at = self.cell_at(location)?;
        let (cell, holder) = (self.cells[at], self.object(location.object));
        let is_described_by_fields = !cell.is_dirty
            && holder.flags.is_empty()
            && holder.pending.is_none()
            && self.object(cell.value.object?).targets.is_empty()
            && !self.may_be_covered(heap, &cell);
        let values = is_described_by_fields.then(|| self.values_of(heap, &cell))?;
        let addresses = values.hull.numbers?.wrapped(heap.word);
        let has_two_cases = values.flags == Flags::ZERO | Flags::VALUE
            && values.hull.targets.is_empty()
            && heap.module().is_device_memory(addresses.interval.low, addresses.interval.high);
        if !has_two_cases {
            return None;
        }
        let mut null = self.clone();
        null.cells.remove(at);
        self.cells[at].value =
            Value::number(self.numbers.any(addresses), cell.value.ty).initialised(heap);
        Some((self.cells[at].value, null))
    }
}
