// SPDX-License-Identifier: Apache-2.0
//! The two processes in which test cases run, and the steps that a run costs.
//!
//! Mutants run on code without the guards that are proved. One that is kept, or that fails a check, runs
//! again with all guards, so no finding rests on a proof.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use algo_concolic::INSTRUCTION_COST;
use cfa::{Fault, Span};
use cfa_passes::World;
use cfa_vm::{Code, Failure, FailureKind, Races, SharedObserver};
use concrete_libc::{Ending, Options, Process};
use cpa_core::Cx;
use steps::{Steps, Stopwatch};
use test_case::{HostFiles, TestCase};

use crate::restarts::RestartSchedule;
use crate::{Plan, Transcript};

// All amounts of work are in instructions.
/// The instruction limit for running a sample, or any other test case that is not a mutant.
pub(crate) const SAMPLE_WORK: u64 = 10_000_000_000;
pub(crate) const FIRST_WORK: u64 = 100_000_000;
/// A longer run is too slow to be repeated often. As a unit test, it may make more calls than can be recorded.
pub(crate) const LONG_WORK: u64 = 20_000_000;
/// A mutant may execute this many times the instructions of its seed, plus a fixed allowance and an
/// allowance per byte.
pub(crate) const MUTANT_FACTOR: u64 = 4;
pub(crate) const MUTANT_WORK: u64 = 200_000;
pub(crate) const MUTANT_WORK_PER_BYTE: u64 = 400;
/// The instructions that count as one iteration of a loop, the unit of a [`RestartSchedule`].
pub(crate) const ITERATION_WORK: u64 = 24;
/// The least limit of a run on nondeterministic values, in instructions.
pub(crate) const SHORTEST_WORK: u64 = RestartSchedule::SHORTEST * ITERATION_WORK;
/// The instruction limit of a run whose comparisons are recorded. Such a run is slower by the
/// factor `TRACING_SLOWDOWN`.
pub(crate) const TRACED_WORK: u64 = 4_000_000;
pub(crate) const TRACING_SLOWDOWN: u64 = 4;
/// The fixed overhead of a run in instructions, without the cost of its input bytes and coverage
/// counters.
pub(crate) const RUN_WORK: u64 = 700;
/// How often the run without input may read at the end of a file, and how often a mutant may if that run was cut off.
pub(crate) const FIRST_READS_AT_END: u32 = 20_000;
pub(crate) const MUTANT_READS_AT_END: u32 = 8;
/// The maximum number of bytes that are charged for copying a test case, since unchanged files are
/// shared.
pub(crate) const MAX_CHARGED_BYTES: usize = 1 << 20;

/// The program, ready to run test cases.
pub(crate) struct Executor {
    /// The limits of the whole search. Unlike the limits of a single turn, they also interrupt a
    /// running test case.
    pub(crate) limits: Cx,
    pub(crate) options: Options,
    pub(crate) read_entry: Option<HostFiles>,
    pub(crate) takes_input: bool,
    /// Whether the program runs in the modelled world, where a finding is only a candidate.
    pub(crate) is_modelled: bool,
    /// The program with all guards. `focused` omits the guards of proved checks.
    pub(crate) complete: Process,
    pub(crate) focused: Process,
    /// The program with its objects at other addresses, once it is needed.
    relocated: Option<Process>,
    /// Whether the program reads forever if its input is empty. It is then likely to do so at the end of most mutants.
    pub(crate) spins_without_input: bool,
    /// The number of the runs that have searched for coverage or failures.
    pub(crate) runs: u64,
}

impl Executor {
    /// Starts the processes of `code`, which is the program of the `plan` with all guards.
    pub(crate) fn new(cx: &Cx, plan: &Plan, code: &Arc<Code>) -> Result<Self, Ending> {
        let mut complete = new_process(cx, Arc::clone(code), &plan.options)?;
        complete.observe(true);
        let mut focused = new_process(cx, Arc::clone(code), &plan.options)?;
        let races = || Rc::new(RefCell::new(Races::new(Arc::clone(code))));
        if code.has_threads() && plan.executable.world == World::Concrete {
            complete.attach(races());
        } else if plan.executable.observed.faults.contains(&Fault::DataRace) && code.has_threads() {
            complete.attach(races());
            focused.attach(races());
        }
        Ok(Self {
            limits: cx.share(Steps::MAX),
            options: plan.options.clone(),
            read_entry: plan.read_entry.clone(),
            takes_input: plan.takes_input(),
            is_modelled: plan.executable.world != World::Concrete,
            complete,
            focused,
            relocated: None,
            spins_without_input: false,
            runs: 0,
        })
    }

