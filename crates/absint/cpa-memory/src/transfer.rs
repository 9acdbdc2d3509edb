// SPDX-License-Identifier: Apache-2.0
//! The successors of a state along one edge, other than a call.

use cfa::{
    AllocKind, Check, Choice, Construct, CopyShape, ExprId, ExprKind, Filling, HavocOrigin,
    ObjectOp, Op, Query, Scope, VarId,
};
use cfa_analysis::{Interference, slot_of};
use cpa_core::domain::Hypothesis;
use cpa_core::domain::{Alarms, Detail, Env};
use mem_invariants::{Heap, Kind, Release, Site};
use mem_numbers::{Form, Infeasible, Range};
use mem_values::{Flags, Values};
use numeric::Interval;

use crate::HEAP_STATE_COST;
use crate::cells::{Block, Location};
use crate::facts::{Arenas, Birth, Concurrency, Fact, Facts, Lifetime, Unions};
use crate::state::{State, Value, uninitialised};

/// The number of cases at which conditions within an expression stop splitting the state.
const MAX_CASES: usize = 4;
/// The maximum number of nodes of an expression whose inner condition splits the state.
const MAX_SPLIT_EXPRESSION: u32 = 40;

/// The heap, environment and output with which the transfer function of the current edge is
/// applied.
pub(crate) struct Transfer<'a, 'e> {
    pub(crate) heap: &'a mut Heap,
    pub(crate) env: &'a mut Env<'e>,
    /// Receives the successors.
    pub(crate) next: &'a mut Vec<State>,
}

impl State {
    /// Evaluates the expression `id`, and appends pairs of a state and a value to `cases`. Truth
    /// values and conditionals such as `c ? a : b` split the state, up to a limit.
    pub(crate) fn cases(mut self, heap: &mut Heap, id: ExprId, cases: &mut Vec<(Self, Value)>) {
        let (exprs, id) = (&heap.module().exprs, heap.tables.unplaced[id.index()]);
        let ty = exprs.ty(id);
        let is_choice = |id| exprs.is_truth(id) || matches!(exprs.get(id).kind, ExprKind::Ite(..));
        let (cond, sides) = match exprs.get(id).kind {
            ExprKind::Const(_) | ExprKind::Var(_) => (None, None),
            _ if cases.len() >= MAX_CASES || Self::is_large(heap, id) => (None, None),
            ExprKind::Ite(cond, yes, no) => (Some(cond), Some([no, yes])),
            ExprKind::Cast(operand) if is_choice(operand) => {
                let first = cases.len();
                self.cases(heap, operand, cases);
                for (state, value) in &mut cases[first..] {
                    *value = state.converted(heap, *value, ty);
                }
                return;
            }
            _ => (exprs.is_truth(id).then_some(id), None),
        };
        let Some(cond) = cond else {
            return cases.extend(self.evaluate(heap, id).ok().map(|value| (self, value)));
        };
        for (truth, mut state) in [(true, self.clone()), (false, self)] {
            match (state.assume(heap, cond, truth), sides) {
                (Err(Infeasible), _) => {}
                (Ok(()), Some(sides)) => state.cases(heap, sides[usize::from(truth)], cases),
                (Ok(()), None) => cases.push((state, Value::constant(truth.into(), ty))),
            }
        }
    }

    /// In a detailed pass, restricts this state to one outcome of a condition within the expression `id`,
    /// such as `i < n` in `ring[i < n ? i : i - n]`, and returns the state for the other outcome.
    pub(crate) fn split_within(&mut self, heap: &mut Heap, id: ExprId) -> Option<Self> {
        if heap.detail < Detail::Modes {
            return None;
        }
        let Some(cond) = inner_condition(heap, id) else { return self.split_by_sign(heap, id) };
        self.split_by(heap, cond)
    }

    /// Restricts this state to `cond` and returns the state for its negation, if both are feasible.
    pub(crate) fn split_by(&mut self, heap: &mut Heap, cond: ExprId) -> Option<Self> {
        let (mut yes, mut no) = (self.clone(), self.clone());
        yes.assume(heap, cond, true).ok()?;
        no.assume(heap, cond, false).ok()?;
        yes.numbers.propagate();
        no.numbers.propagate();
        *self = yes;
        Some(no)
    }

    fn block(&mut self, heap: &mut Heap, start: ExprId, length: Form) -> Result<Block, Infeasible> {
        let pointer = self.evaluate(heap, start)?;
        Unions::before_block(self, heap, &pointer);
        let (object, pointer) = self.as_pointer(heap, pointer);
        self.note_access(heap, object);
        Arenas::on_block_access(self, heap, Block { object, offset: pointer.form, length });
        Ok(Block { object, offset: pointer.form, length })
    }
}

