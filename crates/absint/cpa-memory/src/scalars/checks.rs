// SPDX-License-Identifier: Apache-2.0
//! Run-time checks. One that may fail raises an alarm, and the state goes on as if it had held.

use std::sync::Arc;

use cfa::{Check, ExprId, Fault, IntTy, MARGIN, Operands, Query};
use cpa_core::domain::{Alarms, Cause, Detail, Known, Loss};
use mem_checks::{Bounds, Dangling, NO_OBJECT, NO_OBJECT_TO_FREE, Order, out_of_bounds};
use mem_invariants::{Heap, Kind};
use mem_numbers::{Form, HUGE, Infeasible, Numbers};
use mem_values::{Flags, Target};
use numeric::Interval;

use super::alignment::tested_alignment;
use super::anonymous::OfUnknownObject;
use crate::cells::Block;
use crate::facts::{Arenas, Fact, Facts, Frames, Relations, Strings, Unions};
use crate::state::{Object, ObjectIndex, State, Value, worst};

/// The maximum number of bytes by which an access may exceed its object for the alarm to be
/// reported as a slightly wrong bound.
const SMALL_EXCESS: i128 = 64;

/// The offsets at which the address of a 64-bit pointer cannot wrap around, wherever its object is
/// placed.
const NEAR: Interval = Interval::new(-1 << 16, 1 << 62);

/// The order of linear forms under the constraints of a state.
struct Forms<'a>(&'a Numbers);

impl Order for Forms<'_> {
    type Number = Form;

    fn negated(number: &Form) -> Form {
        number.negated()
    }

    fn is_at_most(&self, left: &Form, right: &Form) -> bool {
        self.0.is_at_most(left, right)
    }
}

impl State {
    /// Reads `value` as a pointer, and returns it with its object in the state. Even a plain number
    /// gets an object.
    pub(crate) fn as_pointer(&mut self, heap: &Heap, value: Value) -> (ObjectIndex, Value) {
        let pointer = match value.object {
            Some(_) => value,
            None => self.stray_pointer(heap, self.pointer_flags(&value), value.ty),
        };
        (pointer.object.expect("it has one"), pointer)
    }

    fn bounds_of(&self, object: ObjectIndex) -> Bounds<'_, Forms<'_>> {
        let Object { before, room, .. } = self.object(object);
        Bounds { order: Forms(&self.numbers), before, room }
    }

    pub(crate) fn starts_within(&self, object: ObjectIndex, offset: &Form) -> bool {
        self.bounds_of(object).admit_start(offset)
    }

    /// Whether the position `end` bytes from the anchor lies at or before the end of `object`.
    fn ends_within(&self, object: ObjectIndex, end: &Form) -> bool {
        self.bounds_of(object).admit_end(end) || self.is_known_terminated(object, &end.shifted(-1))
    }

    /// Whether `pointer` provably lies within its object or just past its end, supposing that its
    /// anchor points into an object. `false` for a plain number.
    pub(crate) fn is_within_object(&self, pointer: &Value) -> bool {
        pointer.object.is_some_and(|object| {
            self.starts_within(object, &pointer.form) && self.ends_within(object, &pointer.form)
        })
    }

    /// Whether `pointer` is so near to its object that its address cannot wrap around, wherever the
    /// object is placed.
    pub(crate) fn is_near(&self, heap: &Heap, pointer: &Value) -> bool {
        let Some(object) = pointer.object else { return false };
        let (below, above) =
            if heap.word.bits == 64 { (-NEAR.low, MARGIN) } else { (MARGIN, MARGIN - 1) };
        let offset = self.object(object).before.plus(1, &pointer.form);
        let is_small = |offset: Form| self.numbers.entails(&offset.shifted(-NEAR.high));
        self.starts_within(object, &pointer.form.shifted(below))
            && (heap.word.bits == 64 && offset.is_some_and(is_small)
                || self.ends_within(object, &pointer.form.shifted(-above)))
    }

    /// Whether the `bytes` bytes at `offset` from the anchor lie within `object`, provided that the
    /// anchor points into an object.
    pub(crate) fn is_inside(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: &Form,
    ) -> bool {
        let Some(end) = offset.plus(1, bytes) else { return false };
        if !self.starts_within(object, offset) {
            return false;
        }
        if self.ends_within(object, &end) || Strings::ends_within_vector(self, heap, object, &end) {
            return true;
        }
        if heap.detail >= Detail::Modes
            && end
                .minus(&self.object(object).room)
                .is_some_and(|excess| self.numbers.upper(&excess.normalised(), 3, 0) <= 0)
        {
            return true;
        }
        let ends = self.targets_at(heap, object, &end);
        let ends = Arc::clone(heap.sets.get(ends));
        ends.iter().all(|target| target.offsets.range.high <= heap.size(target.class).low)
    }

