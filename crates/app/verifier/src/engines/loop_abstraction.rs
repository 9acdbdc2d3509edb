// SPDX-License-Identifier: Apache-2.0
//! Loop abstraction around an analysis (Beyer, Lingsch Rosenfeld, Spiessl, 2022).
//!
//! An analysis with CEGAR explores the strategy-augmented CFA, with the strategy refiner chained
//! after its own. Any other analysis runs repeatedly on CFAs with one summary per loop, and each
//! spurious counterexample excludes a strategy. If that does not suffice within a share of the
//! time, memory abstraction is tried, of whose guesses each failed proof obligation drops one, and
//! then invariants from k-induction. Finally the analysis runs on the original program, unless
//! `loopabs.fallback` is off. Explicit-value analysis profits only from exact strategies and starts
//! with those. A counterexample counts only after it was reproduced on the original program. For
//! emission, invariants that prove too weak are strengthened.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Op, Program, Property};
use cpa_core::{
    Counterexample, Cx, Engine, Invariants, Outcome, Reason, Statistics, Step, Stop, Verdict,
};
use loopabs::{Augmented, Fidelity, Guess, Loops, Obligations, Order, Purpose, Strategy};
use steps::Steps;

use super::loop_phases::Phase;
use super::{CegarAnalysis, InductionProof, Strategies, bmc, build};
use crate::concretise::Concretisation;
use crate::config::Technique;
use crate::{Error, Task};

/// An engine that runs another analysis on versions of the program whose loops are replaced by
/// summaries, and tries more precise strategies after spurious counterexamples.
pub struct LoopAbstraction {
    /// The original problem, with the configuration of the wrapped analysis.
    task: Task,
    property: Property,
    loops: Loops,
    order: Order,
    /// For each loop the strategies that may still be used.
    allowed: Vec<BTreeSet<Strategy>>,
    purpose: Purpose,
    obligations: Obligations,
    /// The current attempt.
    attempt: Option<Attempt>,
    phase: Phase,
    /// The end of this phase, in terms of [`Cx::steps`].
    deadline: Option<Steps>,
    /// The strategies of all loops in the program that was proved.
    proof: Option<Vec<Strategy>>,
    /// The k-induction proof from which stronger loop invariants can be requested. Kept only if the
    /// abstraction is to be emitted as C code.
    induction: Option<InductionProof>,
    /// The guesses of memory abstraction whose proof obligations have failed.
    refuted: BTreeSet<Guess>,
    attempts: u64,
    removed: u64,
}

/// One run of the wrapped analysis.
struct Attempt {
    analysis: Box<dyn Engine>,
    /// The CFA with summaries; `None` for the original program.
    grafted: Option<Arc<Augmented>>,
    /// The strategy of each loop; `None` if the CFA contains several alternatives per loop, among
    /// which CEGAR chooses.
    chosen: Option<Vec<Strategy>>,
}

