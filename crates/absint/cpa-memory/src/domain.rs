// SPDX-License-Identifier: Apache-2.0
//! The domain value, its lattice operations and its passes.

use std::hash::Hasher;
use std::sync::Arc;

use cfa::{
    CheckedModule, EdgeId, ExprId, Exprs, Fault, FuncId, NodeId, Op, Program, Span, Step, VarId,
};
use cfa_analysis::Damage;
use cpa_core::PartitionKey;
use cpa_core::domain::{Alarms, Cfg, Detail, Domain, Env, Estimates, Level, Passes, Unknowns};
use mem_invariants::threads::SharedObject;
use mem_invariants::{Heap, Statement};
use mem_numbers::{Form, Infeasible, Purpose};
use mem_tables::Tables;
use mem_values::{Flags, Layers};
use rustc_hash::FxHasher;

use crate::facts::{Fact, Facts, Leaks, Shapes};
use crate::state::{Cell, Frame, State, Value};
use crate::transfer::Transfer;
use crate::unanalysed::background;
use crate::visibility::uses_memory;

/// The number of symbols or objects beyond which a state is garbage-collected.
const MAX_GARBAGE: usize = 250;
/// The number of widenings at a loop head from which each result is normalised by a further join,
/// so that the inclusion test recognises the fixpoint. Few loops need this many.
const LATE_WIDENING: u32 = 6;

/// Whether the module `checked` starts threads, and the domain can allow for all that they do.
pub fn analyses_threads(checked: &CheckedModule) -> bool {
    mem_tables::analyses_threads(checked)
}

/// The abstract domain that describes the heap of one module by invariants of fields. A state is
/// meaningful only with the domain that made it, and within one pass.
#[derive(Clone)]
pub struct MemoryDomain {
    pub(crate) cfg: Cfg,
    pub(crate) heap: Heap,
    /// The layers that are switched on, except in a modular pass.
    layers: Layers,
    /// Whether the passes over the whole program analyse its threads.
    with_threads: bool,
}

impl MemoryDomain {
    /// What holds in all of the `states` about what is in scope at a `place`.
    pub fn statements(&self, states: &[&State], place: Span) -> Vec<Statement> {
        crate::export::statements(states, &self.heap, place)
    }

    /// Creates the domain for the module `checked`, with all layers.
    pub fn of(checked: &Arc<CheckedModule>) -> Self {
        let heap = Heap::new(Arc::clone(checked), Arc::new(Tables::new(checked)));
        Self {
            cfg: Cfg::Module(Arc::clone(checked)),
            heap,
            layers: Layers::all(),
            with_threads: false,
        }
    }

    /// Lets the passes over the whole program analyse its threads, which otherwise may do anything.
    /// That needs a solver with calling contexts, and without saved fixpoints.
    #[must_use]
    pub fn with_threads(self) -> Self {
        Self { with_threads: analyses_threads(&self.heap.ir), ..self }
    }

    /// The objects that the latest pass has found to be accessed by several threads.
    pub fn shared_objects(&self) -> Vec<SharedObject> {
        self.heap.shared_objects()
    }

    /// The static properties of the module.
    pub fn tables(&self) -> &Arc<Tables> {
        &self.heap.tables
    }

    /// Restricts the following passes to some `layers`.
    #[must_use]
    pub fn with_layers(self, layers: Layers) -> Self {
        Self { layers, ..self }
    }

    /// A key for how a function ends in `state`: by a non-local jump or not, and with what kind of
    /// result. A function without a result (`is_void`) may store its error code in an `int` of its
    /// caller instead.
    pub(crate) fn outcome(&self, state: &State, is_void: bool) -> u64 {
        let heap = &self.heap;
        let key = heap.statuses_among(&state.changes.set);
        let is_result = |entry: &&(VarId, Value)| match heap.module().vars[entry.0.index()].scope {
            cfa::Scope::Local(func) => heap.module().funcs[func.index()].ret == Some(entry.0),
            cfa::Scope::Global => false,
        };
        let result = state.frame().iter().find(is_result).map(|entry| state.resolved(entry.1));
        let is_code = |cell: &&Cell| {
            let object = state.object(cell.object);
            cell.value.bytes() == 4
                && object.room == Form::constant(4)
                && heap.sets.get(object.targets).iter().all(|target| heap.is_local(target.class))
        };
        let result =
            if is_void { state.cells.iter().rfind(is_code).map(|cell| cell.value) } else { result };
        let kind = match result.and_then(|result| result.as_constant()) {
            _ if key != 0 => 0,
            Some(0) => 1,
            Some(..0) => 2,
            _ => 0,
        };
        key << 2 | kind
    }