    /// The object of a pointer that is about to be accessed, if it certainly has a live one.
    pub(crate) fn live_object(&mut self, heap: &mut Heap, pointer: Value) -> Option<ObjectIndex> {
        let object = pointer.object?;
        self.note_access(heap, object);
        let data = self.object(object);
        let is_live = data.flags.is_empty() && !data.targets.is_empty();
        is_live.then(|| self.limit_room(heap, object))?;
        Some(object)
    }

    /// Explains, for an alarm, why the pointer to `object` has the most harmful of its flags.
    fn loss(&self, object: ObjectIndex) -> Known {
        let data = self.object(object);
        let loss = match worst(data.flags) {
            Flags::ZERO => Loss::Null,
            Flags::UNDEFINED => Loss::Uninitialised,
            Flags::DANGLING => Loss::Released,
            _ => Loss::Unknown,
        };
        data.provenance.cause.map_or(Known::Nothing, |edge| Known::Lost(loss, edge))
    }

    fn position(&self, heap: &Heap, object: ObjectIndex, offset: &Form, bytes: &Form) -> Known {
        let data = self.object(object);
        let bounds =
            |form: Option<Form>| form.map_or(Interval::TOP, |it| self.numbers.interval(&it));
        let class = heap.sets.only_class(data.targets).filter(|&it| !heap.class(it).is_merged);
        let size = bounds(data.before.plus(1, &data.room)).meet(Interval::of_type(heap.word));
        let sizes = heap.sets.get(data.targets).iter().map(|it| heap.class(it.class).known_size());
        Known::Access {
            offset: bounds(data.before.plus(1, offset)).wrap(heap.signed_word()),
            bytes: self.numbers.interval(bytes),
            size: sizes
                .reduce(Interval::join)
                .and_then(|it| it.meet(size).non_empty())
                .unwrap_or(size),
            object: class.and_then(|class| heap.class(class).origin),
        }
    }

    fn raise_without_object(
        &self,
        object: ObjectIndex,
        flags: Flags,
        faults: &[Fault],
        alarms: &mut dyn Alarms,
    ) {
        if flags.intersects(Flags::NO_OBJECT) {
            let cause =
                if flags.intersects(Flags::WILD) { Cause::UnknownObject } else { Cause::Null };
            // The edge that has released an object does not explain these.
            let is_explained = worst(self.object(object).flags) != Flags::DANGLING;
            let known = if is_explained { self.loss(object) } else { Known::Nothing };
            faults.iter().for_each(|&fault| alarms.raise(fault, cause, known));
        }
    }

    pub(crate) fn has_class(
        &self,
        heap: &Heap,
        object: ObjectIndex,
        is_wanted: impl Fn(&mem_invariants::ClassData) -> bool,
    ) -> bool {
        heap.sets.get(self.object(object).targets).iter().any(|it| is_wanted(heap.class(it.class)))
    }

