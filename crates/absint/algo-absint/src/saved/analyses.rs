// SPDX-License-Identifier: Apache-2.0
//! The latest analyses of the units as plain data, and which of them still hold after an edit.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{CheckedModule, EdgeId, Fault, FuncId, NodeId, Op, Span};
use cfa_analysis::outline::Correspondence;
use cpa_core::domain::{Detail, Known, Origin, Unit};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use crate::analyser::Erased;
use crate::findings::{Log, Obligation, Raised};
use crate::solver::Solver;
use crate::units::{Analysed, Manner};

/// An alarm of a [`Log`].
#[derive(Serialize, Deserialize)]
struct SavedAlarm {
    edge: EdgeId,
    fault: Fault,
    /// In a library model, a call at the span of the obligation. The span itself moves with an edit.
    call: Option<EdgeId>,
    raised: Raised,
    failing_calls: Vec<Option<EdgeId>>,
}

/// The latest analysis of a unit. The fields from `blocks` on are those of its [`Log`].
#[derive(Serialize, Deserialize)]
pub(super) struct SavedAnalysis {
    /// The functions whose code the analysis has executed or replaced, or whose call of a model it serves.
    functions: BTreeSet<FuncId>,
    callees: Vec<Unit>,
    detail: Detail,
    steps: u64,
    blocks: Vec<(NodeId, usize)>,
    pruned: BTreeSet<NodeId>,
    alarms: Vec<SavedAlarm>,
    skipped: BTreeSet<FuncId>,
    replaced: BTreeSet<FuncId>,
}

/// The edges that call a function, by their spans.
pub(super) fn calls_by_span(checked: &CheckedModule) -> FxHashMap<Span, Vec<EdgeId>> {
    let mut calls = FxHashMap::<_, Vec<_>>::default();
    for edge in checked.module.reachable_edges().into_iter().map(EdgeId::new) {
        if let Op::Call { .. } = checked.edge(edge).op {
            calls.entry(checked.edge(edge).span).or_default().push(edge);
        }
    }
    calls
}

impl SavedAnalysis {
    /// The latest analysis of `unit` in a fixpoint; `None` if the unit is retired.
    pub(super) fn of(
        analyser: &Erased,
        solver: &Solver,
        unit: Unit,
        calls: &FxHashMap<Span, Vec<EdgeId>>,
    ) -> Option<Self> {
        let (data, cfg) = (&solver.units[unit], &analyser.functions.cfg);
        let Analysed { log, steps, .. } = data.last.as_deref()?;
        let function_of = |edge: EdgeId| cfg.func_of(cfg.edge(edge).src);
        let mut functions = analyser.functions.calls.reachable(log.replaced.iter().copied());
        functions.extend(log.blocks.keys().chain(&log.pruned).map(|&node| cfg.func_of(node)));
        functions.extend(data.site().map(|site| function_of(site.edge)));
        let failing_calls = log.failing_calls.iter().copied().into_group_map();
        let mut alarms = Vec::new();
        for (obligation @ &Obligation { edge, fault, call }, &raised) in &log.alarms {
            let failing_calls = failing_calls.get(obligation)?;
            let alarm = |call| SavedAlarm {
                edge,
                fault,
                call,
                raised,
                failing_calls: failing_calls.clone(),
            };
            let Some(span) = call else {
                alarms.push(alarm(None));
                continue;
            };
            let own =
                calls.get(&span)?.iter().filter(|&&call| functions.contains(&function_of(call)));
            alarms.extend(own.map(|&call| alarm(Some(call))));
        }
        Some(Self {
            functions,
            callees: data.callees.iter().copied().unique().collect(),
            detail: solver.precision_of(unit).detail,
            steps: *steps,
            blocks: Vec::from_iter(log.blocks.clone()),
            pruned: log.pruned.clone(),
            alarms,
            skipped: log.skipped.clone(),
            replaced: log.replaced.clone(),
        })
    }
}

/// How a saved fixpoint relates to the edited program.
pub(super) struct Resumption<'a> {
    pub(super) edit: &'a Correspondence,
    /// The counterpart of each saved unit.
    pub(super) units: &'a [Option<Unit>],
    /// The functions, by their old ids, that have the same code and the same premises.
    pub(super) unchanged: FxHashSet<FuncId>,
}

