// SPDX-License-Identifier: Apache-2.0
//! The limits of the whole process, which also cover preprocessing, parsing and output.
//!
//! The analysis is stopped before a time limit, by the time that its threads take to stop and the
//! output takes to be written. If it has not returned when only the latter is left, it is abandoned.
//!
//! A limit on virtual memory (`ulimit -v`) counts untouched reservations: thread stacks, allocator
//! arenas and BDD tables. These get half of it; the other half bounds the resident memory.

mod loading;

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use bytesize::{ByteSize, MIB};
use cpa_core::Stop;
use rustix::time::{ClockId, clock_gettime};
use verifier::Config;
use verifier::resources::{address_space_limit, memory_used};

/// The time reserved for stopping the analysis is the time limit divided by this number, clamped to
/// `MIN_STOPPING..=MAX_STOPPING`.
const STOPPING_DIVISOR: u32 = 40;
const MIN_STOPPING: Duration = Duration::from_millis(40);
const MAX_STOPPING: Duration = Duration::from_secs(2);
/// If memory use exceeds this percentage of the limit, the results are written without waiting for
/// the cancelled analysis.
const MEMORY_OVERRUN: u64 = 110;
/// The time for noticing that a limit has been reached.
const NOTICING: Duration = Duration::from_millis(40);
/// The time per MiB of resident memory, which the system frees when the process exits.
const FREEING: Duration = Duration::from_micros(300);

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
    /// What is left of that limit for [an old version](Self::divide_rest).
    divided: OnceLock<Option<Duration>>,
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
            divided: OnceLock::new(),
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

    /// Returns to the CPU limit of `config`, but leaves at most this much `time` from now on.
    pub(crate) fn grant(&mut self, config: &Config, time: Option<Duration>) {
        self.cpu = config.time_cpu.into_iter().chain(time.map(|it| self.cpu_time() + it)).min();
    }

    /// Leaves half of the CPU time that is left. In a project that allows at `most` some time, it leaves a third, since the
    /// new version needs twice as much of the same limit. Only the first call has an effect.
    pub(crate) fn divide_rest(&self, most: Option<Duration>) {
        let (now, parts) = (self.cpu_time(), if most.is_some() { 3 } else { 2 });
        let rest = self.cpu.map(|limit| limit.saturating_sub(now) / parts);
        self.divided.get_or_init(|| Some(now + rest.into_iter().chain(most).min()?));
    }

    /// The CPU time since the start.
    pub(crate) fn cpu_time(&self) -> Duration {
        cpu_time().saturating_sub(self.inherited)
    }

    /// The remaining CPU time and wall time until `deadline`, each `None` if unlimited. Time for
    /// output and for freeing `resident` bytes is reserved, but at most half of a limit.
    fn time_left(&self, deadline: Deadline, resident: u64) -> [Option<Duration>; 2] {
        let exit = NOTICING + FREEING * (resident / MIB) as u32;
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
            self.divided.get().copied().unwrap_or(self.cpu).map(|it| left(it, self.cpu_time())),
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