    fn move_to(&mut self, edge: EdgeId, env: &Env<'_>) {
        let module = self.heap.module();
        let is_users = |edge: &EdgeId| !module.is_model(module.func_of(edge.index()));
        let users_edge = env.calls.iter().copied().chain([edge]).rfind(is_users);
        (self.heap.edge, self.heap.users_edge) = (edge, users_edge.unwrap_or(edge));
        self.heap.background = background(&self.heap, env.calls, edge);
    }

    fn enter(
        &mut self,
        mut state: State,
        func: FuncId,
        args: &[ExprId],
    ) -> Result<State, Infeasible> {
        let mut frame = Frame::with_capacity(args.len());
        for (&param, &arg) in self.cfg.func(func).params.iter().zip(args) {
            let is_initialised = state.is_initialised(&mut self.heap, arg)?;
            let value = state.evaluate(&mut self.heap, arg)?;
            frame.push((param, Value { ty: self.cfg.var(param).ty, is_initialised, ..value }));
        }
        frame.sort_unstable_by_key(|entry| entry.0);
        state.frames.push(frame);
        state.call = Some(self.heap.edge);
        Ok(state)
    }

    fn leave(
        &mut self,
        mut state: State,
        func: FuncId,
        result: Option<VarId>,
    ) -> Result<State, Infeasible> {
        let value = self.cfg.func(func).ret.and_then(|ret| state.local(ret));
        state.frames.pop();
        state.call = None;
        Facts::after_leave(&mut state, &mut self.heap, func, value)?;
        if let Some(result) = result {
            let value = value.unwrap_or_else(|| state.uninitialised(&self.heap, result));
            state.assign(&mut self.heap, result, value)?;
        }
        Ok(state)
    }
}

impl Domain for MemoryDomain {
    const NAME: &str = "memory";
    type State = State;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    fn top(&mut self) -> State {
        let mut state = self.initial();
        state.pass_call(&mut self.heap, Damage::All, true);
        state
    }

    fn initial(&mut self) -> State {
        let mut state = State::empty(2);
        state.initialise_kernel(&mut self.heap);
        state
    }

    fn post(&mut self, env: &mut Env<'_>, mut state: State, step: Step, next: &mut Vec<State>) {
        let edge = step.edge();
        if self.heap.tables.redundant.contains(edge.index()) {
            return next.push(state);
        }
        let ir = Arc::clone(&self.heap.ir);
        self.move_to(edge, env);
        state.suffer_background(&mut self.heap);
        if state.objects.len() > 2 * MAX_GARBAGE && edge.index().is_multiple_of(MAX_GARBAGE) {
            // One block may initialise a large table of addresses.
            self.collect_garbage(&mut state, true);
        }
        let (first, before) = (next.len(), state.footprint());
        match (step, &ir.module.graph.edges[edge.index()].op) {
            (Step::Edge(_), op) => {
                _ = Transfer { heap: &mut self.heap, env, next }.transfer(op, state)
            }
            (Step::Enter(_), op @ Op::Call { callee, args, .. }) => {
                let cases = Facts::cases_before(&mut state, &mut self.heap, op);
                let mut enter = |state| {
                    if let Ok(mut state) = self.enter(state, *callee, args)
                        && Facts::after_enter(&mut state, &mut self.heap, *callee, env.calls, next)
                            .is_ok()
                    {
                        next.push(state);
                    }
                };
                match cases {
                    Some(cases) => cases.into_iter().for_each(enter),
                    None => enter(state),
                }
            }
            (Step::Leave(_), &Op::Call { callee, result, .. }) => {
                next.extend(self.leave(state, callee, result))
            }
            _ => unreachable!("only calls are entered and left"),
        }
        self.heap.threads.is_wild_step = false;
        for state in &mut next[first..] {
            if state.is_concurrent(&self.heap)
                && (uses_memory(&self.heap, edge) || state.footprint() != before)
            {
                state.let_threads_run(&mut self.heap);
            }
        }
    }

