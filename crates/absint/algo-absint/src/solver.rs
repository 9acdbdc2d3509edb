// SPDX-License-Identifier: Apache-2.0
//! The interprocedural solver: each unit is analysed for all its calls, and again only when
//! something has grown that it has read.
//!
//! A stale callee is analysed when its call is reached, but at most once in each round. So the
//! results of a round are at hand where they are needed, and growth from several sources is taken in
//! at once.

use std::sync::Arc;

use cfa::{EdgeId, FuncId, NodeId};
use cfa_analysis::outline::Correspondence;
use cpa_core::domain::{Cfg, Level, Unit};
use cpa_core::{PartitionKey, Stop};
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};
use steps::Deadline;

use crate::blocks::{Body, Position};
use crate::erased::{AnyDomain, State};
use crate::findings::Log;
use crate::fixpoint::Seeds;
use crate::focus::Focus;
use crate::inlining::Costs;
use crate::iterator::Pass;
use crate::segments::Segments;
use crate::units::{Analysed, Manner, Units};
use crate::{Extent, Nesting, Precision};

/// The maximum number of nested analyses of units within which a callee is still analysed at its
/// call.
const MAX_NESTING: usize = 40;

/// A pass gives up after so many rounds.
const MAX_ROUNDS: u32 = 2000;

/// An analysis of a unit that is under way.
#[derive(Clone)]
pub(crate) struct Active {
    pub(crate) unit: Unit,
    pub(crate) func: FuncId,
    /// The steps spent on other units whose analyses were nested in this analysis.
    nested_steps: u64,
    /// `None` within a segment, and if the unit is analysed as a whole.
    pub(crate) segments: Option<Segments>,
}

/// Identifies a loop by its unit, inlined calls and entry partition. The loop's invariants are
/// saved under this key for the next analysis of the unit.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct LoopSite {
    pub(crate) unit: Unit,
    calls: Vec<EdgeId>,
    /// The first node of the body. A loop in an early operand lies in two bodies.
    body: NodeId,
    head: NodeId,
    /// The partition key of the state at the entry of the loop.
    key: PartitionKey,
}

impl LoopSite {
    /// The counterpart of this saved site in `unit`; `None` if the `edit` has changed the function of the loop, or
    /// one into which that function is inlined.
    pub(crate) fn restored(&self, cfg: &Cfg, edit: &Correspondence, unit: Unit) -> Option<Self> {
        let is_unchanged = |node: NodeId| edit.is_unchanged(cfg.func_of(node));
        let call =
            |&call: &EdgeId| edit.edge(call).filter(|&call| is_unchanged(cfg.edge(call).src));
        let calls = self.calls.iter().map(call).collect::<Option<_>>()?;
        let (body, head) = (edit.node(self.body)?, edit.node(self.head)?);
        is_unchanged(head).then_some(Self { unit, calls, body, head, key: self.key })
    }
}

/// How the search for a fixpoint has ended, if no limit has stopped it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// No unit is stale.
    Complete,
    /// The deadline for a pause is over. The search can be continued.
    Paused,
}

/// The progress of a pass that analyses units in rounds until none is stale.
#[derive(Clone)]
pub(crate) struct Solver {
    pub(crate) units: Units,
    /// The units whose analysis has begun in this round.
    pub(crate) visited: FxHashSet<Unit>,
    pub(crate) active: Vec<Active>,
    /// The invariants last found for each loop. A unit is analysed for ever larger states, so the
    /// next fixpoint computation can start from these invariants.
    pub(crate) seeds: FxHashMap<LoopSite, Seeds>,
    /// The segments of the large units. `None` once all units are analysed as wholes.
    pub(crate) segments: Option<FxHashMap<Unit, Segments>>,
    pub(crate) costs: Costs,
    /// The heads of the loops that have not ended when they were unrolled, with their inlined calls.
    pub(crate) long_loops: FxHashSet<(NodeId, Vec<EdgeId>)>,
    /// The precision of the units outside the focus.
    pub(crate) precision: Precision,
    pub(crate) focus: Option<Focus>,
    /// The transfers of the pass before it has paused, and otherwise 0.
    pub(crate) earlier_transfers: u64,
    /// The transfers that the saved fixpoint has taken, if the pass resumes from one.
    pub(crate) saved_transfers: u64,
    /// In a modular pass, how often each unit has been analysed.
    pub(crate) analyses: FxHashMap<Unit, u32>,
}

