// SPDX-License-Identifier: Apache-2.0
//! Run-time checks. One that may fail raises an alarm, and the state goes on as if it had held.

use std::sync::Arc;

use cfa::objects::{Check, Query};
use cfa::{ExprId, Fault, IntTy, Operands};
use cpa_core::domain::{Cause, Env, Known, Unknown};
use numeric::Interval;

use crate::assume::Branches;
use crate::constraints::Infeasible;
use crate::context::{Context, Kind};
use crate::form::Form;
use crate::state::State;
use crate::value::{Base, Flags, Object, Pointee, Referent, Value};

/// The faults of a pointer without an object; the program's guards tell them apart by its value.
const NO_OBJECT: [Fault; 3] =
    [Fault::NullDereference, Fault::InvalidPointer, Fault::UnknownPointer];

/// The key of the flow-insensitive unknown that says whether some execution may close a standard
/// stream.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct ClosesStandardStream;

impl Unknown for ClosesStandardStream {
    type Value = bool;
}

impl State {
    /// Raises an alarm if `check` may fail, and appends the states in which execution continues to
    /// `next`. Checks for initialisation and leaks are ignored.
    pub(crate) fn check(
        mut self,
        context: &Context,
        check: Check,
        env: &mut Env<'_>,
        next: &mut Vec<Self>,
    ) {
        let result = match check {
            Check::Guard { .. } => return self.guard(context, check, env, next),
            Check::Access { pointer, bytes, write } => {
                let (pointer, bytes) =
                    (self.evaluate(context, pointer), self.exact_value(context, bytes));
                self.check_access(context, pointer, bytes, write, env).map(drop)
            }
            Check::Disjoint { pointers, bytes } => {
                self.check_overlap(context, pointers, bytes, env);
                Ok(())
            }
            Check::Freeable(pointer) => {
                let pointer = self.evaluate(context, pointer);
                self.check_free(context, pointer, env)
            }
            Check::Stream(pointer) => {
                let pointer = self.evaluate(context, pointer);
                if !self.has_only(context, &self.referent(context, &pointer).pointee, Kind::Stream)
                {
                    env.alarms.raise(Fault::Precondition, Cause::SeveralObjects, Known::Nothing);
                }
                Ok(())
            }
            Check::SameObject(pointers) => {
                return self.check_relation(context, pointers, env, next);
            }
            Check::NoWrap(pointer) => {
                let pointer = self.evaluate(context, pointer);
                self.check_wraparound(context, pointer, env)
            }
            Check::InBounds(pointer) => {
                let pointer = self.evaluate(context, pointer);
                let pointee = self.referent(context, &pointer).pointee;
                if pointee.flags.intersects(Flags::INVALID | Flags::NUMBER)
                    || pointer.is_displaced
                    || !self.is_in_bounds(context, &pointer)
                {
                    let known = self.position(context, &pointer, Form::ZERO);
                    env.alarms.raise(Fault::PointerLeavesObject, Cause::Range, known);
                    Self::raise_without_object(&pointee, &[Fault::UnknownPointer], env);
                }
                Ok(())
            }
            Check::Initialised(_) | Check::NoLeaks(_) => Ok(()),
        };
        next.extend(result.ok().map(|()| self));
    }

    fn guard(mut self, context: &Context, guard: Check, env: &mut Env<'_>, next: &mut Vec<Self>) {
        let Check::Guard { fault, cond, operands, is_fatal, .. } = guard else {
            unreachable!("it is a guard")
        };
        let exprs = &context.module().exprs;
        // The mathematical result is a better test of overflow than the condition on machine words.
        if let (Fault::SignedOverflow, Operands::Binary(op @ ("+" | "-"), left, right)) =
            (fault, operands)
        {
            let (a, b) = (self.exact_value(context, left), self.exact_value(context, right));
            if let Some(result) = a.plus(if op == "+" { 1 } else { -1 }, &b) {
                let limits = Interval::of_type(exprs.ty(left));
                if !self.constraints.is_within(&result, limits) {
                    env.alarms.raise(fault, Cause::Range, self.known_operands(context, operands));
                    if is_fatal && self.constraints.assume_within(&result, limits).is_err() {
                        return;
                    }
                }
                return next.push(self);
            }
        }
        if let Operands::Index { index, length } = operands
            && context.has_handlers()
        {
            let (index, length) =
                (self.exact_value(context, index), self.exact_value(context, length));
            index.minus(&length).iter().for_each(|it| context.note_comparison(&it.shifted(1)));
        }
        let (before, mut branches) = ((!is_fatal).then(|| self.clone()), Branches::default());
        self.branch(context, cond, &mut branches);
        let [passing, failing] = branches;
        if let Some(mut state) = failing.into_iter().next() {
            if let [other] = &passing[..] {
                state = state.with_ranges_of(other);
            }
            let cause = if operands == Operands::None { Cause::Reachable } else { Cause::Range };
            env.alarms.raise(fault, cause, state.known_operands(context, operands));
        }
        match before {
            Some(before) => next.push(before),
            None => next.extend(State::at_most(context, passing, 2)),
        }
    }

