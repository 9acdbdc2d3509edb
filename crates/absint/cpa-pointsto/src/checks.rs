// SPDX-License-Identifier: Apache-2.0
//! Run-time checks. One that may fail raises an alarm, and the path goes on as if it had held.

use cfa::{BinOp, Check, ExprId, ExprKind, Fault, Operands};
use cpa_core::domain::{Cause, Known};
use mem_checks::{Bounds, Dangling, Integers, NO_OBJECT, NO_OBJECT_TO_FREE, out_of_bounds};
use numeric::Interval;

use crate::accesses::Address;
use crate::classes::Traits;
use crate::conditions::origin;
use crate::domain::Path;
use crate::effects::Question;
use crate::offsets::{Bytes, Offsets, at_least};
use crate::state::{Operator, Slot, Term};
use crate::targets::Operation;
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value};

/// The faults of leaving the bounds of an object or an array.
const OVERRUNS: [Fault; 3] =
    [Fault::OutOfBoundsRead, Fault::OutOfBoundsWrite, Fault::OutOfBoundsPointer];

/// Whether the bytes from `start` to `end`, counted from `pointer`, lie within its object.
fn is_inside(pointer: &Value, start: i128, end: i128) -> bool {
    let bounds =
        Bounds { order: Integers, before: &pointer.before.into(), room: &pointer.room.into() };
    bounds.admit_start(&start) && bounds.admit_end(&end)
}

