// SPDX-License-Identifier: Apache-2.0
//! The portfolio: decides feasibility, then runs engines in order until one yields a good sequence.
//!
//! Each proposal is checked. If it appears to diverge, further engines are tried and the best
//! sequence wins. The work of an engine whose sequence is not taken is charged to its [`Budget`], so
//! the engines that work on a program get nearly all steps. If no engine succeeds within its
//! budget, those that lacked steps run again with doubling limits.
//!
//! On a path with a loop, the engines that generalise over its iterations cost ten times as much as
//! the others. So the cheap ones get a brief *trial* before them. Its sequence is taken at once if it
//! does not diverge and is made of the program's own terms, as for the flags of a driver.

use std::ops::ControlFlow;
use std::time::Duration;

use smt::solver::{Limits, Recorded, Solver, Timed};
use smt::{TermId, Terms};
use smt_bv::LayeredSolver;
use steps::Steps;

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
use crate::{constants, newton, stepwise};

/// An engine may waste one part in this many of the run.
const ENGINE_PARTS: u32 = 8;

/// Statistics of one engine.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct EngineStats {
    /// The name of the engine.
    pub name: &'static str,
    /// How often the engine was run.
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
    /// The work of the engine, including checking and simplifying its proposals.
    pub steps: Steps,
}

/// Decides whether paths are feasible, and runs several interpolation engines to pick the best
/// interpolants for an infeasible one. Keeps its solver between calls; all calls must use the same
/// term store.
pub struct Portfolio {
    config: PortfolioConfig,
    solver: Timed<Box<dyn Solver>>,
    engines: Engines,
    budgets: Budgets,
    stats: Vec<EngineStats>,
}

/// The steps that the engines may waste.
struct Budgets {
    /// The budget of each engine, in configuration order.
    engines: Vec<Budget>,
    /// The shared budget of all engine runs that only look for a better interpolant sequence.
    alternatives: Budget,
    trials: Budget,
}

/// Why an engine is run, which decides the budget that pays for it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// To save the work of the engines that generalise.
    Trial,
    /// To find a sequence.
    Sequence,
    /// To find a better sequence than one that is known.
    Alternative,
}

impl Budgets {
    fn new(config: &PortfolioConfig) -> Self {
        let budget = |allowance| Budget::new(allowance, ENGINE_PARTS);
        let engines = vec![budget(config.engine_allowance); config.engines.len()];
        let minor = budget(config.engine_allowance / 4);
        Budgets { engines, alternatives: minor, trials: minor }
    }

    fn of(&mut self, engine: usize, purpose: Purpose) -> &mut Budget {
        match purpose {
            Purpose::Trial => &mut self.trials,
            Purpose::Sequence => &mut self.engines[engine],
            Purpose::Alternative => &mut self.alternatives,
        }
    }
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
        Portfolio::with_solver(config, Box::new(solver))
    }

    /// A portfolio that logs its queries as SMT-LIB; `out` receives whole lines.
    pub fn recorded(config: PortfolioConfig, out: impl FnMut(&str) + 'static) -> Self {
        let solver = Recorded::new(LayeredSolver::new(&config.solver()), out);
        Portfolio::with_solver(config, Box::new(solver))
    }

    fn with_solver(config: PortfolioConfig, solver: Box<dyn Solver>) -> Self {
        let named = |kind: &EngineKind| EngineStats { name: kind.name(), ..EngineStats::default() };
        let stats = config.engines.iter().map(named).collect();
        let engines = Engines { ic3: Ic3::new(&config), invariants: PathInvariants::default() };
        let budgets = Budgets::new(&config);
        Portfolio { config, solver: Timed::new(solver), engines, budgets, stats }
    }

    /// Statistics per engine, in configuration order.
    pub fn stats(&self) -> &[EngineStats] {
        &self.stats
    }

    /// The CPU time spent in the solver so far.
    pub fn solver_time(&self) -> Duration {
        self.solver.time()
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
        match feasibility(terms, &mut self.solver, &path, limits) {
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
        let mut task = Task::new(terms, &mut self.solver, &path, hints, &self.config, limits);
        let mut selection = Selection {
            engines: &mut self.engines,
            stats: &mut self.stats,
            budgets: &mut self.budgets,
            best: None,
            undecided: None,
            runs: Vec::new(),
            failures: Vec::new(),
        };
        match selection.search(&mut task) {
            ControlFlow::Break(witness) => PathResult::Feasible(witness),
            ControlFlow::Continue(()) => selection.finish(task),
        }
    }
}

