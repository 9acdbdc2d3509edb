// SPDX-License-Identifier: Apache-2.0
//! The modular pass: the solver without summaries, and with a budget for each unit.
//!
//! A call extends the entry state of its callee, and then has any effect that the callee may have.
//! So no unit depends on its callees. Callers come first, and only recursive functions are analysed
//! more than once.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{EdgeId, FuncId};
use cpa_core::Stop;
use cpa_core::domain::{Call, Unit};
use rustc_hash::FxHashMap;

use crate::erased::State;
use crate::findings::Log;
use crate::iterator::Pass;
use crate::units::{Analysed, Key};

/// The base step limit for analysing one function. An allowance for each edge of the function is
/// added.
const STEPS_PER_FUNCTION: u64 = 100_000;
const STEPS_PER_EDGE: u64 = 600;
/// The cap on the step limit for analysing one function, however large the function is.
const MAX_STEPS: u64 = 4_000_000;

/// A function whose entry state still grows after so many analyses is analysed for any arguments.
const MAX_ANALYSES: u32 = 2;

/// The count of analyses that marks a unit whose entry state includes all calls.
const GENERAL: u32 = u32::MAX;

/// The number of earlier widenings that is claimed for an entry state, so that a domain does not try
/// its thresholds one by one.
const LATE_WIDENING: u32 = 100;

impl Pass<'_> {
    /// Analyses the stale units, from callers to callees, until none is left.
    ///
    /// # Errors
    /// If the budget is exhausted. The logs of the units still hold then.
    pub(crate) fn solve_modularly(&mut self) -> Result<(), Stop> {
        let levels = self.levels();
        for func in self.domain.entered_from_outside() {
            if levels.contains_key(&func) {
                self.pass_any_arguments(func);
            }
        }
        let (mut result, mut next_level) = (Ok(()), 0);
        loop {
            let mut stale = self.solver.units.stale(self.domain);
            let level_of =
                |&unit: &Unit| self.solver.units[unit].func().map_or(0, |it| levels[&it]);
            // A call from a deeper function waits for the next sweep.
            let first = stale.iter().map(level_of).min_by_key(|&level| (level < next_level, level));
            let Some(level) = first else { return result };
            stale.retain(|unit| level_of(unit) == level);
            next_level = level + 1;
            for unit in stale {
                if let Err(stop) = result.clone().and_then(|()| self.analyse_within_budget(unit)) {
                    self.leave_incomplete(unit);
                    if !matches!(stop, Stop::GaveUp(_)) {
                        result = Err(stop);
                    }
                }
            }
        }
    }

    /// The depth of each function in the call graph: the length of the longest call chain that
    /// reaches the function without closing a cycle. The entry function has depth 1.
    fn levels(&self) -> FxHashMap<FuncId, usize> {
        let (main, mut order) = (self.cfg.main(), Vec::new());
        let (mut path, mut seen) = (vec![(main, 0)], BTreeSet::from([main]));
        while let Some((func, next)) = path.pop() {
            let Some(&callee) = self.functions.calls.callees(func).get(next) else {
                order.push(func);
                continue;
            };
            path.push((func, next + 1));
            path.extend(seen.insert(callee).then_some((callee, 0)));
        }
        let mut levels = FxHashMap::from_iter([(main, 1)]);
        for func in order.into_iter().rev() {
            seen.remove(&func);
            let deeper = levels[&func] + 1;
            for &callee in self.functions.calls.callees(func).iter().filter(|it| seen.contains(it))
            {
                let level = levels.entry(callee).or_default();
                *level = deeper.max(*level);
            }
        }
        levels
    }

    fn analyse_within_budget(&mut self, unit: Unit) -> Result<(), Stop> {
        let body = self.functions.body_or_start(self.solver.units[unit].func());
        let edges: usize = body.blocks.iter().map(|block| block.edges.len() + 1).sum();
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
        self.solver.units[unit].last = Some(Arc::new(Analysed { log, steps: 0 }));
    }
}
