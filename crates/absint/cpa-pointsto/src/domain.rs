// SPDX-License-Identifier: Apache-2.0
//! The domain value, its lattice operations and its unknowns.

use std::sync::Arc;

use cfa::{CheckedModule, EdgeId, Fault, FuncId, NodeId, Op, Program, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{
    Alarms, Cfg, Domain, Env, Estimates, Level, Passes, Schedule, Spills, Unknowns,
};
use mem_tables::Tables;
use smallvec::SmallVec;

use crate::calls::ActiveCall;
use crate::contexts::Contexts;
use crate::effects::{Effect, Effects, Later, PointId, Position};
use crate::estimates::Yield;
use crate::memory::Memory;
use crate::state::State;
use crate::syntax::Syntax;
use crate::transfer::Transfer;
use crate::values::Widening;

/// About the most facts that a state keeps at a join.
const MAX_KEPT_FACTS: usize = 16;

/// After how many widenings of computed values all values are widened.
const MAX_WIDENINGS: u32 = 30;

/// The faults at which the analysis takes an execution to end.
const FATAL_FAULTS: [Fault; 9] = [
    Fault::NullDereference,
    Fault::InvalidPointer,
    Fault::OutOfBoundsRead,
    Fault::OutOfBoundsWrite,
    Fault::UseAfterFree,
    Fault::UseAfterScope,
    Fault::WriteToConstant,
    Fault::InvalidFree,
    Fault::DoubleFree,
];

/// A state of the domain: what is known at a location, and the way by which executions have got there.
#[derive(Clone, PartialEq, Debug)]
pub struct Path {
    pub(crate) state: State,
    /// The start of the current block in the graph of effects.
    pub(crate) point: PointId,
    /// The effects since `point`.
    pub(crate) effects: SmallVec<Effect, 4>,
    /// The call that is being entered or left.
    pub(crate) call: Option<Box<ActiveCall>>,
}

impl Path {
    /// The path that starts at `point` in `state`.
    pub(crate) fn at(point: PointId, state: State) -> Self {
        Self { state, point, effects: SmallVec::new(), call: None }
    }
}

/// The domain of points-to sets and ranges for one module. It serves a single pass, which must inline
/// no call.
pub struct PointsTo {
    cfg: Cfg,
    pub(crate) checked: Arc<CheckedModule>,
    pub(crate) tables: Arc<Tables>,
    pub(crate) syntax: Syntax,
    pub(crate) memory: Memory,
    pub(crate) effects: Effects,
    pub(crate) contexts: Contexts,
    /// The values that the load or the call at each edge has yielded.
    pub(crate) results: Vec<Option<Yield>>,
    /// Whether a pass has asked for what only another domain can give: a skipped call, or a state without any knowledge.
    pub(crate) has_given_up: bool,
    /// The number of blocks that have been entered since the last review of the effects.
    unreviewed_blocks: usize,
}

impl PointsTo {
    /// The domain for `checked`, whose static properties are `tables`. `None` unless all accesses
    /// and calls of `free` are checked.
    pub fn of(checked: &Arc<CheckedModule>, tables: &Arc<Tables>) -> Option<Self> {
        let is_supported = FATAL_FAULTS.iter().all(|fault| checked.options.faults.contains(fault));
        is_supported.then(|| Self {
            cfg: Cfg::Module(Arc::clone(checked)),
            checked: Arc::clone(checked),
            tables: Arc::clone(tables),
            syntax: Syntax::new(checked, tables),
            memory: Memory::new(checked, tables),
            effects: Effects::default(),
            contexts: Contexts::new(checked, tables),
            results: vec![None; checked.module.graph.edges.len()],
            has_given_up: false,
            unreviewed_blocks: 0,
        })
    }

    /// Prepares the analysis of `edge` in the current unit.
    pub(crate) fn at<'t>(&'t mut self, edge: EdgeId, alarms: &'t mut dyn Alarms) -> Transfer<'t> {
        let unit = self.memory.schedule.current;
        let users_edge = self.contexts[unit].users_call.map_or(edge, |call| call.edge);
        self.memory.spills.span = self.checked.edge(users_edge).span;
        Transfer {
            unit,
            edge,
            checked: &self.checked,
            exprs: &self.checked.module.exprs,
            tables: &self.tables,
            syntax: &self.syntax,
            contexts: &self.contexts,
            memory: &mut self.memory,
            effects: &mut self.effects,
            results: &mut self.results,
            may_overrun: false,
            alarms,
        }
    }

    /// Moves `path` to a `position` of the current unit in the graph of effects.
    pub(crate) fn move_to(&mut self, path: &mut Path, position: Position) {
        let point = self.effects.point(self.memory.schedule.current, position, path.state.jump);
        if point != path.point || !path.effects.is_empty() {
            self.effects.add_flow(path.point, &path.effects, point, &self.memory);
        }
        path.point = point;
        path.effects.clear();
    }

    /// An upper bound of two paths at one location.
    fn merge(&mut self, mut one: Path, mut other: Path, widening: Widening) -> Path {
        if one.point != other.point || one.effects != other.effects {
            self.effects.add_flow(other.point, &other.effects, one.point, &self.memory);
        }
        one.state.share_variables(&mut other.state);
        one.state.absorb(&other.state, widening, &mut self.memory);
        one
    }

    fn is_stable(&self) -> bool {
        self.memory.schedule.stale.is_clear()
    }
}

impl Domain for PointsTo {
    const NAME: &str = "points-to";
    type State = Path;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    /// No state stands for all contents of memory, so the pass proves nothing after this.
    fn top(&mut self) -> Path {
        self.has_given_up = true;
        self.initial()
    }

    fn initial(&mut self) -> Path {
        let state = State::default();
        Path::at(
            self.effects.point(self.memory.schedule.current, Position::Entry, state.jump),
            state,
        )
    }

    fn post(&mut self, env: &mut Env<'_>, mut path: Path, step: Step, next: &mut Vec<Path>) {
        let mut transfer = self.at(step.edge(), env.alarms);
        let outcome = match step {
            Step::Edge(edge) => {
                path.state.collect_garbage();
                let outcome = transfer.transfer(&mut path, &transfer.checked.edge(edge).op);
                transfer.despite_overrun(&mut path, outcome)
            }
            Step::Enter(_) => transfer.enter(&mut path),
            Step::Leave(_) => transfer.leave(&mut path),
        };
        if outcome.is_err() {
            return;
        }
        if let Step::Leave(edge) = step {
            // A load finds out from the graph what the call has released.
            self.move_to(&mut path, Position::Block(self.checked.edge(edge).dst));
        }
        next.push(path);
    }

    fn branch(
        &mut self,
        env: &mut Env<'_>,
        mut path: Path,
        sides: [EdgeId; 2],
        next: &mut [Vec<Path>; 2],
    ) {
        let Op::Assume { cond, .. } = self.checked.edge(sides[0]).op else {
            unreachable!("only assumptions branch")
        };
        let mut transfer = self.at(sides[0], env.alarms);
        let outcomes: &[bool] = match transfer.outcome(&mut path, cond, sides) {
            Ok(Some(false)) => &[false],
            Ok(Some(true)) => &[true],
            Ok(None) => &[false, true],
            Err(_) => &[],
        };
        for (mut path, &truth) in std::iter::repeat_n(path, outcomes.len()).zip(outcomes) {
            if transfer.take_side(&mut path, sides[usize::from(truth)], cond, truth).is_ok() {
                next[usize::from(truth)].push(path);
            }
        }
    }

    fn leq(&mut self, lesser: &Path, greater: &Path) -> bool {
        (lesser.point == greater.point && lesser.effects == greater.effects
            || self.effects.has_flow(lesser.point, &lesser.effects, greater.point))
            && greater.state.includes(&lesser.state, &mut self.memory)
    }

    fn join(&mut self, mut one: Path, mut other: Path) -> Path {
        one.state.share_variables(&mut other.state);
        one.state = one.state.compacted(MAX_KEPT_FACTS);
        self.merge(one, other, Widening::None)
    }

    fn widen(&mut self, old: Path, new: Path, earlier: u32) -> Path {
        let widening = if earlier < MAX_WIDENINGS { Widening::Computed } else { Widening::All };
        self.merge(old, new, widening)
    }

    fn key(&self, path: &Path, _: Level) -> PartitionKey {
        PartitionKey::of(path.state.jump)
    }

    fn forget_dead(&self, path: &mut Path, _: FuncId, live: &[VarId]) {
        path.state.keep_variables(live);
    }
}

impl Passes for PointsTo {
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let checked = matches!(cfg, Cfg::Module(_)).then_some(&program.checked)?;
        Self::of(checked, &Arc::new(Tables::new(checked)))
    }

    fn estimates(&mut self) -> Estimates {
        // The functions that outside code calls are not analysed for those calls.
        if self.effects.later == Later::Calls {
            Estimates::default()
        } else {
            self.estimates_of_fixpoint()
        }
    }

    fn spills(&self) -> Spills {
        self.memory.list_spills()
    }

    fn unknowns(&mut self) -> Option<&mut dyn Unknowns> {
        Some(self)
    }

    fn arrive(&mut self, path: &mut Path, block: NodeId) {
        self.unreviewed_blocks += 1;
        self.move_to(path, Position::Block(block));
    }

    fn collect_garbage(&mut self, path: &mut Path, is_forced: bool) {
        let names = path.state.frame.variables.len() + path.state.frame.arguments.len();
        if is_forced || path.state.values.len() > names + 2 * MAX_KEPT_FACTS {
            path.state = path.state.compacted(MAX_KEPT_FACTS);
        }
    }

    fn are_equal(&self, one: &Path, other: &Path) -> bool {
        one == other
    }

    fn is_valid(&self) -> bool {
        !self.has_given_up
    }

    fn decides(&self, fault: Fault) -> bool {
        !fault.is_leak()
            && fault != Fault::Deadlock
            && (fault != Fault::DataRace
                || self.tables.threads.is_some() && !self.checked.module.has_kernel)
            && (self.tables.threads.is_none() || cfa::threads::is_checked(fault))
    }
}

impl Unknowns for PointsTo {
    fn schedule(&mut self) -> &mut Schedule {
        &mut self.memory.schedule
    }

    /// Wakes the readers of the fields that have grown. The effects take long to review, so that is done
    /// only after as much other work, and before the fixpoint is reached.
    fn end_round(&mut self) {
        self.memory.propagate();
        if self.is_stable() || self.unreviewed_blocks > 4 * self.effects.questions() {
            self.unreviewed_blocks = 0;
            self.effects.review(&mut self.memory);
            self.memory.propagate();
        }
        if self.is_stable() {
            self.effects.review_history(&mut self.memory);
        }
        if self.is_stable() {
            self.effects.review_overruns(&mut self.memory);
        }
    }
}
