// SPDX-License-Identifier: Apache-2.0
//! The successors of a state along one edge, other than a branch or a call.

use cfa::objects::Query;
use cfa::{AllocKind, ExprId, HavocOrigin, IntTy, ObjectOp, Op, VarId};

use crate::assume::Branches;
use crate::blocks::Role;
use crate::constraints::Infeasible;
use crate::contents::Places;
use crate::context::{Kind, Selector, Site};
use crate::findings::Recorder;
use crate::form::Form;
use crate::iterator::Pass;
use crate::state::State;
use crate::value::{Base, Flags, Targets, Value};

/// The most calls that tell the objects of one allocation edge apart.
const MAX_WRAPPERS: usize = 4;
/// The most cells that partition states.
const MAX_SELECTORS: usize = 6;

impl<'c> Pass<'c> {
    fn recorder(&mut self, edge: usize) -> Recorder<'_, 'c> {
        let call = self.user_call();
        Recorder { log: &mut self.log, obligations: &self.findings.obligations, edge, call }
    }

    /// Appends the successors of a state for an operation that belongs to an edge.
    pub(crate) fn transfer(
        &mut self,
        edge: usize,
        op: &Op,
        mut state: State<'c>,
        next: &mut Vec<State<'c>>,
    ) {
        match *op {
            Op::Assign { var, .. } | Op::Havoc { var, .. }
                if !self.context.tables.is_read[var.index()] =>
            {
                next.push(state)
            }
            Op::Assume { cond, truth } => {
                let mut branches = Branches::default();
                state.branch(cond, &mut branches);
                next.append(&mut branches[usize::from(truth)]);
            }
            Op::Assign { var, value } => {
                let mut cases = Vec::new();
                match self.functions.strides.get(&edge).filter(|_| self.precision.has_modes) {
                    Some(&stride) => {
                        let states = state.by_values(stride).into_iter();
                        states.for_each(|state| state.cases(value, &mut cases));
                    }
                    None => state.cases(value, &mut cases),
                }
                for (mut state, value) in cases {
                    state.assign(var, value);
                    next.push(state);
                }
            }
            Op::Store { addr, value, region } => {
                let mut cases = Vec::new();
                if state.has_choice(addr) {
                    state.cases(addr, &mut cases);
                    cases.iter_mut().for_each(|case| case.1 = case.0.evaluate(value));
                } else {
                    state.cases(value, &mut cases);
                }
                for (mut state, value) in cases {
                    if let Ok(pointer) = self.checked(edge, &mut state, addr, value.bytes(), true) {
                        state.store(pointer, value, Some(region));
                        next.push(state);
                    }
                }
            }
            Op::Load { addr, .. } if state.has_choice(addr) => {
                let mut cases = Vec::new();
                state.cases(addr, &mut cases);
                next.extend(cases.into_iter().filter_map(|(mut state, _)| {
                    self.update(edge, op, &mut state).ok().map(|()| state)
                }));
            }
            Op::Object(ref op) => self.object_operation(edge, op, state, next),
            _ => next.extend(self.update(edge, op, &mut state).ok().map(|()| state)),
        }
    }

    /// The value of an address in the executions in which an access there is valid.
    fn checked(
        &mut self,
        edge: usize,
        state: &mut State<'c>,
        addr: ExprId,
        bytes: i64,
        write: bool,
    ) -> Result<Value, Infeasible> {
        let pointer = state.evaluate(addr);
        if self.startup.contains(edge) {
            if write {
                self.note_write(edge, state, &pointer);
            }
            return Ok(pointer);
        }
        state.check_access(pointer, Form::constant(bytes.into()), write, &mut self.recorder(edge))
    }

    /// Notes that the program defines the global object of a pointer, if an initialiser writes it.
    fn note_write(&mut self, edge: usize, state: &mut State<'c>, pointer: &Value) {
        if !self.startup.contains(edge) {
            return;
        }
        let targets = state.referent(pointer).pointee.targets;
        self.writes_constant |=
            targets.objects().iter().any(|&object| self.context.constant(object).is_some());
        if let Base::Declared(object) = pointer.base
            && state.memory.get(object).is_none()
            && !state.is_open
        {
            state.declare(object);
        }
    }