    /// Recompiles the program for mutants without the guards for which `is_skipped` returns true.
    pub(crate) fn focus(&mut self, is_skipped: &dyn Fn(Span, Fault) -> bool) {
        let code = Code::new(Arc::clone(self.complete.machine().code().executable()), is_skipped);
        if let Ok(process) = new_process(&self.limits, code.into(), &self.options) {
            self.focused = process;
        }
    }

    /// Whether `case` gets to its `failure` only through an address that it has guessed: with the objects at other
    /// addresses, an earlier access fails. `work` is that of the failing run.
    pub(crate) fn guesses_address(
        &mut self,
        case: &Rc<TestCase>,
        failure: &Failure,
        work: u64,
    ) -> bool {
        if self.relocated.is_none() {
            let code = self.complete.machine().code().relocated();
            self.relocated = new_process(&self.limits, code.into(), &self.options).ok();
        }
        let Some(process) = &mut self.relocated else { return false };
        run(process, case, work + MUTANT_WORK);
        let failures = process.machine().failures();
        let is_stray = |it: &Failure| {
            matches!(
                it.kind,
                FailureKind::Fault(
                    Fault::InvalidPointer | Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite
                )
            )
        };
        failures.iter().all(|it| it.span != failure.span) && failures.last().is_some_and(is_stray)
    }

    /// The test case of the latest mutant, with the values that its run has got.
    pub(crate) fn latest_case(&self) -> Rc<TestCase> {
        self.focused.completed_case()
    }
}

pub(crate) fn new_process(cx: &Cx, code: Arc<Code>, options: &Options) -> Result<Process, Ending> {
    let (mut process, allowance) = (Process::new(code, options.clone())?, cx.allowance_probe());
    process.stop_when(move || {
        // A long run is charged as it goes, so that it pauses at the end of a time slice.
        steps::charge(INSTRUCTION_COST, cfa_vm::POLL_INTERVAL as usize);
        allowance() == Steps::ZERO
    });
    Ok(process)
}

/// Runs a test case, and charges its work.
pub(crate) fn run(process: &mut Process, case: &Rc<TestCase>, max_work: u64) -> Ending {
    let watch = Stopwatch::start();
    let ending = process.run(case, max_work);
    charge(process, case, watch);
    ending
}

/// Runs the start of a test case under an observer, and charges its work.
pub(crate) fn run_traced(
    process: &mut Process,
    case: &Rc<TestCase>,
    observer: SharedObserver,
    max_work: u64,
) -> Ending {
    let ending = process.run_with(observer, case, max_work.min(TRACED_WORK));
    steps::charge(INSTRUCTION_COST, (RUN_WORK + TRACING_SLOWDOWN * process.work()) as usize);
    ending
}

/// The nondeterministic values of the latest run, which must have been observed in detail.
pub(crate) fn transcript(process: &Process) -> Transcript {
    Transcript {
        noise_seed: None,
        executable: Arc::clone(process.machine().code().executable()),
        values: process.observations().choices.clone(),
        work: process.work_from_start(),
    }
}

/// Charges the work of the latest run, which has started with `watch`.
pub(crate) fn charge(process: &Process, case: &TestCase, watch: Stopwatch) {
    let overhead = RUN_WORK + (process.machine().counts().len() / 16 + case.input.len() / 8) as u64;
    let slowdown = if process.machine().is_stepped() { TRACING_SLOWDOWN } else { 1 };
    charge_rest(slowdown * process.work() + overhead, watch);
}

/// Charges so many `instructions`, less what has been charged since the start of `watch`.
pub(crate) fn charge_rest(instructions: u64, watch: Stopwatch) {
    steps::advance(INSTRUCTION_COST.of(instructions as usize).saturating_sub(watch.elapsed()));
}