    /// Raises alarms if an access of `bytes` bytes at `pointer` may be invalid, and then assumes
    /// that it is valid. Returns the object and the distance from its anchor, or `Infeasible` if
    /// the access always fails.
    pub(crate) fn check_access(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        bytes: Form,
        write: bool,
        alarms: &mut dyn Alarms,
    ) -> Result<(ObjectIndex, Form), Infeasible> {
        let (object, Value { form: offset, .. }) = self.as_pointer(heap, pointer);
        Facts::before_check(self, heap, object)?;
        self.note_access(heap, object);
        let flags = self.object(object).flags;
        let alarms: &mut dyn Alarms =
            if self.is_anonymous(heap, object) { &mut OfUnknownObject(alarms) } else { alarms };
        let bounds_fault = out_of_bounds(write);
        self.raise_without_object(object, flags, &NO_OBJECT, alarms);
        Arenas::on_block_access(self, heap, Block { object, offset, length: bytes });
        if flags.intersects(Flags::WILD) {
            Arenas::on_use_of_bounds(self, heap, object);
            for fault in
                [bounds_fault, Fault::UseAfterFree, Fault::UseAfterScope, Fault::WriteToConstant]
            {
                alarms.raise(fault, Cause::UnknownObject, self.loss(object));
            }
            self.object_mut(object).flags -= Flags::UNDEFINED;
            return Ok((object, offset));
        }
        if flags.contains(Flags::DANGLING) {
            let dangling = Dangling {
                may_be_local: self.has_class(heap, object, |class| class.kind == Kind::Stack),
                may_be_allocated: self.has_class(heap, object, |class| {
                    !matches!(class.kind, Kind::Stack | Kind::Declared)
                }),
                may_be_unknown: self.is_anonymous(heap, object),
            };
            dangling
                .faults()
                .for_each(|(fault, cause)| alarms.raise(fault, cause, self.loss(object)));
        }
        if self.object(object).targets.is_empty() {
            // Even without a check, no execution gets past the access through a null pointer.
            let may_go_on = !heap.tables.checks_bounds && flags.contains(Flags::UNDEFINED);
            return if may_go_on { Ok((object, offset)) } else { Err(Infeasible) };
        }
        self.object_mut(object).flags = Flags::empty();
        self.confirm_scope(heap, object);
        let is_constant = write && self.has_class(heap, object, |class| class.is_read_only);
        if is_constant {
            alarms.raise(Fault::WriteToConstant, Cause::SeveralObjects, Known::Nothing);
        }
        if !flags.is_empty() || self.object(object).room.as_symbol().is_some() {
            self.limit_room(heap, object);
        }
        let is_inside = self.is_inside(heap, object, &offset, &bytes);
        if !is_inside {
            Arenas::on_use_of_bounds(self, heap, object);
            Relations::on_excess(self, heap, Block { object, offset, length: bytes });
            let known = self.position(heap, object, &offset, &bytes);
            let is_scan = !write && bytes.as_constant() == Some(1);
            let cause =
                if is_scan { Cause::Range } else { self.cause_of_excess(object, &offset, &bytes) };
            let store = self.numbers.store_of(&offset).or(self.numbers.store_of(&bytes));
            alarms.raise_from(bounds_fault, cause, known, store);
            self.numbers.note_failure(&offset);
        }
        if !is_inside && !heap.tables.checks_bounds {
            // The execution goes on either way, so nothing follows about the offset.
            return Ok((object, offset));
        }
        let is_forbidden = is_constant && heap.ir.options.faults.contains(&Fault::WriteToConstant);
        if !is_inside || is_forbidden {
            self.remove_unfit_targets(heap, object, &offset, &bytes, is_forbidden)?;
        }
        if offset.as_constant().is_none() || bytes.as_constant().is_none() || !is_inside {
            // Even where it is known, this gives a widening its landmarks.
            let data = *self.object(object);
            if let Some(start) = data.before.plus(1, &offset) {
                self.numbers.assume(&start.negated())?;
            }
            if let Some(end) = offset.plus(1, &bytes) {
                self.numbers.assume_at_most(&end, &data.room)?;
            }
        }
        Ok((object, offset))
    }

    /// Whether an execution may go on after an access of `bytes` bytes at `offset` that lies outside of
    /// `object`, because that fault is not checked.
    pub(crate) fn may_stray(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: &Form,
    ) -> bool {
        let data = self.object(object);
        !heap.tables.checks_bounds
            && !data.flags.intersects(Flags::WILD)
            && (data.targets.is_empty() || !self.is_inside(heap, object, offset, bytes))
    }

    /// Whether `bytes` is a constant, and more than any object has to which `pointer` may point.
    fn exceeds_each_target(&self, heap: &mut Heap, pointer: &Value, bytes: &Form) -> bool {
        let (Some(object), Some(bytes)) = (pointer.object, bytes.as_constant()) else {
            return false;
        };
        let targets = Arc::clone(heap.sets.get(self.object(object).targets));
        !targets.is_empty() && targets.iter().all(|it| heap.size(it.class).high < bytes)
    }

