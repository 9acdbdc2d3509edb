// SPDX-License-Identifier: Apache-2.0
//! The effect of an edge other than a call.

use cfa::firmware::External;
use cfa::{
    CheckedModule, Choice, Construct, CopyShape, EdgeId, ExprId, Exprs, Filling, HavocOrigin,
    IntTy, ObjectOp, Op, Query, Receiver, VarId,
};
use cfa_analysis::slot_of;
use cpa_core::domain::{Alarms, Unit};
use mem_tables::Tables;
use numeric::Interval;

use crate::accesses::Address;
use crate::blocks::unit_type;
use crate::classes::Traits;
use crate::contexts::Contexts;
use crate::domain::Path;
use crate::effects::{Effects, Question};
use crate::estimates::Yield;
use crate::memory::{Memory, size_of};
use crate::offsets::Bytes;
use crate::state::Slot;
use crate::syntax::Syntax;
use crate::values::{Flags, Value, Widening};

/// No execution passes the current operation.
pub(crate) struct Infeasible;

/// The analysis of one edge in one unit, with the parts of the [domain](crate::PointsTo) that it needs.
pub(crate) struct Transfer<'t> {
    pub(crate) unit: Unit,
    pub(crate) edge: EdgeId,
    pub(crate) checked: &'t CheckedModule,
    pub(crate) exprs: &'t Exprs,
    pub(crate) tables: &'t Tables,
    pub(crate) syntax: &'t Syntax,
    pub(crate) contexts: &'t Contexts,
    pub(crate) memory: &'t mut Memory,
    pub(crate) effects: &'t mut Effects,
    pub(crate) results: &'t mut [Option<Yield>],
    /// Whether an alarm has been raised for leaving the bounds of an object.
    pub(crate) may_overrun: bool,
    pub(crate) alarms: &'t mut dyn Alarms,
}

