// SPDX-License-Identifier: Apache-2.0
//! Loop abstraction around an analysis (Beyer, Lingsch Rosenfeld, Spiessl, 2022).
//!
//! An analysis with CEGAR explores the strategy-augmented CFA, with the strategy refiner chained
//! after its own. Any other analysis runs repeatedly on CFAs with one summary per loop, and each
//! spurious counterexample excludes a strategy. If that does not suffice within a share of the
//! time, the same is tried with invariants from k-induction, and finally the analysis runs on the
//! original program. Explicit-value analysis profits only from exact strategies and starts with
//! those. A counterexample counts only after it was reproduced on the original program.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cfa::{NodeId, Op, Program, Property};
use cpa_core::{Counterexample, Cx, Invariants, Outcome, Reason, Step, Verdict};
use loopabs::{Augmented, Fidelity, Loops, Order, Purpose, Strategy};

use super::loop_invariants;
use super::strategies::{Strategies, configured};
use super::{Analysis, CegarAnalysis, DataAnalysis, analysis};
use crate::carry_over::CarryOver;
use crate::options::{Algorithm, Config, Domains};

/// The part of the remaining time that is spent for invariants, and what a part is without a limit.
const INVARIANTS: f64 = 0.2;
const WITHOUT_LIMIT: Duration = Duration::from_secs(60);

/// An analysis with loop abstraction.
pub struct LoopAbstraction {
    original: Arc<Program>,
    targets: BTreeSet<NodeId>,
    /// The same program, loaded with its loop sites.
    source: Program,
    property: Property,
    loops: Loops,
    order: Order,
    /// For each loop the strategies that may still be used.
    allowed: Vec<BTreeSet<Strategy>>,
    config: Config,
    purpose: Purpose,
    /// What runs at the moment.
    attempt: Option<Attempt>,
    phase: Phase,
    /// The end of the time for abstractions in this phase, as the budget counts.
    deadline: Option<Duration>,
    /// The strategies of all loops in the program that was proved.
    proof: Option<Vec<Strategy>>,
    notes: Vec<String>,
    attempts: u64,
    removed: u64,
}

/// What is tried.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// The exact strategies, with one for each loop.
    Exact,
    /// The strategies that need no invariants.
    Abstractions,
    /// Those with invariants of k-induction.
    WithInvariants,
    /// The program itself.
    Plain,
}

impl Phase {
    /// The part of the remaining time that is spent in this phase.
    fn part(self) -> f64 {
        match self {
            Phase::Exact | Phase::Abstractions => 0.1,
            Phase::WithInvariants => 0.2,
            Phase::Plain => 1.0,
        }
    }
}

/// One run of the wrapped analysis.
struct Attempt {
    analysis: Box<dyn Analysis>,
    kind: Kind,
}

enum Kind {
    /// The original program.
    Plain,
    /// A CFA with grafted summaries, and the strategy of each loop unless the CFA has choices.
    Grafted(Arc<Augmented>, Option<Vec<Strategy>>),
}

