// SPDX-License-Identifier: Apache-2.0
//! Resource accounting.
//!
//! CPU time is charged per run, from the clocks of its own threads. Memory can be measured only for
//! the whole process, so a memory limit counts the memory of concurrent runs too.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, Instant};

use bytesize::MIB;
use cpa_core::{Budget, CancelToken, Cx, Stop};
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use smt::solver::ThreadClock;

use crate::Config;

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
pub(crate) fn trim_heap() {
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

/// A context for running an engine on the calling thread, under the time limits of `config`.
pub fn context(config: &Config, cancel: CancelToken) -> Cx {
    Cx::new(Box::new(Meter::new(config).attach()), cancel)
}

/// The limits and the consumption of one run.
pub(crate) struct Meter {
    cpu_limit: Option<Duration>,
    wall_limit: Option<Duration>,
    pub(crate) start: Instant,
    /// Set by the scheduler; measuring memory is too slow for every step.
    pub(crate) memory_out: AtomicBool,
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
            start: Instant::now(),
            memory_out: AtomicBool::new(false),
            nanos: AtomicU64::new(0),
            threads: Mutex::default(),
        })
    }

    /// Charges the calling thread to this run until the returned budget is dropped.
    pub(crate) fn attach(self: &Arc<Self>) -> RunBudget {
        let charged = AtomicU64::new(thread_time().as_nanos() as u64);
        let account = Arc::new(ThreadAccount { clock: ThreadClock::of_this_thread(), charged });
        self.threads.lock().expect("no holder panics").push(Arc::downgrade(&account));
        RunBudget { meter: Arc::clone(self), account }
    }

    /// Charges all threads, including those that are inside a long solver call.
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
}

impl Budget for RunBudget {
    fn check(&self) -> Result<(), Stop> {
        match self.remaining() {
            _ if self.meter.memory_out.load(Relaxed) => Err(Stop::MemoryOut),
            Some(Duration::ZERO) => Err(Stop::Timeout),
            _ => Ok(()),
        }
    }

    fn remaining(&self) -> Option<Duration> {
        let Meter { cpu_limit, wall_limit, start, .. } = &*self.meter;
        let cpu = cpu_limit.map(|limit| limit.saturating_sub(self.elapsed()));
        cpu.into_iter().chain(wall_limit.map(|limit| limit.saturating_sub(start.elapsed()))).min()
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