impl LoopAbstraction {
    /// Wraps the analysis of `task`. For [`Purpose::Emission`] each loop gets one strategy.
    /// Only a program loaded with [`cfa::Options::loop_sites`] has loops to abstract.
    ///
    /// # Errors
    /// As for [`build`].
    pub fn new(task: &Task, purpose: Purpose) -> Result<Self, Error> {
        let mut task = task.clone();
        task.config.loop_abstraction = false;
        let Task { program, targets, config, .. } = &mut task;
        let order = Order::parse(&config.loop_order);
        let order = order.ok_or(Error::Incompatible("loopabs.order must have the form b<n<h"))?;
        let mut property = property_of(program, targets);
        property.marks.push(cfa::Mark::Obligation);
        // Targets are carried over to the abstracted programs by name, which must lose none.
        if !targets.is_subset(&program.targets(&property)) {
            config.loop_strategies.clear();
        }
        config.loop_strategies.push(Strategy::Base);
        let loops = Loops::new(program, &program.targets(&property), purpose);
        let enabled = |strategy: &Strategy| config.loop_strategies.contains(strategy);
        let allowed = |site| loops.applicable(site).into_iter().filter(enabled).collect();
        let allowed = (0..program.loop_sites.sites.len()).map(allowed).collect();
        let prefers_exact = purpose == Purpose::Analysis && config.uses_only("value");
        if !program.options.loop_sites {
            task.note("loops were not abstracted: the program has no loop sites".into());
        }
        let mut this = Self {
            task,
            property,
            loops,
            order,
            allowed,
            purpose,
            obligations: Obligations::Emitted,
            attempt: None,
            phase: Phase::Abstractions,
            deadline: None,
            proof: None,
            induction: None,
            refuted: BTreeSet::new(),
            attempts: 0,
            removed: 0,
        };
        let has_exact = |site: usize| this.allowed[site].iter().any(|&s| this.is_exact(site, s));
        if this.none_left() && !this.wants_memory() && !this.wants_invariants() {
            this.phase = Phase::Plain;
        } else if prefers_exact && (0..this.allowed.len()).any(has_exact) {
            this.phase = Phase::Exact;
        }
        if !this.gives_up() && (this.phase == Phase::Plain || !this.none_left()) {
            this.attempt = this.next()?;
        }
        Ok(this)
    }

    /// Sets whether summaries for emission assert their invariants, as they do by default. A proof
    /// then includes these obligations.
    pub fn with_obligations(self, obligations: Obligations) -> Self {
        Self { obligations, ..self }
    }

    /// The task for a variant of the program.
    fn task_on(&self, program: &Arc<Program>) -> Task {
        let targets = program.targets(&self.property);
        Task { program: Arc::clone(program), targets, ..self.task.clone() }
    }

    /// The strategy of each loop in the program that was proved.
    pub fn proof(&self) -> Option<&[Strategy]> {
        self.proof.as_deref()
    }

    /// The summaries of the loops.
    pub fn loops(&self) -> &Loops {
        &self.loops
    }

    /// Whether no loop has an abstraction left to try, so that only the original loops remain.
    fn none_left(&self) -> bool {
        self.allowed.iter().all(|allowed| allowed.len() < 2)
    }

    /// Whether only the program itself is left, and is not to be analysed.
    fn gives_up(&self) -> bool {
        self.phase == Phase::Plain && !self.task.config.loop_fallback
    }

    /// Whether `strategy` gives the loop `site` a summary with exactly the loop's behaviours. False
    /// for `Strategy::Base`, which keeps the loop.
    fn is_exact(&self, site: usize, strategy: Strategy) -> bool {
        strategy != Strategy::Base
            && self
                .loops
                .summary(site, strategy)
                .is_ok_and(|summary| summary.fidelity == Fidelity::Exact)
    }

    /// Whether the invariant strategy is enabled and applicable. It applies wherever naive
    /// abstraction does.
    fn wants_invariants(&self) -> bool {
        let applies = |site| self.loops.summary(site, Strategy::Naive).is_ok();
        self.task.config.loop_strategies.contains(&Strategy::Invariant)
            && (0..self.allowed.len()).any(applies)
    }

    /// Whether memory abstraction is enabled, and some loop needs it.
    fn wants_memory(&self) -> bool {
        self.purpose == Purpose::Analysis
            && self.task.config.loop_strategies.contains(&Strategy::Memory)
            && (0..self.allowed.len()).any(|site| self.loops.needs_memory(site))
    }

    /// Advances to the next phase.
    fn advance(&mut self, cx: &Cx) {
        self.deadline = None;
        let after = if self.phase == Phase::Exact { Phase::Abstractions } else { Phase::Plain };
        let before = std::mem::replace(&mut self.phase, after);
        if before == Phase::Abstractions && self.wants_memory() {
            let both = BTreeSet::from([Strategy::Base, Strategy::Memory]);
            (self.phase, self.allowed) = (Phase::Memory, vec![both; self.allowed.len()]);
        }
        if matches!(before, Phase::Abstractions | Phase::Memory)
            && self.phase == Phase::Plain
            && let Err(problem) = self.with_invariants(cx)
        {
            self.task.note(format!("loops were not abstracted by invariants: {problem}"));
        }
    }

