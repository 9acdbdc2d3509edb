// SPDX-License-Identifier: Apache-2.0
//! Looks into abstract interpretation: tests its passes, and shows its states.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;

use algo_absint::{
    Described, LineStates, Lines, PassResult, Reader, Reading, Selection, SelfCheck,
};
use algo_fuzz::FuzzerOptions;
use cfa::{Program, Span};
use cfa_passes::Loaded;
use cpa_core::{CancelToken, Cx, Facts, Stop};
use cpa_memory::{MemoryDomain, State, Statement};
use steps::Steps;

use crate::resources::Meter;
use crate::run::Run;
use crate::scheduler::Scheduler;
use crate::stages::passes;
use crate::{Error, Verifier};

/// The number of fuzzer runs for the self-check. Each pass is tested against `KEPT_RUNS` of these
/// runs.
const FUZZED_RUNS: u64 = 2_000;
const KEPT_RUNS: usize = 64;
/// The maximum length of a fuzzer run for the self-check, in back edges and calls.
const RUN_LENGTH: u64 = 1 << 12;
/// The step budget for finding the fuzzer runs of the self-check.
const FUZZING_STEPS: Steps = Steps::giga(1);
/// The work for the executions with several threads against which the self-check tests a pass.
const SCHEDULING_STEPS: Steps = Steps::mega(100);
/// The numbers of the passes whose states `--state-at` shows, each with its budget: the coarse pass,
/// the precise one and, in a small program, "modes".
const DESCRIBING_PASSES: [(usize, Steps); 3] =
    [(2, Steps::MAX), (3, Steps::MAX), (7, Steps::mega(500))];

/// What the memory domain knows at the head of a loop.
struct Invariant(Vec<Statement>);

impl Reading for Invariant {
    type Domain = MemoryDomain;

    fn of(domain: &MemoryDomain, states: &[&State], place: Span) -> Self {
        Self(domain.statements(states, place))
    }
}

impl Verifier {
    /// Creates the value for [`Verifier::self_check`], by fuzzing `program` briefly to collect
    /// concrete runs whose states each pass must include.
    pub fn prepare_self_check(
        &self,
        program: &Arc<Program>,
        cancel: &CancelToken,
    ) -> Arc<SelfCheck> {
        let (cx, _) = self.start(cancel);
        let options = FuzzerOptions {
            max_runs: FUZZED_RUNS,
            max_length: RUN_LENGTH,
            ..FuzzerOptions::default()
        };
        let runs = algo_fuzz::sample_runs(
            // Under a small step limit, the runs must leave steps for their own preparation.
            &cx.share(FUZZING_STEPS.min(cx.allowance() / 2)),
            Arc::clone(program),
            options,
            KEPT_RUNS,
        );
        let mut check = SelfCheck::new(&cx, program, runs);
        if cpa_memory::analyses_threads(&program.checked) {
            check = check.with_schedules(algo_interleavings::reached_locations(
                &cx.share(SCHEDULING_STEPS),
                program,
            ));
        }
        Arc::new(check)
    }

    /// Computes the abstract states at some lines. Calls `report` with the states of each pass that
    /// ends in time, in the order of increasing precision.
    ///
    /// # Errors
    /// If a limit is reached before anything is known.
    pub fn states_at(
        &self,
        loaded: &Loaded,
        lines: Lines,
        cancel: &CancelToken,
        report: &mut dyn FnMut(&LineStates),
    ) -> Result<(), Stop> {
        self.describe(loaded, lines, cancel, &mut |found| report(&found.states))
    }

    /// What holds at the heads of the loops in some `files`, by file name and line number. It comes
    /// from the most precise pass that ends in time, and is empty if none does.
    pub fn loop_invariants(
        &self,
        loaded: &Loaded,
        files: Vec<PathBuf>,
        cancel: &CancelToken,
    ) -> BTreeMap<(String, u32), Vec<Statement>> {
        let lines = Lines { files, selection: Selection::LoopHeads(Reader::of::<Invariant>()) };
        let mut all = BTreeMap::new();
        _ = self.describe(loaded, lines, cancel, &mut |found| {
            all.extend(
                found.readings().map(|(line, Invariant(known))| (line.clone(), known.clone())),
            );
        });
        all
    }

    fn describe(
        &self,
        loaded: &Loaded,
        lines: Lines,
        cancel: &CancelToken,
        report: &mut dyn FnMut(&Described),
    ) -> Result<(), Stop> {
        let ((cx, meter), silent) = (self.start(cancel), self.silent());
        let internal = |error: Error| Stop::Internal(error.to_string());
        let run = Run::new(&silent, &meter, loaded, &[], &Facts::default()).map_err(internal)?;
        let mut scheduler = Scheduler::new(run);
        let mut ended = Ok(());
        for (pass, budget) in DESCRIBING_PASSES {
            ended = passes::run_alone(&mut scheduler, &cx.share(budget), pass..=pass, Some(&lines));
            let latest = scheduler.run.facts.results::<PassResult>().last();
            let Some(result) = latest.filter(|result| result.passes >= pass) else { break };
            report(&result.lines);
            if ended.is_err() || result.lines.states.is_empty() || cx.check().is_err() {
                break;
            }
        }
        ended.and(scheduler.shut_down(&cx)).map_err(internal)?;
        if passes::completed(&scheduler.run) == 0 {
            return cx.check().and(Err(Stop::GaveUp("no pass has ended".into())));
        }
        Ok(())
    }

    /// A copy for auxiliary runs, without an observer, a self-check or exported invariants.
    pub(crate) fn silent(&self) -> Self {
        Self { invariants: false, self_check: None, observer: Arc::new(()), ..self.clone() }
    }

    /// A run of only abstract interpretation. Returns the result of the last of `passes` that ends in time.
    pub(crate) fn interpret(
        &self,
        cx: &Cx,
        meter: &Arc<Meter>,
        loaded: &Loaded,
        passes: RangeInclusive<usize>,
    ) -> Result<Option<Arc<PassResult>>, Error> {
        let silent = self.silent();
        let mut scheduler =
            Scheduler::new(Run::new(&silent, meter, loaded, &[], &Facts::default())?);
        let ended = passes::run_alone(&mut scheduler, cx, passes, None);
        ended.and(scheduler.shut_down(cx)).map(|()| scheduler.run.facts.results().last())
    }
}