    /// Joins the intervals of the symbols with those in `other`, another case of the same state,
    /// and drops all relations. The result serves only to describe values.
    fn with_ranges_of(mut self, other: &Self) -> Self {
        self.constraints.relations = Default::default();
        for range in Arc::make_mut(&mut self.constraints.ranges) {
            range.interval = other
                .constraints
                .range(range.symbol)
                .map_or(range.interval, |it| it.interval.join(range.interval));
        }
        self
    }

    fn known_operands(&mut self, context: &Context, operands: Operands) -> Known {
        let mut state = self.clone();
        let mut bounds = |id| {
            let value = state.evaluate(context, id);
            let form = state.as_number(context, value);
            state.constraints.interval(&form).wrap(value.ty)
        };
        match operands {
            Operands::Value(value) | Operands::Conversion { value, format: None, .. } => {
                Known::Value(bounds(value))
            }
            Operands::Binary(op, left, right) => Known::Operands(op, [bounds(left), bounds(right)]),
            Operands::Index { index, length } => {
                Known::Index { index: bounds(index), length: bounds(length) }
            }
            _ => Known::Nothing,
        }
    }

    fn position(&self, context: &Context, pointer: &Value, bytes: Form) -> Known {
        let Referent { pointee, size, .. } = self.referent(context, pointer);
        let [offset, bytes, size] =
            [pointer.form, bytes, size].map(|form| self.constraints.bounds(&form));
        let object = match *pointee.targets.objects() {
            [first] | [first, _] => Some(context.origin(first)),
            _ => None,
        };
        Known::Access { offset: offset.wrap(context.signed_word()), bytes, size, object }
    }

    fn raise_without_object(pointee: &Pointee, faults: &[Fault], env: &mut Env<'_>) {
        if pointee.flags.intersects(Flags::NO_OBJECT) {
            let cause = if pointee.is_unknown() { Cause::UnknownObject } else { Cause::Null };
            faults.iter().for_each(|&fault| env.alarms.raise(fault, cause, Known::Nothing));
        }
    }

    /// Whether all objects that `pointee` allows are of the given `kind`.
    fn has_only(&self, context: &Context, pointee: &Pointee, kind: Kind) -> bool {
        let is_of_kind = |&object: &Object| context.kind(object) == kind;
        !pointee.flags.intersects(Flags::NUMBER | Flags::DEAD)
            && !pointee.targets.is_all
            && pointee.targets.objects().iter().all(is_of_kind)
    }

    fn may_be_closed(context: &Context, env: &mut Env<'_>, pointee: &Pointee) -> bool {
        let is_stream = |&object: &Object| {
            context.declared(object).is_some() && context.kind(object) == Kind::Stream
        };
        (pointee.targets.is_all || pointee.targets.objects().iter().any(is_stream))
            && env.globals.get(ClosesStandardStream).unwrap_or(context.tables.closes_streams)
    }

    /// Whether a pointer may be a number that is the address of an object, so that nothing follows
    /// from its valid use.
    pub(crate) fn may_be_forged(
        &self,
        context: &Context,
        pointer: &Value,
        pointee: &Pointee,
    ) -> bool {
        let is_number = pointee.flags.contains(Flags::NUMBER)
            || pointer.is_displaced && !pointee.targets.is_all && !self.is_near(context, pointer);
        is_number && !self.exposed.is_empty()
    }