    /// Runs k-induction to obtain loop invariants, if that strategy is wanted. If a proof yields
    /// usable summaries, switches to `Phase::WithInvariants`.
    fn with_invariants(&mut self, cx: &Cx) -> Result<(), Error> {
        if !self.wants_invariants() {
            return Ok(());
        }
        let mut shared =
            cx.share(Phase::WithInvariants.steps(self.task.config.loop_steps, self.purpose));
        let found =
            InductionProof::find(&mut shared, &self.task_on(&self.task.program), &self.loops)?;
        let Some(mut proof) = found else { return Ok(()) };
        let known = proof.invariants();
        if self.purpose == Purpose::Emission {
            self.induction = Some(proof);
        } else if known.locations().next().is_none() {
            return Ok(());
        }
        self.summarize(&known);
        if !self.none_left() {
            self.phase = Phase::WithInvariants;
        }
        Ok(())
    }

    /// Looks for stronger invariants until `deadline`; returns whether they are now in use.
    fn strengthen(&mut self, cx: &Cx, deadline: Steps) -> bool {
        let mut shared = cx.share(deadline.saturating_sub(cx.steps()));
        let stronger =
            |proof: &mut InductionProof| proof.strengthen(&mut shared).then(|| proof.invariants());
        let Some(known) = self.induction.as_mut().and_then(stronger) else { return false };
        self.summarize(&known);
        true
    }

    /// Rebuilds the loop summaries with the `known` invariants. Each loop is then allowed only its
    /// invariant summary (or the naive one if that does not apply) and the original loop.
    fn summarize(&mut self, known: &Invariants) {
        let (program, allowed) = (&self.task.program, &self.task.config.loop_strategies);
        let targets = program.targets(&self.property);
        self.loops = Loops::with_proof(program, &targets, self.purpose, known, self.obligations);
        // A loop without an invariant needed none for the proof.
        let of_site = |site: usize| {
            let applicable = self.loops.applicable(site);
            let best = [Strategy::Invariant, Strategy::Naive]
                .into_iter()
                .find(|strategy| applicable.contains(strategy));
            BTreeSet::from_iter(
                [Some(Strategy::Base), best.filter(|best| allowed.contains(best))]
                    .into_iter()
                    .flatten(),
            )
        };
        self.allowed = (0..program.loop_sites.sites.len()).map(of_site).collect();
    }

    /// The next run of the wrapped analysis; `None` if this phase has none.
    fn next(&mut self) -> Result<Option<Attempt>, Error> {
        self.attempts += 1;
        let refines = matches!(self.task.config.algorithm, Technique::Cegar | Technique::Cpa);
        let attempt = match self.phase {
            Phase::Plain => {
                let chosen = Some(vec![Strategy::Base; self.allowed.len()]);
                return Ok(Some(Attempt { analysis: build(&self.task)?, grafted: None, chosen }));
            }
            Phase::Exact => self.fixed(Technique::Cpa, |site, s| self.is_exact(site, s)),
            Phase::Memory => return self.with_guesses(),
            _ if refines && self.purpose == Purpose::Analysis => self.augmented(),
            _ => self.fixed(self.task.config.algorithm, |_, _| true),
        };
        attempt.map(Some).or_else(|problem| {
            self.task.note(format!("loops were not abstracted: {problem}"));
            self.phase = Phase::Plain;
            self.next()
        })
    }

    /// CEGAR on the strategy-augmented CFA.
    fn augmented(&self) -> Result<Attempt, Error> {
        let allowed: BTreeSet<Strategy> = self.allowed.iter().flatten().copied().collect();
        let cfa = Arc::new(Augmented::new(&self.task.program, &self.loops, &allowed));
        let strategies = Strategies { augmented: cfa.clone(), order: self.order.clone(), allowed };
        let analysis = Box::new(CegarAnalysis::new(&self.task_on(&cfa.program), Some(strategies))?);
        Ok(Attempt { analysis, grafted: Some(cfa), chosen: None })
    }