/// Whether an expression has conditions by which [`State::cases`] would split a state.
fn has_cases(heap: &Heap, mut id: ExprId) -> bool {
    let exprs = &heap.module().exprs;
    loop {
        id = heap.tables.unplaced[id.index()];
        match exprs.get(id).kind {
            ExprKind::Cast(operand) => id = operand,
            ExprKind::Ite(..) => return true,
            ExprKind::Const(_) | ExprKind::Var(_) => return false,
            _ => return exprs.is_truth(id),
        }
    }
}

/// The first condition that selects a value within the expression `id`, as in `c ? a : b` or
/// `n + (r > 0)`, unless the expression is large.
fn inner_condition(heap: &Heap, id: ExprId) -> Option<ExprId> {
    let (exprs, id) = (&heap.module().exprs, heap.tables.unplaced[id.index()]);
    match exprs.get(id).kind {
        _ if heap.tables.tree_sizes[id.index()] > MAX_SPLIT_EXPRESSION => None,
        ExprKind::Ite(cond, ..) => Some(cond),
        ExprKind::Binary(_, _, right) if matches!(exprs.get(right).kind, ExprKind::Cmp(..)) => {
            Some(right)
        }
        _ => exprs.operands(id).find_map(|operand| inner_condition(heap, operand)),
    }
}

impl Transfer<'_, '_> {
    /// Appends the successors of `state` under `op`.
    pub(crate) fn transfer(&mut self, op: &Op, mut state: State) -> Result<(), Infeasible> {
        if self.heap.detail >= Detail::Modes
            && let Some(other) =
                op.operands().into_iter().find_map(|id| state.split_within(self.heap, id))
        {
            _ = self.apply_to_cases(op, other);
        }
        self.apply_to_cases(op, state)
    }

    /// Applies `op` to each case of `state` that the facts distinguish.
    fn apply_to_cases(&mut self, op: &Op, mut state: State) -> Result<(), Infeasible> {
        let Some(cases) = Facts::cases_before(&mut state, self.heap, op) else {
            return self.apply(op, state);
        };
        for case in cases {
            _ = self.apply(op, case);
        }
        Ok(())
    }

    fn apply(&mut self, op: &Op, mut state: State) -> Result<(), Infeasible> {
        steps::charge(HEAP_STATE_COST, state.objects.len() + state.cells.len());
        let heap = &mut *self.heap;
        if heap.detail >= Detail::Modes
            && let Some(&stride) = heap.tables.strides.get(&heap.edge)
            && let Some(cases) = state.by_values(stride)
        {
            // The product is linear in each case.
            cases.into_iter().for_each(|case| _ = self.apply(op, case));
            return Ok(());
        }
        match *op {
            Op::Skip => {}
            Op::Assume { cond, truth } => state.assume(heap, cond, truth)?,
            Op::Assign { value, .. } | Op::Store { value, .. } if has_cases(heap, value) => {
                let is_initialised = state.is_initialised(heap, value)?;
                let mut cases = Vec::new();
                state.cases(heap, value, &mut cases);
                for (mut state, value) in cases {
                    if self.put(op, &mut state, Value { is_initialised, ..value }).is_ok() {
                        self.next.push(state);
                    }
                }
                return Ok(());
            }
            Op::Assign { value, .. } | Op::Store { value, .. } => {
                let is_initialised = state.is_initialised(heap, value)?;
                let value = state.evaluate(heap, value)?;
                self.put(op, &mut state, Value { is_initialised, ..value })?;
            }
            Op::Havoc { var, ref origin } => {
                let mut value = self.arbitrary(&mut state, var, origin);
                if !is_indeterminate(self.heap, origin) {
                    value = value.initialised(self.heap);
                }
                state.assign(self.heap, var, value)?;
            }
            Op::Load { var, addr, .. } => {
                let (ty, is_pointer) =
                    (heap.module().vars[var.index()].ty, heap.tables.is_pointer[var.index()]);
                let (pointer, bytes) =
                    (state.evaluate(heap, addr)?, Form::constant((ty.bits / 8).into()));
                let (object, offset) =
                    state.check_access(heap, pointer, bytes, false, self.env.alarms)?;
                let may_stray = state.may_stray(heap, object, &offset, &bytes);
                let old_objects = state.objects.len();
                let mut value = state.load(heap, object, offset, ty, is_pointer)?;
                state.narrow_by(heap, value, heap.estimates.results.get(&heap.edge), old_objects);
                state.assume_hypothesis(heap, value, None)?;
                if may_stray && value.object.is_none() && !is_pointer {
                    value = state.any_number(ty);
                }
                let location = Location { object, offset, bytes: value.bytes() };
                if heap.tables.is_stored.contains(var.index()) {
                    value = state.as_copied(heap, location, value);
                }
                if is_pointer
                    && !Concurrency::is_atomic_access(&state, heap)
                    && let Some((address, mut null)) = state.split_by_device(heap, location)
                {
                    value = address;
                    if null.assign(heap, var, Value::constant(0, ty).initialised(heap)).is_ok() {
                        self.next.push(null);
                    }
                }
                state.note_selector(heap, location, var, value);
                state.assign(heap, var, value)?;
                Facts::after_load(&mut state, heap, location, value, self.next)?;
            }
            Op::Zero { addr, size, .. } => {
                let length = state.exact_value(heap, size)?;
                let block = state.block(heap, addr, length)?;
                state.fill(heap, block, Values::only(Flags::ZERO));
            }
            Op::Alloc { var, size, kind, .. } => {
                let size = state.exact_value(heap, size)?;
                let pointer = self.allocate(&mut state, size, kind);
                state.assign(self.heap, var, pointer)?;
            }
            Op::Free { addr } => {
                let pointer = state.evaluate(heap, addr)?;
                if let Some(object) = state.check_free(heap, pointer, self.env.alarms)? {
                    state.release(heap, object, Release::Heap);
                    Facts::on_lifetime(&mut state, heap, Lifetime::Disposal(object));
                }
            }
            Op::Unsupported { construct: Construct::Spawn } if heap.threads.are_analysed => {}
            Op::Unsupported { ref construct } => self.pass_construct(&mut state, construct)?,
            Op::Object(ref op) => return self.object_operation(op, state),
            Op::Call { .. } => unreachable!("calls are entered and left"),
        }
        self.next.push(state);
        Ok(())
    }

