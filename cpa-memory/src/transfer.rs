// SPDX-License-Identifier: Apache-2.0
//! The successors of a state along one edge, other than a call.

use cfa::objects::{Check, Query};
use cfa::{AllocKind, EdgeId, ExprId, HavocOrigin, IntTy, ObjectOp, Op, VarId};
use cfa_analysis::stack_slots::slot_of;
use cpa_core::domain::{Detail, Env};
use steps::Cost;

use crate::assume::Branches;
use crate::checks::ClosesStandardStream;
use crate::constraints::Infeasible;
use crate::contents::Places;
use crate::context::{Context, Kind, Owner, Selector, Site};
use crate::form::Form;
use crate::state::State;
use crate::tables::Role;
use crate::value::{Base, Flags, Object, Targets, Value};

/// The maximum number of enclosing calls, such as those of `malloc` wrappers, that distinguish the
/// abstract objects of one allocation edge.
const MAX_WRAPPERS: usize = 4;
/// The most cells that partition states.
const MAX_SELECTORS: usize = 6;

/// The context and environment with which the transfer function of one edge is applied to states.
pub(crate) struct Transfer<'a, 'e> {
    pub(crate) context: &'a Context,
    pub(crate) env: &'a mut Env<'e>,
    /// For each active call, where its first pointer argument points if that is certain.
    pub(crate) owners: &'a [Option<Owner>],
    pub(crate) edge: EdgeId,
}

impl Transfer<'_, '_> {
    /// Appends the successors of a state for an operation that belongs to the edge.
    pub(crate) fn transfer(&mut self, op: &Op, mut state: State, next: &mut Vec<State>) {
        steps::charge(Cost::MEMORY_STATE, state.size() + state.memory.0.len());
        match *op {
            Op::Assign { var, .. } | Op::Havoc { var, .. }
                if !self.context.tables.is_read[var.index()] =>
            {
                next.push(state)
            }
            Op::Assume { cond, truth } => {
                let mut branches = Branches::default();
                state.branch(self.context, cond, &mut branches);
                next.append(&mut branches[usize::from(truth)]);
            }
            Op::Assign { var, value } => {
                let mut cases = Vec::new();
                let has_modes = self.context.setting.detail >= Detail::Modes;
                match self.context.tables.strides.get(&self.edge) {
                    Some(&stride) if has_modes => {
                        let states = state.by_values(self.context, stride).into_iter();
                        states.for_each(|state| state.cases(self.context, value, &mut cases));
                    }
                    _ => state.cases(self.context, value, &mut cases),
                }
                for (mut state, value) in cases {
                    state.assign(self.context, var, value);
                    next.push(state);
                }
            }
            Op::Store { addr, value, region } => {
                let mut cases = Vec::new();
                if state.has_choice(self.context, addr) {
                    state.cases(self.context, addr, &mut cases);
                    cases.iter_mut().for_each(|case| case.1 = case.0.evaluate(self.context, value));
                } else {
                    state.cases(self.context, value, &mut cases);
                }
                for (mut state, value) in cases {
                    if let Ok(pointer) = self.checked(&mut state, addr, value.bytes(), true) {
                        state.store(self.context, pointer, value, Some(region));
                        next.push(state);
                    }
                }
            }
            Op::Load { addr, .. } if state.has_choice(self.context, addr) => {
                let mut cases = Vec::new();
                state.cases(self.context, addr, &mut cases);
                next.extend(
                    cases.into_iter().filter_map(|(mut state, _)| {
                        self.update(op, &mut state).ok().map(|()| state)
                    }),
                );
            }
            Op::Object(ref op) => self.object_operation(op, state, next),
            _ => next.extend(self.update(op, &mut state).ok().map(|()| state)),
        }
    }

    fn is_startup(&self) -> bool {
        self.context.tables.is_startup(self.edge)
    }

    fn is_output(&self) -> bool {
        self.context.tables.is_output(self.context.module().graph.edges[self.edge.index()].span)
    }

    /// Evaluates `addr`, raises alarms if an access of `bytes` bytes there may be invalid, and
    /// returns the pointer narrowed to valid accesses. Accesses by static initialisers are not
    /// checked.
    fn checked(
        &mut self,
        state: &mut State,
        addr: ExprId,
        bytes: i64,
        write: bool,
    ) -> Result<Value, Infeasible> {
        let pointer = state.evaluate(self.context, addr);
        if self.is_startup() {
            if write {
                self.note_write(state, &pointer);
            }
            return Ok(pointer);
        }
        state.check_access(self.context, pointer, Form::constant(bytes.into()), write, self.env)
    }

    /// Handles a write through `pointer` by a static initialiser: adds the written object to
    /// `state`, and records if the object is one of the constants. Does nothing on other edges.
    fn note_write(&mut self, state: &mut State, pointer: &Value) {
        if !self.is_startup() {
            return;
        }
        let targets = state.referent(self.context, pointer).pointee.targets;
        if targets.objects().iter().any(|&object| self.context.constant(object).is_some()) {
            self.context.writes_constant.set(true);
        }
        if let Base::Declared(object) = pointer.base
            && state.memory.get(object).is_none()
            && !state.is_open
        {
            state.declare(self.context, object);
        }
    }