impl Solver {
    /// Starts a pass of `domain`, in which no unit has been analysed.
    pub(crate) fn new(domain: &mut dyn AnyDomain, precision: Precision) -> Self {
        domain.begin_pass(precision.extent == Extent::Modular);
        domain.set_detail(precision.detail);
        let may_resume = precision.nesting == Nesting::Shallow && domain.unknowns().is_some();
        let (visited, active, seeds, costs, focus, analyses) = Default::default();
        Self {
            segments: may_resume.then(FxHashMap::default),
            units: Units::new(domain),
            visited,
            active,
            seeds,
            costs,
            long_loops: FxHashSet::default(),
            precision,
            focus,
            earlier_transfers: 0,
            saved_transfers: 0,
            analyses,
        }
    }

    /// What the latest analyses of all units have recorded.
    pub(crate) fn log(&self) -> Log {
        let mut log = Log::default();
        for last in self.units.ids().filter_map(|unit| self.units[unit].last.as_ref()) {
            log.add(&last.log);
        }
        log
    }
}

impl Pass<'_> {
    /// The key under which the invariants of the loop at `head` in `body` are saved for the state `entry`.
    /// `None` unless a unit is being analysed.
    pub(crate) fn loop_site(&self, body: &Body, head: Position, entry: &State) -> Option<LoopSite> {
        let &Active { unit, .. } = self.solver.active.last()?;
        let key = self.domain.key(entry, Level::Flags);
        let [body, head] = [0, head].map(|position| body.blocks[position].node);
        Some(LoopSite { unit, calls: self.calls.clone(), body, head, key })
    }

    /// Finds a fixpoint: at first by segments, and then with one full sweep over the units that had any.
    /// Pauses before the next round once the deadline `pause` is over.
    pub(crate) fn solve(&mut self, pause: Option<Deadline>) -> Result<Ending, Stop> {
        if self.run_rounds(pause)? == Ending::Paused {
            self.solver.earlier_transfers = self.transfers;
            return Ok(Ending::Paused);
        }
        self.solver.segments = None;
        self.solver.units.repeat_analyses(self.domain, Manner::Provisional);
        self.run_rounds(None)
    }

    /// Analyses units until none is stale.
    fn run_rounds(&mut self, pause: Option<Deadline>) -> Result<Ending, Stop> {
        for _ in 0..MAX_ROUNDS {
            if self.solver.units.schedule(self.domain).stale.is_clear() || !self.domain.is_valid() {
                return Ok(Ending::Complete);
            }
            if pause.is_some_and(|deadline| deadline.is_over()) {
                return Ok(Ending::Paused);
            }
            self.solver.visited.clear();
            for unit in self.solver.units.stale(self.domain) {
                self.update(unit)?;
            }
            self.solver.units.retire_uncalled(self.domain);
            self.solver.units.end_round(self.domain);
        }
        Err(Stop::GaveUp("the invariants do not converge".into()))
    }

    /// Analyses `unit` if it is stale and may have a turn in this round. Returns whether it was analysed.
    pub(crate) fn update(&mut self, unit: Unit) -> Result<bool, Stop> {
        let Solver { units, visited, active, .. } = &mut *self.solver;
        let is_repeatable = self.precision.repeats_models
            && units[unit].site().is_some()
            && active.iter().all(|it| it.unit != unit);
        let is_due = units.is_stale(self.domain, unit)
            && (!visited.contains(&unit) || is_repeatable)
            && active.len() < MAX_NESTING;
        if is_due {
            self.analyse_unit(unit)?;
        }
        Ok(is_due)
    }

    /// The segments by which `unit` is to be analysed, if it is large.
    fn take_segments(&mut self, unit: Unit) -> Option<Segments> {
        let data = &self.solver.units[unit];
        // After an edit, one analysis usually suffices.
        let is_large =
            data.steps() >= self.precision.resumed_unit && !data.was_analysed(Manner::Restored);
        let body = self.functions.body_or_start(data.func());
        let known = self.solver.segments.as_mut()?.remove(&unit);
        known.or_else(|| is_large.then(|| Segments::new(body, self.precision.segment)))
    }

    /// Analyses `unit` once, with a log, a call stack and a precision of its own, and records the
    /// log. Another unit may be under way.
    pub(crate) fn analyse_unit(&mut self, unit: Unit) -> Result<(), Stop> {
        let site = self.solver.units[unit].site().map(|site| site.edge);
        let outer_calls = std::mem::replace(&mut self.calls, Vec::from_iter(site));
        let outer_log = std::mem::take(&mut self.log);
        let outer_precision = self.replace_precision(self.solver.precision_of(unit));
        let outer_unit = self.solver.units.schedule(self.domain).current;

        let func = self.solver.units[unit].func().unwrap_or(self.cfg.main());
        self.drop_outdated_seeds(unit);
        self.solver.visited.insert(unit);
        let segments = self.take_segments(unit);
        self.solver.active.push(Active { unit, func, nested_steps: 0, segments });
        let first_step = self.steps();
        let result = self.analyse_body(unit);
        let steps = self.steps() - first_step;
        let Active { nested_steps, segments, .. } =
            self.solver.active.pop().expect("it was pushed");
        let manner = if segments.is_some() { Manner::Provisional } else { Manner::Whole };
        if let (Some(all), Some(segments)) = (&mut self.solver.segments, segments) {
            all.insert(unit, segments);
        }
        if let Some(caller) = self.solver.active.last_mut() {
            caller.nested_steps += steps;
        }

        self.solver.units.schedule(self.domain).current = outer_unit;
        self.replace_precision(outer_precision);
        self.calls = outer_calls;
        let log = std::mem::replace(&mut self.log, outer_log);
        self.solver.units[unit].last =
            Some(Arc::new(Analysed { log, steps: steps - nested_steps, manner }));
        result
    }

    /// Makes `unit` the current one. Drops its saved loop invariants if the domain has since begun to
    /// track a new fact for it, which they would keep out.
    fn drop_outdated_seeds(&mut self, unit: Unit) {
        let Solver { units, seeds, .. } = &mut *self.solver;
        units.schedule(self.domain).current = unit;
        let refinements = units.unknowns(self.domain).refinements();
        if std::mem::replace(&mut units[unit].refinements, refinements) < refinements {
            seeds.retain(|site, _| site.unit != unit);
            units.schedule(self.domain).restart(unit);
        }
    }

    fn replace_precision(&mut self, precision: Precision) -> Precision {
        self.domain.set_detail(precision.detail);
        std::mem::replace(&mut self.precision, precision)
    }

    /// Analyses the body of `unit` from its entry state, and updates its summary.
    fn analyse_body(&mut self, unit: Unit) -> Result<(), Stop> {
        let body = self.functions.body_or_start(self.solver.units[unit].func());
        let state = self.solver.units.begin(self.domain, unit);
        let exits = self.run(body, state)?;
        if self.precision.extent != Extent::Modular {
            self.solver.units.end(self.domain, unit, exits);
        }
        Ok(())
    }

    /// The states in which a call returns, by the summary of its unit. The parameters are those of
    /// [`Units::select`].
    pub(crate) fn call_unit(
        &mut self,
        callee: (EdgeId, FuncId),
        site: Option<EdgeId>,
        mut caller: State,
    ) -> Result<Vec<State>, Stop> {
        loop {
            // After an analysis of the callee, more may be known about what it needs of the state.
            let call = self.solver.units.select(self.domain, callee, site, &caller);
            self.solver.units.enter(self.domain, call, &mut caller);
            if !self.update(call.unit)? {
                return Ok(self.solver.units.leave(self.domain, call, caller));
            }
        }
    }
}
