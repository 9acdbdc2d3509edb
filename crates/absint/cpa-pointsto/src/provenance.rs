// SPDX-License-Identifier: Apache-2.0
//! The addresses from which a number is computed.
//!
//! A pointer that is made from a number reaches only the objects whose addresses have flowed into that number, by
//! conversions, arithmetic or copies of bytes.

use cfa::VarId;

use crate::domain::Path;
use crate::state::Slot;
use crate::targets::{Operation, TargetSets};
use crate::transfer::Transfer;
use crate::values::{Flags, Value};

impl Value {
    /// Whether an address may have flowed into the numbers.
    pub(crate) fn has_provenance(&self) -> bool {
        !self.sources.is_empty() || self.flags.intersects(Flags::PROVENANCE)
    }

    /// This value, into which the bits of `source` have flowed.
    #[inline]
    pub(crate) fn computed_from(mut self, source: &Self, sets: &mut TargetSets) -> Self {
        self.flags |= source.flags & Flags::PROVENANCE;
        self.sources = sets.union(self.sources, source.sources);
        if source.flags.contains(Flags::ESCAPED) {
            self.flags |= Flags::OF_EXPOSED;
        }
        if !source.targets.is_empty() {
            let objects = sets.apply(source.targets, Operation::Starts);
            self.sources = sets.union(self.sources, objects);
        }
        self
    }

    /// The same numbers, as plain data.
    pub(crate) fn without_provenance(self) -> Self {
        Self { flags: self.flags - Flags::PROVENANCE, sources: Self::NONE.sources, ..self }
    }

    /// This [pointer](Self::as_pointer), for an operation through it. One that can only be a number, such as a fixed
    /// address, is taken to be valid for some executions, so that the code after the operation is analysed.
    pub(crate) fn for_use(self) -> Self {
        if self.is_numeric() { self.or_wild(Flags::FORGED | Flags::OF_EXPOSED) } else { self }
    }

    fn is_numeric(&self) -> bool {
        self.flags.contains(Flags::NUMERIC) && !self.may_have_object()
    }
}

impl Transfer<'_> {
    /// The [pointer](Self::pointer) `slot`, through which the program accesses, releases or calls something.
    pub(crate) fn used_pointer(&mut self, path: &Path, slot: Slot) -> Value {
        let pointer = path.state[slot].as_pointer(self.memory.word);
        let is_unmodelled = pointer.flags & Flags::WILD == Flags::FORGED
            && pointer.targets.is_empty()
            && pointer.sources.is_empty();
        // An unknown format tries each argument as a pointer.
        if (pointer.is_numeric() || is_unmodelled)
            && !self.syntax.externals.unchecked_calls.contains(&self.memory.spills.span)
        {
            self.memory.note_numeric_pointer();
        }
        self.pointer(path, slot)
    }

    /// Notes that a branch on `number` tells something about the addresses that it is computed from.
    pub(crate) fn reveal(&mut self, number: &Value) {
        if number.sources.is_empty() || !number.is_number() {
            return;
        }
        let addresses = Value { sources: number.sources, ..Value::NONE };
        // The models of formats branch on the numbers that they convert.
        if self.is_in_model() {
            self.memory.print(&addresses);
        } else {
            self.memory.show(&addresses);
        }
    }

    /// Notes that `value` is assigned to `var`, in case a havoc replaces it.
    pub(crate) fn keep_provenance(&mut self, var: VarId, value: &Value) {
        if self.syntax.replaced.contains(&var) {
            let (targets, place) = self.memory.variable(var);
            let access = self.memory.access(targets, place);
            let number = Value::any_number(place.ty).computed_from(value, &mut self.memory.sets);
            self.memory.store(access, number);
        }
    }

    /// The `value` of a havoc of `var`, with the provenance of what it replaces.
    pub(crate) fn with_kept_provenance(&mut self, var: VarId, value: Value) -> Value {
        if !self.syntax.replaced.contains(&var) {
            return value;
        }
        let (targets, place) = self.memory.variable(var);
        let access = self.memory.access(targets, place);
        value.computed_from(&self.memory.load(access).stored, &mut self.memory.sets)
    }

    /// A `value` that a test has found equal to `other`. If it is a number, it is now known to be that address.
    pub(crate) fn equal_to(&mut self, value: Value, other: &Value) -> Value {
        let sets = &mut self.memory.sets;
        if !other.may_have_object()
            || !value.as_pointer(self.memory.word).flags.intersects(Flags::NUMERIC | Flags::FORGED)
        {
            value
        } else if value.is_number() {
            value.computed_from(other, sets)
        } else {
            value.join(other, sets)
        }
    }
}
