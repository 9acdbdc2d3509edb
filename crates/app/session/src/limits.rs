// SPDX-License-Identifier: Apache-2.0
//! The limits of the whole process, which also cover preprocessing, parsing and output.
//!
//! The analysis is stopped before a time limit, by the time that its threads take to stop and the
//! output takes to be written. If it has not returned when only the latter is left, it is abandoned.
//!
//! A limit on virtual memory (`ulimit -v`) counts untouched reservations: thread stacks, allocator
//! arenas and BDD tables. These get half of it; the other half bounds the resident memory.

mod loading;

use std::time::{Duration, Instant};

use bytesize::{ByteSize, MIB};
use cpa_core::Stop;
use rustix::time::{ClockId, clock_gettime};
use verifier::Config;
use verifier::resources::{address_space_limit, memory_used};

use crate::ledger::Ledger;
use crate::request::Request;

/// The time reserved for stopping the analysis is the time limit divided by this number, clamped to
/// `MIN_STOPPING..=MAX_STOPPING`.
const STOPPING_DIVISOR: u32 = 40;
const MIN_STOPPING: Duration = Duration::from_millis(40);
const MAX_STOPPING: Duration = Duration::from_secs(2);
/// If memory use exceeds this percentage of the limit, the results are written without waiting for
/// the cancelled analysis.
const MEMORY_OVERRUN: u64 = 110;

/// Estimates of the CPU time for output. They leave room for a slower machine.
mod cost {
    use std::time::Duration;

    /// The time for noticing that a limit has been reached.
    pub(super) const FIXED: Duration = Duration::from_millis(40);
    /// The time per MiB of resident memory, which the system frees when the process exits.
    pub(super) const EXIT: Duration = Duration::from_micros(300);
    /// For each check in text or JSON, in HTML, and in SARIF.
    pub(super) const CHECK: Duration = Duration::from_micros(20);
    pub(super) const CHECK_IN_HTML: Duration = Duration::from_micros(8);
    pub(super) const CHECK_IN_SARIF: Duration = Duration::from_micros(25);
    /// For identifying the finding of a check.
    pub(super) const IDENTITY: Duration = Duration::from_micros(25);
    /// For each step of a counterexample.
    pub(super) const PATH_STEP: Duration = Duration::from_micros(4);
    /// For each edge of the CFA in the directory of `--output-path`.
    pub(super) const EDGE: Duration = Duration::from_micros(6);
    /// The time for drawing the graphs of the HTML report.
    pub(super) const GRAPHS: Duration = Duration::from_millis(150);
    /// The time for explaining one violation. `CONFIRMATION` is the time for compiling and running
    /// its counterexample.
    pub(super) const VIOLATION: Duration = Duration::from_millis(5);
    pub(super) const CONFIRMATION: Duration = Duration::from_secs(1);
    /// The compile time per check in the native build that all test cases share. `TEST_CASE` is the
    /// time for running one test case.
    pub(super) const CHECK_IN_BUILD: Duration = Duration::from_micros(900);
    pub(super) const TEST_CASE: Duration = Duration::from_millis(80);
    /// The time for linking the executable of a test case in which a call fails.
    pub(super) const FAILING_CALL: Duration = Duration::from_millis(220);
}

/// The CPU time of the process and of its children, such as the preprocessor.
#[allow(unsafe_code)]
pub(crate) fn cpu_time() -> Duration {
    // SAFETY: a zeroed `rusage` is valid, and the call writes only to it.
    let children = unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_CHILDREN, &mut usage);
        usage
    };
    let duration = |time: libc::timeval| {
        Duration::from_secs(time.tv_sec as u64) + Duration::from_micros(time.tv_usec as u64)
    };
    let own: Duration = clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default();
    own + duration(children.ru_utime)
        + duration(children.ru_stime)
        + confined_libs::cpu_time_of_helpers()
        + subprocess::usage().cpu_time
}

/// The resident memory in bytes, with that of the running children; 0 if it is not known.
fn resident() -> u64 {
    memory_used().unwrap_or(0) + subprocess::usage().memory
}

/// The time to keep for writing the results in `ledger` as `request` request.
pub(crate) fn output_time(request: &Request, ledger: &Ledger) -> Duration {
    let only_if = |is_wanted: bool, time: Duration| time * u32::from(is_wanted);
    let (has_report, has_directory) = (request.report.is_some(), request.output_path.is_some());
    let per_check = cost::CHECK
        + only_if(ledger.identifies_findings(), cost::IDENTITY)
        + only_if(has_directory, cost::CHECK)
        + only_if(has_report, cost::CHECK_IN_HTML)
        + only_if(request.needs_sarif || request.write_sarif.is_some(), cost::CHECK_IN_SARIF);
    let per_violation = cost::VIOLATION + only_if(request.confirm, cost::CONFIRMATION);
    let test_cases = ledger.campaign.findings.len();
    let paths = (ledger.violations + ledger.possible.len()).saturating_sub(test_cases);
    let failing_calls = ledger.campaign.findings.values().filter(|it| it.case.failure.is_some());
    let build = cost::CONFIRMATION
        + cost::CHECK_IN_BUILD * ledger.checks.len() as u32
        + cost::FAILING_CALL * failing_calls.count() as u32;
    per_check * ledger.checks.len() as u32
        + per_violation * paths as u32
        + cost::PATH_STEP * ledger.path_steps as u32
        + only_if(request.confirm && test_cases > 0, build + cost::TEST_CASE * test_cases as u32)
        + only_if(has_directory, cost::EDGE) * ledger.loaded.checked().flow.links().len() as u32
        + only_if(has_report, cost::GRAPHS)
        + only_if(ledger.lacks_paths && test_cases > 0, crate::paths::RESERVED_TIME)
}