    /// The cause to report for an access that may be out of bounds, which says whether a bound
    /// seems to be slightly off. A bound does not seem so if the object's size is unknown, or if
    /// the bound comes from an earlier alarm, as in most scans.
    fn cause_of_excess(&self, object: ObjectIndex, offset: &Form, bytes: &Form) -> Cause {
        let room = self.object(object).room;
        let Some(end) = offset.plus(1, bytes) else { return Cause::Range };
        let apart = self.numbers.interval(&end).high - self.numbers.interval(&room).low;
        let excess = end.minus(&room).map_or(HUGE, |it| self.numbers.greatest(&it));
        let is_evidence = (1..=SMALL_EXCESS).contains(&excess)
            && (excess < apart || room.as_constant().is_some())
            && self.starts_within(object, offset)
            && !self.numbers.is_assumed(offset);
        if is_evidence { Cause::SmallExcess } else { Cause::Range }
    }

    /// Bounds the offset, the room and the terminator of `object` by the sizes of its classes. The
    /// anchor must certainly point into an object.
    pub(crate) fn limit_room(&mut self, heap: &mut Heap, object: ObjectIndex) {
        let (data, most) =
            (*self.object(object), i128::from(heap.module().machine.largest_object()));
        let [before, known] = [data.before, data.room].map(|form| self.numbers.interval(&form));
        if before.high <= most && known.high <= most {
            return;
        }
        let (mut room, mut size) = (0, 0);
        for target in Arc::clone(heap.sets.get(data.targets)).iter() {
            size = size.max(heap.size(target.class).high);
            room = room.max(heap.size(target.class).high.saturating_sub(target.offsets.range.low));
        }
        self.numbers.learn(Some(data.before), Interval::at_most(size - known.low));
        let room = room.min(HUGE);
        self.numbers.learn(Some(data.room), Interval::at_most(room));
        self.numbers.learn(data.terminator(), Interval::at_most(room.saturating_sub(1)));
    }

    /// Removes the targets at which an access would certainly be invalid.
    fn remove_unfit_targets(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
        bytes: &Form,
        write: bool,
    ) -> Result<(), Infeasible> {
        let (delta, least) =
            (self.numbers.interval(offset), self.numbers.interval(bytes).low.max(0));
        let mut kept = Vec::new();
        for target in Arc::clone(heap.sets.get(self.object(object).targets)).iter() {
            let valid = Interval::new(0, heap.size(target.class).high - least);
            let is_forbidden = write && heap.class(target.class).is_read_only;
            if !is_forbidden && !valid.is_empty() {
                kept.extend(
                    target
                        .offsets
                        .within(valid - delta)
                        .map(|offsets| Target { offsets, ..*target }),
                );
            }
        }
        if kept.is_empty() {
            return Err(Infeasible);
        }
        self.object_mut(object).targets = heap.sets.of(kept);
        Ok(())
    }

    /// Raises alarms if `free(pointer)` may be invalid, and narrows `pointer` to what can be freed.
    /// Returns its object, or `None` for a null pointer.
    pub(crate) fn check_free(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        alarms: &mut dyn Alarms,
    ) -> Result<Option<ObjectIndex>, Infeasible> {
        let pointer = self.resolved(pointer);
        if pointer.as_constant() == Some(0) {
            return Ok(None);
        }
        let flags = self.pointer_flags(&pointer) - Flags::ZERO;
        let (object, pointer) = self.as_pointer(heap, pointer);
        let alarms: &mut dyn Alarms =
            if self.is_anonymous(heap, object) { &mut OfUnknownObject(alarms) } else { alarms };
        Arenas::on_use_of_bounds(self, heap, object);
        self.raise_without_object(object, flags, &NO_OBJECT_TO_FREE, alarms);
        if flags.intersects(Flags::DANGLING | Flags::WILD) {
            alarms.raise(Fault::DoubleFree, Cause::Lifetime, self.loss(object));
        }
        let starts = self.targets_at(heap, object, &pointer.form);
        if self.has_class(heap, object, |class| class.kind != Kind::Heap) {
            alarms.raise(Fault::InvalidFree, Cause::SeveralObjects, Known::Nothing);
        } else if !starts.is_empty() && heap.sets.offsets(starts).range != Interval::constant(0) {
            alarms.raise(
                Fault::InvalidFree,
                Cause::Range,
                self.position(heap, object, &pointer.form, &Form::ZERO),
            );
        }
        let is_checked = [Fault::InvalidFree, Fault::DoubleFree]
            .iter()
            .all(|fault| heap.ir.options.faults.contains(fault));
        if is_checked && !flags.intersects(Flags::WILD) {
            let on_heap = Vec::from_iter(
                heap.sets
                    .get(self.object(object).targets)
                    .iter()
                    .copied()
                    .filter(|it| heap.class(it.class).kind == Kind::Heap),
            );
            let data = self.object_mut(object);
            data.flags -= Flags::DANGLING | Flags::UNDEFINED;
            data.targets = heap.sets.of(on_heap);
            if data.targets.is_empty() && data.flags.is_empty() {
                return Err(Infeasible);
            }
        }
        Ok(Some(object))
    }