    fn branch(
        &mut self,
        env: &mut Env<'_>,
        mut state: State,
        edges @ [edge, _]: [EdgeId; 2],
        next: &mut [Vec<State>; 2],
    ) {
        let Op::Assume { cond, .. } = self.cfg.edge(edge).op else {
            unreachable!("only assumptions branch")
        };
        self.move_to(edge, env);
        state.suffer_background(&mut self.heap);
        let heap = &mut self.heap;
        let before = state.footprint();
        let sides = match state.truth(heap, cond) {
            Err(Infeasible) => return,
            Ok(Some(truth)) => [Some((truth, state)), None],
            Ok(None) => [Some((false, state.clone())), Some((true, state))],
        };
        for (truth, mut state) in sides.into_iter().flatten() {
            let is_selection = heap.tables.selections.contains(&edges[usize::from(truth)]);
            if is_selection && state.assume_callee(heap, cond).is_err() {
                continue;
            }
            let other_case = state.split_within(heap, cond);
            for mut state in std::iter::once(state).chain(other_case) {
                if state.assume(heap, cond, truth).is_ok() {
                    if state.footprint() != before {
                        state.let_threads_run(heap);
                    }
                    next[usize::from(truth)].push(state);
                }
            }
        }
    }

    fn leq(&mut self, lesser: &State, greater: &State) -> bool {
        !greater.evidently_lacks(lesser)
            && greater.includes(&mut self.heap, &mut lesser.clone(), false)
    }

    fn join(&mut self, mut one: State, mut other: State) -> State {
        if one.differs_only_in_flags(&other) {
            one.changes = one.changes.join(&other.changes);
            return one;
        }
        State::join(&mut self.heap, [&mut one, &mut other], Purpose::Merge)
    }

    fn widen(&mut self, mut old: State, mut new: State, earlier: u32) -> State {
        // In the end, a loop invariant drops all cells and keeps only variables.
        if earlier >= 2 * crate::join::effort(&self.heap).last_relations {
            old.evict_cells(&mut self.heap, |_, _, _| true);
        }
        let mut widened =
            State::join(&mut self.heap, [&mut old, &mut new], Purpose::Widen(earlier));
        if earlier < LATE_WIDENING {
            return widened;
        }
        // Inclusion is the equality with a join, so the state must be in the form that this produces.
        State::join(&mut self.heap, [&mut widened, &mut new], Purpose::Inclusion(false))
    }

    fn key(&self, state: &State, level: Level) -> PartitionKey {
        let (heap, mut features) = (&self.heap, smallvec::SmallVec::<(&str, bool), 8>::new());
        for &(var, value) in state.frame() {
            let is_relevant = level < Level::Modes && heap.module().vars[var.index()].temporary
                || level == Level::Flags && heap.tables.is_pointer[var.index()]
                // The tail of a list is null only while its head is, also at the head of a loop.
                || heap.tables.list_heads.contains(&var);
            if !is_relevant || heap.tables.roles[var.index()] == mem_tables::Role::StackUse {
                continue;
            }
            // The key of a saved loop invariant must survive an edit, which changes the ids.
            let name = &*heap.module().vars[var.index()].name;
            let value = state.resolved(value);
            match (value.object, value.as_constant()) {
                (Some(object), _) if !state.object(object).flags.contains(Flags::ZERO) => {
                    features.push((name, true))
                }
                (None, Some(constant)) => features.push((name, constant != 0)),
                _ => {}
            }
        }
        // `isspace(*p)` must tell its caller that `*p` is no terminator.
        let is_zero_character = |cell: &Cell| {
            let value = cell.value;
            value.ty.bits == 8
                && value.object.is_none()
                && state.numbers.folded(&value.form) == Form::ZERO
        };
        let is_in_model = state.frames.len() > 2
            && heap.module().is_model(heap.module().func_of(heap.edge.index()));
        let has_read_zero = (is_in_model || heap.detail >= Detail::Modes && level == Level::Flags)
            && state.cells.last().is_some_and(|cell| !cell.is_dirty && is_zero_character(cell));
        // A copy of a string ends at the terminator, or else at the end of its buffer, which then gets one.
        let has_copied_zero = level == Level::Flags
            && matches!(&state.cells[..], [.., source, copy]
 if is_zero_character(source) && is_zero_character(copy) && copy.offset.as_constant().is_none());
        // A signal may arrive between the store of a result and its test.
        let stored = state.cells.last().filter(|cell| cell.is_dirty && level == Level::Flags);
        let has_stored_null = stored.is_some_and(|cell| {
            cell.value.ty.bits == heap.word.bits && cell.value.as_constant() == Some(0)
        });
        let mut of_facts = FxHasher::default();
        Facts::partition(state, heap, level, &mut of_facts);
        let func = heap.module().func_of(heap.users_edge.index());
        let is_void = state.frames.len() > 2 && heap.module().funcs[func.index()].ret.is_none();
        PartitionKey::of((
            self.outcome(state, is_void),
            state.modes(heap, level),
            features,
            has_read_zero || has_copied_zero,
            has_stored_null,
            of_facts.finish(),
        ))
    }