    /// Executes the assignment or store `op`, whose right-hand side has been evaluated to `value`.
    /// The address of a store is checked first.
    fn put(&mut self, op: &Op, state: &mut State, value: Value) -> Result<(), Infeasible> {
        let heap = &mut *self.heap;
        match *op {
            Op::Assign { var, .. } => state.assign(heap, var, value)?,
            // The null pointer at the end of a vector is implied.
            Op::Store { .. } if creates_vector(heap) => {}
            Op::Store { addr, .. } => {
                let (pointer, bytes) =
                    (state.evaluate(heap, addr)?, Form::constant(value.bytes().into()));
                // An initialiser may write to a constant.
                let write = !heap.tables.startup.contains(heap.edge.index());
                let alarms: &mut dyn Alarms = self.env.alarms;
                let (object, offset) = state.check_access(heap, pointer, bytes, write, alarms)?;
                let location = Location { object, offset, bytes: value.bytes() };
                if heap.threads.are_analysed {
                    state.store_in_thread(heap, location, value, self.next)?;
                } else {
                    state.store(heap, object, offset, value)?;
                }
            }
            _ => unreachable!("only these have a value"),
        }
        Arenas::after_assignment(state, heap, self.env.calls);
        Ok(())
    }

    fn allocate(&mut self, state: &mut State, size: Form, kind: AllocKind) -> Value {
        let heap = &mut *self.heap;
        let birth = Birth::Allocated(kind);
        let kind = match kind {
            _ if creates_vector(heap) => AllocKind::Arguments,
            // Without its strings, `argv` is as unknown as the vector of the environment.
            AllocKind::Arguments if !heap.tables.has_argument_strings => AllocKind::Stack,
            _ => kind,
        };
        let site = match kind {
            AllocKind::Stack | AllocKind::VariableLength => Site::of(heap.edge, kind),
            _ => heap.site(self.env.calls, kind),
        };
        let class = heap.class_of_site(site);
        let class = heap.sets.representative(class);
        let flags = match kind {
            // Each element that the program may read gets a string, or is the null pointer at the end.
            AllocKind::Arguments => Flags::empty(),
            AllocKind::Stack if heap.tables.startup.contains(heap.edge.index()) => Flags::WILD,
            _ if kind.is_supplied() => Flags::NUMBER,
            _ => heap.indeterminate(),
        };
        state.allocate(heap, class, size, flags, birth).initialised(heap)
    }