    /// Raises an alarm if `check` may fail, and appends the states in which execution continues to
    /// `next`.
    pub(crate) fn check(
        mut self,
        heap: &mut Heap,
        check: Check,
        alarms: &mut dyn Alarms,
        next: &mut Vec<Self>,
    ) -> Result<(), Infeasible> {
        match check {
            Check::Guard { fault: Fault::MisalignedAccess, cond, .. }
                if let Some((pointer, alignment)) = tested_alignment(heap, cond) =>
            {
                self.check_alignment(heap, pointer, alignment, alarms)?;
            }
            // The limits of the stack are of no use to other checks, so they leave no landmarks.
            Check::Guard { fault, cond, operands, .. }
                if fault.category() == cfa::Category::Stack =>
            {
                self.clone().guard(heap, fault, (cond, operands), false, alarms)?;
            }
            Check::Guard { fault, cond, operands, is_fatal, .. } => {
                self.guard(heap, fault, (cond, operands), is_fatal, alarms)?;
            }
            Check::Access { pointer, bytes, write } => {
                let (pointer, bytes) =
                    (self.evaluate(heap, pointer)?, self.exact_value(heap, bytes)?);
                Unions::before_block(&mut self, heap, &pointer);
                if heap.detail <= Detail::Full && self.exceeds_each_target(heap, &pointer, &bytes) {
                    // A call such as `fgets` may use less than its limit, so the code after it gets proofs too.
                    // The more detailed passes end here, which shows that the check always fails.
                    _ = self.clone().check_access(heap, pointer, bytes, write, alarms);
                } else {
                    self.check_access(heap, pointer, bytes, write, alarms)?;
                }
            }
            Check::Disjoint { pointers, bytes } => {
                self.check_overlap(heap, pointers, bytes, alarms)?
            }
            Check::Freeable(pointer) => {
                let pointer = self.evaluate(heap, pointer)?;
                self.check_free(heap, pointer, alarms)?;
            }
            Check::Stream(pointer) => {
                let pointer = self.evaluate(heap, pointer)?;
                let (object, _) = self.as_pointer(heap, pointer);
                if self.object(object).flags.intersects(Flags::WILD | Flags::DANGLING)
                    || self.has_class(heap, object, |class| class.kind != Kind::Stream)
                {
                    alarms.raise(Fault::Precondition, Cause::SeveralObjects, Known::Nothing);
                }
            }
            Check::Passable(pointer) => {
                let pointer = self.evaluate(heap, pointer)?;
                self.check_passable(heap, pointer, alarms);
            }
            Check::SameObject([left, right]) => {
                let pointers = [self.evaluate(heap, left)?, self.evaluate(heap, right)?];
                self.check_relation(heap, pointers, alarms, next)?;
            }
            Check::NoWrap(pointer) => {
                let pointer = self.evaluate(heap, pointer)?;
                self.check_wraparound(heap, pointer, alarms)?;
            }
            Check::InBounds(pointer) => {
                let pointer = self.evaluate(heap, pointer)?;
                let flags = self.pointer_flags(&pointer);
                let is_stray = flags.intersects(Flags::UNDEFINED | Flags::WILD);
                if is_stray || pointer.object.is_some() && !self.is_within_object(&pointer) {
                    alarms.raise(Fault::PointerLeavesObject, Cause::Range, Known::Nothing);
                    alarms.raise(Fault::UnknownPointer, Cause::UnknownObject, Known::Nothing);
                }
            }
            // Only a fact decides these.
            Check::Initialised(_) | Check::NoLeaks(_) => {}
        }
        next.push(self);
        Ok(())
    }