    fn forget_dead(&self, state: &mut State, _: FuncId, live: &[VarId]) {
        if !Leaks::forget_dead(state, &self.heap, live) {
            state.frame_mut().retain(|entry| live.binary_search(&entry.0).is_ok());
        }
    }
}

impl Passes for MemoryDomain {
    fn may_subsume(&mut self, general: &State, specific: &State) -> bool {
        general.may_include(&self.heap, specific)
    }

    fn collect_garbage(&mut self, state: &mut State, is_forced: bool) {
        if is_forced {
            Shapes::abstract_at_loop(state, &mut self.heap);
            state.evict_library_cells(&mut self.heap);
            state.remove_vacuous_cells();
            // Otherwise what a widening adds to such a cell would count as written.
            state.commit_cells(&mut self.heap, |state, heap, cell| {
                cell.value.as_constant().is_some()
                    && state.object(cell.object).declared.is_some()
                    && !state.may_have_relations(heap, cell.object)
            });
            // A cursor can only stay terminated in a loop if the state says so before the loop.
            for (object, offset) in state.pointers_in_frame() {
                state.is_terminated(&mut self.heap, object, &offset);
            }
        }
        if is_forced || state.numbers.ranges.len().max(state.objects.len()) > MAX_GARBAGE {
            *state = state.take().collected(&mut self.heap, Purpose::Merge);
        }
    }

    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        matches!(cfg, Cfg::Module(_)).then(|| Self::of(&program.checked))
    }

    fn start_from(&mut self, estimates: Arc<Estimates>) {
        self.heap.estimates = estimates;
    }

    fn begin_pass(&mut self, is_modular: bool) {
        let estimates = Arc::clone(&self.heap.estimates);
        self.heap = Heap::new(Arc::clone(&self.heap.ir), Arc::clone(&self.heap.tables));
        self.heap.estimates = estimates;
        self.heap.select_layers(if is_modular {
            self.layers - Layers::FIELDS
        } else {
            self.layers
        });
        self.heap.threads.are_analysed = self.with_threads && self.heap.has_fields();
    }

    fn begin_segment(&mut self, states: Vec<&mut State>) {
        self.heap.begin_segment(states.into_iter().map(|state| &mut state.changes).collect());
    }

    fn leave_segment(&self, state: &mut State) {
        if let Some(earlier) = self.heap.changes_before_segment() {
            state.changes = earlier.then(&state.changes);
        }
    }

    fn are_equal(&self, one: &State, other: &State) -> bool {
        one == other
    }

    fn set_detail(&mut self, detail: Detail) {
        self.heap.detail = detail;
    }

    fn is_valid(&self) -> bool {
        !self.heap.has_given_up
    }

    fn decides(&self, fault: Fault) -> bool {
        let has_threads = self.heap.tables.threads.is_some();
        let needs_fact = fault == Fault::UninitializedRead
            || fault.is_leak()
            || has_threads && matches!(fault, Fault::DataRace | Fault::Deadlock);
        if needs_fact {
            Facts::decides(&self.heap, fault)
        } else {
            !has_threads || cfa::threads::is_checked(fault)
        }
    }

    fn benefits_from(&self, detail: Detail) -> bool {
        detail < Detail::Shapes
            || self.layers.contains(Layers::FIELDS | Layers::OWNERSHIP)
                && Shapes::wants_shapes(&self.heap)
    }

    fn unknowns(&mut self) -> Option<&mut dyn Unknowns> {
        Some(&mut self.heap)
    }

    fn apply_loop(
        &mut self,
        head: NodeId,
        entry: &State,
        alarms: &mut dyn Alarms,
    ) -> Option<Vec<State>> {
        let &scan = self.heap.tables.scans.get(&head)?;
        self.exits_of_scan(scan, entry, alarms)
    }

    fn conditions(&self, state: &State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        state.conditions(&self.heap, func, exprs)
    }

    fn describe(&mut self, states: &[&State], place: Span) -> Vec<String> {
        crate::export::describe(states, &self.heap, place)
    }
}