    /// Applies an operation that has at most one successor to `state`.
    fn update(&mut self, op: &Op, state: &mut State) -> Result<(), Infeasible> {
        let module = self.context.module();
        match *op {
            Op::Skip => {}
            Op::Havoc { var, ref origin } => {
                let value = self.arbitrary(state, var, origin);
                state.assign(self.context, var, value);
            }
            Op::Load { var, addr, region } => {
                let ty = module.vars[var.index()].ty;
                let bytes = (ty.bits / 8).into();
                let pointer = self.checked(state, addr, bytes, false)?;
                let value =
                    state.load(self.context, pointer, ty, self.context.is_pointer(var), region);
                self.note_selector(state, var, &pointer, &value);
                state.assign(self.context, var, value);
            }
            Op::Zero { addr, size, .. } => {
                let (pointer, size) =
                    (state.evaluate(self.context, addr), state.exact_value(self.context, size));
                self.note_write(state, &pointer);
                state.fill(
                    self.context,
                    pointer,
                    Value::constant(0, IntTy { bits: 8, signed: false }),
                    size,
                );
            }
            Op::Alloc { var, size, kind, .. } => {
                let is_static = kind == AllocKind::Static;
                let kind = match kind {
                    _ if Some(module.func_of(self.edge.index())) == module.stream_allocator => {
                        Kind::Stream
                    }
                    AllocKind::Library => Kind::Library,
                    AllocKind::ReadOnly => Kind::ReadOnly,
                    AllocKind::Heap => Kind::Heap,
                    _ => Kind::Stack,
                };
                let returns_pointer = |call: &&EdgeId| match module.graph.edges[call.index()].op {
                    Op::Call { callee, .. } => module.funcs[callee.index()]
                        .ret
                        .is_some_and(|it| self.context.is_pointer(it)),
                    _ => false,
                };
                let calls = self
                    .env
                    .calls
                    .iter()
                    .rev()
                    .take_while(returns_pointer)
                    .take(if kind == Kind::Stack && !is_static { 0 } else { MAX_WRAPPERS });
                let calls = Vec::from_iter(calls.copied());
                let owner = self.owners.iter().rev().nth(calls.len()).copied().flatten();
                let owner = owner.filter(|owner| {
                    kind == Kind::Heap && self.context.may_own(owner.0, self.edge, &calls)
                });
                let recent = self.context.recent(Site { edge: self.edge, calls, owner }, kind);
                let referenced =
                    if self.is_startup() && !is_static { Targets::ALL } else { Targets::default() };
                let size = state.exact_value(self.context, size);
                let pointer = state.allocate(self.context, recent, size, referenced);
                state.assign(self.context, var, pointer);
            }
            Op::Free { addr } => {
                let pointer = state.evaluate(self.context, addr);
                state.check_free(self.context, pointer, self.env)?;
                state.release(self.context, state.resolved(self.context, pointer), Flags::FREED);
            }
            Op::Unsupported { ref construct } => {
                state.pass_construct(self.context, construct);
                if construct.may_interfere() || construct.may_close_streams() {
                    self.env
                        .globals
                        .extend(ClosesStandardStream, &self.context.tables.closes_streams);
                }
            }
            Op::Assume { .. }
            | Op::Assign { .. }
            | Op::Store { .. }
            | Op::Call { .. }
            | Op::Object(_) => {
                unreachable!("these may have several successors")
            }
        }
        Ok(())
    }

    /// Suggests to later passes that states be partitioned by the cell at `pointer`, which is
    /// loaded into `var`. This applies to a constant `value` that selects a `switch` case, or a
    /// non-constant one that is tested for zero.
    fn note_selector(&self, state: &State, var: VarId, pointer: &Value, value: &Value) {
        let is_condition = match self.context.tables.roles[var.index()] {
            Role::Subject | Role::Selector if value.as_constant().is_some() => false,
            Role::Condition if value.as_constant().is_none() => true,
            _ => return,
        };
        let Some((object, offset)) =
            state.only_object(self.context, pointer).zip(pointer.form.as_constant())
        else {
            return;
        };
        let may_be_zero = state.referent(self.context, value).pointee.flags.contains(Flags::NULL)
            && !state.constraints.excludes_zero(&value.form)
            || state.flags(value).contains(Flags::NULL);
        let mut hints = self.context.hints.borrow_mut();
        let count = hints.selectors.iter().filter(|it| it.is_condition == is_condition).count();
        if self.context.constant(object).is_none()
            && count < MAX_SELECTORS
            && (may_be_zero || !is_condition)
        {
            hints.selectors.insert(Selector {
                object,
                places: Places::one(offset as i64, value.bytes()),
                is_condition,
            });
        }
    }

