// SPDX-License-Identifier: Apache-2.0
//! The portfolio: decides a path, then asks interpolation engines in order until one answers well enough.
//!
//! Every answer is checked by [`checker`](super::checker), made simpler, and checked again. An answer that looks like
//! divergence (see [`growth`](super::growth)) is put aside while the next engines are asked; the best one is taken.

use std::time::Duration;

use smt::solver::{Limits, Recorded, Solver, Timed};
use smt::{TermId, Terms};
use smt_z3::Z3Solver;

use crate::backoff::Backoff;
use crate::checker::{Rejection, check};
use crate::config::{EngineKind, PortfolioConfig};
use crate::engine::{Proposal, Task};
use crate::feasible::{Feasibility, feasibility};
use crate::graph::Path;
use crate::growth::{Growth, growth};
use crate::ic3::Ic3;
use crate::polish::polish;
use crate::query::{Hints, PathQuery, PathResult, Sequence, Witness};
use crate::{candidates, newton, sp, spacer, stepwise};

/// What became of one engine's work.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct EngineStats {
    /// The name of the engine.
    pub name: &'static str,
    /// Paths that it was asked about.
    pub asked: u64,
    /// Sequences of it that passed the check.
    pub answered: u64,
    /// Sequences of it that did not.
    pub rejected: u64,
    /// Times it had no sequence.
    pub given_up: u64,
    /// Sequences of it that were given to the caller.
    pub taken: u64,
    /// Sequences of it that looked like divergence.
    pub diverging: u64,
}

/// The portfolio. Keeps its solver between calls; all calls must use the same term store.
pub struct Portfolio {
    config: PortfolioConfig,
    solver: Box<dyn Solver>,
    ic3: Ic3,
    /// Per engine: throttles requests for an alternative to a diverging sequence.
    backoffs: Vec<Backoff<6>>,
    stats: Vec<EngineStats>,
    /// Paths so far.
    paths: u64,
    /// Wall time spent in Z3 beside the solver.
    outside: Duration,
}

/// For so many paths frames are asked first; after that for every other path, if there is somebody else to ask.
const FRAMES_ALONE: u64 = 6;

impl Portfolio {
    /// A portfolio on a solver of its own.
    pub fn new(config: PortfolioConfig) -> Self {
        let solver = Z3Solver::new(&config.solver());
        Portfolio::with_solver(config, Box::new(Timed::new(solver)))
    }

    /// A portfolio whose queries are written down; `out` receives whole lines.
    pub fn recorded(config: PortfolioConfig, out: impl FnMut(&str) + 'static) -> Self {
        let solver = Recorded::new(Z3Solver::new(&config.solver()), out);
        Portfolio::with_solver(config, Box::new(Timed::new(solver)))
    }

    /// A portfolio on the given solver, which may be decorated.
    fn with_solver(config: PortfolioConfig, solver: Box<dyn Solver>) -> Self {
        let named = |kind: &EngineKind| EngineStats { name: kind.name(), ..EngineStats::default() };
        let stats = config.engines.iter().map(named).collect();
        let (ic3, backoffs) = (Ic3::default(), vec![Backoff::default(); config.engines.len()]);
        Portfolio { config, solver, ic3, backoffs, stats, paths: 0, outside: Duration::ZERO }
    }

    /// What the engines did so far, in their order.
    pub fn stats(&self) -> &[EngineStats] {
        &self.stats
    }

    /// The wall time spent in Z3 so far, as far as the solver measures its time.
    pub fn solver_time(&self) -> Duration {
        self.solver.stats().time + self.outside
    }