impl Transfer<'_> {
    /// The answer to `question` so far. If it changes, the current analysis is repeated.
    pub(crate) fn ask(&mut self, question: Question) -> bool {
        self.effects.ask(question, self.memory)
    }

    pub(crate) fn transfer(&mut self, path: &mut Path, op: &Op) -> Result<(), Infeasible> {
        if !matches!(op, Op::Skip | Op::Assume { .. } | Op::Assign { .. })
            && (self.has_threads() || self.may_be_freed_later())
        {
            self.let_threads_run(path);
        }
        match *op {
            Op::Skip => {}
            Op::Unsupported { construct: Construct::Spawn } if self.has_threads() => {}
            _ if self.tables.redundant.contains(self.edge.index()) => {}
            Op::Assume { cond, truth } => self.assume(path, cond, truth)?,
            Op::Assign { var, value } => {
                let mut slot = self.copy_of(path, value, self.checked.var(var).ty)?;
                if self.tables.is_pointer[var.index()]
                    && self.exprs.as_const(value) == Some(self.memory.word.max())
                {
                    slot = path.state.add(Value::ALL_ONES);
                }
                self.keep_provenance(var, &path.state[slot]);
                let slot = self.for_variable(path, var, Some(value), slot);
                self.assign(path, var, slot);
                self.allow_for_later_jumps(path)?;
            }
            Op::Havoc { var, ref origin } => {
                let value = self.arbitrary(var, origin);
                let slot = path.state.add(self.with_kept_provenance(var, value));
                self.assign(path, var, slot);
            }
            Op::Load { var, addr, .. } => {
                let ty = self.checked.var(var).ty;
                let address = self.valid_address(path, addr, ty, false)?;
                let slot = self.load(path, address, ty)?;
                self.note_result(path, slot);
                let slot = self.for_variable(path, var, None, slot);
                self.assign(path, var, slot);
            }
            Op::Store { addr, value, .. } => {
                let ty = self.exprs.ty(value);
                let slot = self.copy_of(path, value, ty)?;
                let receiver = Receiver::Memory(self.checked.edge(self.edge).span.start);
                let slot = self.for_receiver(path, receiver, Some(value), slot);
                // An initialiser may write to a constant.
                let is_write = !self.tables.startup.contains(self.edge.index());
                let address = self.valid_address(path, addr, ty, is_write)?;
                self.store(path, address, slot, ty);
            }
            Op::Zero { addr, size, .. } => {
                let (to, length) = (self.evaluate(path, addr)?, self.number(path, size)?);
                self.fill_with_byte(path, to, Value::NULL, length)?;
            }
            Op::Alloc { var, size, kind, .. } => {
                let slot = self.allocate(path, size, kind)?;
                self.assign(path, var, slot);
            }
            Op::Free { addr } => {
                let pointer = self.check_free(path, addr)?;
                self.release(path, pointer, Traits::HEAP);
            }
            Op::Unsupported { ref construct } => self.pass_construct(path, construct)?,
            Op::Object(ref op) => self.object_operation(path, op)?,
            Op::Call { .. } => unreachable!("a call ends its block"),
        }
        Ok(())
    }

    /// Evaluates and checks the address `id` of a load or store of type `ty`.
    fn valid_address(
        &mut self,
        path: &mut Path,
        id: ExprId,
        ty: IntTy,
        is_write: bool,
    ) -> Result<Address, Infeasible> {
        let address = self.address(path, id)?;
        self.check_access(path, address, Interval::constant(size_of(ty).into()), is_write)?;
        Ok(address)
    }

    /// The value that `var` gets from the current havoc.
    fn arbitrary(&mut self, var: VarId, origin: &HavocOrigin) -> Value {
        let (data, is_startup) =
            (self.checked.var(var), self.tables.startup.contains(self.edge.index()));
        let is_word = data.ty.bits == self.memory.word.bits;
        let is_wide = data.ty.bits >= self.memory.word.bits && data.float.is_none();
        let may_be_address = match origin {
            HavocOrigin::Uninitialised | HavocOrigin::Padding if !is_startup => {
                let value = if is_word { Value::INDETERMINATE } else { Value::any_number(data.ty) };
                return self.memory.uninitialised(value);
            }
            // Code without a body may write an address byte by byte.
            HavocOrigin::Output { .. } => true,
            // A device may return an address that it was given.
            HavocOrigin::External(External::Device(_) | External::DirectAccess) => true,
            HavocOrigin::Nondet { function } => {
                is_wide
                    && !function.starts_with("__VERIFIER_nondet")
                    && Choice::of(function).is_none()
            }
            HavocOrigin::Uninitialised => is_wide && !data.temporary,
            HavocOrigin::Unmodelled { .. } => is_wide && is_startup,
            _ => false,
        };
        if self.tables.is_pointer[var.index()] || may_be_address && is_word && is_startup {
            return self.supplied(data.ty);
        }
        let mut number = Value::any_number(data.ty);
        if may_be_address {
            number.flags |=
                if self.is_in_installed_call() { Flags::OF_EXPOSED } else { Flags::PROVENANCE };
        }
        // Not each pointer that the library returns is known to be one.
        if matches!(origin, HavocOrigin::Unmodelled { .. }) && is_wide && !data.ty.signed {
            if is_word && self.supplied_pointers().intersects(Flags::ESCAPED | Flags::UNMODELLED) {
                return self.supplied(data.ty);
            }
            number.flags |= Flags::OF_EXPOSED;
        }
        number
    }

    fn object_operation(&mut self, path: &mut Path, op: &ObjectOp) -> Result<(), Infeasible> {
        match *op {
            ObjectOp::Check(check) => self.check(path, check)?,
            ObjectOp::Copy { to, from, size, ref shape } => {
                let (pointers, length) =
                    (self.operands(path, to, from)?.0, self.number(path, size)?);
                match *shape {
                    CopyShape::Units(unit) => self.copy(path, pointers, length, unit as Bytes)?,
                    CopyShape::Prefix(_) => self.inherit(path, pointers),
                }
            }
            ObjectOp::Fill { to, ref value, size } => {
                let (to, length) = (self.evaluate(path, to)?, self.number(path, size)?);
                match *value {
                    Filling::Byte(byte) => {
                        let byte = self.copy_of(path, byte, self.exprs.ty(byte))?;
                        self.fill_with_byte(path, to, path.state[byte], length)?;
                    }
                    Filling::Unmodelled { .. } if self.is_in_confined_call() => {
                        self.give_to_library(path, to)
                    }
                    Filling::Unmodelled { has_pointers, unit, is_partial, .. } => {
                        let source = if is_partial {
                            self.memory.uninitialised(Value::NONE)
                        } else {
                            Value::NONE
                        };
                        let (unit, value) = if has_pointers {
                            (unit as Bytes, self.supplied(unit_type(unit as Bytes)))
                        } else {
                            (1, Value::any_number(unit_type(1)))
                        };
                        self.fill(path, to, length, unit, value.derived_from(&source))?;
                    }
                }
            }
            ObjectOp::Query { var, pointer, query } => {
                let pointer = self.evaluate(path, pointer)?;
                let mut answer =
                    Value::range(self.answer(path, pointer, query).wrap(self.checked.var(var).ty));
                if query == Query::Object && self.is_in_confined_call() {
                    self.give_to_library(path, pointer);
                }
                let is_kept = self.is_in_installed_call()
                    || self.syntax.externals.keeping_calls.contains(&self.memory.spills.span);
                if query == Query::Object && is_kept {
                    self.share(&mut path.state, pointer);
                    self.memory.expose(&path.state[pointer]);
                }
                if query == Query::Object {
                    // That number is the address of the object, as `%p` prints it.
                    self.memory.print(&path.state[pointer]);
                    answer = answer.computed_from(&path.state[pointer], &mut self.memory.sets);
                }
                let slot = path.state.add(answer);
                self.assign(path, var, slot);
            }
            ObjectOp::StorageLive(object) => self.declare(path, object),
            ObjectOp::StorageDead(address) => {
                if let Some(variable) = slot_of(&self.checked.module, address) {
                    self.end_scope(path, variable);
                }
            }
            ObjectOp::Close(pointer) => {
                let slot = self.evaluate(path, pointer)?;
                let pointer = self.used_pointer(path, slot);
                self.release(path, pointer, Traits::ALLOCATED);
            }
            ObjectOp::When(cond, ref inner) => match self.truth(path, cond)? {
                Some(true) => self.transfer(path, inner)?,
                Some(false) => {}
                None => self.perhaps(path, Some(cond), inner),
            },
            ObjectOp::UnlessSameObject([left, right], ref inner) => {
                let (operands, _) = self.operands(path, left, right)?;
                let are_numbers = operands.iter().all(|&it| path.state[it].as_constant().is_some());
                let is_stray = |&slot: &Slot| {
                    path.state[slot].as_pointer(self.memory.word).flags.contains(Flags::STRAY)
                };
                if !are_numbers
                    && (operands.iter().any(is_stray)
                        || !self.have_same_object(&path.state, operands))
                {
                    self.perhaps(path, None, inner);
                }
            }
        }
        Ok(())
    }

    /// Joins `path` with its successor under `op`, which is executed only if `cond` holds.
    fn perhaps(&mut self, path: &mut Path, cond: Option<ExprId>, op: &Op) {
        if let Op::Havoc { var, origin: HavocOrigin::Unmodelled { .. } } = *op
            && self.read(path, var).is_ok_and(|old| {
                path.state[old].is_number() && !path.state[old].flags.contains(Flags::UNINITIALISED)
            })
        {
            // The havoc covers the other case too.
            _ = self.transfer(path, op);
            return;
        }
        let mut taken = path.clone();
        if cond.is_none_or(|cond| self.assume(&mut taken, cond, true).is_ok())
            && self.transfer(&mut taken, op).is_ok()
        {
            path.state.share_variables(&mut taken.state);
            path.state = path.state.compacted(usize::MAX);
            path.state.absorb(&taken.state, Widening::None, self.memory);
            path.effects = taken.effects;
        }
    }

    /// Whether so many `bytes` at `address` certainly lie in device memory.
    fn is_device(&self, address: &Value, bytes: ExprId) -> bool {
        let Interval { low, high } = address.numbers;
        let fits = |bytes: i128| self.checked.module.is_device_memory(low, high + bytes.max(1) - 1);
        address.is_number() && self.exprs.as_const(bytes).is_some_and(fits)
    }

    pub(crate) fn may_be_read_only(&self, pointer: &Value) -> bool {
        pointer.flags.contains(Flags::READ_ONLY)
            || self.memory.sets.digest(pointer.targets).traits.contains(Traits::READ_ONLY)
    }

    /// The bounds of the answer to a `query` about the pointer `slot`.
    fn answer(&self, path: &Path, slot: Slot, query: Query) -> Interval {
        let pointer = path.state[slot].as_pointer(self.memory.word);
        match query {
            Query::IsDevice { bytes } if self.is_device(&path.state[slot], bytes) => {
                Interval::constant(1)
            }
            Query::IsUnknown | Query::IsDevice { .. }
                if pointer.has_object() && !pointer.is_wild() =>
            {
                Interval::constant(0)
            }
            Query::Accessible { bytes, write }
                if pointer.has_object()
                    && !(write && self.may_be_read_only(&pointer))
                    && !pointer.flags.intersects(Flags::WILD | Flags::DANGLING)
                    && pointer.before >= 0
                    && self.exprs.as_const(bytes).is_some_and(|it| it <= pointer.room.into()) =>
            {
                Interval::constant(1)
            }
            Query::IsUnknown | Query::IsDevice { .. } | Query::SameObject { .. } => Interval::BOOL,
            Query::Object
            | Query::Offset
            | Query::Size
            | Query::DynamicSize
            | Query::Accessible { .. } => Interval::TOP,
        }
    }
}
