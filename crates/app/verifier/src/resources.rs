// SPDX-License-Identifier: Apache-2.0
//! Resource accounting.
//!
//! CPU time is charged per run, from the clocks of its own threads. Memory can be measured only for
//! the whole process, so a memory limit counts the memory of concurrent runs too.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, Instant};

use bytesize::MIB;
use cpa_core::{Budget, CancelToken, Cx, Stop};
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use smt::solver::ThreadClock;
use steps::{Deadline, Steps};

use crate::Config;

/// The least wall time between two readings of the CPU clock, each of which is a system call.
const READING_INTERVAL: Duration = Duration::from_micros(500);
/// How often a [`context`] compares the time of its thread with the limits.
const WATCH_INTERVAL: Duration = Duration::from_millis(20);

/// The CPU time of the calling thread.
pub(crate) fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}

/// The resident memory of the process in bytes, if the system reports it.
pub fn memory_used() -> Option<u64> {
    let text = std::fs::read_to_string("/proc/self/statm").ok()?;
    let pages: u64 = text.split_whitespace().nth(1)?.parse().ok()?;
    Some(pages * u64::try_from(rustix::param::page_size()).ok()?)
}

/// Returns freed memory to the system; glibc otherwise keeps most of a finished thread's arena.
#[allow(unsafe_code)]
pub fn trim_heap() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    // SAFETY: the call touches only free memory, under the allocator's own locks.
    unsafe {
        libc::malloc_trim(0);
    }
}

/// The limit on virtual memory in bytes, if there is one.
pub fn address_space_limit() -> Option<u64> {
    [Resource::As, Resource::Data]
        .into_iter()
        .filter_map(|resource| getrlimit(resource).current)
        .min()
}

/// The stack size in bytes for each of `threads` threads that recurse over programs or terms.
pub fn stack_size(threads: usize) -> usize {
    let share = address_space_limit().map_or(u64::MAX, |bytes| bytes / 12 / threads.max(1) as u64);
    share.clamp(8 * MIB, 256 * MIB) as usize
}

/// A context for running an engine on the calling thread, under the limits of `config`.
pub fn context(config: &Config) -> Cx {
    let (meter, cancel) = (Meter::new(config), CancelToken::new());
    let (watched, interrupt) = (Arc::downgrade(&meter), cancel.clone());
    // Z3 makes no checks of the budget, so it has to be interrupted. The thread ends with the context.
    std::thread::spawn(move || {
        while let Some(meter) = watched.upgrade() {
            meter.poll();
            if meter.is_out_of_time() {
                return interrupt.cancel();
            }
            std::thread::sleep(WATCH_INTERVAL);
        }
    });
    Cx::new(Box::new(meter.attach()), cancel)
}

/// The time, step and memory limits of one verification run, with the CPU time that all its threads
/// have used.
pub(crate) struct Meter {
    cpu_limit: Option<Duration>,
    wall_limit: Option<Duration>,
    step_limit: Steps,
    pub(crate) start: Instant,
    /// Whether the memory limit is exceeded. Set by the scheduler, since measuring memory is too
    /// slow for every step.
    memory_out: AtomicBool,
    nanos: AtomicU64,
    threads: Mutex<Vec<Weak<ThreadAccount>>>,
}

struct ThreadAccount {
    clock: Option<ThreadClock>,
    /// The clock reading, in nanoseconds, up to which the run has been charged.
    charged: AtomicU64,
}

impl Meter {
    pub(crate) fn new(config: &Config) -> Arc<Self> {
        Arc::new(Self {
            cpu_limit: config.time_cpu,
            wall_limit: config.time_wall,
            step_limit: config.steps.unwrap_or(Steps::MAX),
            start: Instant::now(),
            memory_out: AtomicBool::new(false),
            nanos: AtomicU64::new(0),
            threads: Mutex::default(),
        })
    }

