// SPDX-License-Identifier: Apache-2.0
//! The modular pass: each function is analysed apart, for any memory and for the arguments of all its
//! calls. Callers come first, so only recursive functions are analysed more than once.

use std::collections::{BTreeMap, BTreeSet};

use cfa::FuncId;
use cpa_core::Stop;
use cpa_core::domain::Interpretable;
use rustc_hash::FxHashMap;

use crate::blocks::Body;
use crate::findings::Log;
use crate::iterator::Pass;

/// The steps that the pass may take for a function, beyond some for each of its edges.
const STEPS_PER_FUNCTION: u64 = 100_000;
const STEPS_PER_EDGE: u64 = 600;
/// The most steps for any function.
const MAX_STEPS: u64 = 4_000_000;

/// A function that is analysed apart, or the start of the program.
struct Root<D: Interpretable> {
    arguments: Option<D::Arguments>,
    analyses: u32,
    log: Log<D>,
}

impl<D: Interpretable> Default for Root<D> {
    fn default() -> Self {
        Self { arguments: None, analyses: 0, log: Log::default() }
    }
}

impl<D: Interpretable> Root<D> {
    /// Adds the arguments of a call; returns whether there were new ones.
    fn add(&mut self, new: D::Arguments) -> bool {
        let Some(known) = &mut self.arguments else {
            self.arguments = Some(new);
            return true;
        };
        D::add_arguments(known, &new, self.analyses)
    }
}

impl<D: Interpretable> Pass<'_, D> {
    /// Analyses the program from its `start`, and each function of which a call is not followed.
    ///
    /// # Errors
    /// If the budget is exhausted. The log then holds the results for the completed functions.
    pub(crate) fn each_function(&mut self, start: &Body) -> Result<(), Stop> {
        let (cfg, ranks) = (self.cfg, self.ranks());
        let (mut roots, mut result) = (BTreeMap::<Option<FuncId>, Root<D>>::new(), Ok(()));
        // A call from a later function waits for the next round. `None` is the start of the program.
        let mut open = BTreeSet::from([(0, 0, None)]);
        for func in self.domain.entered_from_outside() {
            if let Some(&rank) = ranks.get(&func) {
                roots.entry(Some(func)).or_default().add(self.domain.any_arguments(func));
                open.insert((0, rank, Some(func)));
            }
        }
        while let Some((round, rank, func)) = open.pop_first() {
            let root = roots.entry(func).or_default();
            if !root.log.incomplete.is_empty() {
                continue;
            }
            let own = result
                .clone()
                .and_then(|()| self.analyse_root(start, func, root.arguments.as_ref()));
            let mut log = std::mem::take(&mut self.log);
            log.flatten();
            log.skipped.retain(|&callee| cfg.is_model(callee));
            if let Err(stop) = own {
                log = self.incomplete(func.unwrap_or(cfg.main()));
                result =
                    result.and(if matches!(stop, Stop::GaveUp(_)) { Ok(()) } else { Err(stop) });
            }
            let calls = std::mem::take(&mut log.calls);
            (root.log, root.analyses) = (log, root.analyses + 1);
            for (callee, arguments) in calls {
                if roots.entry(Some(callee)).or_default().add(arguments) {
                    open.insert((
                        round + u32::from(ranks[&callee] <= rank),
                        ranks[&callee],
                        Some(callee),
                    ));
                }
            }
        }
        roots.values().for_each(|root| self.log.add(&root.log));
        result
    }

    /// The positions of the functions in a reverse post-order of the call graph, from 1 on.
    fn ranks(&self) -> FxHashMap<FuncId, usize> {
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
        order.into_iter().rev().zip(1..).collect()
    }

    fn analyse_root(
        &mut self,
        start: &Body,
        root: Option<FuncId>,
        arguments: Option<&D::Arguments>,
    ) -> Result<(), Stop> {
        let body = root.map_or(start, |func| self.functions.body(func));
        let edges: usize = body.blocks.iter().map(|block| block.edges.len() + 1).sum();
        self.last_step =
            self.steps() + (STEPS_PER_FUNCTION + STEPS_PER_EDGE * edges as u64).min(MAX_STEPS);
        let Some((func, arguments)) = root.zip(arguments) else { return self.program(start) };
        let state = self.domain.root(func, arguments);
        self.run(body, 0, vec![state]).map(drop)
    }

    /// The log for a function that was not analysed: it calls the user's functions with any arguments,
    /// directly or through models.
    fn incomplete(&self, func: FuncId) -> Log<D> {
        let (cfg, mut log) = (self.cfg, Log::default());
        let mut open = vec![func];
        log.incomplete.insert(func);
        while let Some(caller) = open.pop() {
            for &callee in self.functions.calls.callees(caller) {
                if !cfg.is_model(callee) {
                    log.calls.insert(callee, self.domain.any_arguments(callee));
                } else if log.incomplete.insert(callee) {
                    open.push(callee);
                }
            }
        }
        log
    }
}