/// The estimated time for the output other than the HTML report and `--confirm`. The layout of the
/// report's graphs must leave this much time.
pub(crate) fn time_after_graphs(request: &Request, ledger: &Ledger) -> Duration {
    output_time(&Request { report: None, confirm: false, ..request.clone() }, ledger)
        - crate::paths::RESERVED_TIME
            * u32::from(ledger.lacks_paths && !ledger.campaign.findings.is_empty())
}

/// A moment shortly before a resource limit is reached, at which the run must move on.
#[derive(Clone, Copy)]
pub(crate) enum Deadline {
    /// The analysis must stop, so that the given time remains for the output.
    Analysis(Duration),
    /// The output, which takes the given time, has to begin.
    Output(Duration),
}

/// The start of a period that does not count towards the limits.
pub(crate) struct Pause {
    start: Instant,
    cpu_time: Duration,
}

/// The limits of the process.
pub struct Limits {
    cpu: Option<Duration>,
    wall: Option<Duration>,
    memory: Option<ByteSize>,
    pub(crate) start: Instant,
    /// The CPU time at `start`. A process inherits the CPU time of the program that called `exec`.
    pub(crate) inherited: Duration,
}

impl Limits {
    /// The limits of `config`, counted from now.
    pub fn new(config: &Config) -> Self {
        let resident = address_space_limit().map(|bytes| ByteSize(bytes / 2));
        Self {
            cpu: config.time_cpu,
            wall: config.time_wall,
            memory: config.memory.into_iter().chain(resident).min(),
            start: Instant::now(),
            inherited: cpu_time(),
        }
    }

    /// Starts a period whose time does not count towards the limits.
    pub(crate) fn pause(&self) -> Pause {
        Pause { start: Instant::now(), cpu_time: cpu_time() }
    }

    /// Ends that period.
    pub(crate) fn resume(&mut self, pause: Pause) {
        self.start += pause.start.elapsed();
        self.inherited += cpu_time().saturating_sub(pause.cpu_time);
    }

    /// The CPU time since the start.
    pub(crate) fn cpu_time(&self) -> Duration {
        cpu_time().saturating_sub(self.inherited)
    }

    /// The remaining CPU time and wall time until `deadline`, each `None` if unlimited. Time for
    /// output and for freeing `resident` bytes is reserved, but at most half of a limit.
    fn time_left(&self, deadline: Deadline, resident: u64) -> [Option<Duration>; 2] {
        let exit = cost::FIXED + cost::EXIT * (resident / MIB) as u32;
        let left = |limit: Duration, used: Duration| {
            let stopping = (limit / STOPPING_DIVISOR).clamp(MIN_STOPPING, MAX_STOPPING);
            let (Deadline::Analysis(output) | Deadline::Output(output)) = deadline;
            let mut kept = (output + stopping + exit).min(limit / 2);
            if let Deadline::Output(_) = deadline {
                // However long the output takes, the analysis has time to hand over its results.
                kept = kept.saturating_sub(stopping).max((output + exit).min(limit / 4));
            }
            limit.saturating_sub(used + kept)
        };
        [
            self.cpu.map(|limit| left(limit, self.cpu_time())),
            self.wall.map(|limit| left(limit, self.start.elapsed())),
        ]
    }

    /// `config` with the limits that are left for an analysis whose output takes the given time.
    pub fn remaining(&self, config: &Config, output: Duration) -> Config {
        self.until(Deadline::Analysis(output), config)
    }

    /// The same for a search that is a part of the output, and so has no time to stop.
    pub(crate) fn remaining_for_output(&self, config: &Config, rest: Duration) -> Config {
        self.until(Deadline::Output(rest), config)
    }

    fn until(&self, deadline: Deadline, config: &Config) -> Config {
        let [time_cpu, time_wall] = self.time_left(deadline, resident());
        Config { time_cpu, time_wall, memory: self.memory, ..config.clone() }
    }

    /// Whether more than `time` remains under both the CPU and the wall-time limit.
    pub fn has_time(&self, time: Duration) -> bool {
        !self.time_left(Deadline::Output(time), resident()).contains(&Some(Duration::ZERO))
    }

    /// The limit whose deadline has passed, if any.
    pub(crate) fn reached(&self, deadline: Deadline) -> Option<Stop> {
        let percent = if let Deadline::Output(_) = deadline { MEMORY_OVERRUN } else { 100 };
        let resident = resident();
        if self.memory.is_some_and(|limit| resident > limit.0 / 100 * percent) {
            return Some(Stop::MemoryOut);
        }
        self.time_left(deadline, resident).contains(&Some(Duration::ZERO)).then_some(Stop::Timeout)
    }
}
