// SPDX-License-Identifier: Apache-2.0
//! A domain for modules as a configurable program analysis (Beyer, Henzinger, Théoduloz, 2007).
//!
//! CPA++ or BAM takes the place of the iterator, and explores the skeleton of the module. That has no
//! targets: alarms are logged, and at the fixpoint each check without one is proved.
//!
//! | Location | Merge operator |
//! |---|---|
//! | loop head, exit of a recursive function | join, and later widening |
//! | any other where paths meet, return site | join, with a state that has no successors yet |
//! | all others | merge-sep |

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{EdgeId, FuncId, NodeId, Op, Program, Step};
use cfa_analysis::{Blocks, Partitioning};
use cpa_core::domain::{Call, Env, Interpretable, Level, Unit};
use cpa_core::{Cpa, Cx, Merge, Stop};

use crate::INLINING;
use crate::blocks::{Block, Functions};
use crate::calls::user_call;
use crate::candidate::Candidate;
use crate::erased::{AnyDomain, State};
use crate::findings::{Findings, Log, Recorder};
use crate::reachable::Feasible;
use crate::skeleton::{Action, Skeleton};
use crate::units::Units;

/// A domain as a component of a composite over [`ModuleCpa::skeleton`], after the locations and
/// the call stack. It is also its own [`Reducer`](cpa_core::Reducer). Clones share the analysis.
///
/// An exploration must use [`Remerge::Keep`](cpa_core::Remerge::Keep), and lie between
/// [`begin_round`](Self::begin_round) and [`end_round`](Self::end_round).
#[derive(Clone)]
pub struct ModuleCpa(pub(crate) Rc<RefCell<Analysis>>);

pub(crate) struct Analysis {
    program: Arc<Program>,
    pub(crate) skeleton: Rc<Skeleton>,
    /// The blocks of BAM, if that is the algorithm.
    blocks: Option<Rc<Blocks>>,
    pub(crate) domain: Box<dyn AnyDomain>,
    pub(crate) units: Units,
    /// The first state of each unit that this exploration has reached.
    pub(crate) roots: BTreeMap<Unit, ModuleState>,
    iterations: Vec<Iteration>,
    /// The initial findings, in which no obligation is proved. The end of a round adds its log to a
    /// copy of them.
    findings: Findings,
    /// The log of all states of this round, including states that have been replaced.
    log: Log,
}

/// Bookkeeping for the exploration from one state at a loop head up to the next loop heads.
struct Iteration {
    head: NodeId,

    /// Whether a greater state has replaced the loop-head state from which this iteration starts.
    /// The successors of the greater state then subsume the states of this iteration.
    is_replaced: bool,
}

/// An index into [`Analysis::iterations`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct IterationId(usize);

/// A state of a [`ModuleCpa`].
#[derive(Clone)]
pub struct ModuleState(pub(crate) Rc<Reached>);

pub(crate) struct Reached {
    /// The state of the underlying domain. `None` (bottom) if an exit state of a BAM block is
    /// infeasible for the call to which it was applied.
    pub(crate) state: Option<State>,
    pub(crate) context: Context,
    role: Role,
    /// For a state at the entry of a BAM block, the call with its unit.
    pub(crate) call: Option<Call>,
    is_expanded: Cell<bool>,
}

/// The unit, call stack and loop iteration to which a state belongs.
#[derive(Clone)]
pub(crate) struct Context {
    pub(crate) unit: Unit,
    /// The active call edges of the module within the unit.
    pub(crate) calls: Rc<[EdgeId]>,
    /// The iteration to which all paths to the state belong, if there is one.
    pub(crate) iteration: Option<IterationId>,
}

/// Whether a state is kept separate, joined with others, or widened as the candidate of a loop
/// head.
enum Role {
    Separate,
    Join,
    Head {
        /// The candidate invariant of the loop head, which consists of exactly this state.
        candidate: Candidate,
        /// The iteration that starts here.
        iteration: IterationId,
        /// Whether the state has reached the loop head by going around a cycle.
        is_cycle: bool,
    },
}

impl ModuleState {
    fn with_role(state: Option<State>, context: Context, role: Role) -> Self {
        Self(Rc::new(Reached { state, context, role, call: None, is_expanded: Cell::new(false) }))
    }

