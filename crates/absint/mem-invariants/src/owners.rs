// SPDX-License-Identifier: Apache-2.0
//! Which fields own the objects that they point to. Each does until it is found to be *borrowing*.

use mem_values::{Class, FieldId, TargetSet};

use crate::classes::Kind;
use crate::heap::Heap;

impl Heap {
    /// Whether ownership is tracked for the objects of a class.
    pub fn is_ownable(&self, class: Class) -> bool {
        let data = self.class(class);
        self.has_fields() && data.allocation.is_some() && data.kind != Kind::Stack
    }

    /// Whether ownership is tracked for the class of any of `targets`.
    pub fn has_ownable(&self, targets: TargetSet) -> bool {
        self.sets.get(targets).iter().any(|target| self.is_ownable(target.class))
    }

    /// Whether a field is owning. The current unit runs again if it ceases to be.
    pub fn is_owning(&mut self, field: FieldId) -> bool {
        let data = &mut self.fields[field.index()];
        if !data.is_borrowing {
            self.schedule.read(&mut data.ownership_readers);
        }
        !data.is_borrowing
    }

    /// Notes that a field may point to an object that another field owns.
    pub fn note_borrowing(&mut self, field: FieldId) {
        let data = &mut self.fields[field.index()];
        data.is_borrowing = true;
        self.schedule.wake(&mut data.ownership_readers);
    }
}
