// SPDX-License-Identifier: Apache-2.0
//! Pointers about which nothing is known, in an analysis without the invariants of fields.
//!
//! Such a pointer gets an *anonymous* object of any size, which may be any other object. So its first
//! access raises all alarms, but what that access has checked, read or written is then known:
//!
//! ```c
//! if (list->length < 8)         // alarms
//!     table[list->length] = 0;  // proved
//! ```

use cfa::{Fault, IntTy};
use cfa_analysis::Damage;
use cpa_core::domain::{Alarms, Cause, Known};
use mem_invariants::{Heap, Kind, Release};
use mem_numbers::Form;
use mem_values::{Class, Flags};
use numeric::Interval;

use crate::facts::{Fact, Facts};
use crate::state::{Object, ObjectIndex, State, Value};

/// The anonymous class of the objects that may be out of scope.
const ON_STACK: Class = Class::ANONYMOUS[1];

/// Passes on the alarms about an anonymous object. Their true cause is that the object is not known.
pub(crate) struct OfUnknownObject<'a>(pub(crate) &'a mut dyn Alarms);

impl Alarms for OfUnknownObject<'_> {
    fn is_guarded(&self, fault: Fault) -> bool {
        self.0.is_guarded(fault)
    }

    fn raise(&mut self, fault: Fault, _: Cause, _: Known) {
        self.0.raise(fault, Cause::UnknownObject, Known::Nothing);
    }
}

impl State {
    /// A pointer that may be null, invalid or dangling, or have any offset in any object.
    pub(crate) fn anonymous_pointer(&mut self, heap: &Heap, ty: IntTy) -> Value {
        let offsets = Interval::of_type(heap.signed_word());
        let object = Object {
            targets: heap.anywhere,
            before: self.numbers.any_in(offsets),
            room: self.numbers.any_in(Interval::of_type(heap.word) - offsets),
            ..Object::without_targets(Flags::ZERO | Flags::UNDEFINED | Flags::DANGLING, None)
        };
        Value::pointer(self.add_object(object), Form::ZERO, ty)
    }

    pub(crate) fn is_anonymous(&self, heap: &Heap, object: ObjectIndex) -> bool {
        heap.sets.is_anonymous(self.object(object).targets)
    }

    /// Notes that an anonymous `object` is in scope, since an access to it has succeeded. The class of
    /// the other writable objects then covers it, so a later `free` raises no alarm about its scope.
    pub(super) fn confirm_scope(&mut self, heap: &mut Heap, object: ObjectIndex) {
        if self.is_anonymous(heap, object) {
            let targets = &mut self.object_mut(object).targets;
            *targets = heap.sets.restricted(*targets, |it| (it.class != ON_STACK).then_some(it));
        }
    }

    /// Forgets the contents of `object` if it is anonymous and may be memory that other processes change.
    pub(crate) fn forget_if_shared(&mut self, heap: &Heap, object: ObjectIndex) {
        if heap.tables.has_shared_memory && self.is_anonymous(heap, object) {
            self.cells.retain(|cell| cell.object != object);
            Facts::on_disturbance(self, object, Flags::OVERWRITTEN);
        }
    }

    /// Lets each anonymous object be one whose scope has just ended.
    pub(crate) fn end_anonymous_scopes(&mut self, heap: &mut Heap) {
        for object in &mut self.objects {
            if heap.sets.is_anonymous(object.targets) {
                object.targets = heap.sets.union(object.targets, heap.anywhere);
                object.flags |= Flags::DANGLING;
            }
        }
    }

    /// Whether `object` is writable, but only by its name, so that it is no anonymous object.
    pub(crate) fn is_only_named(&self, heap: &Heap, object: ObjectIndex) -> bool {
        !self.is_changed_by(heap, Damage::Pointer, object)
            && !self.has_class(heap, object, |class| class.is_fixed || class.kind == Kind::Stream)
    }

    /// Ends the lifetime of the object at `index`, if `release` accepts its kind, in a heap
    /// without fields. Only the pointers of this state need a mark then.
    pub(crate) fn release_aliases(&mut self, heap: &Heap, index: ObjectIndex, release: Release) {
        let is_wild = self.object(index).flags.intersects(Flags::WILD);
        for other in self.indices() {
            if (is_wild || self.may_alias(heap, index, other))
                && self.may_be_released(heap, other, release)
            {
                self.object_mut(other).taint(Flags::DANGLING, Some(heap.users_edge));
            }
        }
    }
}
