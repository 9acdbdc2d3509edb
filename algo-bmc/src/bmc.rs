// SPDX-License-Identifier: Apache-2.0
//! Bounded model checking (Biere et al., 1999) with iterative deepening and a forward condition.
//!
//! Follows Beyer, Dangl and Wendler (2018), section 4.1 and Algorithm 3 without the step case. Each
//! bound issues one query over the new target states; a counterexample is replayed before FALSE is
//! reported. If no frontier state is feasible, the unrolling is complete and the verdict is TRUE.
//! Infeasible frontier states are pruned.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use cfa::{NodeId, Program};
use cpa_core::{
    Arg, ArgId, Assurance, Convergence, Counting, Cx, Engine, Outcome, Progress, Reason,
    Statistics, Stop, Target, Verdict,
};
use cpa_predicate::Manager;
use program_interp::replay;
use smt::Value;
use smt::solver::Model;
use steps::Steps;

use crate::counterexample::extract;
use crate::query::{Answer, ask_unrolled};
use crate::unrolling::{Start, Unrolling};

/// How the bound grows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Increase {
    /// Only the first bound is checked.
    Never,
    /// The bound grows by one after each check.
    ByOne,
    /// The bound doubles after each check.
    Double,
}

/// Options of [`Bmc`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Options {
    /// What the bound counts.
    pub counting: Counting,
    /// The initial bound.
    pub first: u32,
    /// The greatest bound; none for no limit.
    pub last: Option<u32>,
    /// How the bound grows.
    pub increase: Increase,
    /// Whether the solver checks the forward condition, that no execution exceeds the bound. If the
    /// condition holds, a search without a violation is a proof.
    pub forward_condition: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            counting: Counting::Iterations,
            first: 1,
            last: None,
            increase: Increase::Double,
            forward_condition: true,
        }
    }
}

impl Options {
    /// The bound after `k`; `None` if `k` is the last.
    pub fn next(&self, k: u32) -> Option<u32> {
        let next = match self.increase {
            Increase::Never => return None,
            Increase::ByOne => k.checked_add(1)?,
            Increase::Double => k.checked_mul(2)?,
        };
        match self.last {
            Some(last) if k >= last => None,
            Some(last) => Some(next.min(last)),
            None => Some(next),
        }
    }
}

/// Time per phase, on the clock of the run's budget.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Times {
    /// The time for unrolling and building formulas.
    pub formula: Duration,
    /// The time for checking whether target states are reachable.
    pub targets: Duration,
    /// The time for checking the forward condition, that no execution exceeds the bound.
    pub forward: Duration,
}

/// The step limit of a query that only serves to prune the frontier (the states cut off by the
/// bound).
const PRUNING_STEPS: Steps = Steps::giga(2);

/// The bound above which the engine reports to the scheduler that it diverges. A loop that outlasts
/// this bound is unlikely to be unrolled completely.
const DEEP_BOUND: u32 = 64;

/// After the solver has returned this many models, the remaining states cut off by the bound are
/// assumed feasible.
const PRUNING_MODELS: usize = 8;

/// Bounded model checking of one program.
pub struct Bmc {
    unrolling: Unrolling,
    options: Options,
    times: Times,
    /// The current bound.
    k: u32,
    bounds_checked: u32,
    /// The first obstacle to a proof: an unknown answer, a failed replay or an unsupported
    /// construct.
    open: Option<Reason>,
    /// Whether counterexamples are replayed.
    replays: bool,
}

