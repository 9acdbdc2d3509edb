// SPDX-License-Identifier: Apache-2.0
//! Looks into abstract interpretation: tests its passes, and shows its states.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use algo_absint::{PassResult, SelfCheck};
use algo_exec::FuzzerOptions;
use cfa::Program;
use cfa_passes::Loaded;
use cpa_core::{CancelToken, Cx, Facts, Stop};
use steps::Steps;

use crate::resources::Meter;
use crate::search::Run;
use crate::{Error, Verifier};

/// The runs of the fuzzer, and those of them against which each pass is tested.
const FUZZED_RUNS: u64 = 2_000;
const KEPT_RUNS: usize = 64;
/// The longest of them, in back edges and calls.
const RUN_LENGTH: u64 = 1 << 12;
/// The most work for finding them.
const FUZZING_STEPS: Steps = Steps::giga(1);
/// The passes that describe a line: those over the whole program, up to the one with modes.
const DESCRIBING_PASSES: RangeInclusive<usize> = 2..=4;

impl Verifier {
    /// A value for [`Verifier::self_check`], with runs that the fuzzer finds.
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
        let runs = algo_exec::sample_runs(
            &cx.share(FUZZING_STEPS),
            Arc::clone(program),
            options,
            KEPT_RUNS,
        );
        Arc::new(SelfCheck::new(&cx, program, runs))
    }

    /// What abstract interpretation knows at a line; see [`PassResult::states`]. `file` is the
    /// end of a path.
    ///
    /// # Errors
    /// If a limit is reached before anything is known.
    pub fn states_at(
        &self,
        loaded: &Loaded,
        file: &Path,
        line: u32,
        cancel: &CancelToken,
    ) -> Result<Option<Vec<Vec<String>>>, Stop> {
        let (cx, meter) = self.start(cancel);
        let line = Some((file.to_owned(), line));
        match self.interpret(&cx, &meter, loaded, DESCRIBING_PASSES, line) {
            Ok(Some(result)) => Ok(result.states.clone()),
            Ok(None) => cx.check().and(Err(Stop::GaveUp("no pass has ended".into()))),
            Err(error) => Err(Stop::Internal(error.to_string())),
        }
    }

    /// A run of only the resident stage. Returns the result of the last of `passes` that ends in time.
    pub(crate) fn interpret(
        &self,
        cx: &Cx,
        meter: &Arc<Meter>,
        loaded: &Loaded,
        passes: RangeInclusive<usize>,
        line: Option<(PathBuf, u32)>,
    ) -> Result<Option<Arc<PassResult>>, Error> {
        let silent =
            Self { invariants: false, self_check: None, observer: Arc::new(()), ..self.clone() };
        let mut run = Run::new(&silent, meter, loaded, &[], &Facts::default())?;
        run.wanted.line = line;
        let ended = run.await_passes(cx, passes);
        run.stop_resident();
        ended.map(|()| run.facts.results().last())
    }
}