    /// The operations that have at most one successor.
    fn update(&mut self, edge: usize, op: &Op, state: &mut State<'c>) -> Result<(), Infeasible> {
        let (context, module) = (self.context, self.context.module);
        match *op {
            Op::Skip => {}
            Op::Havoc { var, ref origin } => {
                let value = self.arbitrary(edge, state, var, origin);
                state.assign(var, value);
            }
            Op::Load { var, addr, region } => {
                let ty = module.vars[var.index()].ty;
                let bytes = (ty.bits / 8).into();
                let pointer = self.checked(edge, state, addr, bytes, false)?;
                let value = state.load(pointer, ty, context.is_pointer(var), region);
                self.note_selector(state, var, &pointer, &value);
                state.assign(var, value);
            }
            Op::Zero { addr, size, .. } => {
                let (pointer, size) = (state.evaluate(addr), state.exact_value(size));
                self.note_write(edge, state, &pointer);
                state.fill(pointer, Value::constant(0, IntTy { bits: 8, signed: false }), size);
            }
            Op::Alloc { var, size, kind, .. } => {
                let is_static = kind == AllocKind::Static;
                let kind = match kind {
                    _ if Some(module.func_of(edge)) == module.stream_allocator => Kind::Stream,
                    AllocKind::Heap => Kind::Heap,
                    _ => Kind::Stack,
                };
                let returns_pointer = |call: &&usize| match module.graph.edges[**call].op {
                    Op::Call { callee, .. } => {
                        module.funcs[callee.index()].ret.is_some_and(|it| context.is_pointer(it))
                    }
                    _ => false,
                };
                let calls = self
                    .calls
                    .iter()
                    .rev()
                    .take_while(returns_pointer)
                    .take(if kind == Kind::Stack && !is_static { 0 } else { MAX_WRAPPERS });
                let calls = Vec::from_iter(calls.copied());
                let owner = self.owners.iter().rev().nth(calls.len()).copied().flatten();
                let owner = owner
                    .filter(|owner| kind == Kind::Heap && context.may_own(owner.0, edge, &calls));
                let recent = context.recent(Site { edge, calls, owner }, kind);
                let referenced = if self.startup.contains(edge) && !is_static {
                    Targets::ALL
                } else {
                    Targets::default()
                };
                let size = state.exact_value(size);
                let pointer = state.allocate(recent, size, referenced);
                state.assign(var, pointer);
            }
            Op::Free { addr } => {
                let pointer = state.evaluate(addr);
                state.check_free(pointer, &mut self.recorder(edge))?;
                state.release(state.resolved(pointer), Flags::FREED);
            }
            Op::Unsupported { .. } => {
                state.clobber();
                state.end_lifetimes(&Targets::ALL, Flags::FREED);
                *state.frame_mut() = Default::default();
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

    /// Notes that a cell may be worth partitioning by, if it holds a constant that is then tested.
    fn note_selector(&self, state: &State<'c>, var: VarId, pointer: &Value, value: &Value) {
        let is_condition = match self.functions.roles[var.index()] {
            Role::Subject | Role::Selector if value.as_constant().is_some() => false,
            Role::Condition if value.as_constant().is_none() => true,
            _ => return,
        };
        let Some((object, offset)) = state.only_object(pointer).zip(pointer.form.as_constant())
        else {
            return;
        };
        let may_be_zero = state.referent(value).pointee.flags.contains(Flags::NULL)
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

    /// The value of a havoc.
    fn arbitrary(
        &self,
        edge: usize,
        state: &mut State<'c>,
        var: VarId,
        origin: &HavocOrigin,
    ) -> Value {
        let (context, ty) = (self.context, self.context.module.vars[var.index()].ty);
        let may_be_address = match origin {
            HavocOrigin::Uninitialised | HavocOrigin::Padding if !self.startup.contains(edge) => {
                return state.uninitialised_value(var);
            }
            // Code without a body may write an address byte by byte.
            HavocOrigin::Output { .. } => true,
            HavocOrigin::Nondet { function } if function.starts_with("__VERIFIER_nondet") => false,
            HavocOrigin::External(_) => false,
            HavocOrigin::ForeignTarget | HavocOrigin::NanBits | HavocOrigin::Placement => false,
            _ => {
                ty.bits >= context.word.bits && context.module.vars[var.index()].float.is_none()
                    || self.is_in_stub(edge)
            }
        };
        if may_be_address || context.is_pointer(var) {
            state.foreign_value(var)
        } else {
            state.any_number(ty)
        }
    }

    /// Whether the value of a havoc is stored at once, as in the code for an undefined function.
    fn is_in_stub(&self, edge: usize) -> bool {
        let edges = &self.context.module.graph.edges;
        edges
            .get(edge + 1)
            .is_some_and(|next| next.src == edges[edge].dst && matches!(next.op, Op::Store { .. }))
            && matches!(edges[edge].op, Op::Havoc { origin: HavocOrigin::Unmodelled { .. }, .. })
    }

    fn object_operation(
        &mut self,
        edge: usize,
        op: &ObjectOp,
        mut state: State<'c>,
        next: &mut Vec<State<'c>>,
    ) {
        match *op {
            ObjectOp::Check(check) => return state.check(check, &mut self.recorder(edge), next),
            ObjectOp::Copy { to, from, size, .. } => {
                let (to, from, size) =
                    (state.evaluate(to), state.evaluate(from), state.exact_value(size));
                self.note_write(edge, &mut state, &to);
                state.copy(to, from, size);
            }
            ObjectOp::Fill { to, value, size } => {
                let (to, value, size) =
                    (state.evaluate(to), state.evaluate(value), state.exact_value(size));
                self.note_write(edge, &mut state, &to);
                state.fill(to, value, size);
            }
            ObjectOp::Query { var, pointer, query } => {
                let pointer = state.evaluate(pointer);
                // The size of an old object is asked for when it is resized.
                if query == Query::Size
                    && !pointer.is_displaced
                    && let Some(null) = state.split_off_null(&pointer)
                {
                    self.object_operation(edge, op, null, next);
                }
                let answer = state.answer(state.resolved(pointer), query, self.context.word);
                state.assign(var, answer);
            }
            ObjectOp::StorageLive(object) => state.declare(object.index() as u32),
            ObjectOp::StorageDead(pointer) => {
                let pointer = state.evaluate(pointer);
                // It is uninitialised if the lifetime has not started.
                if matches!(pointer.base, Base::Symbol(_))
                    && !state.referent(&pointer).pointee.targets.is_empty()
                {
                    state.release(pointer, Flags::OUT_OF_SCOPE);
                }
            }
            ObjectOp::Close(pointer) => {
                let pointer = state.evaluate(pointer);
                let targets = state.access(&pointer).targets;
                if targets.is_all
                    || targets.objects().iter().any(|&it| self.context.declared(it).is_some())
                {
                    self.context.hints.borrow_mut().closes_standard_stream = true;
                }
                state.end_lifetimes(&targets, Flags::FREED);
            }
            ObjectOp::When(cond, ref inner) => {
                let mut branches = Branches::default();
                state.branch(cond, &mut branches);
                let [mut unchanged, selected] = branches;
                next.append(&mut unchanged);
                return selected
                    .into_iter()
                    .for_each(|state| self.transfer(edge, inner, state, next));
            }
            ObjectOp::UnlessSameObject(pointers, ref inner) => {
                let [left, right] = pointers.map(|pointer| state.evaluate(pointer));
                let is_same = left.base == right.base
                    && !state.flags(&left).contains(Flags::NUMBER)
                    || state.have_same_object(&left, &right);
                if !is_same {
                    // The objects may still be the same. A havoc covers that case too.
                    if !matches!(inner, Op::Havoc { .. }) {
                        next.push(state.clone());
                    }
                    return self.transfer(edge, inner, state, next);
                }
            }
        }
        next.push(state);
    }
}