    /// A fresh value for a havoc of `var`. Depending on `origin` and the type, the value is
    /// uninitialised, any number, or possibly an address.
    fn arbitrary(&self, state: &mut State, var: VarId, origin: &HavocOrigin) -> Value {
        let ty = self.context.module().vars[var.index()].ty;
        let may_be_address = match origin {
            HavocOrigin::Uninitialised | HavocOrigin::Padding if !self.is_startup() => {
                return state.uninitialised_value(self.context, var);
            }
            // Code without a body may write an address byte by byte.
            HavocOrigin::Output { .. } => true,
            HavocOrigin::Unmodelled { .. } if self.context.tables.stored.contains(&var) => true,
            HavocOrigin::Nondet { function } if function.starts_with("__VERIFIER_nondet") => false,
            HavocOrigin::External(_) => false,
            HavocOrigin::ForeignTarget | HavocOrigin::NanBits | HavocOrigin::Placement => false,
            _ => {
                ty.bits >= self.context.word.bits
                    && self.context.module().vars[var.index()].float.is_none()
            }
        };
        if may_be_address || self.context.is_pointer(var) {
            state.foreign_value(self.context, var)
        } else {
            state.any_number(self.context, ty)
        }
    }

    fn object_operation(&mut self, op: &ObjectOp, mut state: State, next: &mut Vec<State>) {
        match *op {
            ObjectOp::Check(check @ Check::Access { pointer, write: false, .. })
                if self.is_output() =>
            {
                let buffer = state.evaluate(self.context, pointer);
                state.expose_contents(self.context, &buffer);
                return state.check(self.context, check, self.env, next);
            }
            ObjectOp::Check(check) => return state.check(self.context, check, self.env, next),
            ObjectOp::Copy { to, from, size, .. } => {
                let (to, from, size) = (
                    state.evaluate(self.context, to),
                    state.evaluate(self.context, from),
                    state.exact_value(self.context, size),
                );
                self.note_write(&mut state, &to);
                state.copy(self.context, to, from, size);
            }
            ObjectOp::Fill { to, value: cfa::Filling::Unmodelled { has_pointers, .. }, size } => {
                let (to, size) =
                    (state.evaluate(self.context, to), state.exact_value(self.context, size));
                let referenced = if has_pointers { Targets::ALL } else { Targets::default() };
                state.forget(self.context, &to, &size, &referenced, false);
            }
            ObjectOp::Fill { to, value: cfa::Filling::Byte(value), size } => {
                let (to, value, size) = (
                    state.evaluate(self.context, to),
                    state.evaluate(self.context, value),
                    state.exact_value(self.context, size),
                );
                self.note_write(&mut state, &to);
                state.fill(self.context, to, value, size);
            }
            ObjectOp::Query { var, pointer, query } => {
                let pointer = state.evaluate(self.context, pointer);
                // The size of an old object is asked for when it is resized.
                if query == Query::Size
                    && !pointer.is_displaced
                    && let Some(null) = state.split_off_null(self.context, &pointer)
                {
                    self.object_operation(op, null, next);
                }
                let answer = state.answer(
                    self.context,
                    self.env,
                    state.resolved(self.context, pointer),
                    query,
                    self.context.word,
                );
                state.assign(self.context, var, answer);
            }
            ObjectOp::StorageLive(object) => state.declare(self.context, Object::declared(object)),
            ObjectOp::StorageDead(address) => {
                if let Some(slot) = slot_of(self.context.module(), address) {
                    state.end_slot(self.context, slot);
                }
            }
            ObjectOp::Close(pointer) => {
                let pointer = state.evaluate(self.context, pointer);
                let targets = state.access(self.context, &pointer).targets;
                if targets.is_all
                    || targets.objects().iter().any(|&it| self.context.declared(it).is_some())
                {
                    self.env.globals.extend(ClosesStandardStream, &true);
                }
                state.end_lifetimes(self.context, &targets, Flags::FREED);
            }
            ObjectOp::When(cond, ref inner) => {
                let mut branches = Branches::default();
                state.branch(self.context, cond, &mut branches);
                let [mut unchanged, selected] = branches;
                next.append(&mut unchanged);
                return selected.into_iter().for_each(|state| self.transfer(inner, state, next));
            }
            ObjectOp::UnlessSameObject(pointers, ref inner) => {
                let [left, right] = pointers.map(|pointer| state.evaluate(self.context, pointer));
                let is_same = left.base == right.base
                    && !state.flags(&left).contains(Flags::NUMBER)
                    || state.have_same_object(self.context, &left, &right);
                if !is_same {
                    // The objects may still be the same. A havoc covers that case too.
                    if !matches!(inner, Op::Havoc { .. }) {
                        next.push(state.clone());
                    }
                    return self.transfer(inner, state, next);
                }
            }
        }
        next.push(state);
    }
}