    /// Narrows the base of `pointer` to the objects that satisfy `keep`, and clears its flags
    /// `removed`. Returns the narrowed pointer, or `Infeasible` if no value is left.
    fn restrict(
        &mut self,
        context: &Context,
        pointer: &Value,
        removed: Flags,
        keep: impl Fn(Object) -> bool,
    ) -> Result<Value, Infeasible> {
        match pointer.base {
            Base::None => return Err(Infeasible),
            Base::Declared(object) => {
                return if keep(object) { Ok(*pointer) } else { Err(Infeasible) };
            }
            Base::Symbol(base) => {
                let old = &self.referents.get(base).expect("a base is live").pointee;
                let new = Pointee { targets: old.targets.filter(keep), flags: old.flags - removed };
                if new != *old {
                    self.referents.get_mut(base).expect("a base is live").pointee = new;
                }
            }
        }
        if self.is_impossible(context, pointer) {
            Err(Infeasible)
        } else {
            Ok(self.resolved(context, *pointer))
        }
    }

    /// Raises alarms if an access of `bytes` bytes at `pointer` may be invalid, and then assumes
    /// that it is valid. Returns the narrowed pointer, or `Infeasible` if the access always fails.
    pub(crate) fn check_access(
        &mut self,
        context: &Context,
        pointer: Value,
        bytes: Form,
        write: bool,
        env: &mut Env<'_>,
    ) -> Result<Value, Infeasible> {
        if !context.checks_accesses {
            return Ok(pointer);
        }
        if let (Base::Declared(object), Some(offset), Some(bytes)) =
            (pointer.base, pointer.form.as_constant(), bytes.as_constant())
            && let declared = &context.module().objects[object.index()]
            && offset >= 0
            && offset + bytes <= declared.size.into()
            && !(write && declared.constant)
            && context.kind(object) == Kind::Declared
        {
            return Ok(pointer);
        }
        if self.referent(context, &pointer).least_size.is_some() {
            if self.split_off_null(context, &pointer).is_some() {
                Self::raise_without_object(&Pointee::nothing(Flags::NULL), &NO_OBJECT, env);
            }
            if self.is_impossible(context, &pointer) {
                return Err(Infeasible);
            }
        }
        let Referent { pointee, size, .. } = self.referent(context, &pointer);
        let bounds_fault = if write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
        Self::raise_without_object(&pointee, &NO_OBJECT, env);
        if self.may_be_forged(context, &pointer, &pointee) {
            let faults =
                [bounds_fault, Fault::UseAfterFree, Fault::UseAfterScope, Fault::WriteToConstant];
            faults
                .into_iter()
                .for_each(|fault| env.alarms.raise(fault, Cause::UnknownObject, Known::Nothing));
            return Ok(pointer);
        }
        let cause = |cause| {
            if pointee.flags.contains(Flags::NUMBER) || pointee.targets.is_all {
                Cause::UnknownObject
            } else {
                cause
            }
        };
        if pointee.flags.contains(Flags::FREED) || Self::may_be_closed(context, env, &pointee) {
            env.alarms.raise(Fault::UseAfterFree, cause(Cause::Lifetime), Known::Nothing);
        }
        if pointee.flags.contains(Flags::OUT_OF_SCOPE) {
            env.alarms.raise(Fault::UseAfterScope, cause(Cause::Lifetime), Known::Nothing);
        }
        if write && pointee.flags.contains(Flags::CONSTANT) {
            env.alarms.raise(Fault::WriteToConstant, cause(Cause::SeveralObjects), Known::Nothing);
        }
        let offset = self.exact(context, pointer.form, context.signed_word());
        let pointer = Value { form: offset, ..pointer };
        let excess = offset.plus(1, &bytes).and_then(|end| end.minus(&size));
        let conditions = [Some(offset.negated()), excess];
        [Some(offset.negated()), offset.minus(&size)]
            .iter()
            .flatten()
            .for_each(|form| context.note_comparison(form));
        let is_inside =
            conditions.iter().all(|form| form.is_some_and(|form| self.constraints.entails(&form)));
        if !is_inside && pointee.has_objects() {
            env.alarms.raise(
                bounds_fault,
                cause(Cause::Range),
                self.position(context, &pointer, bytes),
            );
        }
        if pointee.flags.contains(Flags::NUMBER) && env.alarms.is_guarded(Fault::UnknownPointer) {
            // It may be the address of memory outside the program, so execution goes on.
            return Ok(pointer);
        }
        let mut removed = Flags::NO_OBJECT | Flags::DEAD;
        removed.set(Flags::CONSTANT, write);
        let least_end =
            self.constraints.interval(&offset).low.max(0) + self.constraints.interval(&bytes).low;
        let fits = |object| {
            context
                .declared(object)
                .is_none_or(|it| !(write && it.constant) && least_end <= it.size.into())
        };
        let pointer = self.restrict(context, &pointer, removed, fits)?;
        if !is_inside {
            conditions.iter().flatten().try_for_each(|form| self.constraints.assume(form))?;
        }
        Ok(Value { is_displaced: false, ..pointer })
    }

