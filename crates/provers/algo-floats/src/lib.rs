// SPDX-License-Identifier: Apache-2.0
//! Proves floating-point loops by abstract interpretation.
//!
//! This crate is frozen: it gets fixes, but no new features.
//!
//! The interval prover: runs the domains of `cpa-interval` on the iterator of `algo-absint`, in order
//! of cost, and exports the invariants of a proof.
//!
//! ```
//! use cpa_core::{Cx, Engine, Verdict};
//!
//! let text = "void reach_error(void); int more(void); int main(void) {
//!     double x = 0; while (more()) x = x / 2 + 1; if (x > 2) reach_error(); }";
//! let source = cfa::Source { name: "filter.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &Default::default()).unwrap();
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut prover = algo_floats::IntervalProver::new(program.into(), targets);
//! assert_eq!(*prover.run(&mut Cx::unlimited()).verdict(), Verdict::True);
//! assert_eq!(prover.invariants().locations().count(), 1);
//! ```

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use algo_absint::{Analyser, INLINING, Precision, Visit};
use cfa::{NodeId, Program};
use cpa_core::domain::{Detail, Interpretable};
use cpa_core::{Assurance, Cx, Engine, Invariants, Outcome, Reason, Statistics, Stop, Verdict};
use cpa_interval::{IntervalDomain, IntervalState, Transfer, ZonotopeDomain, Zonotopes};

/// Inlines all calls, follows a few paths separately, and keeps loop invariants apart by flags.
const FLAGS: Precision =
    Precision { paths: 8, partitions: 1, delay: 2, max_steps: 2_000_000, ..INLINING };
/// Inlines all calls, follows a few paths separately, and keeps loop invariants apart by flags and
/// by small counters.
const COUNTERS: Precision = Precision { detail: Detail::Modes, ..FLAGS };
/// A precision with enough separate paths for each part of a subdivided state.
const SUBDIVIDED: Precision = Precision { paths: 512 * FLAGS.paths, ..COUNTERS };
const ZONOTOPES: Precision = Precision { delay: 0, max_steps: 20_000_000, ..FLAGS };
/// The step limit for analysing one part of the bisected inputs.
const MAX_PART_STEPS: u64 = 150_000;
const MAX_BISECTION_STEPS: u64 = 10_000_000;

/// A method of finding inductive states at loop heads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Strategy {
    /// Widening and narrowing with trace partitioning.
    Widening,
    /// Widening and narrowing with trace partitioning, in which the operands of any nonlinear
    /// floating-point operations are subdivided.
    SubdivideFactors,
    /// Zonotopes whose old noise symbols are condensed after this many iterations.
    Zonotopes(u32),
    /// A separate pass for each part of a bisection of the inputs that are read only once.
    BisectInputs,
}

/// Proves targets unreachable by abstract interpretation. It never reports a violation. An
/// interrupted strategy starts again.
pub struct IntervalProver {
    program: Arc<Program>,
    transfer: Arc<Transfer>,
    strategies: VecDeque<Strategy>,
    /// The invariants of the proof, or why the last strategy has none.
    result: Result<Invariants, Stop>,
    steps: u64,
}

