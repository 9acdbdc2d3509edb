// SPDX-License-Identifier: Apache-2.0
//! The pass for a domain with [units](cpa_core::domain::Units): each function is analysed for all its calls, and again only
//! when something has grown that it has read.
//!
//! A stale callee is analysed when its call is reached, but at most once in each round. So the results
//! of a round are at hand where they are needed, and growth from several sources is taken in at once.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use cfa::{EdgeId, FuncId, FunctionRole, NodeId, Op};
use cpa_core::domain::{Level, Unit};
use cpa_core::{PartitionKey, Stop};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::Precision;
use crate::blocks::{Block, Body, Position};
use crate::erased::{AnyUnits, State};
use crate::findings::{Log, Obligation};
use crate::fixpoint::Seeds;
use crate::iterator::{Frontier, Pass};
use crate::rounds::UnitForks;

/// The maximum number of nested analyses of units within which a callee is still analysed at its
/// call.
const MAX_NESTING: usize = 40;
/// The maximum call depth at which a user function is inlined.
const MAX_INLINING: usize = 8;
/// The maximum estimated steps of an allocator function that is inlined. Allocators need inlining
/// at every precision.
const MAX_INLINED_ALLOCATOR: u64 = 480;
/// The maximum estimated steps of an inlined library model. A more costly model, unless it
/// allocates, gets a unit for each call.
const MAX_INLINED_MODEL: u64 = 60;
/// A pass gives up after so many rounds.
const MAX_ROUNDS: u32 = 2000;

/// An analysis of a unit that is under way.
pub(crate) struct Active {
    unit: Unit,
    func: FuncId,
    refinements: usize,
    /// The steps spent on other units whose analyses were nested in this analysis.
    nested_steps: u64,
}

/// Identifies a loop by its unit, inlined calls and entry partition. The loop's invariants are
/// saved under this key for the next analysis of the unit.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct LoopSite {
    pub(crate) unit: Unit,
    calls: Vec<EdgeId>,
    head: NodeId,
    /// The partition key of the state at the entry of the loop.
    key: PartitionKey,
    /// The [refinements](cpa_core::domain::Units::refinements) when the analysis of the unit began.
    refinements: usize,
}

/// The log and the cost of the latest analysis of a unit.
pub(crate) struct Analysed {
    pub(crate) log: Log,
    /// The steps of the analysis, excluding the nested analyses of other units.
    pub(crate) steps: u64,
}

/// The caller through which a unit was first reached.
#[derive(Clone, Copy)]
pub(crate) struct FirstCall {
    pub(crate) caller: Unit,
    /// For the unit of a library model, the call in the user's code to which the alarms of the
    /// model belong.
    site: Option<EdgeId>,
}

/// The progress of a pass that analyses units in rounds until none is stale.
pub(crate) struct Rounds {
    pub(crate) last: BTreeMap<Unit, Arc<Analysed>>,
    pub(crate) first_calls: BTreeMap<Unit, FirstCall>,
    /// The units whose analysis has begun in this round, and those that belong to other forks.
    pub(crate) visited: FxHashSet<Unit>,
    pub(crate) active: Vec<Active>,
    /// The invariants last found for each loop. A unit is analysed for ever larger states, so the
    /// next fixpoint computation can start from these invariants.
    pub(crate) seeds: FxHashMap<LoopSite, Seeds>,
    /// The estimated number of steps of each function, including the callees that are inlined in
    /// it.
    pub(crate) costs: FxHashMap<FuncId, u64>,
    /// The precision of the units that have not been [reopened](Self::reopened).
    pub(crate) precision: Precision,
    /// The units that have been reopened for another analysis, each with its own precision.
    pub(crate) focus: FxHashMap<Unit, Precision>,
}

impl Rounds {
    /// The progress at the start of a pass, when no unit has been analysed.
    pub(crate) fn new(precision: Precision) -> Self {
        let (last, first_calls, visited, active, seeds, costs, focus) = Default::default();
        Self { last, first_calls, visited, active, seeds, costs, precision, focus }
    }

    /// The units whose last analysis raised an alarm for an obligation in `open`, each with the
    /// steps of that analysis.
    pub(crate) fn open_units(&self, open: &FxHashSet<Obligation>) -> Vec<(Unit, u64)> {
        let is_open = |obligation| open.contains(obligation);
        let open = self.last.iter().filter(|(_, last)| last.log.alarms.keys().any(is_open));
        open.map(|(&unit, last)| (unit, last.steps)).collect()
    }

    /// The steps of the last analyses of all units.
    pub(crate) fn steps(&self) -> u64 {
        self.last.values().map(|last| last.steps).sum()
    }