    /// A fresh value for a havoc of `var`. Depending on `origin` and the type, the value is
    /// indeterminate, any number, or a foreign pointer.
    fn arbitrary(&mut self, state: &mut State, var: VarId, origin: &HavocOrigin) -> Value {
        let heap = &mut *self.heap;
        let ty = heap.module().vars[var.index()].ty;
        let is_word = ty.bits >= heap.word.bits && heap.module().vars[var.index()].float.is_none();
        let may_be_address = match origin {
            _ if is_indeterminate(heap, origin) => {
                if heap.tables.is_stored.contains(var.index()) {
                    return state.stray_pointer(heap, Flags::UNDEFINED, ty);
                }
                return state.uninitialised(heap, var);
            }
            HavocOrigin::Nondet { function }
                if heap.hypothesis == Some(Hypothesis::AllocationsSucceed)
                    && Choice::of(function) == Some(Choice::AllocationFailure) =>
            {
                return Value::constant(0, ty);
            }
            // Code without a body may write an address byte by byte.
            HavocOrigin::Output { .. } => true,
            HavocOrigin::Nondet { function } => {
                is_word
                    && !function.starts_with("__VERIFIER_nondet")
                    && Choice::of(function).is_none()
            }
            HavocOrigin::Uninitialised => is_word && !heap.module().vars[var.index()].temporary,
            _ => false,
        };
        // Most variables that no file defines are never read, and then expose nothing.
        let is_undefined_word = may_be_address
            && ty.bits == heap.word.bits
            && heap.tables.startup.contains(heap.edge.index());
        if heap.tables.is_pointer[var.index()] || is_undefined_word {
            return state.stray_pointer(heap, Flags::FOREIGN | Flags::ZERO, ty);
        }
        if may_be_address {
            heap.expose_all();
        }
        state.any_number(ty)
    }

    fn pass_construct(
        &mut self,
        state: &mut State,
        construct: &Construct,
    ) -> Result<(), Infeasible> {
        let heap = &mut *self.heap;
        if let Some(&pointer) = heap.tables.callees.get(&heap.edge) {
            let pointer = state.evaluate(heap, pointer)?;
            let has_targets = pointer.object.is_some_and(|it| !state.object(it).targets.is_empty());
            let may_be_code = has_targets && heap.tables.may_execute_data
                || pointer.object.is_some_and(|it| state.is_anonymous(heap, it));
            let flags = state.pointer_flags(&pointer);
            // The addresses of a ROM among the devices count as having no object.
            let may_be_rom =
                flags.contains(Flags::UNDEFINED) && !heap.module().device_memory.is_empty();
            let is_data = pointer.object.is_some_and(|it| state.leads_to_no_other_code(heap, it));
            if !may_be_code && !may_be_rom && (is_data || !flags.intersects(Flags::WILD)) {
                // It is no function, so the call is undefined.
                return Err(Infeasible);
            }
        }
        // With fields, shared memory is reached only by wild pointers, and each access through one raises alarms.
        if matches!(construct, Construct::Trap(_)) || construct.only_detaches() && heap.has_fields()
        {
            return Ok(());
        }
        if Interference::is_start(construct) {
            heap.note_unanalysed_start();
        }
        let closes_streams = construct.may_close_streams() || !construct.is_call();
        let damage = heap.tables.interference.of_construct(construct);
        state.pass_call(heap, damage, closes_streams);
        if !construct.is_call() {
            let scope = Scope::Local(heap.module().func_of(heap.edge.index()));
            let vars = heap.module().vars.iter().enumerate().filter(|(_, var)| var.scope == scope);
            for (index, var) in vars {
                let value = if var.ty.bits == heap.word.bits {
                    state.stray_pointer(heap, Flags::FOREIGN | Flags::ZERO, var.ty)
                } else {
                    state.any_number(var.ty)
                };
                state.set_local(VarId::new(index), value);
            }
        }
        Ok(())
    }

