// SPDX-License-Identifier: Apache-2.0
//! The portfolio: decides feasibility, then runs engines in order until one yields a good sequence.
//!
//! Each proposal is checked. If it appears to diverge, further engines are tried and the best
//! sequence wins. The time of an engine whose sequence is not taken is charged to its [`Budget`], so
//! the engines that work on a program get nearly all of the time. If no engine succeeds within its
//! budget, those that lacked time run again with doubling limits.

use std::time::Duration;

use smt::solver::{Limits, Recorded, Solver, Timed};
use smt::{TermId, Terms};
use smt_bv::LayeredSolver;

use crate::budget::{Attempt, Budget};
use crate::checker::{Rejection, check};
use crate::config::{EngineKind, PortfolioConfig};
use crate::divergence::{Growth, growth};
use crate::feasibility::{Feasibility, feasibility};
use crate::graph::Path;
use crate::ic3::Ic3;
use crate::path_invariants::PathInvariants;
use crate::query::{Hints, PathQuery, PathResult, Sequence, Witness};
use crate::simplify::simplify;
use crate::task::{Proposal, Task};
use crate::{newton, stepwise};

/// An engine may waste one part in this many of the run.
const ENGINE_PARTS: u32 = 8;

/// Statistics of one engine.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct EngineStats {
    /// The name of the engine.
    pub name: &'static str,
    /// Invocations.
    pub asked: u64,
    /// Proposals that the checker accepted.
    pub answered: u64,
    /// Proposals that the checker rejected.
    pub rejected: u64,
    /// Invocations without a proposal.
    pub given_up: u64,
    /// Sequences returned to the caller.
    pub taken: u64,
    /// Sequences that appeared to diverge.
    pub diverging: u64,
    /// CPU time, with that for checking and simplifying its proposals.
    pub time: Duration,
}

/// The portfolio. Keeps its solver between calls; all calls must use the same term store.
pub struct Portfolio {
    config: PortfolioConfig,
    solver: Box<dyn Solver>,
    engines: Engines,
    /// Per engine, in configuration order.
    budgets: Vec<Budget>,
    /// For all runs that only look for a better sequence.
    alternatives: Budget,
    stats: Vec<EngineStats>,
}

/// The engines that learn from earlier paths.
struct Engines {
    ic3: Ic3,
    invariants: PathInvariants,
}

impl Portfolio {
    /// A portfolio on a solver of its own.
    pub fn new(config: PortfolioConfig) -> Self {
        let solver = LayeredSolver::new(&config.solver());
        Portfolio::with_solver(config, Box::new(Timed::new(solver)))
    }

    /// A portfolio that logs its queries as SMT-LIB; `out` receives whole lines.
    pub fn recorded(config: PortfolioConfig, out: impl FnMut(&str) + 'static) -> Self {
        let solver = Recorded::new(LayeredSolver::new(&config.solver()), out);
        Portfolio::with_solver(config, Box::new(Timed::new(solver)))
    }

    fn with_solver(config: PortfolioConfig, solver: Box<dyn Solver>) -> Self {
        let named = |kind: &EngineKind| EngineStats { name: kind.name(), ..EngineStats::default() };
        let stats = config.engines.iter().map(named).collect();
        let engines = Engines { ic3: Ic3::new(&config), invariants: PathInvariants::default() };
        let budgets =
            vec![Budget::new(config.engine_allowance, ENGINE_PARTS); config.engines.len()];
        let alternatives = Budget::new(config.engine_allowance / 4, ENGINE_PARTS);
        Portfolio { config, solver, engines, budgets, alternatives, stats }
    }

    /// Statistics per engine, in configuration order.
    pub fn stats(&self) -> &[EngineStats] {
        &self.stats
    }

    /// The wall time spent in Z3 so far.
    pub fn solver_time(&self) -> Duration {
        self.solver.stats().time
    }