impl LoopAbstraction {
    /// Looks for runs to the targets; fails with a message when options do not fit.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, config: &Config) -> Result<Self, String> {
        Self::build(program, targets, config, Purpose::Analysis)
    }

    fn build(
        program: Arc<Program>,
        targets: BTreeSet<NodeId>,
        config: &Config,
        purpose: Purpose,
    ) -> Result<Self, String> {
        let (strategies, order) = configured(config)?;
        let property = property_of(&program, &targets);
        let options = cfa::Options { loop_sites: true, ..program.options.clone() };
        let source = cfa::load(&program.sources[..program.user_sources], &options)
            .map_err(|error| format!("internal error: the program cannot be read again: {error}"))?;
        let loops = Loops::new(&source, &source.targets(&property), purpose);
        let allowed = (0..source.loop_sites.sites.len())
            .map(|site| loops.applicable(site).into_iter().filter(|one| strategies.contains(one)).collect())
            .collect();
        let config = Config { loop_abstraction: false, ..config.clone() };
        let mut this = Self {
            original: program,
            source,
            targets,
            property,
            loops,
            order,
            allowed,
            config,
            purpose,
            attempt: None,
            phase: Phase::Abstractions,
            deadline: None,
            proof: None,
            notes: Vec::new(),
            attempts: 0,
            removed: 0,
        };
        let exact = |allowed: &BTreeSet<Strategy>, site: usize| allowed.iter().any(|one| this.is_exact(site, *one));
        if this.none_left() && !this.wants_invariants(&strategies) {
            this.phase = Phase::Plain;
        } else if purpose == Purpose::Analysis
            && this.config.domains == Domains::Value
            && this.allowed.iter().enumerate().any(|(site, allowed)| exact(allowed, site))
        {
            this.phase = Phase::Exact;
        }
        if this.phase == Phase::Plain || !this.none_left() {
            this.attempt = Some(this.next()?);
        }
        Ok(this)
    }

    /// Like [`Self::new`], but with one strategy per loop, and only summaries that can be emitted.
    pub fn for_emission(program: Arc<Program>, targets: BTreeSet<NodeId>, config: &Config) -> Result<Self, String> {
        Self::build(program, targets, config, Purpose::Emission)
    }

    /// The strategy of each loop in the program that was proved.
    pub fn proof(&self) -> Option<&[Strategy]> {
        self.proof.as_deref()
    }

    /// The summaries of the loops.
    pub fn loops(&self) -> &Loops {
        &self.loops
    }

    /// Whether there is no strategy left but the loops themselves.
    fn none_left(&self) -> bool {
        self.allowed.iter().all(|allowed| allowed.len() < 2)
    }

    /// Whether a strategy is exact and not the loop itself.
    fn is_exact(&self, site: usize, strategy: Strategy) -> bool {
        strategy != Strategy::Base
            && self.loops.summary(site, strategy).is_ok_and(|summary| summary.fidelity == Fidelity::Exact)
    }

    /// Whether invariants are of use, which replace the same loops as naive abstraction.
    fn wants_invariants(&self, allowed: &BTreeSet<Strategy>) -> bool {
        let applies = |site| self.loops.summary(site, Strategy::Naive).is_ok();
        allowed.contains(&Strategy::Invariant) && (0..self.allowed.len()).any(applies)
    }

    /// Goes on to the next phase.
    fn advance(&mut self, cx: &Cx) {
        self.deadline = None;
        let after = if self.phase == Phase::Exact { Phase::Abstractions } else { Phase::Plain };
        let before = std::mem::replace(&mut self.phase, after);
        if before == Phase::Abstractions
            && let Err(problem) = self.with_invariants(cx)
        {
            self.notes.push(format!("loops were not abstracted by invariants: {problem}"));
        }
    }

    /// Asks for invariants; goes on to that phase if there are some.
    fn with_invariants(&mut self, cx: &Cx) -> Result<(), String> {
        let allowed = configured(&self.config)?.0;
        if !self.wants_invariants(&allowed) {
            return Ok(());
        }
        let mut shared = cx.share(share(cx, INVARIANTS));
        let (program, targets) = (&self.source, &self.source.targets(&self.property));
        let known = loop_invariants::supplied(&mut shared, program, targets, &self.loops, &self.config)?;
        if known.locations().next().is_none() {
            return Ok(());
        }
        self.loops = Loops::with_invariants(program, targets, self.purpose, &known);
        // Where nothing is known, nothing had to be known for the proof.
        let of_site = |site: usize| {
            let applicable = self.loops.applicable(site);
            let best =
                [Strategy::Invariant, Strategy::Naive].into_iter().find(|strategy| applicable.contains(strategy));
            BTreeSet::from_iter(
                [Some(Strategy::Base), best.filter(|best| allowed.contains(best))].into_iter().flatten(),
            )
        };
        self.allowed = (0..program.loop_sites.sites.len()).map(of_site).collect();
        if !self.none_left() {
            self.phase = Phase::WithInvariants;
        }
        Ok(())
    }

    /// The next run of the wrapped analysis.
    fn next(&mut self) -> Result<Attempt, String> {
        self.attempts += 1;
        if self.phase == Phase::Plain {
            let analysis = analysis(Arc::clone(&self.original), self.targets.clone(), &self.config)?;
            return Ok(Attempt { analysis, kind: Kind::Plain });
        }
        let refined = matches!(self.config.algorithm, Algorithm::Cegar | Algorithm::Cpa);
        let attempt = if self.phase == Phase::Exact {
            let config = Config { algorithm: Algorithm::Cpa, ..self.config.clone() };
            self.fixed(&config, |site, strategy| self.is_exact(site, strategy))
        } else if refined && self.purpose == Purpose::Analysis {
            self.augmented()
        } else {
            self.fixed(&self.config, |_, _| true)
        };
        attempt.or_else(|problem| {
            self.notes.push(format!("loops were not abstracted: {problem}"));
            self.phase = Phase::Plain;
            self.next()
        })
    }

    fn augmented(&self) -> Result<Attempt, String> {
        let allowed: BTreeSet<Strategy> = self.allowed.iter().flatten().copied().collect();
        let augmented = Arc::new(Augmented::new(&self.source, &self.loops, &allowed));
        let program = Arc::clone(&augmented.program);
        let targets = program.targets(&self.property);
        let strategies = Strategies { augmented: Arc::clone(&augmented), order: self.order.clone(), allowed };
        let (config, strategies) = (&self.config, Some(&strategies));
        let analysis: Box<dyn Analysis> =
            if config.algorithm == Algorithm::Cegar && config.domains == Domains::Predicate {
                Box::new(CegarAnalysis::with_strategies(program, targets, config, strategies)?)
            } else {
                Box::new(DataAnalysis::with_strategies(program, targets, config, strategies)?)
            };
        Ok(Attempt { analysis, kind: Kind::Grafted(augmented, None) })
    }

    /// A program with one strategy for each loop, of those that are wanted.
    fn fixed(&self, config: &Config, wanted: impl Fn(usize, Strategy) -> bool) -> Result<Attempt, String> {
        let choose = |(site, allowed): (usize, &BTreeSet<Strategy>)| {
            let offered = allowed.iter().copied().filter(|strategy| wanted(site, *strategy)).collect();
            self.order.select(&offered).last().copied().unwrap_or(Strategy::Base)
        };
        let chosen: Vec<Strategy> = self.allowed.iter().enumerate().map(choose).collect();
        let grafted = Arc::new(Augmented::fixed(&self.source, &self.loops, |site| chosen[site]));
        let analysis = analysis(Arc::clone(&grafted.program), grafted.program.targets(&self.property), config)?;
        Ok(Attempt { analysis, kind: Kind::Grafted(grafted, Some(chosen)) })
    }

    /// Excludes a strategy at a loop; returns whether it was still allowed.
    fn exclude(&mut self, (site, strategy): (usize, Strategy)) -> bool {
        self.removed += 1;
        self.allowed[site].remove(&strategy)
    }

    fn unknown(&self, outcome: &Outcome, reason: Reason) -> Outcome {
        Outcome::conclude(Verdict::Unknown(reason), outcome.assurance().clone(), self.original.assumptions.clone())
    }
}

