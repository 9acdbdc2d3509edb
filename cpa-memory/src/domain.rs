// SPDX-License-Identifier: Apache-2.0
//! The domain value, its lattice operations and its passes.

use std::sync::Arc;

use cfa::{CheckedModule, EdgeId, ExprId, Exprs, Fault, FuncId, Op, Program, Span, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{Bounds, Cfg, Detail, Domain, Env, Level, Passes, Question, Round, Setting};
use rustc_hash::FxHashMap;

use crate::candidate::Candidate;
use crate::contents::Contents;
use crate::context::{Comparisons, Context, Footprint, Hints, Owner, Selector};
use crate::form::Symbol;
use crate::state::State;
use crate::tables::Tables;
use crate::transfer::Transfer;
use crate::value::Base;

/// The abstract domain of linear constraints, pointers and memory contents for one module. A state
/// is meaningful only with the domain that made it, and within one pass.
pub struct MemoryDomain {
    cfg: Cfg,
    pub(crate) context: Context,
    /// The cells whose constants partition states in this pass.
    pub(crate) selectors: Vec<Selector>,
    /// For each active call, where its first pointer argument points if that is certain.
    pub(crate) owners: Vec<Option<Owner>>,
    /// A stack with the saved first unpinned symbol and comparisons of the code around each active
    /// iteration or summary.
    pub(crate) scopes: Vec<(Symbol, Comparisons)>,
    /// A stack with the saved footprint of the caller of each function that is being summarised.
    pub(crate) outer_footprints: Vec<Footprint>,
    /// The union of the footprints of the summaries of each function.
    pub(crate) footprints: FxHashMap<FuncId, Footprint>,
    /// During a modular pass, the hints from before the pass. The hints that a modular pass
    /// collects are of no use to later passes.
    earlier_hints: Option<Hints>,
}

impl MemoryDomain {
    /// Creates the domain for the module `checked`.
    pub fn of(checked: &Arc<CheckedModule>) -> Self {
        let checks_accesses = checked.options.faults.contains(&Fault::OutOfBoundsRead);
        let context =
            Context::new(Arc::clone(checked), Tables::new(checked).into(), checks_accesses);
        Self::with_context(Cfg::Module(Arc::clone(checked)), context)
    }

    pub(crate) fn with_context(cfg: Cfg, context: Context) -> Self {
        let detail = context.setting.detail;
        let is_used = |selector: &Selector| {
            detail >= if selector.is_condition { Detail::Conditions } else { Detail::Modes }
        };
        let hints = context.hints.borrow();
        let selectors = hints.selectors.iter().copied().filter(is_used).collect();
        let earlier_hints = context.setting.is_modular.then(|| hints.clone());
        drop(hints);
        Self {
            cfg,
            context,
            selectors,
            owners: Vec::new(),
            scopes: Vec::new(),
            outer_footprints: Vec::new(),
            footprints: FxHashMap::default(),
            earlier_hints,
        }
    }
}

impl Domain for MemoryDomain {
    const NAME: &str = "memory";
    type State = State;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    fn top(&mut self) -> State {
        State::top(&self.context, 2)
    }

    fn initial(&mut self) -> State {
        State::initial()
    }

    fn post(&mut self, env: &mut Env<'_>, mut state: State, step: Step, next: &mut Vec<State>) {
        state.interleave(&self.context);
        match (step, &self.cfg.edge(step.edge()).op) {
            (Step::Edge(edge), op) => {
                let owners = &self.owners[..env.calls.len().min(self.owners.len())];
                Transfer { context: &self.context, env, owners, edge }.transfer(op, state, next);
            }
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                self.enter(state, *callee, args, next)
            }
            (Step::Leave(_), &Op::Call { callee, result, .. }) => {
                next.push(self.leave(state, callee, result));
            }
            _ => unreachable!("only calls are entered and left"),
        }
    }

    fn branch(
        &mut self,
        _: &mut Env<'_>,
        mut state: State,
        [edge, _]: [EdgeId; 2],
        next: &mut [Vec<State>; 2],
    ) {
        let Op::Assume { cond, .. } = self.cfg.edge(edge).op else {
            unreachable!("only assumptions branch")
        };
        state.interleave(&self.context);
        state.branch(&self.context, cond, next);
    }

    /// Tests inclusion with all symbols of `greater` open to substitution. The test therefore fails
    /// if `greater` has views or nonlinear operations.
    fn leq(&mut self, lesser: &State, greater: &State) -> bool {
        greater.operations.is_empty()
            && greater.includes(&self.context, &mut lesser.clone(), Symbol::FIRST, None).is_some()
    }

    fn join(&mut self, one: State, other: State) -> State {
        one.join(&self.context, other)
    }

    fn widen(&mut self, old: State, mut new: State, earlier: u32) -> State {
        let mut candidate = Candidate::new(old, Symbol::FIRST);
        candidate.extend(&self.context, &mut new, Round { count: earlier, delay: 0 }, true);
        candidate.state
    }

    fn key(&self, state: &State, level: Level) -> PartitionKey {
        PartitionKey::of(self.features(state, level))
    }

    fn ask(&self, state: &State, question: &mut Question<'_>) {
        question.answer(|&Bounds(expr)| {
            let mut state = state.clone();
            let value = state.evaluate(&self.context, expr);
            (value.base == Base::None).then(|| state.constraints.bounds(&value.form).wrap(value.ty))
        });
    }

    fn forget_dead(&self, state: &mut State, _: FuncId, live: &[VarId]) {
        // A slot tells the object of this activation from those of its callers.
        let is_slot = |var| !self.context.tables.slots.allocations(var).is_empty();
        state.frame_mut().retain(|var, _| live.binary_search(&var).is_ok() || is_slot(var));
    }
}

impl Passes for MemoryDomain {
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        matches!(cfg, Cfg::Module(_)).then(|| Self::of(&program.checked))
    }

    fn begin_pass(&mut self, setting: Setting) {
        let hints = self.earlier_hints.take().unwrap_or_else(|| self.context.hints.take());
        *self = Self::with_context(self.cfg.clone(), self.context.renewed(setting, hints));
    }

    /// After static initialisation, moves the contents of read-only objects from `state` into the
    /// context, where all states share them.
    fn initialised(&mut self, state: &mut State) {
        let is_fixed = |object, contents: &Arc<Contents>| {
            self.context.declared(object).is_some_and(|declared| declared.constant)
                && contents.is_older(Symbol::ORIGIN)
        };
        let constants =
            state.memory.iter().filter(|entry| is_fixed(entry.0, &entry.1)).cloned().collect();
        state.memory.retain(|object, contents| !is_fixed(object, contents));
        self.context.constants.get_or_init(|| Arc::new(constants));
    }

    fn work(&self) -> u64 {
        self.context.steps.get()
    }

    fn is_exhausted(&self) -> bool {
        self.context.next_symbol.get() > Symbol::LIMIT
    }

    fn is_valid(&self) -> bool {
        !self.context.writes_constant.get()
    }

    fn decides(&self, fault: Fault) -> bool {
        !fault.is_leak() && fault != Fault::UninitializedRead
    }

    fn conditions(&self, state: &State, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        state.facts(&self.context, func, exprs)
    }

    fn describe(&self, state: &State, checked: &CheckedModule, place: Span) -> Vec<String> {
        state.describe(&self.context, checked, place)
    }
}

/// Asserts at compile time that states and summaries are plain data, which any thread may hold.
const _: fn((crate::State, crate::Summary, Candidate)) -> Box<dyn Send + Sync> = |it| Box::new(it);
