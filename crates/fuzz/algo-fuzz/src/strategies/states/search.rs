// SPDX-License-Identifier: Apache-2.0
//! The search from one state: a small campaign on the arguments of one call.

use std::rc::Rc;
use std::sync::Arc;

use carving::State;
use rustc_hash::FxHashMap;
use steps::{Deadline, Steps, Stopwatch};
use test_case::{Form, InnerCall, OldBehaviour, Part, TestCase};

use super::lifting::lifted;
use crate::context::{Context, Origin};
use crate::executor::{MUTANT_FACTOR, MUTANT_WORK, run};
use crate::findings::{Symptom, symptom};
use crate::scheduler::Scheduler;
use crate::{Finding, Plan, strategies};

/// The steps of one turn.
const TURN_STEPS: Steps = Steps::mega(15);
/// A search has stalled if its steps have grown by `STALL_FACTOR`, and then by `STALL_STEPS`, since a new feature.
const STALL_FACTOR: u32 = 2;
const STALL_STEPS: Steps = Steps::mega(120);
/// The most failing arguments for one check that are lifted in vain.
const MAX_ATTEMPTS: u32 = 6;
/// The most ways in which the arguments of a seed are lifted, and those of a failure.
const SEED_LIFTS: usize = 2;
const FAILURE_LIFTS: usize = 24;

pub(super) struct Search {
    context: Context,
    scheduler: Scheduler,
    /// The parts that the whole run reads, and its instructions.
    parts: Vec<Part>,
    work: u64,
    /// Whether the real call executes a changed operation.
    pub(super) reaches_change: bool,
    /// The number of the seeds that have been lifted.
    seeds: usize,
    /// How many failures with each symptom have not been lifted.
    attempts: FxHashMap<Symptom, u32>,
    has_work: bool,
}

impl Search {
    /// Starts from a `state` in the run of `case` in the `outer` campaign, which reads some `parts` and takes so much `work`.
    pub(super) fn new(
        outer: &Context,
        plan: &Plan,
        case: &TestCase,
        parts: Vec<Part>,
        work: u64,
        State { call, reaches_change, .. }: State,
    ) -> Option<Self> {
        let mut context = outer.for_inner_call(plan).ok()?;
        let scheduler = strategies::for_inner_call(&context, plan);
        let state = Arc::new(call);
        for goes_on in [false, true] {
            let call = InnerCall { state: Arc::clone(&state), goes_on };
            context.examine(case.with_inner_call(call).into(), work + MUTANT_WORK, Origin::Carved);
            // The real arguments are to fail nothing, such as by a buffer that now has exactly their size.
            if !std::mem::take(&mut context.findings.pending)
                .iter()
                .all(|it| it.failure.is_survived)
            {
                break;
            }
        }
        let (seeds, attempts) = (context.corpus.len(), FxHashMap::default());
        (seeds > 0).then_some(Self {
            context,
            scheduler,
            parts,
            work,
            reaches_change,
            seeds,
            attempts,
            has_work: true,
        })
    }

    pub(super) fn has_stalled(&self) -> bool {
        !self.has_work
            || self.context.steps > self.context.records.counted_at * STALL_FACTOR + STALL_STEPS
    }

    /// Takes one turn, and gives its results to the `outer` campaign.
    pub(super) fn advance(&mut self, outer: &mut Context) {
        let deadline = Deadline::after(TURN_STEPS);
        while self.has_work && !deadline.is_over() && !self.context.is_interrupted() {
            let watch = Stopwatch::start();
            self.has_work = self.scheduler.take_turn(&mut self.context, ());
            self.context.steps += watch.elapsed();
        }
        for id in self.context.corpus.ids().skip(self.seeds) {
            let mut case = TestCase::clone(&self.context.corpus[id].case);
            self.lift(outer, &case, SEED_LIFTS, None);
            // A fault may show only after the call has returned.
            if let Some(call) = case.inner.as_mut().filter(|it| !it.goes_on) {
                call.goes_on = true;
                let max_work = self.context.mutant_work(&case, id);
                self.context.try_within(case.into(), max_work, None);
            }
        }
        self.seeds = self.context.corpus.len();
        for finding in std::mem::take(&mut self.context.findings.pending) {
            self.judge(outer, finding);
        }
        self.context.records.kept.clear();
        outer.executor.runs += std::mem::take(&mut self.context.executor.runs);
        outer.records.queries += std::mem::take(&mut self.context.records.queries);
        outer.records.is_progress |= std::mem::take(&mut self.context.records.is_progress);
    }

    /// Runs the whole program on at most so many inputs that may give the call the arguments of `case`. Returns
    /// whether it then has a failure with a `symptom`.
    fn lift(
        &self,
        outer: &mut Context,
        case: &TestCase,
        most: usize,
        symptom: Option<Symptom>,
    ) -> bool {
        let is_known =
            |outer: &Context| symptom.is_some_and(|it| outer.findings.is_known_as_new(it));
        for candidate in lifted(case, &self.parts).into_iter().take(most) {
            if is_known(outer) || outer.executor.limits.check().is_err() {
                break;
            }
            outer.try_within(candidate.into(), MUTANT_FACTOR * self.work + MUTANT_WORK, None);
        }
        is_known(outer)
    }

    /// Lifts a `finding`. If that fails, the `outer` campaign gets it as it is, provided that it is evidence.
    fn judge(&mut self, outer: &mut Context, mut finding: Finding) {
        let key = symptom(&finding.failure);
        if finding.old_behaviour == Some(OldBehaviour::FailsAlike)
            || self.lift(outer, &finding.case, FAILURE_LIFTS, Some(key))
        {
            return;
        }
        let attempts = self.attempts.entry(key).or_default();
        *attempts += 1;
        if *attempts < MAX_ATTEMPTS {
            self.context.findings.failed.remove(&key);
        }
        if *attempts > 1 && outer.findings.unlifted.contains(&key) || !finding.is_regression() {
            return;
        }
        self.context.minimise(&mut finding);
        if !self.lift(outer, &finding.case, FAILURE_LIFTS, Some(key))
            && self.is_evidence(&finding)
            && outer.findings.unlifted.insert(key)
        {
            outer.findings.pending.push(finding);
        }
    }

    /// Whether a `finding` that is not lifted speaks against the change. A changed caller may rule its state out, and
    /// the code after the call relies on the original numbers and lengths.
    fn is_evidence(&mut self, finding: &Finding) -> bool {
        let mut case = finding.case.clone();
        let mut pairs = case.inputs().zip(&case.passed).skip(case.first_inner_input());
        let has_same_shape = pairs.all(|(input, passed)| match input.form {
            Form::Bytes { .. } => input.original.len() == passed.len(),
            Form::Range(..) | Form::OneOf(_) => input.original == *passed,
        });
        drop(pairs);
        let Some(call) =
            case.inner.as_mut().filter(|it| it.state.is_outermost && finding.is_regression())
        else {
            return false;
        };
        call.goes_on = false;
        let process = &mut self.context.executor.complete;
        run(process, &Rc::new(case), MUTANT_FACTOR * finding.choices.work + MUTANT_WORK);
        has_same_shape
            || process
                .machine()
                .failures()
                .iter()
                .any(|it| symptom(it) == symptom(&finding.failure))
    }
}