impl Analysis for LoopAbstraction {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        loop {
            if self.attempt.is_none() && self.phase == Phase::Abstractions && self.none_left() {
                self.advance(cx);
            }
            let mut attempt = match self.attempt.take().map_or_else(|| self.next(), Ok) {
                Ok(attempt) => attempt,
                Err(problem) => {
                    let reason = Reason::Stopped(cpa_core::Stop::Internal(problem));
                    return Outcome::conclude(Verdict::Unknown(reason), cpa_core::Assurance::full(), Vec::new());
                }
            };
            let Kind::Grafted(grafted, chosen) = &attempt.kind else {
                let outcome = attempt.analysis.run(cx);
                if let Verdict::True = outcome.verdict() {
                    self.proof = Some(vec![Strategy::Base; self.source.loop_sites.sites.len()]);
                }
                self.attempt = Some(attempt);
                return outcome;
            };
            let now = cx.elapsed();
            let part = self.phase.part();
            let deadline = *self.deadline.get_or_insert_with(|| now + share(cx, part));
            let mut shared = cx.share(deadline.saturating_sub(now));
            let outcome = attempt.analysis.run(&mut shared);
            match outcome.verdict() {
                Verdict::True => {
                    self.proof.clone_from(chosen);
                    self.attempt = Some(attempt);
                    return outcome;
                }
                Verdict::False(run) => {
                    let pivot = pivot(grafted, run);
                    let (from, to, targets) = (&*grafted.program, &*self.original, &self.targets);
                    let synthetic = |edge| grafted.is_synthetic(edge);
                    match (CarryOver { from, run, to, targets }).of_abstraction(cx, synthetic, pivot.is_none()) {
                        Err(stop) => {
                            let outcome = self.unknown(&outcome, Reason::Stopped(stop));
                            self.attempt = Some(attempt);
                            return outcome;
                        }
                        Ok(Some(run)) => {
                            let verdict = Verdict::False(run);
                            let assumptions = self.original.assumptions.clone();
                            self.attempt = Some(attempt);
                            return Outcome::conclude(verdict, outcome.assurance().clone(), assumptions);
                        }
                        Ok(None)
                            if chosen.is_some()
                                && pivot.is_some_and(|pivot| self.exclude(pivot))
                                && !self.none_left() => {}
                        Ok(None) => self.advance(cx),
                    }
                }
                Verdict::Unknown(_) => {
                    if let Err(stop) = cx.check() {
                        self.attempt = Some(attempt);
                        return self.unknown(&outcome, Reason::Stopped(stop));
                    }
                    self.advance(cx);
                }
            }
        }
    }

    fn invariants(&mut self) -> Invariants {
        // Those of an abstracted program hold at other places, if at all.
        match &mut self.attempt {
            Some(Attempt { analysis, kind: Kind::Plain, .. }) => analysis.invariants(),
            _ => Invariants::new(),
        }
    }

    fn notes(&self) -> &[String] {
        &self.notes
    }

    fn statistics(&self) -> Vec<(String, String)> {
        let abstracted = self.allowed.iter().filter(|allowed| allowed.len() > 1).count();
        let mut entries = vec![
            ("Number of loop statements".into(), self.source.loop_sites.sites.len().to_string()),
            ("Number of loops with strategies left".into(), abstracted.to_string()),
            ("Number of programs analysed".into(), self.attempts.to_string()),
            ("Number of strategies taken back".into(), self.removed.to_string()),
        ];
        entries.extend(self.attempt.iter().flat_map(|attempt| attempt.analysis.statistics()));
        entries
    }
}