    fn object_operation(&mut self, op: &ObjectOp, mut state: State) -> Result<(), Infeasible> {
        let heap = &mut *self.heap;
        match *op {
            ObjectOp::Check(check @ Check::Access { pointer, bytes, .. })
                if heap.tables.outputs.contains(&heap.edge) =>
            {
                let length = state.exact_value(heap, bytes)?;
                let block = state.block(heap, pointer, length)?;
                state.expose_contents(heap, block);
                return state.check(heap, check, self.env.alarms, self.next);
            }
            ObjectOp::Check(check) => match Facts::check(&mut state, heap, check, self.env) {
                Some(outcome) => outcome?,
                None => return state.check(heap, check, self.env.alarms, self.next),
            },
            ObjectOp::Copy { to, from, size, ref shape } => {
                let length = state.exact_value(heap, size)?;
                let blocks = [state.block(heap, to, length)?, state.block(heap, from, length)?];
                match *shape {
                    CopyShape::Units(unit) => state.copy(heap, blocks, unit.into(), false),
                    CopyShape::Prefix(_) => state.copy(heap, blocks, 1, true),
                }
            }
            ObjectOp::Fill { to, ref value, size } => {
                let length = state.exact_value(heap, size)?;
                let block = state.block(heap, to, length)?;
                let mut byte = match *value {
                    Filling::Unmodelled { has_pointers: true, .. } => Values::only(Flags::WILD),
                    Filling::Unmodelled { .. } => Values::only(Flags::NUMBER),
                    Filling::Byte(byte) => {
                        let byte = state.exact_value(heap, byte)?;
                        let range: Range = state.numbers.range(&byte);
                        let is_byte = range.interval.leq(Interval::new(-128, 255));
                        if is_byte { Values::numbers(range) } else { Values::only(Flags::NUMBER) }
                    }
                };
                let is_initialised = match *value {
                    Filling::Unmodelled { is_partial, .. } => !is_partial,
                    Filling::Byte(byte) => state.is_initialised(heap, byte)?,
                };
                if !is_initialised {
                    byte.flags |= uninitialised(heap);
                }
                state.fill(heap, block, byte);
            }
            ObjectOp::Query { var, pointer, query } => {
                let pointer = state.evaluate(heap, pointer)?;
                // The size of an old object is asked for when it is resized.
                if query == Query::Size
                    && state.pointer_flags(&pointer) - Flags::DANGLING == Flags::ZERO
                    && pointer.object.is_some()
                {
                    let mut null = state.clone();
                    let zero = Value::constant(0, heap.word).initialised(heap);
                    if null.assume_null(pointer).and_then(|()| null.assign(heap, var, zero)).is_ok()
                    {
                        self.next.push(null);
                    }
                    state.assume_not_null(pointer)?;
                }
                let answer = state.answer(heap, pointer, query)?;
                state.assign(heap, var, answer.initialised(heap))?;
            }
            ObjectOp::StorageLive(object) => state.declare(heap, object),
            ObjectOp::StorageDead(address) => {
                if let Some(slot) = slot_of(heap.module(), address) {
                    state.end_slot(heap, slot);
                }
            }
            ObjectOp::Close(pointer) => {
                let pointer = state.evaluate(heap, pointer)?;
                let (object, _) = state.as_pointer(heap, pointer);
                state.release(heap, object, Release::Allocated);
                if !state.has_class(heap, object, |class| class.kind == Kind::Heap) {
                    Facts::on_lifetime(&mut state, heap, Lifetime::Disposal(object));
                }
            }
            ObjectOp::When(cond, ref inner) => {
                let mut selected = state.clone();
                if selected.assume(heap, cond, true).is_ok() {
                    _ = self.transfer(inner, selected);
                }
                state.assume(self.heap, cond, false)?;
            }
            ObjectOp::UnlessSameObject([left, right], ref inner) => {
                let (left, right) = (state.evaluate(heap, left)?, state.evaluate(heap, right)?);
                let is_same = match (left.object, right.object) {
                    (Some(one), Some(other)) => {
                        one == other || state.have_same_object(heap, [one, other])
                    }
                    (one, other) => {
                        one == other
                            && left.as_constant().is_some()
                            && right.as_constant().is_some()
                    }
                };
                if !is_same {
                    // The objects may still be the same. A havoc covers that case too.
                    if !matches!(inner, Op::Havoc { .. }) {
                        self.next.push(state.clone());
                    }
                    return self.transfer(inner, state);
                }
            }
        }
        self.next.push(state);
        Ok(())
    }
}

/// Whether the current edge belongs to the helper by which the models of the library allocate a
/// vector of pointers that ends with a null pointer. Such a vector is described like `argv`.
fn creates_vector(heap: &Heap) -> bool {
    let module = heap.module();
    let func = module.func_of(heap.edge.index());
    heap.has_fields() && module.model_name(func) == Some("__new_vector")
}

/// Whether a havoc with `origin` at the current edge stands for a value that was never written.
fn is_indeterminate(heap: &Heap, origin: &HavocOrigin) -> bool {
    matches!(origin, HavocOrigin::Uninitialised | HavocOrigin::Padding)
        && !heap.tables.startup.contains(heap.edge.index())
}