    /// An analysis of the CFA in which each loop has its most abstract `wanted` strategy.
    fn fixed(
        &self,
        technique: Technique,
        wanted: impl Fn(usize, Strategy) -> bool,
    ) -> Result<Attempt, Error> {
        let choose = |(site, allowed): (usize, &BTreeSet<Strategy>)| {
            let offered = allowed.iter().copied().filter(|&s| wanted(site, s)).collect();
            self.order.select(&offered).last().copied().unwrap_or(Strategy::Base)
        };
        let chosen: Vec<Strategy> = self.allowed.iter().enumerate().map(choose).collect();
        let cfa = Arc::new(Augmented::fixed(&self.task.program, &self.loops, |site| chosen[site]));
        let mut task = self.task_on(&cfa.program);
        task.config.algorithm = technique;
        Ok(Attempt { analysis: build(&task)?, grafted: Some(cfa), chosen: Some(chosen) })
    }

    /// Builds an attempt with memory abstraction: each loop that still allows it is replaced by a
    /// guessed loop contract, without the guesses refuted so far. `None` if no such CFA can be
    /// built.
    fn with_guesses(&self) -> Result<Option<Attempt>, Error> {
        let chosen = Vec::from_iter(self.allowed.iter().filter_map(BTreeSet::last).copied());
        let wanted = |site: usize| chosen[site] == Strategy::Memory;
        let guess =
            |lowered| Augmented::with_guesses(&self.task.program, lowered, wanted, &self.refuted);
        let Some(cfa) = self.task.lowered.as_deref().and_then(guess) else {
            return Ok(None);
        };
        let task = self.task_on(&cfa.program);
        // With havocked pointers, an execution that refutes a guess may make invalid accesses.
        let analysis = match task.config.algorithm {
            Technique::Bmc => Box::new(bmc(&task)?.of_abstraction()),
            _ => build(&task)?,
        };
        Ok(Some(Attempt { analysis, grafted: Some(cfa.into()), chosen: Some(chosen) }))
    }

    /// Runs an attempt. Returns `None` if it failed and the next one should be tried.
    fn try_attempt(&mut self, cx: &mut Cx, attempt: &mut Attempt) -> Result<Option<Outcome>, Stop> {
        let Some(grafted) = &attempt.grafted else { return Ok(Some(attempt.analysis.run(cx))) };
        let only_invariants_follow = self.phase == Phase::Memory
            || (self.phase == Phase::Abstractions && !self.wants_memory());
        let is_last =
            only_invariants_follow && !self.task.config.loop_fallback && !self.wants_invariants();
        let steps = if is_last {
            Steps::MAX
        } else {
            self.phase.steps(self.task.config.loop_steps, self.purpose)
        };
        let deadline = *self.deadline.get_or_insert(cx.steps() + steps);
        let outcome = attempt.analysis.run(&mut cx.share(deadline.saturating_sub(cx.steps())));
        match outcome.verdict() {
            Verdict::True => return Ok(Some(outcome)),
            Verdict::Unknown(_) => cx.check()?,
            Verdict::False(_) if self.strengthen(cx, deadline) => return Ok(None),
            Verdict::False(run) => {
                if let Some(guess) = grafted.refuted_at(run.end(&grafted.program))
                    && self.refuted.insert(guess)
                {
                    return Ok(None);
                }
                let (pivot, Task { program, targets, .. }) = (pivot(grafted, run), &self.task);
                let found = Concretisation { from: &grafted.program, run, to: program, targets };
                let synthetic = |edge| grafted.is_synthetic(edge);
                if let Some(cex) = found.of_abstraction(cx, synthetic, pivot.is_none())? {
                    let (verdict, assurance) = (Verdict::False(cex), outcome.assurance().clone());
                    let assumptions = program.assumptions.clone();
                    return Ok(Some(Outcome::conclude(verdict, assurance, assumptions)));
                }
                let refined = attempt.chosen.is_some() && pivot.is_some_and(|p| self.exclude(p));
                if refined && !self.none_left() {
                    return Ok(None);
                }
            }
        }
        self.advance(cx);
        Ok(None)
    }