    /// A copy of a fixpoint from which another pass goes on, with more precision in some units.
    pub(crate) fn reopened(&self, units: &[Unit], precision: Precision) -> Self {
        let focus = FxHashMap::from_iter(units.iter().map(|&unit| (unit, precision)));
        let kept = self.seeds.iter().filter(|(site, _)| !focus.contains_key(&site.unit));
        Self {
            last: self.last.clone(),
            first_calls: self.first_calls.clone(),
            seeds: kept.map(|(site, seeds)| (site.clone(), seeds.clone())).collect(),
            focus,
            ..Self::new(self.precision)
        }
    }
}

impl Pass<'_> {
    pub(crate) fn units(&mut self) -> &mut dyn AnyUnits {
        self.domain.units().expect("the pass is for such a domain")
    }

    /// The key under which the invariants of the loop at `head` are saved for the state `entry`.
    /// `None` unless a unit is being analysed.
    pub(crate) fn loop_site(&self, head: NodeId, entry: &State) -> Option<LoopSite> {
        let &Active { unit, refinements, .. } = self.rounds.active.last()?;
        let key = self.domain.key(entry, Level::Flags);
        Some(LoopSite { unit, calls: self.calls.clone(), head, key, refinements })
    }

    /// Moves each state at the loop head for which the domain can summarise the loop directly to
    /// the loop exit. Returns the remaining states.
    pub(crate) fn summarise_loop(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        mut states: Vec<State>,
        frontier: &mut Frontier,
    ) -> Vec<State> {
        let own = &body.blocks[blocks.clone()];
        // A summary has no states within the loop.
        let is_watched = |block: &Block| {
            let mut nodes = self.functions.straight_line(block.node).take(block.edges.len() + 1);
            nodes.any(|node| self.watched.nodes.contains(&node))
        };
        if !self.watched.nodes.is_empty() && own.iter().any(is_watched) {
            return states;
        }
        let (Some(units), mut exits) = (self.domain.units(), Vec::new()) else { return states };
        let count = states.len();
        states.retain(|state| {
            units.apply_loop(own[0].node, state).map(|it| exits.extend(it)).is_none()
        });
        if states.len() < count {
            own.iter().for_each(|block| self.log.reach(block.node, block.edges.len()));
            let mut successors = own.iter().flat_map(|block| &block.successors);
            let &exit = successors.find(|it| !blocks.contains(it)).expect("the loop has an exit");
            self.arrive(body, exit, exits, frontier);
        }
        states
    }

    /// Analyses units until none is stale.
    pub(crate) fn each_unit(
        &mut self,
        start: &Body,
        mut forks: Option<&mut UnitForks>,
    ) -> Result<(), Stop> {
        for unit in self.rounds.focus.clone().into_keys() {
            self.units().reopen(unit);
        }
        for _ in 0..MAX_ROUNDS {
            if self.units().stale().is_empty() {
                self.rounds.last.values().for_each(|last| self.log.add(&last.log));
                return Ok(());
            }
            // No analysis asks for the seeds from before a refinement.
            let refinements = self.units().refinements();
            self.rounds.seeds.retain(|site, _| site.refinements == refinements);
            self.rounds.visited.clear();
            match &mut forks {
                Some(forks) => forks.round(self, start)?,
                None => self.round(start)?,
            }
            self.units().end_round();
        }
        Err(Stop::GaveUp("the invariants of the heap do not converge".into()))
    }

    /// Analyses each unit that is stale now, unless it has been visited by then.
    pub(crate) fn round(&mut self, start: &Body) -> Result<(), Stop> {
        for unit in self.units().stale() {
            if !self.rounds.visited.contains(&unit) {
                self.analyse_unit(unit, Some(start))?;
            }
        }
        Ok(())
    }

    /// Analyses `unit` once and records the log. `start`, the body at which the program starts, is
    /// needed only for [`Unit::START`].
    fn analyse_unit(&mut self, unit: Unit, start: Option<&Body>) -> Result<(), Stop> {
        self.rounds.visited.insert(unit);
        let (func, state) = self.units().begin(unit);
        let body = func
            .map(|func| self.functions.body(func))
            .or(start)
            .expect("no call starts the program");
        let calls = Vec::from_iter(self.rounds.first_calls.get(&unit).and_then(|call| call.site));
        let outer = (std::mem::take(&mut self.log), std::mem::replace(&mut self.calls, calls));
        let (refinements, first_step) = (self.units().refinements(), self.steps());
        self.rounds.active.push(Active { unit, func: body.func, refinements, nested_steps: 0 });
        let precision = self.rounds.focus.get(&unit).copied().unwrap_or(self.rounds.precision);
        let outer_precision = std::mem::replace(&mut self.precision, precision);
        let exits = self.run(body, 0, vec![state])?;
        self.precision = outer_precision;
        let nested_steps = self.rounds.active.pop().expect("it was pushed").nested_steps;
        self.units().end(unit, exits);
        let steps = self.steps() - first_step;
        if let Some(caller) = self.rounds.active.last_mut() {
            caller.nested_steps += steps;
        }
        let log = std::mem::replace(&mut self.log, outer.0);
        self.rounds.last.insert(unit, Arc::new(Analysed { log, steps: steps - nested_steps }));
        self.calls = outer.1;
        Ok(())
    }

    /// The estimated number of steps of a function with those that are inlined in it.
    fn inlined_cost(&mut self, func: FuncId) -> u64 {
        if let Some(&known) = self.rounds.costs.get(&func) {
            return known;
        }
        // A recursive call costs as much as any other that is not inlined.
        self.rounds.costs.insert(func, u64::MAX);
        let cost = self.cost_of_body(func, |pass, callee| {
            // Handlers do not make an allocator any less of one.
            if pass.cfg.func(callee).role == FunctionRole::Dispatcher {
                return Some(0);
            }
            let is_inlined = pass.cfg.is_model(callee) || pass.is_small(callee);
            Some(pass.inlined_cost(callee)).filter(|&cost| is_inlined && cost < u64::MAX)
        });
        self.rounds.costs.insert(func, cost);
        cost
    }

    fn is_small(&mut self, func: FuncId) -> bool {
        let cost = self.inlined_cost(func);
        cost <= self.precision.inlined
            || cost <= MAX_INLINED_ALLOCATOR && self.units().is_allocator(func)
    }

    /// Whether a library model is so costly that a call should keep its result from one analysis of the
    /// caller to the next.
    fn is_costly_model(&mut self, func: FuncId) -> bool {
        !self.units().is_allocator(func) && self.inlined_cost(func) > MAX_INLINED_MODEL
    }

    /// Whether the library model `func` calls the user's code between points at which handlers may
    /// run, as the model for a signal does. If such a model were inlined, each iteration of its
    /// caller would repeat all those points.
    fn is_interrupted_around_callback(&self, func: FuncId) -> bool {
        let is_dispatcher =
            |&callee: &FuncId| self.cfg.func(callee).role == FunctionRole::Dispatcher;
        let callees = self.functions.calls.callees(func);
        callees.iter().any(is_dispatcher)
            && callees.iter().any(|callee| !self.cfg.is_model(*callee) && !is_dispatcher(callee))
    }

    /// The states at the exit of `func`, given the state at its `entry`. The innermost active call
    /// must be the call of `func`.
    pub(crate) fn exits_of_unit(
        &mut self,
        call: EdgeId,
        func: FuncId,
        mut entry: State,
    ) -> Result<Vec<State>, Stop> {
        let is_model = self.cfg.is_model(func);
        if is_model && let Some(exits) = self.units().apply_model(func, &entry) {
            self.log.replaced.insert(func);
            return Ok(exits);
        }
        let calls_it = |&edge: &EdgeId| matches!(self.cfg.edge(edge).op, Op::Call { callee, .. } if callee == func);
        let is_active = self.calls.iter().filter(|edge| calls_it(edge)).count() > 1
            || self.rounds.active.last().is_some_and(|active| active.func == func);
        let is_users_call = !self.cfg.is_model(self.cfg.func_of(self.cfg.edge(call).src));
        let has_own_unit = is_model
            && (is_users_call || self.is_interrupted_around_callback(func))
            && self.is_costly_model(func);
        let is_inlined = is_model || self.calls.len() <= MAX_INLINING && self.is_small(func);
        if is_inlined && !is_active && !has_own_unit {
            let mut exits = self.run(self.functions.body(func), 0, vec![entry])?;
            exits = self.merge(exits);
            return Ok(exits);
        }
        // The alarms in a model belong to the user's call that has led there.
        let is_in_user =
            |edge: &EdgeId| !self.cfg.is_model(self.cfg.func_of(self.cfg.edge(*edge).src));
        let site = self.calls.iter().copied().rfind(is_in_user).filter(|_| is_model);
        if is_model && site.is_none() {
            self.log.skipped.insert(func);
        }
        loop {
            // After an analysis of the callee, more may be known about what it needs of the state.
            let unit = self.units().call(site.unwrap_or(call), func, &mut entry, site.is_some());
            let caller = self.rounds.active.last().expect("a unit makes the call").unit;
            self.rounds.first_calls.entry(unit).or_insert(FirstCall { caller, site });
            if !self.units().is_stale(unit)
                || self.rounds.visited.contains(&unit)
                || self.rounds.active.len() >= MAX_NESTING
            {
                return Ok(self.units().returns(unit, entry));
            }
            self.analyse_unit(unit, None)?;
        }
    }
}