    /// Raises alarms if `pointer` may be dangling, or may lie outside its object.
    fn check_passable(&mut self, heap: &mut Heap, pointer: Value, alarms: &mut dyn Alarms) {
        let (object, Value { form: offset, .. }) = self.as_pointer(heap, pointer);
        self.note_access(heap, object);
        let Object { flags, targets, .. } = *self.object(object);
        if flags.intersects(Flags::WILD) {
            for fault in [Fault::UseAfterFree, Fault::UseAfterScope, Fault::UncheckedCall] {
                alarms.raise(fault, Cause::UnknownObject, self.loss(object));
            }
            return;
        }
        if flags.contains(Flags::DANGLING) {
            for fault in [Fault::UseAfterFree, Fault::UseAfterScope] {
                alarms.raise(fault, Cause::Lifetime, self.loss(object));
            }
        }
        if !targets.is_empty() && !self.is_inside(heap, object, &offset, &Form::ZERO) {
            alarms.raise(Fault::UncheckedCall, Cause::Range, Known::Nothing);
        }
    }

    fn guard(
        &mut self,
        heap: &mut Heap,
        fault: Fault,
        (cond, operands): (ExprId, Operands),
        is_fatal: bool,
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        // Bytes of an address become a number only by exposing its object.
        if let (Fault::UncheckedOutput, Operands::Value(value)) = (fault, operands) {
            self.exact_value(heap, value)?;
            if !heap.has_exposed() {
                return Ok(());
            }
        }
        // The mathematical result is a better test of overflow than the condition on machine words.
        if let (Fault::SignedOverflow, Operands::Binary(op @ ("+" | "-"), left, right)) =
            (fault, operands)
        {
            let (a, b) = (self.exact_value(heap, left)?, self.exact_value(heap, right)?);
            if let Some(result) = a.plus(if op == "+" { 1 } else { -1 }, &b) {
                let limits = Interval::of_type(heap.module().exprs.ty(left));
                if !self.numbers.bounds_within(&result, limits).leq(limits) {
                    let known = self.known_operands(heap, operands)?;
                    alarms.raise_from(fault, Cause::Range, known, self.numbers.store_of(&result));
                    if is_fatal {
                        self.numbers.assume_within(&result, limits)?;
                    }
                }
                return Ok(());
            }
        }
        if self.truth(heap, cond)? != Some(false) && self.clone().assume(heap, cond, true).is_ok() {
            let cause = if operands == Operands::None { Cause::Reachable } else { Cause::Range };
            let known = self.known_operands(heap, operands)?;
            let decisive = match operands {
                Operands::Index { index: id, .. }
                | Operands::Room { bytes: id, .. }
                | Operands::Value(id)
                | Operands::Binary(_, _, id) => self.evaluate(heap, id)?.form,
                _ => Form::ZERO,
            };
            let is_off_by_one = matches!(known, Known::Index { index, length }
                if index.low >= 0 && Some(index.high) == length.as_constant());
            let is_evidence = is_off_by_one && !self.numbers.is_assumed(&decisive);
            let cause = if is_evidence { Cause::SmallExcess } else { cause };
            alarms.raise_from(fault, cause, known, self.numbers.store_of(&decisive));
            self.numbers.note_failure(&decisive);
        } else if !matches!(operands, Operands::Index { .. } | Operands::Room { .. }) {
            return Ok(());
        }
        if is_fatal { self.assume(heap, cond, false) } else { Ok(()) }
    }

    fn known_operands(&mut self, heap: &mut Heap, operands: Operands) -> Result<Known, Infeasible> {
        let mut bounds = |id| {
            let value = self.evaluate(heap, id)?;
            let all = Interval::of_type(value.ty);
            Ok(if value.object.is_some() {
                all
            } else {
                self.numbers.interval(&value.form).wrap(value.ty)
            })
        };
        Ok(match operands {
            Operands::Value(value) | Operands::Conversion { value, format: None, .. } => {
                Known::Value(bounds(value)?)
            }
            Operands::Binary(_, left, right) => Known::Operands([bounds(left)?, bounds(right)?]),
            Operands::Index { index, length } => {
                Known::Index { index: bounds(index)?, length: bounds(length)? }
            }
            Operands::Room { bytes, room } => {
                Known::Room { bytes: bounds(bytes)?, room: bounds(room)? }
            }
            _ => Known::Nothing,
        })
    }

