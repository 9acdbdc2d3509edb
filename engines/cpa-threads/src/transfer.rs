// SPDX-License-Identifier: Apache-2.0
//! The effect of one step on a state. A method returns `None` if no execution goes on.

use std::sync::Arc;

use cfa::objects::{Check, Query};
use cfa::threads::Primitive;
use cfa::{
    AllocKind, Construct, EdgeId, ExprId, Fault, Filling, FuncId, FunctionRole, HavocOrigin, IntTy,
    MARGIN, Module, ObjectOp, Op, Operands, Scope, Step, VarId,
};
use cfa_analysis::stack_slots::slot_of;
use cpa_core::domain::{Cause, Env, Known, Unknown};
use numeric::Interval;

use crate::ThreadDomain;
use crate::block::Initial;
use crate::objects::Creation;
use crate::ranges::BYTE;
use crate::relations::Scalar;
use crate::state::{Atomic, Location, State};
use crate::unknowns::Flag;
use crate::value::{ObjectName, Value, Widening};

/// The position of a thread's argument among those of [`Primitive::Spawn`].
const THREAD_ARGUMENT: usize = 2;

fn width_of(ty: IntTy) -> Value {
    Value::constant((ty.bits / 8).into())
}

pub(crate) struct Transfer<'t, 'e> {
    pub(crate) domain: &'t mut ThreadDomain,
    pub(crate) module: &'t Module,
    pub(crate) env: &'t mut Env<'e>,
    pub(crate) edge: EdgeId,
    pub(crate) state: State,
    /// The condition on which the current step has been split into cases, with its truth value in
    /// the case being analysed.
    pub(crate) decided: Option<(ExprId, bool)>,
    /// The atomic operation that the current load or store belongs to.
    pub(crate) atomic: Option<Atomic>,
    /// Whether this step may have changed which latches the thread is ordered before or after.
    pub(crate) has_new_orders: bool,
}

impl Transfer<'_, '_> {
    /// The value of a flow-insensitive unknown. If the value is unconstrained, the pass gives up.
    pub(crate) fn get<U: Unknown>(&mut self, unknown: U) -> U::Value {
        let value = self.env.globals.get(unknown);
        value.or_else(|| self.give_up("a call that is not analysed")).unwrap_or_default()
    }

    pub(crate) fn set(&mut self, flag: Flag) {
        self.env.globals.extend(flag, &true);
    }

    /// The current edge, or the call in the user's code that has led into its library model.
    pub(crate) fn users_edge(&self) -> EdgeId {
        let mut edges = [self.edge].into_iter().chain(self.env.calls.iter().rev().copied());
        let is_users = |edge: &EdgeId| !self.module.is_model(self.module.func_of(edge.index()));
        edges.find(is_users).unwrap_or(self.edge)
    }

    /// Invalidates the pass because of `construct` at the current edge, and returns `None`.
    pub(crate) fn give_up<T>(&mut self, construct: impl Into<Construct>) -> Option<T> {
        let span = self.module.graph.edges[self.users_edge().index()].span;
        self.domain.obstacle.get_or_insert((construct.into(), span));
        None
    }

    pub(crate) fn assign(&mut self, var: VarId, value: Value) -> Option<()> {
        let data = &self.module.vars[var.index()];
        let is_shared = data.scope == Scope::Global && !self.module.is_per_thread(var);
        if is_shared && self.state.is_concurrent() {
            return self.give_up("a change of the C library's state while threads run");
        }
        let published = Vec::from_iter(value.targets.keys().copied().filter(|_| is_shared));
        self.state.assign(&self.module.exprs, (var, data.ty), value);
        self.publish_objects(published)
    }

    pub(crate) fn step(&mut self, step: Step) -> Option<()> {
        let module = self.module;
        match (step, &module.graph.edges[self.edge.index()].op) {
            (Step::Enter(_), &Op::Call { callee, ref args, .. }) => self.enter(callee, args)?,
            (Step::Leave(_), &Op::Call { callee, result, .. }) => self.leave(callee, result)?,
            (_, op) => {
                self.perform(op)?;
                if self.domain.startup.contains(&self.edge.index()) {
                    self.keep_thread_locals();
                }
            }
        }
        if self.has_new_orders {
            self.review_latches();
        }
        Some(())
    }

