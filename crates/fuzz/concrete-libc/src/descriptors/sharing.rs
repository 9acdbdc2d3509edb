// SPDX-License-Identifier: Apache-2.0
//! Counts the references to open files, which descriptors of several processes may share.

use std::ops::RangeInclusive;

use super::{Descriptors, Slot};
use crate::call::Errno;

/// The least number of entries in a table of descriptors.
const MIN_TABLE_SIZE: usize = 64;

impl Descriptors {
    /// The number of descriptors that Linux would have room for, and that `select` looks at.
    pub(crate) fn table_size(&self) -> u64 {
        self.table.len().next_power_of_two().max(MIN_TABLE_SIZE) as u64
    }

    pub(crate) fn numbers(&self) -> Vec<i32> {
        (0..).zip(&self.table).filter_map(|(number, slot)| slot.map(|_| number)).collect()
    }

    /// Keeps the open file of a descriptor from being closed, and returns its index.
    pub(crate) fn add_reference(&mut self, descriptor: i32) -> Result<usize, Errno> {
        self.file(descriptor)?.references += 1;
        self.index_of(descriptor)
    }

    pub(crate) fn drop_reference(&mut self, file: usize) {
        self.files[file].references -= 1;
        if let Some(closed) = &mut self.closed {
            closed.push(file);
        }
    }

    /// Counts the references of a copy of the table.
    pub(crate) fn share_all(&mut self) {
        for slot in self.table.iter().flatten() {
            self.files[slot.file].references += 1;
        }
    }

    /// Gives an open file the first free descriptor.
    pub(crate) fn adopt(&mut self, file: usize, closes_on_exec: bool) -> Result<i32, Errno> {
        self.bind_first_free(0, Slot { file, closes_on_exec })
    }

    /// Like `dup2`. The target stays open in another program even if it is the source.
    pub(crate) fn copy(&mut self, from: i32, to: i32) -> Result<(), Errno> {
        let file = self.slot(from)?.file;
        self.bind(to, Slot { file, closes_on_exec: false })
    }

    pub(crate) fn close_all(&mut self, range: RangeInclusive<i32>) {
        for descriptor in self.numbers().into_iter().filter(|it| range.contains(it)) {
            _ = self.close(descriptor);
        }
    }

    pub(crate) fn close_for_exec(&mut self) {
        for descriptor in self.numbers() {
            if self.slot(descriptor).is_ok_and(|slot| slot.closes_on_exec) {
                _ = self.close(descriptor);
            }
        }
    }
}
