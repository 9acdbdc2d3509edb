// SPDX-License-Identifier: Apache-2.0
//! A campaign as its users see it: its start, its main loop and its results.
//!
//! The work is done by the [strategies], on one [`Context`].

mod convergence;
mod exchange;
mod script;

use std::rc::Rc;

use cfa::{Fault, Span};
use concrete_libc::Ending;
use cpa_core::Cx;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Stopwatch;
use test_case::TestCase;

pub use self::exchange::Discoveries;
use crate::context::{Context, Origin};
use crate::executor::{FIRST_WORK, SAMPLE_WORK, SHORTEST_WORK, run, transcript};
use crate::findings::Symptom;
use crate::report::{Finding, Report};
use crate::scheduler::Scheduler;
use crate::{Plan, Transcript, strategies};

/// A search for the test cases that fail checks.
pub struct Campaign {
    context: Context,
    scheduler: Scheduler,
    /// The runs and the solver queries of each other worker, by its number.
    efforts_of_others: FxHashMap<u64, (u64, u64)>,
    number: u64,
}

impl Campaign {
    /// Compiles the program and runs the samples. `cx` has the limits of the whole search.
    ///
    /// # Errors
    /// If the program cannot be started.
    pub fn new(cx: &Cx, plan: &Plan) -> Result<Self, Ending> {
        let watch = Stopwatch::start();
        let mut campaign = Self::start(cx, plan, 0, true)?;
        let context = &mut campaign.context;
        for (position, sample) in plan.samples.iter().enumerate().take_while(|_| cx.check().is_ok())
        {
            context.examine(Rc::new(sample.clone()), SAMPLE_WORK, Origin::Sample(position));
        }
        // The search starts from nothing too, under the name that the samples use.
        let name = plan
            .samples
            .first()
            .or(plan.recorded.first())
            .map(|sample| sample.arguments[..1].to_vec());
        let empty = TestCase {
            arguments: name.unwrap_or(TestCase::default().arguments),
            ..TestCase::default()
        };
        let max_work = if plan.has_choices() { SHORTEST_WORK } else { FIRST_WORK };
        // A unit test may need the files of its runs.
        if !(plan.is_unit_test() && plan.has_samples()) {
            context.examine(Rc::new(empty), max_work, Origin::Start);
        }
        campaign.scheduler.follow_up(context, ());
        context.steps = watch.elapsed();
        Ok(campaign)
    }

    /// Compiles the program for a further worker of a campaign, whose test cases it is to
    /// [adopt](Self::adopt). Each worker needs a `number` of its own; that of [`Campaign::new`] is 0.
    ///
    /// # Errors
    /// If the program cannot be started.
    pub fn worker(cx: &Cx, plan: &Plan, number: u64) -> Result<Self, Ending> {
        Self::start(cx, plan, number, false)
    }

    fn start(cx: &Cx, plan: &Plan, number: u64, is_first_worker: bool) -> Result<Self, Ending> {
        let mut context = Context::new(cx, plan, plan.seed + number)?;
        let scheduler = strategies::for_campaign(&mut context, plan, is_first_worker);
        Ok(Self { context, scheduler, efforts_of_others: FxHashMap::default(), number })
    }

    /// Recompiles the program for mutants without the guards for which `is_skipped` returns true,
    /// and directs the search to `open`, the spans of the operations with open checks.
    pub fn focus(&mut self, is_skipped: &dyn Fn(Span, Fault) -> bool, open: FxHashSet<Span>) {
        self.context.executor.focus(is_skipped);
        self.scheduler.forget_instructions();
        self.aim_at(open);
    }

    /// Directs the search to `open`, the spans of the operations with open checks.
    pub(crate) fn aim_at(&mut self, open: FxHashSet<Span>) {
        self.context.guidance.set_open(open);
    }

    /// Aims at these `operations` as at those of the [change](Plan::change), since they have lost their proofs.
    pub fn suspect(&mut self, operations: impl Iterator<Item = Span>) {
        self.context.guidance.add_suspects(operations);
    }

    /// Lets the next run with a known failure be a finding again.
    pub(crate) fn reconsider(&mut self, symptom: Symptom) {
        self.context.findings.failed.remove(&symptom);
    }

    /// The number of the runs of this worker.
    pub(crate) fn runs(&self) -> u64 {
        self.context.executor.runs
    }

    /// The nondeterministic values of a test case whose run takes about so much `work`.
    pub(crate) fn transcript(&mut self, case: &Rc<TestCase>, work: u64) -> Transcript {
        run(&mut self.context.executor.complete, case, work + SHORTEST_WORK);
        transcript(&self.context.executor.complete)
    }

    /// The test case of the latest mutant, with the values that its run has got.
    pub(crate) fn latest_case(&self) -> Rc<TestCase> {
        self.context.executor.latest_case()
    }

    /// The runs that are worth a replay although they fail no check, each with its work.
    pub(crate) fn replay_queue(&mut self) -> &mut Vec<(Rc<TestCase>, u64)> {
        &mut self.context.records.to_replay
    }

    /// Makes the test case of a `finding` smaller. In the modelled world, the campaign leaves that to its user.
    pub(crate) fn minimise(&mut self, finding: &mut Finding) {
        self.context.minimise(finding);
    }

    /// Fuzzes until there is a finding, or until `cx` ends. Returns whether anything is left to try.
    pub fn fuzz(&mut self, cx: &Cx) -> bool {
        let mut has_work = true;
        while has_work && self.context.findings.pending.is_empty() && cx.check().is_ok() {
            has_work = self.take_turn() && !self.is_stale();
        }
        has_work
    }

    /// Removes and returns the findings since the last call. A check gets a second finding if the
    /// new test case needs no injected library failure.
    pub fn take_findings(&mut self) -> Vec<Finding> {
        std::mem::take(&mut self.context.findings.pending)
    }

    /// The campaign's results so far, other than its findings: the runs of the samples, the
    /// coverage, the corpus and statistics.
    pub fn report(&self) -> Report {
        let Context { executor, corpus, guidance, records, dictionary, .. } = &self.context;
        let obstacle = records.obstacles.iter().max_by_key(|&(_, runs)| runs);
        let (is_covered, others) = (&guidance.is_covered, self.efforts_of_others.values());
        let mut report = Report {
            samples: records.samples.clone(),
            test_ending: records.test_ending.clone(),
            coverage: guidance.coverage(executor.complete.machine().code()),
            corpus: corpus.owners(),
            varies_change: corpus.ids().map(|id| &corpus[id]).any(|it| {
                it.case.is_varied()
                    && it.relevance.reaches_change()
                    && !it.requests.contents.is_empty()
            }),
            tokens: dictionary.tokens.iter().cloned().collect(),
            obstacle: obstacle
                .map(|((what, span), &runs)| (Ending::Unsupported(what.clone(), *span), runs)),
            runs: executor.runs + others.clone().map(|&(runs, _)| runs).sum::<u64>(),
            queries: records.queries + others.map(|&(_, queries)| queries).sum::<u64>(),
            blocks: (is_covered.iter().filter(|&&is_covered| is_covered).count(), is_covered.len()),
            ..Report::default()
        };
        self.scheduler.report(&mut report);
        report
    }

    /// Performs one short round of fuzzing. Returns whether any work remains.
    pub(crate) fn take_turn(&mut self) -> bool {
        let watch = Stopwatch::start();
        let has_work = self.scheduler.take_turn(&mut self.context, ());
        self.context.steps += watch.elapsed();
        has_work
    }
}