/// Selects the best proposal for one path.
struct Selection<'a> {
    engines: &'a mut Engines,
    stats: &'a mut [EngineStats],
    budgets: &'a mut Budgets,
    best: Option<Best>,
    /// Why the feasibility of the path is not known.
    undecided: Option<String>,
    runs: Vec<Run>,
    failures: Vec<String>,
}

/// One invocation of an engine.
struct Run {
    engine: usize,
    purpose: Purpose,
    attempt: Attempt,
    steps: Steps,
}

struct Best {
    growth: Growth,
    engine: usize,
    sequence: Sequence,
}

impl Selection<'_> {
    /// Runs engines until one has a good sequence. Breaks with a witness if the path is feasible.
    fn search(&mut self, task: &mut Task<'_>) -> ControlFlow<Witness> {
        let (engines, limits) = (&task.config.engines, task.outer.clone());
        // The first check is brief, since the engines on the path program need none.
        self.decide(task, &task.attempt.clone())?;
        let mut full_check = self.undecided.is_some().then_some(&limits);
        let mut order = Vec::from_iter(0..engines.len());
        // The other engines generalise over visits of a location, which for calls only costs time.
        if task.hints.is_straight() {
            order.sort_by_key(|&i| !engines[i].is_cheap());
        }
        let cheap = order.iter().take_while(|&&i| engines[i].is_cheap()).count();
        let mut tried = Vec::new();
        if !task.hints.is_straight()
            && let Some(last) = order.iter().rposition(|&i| engines[i].generalises())
        {
            for &i in &order[..cheap] {
                match self.trial(task, i) {
                    Some(found) if is_good(found.growth) && found.growth.foreign == 0 => {
                        self.best = Some(found);
                        return ControlFlow::Continue(());
                    }
                    found => tried.extend(found),
                }
            }
            // The cheap engines have their turns after those that generalise.
            order[..=last].rotate_left(cheap);
        }
        let mut postponed = Vec::new();
        for i in order {
            if limits.interrupted() || self.best.as_ref().is_some_and(|best| is_good(best.growth)) {
                break;
            }
            if let Some(found) = tried.extract_if(.., |it| it.engine == i).next() {
                self.keep_if_better(found);
                continue;
            }
            let needs_check = !engines[i].generalises();
            if let Some(limits) = full_check.take_if(|_| needs_check && self.best.is_none()) {
                self.decide(task, limits)?;
            }
            let purpose =
                if self.best.is_some() { Purpose::Alternative } else { Purpose::Sequence };
            match self.budgets.of(i, purpose).attempt() {
                Some(attempt) if self.run(task, i, purpose, attempt) => {}
                _ => postponed.push(i),
            }
        }
        if let Some(limits) = full_check.take_if(|_| self.best.is_none()) {
            self.decide(task, limits)?;
        }
        let mut granted = task.config.engine_allowance.max(Steps::mega(1));
        while self.best.is_none() && !postponed.is_empty() && !limits.interrupted() {
            granted = granted * 2;
            postponed.retain(|&i| {
                self.best.is_none() && !self.run(task, i, Purpose::Sequence, Attempt::new(granted))
            });
        }
        ControlFlow::Continue(())
    }

    /// The sequence that a cheap engine finds within the budget of trials, if the path is known to be infeasible.
    fn trial(&mut self, task: &mut Task<'_>, engine: usize) -> Option<Best> {
        // Preconditions of the large blocks of a state machine cost more than its invariants, and need more refinements.
        let suits_path = task.config.engines[engine] != EngineKind::Stepwise
            || task.has_loop() && task.hints.has_many_calls();
        let is_due = suits_path && self.undecided.is_none();
        let attempt = self.budgets.trials.attempt().filter(|_| is_due)?;
        self.run(task, engine, Purpose::Trial, attempt);
        if self.best.is_none() {
            // This is waste even if a later run of the engine succeeds.
            let Run { steps, .. } = self.runs.pop().expect("the engine has run");
            self.budgets.trials.waste(attempt, steps);
        }
        self.best.take()
    }

    fn keep_if_better(&mut self, found: Best) {
        if self.best.as_ref().is_none_or(|best| found.growth < best.growth) {
            self.best = Some(found);
        }
    }

    fn decide(&mut self, task: &mut Task<'_>, limits: &Limits) -> ControlFlow<Witness> {
        self.undecided = match feasibility(task.terms, task.solver, task.path, limits) {
            Feasibility::Feasible(witness) => return ControlFlow::Break(witness),
            Feasibility::Infeasible => None,
            Feasibility::Unknown(why) => Some(why),
        };
        ControlFlow::Continue(())
    }

    /// Charges the engines whose sequences are not taken, and returns the best sequence.
    fn finish(self, task: Task<'_>) -> PathResult {
        for Run { engine, purpose, attempt, steps } in self.runs {
            if self.best.as_ref().is_none_or(|best| best.engine != engine) {
                self.budgets.of(engine, purpose).waste(attempt, steps);
            }
        }
        match (self.best, self.undecided) {
            (Some(Best { engine, sequence, .. }), _) => {
                self.stats[engine].taken += 1;
                PathResult::Infeasible(Sequence { unwinding: task.found.unwinding, ..sequence })
            }
            (None, Some(why)) => PathResult::Unknown(why),
            (None, None) if task.outer.interrupted() => PathResult::Unknown("interrupted".into()),
            (None, None) => PathResult::Unknown(format!(
                "infeasible, but no interpolants: {}",
                self.failures.join("; ")
            )),
        }
    }

    /// Runs an engine. Returns `false` if it gave up for lack of steps.
    fn run(
        &mut self,
        task: &mut Task<'_>,
        engine: usize,
        purpose: Purpose,
        attempt: Attempt,
    ) -> bool {
        task.limit(Some(&attempt.within(&task.outer)));
        let outcome = match task.config.engines[engine] {
            EngineKind::Constants => constants::interpolate(task),
            EngineKind::Invariants => self.engines.invariants.interpolate(task),
            EngineKind::Ic3 => self.engines.ic3.interpolate(task),
            EngineKind::Stepwise => stepwise::interpolate(task),
            EngineKind::Newton => newton::interpolate(task),
        };
        task.limit(None);
        let had_steps = outcome.is_ok() || !attempt.is_over();
        let stats = &mut self.stats[engine];
        stats.asked += 1;
        match outcome {
            Ok(proposal) => self.consider(task, engine, &proposal),
            Err(why) => {
                stats.given_up += 1;
                self.failures.push(format!("{}: {why}", stats.name));
            }
        }
        let steps = attempt.elapsed();
        self.stats[engine].steps += steps;
        self.runs.push(Run { engine, purpose, attempt, steps });
        had_steps
    }

    /// Checks that the proposal of `engine` is an interpolant sequence, simplifies it if it
    /// consists of preconditions, and keeps it if it is rated best so far.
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
        let is_invariant = matches!(proposal, Proposal::Invariants(_));
        // Only loops make refinement diverge, and invariants cover all their iterations.
        let growth = if is_invariant || !task.has_loop() {
            Growth { stuck: is_known(task, &sequence.interpolants), ..Growth::default() }
        } else {
            growth(task, &sequence.interpolants, task.config.family)
        };
        stats.diverging += u64::from(!is_good(growth));
        self.keep_if_better(Best {
            growth,
            engine,
            sequence: Sequence { is_invariant, ..sequence },
        });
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
