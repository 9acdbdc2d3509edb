// SPDX-License-Identifier: Apache-2.0
//! Per-thread CPU clocks, for statistics and for the time limit.

use std::time::Duration;

/// The CPU clock of one thread, readable from any thread.
#[derive(Copy, Clone, Debug)]
pub struct ThreadClock {
    #[cfg(target_os = "linux")]
    id: libc::clockid_t,
}

impl ThreadClock {
    /// The clock of the calling thread; `None` if the system has no per-thread clocks.
    #[cfg(target_os = "linux")]
    #[allow(unsafe_code)]
    pub fn of_this_thread() -> Option<Self> {
        let mut id: libc::clockid_t = 0;
        // SAFETY: the calling thread exists, and the out-parameter is valid.
        let known = unsafe { libc::pthread_getcpuclockid(libc::pthread_self(), &raw mut id) } == 0;
        known.then_some(ThreadClock { id })
    }

    /// The clock of the calling thread; `None` if the system has no per-thread clocks.
    #[cfg(not(target_os = "linux"))]
    pub fn of_this_thread() -> Option<Self> {
        None
    }

    /// The CPU time used so far; `None` once the thread has exited.
    #[cfg(target_os = "linux")]
    #[allow(unsafe_code)]
    pub fn now(&self) -> Option<Duration> {
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: the out-parameter is valid. The clock of an exited thread yields an error.
        let known = unsafe { libc::clock_gettime(self.id, &raw mut time) } == 0;
        let seconds = u64::try_from(time.tv_sec).ok()?;
        known.then(|| Duration::new(seconds, u32::try_from(time.tv_nsec).unwrap_or(0)))
    }

    /// The CPU time used so far; `None` once the thread has exited.
    #[cfg(not(target_os = "linux"))]
    pub fn now(&self) -> Option<Duration> {
        None
    }
}