    fn keep_thread_locals(&mut self) {
        for id in self.domain.thread_locals.clone() {
            let object = self.domain.declared(id);
            if let Some(block) = self.state.memory.get(&object) {
                self.domain.initial_thread_locals.insert(id, Arc::clone(block));
            }
        }
    }

    fn enter(&mut self, callee: FuncId, args: &[ExprId]) -> Option<()> {
        let function = &self.module.funcs[callee.index()];
        if self.domain.calls.is_recursive(callee) {
            return self.give_up("a recursion, or a thread that creates threads");
        }
        if function.role == FunctionRole::Dispatcher {
            return self.give_up("a handler in a program with threads");
        }
        let primitive = self.module.primitive(callee);
        if primitive == Some(Primitive::Spawn) {
            self.hand_over(args[THREAD_ARGUMENT])?;
        }
        let mut values = Vec::from_iter(args.iter().map(|&arg| self.eval(arg)));
        // An earlier call may have left anchors that the parameters are about to change.
        let exprs = &self.module.exprs;
        for value in &mut values {
            value
                .anchors
                .retain(|(it, _)| !function.params.iter().any(|&var| it.mentions(exprs, var)));
        }
        for (&param, value) in function.params.iter().zip(&values) {
            self.assign(param, value.clone())?;
        }
        primitive.map_or(Some(()), |primitive| self.primitive(primitive, args, &values))
    }

    fn leave(&mut self, callee: FuncId, result: Option<VarId>) -> Option<()> {
        let returned = self.module.funcs[callee.index()].ret.map(|ret| self.variable(ret));
        let returned = self.leave_primitive(callee).or(returned);
        if let Some((var, value)) = result.zip(returned) {
            self.assign(var, value)?;
        }
        let vars = &self.module.vars;
        self.state.retain_variables(|var| vars[var.index()].scope != Scope::Local(callee));
        Some(())
    }

    fn load(&mut self, var: VarId, addr: ExprId) -> Option<()> {
        let (ty, pointer) = (self.module.vars[var.index()].ty, self.eval(addr));
        let pointer = self.checked(&pointer, &width_of(ty), false)?;
        if let Some(atomic) = self.state.atomics.iter_mut().rfind(|it| it.address == addr) {
            atomic.has_read = true;
            self.atomic = Some(*atomic);
        }
        let (value, source) = self.read(&pointer, ty);
        if let Some(Location::Fixed(object, offset)) = source.filter(|_| value.targets.is_empty()) {
            self.guess_guarded(Scalar { object, offset, ty });
        }
        // The assignment forgets the source again if that is named by the variable.
        self.assign(var, value)?;
        if let Some(source) = source.filter(|&it| self.state.cell_mut(it).is_some()) {
            self.state.sources.insert(var, source);
        }
        Some(())
    }

    fn store(&mut self, addr: ExprId, value: ExprId) -> Option<()> {
        let pointer = self.eval(addr);
        if self.may_be_shared(&pointer) {
            let targets = self.eval(value).targets;
            self.publish_objects(targets.into_keys())?;
        }
        let (ty, pointer) = (self.module.exprs.ty(value), self.eval(addr));
        let (pointer, value) = (self.checked(&pointer, &width_of(ty), true)?, self.eval(value));
        self.atomic = self.atomic_at(addr);
        self.write(&pointer, ty, &value)
    }

    /// The innermost atomic operation in progress whose address expression is `address`, if any.
    pub(crate) fn atomic_at(&self, address: ExprId) -> Option<Atomic> {
        self.state.atomics.iter().copied().rfind(|atomic| atomic.address == address)
    }

