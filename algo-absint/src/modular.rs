// SPDX-License-Identifier: Apache-2.0
//! The modular pass: each function is analysed apart, for any memory and for the arguments of all its
//! calls. Callers come first, so only recursive functions are analysed more than once.

use std::collections::{BTreeMap, BTreeSet};

use cfa::FuncId;
use cpa_core::Stop;
use rustc_hash::FxHashMap;

use crate::blocks::Body;
use crate::findings::Log;
use crate::iterator::Pass;
use crate::state::State;
use crate::value::Hull;

/// The steps that the pass may take for a function, beyond some for each of its edges.
const STEPS_PER_FUNCTION: u64 = 100_000;
const STEPS_PER_EDGE: u64 = 600;
/// The most steps for any function.
const MAX_STEPS: u64 = 4_000_000;
/// After so many analyses of a function, an argument that still grows becomes arbitrary.
const MAX_ANALYSES: u32 = 2;

/// The values of each parameter of a function; `None` for any.
pub(crate) type Arguments = Vec<Option<Hull>>;

#[derive(Default)]
struct Root<'c> {
    arguments: Option<Arguments>,
    analyses: u32,
    log: Log<'c>,
}

impl Root<'_> {
    /// Adds the arguments of a call; returns whether there were new ones.
    fn add(&mut self, new: &Arguments) -> bool {
        let Some(known) = &mut self.arguments else {
            self.arguments = Some(new.clone());
            return true;
        };
        let mut has_grown = false;
        for (ours, theirs) in known.iter_mut().zip(new) {
            let Some(old) = ours.take_if(|old| !theirs.as_ref().is_some_and(|it| it.leq(old)))
            else {
                continue;
            };
            let theirs = theirs.as_ref().filter(|_| self.analyses < MAX_ANALYSES);
            *ours =
                theirs.map(
                    |theirs| if self.analyses == 0 { old.join(theirs) } else { old.widen(theirs) },
                );
            has_grown = true;
        }
        has_grown
    }
}

impl<'c> Pass<'c> {
    /// Analyses the program from its `start`, and each function of which a call is not followed.
    ///
    /// # Errors
    /// If the budget is exhausted. The log then holds the results for the completed functions.
    pub(crate) fn each_function(&mut self, start: &Body) -> Result<(), Stop> {
        let (module, ranks) = (self.context.module, self.ranks());
        let (mut roots, mut result) = (BTreeMap::<Option<FuncId>, Root<'c>>::new(), Ok(()));
        // A call from a later function waits for the next round. `None` is the start of the program.
        let mut open = BTreeSet::from([(0, 0, None)]);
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
            log.skipped.retain(|&callee| module.is_model(callee));
            if let Err(stop) = own {
                log = self.incomplete(func.unwrap_or(module.main));
                result =
                    result.and(if matches!(stop, Stop::GaveUp(_)) { Ok(()) } else { Err(stop) });
            }
            let calls = std::mem::take(&mut log.calls);
            (root.log, root.analyses) = (log, root.analyses + 1);
            for (callee, arguments) in calls {
                if roots.entry(Some(callee)).or_default().add(&arguments) {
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
        let (main, mut order) = (self.context.module.main, Vec::new());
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
        arguments: Option<&Arguments>,
    ) -> Result<(), Stop> {
        let context = self.context;
        let body = root.map_or(start, |func| self.functions.body(context.module, func));
        let edges: usize = body.blocks.iter().map(|block| block.edges.len() + 1).sum();
        self.last_step = context.steps.get()
            + (STEPS_PER_FUNCTION + STEPS_PER_EDGE * edges as u64).min(MAX_STEPS);
        (self.calls, self.owners, self.summaries.active) = Default::default();
        let Some((func, arguments)) = root.zip(arguments) else { return self.program(start) };
        let mut state = State::top(context, 2);
        for (&param, hull) in context.module.funcs[func.index()].params.iter().zip(arguments) {
            let value = match hull {
                Some(hull) => state.instance(hull, context.module.vars[param.index()].ty),
                None => state.foreign_value(param),
            };
            state.assign(param, value);
        }
        self.run(func, body, 0, vec![state]).map(drop)
    }

    /// The log for a function that was not analysed: it calls the user's functions with any arguments,
    /// directly or through models.
    fn incomplete(&self, func: FuncId) -> Log<'c> {
        let (module, mut log) = (self.context.module, Log::default());
        let mut open = vec![func];
        log.incomplete.insert(func);
        while let Some(caller) = open.pop() {
            for &callee in self.functions.calls.callees(caller) {
                if !module.is_model(callee) {
                    log.calls.insert(callee, vec![None; module.funcs[callee.index()].params.len()]);
                } else if log.incomplete.insert(callee) {
                    open.push(callee);
                }
            }
        }
        log
    }
}
