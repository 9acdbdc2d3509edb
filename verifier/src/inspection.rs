// SPDX-License-Identifier: Apache-2.0
//! Looks into abstract interpretation: tests its passes, and shows its states.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use algo_absint::SelfCheck;
use algo_exec::FuzzerOptions;
use cfa::Program;
use cpa_core::{CancelToken, Cx, Stop};

use crate::Verifier;
use crate::domains::{Analyser, RUNS_ON_MODULES};
use crate::resources::Meter;

/// The runs of the fuzzer, and those of them against which each pass is tested.
const FUZZED_RUNS: u64 = 2_000;
const KEPT_RUNS: usize = 64;
/// The longest of them, in back edges and calls.
const RUN_LENGTH: u64 = 1 << 12;
/// The part of the time limit for finding them, and the most time.
const FUZZING_PART: f64 = 0.1;
const MAX_FUZZING_TIME: Duration = Duration::from_secs(10);

impl Verifier {
    /// A value for [`Verifier::self_check`], with runs that the fuzzer finds.
    pub fn prepare_self_check(
        &self,
        program: &Arc<Program>,
        cancel: &CancelToken,
    ) -> Arc<SelfCheck> {
        let meter = Meter::new(&self.config);
        let cx = Cx::new(Box::new(meter.attach()), cancel.clone());
        let time = cx
            .remaining()
            .map_or(MAX_FUZZING_TIME, |left| left.mul_f64(FUZZING_PART).min(MAX_FUZZING_TIME));
        let options = FuzzerOptions {
            max_runs: FUZZED_RUNS,
            max_length: RUN_LENGTH,
            ..FuzzerOptions::default()
        };
        let runs = algo_exec::sample_runs(&cx.share(time), Arc::clone(program), options, KEPT_RUNS);
        Arc::new(SelfCheck::new(&cx, program, runs))
    }

    /// What abstract interpretation knows at a line; see [`Analyser::states_at`].
    ///
    /// # Errors
    /// If a limit is reached before anything is known.
    pub fn states_at(
        &self,
        program: &Arc<Program>,
        file: &Path,
        line: u32,
        cancel: &CancelToken,
    ) -> Result<Option<Vec<Vec<String>>>, Stop> {
        let meter = Meter::new(&self.config);
        let cx = Cx::new(Box::new(meter.attach()), cancel.clone());
        Analyser::new(program).expect(RUNS_ON_MODULES).states_at(&cx, file, line)
    }
}