    fn perform(&mut self, op: &Op) -> Option<()> {
        let module = self.module;
        match *op {
            Op::Skip | Op::Call { .. } | Op::Unsupported { construct: Construct::Spawn } => {}
            Op::Unsupported { ref construct } => return self.give_up(construct.clone()),
            Op::Assume { cond, truth } => self.assume(cond, truth)?,
            Op::Assign { var, value } => {
                let value = self.eval(value);
                self.assign(var, value)?;
            }
            Op::Havoc { var, ref origin } => {
                let is_opaque = *origin != HavocOrigin::Uninitialised;
                self.assign(var, Value::any(module.vars[var.index()].ty, is_opaque))?;
            }
            Op::Load { var, addr, .. } => self.load(var, addr)?,
            Op::Store { addr, value, .. } => self.store(addr, value)?,
            Op::Zero { addr, size, .. } => self.fill(addr, size, &Value::constant(0))?,
            Op::Alloc { var, size, kind, .. } => self.allocate(var, size, kind)?,
            Op::Free { addr } => {
                let pointer = self.eval(addr);
                self.check_freeable(&pointer)?;
                pointer.targets.keys().for_each(|&object| self.deallocate(object));
            }
            Op::Object(ref op) => self.object_operation(op)?,
        }
        Some(())
    }

    fn object_operation(&mut self, op: &ObjectOp) -> Option<()> {
        match *op {
            ObjectOp::Check(check) => self.check(check)?,
            ObjectOp::Copy { to, from, size, .. } => self.copy(to, from, size)?,
            ObjectOp::Fill { to, ref value, size } => {
                let byte = match *value {
                    Filling::Byte(byte) => self.eval(byte).stored(),
                    Filling::Unmodelled { has_pointers, .. } => Value::any(BYTE, has_pointers),
                };
                self.fill(to, size, &byte)?;
            }
            ObjectOp::Query { var, query, pointer } => {
                let answer = match query {
                    Query::IsDevice { bytes } => Value::of_truth(self.is_device(pointer, bytes)),
                    Query::IsUnknown | Query::Accessible { .. } => Value::of_truth(None),
                    _ => Value::any(self.module.vars[var.index()].ty, true),
                };
                self.assign(var, answer)?;
            }
            // The address of such a local does not outlive it, so no pointer to an earlier instance is left.
            ObjectOp::StorageLive(id) => {
                let object = self.domain.declared(id);
                self.create(object, Initial::Uninitialised);
            }
            ObjectOp::StorageDead(address) => {
                if let Some((id, _)) = self.module.exprs.as_address(address) {
                    let object = self.domain.declared(id);
                    self.deallocate(object);
                }
                let slot = slot_of(self.module, address);
                let ending = self.state.stack_objects.extract_if(.., |&(own, _)| Some(own) == slot);
                for (_, object) in Vec::from_iter(ending) {
                    self.deallocate(object);
                }
            }
            ObjectOp::Close(pointer) => {
                let pointer = self.eval(pointer);
                self.require_known(&pointer)?;
                pointer.targets.keys().for_each(|&object| self.deallocate(object));
            }
            ObjectOp::When(_, ref op) | ObjectOp::UnlessSameObject(_, ref op) => {
                let skipped = self.state.clone();
                let is_performed = self.perform(op).is_some();
                self.state = if is_performed {
                    skipped.combine(&self.state, Widening::NONE)
                } else {
                    skipped
                };
            }
        }
        Some(())
    }

    /// Whether the `bytes` bytes at `pointer` lie in device memory; `None` if unknown.
    fn is_device(&mut self, pointer: ExprId, bytes: ExprId) -> Option<bool> {
        let (pointer, bytes) = (self.eval(pointer), self.range(bytes));
        let Some(numbers) = pointer.numbers else { return Some(false) };
        let is_inside =
            self.module.is_device_memory(numbers.low, numbers.high + bytes.high.max(1) - 1);
        (is_inside && pointer.targets.is_empty() && !pointer.is_opaque).then_some(true)
    }

    fn check_freeable(&mut self, pointer: &Value) -> Option<()> {
        self.require_known(pointer)?;
        let mut is_valid = pointer.numbers.is_none_or(|numbers| numbers == Interval::constant(0));
        for (&object, offsets) in &pointer.targets {
            let is_stream = match self.domain.creation(object) {
                Creation::Allocated(calls, _) => {
                    calls.last().map(|it| self.module.func_of(it.index()))
                        == self.module.stream_allocator
                }
                Creation::Declared(_) => false,
            };
            is_valid &= self.domain.allocation_kind(object) == Some(AllocKind::Heap)
                && !is_stream
                && offsets.range == Interval::constant(0);
            if self.may_be_dead(object) {
                self.raise(Fault::DoubleFree, Cause::Lifetime);
            }
        }
        if !is_valid {
            self.raise(Fault::InvalidFree, Cause::Range);
        }
        Some(())
    }