/// A part of the time that is left.
fn share(cx: &Cx, part: f64) -> Duration {
    cx.remaining().map_or(WITHOUT_LIMIT, |left| left.mul_f64(part))
}

/// The property that has these targets.
pub(super) fn property_of(program: &Program, targets: &BTreeSet<NodeId>) -> Property {
    let named = |all: Vec<(&str, NodeId)>| -> Vec<String> {
        let names: BTreeSet<&str> =
            all.into_iter().filter(|(_, node)| targets.contains(node)).map(|(name, _)| name).collect();
        names.into_iter().map(str::to_owned).collect()
    };
    Property {
        calls: named(program.calls.iter().map(|(name, node, _)| (&**name, *node)).collect()),
        labels: named(program.labels.iter().map(|(name, node)| (&**name, *node)).collect()),
    }
}

/// The first over-approximating summary on a counterexample, preferably one that supplies inputs.
fn pivot(grafted: &Augmented, run: &Counterexample) -> Option<(usize, Strategy)> {
    let rest = run.rest.iter().flat_map(|rest| rest.inputs.iter().map(|(edge, _)| *edge));
    let edges = run.steps.iter().map(|step: &Step| step.edge()).chain(rest);
    let inputs = edges.clone().filter(|edge| matches!(grafted.program.edge(*edge).op, Op::Havoc { .. }));
    inputs.chain(edges).find_map(|edge| grafted.approximation(edge))
}