    pub(crate) fn check_free(
        &mut self,
        context: &Context,
        pointer: Value,
        env: &mut Env<'_>,
    ) -> Result<(), Infeasible> {
        let pointee = self.referent(context, &pointer).pointee;
        let is_forged = self.may_be_forged(context, &pointer, &pointee);
        let is_at_start = !pointee.has_objects()
            || self.constraints.is_within(&pointer.form, Interval::constant(0));
        let flags = if pointer.is_displaced {
            pointee.flags | Flags::NUMBER
        } else {
            pointee.flags - Flags::NULL
        };
        Self::raise_without_object(
            &Pointee { flags, ..pointee.clone() },
            &[Fault::UnknownPointer, Fault::InvalidFree],
            env,
        );
        if flags.contains(Flags::FREED) || is_forged {
            env.alarms.raise(Fault::DoubleFree, Cause::Lifetime, Known::Nothing);
        }
        // A freed object may have been a stream.
        let live = Pointee { flags: flags - Flags::FREED, ..pointee.clone() };
        if !self.has_only(context, &live, Kind::Heap)
            || flags.contains(Flags::FREED) && context.module().stream_allocator.is_some()
        {
            env.alarms.raise(Fault::InvalidFree, Cause::SeveralObjects, Known::Nothing);
        } else if !is_at_start {
            env.alarms.raise(
                Fault::InvalidFree,
                Cause::Range,
                self.position(context, &pointer, Form::ZERO),
            );
        }
        if is_forged
            || !env.alarms.is_guarded(Fault::InvalidFree)
            || pointer.base == Base::None
            || !context.checks_accesses
        {
            return Ok(());
        }
        self.restrict(context, &pointer, Flags::DEAD, |object| context.kind(object) == Kind::Heap)
            .map(drop)
    }

    fn check_overlap(
        &mut self,
        context: &Context,
        pointers: [ExprId; 2],
        bytes: [ExprId; 2],
        env: &mut Env<'_>,
    ) {
        let ([a, b], [x, y]) = (
            pointers.map(|it| self.evaluate(context, it)),
            bytes.map(|it| self.exact_value(context, it)),
        );
        let [ours, theirs] = [a, b].map(|pointer| self.access(context, &pointer));
        let are_dead = (self.flags(&a) & self.flags(&b)).intersects(Flags::DEAD);
        let is_before = |start: &Form, bytes: &Form, other: &Form| {
            start.plus(1, bytes).is_some_and(|end| self.constraints.is_at_most(&end, other))
        };
        let are_apart = is_before(&ours.offset, &x, &theirs.offset)
            || is_before(&theirs.offset, &y, &ours.offset);
        if (ours.targets.intersects(&theirs.targets) || are_dead) && !are_apart {
            env.alarms.raise(Fault::OverlappingCopy, Cause::Range, Known::Nothing);
        }
    }

    fn check_relation(
        mut self,
        context: &Context,
        pointers: [ExprId; 2],
        env: &mut Env<'_>,
        next: &mut Vec<Self>,
    ) {
        let [left, right] = pointers.map(|pointer| self.evaluate(context, pointer));
        let [a, b] = [left, right].map(|pointer| self.referent(context, &pointer).pointee);
        let are_numbers = a.is_unknown() || b.is_unknown();
        if are_numbers || left.is_displaced || right.is_displaced {
            env.alarms.raise(Fault::UnknownPointer, Cause::UnknownObject, Known::Nothing);
        }
        let is_forged =
            self.may_be_forged(context, &left, &a) || self.may_be_forged(context, &right, &b);
        let is_same = left.base == right.base
            || self.have_same_object(context, &left, &right)
            || !a.has_objects() && !b.has_objects();
        if !is_same
            || is_forged
            || are_numbers && !self.exposed.is_empty() && left.base != right.base
        {
            let cause = if are_numbers { Cause::UnknownObject } else { Cause::SeveralObjects };
            env.alarms.raise(Fault::UnrelatedPointers, cause, Known::Nothing);
        }
        // What follows can relate the offsets only where the pointers are not null.
        if left.base == right.base && !are_numbers && self.flags(&left).contains(Flags::NULL) {
            next.extend(self.split_off_null(context, &left));
            if self.is_impossible(context, &left) {
                return;
            }
        }
        next.push(self);
    }