impl Transfer<'_> {
    pub(crate) fn raise(&mut self, faults: &[Fault], cause: Cause) {
        self.may_overrun |= faults.iter().any(|fault| OVERRUNS.contains(fault));
        faults.iter().for_each(|&fault| self.alarms.raise(fault, cause, Known::Nothing));
    }

    /// The `outcome` of the current edge, unless all executions end there by leaving the bounds of an object. The path then
    /// goes on as if the access had fitted, so that the code after it is analysed.
    pub(crate) fn despite_overrun(
        &mut self,
        path: &mut Path,
        outcome: Result<(), Infeasible>,
    ) -> Result<(), Infeasible> {
        if !self.may_overrun {
            return outcome;
        }
        *self.effects.overruns.entry((self.unit, self.edge)).or_default() |= outcome.is_ok();
        if outcome.is_ok() || !self.ask(Question::AlwaysOverruns(self.unit, self.edge)) {
            return outcome;
        }
        if let Some(var) = self.checked.edge(self.edge).op.written() {
            let slot = path.state.add(Value::INDETERMINATE);
            self.assign(path, var, slot);
        }
        Ok(())
    }

    /// Raises alarms about `pointer`. If that is wild, their true cause is that its object is unknown.
    fn raise_about(&mut self, pointer: &Value, faults: &[Fault], cause: Cause) {
        self.raise(faults, if pointer.is_wild() { Cause::UnknownObject } else { cause });
    }

    /// The value of `slot` as a pointer, with the best bounds that are known.
    pub(crate) fn pointer(&self, path: &Path, slot: Slot) -> Value {
        let mut pointer = path.state[slot].as_pointer(self.memory.word).for_use();
        pointer.tighten(&self.memory.sets);
        pointer
    }

    /// Checks an access of some `bytes` at `address`.
    pub(crate) fn check_access(
        &mut self,
        path: &mut Path,
        address: Address,
        bytes: Interval,
        is_write: bool,
    ) -> Result<(), Infeasible> {
        let Address { base, offset: start } = address;
        let pointer = self.used_pointer(path, base);
        let traits = self.memory.sets.digest(pointer.targets).traits;
        let may_have = |wanted| pointer.is_wild() || traits.intersects(wanted);
        let is_constant = is_write && self.may_be_read_only(&pointer);
        let is_outside = pointer.may_have_object()
            && !is_inside(&pointer, start.into(), i128::from(start) + bytes.high);
        if !pointer.has_object() {
            self.raise_about(&pointer, &NO_OBJECT, Cause::Null);
        }
        if pointer.flags.contains(Flags::DANGLING) {
            let dangling = Dangling {
                may_be_local: may_have(Traits::STACK),
                may_be_allocated: may_have(Traits::ALLOCATED),
                may_be_unknown: pointer.is_wild(),
            };
            dangling
                .faults()
                .for_each(|(fault, cause)| self.raise_about(&pointer, &[fault], cause));
        }
        if is_constant {
            self.raise_about(&pointer, &[Fault::WriteToConstant], Cause::SeveralObjects);
        }
        if is_outside {
            self.raise_about(&pointer, &[out_of_bounds(is_write)], Cause::Range);
        }
        let mut valid = pointer;
        valid.assume_object();
        valid.flags -= Flags::DANGLING;
        if is_write || !valid.is_wild() {
            valid.flags -= Flags::READ_ONLY;
        }
        if is_outside || is_constant {
            valid = self.fitting(valid, start, at_least(i128::from(start) + bytes.low), is_write);
        }
        self.refine(&mut path.state, base, valid)
    }

    /// The part of `pointer` through which the bytes from `start` to `end` can be accessed.
    fn fitting(&mut self, mut pointer: Value, start: Bytes, end: Bytes, is_write: bool) -> Value {
        pointer.targets =
            self.memory.sets.apply(pointer.targets, Operation::Access { start, end, is_write });
        pointer.before = pointer.before.max(-start);
        pointer.room = pointer.room.max(end);
        pointer.tighten(&self.memory.sets);
        pointer
    }

    /// Checks the argument of `free`, and returns its valid part.
    pub(crate) fn check_free(&mut self, path: &mut Path, id: ExprId) -> Result<Value, Infeasible> {
        let slot = self.evaluate(path, id)?;
        let pointer = self.used_pointer(path, slot);
        let digest = *self.memory.sets.digest(pointer.targets);
        if pointer.flags.contains(Flags::STRAY) {
            self.raise_about(&pointer, &NO_OBJECT_TO_FREE, Cause::Null);
        }
        if pointer.flags.contains(Flags::DANGLING) {
            self.raise_about(&pointer, &[Fault::DoubleFree], Cause::Lifetime);
        }
        if pointer.is_wild()
            || !digest.traits.is_only(Traits::HEAP)
            || digest.offsets != Offsets::ZERO
        {
            self.raise_about(&pointer, &[Fault::InvalidFree], Cause::SeveralObjects);
        }
        let mut valid = pointer;
        valid.flags -= Flags::STRAY | Flags::ARBITRARY | Flags::DANGLING;
        valid.targets = self.memory.sets.apply(valid.targets, Operation::Freeable);
        self.refine(&mut path.state, slot, valid)?;
        Ok(valid)
    }

    /// Raises an alarm if `check` may fail. Checks for leaks are ignored.
    pub(crate) fn check(&mut self, path: &mut Path, check: Check) -> Result<(), Infeasible> {
        match check {
            Check::Guard { fault, cond, operands, is_fatal, .. } => {
                self.guard(path, fault, (cond, operands), is_fatal)?;
            }
            Check::Access { pointer, bytes, write } => {
                let (start, length) = (self.evaluate(path, pointer)?, self.number(path, bytes)?);
                self.check_access(path, start.into(), path.state[length].numbers, write)?;
                if self.tables.outputs.contains(&self.edge) {
                    self.expose_contents(path, start, length);
                }
            }
            Check::Freeable(pointer) => _ = self.check_free(path, pointer)?,
            Check::Disjoint { pointers: [left, right], .. } => {
                let [left, right] =
                    self.operands(path, left, right)?.0.map(|it| self.pointer(path, it));
                if left.is_wild()
                    || right.is_wild()
                    || self.memory.sets.intersect(left.targets, right.targets)
                {
                    self.raise(&[Fault::OverlappingCopy], Cause::Range);
                }
            }
            Check::SameObject([left, right]) => {
                let (operands, _) = self.operands(path, left, right)?;
                self.check_relation(path, operands);
            }
            Check::Stream(id) | Check::NoWrap(id) | Check::InBounds(id) => {
                let slot = self.evaluate(path, id)?;
                self.check_pointer(check, &self.pointer(path, slot));
            }
            Check::Passable(id) => {
                let slot = self.evaluate(path, id)?;
                self.check_passable(&self.pointer(path, slot));
            }
            Check::Initialised(value) => self.check_initialised(path, value)?,
            Check::NoLeaks(_) => {}
        }
        Ok(())
    }

    /// Raises alarms if `pointer` may be dangling, or may lie outside its object.
    fn check_passable(&mut self, pointer: &Value) {
        if pointer.flags.contains(Flags::DANGLING) {
            let faults = [Fault::UseAfterFree, Fault::UseAfterScope];
            self.raise_about(pointer, &faults, Cause::Lifetime);
        }
        if pointer.may_have_object() && !is_inside(pointer, 0, 0) {
            self.raise_about(pointer, &[Fault::UncheckedCall], Cause::Range);
        }
    }

    fn check_pointer(&mut self, check: Check, pointer: &Value) {
        let is_stream = !pointer.flags.intersects(Flags::WILD | Flags::DANGLING)
            && self.memory.sets.digest(pointer.targets).traits.is_only(Traits::STREAM);
        let is_inside = !pointer.flags.contains(Flags::STRAY) && is_inside(pointer, 0, 0);
        let (faults, cause): (&[Fault], _) = match check {
            Check::Stream(_) if !is_stream => (&[Fault::Precondition], Cause::SeveralObjects),
            Check::NoWrap(_) if !pointer.is_near() => (&[Fault::PointerWraparound], Cause::Range),
            Check::InBounds(_) if !is_inside => {
                (&[Fault::PointerLeavesObject, Fault::UnknownPointer], Cause::Range)
            }
            _ => return,
        };
        self.raise_about(pointer, faults, cause);
    }

    /// Checks that two pointers have the same object, or are both null.
    fn check_relation(&mut self, path: &mut Path, operands: [Slot; 2]) {
        if operands.iter().any(|&slot| self.pointer(path, slot).flags.contains(Flags::STRAY)) {
            self.raise(&[Fault::UnknownPointer, Fault::UnrelatedPointers], Cause::UnknownObject);
        }
        if !self.have_same_object(&path.state, operands) {
            self.raise(&[Fault::UnrelatedPointers], Cause::SeveralObjects);
            if self.checked.options.faults.contains(&Fault::UnrelatedPointers) {
                let operands = operands.map(|slot| origin(&path.state, slot));
                path.state.equate(Term { operator: Operator::CommonObject, operands }, operands[0]);
            }
        }
    }

    fn guard(
        &mut self,
        path: &mut Path,
        fault: Fault,
        (cond, operands): (ExprId, Operands),
        is_fatal: bool,
    ) -> Result<(), Infeasible> {
        match (fault, operands) {
            (Fault::UncheckedOutput, Operands::Value(value)) => {
                let slot = self.number(path, value)?;
                self.memory.expose(&path.state[slot]);
            }
            (Fault::DataRace, Operands::Shared(access)) => {
                return self.check_for_race(path, access);
            }
            (Fault::SignedOverflow, Operands::Binary(op @ ("+" | "-"), left, right)) => {
                let op = if op == "+" { BinOp::Add } else { BinOp::Sub };
                return self.check_sum(path, op, [left, right], is_fatal);
            }
            _ => {}
        }
        // The parts of a conjunction may contradict each other.
        let is_conjunction = matches!(self.exprs.get(cond).kind, ExprKind::And(..));
        if self.truth(path, cond)? != Some(false)
            && (!is_conjunction || self.assume(&mut path.clone(), cond, true).is_ok())
        {
            let cause = if operands == Operands::None { Cause::Reachable } else { Cause::Range };
            self.raise(&[fault], cause);
        }
        if is_fatal { self.assume(path, cond, false) } else { Ok(()) }
    }

    /// Checks a signed sum or difference for overflow, by its mathematical result.
    fn check_sum(
        &mut self,
        path: &mut Path,
        op: BinOp,
        [left, right]: [ExprId; 2],
        is_fatal: bool,
    ) -> Result<(), Infeasible> {
        let (ty, first, second) =
            (self.exprs.ty(left), self.number(path, left)?, self.number(path, right)?);
        let signed = |range: Interval| if op == BinOp::Add { range } else { -range };
        let (x, y) = (path.state[first].numbers, signed(path.state[second].numbers));
        if (x + y).fits(ty) {
            return Ok(());
        }
        self.raise(&[Fault::SignedOverflow], Cause::Range);
        if is_fatal {
            let limits = Interval::of_type(ty);
            self.restrict(&mut path.state, first, limits - y)?;
            self.restrict(&mut path.state, second, signed(limits - x))?;
            let result = self.binary(path, op, left, right, ty)?;
            self.restrict(&mut path.state, result, x + y)?;
        }
        Ok(())
    }
}