impl IntervalProver {
    /// A prover that tries all strategies, cheapest first.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        use Strategy::{BisectInputs, SubdivideFactors, Widening, Zonotopes};
        Self {
            transfer: Transfer::new(Arc::clone(&program), targets).into(),
            program,
            strategies: [Widening, SubdivideFactors, Zonotopes(24), Zonotopes(96), BisectInputs]
                .into(),
            result: Err(Stop::GaveUp("no interval strategy applies".into())),
            steps: 0,
        }
    }

    /// Replaces the strategies to try.
    pub fn with_strategies(self, strategies: &[Strategy]) -> Self {
        Self { strategies: strategies.iter().copied().collect(), ..self }
    }

    /// Tries to prove the targets unreachable with `strategy`, and returns the loop invariants of
    /// the proof. Fails with [`Stop::GaveUp`] if there is no proof.
    fn attempt(&mut self, cx: &Cx, strategy: Strategy) -> Result<Invariants, Stop> {
        let (domain, mut proof) =
            (IntervalDomain::along(Arc::clone(&self.transfer)), Invariants::new());
        match strategy {
            Strategy::Widening => {
                let visits = match self.prove(cx, domain.clone(), FLAGS) {
                    Err(Stop::GaveUp(_)) => self.prove(cx, domain, COUNTERS),
                    ended => ended,
                };
                self.export(&mut proof, visits?, |state| vec![state]);
            }
            Strategy::SubdivideFactors => {
                let linear = || Stop::GaveUp("there are no factors to subdivide".into());
                let visits =
                    self.prove(cx, domain.subdividing().ok_or_else(linear)?, SUBDIVIDED)?;
                self.export(&mut proof, visits, |state| vec![state]);
            }
            Strategy::Zonotopes(period) => {
                let visits = self.prove(cx, ZonotopeDomain::over(domain, period), ZONOTOPES)?;
                self.export(&mut proof, visits, Zonotopes::into_states);
            }
            Strategy::BisectInputs => self.bisect(cx, domain, &mut proof)?,
        }
        Ok(proof)
    }

    /// Bisects the ranges of the inputs until the targets are proved unreachable for each part, and
    /// adds the invariants to `proof`. Gives up if an unproved part cannot be split or the steps
    /// run out.
    fn bisect(&mut self, cx: &Cx, all: IntervalDomain, proof: &mut Invariants) -> Result<(), Stop> {
        let (all, precision) = match all.subdividing() {
            Some(subdividing) => (subdividing, SUBDIVIDED),
            None => (all, COUNTERS),
        };
        let precision = Precision { max_steps: MAX_PART_STEPS, ..precision };
        let (mut parts, last_step) = (vec![all], self.steps + MAX_BISECTION_STEPS);
        while let Some(part) = parts.pop() {
            match self.prove(cx, part.clone(), precision) {
                Ok(visits) => self.export(proof, visits, |state| vec![state]),
                Err(stop @ Stop::GaveUp(_)) if self.steps < last_step => {
                    parts.extend(part.bisected().ok_or(stop)?);
                }
                Err(stop) => return Err(stop),
            }
        }
        Ok(())
    }

    /// Runs one pass of abstract interpretation and returns the states at loop heads. Fails if the
    /// pass finds no invariants or an alarm is reachable.
    fn prove<D: Interpretable>(
        &mut self,
        cx: &Cx,
        domain: D,
        precision: Precision,
    ) -> Result<Vec<Visit<D::State>>, Stop> {
        let mut analyser = Analyser::with_domain(domain);
        let visits = analyser.loop_visits(cx, precision);
        self.steps += analyser.steps();
        let visits = visits?.ok_or_else(|| Stop::GaveUp("intervals find no invariants".into()))?;
        let feasible = analyser.feasible(&self.program);
        match self.transfer.alarms().iter().find(|&&node| feasible.reaches(&self.program, node)) {
            Some(&node) => Err(self.transfer.stop_at(node)),
            None => Ok(visits),
        }
    }

    /// Adds the `cases` of each state to the invariants of the loops that were iterated.
    fn export<S>(
        &self,
        proof: &mut Invariants,
        visits: Vec<Visit<S>>,
        cases: impl Fn(S) -> Vec<IntervalState>,
    ) {
        for Visit { node, state, .. } in visits {
            if self.transfer.is_relevant(node) {
                for case in cases(state) {
                    let func = self.program.node(node).func;
                    let facts = case.facts(&self.program, func, &mut proof.exprs);
                    proof.add_case(node, facts);
                }
            }
        }
    }
}

impl Engine for IntervalProver {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        while self.result.is_err()
            && let Some(&strategy) = self.strategies.front()
        {
            self.result = self.attempt(cx, strategy);
            if !matches!(self.result, Err(Stop::GaveUp(_))) {
                break;
            }
            self.strategies.pop_front();
        }
        let verdict = match &self.result {
            Ok(_) => Verdict::True,
            Err(stop) => Verdict::Unknown(Reason::Stopped(stop.clone())),
        };
        Outcome::conclude(verdict, Assurance::full(), self.program.assumptions.clone())
    }

    fn statistics(&self) -> Statistics {
        Statistics::default().with("Number of interval steps", self.steps)
    }

    fn invariants(&mut self) -> Invariants {
        self.result.clone().unwrap_or_default()
    }
}
