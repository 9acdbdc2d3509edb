// SPDX-License-Identifier: Apache-2.0
//! The portfolio: decides feasibility, then runs engines in order until one yields a good sequence.
//!
//! Each proposal is checked, simplified and checked again. If it appears to diverge, further
//! engines are tried and the best sequence wins.

use std::time::Duration;

use smt::solver::{Limits, Recorded, Solver, Timed};
use smt::{TermId, Terms};
use smt_bv::LayeredSolver;

use crate::backoff::Backoff;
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
use crate::{candidates, newton, stepwise, strongest_post};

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
}

/// The portfolio. Keeps its solver between calls; all calls must use the same term store.
pub struct Portfolio {
    config: PortfolioConfig,
    solver: Box<dyn Solver>,
    engines: Engines,
    /// Per engine: throttles requests for an alternative to a diverging sequence.
    backoffs: Vec<Backoff<6>>,
    stats: Vec<EngineStats>,
    /// Paths so far.
    paths: u64,
}

/// The engines that learn from earlier paths.
#[derive(Default)]
struct Engines {
    ic3: Ic3,
    invariants: PathInvariants,
}

/// IC3 has its place in the order on this many paths, and then on every other path. Otherwise it runs
/// last, because it can succeed on every path and still diverge.
const IC3_LEADING_PATHS: u64 = 6;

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
        let (engines, backoffs) =
            (Engines::default(), vec![Backoff::default(); config.engines.len()]);
        Portfolio { config, solver, engines, backoffs, stats, paths: 0 }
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
        let mut selection = Selection {
            config: &self.config,
            stats: &mut self.stats,
            best: None,
            alternatives: 0,
            failures: Vec::new(),
        };
        self.paths += 1;
        let mut order = Vec::from_iter(0..self.config.engines.len());
        if self.paths > IC3_LEADING_PATHS && !self.paths.is_multiple_of(2) {
            order.sort_by_key(|&i| self.config.engines[i] == EngineKind::Ic3);
        }
        // The other engines generalise over visits of a location, which for calls only costs time.
        if hints.is_straight() {
            order.sort_by_key(|&i| self.config.engines[i] != EngineKind::Stepwise);
        }
        // The first check is brief, since engines that look at one block at a time need none.
        let (mut undecided, mut checks) = (None, vec![limits.clone(), task.attempt.clone()]);
        let mut check = |task: &mut Task<'_>, undecided: &mut Option<String>| {
            match feasibility(task.terms, task.solver, &path, &checks.pop()?) {
                Feasibility::Feasible(witness) => return Some(witness),
                Feasibility::Infeasible => *undecided = None,
                Feasibility::Unknown(why) => *undecided = Some(why),
            }
            None
        };
        if let Some(witness) = check(&mut task, &mut undecided) {
            return PathResult::Feasible(witness);
        }
        for i in order {
            let kind = self.config.engines[i];
            if limits.interrupted() || selection.is_done() {
                break;
            }
            if undecided.is_some() && !matches!(kind, EngineKind::Ic3 | EngineKind::Invariants) {
                if let Some(witness) = check(&mut task, &mut undecided) {
                    return PathResult::Feasible(witness);
                }
                // The other engines need a core of the whole path.
                if undecided.is_some() && kind != EngineKind::Stepwise {
                    continue;
                }
            }
            let is_alternative = selection.best.is_some();
            if is_alternative && !self.backoffs[i].is_due() {
                continue;
            }
            let outcome = interpolate(kind, &mut self.engines, &mut task);
            selection.consider(&mut task, i, outcome);
            if is_alternative {
                selection.alternatives += 1;
                self.backoffs[i]
                    .record(selection.best.as_ref().is_some_and(|best| best.engine == i));
            }
        }
        match (selection.best, undecided) {
            (Some(best), _) => {
                self.stats[best.engine].taken += 1;
                PathResult::Infeasible(best.sequence)
            }
            (None, Some(why)) => PathResult::Unknown(why),
            (None, None) if limits.interrupted() => PathResult::Unknown("interrupted".to_owned()),
            (None, None) => PathResult::Unknown(format!(
                "infeasible, but no interpolants: {}",
                selection.failures.join("; ")
            )),
        }
    }
}

/// Selects the best proposal for one path.
struct Selection<'a> {
    config: &'a PortfolioConfig,
    stats: &'a mut [EngineStats],
    best: Option<Best>,
    /// Engines run since the first accepted proposal.
    alternatives: usize,
    failures: Vec<String>,
}

struct Best {
    growth: Growth,
    engine: usize,
    sequence: Sequence,
}

impl Selection<'_> {
    /// Whether no further engine should run.
    fn is_done(&self) -> bool {
        self.best.as_ref().is_some_and(|best| {
            is_good(best.growth) || self.alternatives >= self.config.alternatives
        })
    }

    /// Checks, simplifies and rates a proposal.
    fn consider(&mut self, task: &mut Task<'_>, engine: usize, outcome: Proposal) {
        let stats = &mut self.stats[engine];
        stats.asked += 1;
        let proposal = match outcome {
            Ok(proposal) => proposal,
            Err(why) => {
                stats.given_up += 1;
                self.failures.push(format!("{}: {why}", stats.name));
                return;
            }
        };
        // Invariants and IC3's clauses must recur verbatim to give coverage: they are not simplified.
        let is_final =
            matches!(self.config.engines[engine], EngineKind::Ic3 | EngineKind::Invariants);
        let checked = match is_final {
            true => check(task, &proposal, stats.name),
            false => refined(task, &proposal, stats.name),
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
        let growth = match is_final {
            // They are good unless they add no predicate.
            true => Growth { stuck: is_known(task, &sequence.interpolants), ..Growth::default() },
            false => growth(task, &sequence.interpolants, self.config.family),
        };
        stats.diverging += u64::from(!is_good(growth));
        if self.best.as_ref().is_none_or(|best| growth < best.growth) {
            self.best = Some(Best { growth, engine, sequence });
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

fn interpolate(kind: EngineKind, engines: &mut Engines, task: &mut Task<'_>) -> Proposal {
    match kind {
        EngineKind::Ic3 => engines.ic3.interpolate(task),
        EngineKind::Newton => newton::interpolate(task),
        EngineKind::Stepwise => stepwise::interpolate(task),
        EngineKind::Invariants => engines.invariants.interpolate(task),
        EngineKind::Candidates => candidates::interpolate(task),
        EngineKind::Strongest => strongest_post::interpolate(task),
    }
}