    /// A state that is never merged.
    pub(crate) fn new(state: Option<State>, context: Context) -> Self {
        Self::with_role(state, context, Role::Separate)
    }
}

impl fmt::Debug for ModuleState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0.state, f)
    }
}

impl fmt::Display for ModuleState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl ModuleCpa {
    /// The analysis of the module of a program: for BAM if there is a `partitioning`, of which only
    /// the functions become blocks. Otherwise calls of recursive functions are not followed.
    /// The code of the domain must be that module.
    pub fn new(
        program: &Arc<Program>,
        domain: impl Interpretable,
        partitioning: Option<Partitioning>,
    ) -> Self {
        let cfg = domain.cfg().clone();
        let follows = |functions: &Functions, func| {
            partitioning.is_some() || !functions.calls.is_recursive(func)
        };
        let skeleton = Rc::new(Skeleton::new(program, &cfg, follows));
        let find = |partitioning| Rc::new(Blocks::find(&skeleton.program, partitioning));
        let mut domain: Box<dyn AnyDomain> = Box::new(domain);
        domain.begin_pass(false);
        domain.set_detail(INLINING.detail);
        let analysis = Analysis {
            program: Arc::clone(program),
            blocks: partitioning.map(find),
            skeleton,
            units: Units::new(&mut *domain),
            roots: BTreeMap::new(),
            domain,
            iterations: Vec::new(),
            findings: Findings::new(&cfg),
            log: Log::default(),
        };
        Self(Rc::new(RefCell::new(analysis)))
    }

    /// The control flow of the module, on which the composite must run.
    pub fn skeleton(&self) -> Arc<Program> {
        Arc::clone(&self.0.borrow().skeleton.program)
    }

    /// The blocks of the skeleton, if the analysis is for BAM.
    pub fn blocks(&self) -> Option<Rc<Blocks>> {
        self.0.borrow().blocks.clone()
    }

    /// Prepares an exploration. No state of an earlier one may be used again.
    pub fn begin_round(&self) {
        let this = &mut *self.0.borrow_mut();
        // A unit that this exploration does not reach must not stay stale.
        for unit in this.units.ids() {
            this.units.schedule(&mut *this.domain).begin(unit);
        }
        this.roots.clear();
        this.log = Log::default();
        this.iterations.clear();
    }

    /// Ends a complete exploration, and returns the edges that executions may take. `None` if an unknown or an entry state has grown after it was read, so that another round is needed.
    ///
    /// # Errors
    /// If an assumption of the domain has not held.
    pub fn end_round(&self) -> Result<Option<Feasible>, Stop> {
        let this = &mut *self.0.borrow_mut();
        if !this.domain.is_valid() {
            let name = this.domain.name();
            return Err(Stop::GaveUp(format!("an assumption of the domain '{name}' fails")));
        }
        if !this.end_units() {
            return Ok(None);
        }
        let (functions, mut findings) = (&this.skeleton.functions, this.findings.clone());
        findings.add(functions, |fault| this.domain.decides(fault), &this.log);
        Ok(Some(findings.feasible(&this.program, functions)))
    }

    /// The name of a recursive function of which this round has not followed a call, if any.
    pub fn skipped_recursion(&self) -> Option<Arc<str>> {
        let this = self.0.borrow();
        let functions = &this.skeleton.functions;
        let func = this.log.skipped.iter().find(|&&func| functions.calls.is_recursive(func))?;
        Some(Arc::clone(&functions.cfg.func(*func).name))
    }
}