    /// Excludes a strategy at a loop; returns whether it was still allowed.
    fn exclude(&mut self, (site, strategy): (usize, Strategy)) -> bool {
        self.removed += 1;
        self.allowed[site].remove(&strategy)
    }
}

impl Engine for LoopAbstraction {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let stopped = |stop| Outcome::unknown(Reason::Stopped(stop));
        loop {
            if self.attempt.is_none() && self.phase == Phase::Abstractions && self.none_left() {
                self.advance(cx);
            }
            if self.gives_up() {
                return stopped(Stop::GaveUp("no abstraction of the loops suffices".into()));
            }
            let mut attempt =
                match self.attempt.take().map_or_else(|| self.next(), |kept| Ok(Some(kept))) {
                    Ok(Some(attempt)) => attempt,
                    Ok(None) => {
                        self.advance(cx);
                        continue;
                    }
                    Err(error) => return stopped(Stop::Internal(error.to_string())),
                };
            if let Some(result) = self.try_attempt(cx, &mut attempt).transpose() {
                let outcome = result.unwrap_or_else(stopped);
                let is_proved = *outcome.verdict() == Verdict::True;
                self.proof = if is_proved { attempt.chosen.clone() } else { None };
                self.attempt = Some(attempt);
                return outcome;
            }
        }
    }

    fn invariants(&mut self) -> Invariants {
        // The locations of an abstracted program are not those of the original.
        let plain = self.attempt.as_mut().filter(|attempt| attempt.grafted.is_none());
        plain.map_or_else(Invariants::new, |attempt| attempt.analysis.invariants())
    }

    fn statistics(&self) -> Statistics {
        let abstracted = self.allowed.iter().filter(|allowed| allowed.len() > 1).count();
        Statistics::default()
            .with("Number of loop statements", self.allowed.len())
            .with("Number of loops with strategies left", abstracted)
            .with("Number of programs analysed", self.attempts)
            .with("Number of excluded strategies", self.removed)
            .with("Number of refuted guesses", self.refuted.len())
            .and(self.attempt.as_ref().map(|a| a.analysis.statistics()).unwrap_or_default())
    }
}

/// The property that names the calls, labels and marks among the targets.
pub(super) fn property_of(program: &Program, targets: &BTreeSet<NodeId>) -> Property {
    let named = |all: Vec<(&str, NodeId)>| -> Vec<String> {
        let names: BTreeSet<&str> = all
            .into_iter()
            .filter(|(_, node)| targets.contains(node))
            .map(|(name, _)| name)
            .collect();
        names.into_iter().map(str::to_owned).collect()
    };
    let mut marks = Vec::new();
    for (mark, node, _) in &program.marks {
        if targets.contains(node) && !marks.contains(mark) {
            marks.push(*mark);
        }
    }
    Property {
        marks,
        faults: program
            .guards
            .iter()
            .filter(|guard| guard.target.is_some_and(|target| targets.contains(&target)))
            .map(|guard| guard.fault)
            .collect(),
        calls: named(program.calls.iter().map(|(name, node, _)| (&**name, *node)).collect()),
        labels: named(program.labels.iter().map(|(name, node)| (&**name, *node)).collect()),
    }
}

/// The loop and strategy to blame for the spurious counterexample `run`: the first
/// over-approximating summary that supplies an input, or else the first one on the path.
fn pivot(grafted: &Augmented, run: &Counterexample) -> Option<(usize, Strategy)> {
    let rest = run.rest.iter().flat_map(|rest| rest.inputs.iter().map(|(edge, _)| *edge));
    let edges = run.steps.iter().map(|step: &Step| step.edge()).chain(rest);
    let inputs =
        edges.clone().filter(|edge| matches!(grafted.program.edge(*edge).op, Op::Havoc { .. }));
    inputs.chain(edges).find_map(|edge| grafted.approximation(edge))
}