    /// Decides whether the path has an execution, and explains why if not. `limits` bounds each solver call.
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
        let mut panel = Panel {
            config: &self.config,
            stats: &mut self.stats,
            best: None,
            opinions: 0,
            complaints: Vec::new(),
        };
        // What the program asserts may be its own reason; that is seen without a solver, so it comes before everything.
        let quick = self.config.engines.iter().position(|&kind| kind == EngineKind::Assertion);
        if let Some(engine) = quick
            && let Some(proposal) = newton::syntactic_assertion(&mut task)
        {
            panel.hear(&mut task, engine, Ok(proposal));
        }
        // Neither needs the engine that looks at single blocks only to know that the path is infeasible.
        let frames = self.config.engines.first() == Some(&EngineKind::Ic3);
        self.paths += 1;
        // What it finds for each single path may still differ from path to path.
        let is_alone = self.config.engines.len() == 1 || self.paths <= FRAMES_ALONE;
        let has_turn = is_alone || self.paths.is_multiple_of(2);
        let first = panel.best.is_none() && frames && has_turn;
        if first {
            let outcome = self.ic3.interpolate(&mut task);
            panel.hear(&mut task, 0, outcome);
        }
        let mut undecided = None;
        if panel.best.is_none() && !limits.interrupted() {
            match feasibility(task.terms, task.solver, &path, limits) {
                Feasibility::Feasible(witness) => return PathResult::Feasible(witness),
                Feasibility::Infeasible => {}
                Feasibility::Unknown(why) => undecided = Some(why),
            }
        }
        let others = usize::from(frames);
        let in_turn = (others..self.config.engines.len()).chain((0..others).filter(|_| !first));
        for i in in_turn {
            let kind = self.config.engines[i];
            if limits.interrupted() || panel.is_content() {
                break;
            }
            // A path that is not known to be infeasible is given only to engines that do without a core of the whole path.
            if undecided.is_some() && !matches!(kind, EngineKind::Assertion | EngineKind::Stepwise)
            {
                continue;
            }
            let is_opinion = panel.best.is_some();
            if is_opinion && !self.backoffs[i].is_due() {
                continue;
            }
            let outcome = interpolate(kind, &mut self.ic3, &mut task);
            panel.hear(&mut task, i, outcome);
            if is_opinion {
                panel.opinions += 1;
                self.backoffs[i].record(panel.best.as_ref().is_some_and(|best| best.engine == i));
            }
        }
        self.outside += task.found.outside;
        match (panel.best, undecided) {
            (Some(best), _) => {
                self.stats[best.engine].taken += 1;
                PathResult::Infeasible(best.sequence)
            }
            (None, Some(why)) => PathResult::Unknown(why),
            (None, None) if limits.interrupted() => PathResult::Unknown("interrupted".to_owned()),
            (None, None) => PathResult::Unknown(format!(
                "infeasible, but not explained: {}",
                panel.complaints.join("; ")
            )),
        }
    }
}

/// The answers about one path so far.
struct Panel<'a> {
    config: &'a PortfolioConfig,
    stats: &'a mut [EngineStats],
    best: Option<Best>,
    /// Engines asked after the first answer.
    opinions: usize,
    complaints: Vec<String>,
}

/// The best answer.
struct Best {
    growth: Growth,
    engine: usize,
    sequence: Sequence,
}

impl Panel<'_> {
    /// Whether nobody else need be asked.
    fn is_content(&self) -> bool {
        self.best
            .as_ref()
            .is_some_and(|best| is_good(best.growth) || self.opinions >= self.config.opinions)
    }

    /// Checks, simplifies and compares an answer.
    fn hear(&mut self, task: &mut Task<'_>, engine: usize, outcome: Proposal) {
        let stats = &mut self.stats[engine];
        stats.asked += 1;
        let proposal = match outcome {
            Ok(proposal) => proposal,
            Err(why) => {
                stats.given_up += 1;
                self.complaints.push(format!("{}: {why}", stats.name));
                return;
            }
        };
        // The clauses of frames are to be the same again and again: no part of them is superfluous, and no other answer better.
        let is_final = self.config.engines[engine] == EngineKind::Ic3;
        let checked = match is_final {
            true => check(task, &proposal, stats.name),
            false => refined(task, &proposal, stats.name),
        };
        let sequence = match checked {
            Ok(sequence) => sequence,
            Err(why) => {
                stats.rejected += 1;
                self.complaints.push(format!("{}: {why}", stats.name));
                return;
            }
        };
        stats.answered += 1;
        task.found.sequence = Some(sequence.interpolants.clone());
        let growth = match is_final {
            // Unless the caller knows all of it and needs something else.
            true => Growth { stuck: is_known(task, &sequence.interpolants), ..Growth::default() },
            false => growth(task, &sequence.interpolants, self.config.family),
        };
        stats.diverging += u64::from(!is_good(growth));
        if self.best.as_ref().is_none_or(|best| growth < best.growth) {
            self.best = Some(Best { growth, engine, sequence });
        }
    }
}

/// Whether the caller tracks predicates, and at every cut all that the sequence speaks about there.
fn is_known(task: &Task<'_>, cuts: &[TermId]) -> bool {
    let is_tracked = |cut: usize, term| {
        let known = task.known(cut);
        task.terms.atoms(term).iter().all(|atom| known.contains(atom))
    };
    task.hints.cuts.iter().any(|hint| !hint.known.is_empty())
        && cuts.iter().enumerate().all(|(cut, &term)| is_tracked(cut, term))
}

/// Whether an answer gives no reason to look for a better one.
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
    let simpler = polish(task, proposal);
    if simpler == proposal {
        return Ok(sequence);
    }
    // Polishing checks its steps, but only the checker is trusted.
    Ok(check(task, &simpler, engine).unwrap_or(sequence))
}

fn interpolate(kind: EngineKind, ic3: &mut Ic3, task: &mut Task<'_>) -> Proposal {
    match kind {
        EngineKind::Assertion => newton::assertion(task),
        EngineKind::Ic3 => ic3.interpolate(task),
        EngineKind::Newton => newton::interpolate(task),
        EngineKind::Stepwise => stepwise::interpolate(task),
        EngineKind::Uniform => candidates::interpolate(task, true),
        EngineKind::Candidates => candidates::interpolate(task, false),
        EngineKind::Spacer => spacer::interpolate(task),
        EngineKind::Strongest => sp::interpolate(task),
    }
}