    /// A witness of a path, or `None` if it is infeasible.
    ///
    /// # Errors
    /// The solver's reason, if it cannot decide the path within `limits`.
    pub fn witness(
        &mut self,
        terms: &mut Terms,
        query: &PathQuery,
        limits: &Limits,
    ) -> Result<Option<Witness>, String> {
        let path = Path::new(terms, query);
        match feasibility(terms, &mut *self.solver, &path, limits) {
            Feasibility::Feasible(witness) => Ok(Some(witness)),
            Feasibility::Infeasible => Ok(None),
            Feasibility::Unknown(why) => Err(why),
        }
    }

    /// Returns a witness or a checked interpolant sequence for a path. `limits` bounds each solver
    /// call.
    pub fn solve(
        &mut self,
        terms: &mut Terms,
        query: &PathQuery,
        hints: &Hints,
        limits: &Limits,
    ) -> PathResult {
        if query.blocks.is_empty() {
            return PathResult::Feasible(Witness { steps: Vec::new(), initial: Vec::new() });
        }
        let path = Path::new(terms, query);
        let mut task = Task::new(terms, &mut *self.solver, &path, hints, &self.config, limits);
        // The first check is brief, since engines that look at one block at a time need none.
        let mut undecided = match feasibility(task.terms, task.solver, &path, &task.attempt) {
            Feasibility::Feasible(witness) => return PathResult::Feasible(witness),
            Feasibility::Infeasible => None,
            Feasibility::Unknown(why) => Some(why),
        };
        let mut order = Vec::from_iter(0..self.config.engines.len());
        // The other engines generalise over visits of a location, which for calls only costs time.
        if hints.is_straight() {
            order.sort_by_key(|&i| self.config.engines[i] != EngineKind::Stepwise);
        }
        let mut selection = Selection {
            engines: &mut self.engines,
            stats: &mut self.stats,
            best: None,
            runs: Vec::new(),
            failures: Vec::new(),
        };
        let mut postponed = Vec::new();
        for i in order {
            if limits.interrupted() || selection.is_done() {
                break;
            }
            let needs_core = self.config.engines[i] == EngineKind::Newton && undecided.is_some();
            let budget =
                if selection.best.is_some() { &self.alternatives } else { &self.budgets[i] };
            match budget.attempt().filter(|_| !needs_core) {
                Some(attempt) if selection.run(&mut task, i, attempt) => {}
                _ => postponed.push(i),
            }
        }
        if selection.best.is_none() && undecided.is_some() {
            undecided = match feasibility(task.terms, task.solver, &path, limits) {
                Feasibility::Feasible(witness) => return PathResult::Feasible(witness),
                Feasibility::Infeasible => None,
                Feasibility::Unknown(why) => Some(why),
            };
        }
        let mut granted = self.config.engine_allowance.max(Duration::from_millis(1));
        while selection.best.is_none() && !postponed.is_empty() && !limits.interrupted() {
            granted = granted.saturating_mul(2);
            postponed.retain(|&i| {
                selection.best.is_none() && !selection.run(&mut task, i, Attempt::new(granted))
            });
        }
        let Selection { best, runs, failures, .. } = selection;
        for Run { engine, is_alternative, attempt, time } in runs {
            let budget =
                if is_alternative { &mut self.alternatives } else { &mut self.budgets[engine] };
            if best.as_ref().is_none_or(|best| best.engine != engine) {
                budget.waste(attempt, time);
            }
        }
        match (best, undecided) {
            (Some(best), _) => {
                self.stats[best.engine].taken += 1;
                PathResult::Infeasible(Sequence {
                    unwinding: task.found.unwinding,
                    ..best.sequence
                })
            }
            (None, Some(why)) => PathResult::Unknown(why),
            (None, None) if limits.interrupted() => PathResult::Unknown("interrupted".to_owned()),
            (None, None) => PathResult::Unknown(format!(
                "infeasible, but no interpolants: {}",
                failures.join("; ")
            )),
        }
    }
}

/// Selects the best proposal for one path.
struct Selection<'a> {
    engines: &'a mut Engines,
    stats: &'a mut [EngineStats],
    best: Option<Best>,
    runs: Vec<Run>,
    failures: Vec<String>,
}

