// SPDX-License-Identifier: Apache-2.0
//! The modular pass: each function is analysed apart, for any memory and for the arguments of all its
//! calls. Callers come first, so only recursive functions are analysed more than once. The functions at one
//! level of the call graph are a *wave*, and can be analysed at the same time.

use std::collections::{BTreeMap, BTreeSet};

use cfa::FuncId;
use cpa_core::Stop;
use rustc_hash::FxHashMap;

use crate::blocks::Body;
use crate::erased::Arguments;
use crate::findings::Log;
use crate::forks::{Forks, Logs};
use crate::iterator::Pass;

/// The base step limit for analysing one function. An allowance for each edge of the function is
/// added.
const STEPS_PER_FUNCTION: u64 = 100_000;
const STEPS_PER_EDGE: u64 = 600;
/// The cap on the step limit for analysing one function, however large the function is.
const MAX_STEPS: u64 = 4_000_000;

/// The accumulated arguments and the log of a function that the modular pass analyses separately,
/// or of the start of the program.
#[derive(Default)]
struct Root {
    arguments: Option<Arguments>,
    analyses: u32,
    log: Log,
}

/// A request to analyse one function in the modular pass.
pub(crate) struct Task {
    func: FuncId,
    arguments: Arguments,
}

impl Root {
    /// Enlarges the function's abstract arguments to include `new`. Returns whether they grew.
    fn add(&mut self, new: Arguments) -> bool {
        let Some(known) = &mut self.arguments else {
            self.arguments = Some(new);
            return true;
        };
        known.add(&new, self.analyses)
    }
}

impl Pass<'_> {
    /// Runs the modular pass: analyses the program from `start`, and then, wave by wave, each
    /// function that is called without being inlined or is entered from outside.
    ///
    /// # Errors
    /// If the budget is exhausted. The log then holds the results for the completed functions.
    pub(crate) fn each_function(
        &mut self,
        start: &Body,
        mut forks: Option<&mut Forks>,
    ) -> Result<(), Stop> {
        let (cfg, levels) = (self.cfg, self.levels());
        let (mut roots, mut result) = (BTreeMap::<Option<FuncId>, Root>::new(), Ok(()));
        // A call from a later function waits for the next round. `None` is the start of the program.
        let mut waves = BTreeMap::from([((0, 0), BTreeSet::from([None]))]);
        for func in self.domain.entered_from_outside() {
            if let Some(&level) = levels.get(&func) {
                roots.entry(Some(func)).or_default().add(self.domain.any_arguments(func));
                waves.entry((0, level)).or_default().insert(Some(func));
            }
        }
        while let Some(((round, level), mut wave)) = waves.pop_first() {
            wave.retain(|&func| roots.entry(func).or_default().log.incomplete.is_empty());
            let task = |&func: &Option<FuncId>| {
                Some(Task { func: func?, arguments: roots[&func].arguments.clone()? })
            };
            let logs: Logs = match (&result, wave.iter().map(task).collect(), &mut forks) {
                (Err(stop), ..) => wave.iter().map(|_| Err(Stop::clone(stop))).collect(),
                (Ok(()), None, _) => vec![self.analyse_body(start, |pass| pass.program(start))],
                (Ok(()), Some(tasks), Some(forks)) => forks.analyse(self, tasks),
                (Ok(()), Some(tasks), None) => {
                    tasks.iter().map(|it| self.analyse_task(it)).collect()
                }
            };
            let mut calls = Vec::new();
            for (func, own) in std::iter::zip(wave, logs) {
                let mut log = own.unwrap_or_else(|stop| {
                    if result.is_ok() && !matches!(stop, Stop::GaveUp(_)) {
                        result = Err(stop);
                    }
                    self.incomplete(func.unwrap_or(cfg.main()))
                });
                calls.extend(std::mem::take(&mut log.calls));
                let root = roots.entry(func).or_default();
                (root.log, root.analyses) = (log, root.analyses + 1);
            }
            for (callee, arguments) in calls {
                if roots.entry(Some(callee)).or_default().add(arguments) {
                    let next = (round + u32::from(levels[&callee] <= level), levels[&callee]);
                    waves.entry(next).or_default().insert(Some(callee));
                }
            }
        }
        roots.values().for_each(|root| self.log.add(&root.log));
        result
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

    pub(crate) fn analyse_task(&mut self, task: &Task) -> Result<Log, Stop> {
        let body = self.functions.body(task.func);
        self.analyse_body(body, |pass| {
            let state = pass.domain.root(task.func, &task.arguments);
            pass.run(body, 0, vec![state]).map(drop)
        })
    }

    /// Runs `analyse` under the step limit for `body`, and returns the resulting log.
    fn analyse_body(
        &mut self,
        body: &Body,
        analyse: impl FnOnce(&mut Self) -> Result<(), Stop>,
    ) -> Result<Log, Stop> {
        let edges: usize = body.blocks.iter().map(|block| block.edges.len() + 1).sum();
        self.last_step =
            self.steps() + (STEPS_PER_FUNCTION + STEPS_PER_EDGE * edges as u64).min(MAX_STEPS);
        let result = analyse(self);
        let mut log = std::mem::take(&mut self.log);
        log.flatten();
        log.skipped.retain(|&callee| self.cfg.is_model(callee));
        result.map(|()| log)
    }

    /// The log for a function that was not analysed: it calls the user's functions with any arguments,
    /// directly or through models.
    fn incomplete(&self, func: FuncId) -> Log {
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