    fn check_overlap(
        &mut self,
        heap: &mut Heap,
        pointers: [ExprId; 2],
        bytes: [ExprId; 2],
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        let (left, right) = (self.evaluate(heap, pointers[0])?, self.evaluate(heap, pointers[1])?);
        let (x, y) = (self.exact_value(heap, bytes[0])?, self.exact_value(heap, bytes[1])?);
        let ((one, left), (other, right)) =
            (self.as_pointer(heap, left), self.as_pointer(heap, right));
        let (a, b) = (*self.object(one), *self.object(other));
        let is_before = |first: (&Form, &Form), bytes: &Form, second: (&Form, &Form)| {
            let gap = second.0.minus(first.0)?.plus(1, &second.1.minus(first.1)?)?;
            Some(self.numbers.is_at_most(bytes, &gap))
        };
        let (ours, theirs) = ((&a.before, &left.form), (&b.before, &right.form));
        let are_apart = !self.may_alias(heap, one, other)
            || is_before(ours, &x, theirs) == Some(true)
            || is_before(theirs, &y, ours) == Some(true);
        if !are_apart || (a.flags | b.flags).intersects(Flags::WILD) {
            alarms.raise(Fault::OverlappingCopy, Cause::Range, Known::Nothing);
        }
        Ok(())
    }

    /// Raises an alarm if `pointers` may point into different objects, and then assumes that they
    /// do not. The case in which both are null is appended to `next` as a separate state.
    fn check_relation(
        &mut self,
        heap: &mut Heap,
        pointers: [Value; 2],
        alarms: &mut dyn Alarms,
        next: &mut Vec<Self>,
    ) -> Result<(), Infeasible> {
        let [left, right] = pointers.map(|pointer| self.resolved(pointer));
        let [ours, theirs] = [left, right].map(|pointer| self.pointer_flags(&pointer));
        let is_stray = (ours | theirs).intersects(Flags::UNDEFINED | Flags::WILD);
        let objects = left.object.zip(right.object).map(<[ObjectIndex; 2]>::from);
        let is_same = match objects {
            Some(objects) => objects[0] == objects[1] || self.have_same_object(heap, objects),
            None => left.object == right.object,
        };
        if is_stray {
            let known = left.object.map_or(Known::Nothing, |object| self.loss(object));
            alarms.raise(Fault::UnknownPointer, Cause::UnknownObject, known);
        }
        if !is_same || is_stray {
            alarms.raise(Fault::UnrelatedPointers, Cause::SeveralObjects, Known::Nothing);
            objects
                .into_iter()
                .flatten()
                .for_each(|object| Arenas::on_use_of_bounds(self, heap, object));
        }
        let Some([one, other]) = objects.filter(|_| !is_stray) else { return Ok(()) };
        if !is_same && !alarms.is_guarded(Fault::UnrelatedPointers) {
            return Ok(());
        }
        if (ours & theirs).contains(Flags::ZERO) {
            let mut null = self.clone();
            if null.assume_null(left).and_then(|()| null.assume_null(right)).is_ok() {
                next.push(null);
            }
        }
        self.assume_not_null(left)?;
        self.assume_not_null(right)?;
        if one != other {
            let is_better = self.object(other).declared.is_some()
                || self.object(one).declared.is_none() && other.0 < one.0;
            self.unify(heap, if is_better { [other, one] } else { [one, other] });
        }
        Ok(())
    }

    fn check_wraparound(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        alarms: &mut dyn Alarms,
    ) -> Result<(), Infeasible> {
        let (object, pointer) = self.as_pointer(heap, pointer);
        let data = *self.object(object);
        if data.flags.intersects(Flags::WILD)
            || !data.targets.is_empty() && !self.is_near(heap, &pointer)
        {
            let known = self.position(heap, object, &pointer.form, &Form::ZERO);
            alarms.raise(Fault::PointerWraparound, Cause::Range, known);
            Arenas::on_use_of_bounds(self, heap, object);
            if heap.word.bits == 64
                && !data.flags.intersects(Flags::NO_OBJECT)
                && alarms.is_guarded(Fault::PointerWraparound)
                && let Some(offset) = data.before.plus(1, &pointer.form)
            {
                return self.numbers.assume_within(&offset, NEAR);
            }
        }
        Ok(())
    }

    /// Whether the `bytes` bytes at `pointer` lie in device memory, for a pointer that is a number
    /// or may be null. `None` if the answer is unknown.
    fn is_device(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        bytes: ExprId,
    ) -> Result<Option<bool>, Infeasible> {
        let bytes = self.exact_value(heap, bytes)?;
        let (first, bytes) =
            (self.numbers.bounds(&pointer.form).wrap(heap.word), self.numbers.bounds(&bytes));
        let module = heap.module();
        let is_apart = module.device_memory.iter().all(|range| {
            first.high < (*range.start()).into() || i128::from(*range.end()) < first.low
        });
        Ok(match pointer.object {
            None if module.is_device_memory(first.low, first.high + bytes.high.max(1) - 1) => {
                Some(true)
            }
            None => is_apart.then_some(false),
            Some(object) => (is_apart
                && !self.object(object).flags.intersects(Flags::WILD | Flags::UNDEFINED))
            .then_some(false),
        })
    }