/// One invocation of an engine.
struct Run {
    engine: usize,
    /// Whether there was a sequence already.
    is_alternative: bool,
    attempt: Attempt,
    time: Duration,
}

struct Best {
    growth: Growth,
    engine: usize,
    sequence: Sequence,
}

impl Selection<'_> {
    /// Whether no further engine should run.
    fn is_done(&self) -> bool {
        self.best.as_ref().is_some_and(|best| is_good(best.growth))
    }

    /// Runs an engine. Returns `false` if it gave up for lack of time.
    fn run(&mut self, task: &mut Task<'_>, engine: usize, attempt: Attempt) -> bool {
        let is_alternative = self.best.is_some();
        task.limit(Some(&attempt.within(&task.outer)));
        let outcome = match task.config.engines[engine] {
            EngineKind::Invariants => self.engines.invariants.interpolate(task),
            EngineKind::Ic3 => self.engines.ic3.interpolate(task),
            EngineKind::Stepwise => stepwise::interpolate(task),
            EngineKind::Newton => newton::interpolate(task),
        };
        task.limit(None);
        let had_time = outcome.is_ok() || !attempt.is_over();
        let stats = &mut self.stats[engine];
        stats.asked += 1;
        match outcome {
            Ok(proposal) => self.consider(task, engine, &proposal),
            Err(why) => {
                stats.given_up += 1;
                self.failures.push(format!("{}: {why}", stats.name));
            }
        }
        let time = attempt.elapsed();
        self.stats[engine].time += time;
        self.runs.push(Run { engine, is_alternative, attempt, time });
        had_time
    }

    /// Checks, simplifies and rates a proposal.
    fn consider(&mut self, task: &mut Task<'_>, engine: usize, proposal: &Proposal) {
        let stats = &mut self.stats[engine];
        let checked = match proposal {
            Proposal::Invariants(cuts) | Proposal::Lemmas(cuts) => check(task, cuts, stats.name),
            Proposal::Preconditions(cuts) => refined(task, cuts, stats.name),
        };
        let sequence = match checked {
            Ok(sequence) => sequence,
            Err(why) => {
                stats.rejected += 1;
                self.failures.push(format!("{}: {why}", stats.name));
                return;
            }
        };
        stats.answered += 1;
        task.found.sequence = Some(sequence.interpolants.clone());
        // Only loops make refinement diverge, and invariants cover all their iterations.
        let growth = if matches!(proposal, Proposal::Invariants(_)) || !task.has_loop() {
            Growth { stuck: is_known(task, &sequence.interpolants), ..Growth::default() }
        } else {
            growth(task, &sequence.interpolants, task.config.family)
        };
        stats.diverging += u64::from(!is_good(growth));
        if self.best.as_ref().is_none_or(|best| growth < best.growth) {
            let is_invariant = matches!(proposal, Proposal::Invariants(_));
            self.best =
                Some(Best { growth, engine, sequence: Sequence { is_invariant, ..sequence } });
        }
    }
}

/// Whether predicates are tracked and include all atoms of the sequence.
fn is_known(task: &Task<'_>, cuts: &[TermId]) -> bool {
    let is_tracked = |cut: usize, term| {
        let known = task.known(cut);
        task.terms.atoms(term).iter().all(|atom| known.contains(atom))
    };
    task.hints.cuts.iter().any(|hint| !hint.known.is_empty())
        && cuts.iter().enumerate().all(|(cut, &term)| is_tracked(cut, term))
}

/// Whether a sequence makes progress and does not appear to diverge.
fn is_good(growth: Growth) -> bool {
    !growth.stuck && growth.diverging == 0
}

/// The checked and simplified form of a proposal.
fn refined(
    task: &mut Task<'_>,
    proposal: &[TermId],
    engine: &'static str,
) -> Result<Sequence, Rejection> {
    let sequence = check(task, proposal, engine)?;
    let simpler = simplify(task, proposal);
    if simpler == proposal {
        return Ok(sequence);
    }
    // Simplification checks its steps, but only the checker is trusted.
    Ok(check(task, &simpler, engine).unwrap_or(sequence))
}
