// SPDX-License-Identifier: Apache-2.0
//! The modular pass: the solver without summaries, and with a budget for each unit.
//!
//! A call extends the entry state of its callee, and then has any effect that the callee may have.
//! So no unit depends on its callees. Callers come first, and only recursive functions are analysed
//! more than once.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{EdgeId, FuncId};
use cpa_core::Stop;
use cpa_core::domain::{Call, Unit};
use petgraph::graph::DiGraph;
use petgraph::visit::{DfsPostOrder, Walker};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::erased::State;
use crate::findings::Log;
use crate::iterator::Pass;
use crate::units::{Analysed, Key, Manner};

/// The base step limit for analysing one function. An allowance for each edge of the function is
/// added.
const STEPS_PER_FUNCTION: u64 = 100_000;
const STEPS_PER_EDGE: u64 = 600;
/// The cap on the step limit for analysing one function, however large the function is.
const MAX_STEPS: u64 = 4_000_000;

/// A function whose entry state still grows after so many analyses is analysed for any arguments.
const MAX_ANALYSES: u32 = 3;

/// The count of analyses that marks a unit whose entry state includes all calls.
const GENERAL: u32 = u32::MAX;

/// The number of earlier widenings that is claimed for an entry state, so that a domain does not try
/// its thresholds one by one.
const LATE_WIDENING: u32 = 100;