    /// Counts the CPU time of the calling thread towards this run until the returned budget is
    /// dropped.
    pub(crate) fn attach(self: &Arc<Self>) -> RunBudget {
        let charged = AtomicU64::new(thread_time().as_nanos() as u64);
        let account = Arc::new(ThreadAccount { clock: ThreadClock::of_this_thread(), charged });
        self.threads.lock().expect("no holder panics").push(Arc::downgrade(&account));
        RunBudget {
            meter: Arc::clone(self),
            account,
            deadline: Deadline::after(self.step_limit),
            next_reading: Cell::new(Instant::now()),
        }
    }

    /// Counts the further CPU time of the threads of an `earlier` run towards this one. They must be paused.
    pub(crate) fn take_over(&self, earlier: &Self) {
        earlier.poll();
        let mut threads = earlier.threads.lock().expect("no holder panics");
        self.threads.lock().expect("no holder panics").append(&mut threads);
    }

    pub(crate) fn note_memory_out(&self) {
        self.memory_out.store(true, Relaxed);
    }

    /// Whether a time limit is reached, by the CPU time that has been charged.
    fn is_out_of_time(&self) -> bool {
        let cpu_time = Duration::from_nanos(self.nanos.load(Relaxed));
        self.cpu_limit.is_some_and(|limit| cpu_time >= limit)
            || self.wall_limit.is_some_and(|limit| self.start.elapsed() >= limit)
    }

    /// Reads the CPU clocks of all attached threads and adds their new time to the run. This
    /// includes threads that are inside a long solver call.
    pub(crate) fn poll(&self) {
        let mut threads = self.threads.lock().expect("no holder panics");
        threads.retain(|account| account.strong_count() > 0);
        for account in threads.iter().filter_map(Weak::upgrade) {
            self.charge(&account, account.clock.and_then(|clock| clock.now()).unwrap_or_default());
        }
    }

    /// Charges a thread up to the clock reading `now`; returns the total of the run.
    fn charge(&self, account: &ThreadAccount, now: Duration) -> Duration {
        let now = now.as_nanos() as u64;
        let due = now.saturating_sub(account.charged.fetch_max(now, Relaxed));
        Duration::from_nanos(self.nanos.fetch_add(due, Relaxed) + due)
    }
}

/// The budget of a run. Must stay on the thread that attached it.
pub(crate) struct RunBudget {
    meter: Arc<Meter>,
    account: Arc<ThreadAccount>,
    /// The step limit. The scheduler adds the steps of all stages to those of its own thread.
    deadline: Deadline,
    next_reading: Cell<Instant>,
}

impl Budget for RunBudget {
    fn check(&self) -> Result<(), Stop> {
        if self.meter.memory_out.load(Relaxed) {
            return Err(Stop::MemoryOut);
        }
        if self.deadline.is_over() {
            return Err(Stop::StepLimit);
        }
        let now = Instant::now();
        if now >= self.next_reading.get() {
            self.next_reading.set(now + READING_INTERVAL);
            self.meter.charge(&self.account, thread_time());
        }
        if self.meter.is_out_of_time() { Err(Stop::Timeout) } else { Ok(()) }
    }

    fn allowance(&self) -> Steps {
        self.deadline.left()
    }

    fn elapsed(&self) -> Duration {
        self.meter.charge(&self.account, thread_time())
    }
}

impl Drop for RunBudget {
    fn drop(&mut self) {
        self.meter.charge(&self.account, thread_time());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_charged_once_and_only_for_its_own_threads() {
        let hour = Duration::from_secs(3600);
        let config = Config { time_cpu: Some(hour * 3), ..Config::default() };
        let (busy, idle) = (Meter::new(&config).attach(), Meter::new(&config).attach());
        let stage = ThreadAccount { clock: None, charged: AtomicU64::new(0) };
        for reading in [2, 1, 2] {
            busy.meter.charge(&stage, hour * reading);
        }
        assert_eq!(busy.check(), Ok(()));
        busy.meter.charge(&stage, hour * 3);
        assert_eq!((busy.check(), idle.check()), (Err(Stop::Timeout), Ok(())));
    }
}