impl Analysis {
    /// Runs `work` with the domain and an environment that logs alarms at `edge` of the module,
    /// under the call stack `calls`.
    fn at(
        &mut self,
        calls: &[EdgeId],
        edge: EdgeId,
        work: impl FnOnce(&mut dyn AnyDomain, &mut Env<'_>),
    ) {
        let (obligations, call) =
            (&self.findings.obligations, user_call(&self.skeleton.functions.cfg, calls));
        let recorder =
            &mut Recorder { log: &mut self.log, obligations, edge, call, inlined_call: None };
        work(&mut *self.domain, &mut Env { calls, alarms: recorder });
    }

    /// Whether BAM analyses `func` in graphs of its own.
    fn is_block(&self, func: FuncId) -> bool {
        self.blocks.as_ref().is_some_and(|blocks| blocks.of_function(func).is_some())
    }

    /// Whether a state need not be explored, since it follows from one that has been replaced.
    pub(crate) fn is_obsolete(&self, context: &Context) -> bool {
        context.iteration.is_some_and(|id| self.iterations[id.0].is_replaced)
    }

    fn post(&mut self, calls: &[EdgeId], step: Step, states: Vec<State>) -> Vec<State> {
        let mut next = Vec::new();
        self.at(calls, step.edge(), |domain, env| {
            states.into_iter().for_each(|state| domain.post(env, state, step, &mut next));
        });
        next
    }

    /// The states after the edges of a block, other than its call.
    fn straight_line(&mut self, calls: &[EdgeId], block: &Block, mut state: State) -> Vec<State> {
        self.domain.collect_garbage(&mut state, false);
        let (mut states, mut taken) = (vec![state], 0);
        for &edge in &block.edges {
            match self.skeleton.functions.cfg.edge(edge).op {
                Op::Skip => {}
                Op::Call { .. } => break,
                _ => states = self.post(calls, Step::Edge(edge), states),
            }
            if states.is_empty() {
                break;
            }
            if states.len() > 4 * INLINING.partitions {
                let joined = states.into_iter().reduce(|one, other| self.domain.join(one, other));
                states = Vec::from_iter(joined);
            }
            taken += 1;
        }
        self.log.reach(block.node, taken);
        states
    }

    /// The states after a call that is not followed.
    fn skip(
        &mut self,
        calls: &[EdgeId],
        (edge, callee): (EdgeId, FuncId),
        state: State,
    ) -> Vec<State> {
        let mut states = self.post(calls, Step::Enter(edge), vec![state]);
        self.log.skipped.insert(callee);
        states.iter_mut().for_each(|state| self.domain.skip(callee, state));
        self.post(calls, Step::Leave(edge), states)
    }

    /// The successors along a step of the skeleton.
    fn transfer(&mut self, from: &Reached, step: Step) -> Vec<ModuleState> {
        from.is_expanded.set(true);
        if self.is_obsolete(&from.context) {
            return Vec::new();
        }
        let Some(mut state) = from.state.clone() else { return Vec::new() };
        let (skeleton, mut context) = (Rc::clone(&self.skeleton), from.context.clone());
        let (program, calls) = (&*skeleton.program, &*from.context.calls);
        let edge = program.edge(step.edge());
        self.resume(context.unit);
        let mut entered_block = None;
        let states = match skeleton.actions[step.edge().index()] {
            Action::StraightLine(position) => {
                let body = skeleton.body(program.node(edge.src).func);
                self.straight_line(calls, &body.blocks[position], state)
            }
            Action::Jump => vec![state],
            Action::Assume(edge) => self.post(calls, Step::Edge(edge), vec![state]),
            Action::Skip(edge, callee) => self.skip(calls, (edge, callee), state),
            Action::Call(edge, callee) if matches!(step, Step::Enter(_)) => {
                context.calls = [calls, &[edge]].concat().into();
                if self.is_block(callee) {
                    entered_block = Some(callee);
                }
                self.post(calls, Step::Enter(edge), vec![state])
            }
            Action::Call(edge, callee) => {
                if !self.is_block(callee) {
                    self.domain.leave_body(callee, &mut state);
                }
                let (_, outer) = calls.split_last().expect("the call stack matches each return");
                context.calls = outer.into();
                self.post(outer, Step::Leave(edge), vec![state])
            }
        };
        let node = step.destination(program);
        let successor = |mut state: State| {
            if let Some(block) = skeleton.block_at(node) {
                self.domain.forget_dead(&mut state, program.node(node).func, &block.live);
            }
            let Some(callee) = entered_block else {
                return self.arrival(step, state, context.clone());
            };
            ModuleState(Rc::new(Reached {
                call: Some(self.cover(callee, &mut state, &context)),
                state: Some(state),
                context: context.clone(),
                role: Role::Separate,
                is_expanded: Cell::new(false),
            }))
        };
        states.into_iter().map(successor).collect()
    }

    /// Wraps `state`, the result of `step`, as a state of the CPA. The destination of `step`
    /// determines whether the state is later widened, joined or kept separate.
    fn arrival(&mut self, step: Step, mut state: State, context: Context) -> ModuleState {
        let program = &self.skeleton.program;
        let (node, edge) = (step.destination(program), program.edge(step.edge()));
        let is_cycle = !matches!(step, Step::Enter(_)) && edge.dst <= edge.src;
        let (block, ends_recursion) =
            (self.skeleton.block_at(node), self.skeleton.ends_recursion(node));
        if ends_recursion || block.is_some_and(|block| block.loop_end.is_some()) {
            self.domain.collect_garbage(&mut state, true);
            let candidate = Candidate::new(state, INLINING.delay);
            return self.head(node, candidate, context, is_cycle || ends_recursion);
        }
        let is_join = matches!(step, Step::Leave(_)) || block.is_some_and(|block| block.is_join);
        let role = if is_join { Role::Join } else { Role::Separate };
        ModuleState::with_role(Some(state), context, role)
    }

    /// Starts a new iteration at the loop head `head`, and returns the CPA state that holds
    /// `candidate`. `is_cycle` says whether the state has arrived by a back edge.
    fn head(
        &mut self,
        head: NodeId,
        candidate: Candidate,
        context: Context,
        is_cycle: bool,
    ) -> ModuleState {
        let iteration = IterationId(self.iterations.len());
        let state = candidate.state.clone();
        self.iterations.push(Iteration { head, is_replaced: false });
        let context = Context { iteration: Some(iteration), ..context };
        ModuleState::with_role(Some(state), context, Role::Head { candidate, iteration, is_cycle })
    }

    fn merge(&mut self, new: &ModuleState, reached: &Reached) -> Merge<ModuleState> {
        let (ours, theirs) = (&reached.context, &new.0.context);
        let (Some(old), Some(state)) = (&reached.state, &new.0.state) else {
            return Merge::Separate;
        };
        if ours.unit != theirs.unit || ours.calls != theirs.calls {
            return Merge::Separate;
        }
        self.resume(ours.unit);
        let mut context = ours.clone();
        match (&reached.role, &new.0.role) {
            (
                Role::Head { candidate, iteration, .. },
                &Role::Head { iteration: other, is_cycle, .. },
            ) if self.iterations[iteration.0].head == self.iterations[other.0].head => {
                if self.domain.leq(state, &candidate.state) {
                    return Merge::Contained;
                }
                let mut grown = candidate.clone();
                if is_cycle {
                    grown.widen(&mut *self.domain, state);
                } else {
                    grown.join(&mut *self.domain, state);
                }
                let last = &mut self.iterations[iteration.0];
                last.is_replaced = true;
                let head = last.head;
                Merge::Changed(self.head(head, grown, context, is_cycle))
            }
            (Role::Join, Role::Join) if !reached.is_expanded.get() => {
                if self.is_obsolete(ours) {
                    return Merge::Changed(new.clone());
                }
                if self.domain.key(old, Level::Results) != self.domain.key(state, Level::Results) {
                    return Merge::Separate;
                }
                if ours.iteration != theirs.iteration {
                    context.iteration = None;
                }
                let joined = self.domain.join(old.clone(), state.clone());
                Merge::Changed(ModuleState::with_role(Some(joined), context, Role::Join))
            }
            _ => Merge::Separate,
        }
    }
}

impl Cpa for ModuleCpa {
    type State = ModuleState;
    type Precision = ();

    fn name(&self) -> &'static str {
        self.0.borrow().domain.name()
    }

    fn initial(&mut self, _: &mut Cx) -> Result<(Self::State, ()), Stop> {
        Ok((self.0.borrow_mut().root(Unit::START), ()))
    }

    fn transfer(
        &mut self,
        _: &mut Cx,
        state: &Self::State,
        step: Step,
        (): &(),
    ) -> Result<Vec<Self::State>, Stop> {
        Ok(self.0.borrow_mut().transfer(&state.0, step))
    }

    /// A state covers only itself, since `merge` absorbs what the state at a loop head includes.
    fn leq(
        &mut self,
        _: &mut Cx,
        lesser: &Self::State,
        greater: &Self::State,
    ) -> Result<bool, Stop> {
        Ok(Rc::ptr_eq(&lesser.0, &greater.0))
    }

    fn coverable(&self, _: &Self::State) -> bool {
        false
    }

    fn merge(
        &mut self,
        _: &mut Cx,
        new: &Self::State,
        reached: &Self::State,
        (): &(),
    ) -> Result<Merge<Self::State>, Stop> {
        Ok(self.0.borrow_mut().merge(new, &reached.0))
    }
}