    fn check_wraparound(
        &mut self,
        context: &Context,
        pointer: Value,
        env: &mut Env<'_>,
    ) -> Result<(), Infeasible> {
        let pointee = self.referent(context, &pointer).pointee;
        if self.may_be_forged(context, &pointer, &pointee)
            || pointee.has_objects() && !self.is_near(context, &pointer)
        {
            env.alarms.raise(
                Fault::PointerWraparound,
                Cause::Range,
                self.position(context, &pointer, Form::ZERO),
            );
            let is_exact =
                self.constraints.is_within(&pointer.form, Interval::of_type(context.signed_word()));
            if is_exact
                && context.word.bits == 64
                && !pointee.flags.intersects(Flags::NO_OBJECT)
                && env.alarms.is_guarded(Fault::PointerWraparound)
            {
                return self
                    .constraints
                    .assume_within(&pointer.form, Interval::new(-1 << 16, 1 << 62));
            }
        }
        Ok(())
    }

    /// Evaluates `query`, such as the offset of `pointer` or the size of its object, to a number of
    /// type `ty`.
    pub(crate) fn answer(
        &mut self,
        context: &Context,
        env: &mut Env<'_>,
        pointer: Value,
        query: Query,
        ty: IntTy,
    ) -> Value {
        let Referent { pointee, size, .. } = self.referent(context, &pointer);
        let is_known = !pointee.flags.intersects(Flags::NO_OBJECT);
        let is_null = pointee == Pointee::nothing(Flags::NULL) && !pointer.is_displaced;
        let form = match query {
            Query::Offset | Query::Size | Query::DynamicSize | Query::Object if is_null => {
                Form::ZERO
            }
            Query::Offset if is_known => pointer.form,
            Query::Size if is_known => size,
            Query::DynamicSize
                if is_known
                    && [Kind::Heap, Kind::Stack]
                        .iter()
                        .any(|&it| self.has_only(context, &pointee, it)) =>
            {
                size
            }
            Query::DynamicSize if is_known && self.has_only(context, &pointee, Kind::Declared) => {
                Form::ZERO
            }
            Query::IsUnknown if is_known && !pointee.targets.is_all => Form::ZERO,
            Query::IsUnknown => self.unknown(context, Interval::BOOL),
            Query::SameObject { other } => {
                let other = self.evaluate(context, other);
                let others = self.referent(context, &other).pointee;
                let flags = pointee.flags | others.flags;
                let is_open = flags.intersects(Flags::NUMBER | Flags::DEAD);
                if is_known && pointer.base == other.base {
                    Form::constant(1)
                } else if !is_open && !pointee.targets.intersects(&others.targets) {
                    Form::ZERO
                } else {
                    self.unknown(context, Interval::BOOL)
                }
            }
            Query::IsDevice { .. } if is_known => Form::ZERO,
            Query::IsDevice { bytes } => {
                let bytes = self.exact_value(context, bytes);
                let (first, bytes) =
                    (self.constraints.interval(&pointer.form), self.constraints.interval(&bytes));
                let first = first.wrap(context.word);
                let last = first.high + bytes.high.max(1) - 1;
                let is_inside = pointer.base == Base::None
                    && context.module().is_device_memory(first.low, last);
                // A number may be the address of an object only outside of device memory.
                if is_inside { Form::constant(1) } else { self.unknown(context, Interval::BOOL) }
            }
            Query::Accessible { bytes, write } => {
                let end = pointer.form.plus(1, &self.exact_value(context, bytes));
                let is_valid = (pointee.flags
                    - if write { Flags::empty() } else { Flags::CONSTANT })
                .is_empty()
                    && !Self::may_be_closed(context, env, &pointee)
                    && self.constraints.entails(&pointer.form.negated())
                    && end.is_some_and(|end| self.constraints.is_at_most(&end, &size));
                if is_valid { Form::constant(1) } else { self.any_number(context, ty).form }
            }
            _ => {
                self.as_number(context, pointer);
                self.any_number(context, ty).form
            }
        };
        Value::number(form, ty)
    }
}
