// SPDX-License-Identifier: Apache-2.0
//! Offsets that wrap around.
//!
//! An offset is an unbounded integer in this domain, but accumulates modulo 2^w in a module. The two
//! agree on whether an access is valid as long as the integer stays well within ±2^w. One *long* move
//! from near the object leads no further than about ±2^(w-1), but a second one may lead back into it:
//!
//! ```c
//! char *base = window - first;   // `first` is almost 2^63
//! base[first + 5] = 1;           // the index is negative, and the sum of both moves is 5 - 2^64
//! ```
//!
//! Such a move has any offset as its result. Short moves are taken not to add up to 2^(w-1).

use cfa::{CmpOp, MARGIN};
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::Flags;
use numeric::Interval;

use crate::state::{ObjectIndex, State, Value};

/// The greatest alignment that an offset keeps when it wraps around is 2 to this power.
const MAX_ALIGNMENT_BITS: u32 = 12;
/// The distances from a null pointer of 64 bits at which a subscript of bytes points to no object. A
/// larger index may be an address, as in `(char *)0 + address`.
const AROUND_NULL: Interval = Interval::new(-1 << 20, 1 << 20);

/// The byte distances of pointer additions that count as short, and so are assumed not to add up to
/// a wrap-around. With 64-bit pointers, most subscripts of type `int` are short.
fn short_moves(heap: &Heap) -> Interval {
    let bits = if heap.word.bits == 64 { 40 } else { heap.word.bits / 2 };
    Interval::new(-(1 << bits), 1 << bits)
}

impl State {
    /// Adds `index` elements of `scale` bytes to a pointer or number, modulo the size of the address
    /// space. If the offset may wrap around, only its alignment stays known.
    pub(super) fn wrapping_add(
        &mut self,
        heap: &Heap,
        pointer: Value,
        index: Form,
        scale: i64,
    ) -> Value {
        let bytes = index.times(scale.into()).unwrap_or_else(|| self.any_distance(1));
        // Only the user's code makes an address by adding a number to a null pointer.
        let is_in_model = || heap.module().is_model(heap.module().func_of(heap.edge.index()));
        let is_subscript_of_null = pointer.as_constant() == Some(0)
            && bytes.as_constant().is_none()
            && heap.module().device_memory.is_empty()
            && (scale.abs() > 1
                || is_in_model()
                || heap.word.bits == 64 && self.lies_in(&bytes, AROUND_NULL));
        let pointer = if is_subscript_of_null {
            self.stray_pointer(heap, Flags::ZERO, pointer.ty)
        } else {
            pointer
        };
        let sum = self.displaced(pointer, bytes);
        let words = Interval::of_type(heap.signed_word());
        let is_exact = self.lies_in(&bytes, short_moves(heap))
            || self.has_offset_in(&sum, words)
            || self.is_close(heap, &pointer)
            || self.is_within_object(&sum);
        if is_exact {
            return sum;
        }
        // Of all congruences, only those modulo a power of two survive.
        let stride = 1 << sum.form.content().trailing_zeros().min(MAX_ALIGNMENT_BITS);
        let form = self.any_distance(stride).shifted(sum.form.constant.rem_euclid(stride));
        Value { form, ..sum }
    }

    /// The difference of two pointers, if both point into the same object and comparing them by
    /// `op` is equivalent to comparing the difference with 0.
    pub(super) fn comparable_distance(
        &self,
        heap: &mut Heap,
        op: CmpOp,
        pointers: [Value; 2],
        objects: [ObjectIndex; 2],
    ) -> Option<Form> {
        if matches!(op, CmpOp::Eq | CmpOp::Ne) {
            // Long moves in opposite directions may lead to the same address.
            let distance = self.distance(heap, pointers, objects)?;
            let is_exact = self
                .lies_in(&distance, Interval::new(-heap.word.max(), heap.word.max()))
                || pointers.iter().any(|pointer| self.is_close(heap, pointer))
                || pointers.iter().all(|pointer| self.has_offset_in(pointer, Interval::NATURAL));
            return is_exact.then_some(distance);
        }
        let is_ordered = (!pointers[0].ty.signed || heap.word.bits == 64)
            && pointers.iter().all(|pointer| self.is_near(heap, pointer));
        if is_ordered { self.distance(heap, pointers, objects) } else { None }
    }

    /// Whether `pointer` may have the address 0 although it has an object, as after
    /// `p -= (uintptr_t)p`. Only a program that knows an address can move a pointer by it.
    pub(super) fn may_be_moved_to_null(&self, heap: &mut Heap, pointer: &Value) -> bool {
        let Some(object) = pointer.object else { return false };
        !self.starts_within(object, &pointer.form.shifted(MARGIN - 1))
            && self
                .classes_of(heap, object)
                .into_iter()
                .any(|class| !heap.has_fields() || heap.is_exposed(class))
    }

    /// Whether `pointer` is so close to its object that adding one large offset cannot wrap around
    /// the address space.
    fn is_close(&self, heap: &Heap, pointer: &Value) -> bool {
        self.has_offset_in(pointer, short_moves(heap)) || self.is_near(heap, pointer)
    }

    /// Whether the offset of `pointer` in its object provably lies in `range`. `true` if the value
    /// points to no object.
    fn has_offset_in(&self, pointer: &Value, range: Interval) -> bool {
        let Some(object) = pointer.object.map(|object| self.object(object)) else { return true };
        object.targets.is_empty()
            || object
                .before
                .plus(1, &pointer.form)
                .is_some_and(|offset| self.lies_in(&offset, range))
    }

    fn lies_in(&self, form: &Form, range: Interval) -> bool {
        self.numbers.bounds_within(form, range).leq(range)
    }
}