    /// Whether `pointer` is certainly either null or at most `margin` bytes outside its object.
    fn is_near_object(&mut self, pointer: ExprId, margin: i128) -> bool {
        let pointer = self.eval(pointer);
        let mut targets = pointer.targets.iter();
        pointer.numbers.is_none_or(|numbers| numbers == Interval::constant(0))
            && targets.all(|(&object, offsets)| {
                let room = self.room_after(&pointer, object, &Value::constant(0));
                offsets.range.low >= -margin && room.low >= -margin
            })
    }

    fn check(&mut self, check: Check) -> Option<()> {
        let (holds, fault) = match check {
            Check::Guard { operands: Operands::Shared(access), .. } => {
                let (pointer, bytes) = (self.eval(access.address), self.range(access.bytes));
                let is_atomic = self.atomic_at(access.address).is_some();
                return self.log_access(&pointer, bytes, access.kind, is_atomic);
            }
            // The body of a primitive gets here whenever another thread holds the lock.
            Check::Guard { fault: Fault::Deadlock, .. } => {
                if self.get(Flag::MayBlock) {
                    self.raise(Fault::Deadlock, Cause::Reachable);
                }
                return None;
            }
            // Likewise whenever a thread is joined or detached.
            Check::Guard { fault: Fault::Precondition, .. }
                if self.module.primitive(self.module.func_of(self.edge.index())).is_some() =>
            {
                if self.state.may_be_invalid_claim {
                    self.raise(Fault::Precondition, Cause::Reachable);
                }
                return None;
            }
            Check::Guard { fault, cond, is_fatal, operands, .. } => {
                if !self.eval(cond).is_zero() {
                    let known = match operands {
                        Operands::Index { index, length } => {
                            Known::Index { index: self.range(index), length: self.range(length) }
                        }
                        Operands::Binary(op, left, right) => {
                            Known::Operands(op, [self.range(left), self.range(right)])
                        }
                        _ => Known::Nothing,
                    };
                    self.env.alarms.raise(fault, Cause::Range, known);
                }
                return if is_fatal { self.assume(cond, false) } else { Some(()) };
            }
            Check::Access { pointer, bytes, write } => {
                let (pointer, bytes) = (self.eval(pointer), self.count(bytes));
                self.checked(&pointer, &bytes, write);
                return Some(());
            }
            Check::Freeable(pointer) => {
                let pointer = self.eval(pointer);
                return self.check_freeable(&pointer);
            }
            Check::Disjoint { pointers, .. } => {
                let [to, from] = pointers.map(|pointer| self.eval(pointer));
                let shares = to.targets.keys().any(|object| from.targets.contains_key(object));
                (!shares && !to.is_opaque && !from.is_opaque, Fault::OverlappingCopy)
            }
            Check::Stream(pointer) => {
                let pointer = self.eval(pointer);
                let is_standard = |&object: &ObjectName| {
                    matches!(self.domain.creation(object),
                        Creation::Declared(id) if self.module.standard_streams.contains(id))
                };
                (!pointer.is_opaque && pointer.targets.keys().all(is_standard), Fault::Precondition)
            }
            Check::SameObject([left, right]) => {
                (self.offsets_in_one_object(left, right).is_some(), Fault::UnrelatedPointers)
            }
            Check::NoWrap(pointer) => {
                (self.is_near_object(pointer, MARGIN - 1), Fault::PointerWraparound)
            }
            Check::InBounds(pointer) => {
                (self.is_near_object(pointer, 0), Fault::PointerLeavesObject)
            }
            Check::Initialised(_) | Check::NoLeaks(_) => return Some(()),
        };
        if !holds {
            self.raise(fault, Cause::Range);
            self.raise(Fault::UnknownPointer, Cause::UnknownObject);
        }
        Some(())
    }
}
