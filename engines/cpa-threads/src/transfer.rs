// SPDX-License-Identifier: Apache-2.0
//! The effect of one step on a state. A method returns `None` if no execution goes on.

use std::sync::Arc;

use cfa::objects::{Check, Query};
use cfa::{
    AllocKind, Construct, EdgeId, ExprId, Fault, Filling, FuncId, FunctionRole, HavocOrigin, IntTy,
    MARGIN, Module, ObjectOp, Op, Operands, Scope, Step, VarId,
};
use cpa_core::domain::{Cause, Env, Unknown};
use numeric::Interval;

use crate::block::{Block, Initial};
use crate::state::State;
use crate::unknowns::{Allocated, Allocation, Flag};
use crate::value::{ObjectName, Offsets, ThreadName, Value, Widening};
use crate::{Creation, ThreadDomain};

const BYTE: IntTy = IntTy { bits: 8, signed: false };

pub(crate) struct Transfer<'t, 'e> {
    pub(crate) domain: &'t mut ThreadDomain,
    pub(crate) module: &'t Module,
    pub(crate) env: &'t mut Env<'e>,
    pub(crate) edge: EdgeId,
    pub(crate) state: State,
}

impl Transfer<'_, '_> {
    /// The value of an unknown. If that may be any, the pass gives up.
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

    /// Makes the pass void, because of something at the current edge.
    pub(crate) fn give_up<T>(&mut self, construct: impl Into<Construct>) -> Option<T> {
        let span = self.module.graph.edges[self.users_edge().index()].span;
        self.domain.obstacle.get_or_insert((construct.into(), span));
        None
    }

    pub(crate) fn assign(&mut self, var: VarId, value: Value) -> Option<()> {
        let is_global = self.module.vars[var.index()].scope == Scope::Global;
        if is_global && !self.module.is_per_thread(var) && self.state.is_concurrent() {
            return self.give_up("a change of the C library's state while threads run");
        }
        self.state.assign(&self.module.exprs, var, value);
        Some(())
    }

    pub(crate) fn step(&mut self, step: Step) -> Option<()> {
        let module = self.module;
        match (step, &module.graph.edges[self.edge.index()].op) {
            (Step::Enter(_), &Op::Call { callee, ref args, .. }) => self.enter(callee, args),
            (Step::Leave(_), &Op::Call { callee, result, .. }) => self.leave(callee, result),
            (_, op) => {
                self.perform(op)?;
                if self.domain.startup.contains(&self.edge.index()) {
                    self.keep_thread_locals();
                }
                Some(())
            }
        }
    }