impl Resumption<'_> {
    /// Gives each unit of `solver` its `saved` analysis, if that still holds. The start of the program and
    /// the callees of those units are stale otherwise. Any other unit becomes stale at its first call.
    pub(super) fn restore(
        &self,
        analyser: &mut Erased,
        solver: &mut Solver,
        saved: &[Option<SavedAnalysis>],
    ) {
        let mut called = vec![Unit::START];
        for (&unit, saved) in self.units.iter().zip(saved) {
            if let (Some(unit), Some(saved)) = (unit, saved)
                && let Some(callees) = self.callees_if_unchanged(solver, unit, saved)
                && let Some(log) = self.log(analyser, saved)
            {
                called.push(unit);
                called.extend(&callees);
                solver.units[unit].callees = callees;
                solver.units[unit].last =
                    Some(Arc::new(Analysed { log, steps: saved.steps, manner: Manner::Restored }));
                solver.units.read_summaries(&mut analyser.domain, unit);
            }
        }
        for unit in called {
            solver.units[unit].is_called = true;
            if solver.units[unit].last.is_none() {
                solver.units.make_stale(&mut analyser.domain, unit);
            }
        }
    }

    /// The callees of `unit`, if its `saved` analysis was as precise, and was of the same code, from the same
    /// entry state and with the same summaries.
    fn callees_if_unchanged(
        &self,
        solver: &Solver,
        unit: Unit,
        saved: &SavedAnalysis,
    ) -> Option<Vec<Unit>> {
        let has_states = |&unit: &Unit| {
            solver.units[unit].entry.is_some() && solver.units[unit].summary.is_some()
        };
        let has_same_start =
            if unit == Unit::START { self.edit.has_same_initialisers() } else { has_states(&unit) };
        if !has_same_start
            || saved.detail < solver.precision_of(unit).detail
            || !saved.functions.iter().all(|func| self.unchanged.contains(func))
        {
            return None;
        }
        saved.callees.iter().map(|callee| self.units[callee.index()].filter(has_states)).collect()
    }

    /// The `saved` log in terms of the edited program; `None` if it relies on dead code that may now run.
    fn log(&self, analyser: &Erased, saved: &SavedAnalysis) -> Option<Log> {
        let edit = self.edit;
        let functions = |old: &BTreeSet<FuncId>| {
            old.iter().map(|&func| edit.function(func)).collect::<Option<_>>()
        };
        let mut log = Log {
            skipped: functions(&saved.skipped)?,
            replaced: functions(&saved.replaced)?,
            ..Log::default()
        };
        for &node in &saved.pruned {
            log.pruned.insert(
                edit.node(node).filter(|node| !analyser.findings.reached.contains(node.index()))?,
            );
        }
        for &(node, edges) in &saved.blocks {
            log.reach(edit.node(node)?, edges);
        }
        for alarm in &saved.alarms {
            let mut obligation =
                Obligation { edge: edit.edge(alarm.edge)?, fault: alarm.fault, call: None };
            if let Some(call) = alarm.call {
                obligation.call = Some(analyser.functions.cfg.edge(edit.edge(call)?).span);
            }
            log.raise(obligation, self.explanation(alarm.raised));
            let calls =
                alarm.failing_calls.iter().map(|call| call.and_then(|call| edit.edge(call)));
            log.failing_calls.extend(calls.map(|call| (obligation, call)));
        }
        Some(log)
    }

    /// Translates the explanation of an alarm, and leaves out the places that the edit has removed.
    fn explanation(&self, mut raised: Raised) -> Raised {
        raised.store = raised.store.and_then(|store| self.edit.edge(store));
        if let Known::Lost(loss, edge) = raised.known {
            raised.known =
                self.edit.edge(edge).map_or(Known::Nothing, |edge| Known::Lost(loss, edge));
        } else if let Known::Access { object, .. } = &mut raised.known {
            *object = object.and_then(|origin| match origin {
                Origin::Declared(object) => self.edit.object(object).map(Origin::Declared),
                Origin::Allocated(edge) => self.edit.edge(edge).map(Origin::Allocated),
            });
        }
        raised
    }
}