impl Pass<'_> {
    /// Analyses the stale units, from callers to callees, until none is left. If only some functions are
    /// `wanted`, only those and their callers are analysed.
    ///
    /// # Errors
    /// If the budget is exhausted. The logs of the units still hold then.
    pub(crate) fn solve_modularly(&mut self, wanted: Option<BTreeSet<FuncId>>) -> Result<(), Stop> {
        let components = self.components();
        let reachable = FxHashSet::from_iter(components.iter().flatten().copied());
        for func in self.domain.entered_from_outside() {
            if reachable.contains(&func) {
                self.pass_any_arguments(func);
            }
        }
        if let Some(wanted) = wanted {
            self.leave_out_all_but(wanted, &components);
        }
        let mut result = Ok(());
        self.stabilise(&[Unit::START], &mut result);
        for mut funcs in components {
            funcs.retain(|&func| !self.cfg.is_model(func));
            let units = Vec::from_iter(funcs.into_iter().map(|func| self.only_unit(func)));
            self.stabilise(&units, &mut result);
        }
        // Only an unknown of the domain could have made a caller stale again.
        let all = Vec::from_iter(self.solver.units.ids());
        self.stabilise(&all, &mut result);
        result
    }

    /// Leaves the functions incomplete from which no chain of calls leads to a `wanted` one.
    fn leave_out_all_but(&mut self, mut wanted: BTreeSet<FuncId>, components: &[Vec<FuncId>]) {
        for funcs in components.iter().rev() {
            let callees = funcs.iter().flat_map(|&func| self.functions.calls.callees(func));
            if callees.chain(funcs).any(|func| wanted.contains(func)) {
                wanted.extend(funcs);
                continue;
            }
            for &func in funcs {
                if !self.cfg.is_model(func) {
                    let unit = self.only_unit(func);
                    self.leave_incomplete(unit);
                }
            }
        }
    }

    /// The strongly connected components of the call graph, callers first. The functions of a
    /// component are in reverse postorder.
    fn components(&self) -> Vec<Vec<FuncId>> {
        let mut graph = DiGraph::<(), ()>::new();
        let nodes = Vec::from_iter(self.cfg.funcs().iter().map(|_| graph.add_node(())));
        for (index, &caller) in nodes.iter().enumerate() {
            for callee in self.functions.calls.callees(FuncId::new(index)) {
                graph.add_edge(caller, nodes[callee.index()], ());
            }
        }
        let postorder = DfsPostOrder::new(&graph, nodes[self.cfg.main().index()]).iter(&graph);
        let ranks = FxHashMap::from_iter(postorder.zip(0usize..));
        let mut components = Vec::new();
        for mut members in petgraph::algo::kosaraju_scc(&graph).into_iter().rev() {
            members.retain(|node| ranks.contains_key(node));
            members.sort_by_key(|node| Reverse(ranks[node]));
            components.push(members.iter().map(|node| FuncId::new(node.index())).collect());
        }
        components
    }

    /// Analyses the stale ones among `units` in turn, until none is left. Once `result` says that the
    /// budget of the pass is exhausted, they are left incomplete instead.
    fn stabilise(&mut self, units: &[Unit], result: &mut Result<(), Stop>) {
        while units.iter().any(|&unit| self.solver.units.is_stale(self.domain, unit)) {
            for &unit in units {
                if self.solver.units.is_stale(self.domain, unit)
                    && let Err(stop) =
                        result.clone().and_then(|()| self.analyse_within_budget(unit))
                {
                    self.leave_incomplete(unit);
                    if !matches!(stop, Stop::GaveUp(_)) {
                        *result = Err(stop);
                    }
                }
            }
        }
    }

    fn analyse_within_budget(&mut self, unit: Unit) -> Result<(), Stop> {
        let body = self.functions.body_or_start(self.solver.units[unit].func());
        let edges: usize =
            body.blocks.iter().map(|block| block.edges.len() + block.interruptions.len() + 1).sum();
        self.last_step =
            self.steps() + (STEPS_PER_FUNCTION + STEPS_PER_EDGE * edges as u64).min(MAX_STEPS);
        let analyses = self.solver.analyses.entry(unit).or_default();
        *analyses = analyses.saturating_add(1);
        self.analyse_unit(unit)
    }

    /// The one unit that `func` has in a modular pass.
    fn only_unit(&mut self, func: FuncId) -> Unit {
        let key = Key { func, context: self.domain.default_context(), site: None };
        self.solver.units.with_key(self.domain, key)
    }

    /// Makes the entry state of `func` cover its call on `edge` in the state `caller`.
    pub(crate) fn pass_arguments(&mut self, edge: EdgeId, func: FuncId, caller: &mut State) {
        let unit = self.only_unit(func);
        let analyses = self.solver.analyses.get(&unit).copied().unwrap_or(0);
        if analyses == GENERAL {
            return;
        }
        let new = self.domain.reduce(Call { edge, func, unit }, caller, None);
        let entry = self.solver.units[unit].entry.as_deref();
        match self.domain.join_entry(entry, new, (analyses > 0).then_some(LATE_WIDENING)) {
            None => {}
            Some(_) if analyses >= MAX_ANALYSES => self.pass_any_arguments(func),
            Some(grown) => self.solver.units.set_entry(self.domain, unit, grown),
        }
    }

    /// Makes the entry state of `func` cover all calls.
    fn pass_any_arguments(&mut self, func: FuncId) {
        let unit = self.only_unit(func);
        if self.solver.analyses.insert(unit, GENERAL) != Some(GENERAL) {
            let entry = self.domain.any_entry(func);
            self.solver.units.set_entry(self.domain, unit, entry);
        }
    }

    /// Gives up on a unit for good. It proves nothing, and calls the user's functions with any
    /// arguments, directly or through models.
    fn leave_incomplete(&mut self, unit: Unit) {
        self.solver.analyses.insert(unit, GENERAL);
        self.solver.units.schedule(self.domain).stale.remove(unit.index());
        let func = self.solver.units[unit].func().unwrap_or(self.cfg.main());
        let (mut log, mut open) = (Log::default(), vec![func]);
        log.incomplete.insert(func);
        while let Some(caller) = open.pop() {
            for &callee in self.functions.calls.callees(caller) {
                if !self.cfg.is_model(callee) {
                    self.pass_any_arguments(callee);
                } else if log.incomplete.insert(callee) {
                    open.push(callee);
                }
            }
        }
        self.solver.units[unit].last =
            Some(Arc::new(Analysed { log, steps: 0, manner: Manner::Whole }));
    }
}