    fn keep_thread_locals(&mut self) {
        for id in self.domain.thread_locals.clone() {
            let object = self.domain.declared(ThreadName::MAIN, id);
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
        let mut values = Vec::from_iter(args.iter().map(|&arg| self.eval(arg)));
        // An earlier call may have left anchors that the parameters are about to change.
        let exprs = &self.module.exprs;
        for value in &mut values {
            value
                .anchors
                .retain(|(it, _)| !function.params.iter().any(|&var| it.mentions(exprs, var)));
        }
        if let Some(primitive) = self.module.primitive(callee) {
            self.primitive(primitive, args, &values)?;
        }
        function.params.iter().zip(values).try_for_each(|(&param, value)| self.assign(param, value))
    }

    fn leave(&mut self, callee: FuncId, result: Option<VarId>) -> Option<()> {
        let returned = self.module.funcs[callee.index()].ret.map(|ret| self.variable(ret));
        let returned = self.result_of_primitive(callee).or(returned);
        let is_callees = |var: &VarId| self.module.vars[var.index()].scope == Scope::Local(callee);
        self.state.variables.retain(|var, _| !is_callees(var));
        self.state.sources.retain(|var, _| !is_callees(var));
        let ending = self.state.stack_objects.extract_if(.., |(func, _)| *func == callee);
        for (_, object) in Vec::from_iter(ending) {
            self.deallocate(object);
        }
        result.zip(returned).map_or(Some(()), |(var, value)| self.assign(var, value))
    }

    fn perform(&mut self, op: &Op) -> Option<()> {
        let module = self.module;
        let width = |ty: IntTy| Interval::constant((ty.bits / 8).into());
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
            Op::Load { var, addr, .. } => {
                let (ty, pointer) = (module.vars[var.index()].ty, self.eval(addr));
                let pointer = self.checked(&pointer, width(ty), false)?;
                let (value, source) = self.read(&pointer, ty);
                // The assignment forgets the source again if that is named by the variable.
                self.assign(var, value)?;
                if let Some(source) = source.filter(|&it| self.state.cell_mut(it).is_some()) {
                    self.state.sources.insert(var, source);
                }
            }
            Op::Store { addr, value, .. } => {
                let (bytes, pointer) = (width(module.exprs.ty(value)), self.eval(addr));
                let (pointer, value) = (self.checked(&pointer, bytes, true)?, self.eval(value));
                self.write(&pointer, bytes.low, &value);
            }
            Op::Zero { addr, size, .. } => self.overwrite(addr, size, &Value::constant(0))?,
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

    fn allocate(&mut self, var: VarId, size: ExprId, kind: AllocKind) -> Option<()> {
        let calls = [self.env.calls, &[self.edge]].concat();
        let object = self.domain.name(Some(self.state.thread), Creation::Allocated(calls, kind));
        let is_supplied = kind.is_supplied() || kind == AllocKind::Arguments;
        let initial = if is_supplied { Initial::Opaque } else { Initial::Uninitialised };
        let allocated = Allocated { size: Some(self.range(size)), initial };
        self.env.globals.extend(Allocation(object), &allocated);
        self.assign(var, Value::constant(0))?;
        if self.state.memory.contains_key(&object)
            && (self.escapes(object) || self.state.points_to(object))
        {
            self.set(Flag::IsSummary(object));
        } else {
            self.state
                .memory
                .insert(object, Block { initial, is_own: true, ..Block::default() }.into());
            self.forget_cells_of(object);
        }
        if matches!(kind, AllocKind::Stack | AllocKind::VariableLength) {
            self.state.stack_objects.insert((self.module.func_of(self.edge.index()), object));
        }
        self.assign(var, Value::pointer(object, 0))
    }

    fn forget_cells_of(&mut self, object: ObjectName) {
        self.state.sources.clear();
        self.state.anchored.retain(|_, (_, objects)| !objects.contains(&object));
    }

    /// Gives each byte of a range one of some values.
    fn overwrite(&mut self, to: ExprId, size: ExprId, byte: &Value) -> Option<()> {
        let (pointer, bytes) = (self.eval(to), self.range(size));
        if bytes.high == 0 {
            return Some(());
        }
        let Some(pointer) = self.checked(&pointer, bytes, true) else {
            return (bytes.low == 0).then_some(());
        };
        self.fill(&pointer, bytes.high, byte);
        if let Some((object, offsets)) = pointer.only_target()
            && byte.is_zero()
            && offsets.range.high == 0
            && bytes.low >= self.size(object).high
            && !self.is_summary(object)
            && (self.block(object).is_own || self.domain.startup.contains(&self.edge.index()))
        {
            let block = self.block_mut(object);
            *block =
                Block { may_be_dead: block.may_be_dead, is_own: block.is_own, ..Block::default() };
        }
        Some(())
    }

    /// The values of the bytes that a copy reads.
    fn copied_byte(&mut self, from: ExprId, size: ExprId) -> Option<Value> {
        let (pointer, bytes) = (self.eval(from), self.range(size));
        self.require_known(&pointer)?;
        let mut all = Value::default();
        for (&object, offsets) in &pointer.targets {
            let range = offsets.range + Interval::new(0, bytes.high.max(2) - 1);
            all.targets.insert(object, Offsets::within(range));
        }
        let byte = self.read(&all, BYTE).0;
        Some(Value::any(BYTE, byte.may_be_address()))
    }

    fn object_operation(&mut self, op: &ObjectOp) -> Option<()> {
        match *op {
            ObjectOp::Check(check) => self.check(check)?,
            ObjectOp::Copy { to, from, size, .. } => {
                let byte = self.copied_byte(from, size)?;
                self.overwrite(to, size, &byte)?;
            }
            ObjectOp::Fill { to, ref value, size } => {
                let byte = match *value {
                    Filling::Byte(byte) => self.eval(byte),
                    Filling::Unmodelled { has_pointers, .. } => Value::any(BYTE, has_pointers),
                };
                self.overwrite(to, size, &byte)?;
            }
            ObjectOp::Query { var, query, .. } => {
                let answer = match query {
                    Query::IsUnknown | Query::IsDevice { .. } | Query::Accessible { .. } => {
                        Value::of_truth(None)
                    }
                    _ => Value::any(self.module.vars[var.index()].ty, true),
                };
                self.assign(var, answer)?;
            }
            // The address of such a local does not outlive it, so no pointer to an earlier instance is left.
            ObjectOp::StorageLive(id) => {
                let object = self.domain.declared(self.state.thread, id);
                let block =
                    Block { initial: Initial::Uninitialised, is_own: true, ..Block::default() };
                self.state.memory.insert(object, block.into());
                self.forget_cells_of(object);
            }
            ObjectOp::StorageDead(pointer) | ObjectOp::Close(pointer) => {
                let pointer = self.eval(pointer);
                // A local whose declaration has been jumped over has no address yet.
                if matches!(op, ObjectOp::Close(_)) {
                    self.require_known(&pointer)?;
                }
                pointer.targets.keys().for_each(|&object| self.deallocate(object));
                if pointer.is_opaque {
                    self.state.stack_objects.clone().iter().for_each(|it| self.deallocate(it.1));
                }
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

    fn check_freeable(&mut self, pointer: &Value) -> Option<()> {
        self.require_known(pointer)?;
        let mut is_valid = pointer.numbers.is_none_or(|numbers| numbers == Interval::constant(0));
        for (&object, offsets) in &pointer.targets {
            let is_stream = match &self.domain.objects[object.index()].1 {
                Creation::Allocated(calls, _) => {
                    calls.last().map(|it| self.module.func_of(it.index()))
                        == self.module.stream_allocator
                }
                Creation::Declared(_) => false,
            };
            is_valid &= self.allocation_kind(object) == Some(AllocKind::Heap)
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

    /// Whether a pointer lies at most `margin` bytes outside of its object.
    fn is_near_object(&mut self, pointer: ExprId, margin: i128) -> bool {
        let pointer = self.eval(pointer);
        let mut targets = pointer.targets.iter();
        pointer.numbers.is_none_or(|numbers| numbers == Interval::constant(0))
            && targets
                .all(|(&it, at)| at.range.leq(Interval::new(-margin, self.size(it).low + margin)))
    }

    fn check(&mut self, check: Check) -> Option<()> {
        let (holds, fault) = match check {
            Check::Guard { operands: Operands::Shared(access), .. } => {
                let (pointer, bytes) = (self.eval(access.address), self.range(access.bytes));
                let is_atomic = self.state.atomics.contains(&access.address);
                return self.log_access(&pointer, bytes, access.kind, is_atomic);
            }
            // The body of a primitive gets here whenever another thread holds the lock.
            Check::Guard { fault: Fault::Deadlock, .. } => {
                if self.get(Flag::MayBlock) {
                    self.raise(Fault::Deadlock, Cause::Reachable);
                }
                return None;
            }
            Check::Guard { fault, cond, is_fatal, .. } => {
                if !self.eval(cond).is_zero() {
                    self.raise(fault, Cause::Range);
                }
                return if is_fatal { self.assume(cond, false) } else { Some(()) };
            }
            Check::Access { pointer, bytes, write } => {
                let (pointer, bytes) = (self.eval(pointer), self.range(bytes));
                self.checked(&pointer, bytes, write);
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
                    matches!(self.domain.objects[object.index()].1,
                        Creation::Declared(id) if self.module.standard_streams.contains(&id))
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