    /// Whether both anchors point into the same object; `None` if unknown.
    fn is_same_object(&self, heap: &mut Heap, both: [ObjectIndex; 2]) -> Option<bool> {
        let [one, other] = both.map(|index| self.object(index));
        let mut may_stray_into = |pointer: &Object, known: &Object| {
            pointer.flags.intersects(Flags::WILD)
                && (pointer.flags.contains(Flags::FOREIGN)
                    || known.flags.intersects(Flags::WILD)
                    || Arc::clone(heap.sets.get(known.targets))
                        .iter()
                        .any(|it| heap.is_exposed(it.class)))
        };
        let may_be_same = may_stray_into(one, other)
            || may_stray_into(other, one)
            || heap.sets.intersect(one.targets, other.targets);
        if may_be_same { self.have_same_object(heap, both).then_some(true) } else { Some(false) }
    }

    /// Evaluates `query`, such as the offset of `pointer` or the size of its object, to a number of
    /// pointer width.
    pub(crate) fn answer(
        &mut self,
        heap: &mut Heap,
        pointer: Value,
        query: Query,
    ) -> Result<Value, Infeasible> {
        let (ty, pointer): (IntTy, _) = (heap.word, self.resolved(pointer));
        let is_null = pointer.as_constant() == Some(0);
        if let Query::IsDevice { bytes } = query
            && let Some(truth) = self.is_device(heap, pointer, bytes)?
        {
            return Ok(Value::constant(truth.into(), ty));
        }
        let (object, pointer) = self.as_pointer(heap, pointer);
        let data = *self.object(object);
        let is_known = !data.flags.intersects(Flags::NO_OBJECT);
        if matches!(
            query,
            Query::Offset | Query::Size | Query::DynamicSize | Query::SameObject { .. }
        ) {
            Arenas::on_use_of_bounds(self, heap, object);
        }
        if is_known {
            self.limit_room(heap, object);
        }
        let is_dynamic =
            !self.has_class(heap, object, |class| !matches!(class.kind, Kind::Heap | Kind::Stack));
        let is_declared = !self.has_class(heap, object, |class| class.kind != Kind::Declared);
        let form = match query {
            Query::Offset | Query::Size | Query::DynamicSize | Query::Object if is_null => {
                Some(Form::ZERO)
            }
            Query::Offset if is_known => data.before.plus(1, &pointer.form),
            Query::Size if is_known => data.before.plus(1, &data.room),
            Query::DynamicSize if is_known && is_dynamic => data.before.plus(1, &data.room),
            Query::DynamicSize if is_known && is_declared => Some(Form::ZERO),
            Query::IsUnknown | Query::IsDevice { .. }
                if is_known && !self.is_anonymous(heap, object) =>
            {
                Some(Form::ZERO)
            }
            Query::IsUnknown | Query::IsDevice { .. } => Some(self.numbers.any_in(Interval::BOOL)),
            Query::Accessible { bytes, write } => {
                let bytes = self.exact_value(heap, bytes)?;
                let is_valid = data.flags.is_empty()
                    && !(write && self.has_class(heap, object, |class| class.is_read_only))
                    && self.is_inside(heap, object, &pointer.form, &bytes);
                is_valid.then_some(Form::constant(1))
            }
            Query::SameObject { other } => {
                let other = self.evaluate(heap, other)?;
                let (other, _) = self.as_pointer(heap, other);
                let truth = self.is_same_object(heap, [object, other]);
                Some(truth.map_or_else(
                    || self.numbers.any_in(Interval::BOOL),
                    |it| Form::constant(it.into()),
                ))
            }
            Query::Object => {
                // That number is its address, which is thereby exposed.
                let number = self.as_number(heap, pointer);
                if let Some(start) = Frames::address_of(self, heap, object) {
                    return Ok(start);
                }
                Some(number)
            }
            _ => None,
        };
        Ok(form.map_or_else(|| self.any_number(ty), |form| Value::number(form, ty)))
    }
}