impl Bmc {
    /// Creates a checker for the reachability of `targets`. `manager` must belong to `program`.
    pub fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        manager: &Rc<RefCell<Manager>>,
        options: Options,
    ) -> Self {
        let unrolling = Unrolling::new(program, targets, manager, Start::Entry, options.counting);
        Self {
            unrolling,
            options,
            times: Times::default(),
            k: 0,
            bounds_checked: 0,
            open: None,
            replays: true,
        }
    }

    /// Reports counterexamples without a replay. This is for an abstraction, whose executions need
    /// not be valid ones: the caller must reproduce a counterexample on the original program.
    pub fn of_abstraction(self) -> Self {
        Self { replays: false, ..self }
    }

    /// The unrolled program.
    pub fn unrolling(&self) -> &Unrolling {
        &self.unrolling
    }

    /// Time per phase.
    pub(crate) fn times(&self) -> Times {
        self.times
    }

    /// The current bound.
    pub fn bound(&self) -> u32 {
        self.k
    }

    /// The number of bounds checked.
    pub(crate) fn bounds_checked(&self) -> u32 {
        self.bounds_checked
    }

    /// The unrolled program as a graph.
    pub(crate) fn graph(&self) -> &Arg {
        self.unrolling.arg()
    }

    /// The reason why TRUE is no longer possible, if any.
    pub fn open(&self) -> Option<&Reason> {
        self.open.as_ref()
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        let mut k = self.k.max(self.options.first);
        loop {
            if let Some(verdict) = self.violation(cx, k)? {
                return Ok(verdict);
            }
            if let Some(verdict) = self.completeness(cx)? {
                return Ok(verdict);
            }
            match self.options.next(k) {
                Some(next) => k = next,
                None => return Ok(Verdict::Unknown(self.incomplete(k))),
            }
        }
    }

    /// The reason for UNKNOWN after the last bound `k`.
    pub fn incomplete(&self, k: u32) -> Reason {
        self.open
            .clone()
            .unwrap_or_else(|| Reason::NotSound(format!("loops were unrolled at most {k} times")))
    }

    /// Unrolls to bound `k`, which must not decrease, and returns FALSE if a counterexample
    /// replays.
    ///
    /// # Errors
    /// If `cx` stops the run; the call can then be repeated.
    pub fn violation(&mut self, cx: &mut Cx, k: u32) -> Result<Option<Verdict>, Stop> {
        let begin = cx.elapsed();
        self.k = k;
        cx.report(&Progress::Unrolled { bound: k });
        if k > DEEP_BOUND {
            cx.report(&Progress::Convergence(Convergence::Diverging));
        }
        // The visit before the first iteration does not count; the paper's counters start at -1.
        let bound = match self.options.counting {
            Counting::Iterations => k,
            Counting::Visits => k + 1,
        };
        self.unrolling.extend(cx, bound)?;
        let loops =
            self.unrolling.unfinished_loops().into_iter().map(|head| (head, k.into())).collect();
        cx.report(&Progress::ActiveLoops { loops });
        if self.unrolling.frontier().is_empty() && self.open.is_none() {
            cx.report(&Progress::FinalQuery);
            cx.report(&Progress::Convergence(Convergence::Converging));
        }
        self.bounds_checked += 1;
        let built = cx.elapsed();
        self.times.formula += built.saturating_sub(begin);
        let verdict = self.check_targets(cx)?;
        self.times.targets += cx.elapsed().saturating_sub(built);
        Ok(verdict)
    }

    /// Checks the forward condition and returns a verdict if the unrolling is complete. Requires a
    /// finished call of [`Bmc::violation`].
    ///
    /// # Errors
    /// If `cx` stops the run.
    pub fn completeness(&mut self, cx: &mut Cx) -> Result<Option<Verdict>, Stop> {
        let checked = cx.elapsed();
        let complete = self.forward_condition(cx)?;
        self.times.forward += cx.elapsed().saturating_sub(checked);
        if !complete {
            return Ok(None);
        }
        Ok(Some(match &self.open {
            None => Verdict::True,
            Some(reason) => Verdict::Unknown(reason.clone()),
        }))
    }

    /// Asks the solver whether a target state that the current bound added is reachable. Returns
    /// FALSE for an accepted counterexample. Otherwise returns `None`, and records any obstacle to
    /// a proof in `open`.
    fn check_targets(&mut self, cx: &mut Cx) -> Result<Option<Verdict>, Stop> {
        let mut violations = self.unrolling.violations();
        let manager = Rc::clone(self.unrolling.manager());
        let manager = &mut *manager.borrow_mut();
        while !violations.is_empty() {
            let conditions: Vec<_> =
                violations.iter().map(|&id| self.unrolling.condition(id)).collect();
            let any = manager.terms.or_all(&conditions);
            let unrolling = &self.unrolling;
            let read = |manager: &mut Manager, model: &Model<'_>| {
                extract(manager, unrolling, &violations, model)
            };
            match ask_unrolled(cx, manager, &[any], None, read)? {
                Answer::Unsat => break,
                Answer::Unknown(why) => {
                    self.note(Reason::Stopped(Stop::GaveUp(format!(
                        "the solver gave no answer: {why}"
                    ))));
                    break;
                }
                Answer::Sat(found) => {
                    let Some((target, run)) = found? else {
                        self.note(Reason::Unconfirmed(
                            "the solver's model describes no run".to_string(),
                        ));
                        break;
                    };
                    let Some(Target::Violation(node)) = self.unrolling.arg().target(target) else {
                        return Err(Stop::Internal(format!("{target} is not a violation")));
                    };
                    if !self.replays {
                        return Ok(Some(Verdict::False(run)));
                    }
                    match replay(self.unrolling.program(), &run, *node) {
                        Ok(()) => return Ok(Some(Verdict::False(run))),
                        Err(error) => self.note(Reason::Unconfirmed(error.to_string())),
                    }
                    // Another target may have a counterexample that replays.
                    violations.retain(|&id| id != target);
                }
            }
        }
        self.check_unsupported(cx, manager)?;
        Ok(None)
    }

    /// Asks the solver whether an unsupported construct in the current epoch is reachable. Unless
    /// the solver excludes that, records the construct as the reason why TRUE is impossible.
    fn check_unsupported(&mut self, cx: &mut Cx, manager: &mut Manager) -> Result<(), Stop> {
        if self.open.is_some() {
            return Ok(());
        }
        let targets = self.unrolling.unsupported();
        let conditions: Vec<_> = targets.iter().map(|&id| self.unrolling.condition(id)).collect();
        let any = manager.terms.or_all(&conditions);
        let read = |manager: &mut Manager, model: &Model<'_>| {
            conditions
                .iter()
                .position(|&c| model.eval(&manager.terms, c) == Some(Value::Bool(true)))
        };
        let reason = match ask_unrolled(cx, manager, &[any], None, read)? {
            Answer::Unsat => return Ok(()),
            Answer::Sat(reached) => self.unsupported(targets[reached.unwrap_or(0)]),
            Answer::Unknown(_) => self.unsupported(targets[0]).not_excluded(),
        };
        self.note(reason);
        Ok(())
    }

    fn unsupported(&self, target: ArgId) -> Reason {
        let program = self.unrolling.program();
        match self.unrolling.arg().target(target) {
            Some(Target::Unsupported { edge, construct }) => Reason::Unsupported {
                construct: construct.clone(),
                place: program.location(program.edges[edge.index()].span).to_string(),
            },
            _ => {
                Reason::Stopped(Stop::Internal(format!("{target} is not an unsupported construct")))
            }
        }
    }

    fn note(&mut self, reason: Reason) {
        self.open.get_or_insert(reason);
    }

    /// Whether the unrolling contains every execution. Prunes infeasible frontier states.
    fn forward_condition(&mut self, cx: &mut Cx) -> Result<bool, Stop> {
        if self.unrolling.frontier().is_empty() {
            return Ok(true);
        }
        if !self.options.forward_condition {
            return Ok(false);
        }
        let manager = Rc::clone(self.unrolling.manager());
        let manager = &mut *manager.borrow_mut();
        let frontier: Vec<ArgId> = self.unrolling.frontier().to_vec();
        let mut open: Vec<(ArgId, smt::TermId)> =
            frontier.iter().map(|&id| (id, self.unrolling.condition(id))).collect();
        let mut reachable: BTreeSet<ArgId> = BTreeSet::new();
        for number in 0..=PRUNING_MODELS {
            let conditions: Vec<_> = open.iter().map(|&(_, condition)| condition).collect();
            let any = manager.terms.or_all(&conditions);
            // The first query may prove the program; the others only prune.
            let max_steps = (number > 0).then_some(PRUNING_STEPS);
            let read = |manager: &mut Manager, model: &Model<'_>| {
                let holds =
                    |condition| model.eval(&manager.terms, condition) == Some(Value::Bool(true));
                open.iter().filter(|state| holds(state.1)).map(|state| state.0).collect::<Vec<_>>()
            };
            match ask_unrolled(cx, manager, &[any], max_steps, read)? {
                Answer::Unsat => {
                    self.unrolling.retain_frontier(|id| reachable.contains(&id));
                    return Ok(self.unrolling.frontier().is_empty());
                }
                Answer::Sat(found) if !found.is_empty() => {
                    reachable.extend(&found);
                    open.retain(|(id, _)| !reachable.contains(id));
                    if open.is_empty() {
                        break;
                    }
                }
                Answer::Sat(_) | Answer::Unknown(_) => break,
            }
        }
        Ok(false)
    }
}

impl Engine for Bmc {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict =
            self.search(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), Vec::new())
    }

    fn graph(&self) -> Option<&Arg> {
        Some(Bmc::graph(self))
    }

    fn statistics(&self) -> Statistics {
        Statistics::default()
            .with("Size of reached set", self.unrolling().arg().len())
            .and(self.unrolling().exploration().statistics().report())
            .with("Number of bounds checked", self.bounds_checked())
            .with("Loop bound", self.bound())
            .with("Time for BMC formula creation", self.times().formula)
            .with("Time for final sat check", self.times().targets)
            .with("Time for bounding assertions check", self.times().forward)
    }
}
