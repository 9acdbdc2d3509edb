// SPDX-License-Identifier: Apache-2.0
//! Per-thread CPU clocks. Solver timeouts count CPU time, so that they do not depend on machine
//! load.

use std::cell::Cell;
use std::time::{Duration, Instant};

/// The CPU clock of one thread, readable from any thread.
#[derive(Copy, Clone, Debug)]
pub struct ThreadClock {
    #[cfg(target_os = "linux")]
    id: libc::clockid_t,
}

/// Measures the CPU time of the thread that started it.
#[derive(Copy, Clone, Debug)]
pub struct Stopwatch {
    /// The thread's clock and its reading at the start, if the system has such clocks.
    cpu: Option<(ThreadClock, Duration)>,
    /// The fallback in wall time.
    wall: Instant,
}

/// A point in the CPU time of a thread.
#[derive(Copy, Clone, Debug)]
pub struct Deadline {
    watch: Stopwatch,
    time: Duration,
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

impl Stopwatch {
    /// A stopwatch that starts now.
    pub fn start() -> Self {
        let cpu = ThreadClock::of_this_thread().and_then(|clock| Some((clock, clock.now()?)));
        Stopwatch { cpu, wall: Instant::now() }
    }

    /// The time since the start.
    pub fn elapsed(&self) -> Duration {
        let cpu = self.cpu.and_then(|(clock, start)| Some(clock.now()?.saturating_sub(start)));
        cpu.unwrap_or_else(|| self.wall.elapsed())
    }
}

impl Deadline {
    /// The deadline after `time` more CPU time of this thread; `None` on overflow.
    pub fn after(time: Duration) -> Option<Self> {
        let watch = Stopwatch::start();
        watch.wall.checked_add(time).map(|_| Deadline { watch, time })
    }

    /// Whether the deadline has passed.
    pub fn is_over(&self) -> bool {
        self.watch.elapsed() >= self.time
    }
}

/// Spaces out a costly action, such as reading a CPU clock, in wall time.
pub(super) struct Throttle {
    interval: Duration,
    last: Cell<Instant>,
}

impl Throttle {
    pub(super) fn new(interval: Duration) -> Self {
        Self { interval, last: Cell::new(Instant::now()) }
    }

    /// Whether the interval has passed since this last returned true.
    pub(super) fn is_due(&self) -> bool {
        let now = Instant::now();
        let is_due = now.duration_since(self.last.get()) >= self.interval;
        if is_due {
            self.last.set(now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(target_os = "linux")]
    fn sleep_does_not_count_and_work_does() {
        let deadline = Deadline::after(Duration::from_millis(30)).unwrap();
        std::thread::sleep(Duration::from_millis(60));
        assert!(
            !std::thread::spawn(move || deadline.is_over()).join().unwrap(),
            "the thread slept"
        );
        let mut number = 1u64;
        while !deadline.is_over() {
            number = std::hint::black_box(number.wrapping_mul(3));
        }
        assert!(std::thread::spawn(move || deadline.is_over()).join().unwrap());
        assert!(Deadline::after(Duration::MAX).is_none());
    }
}
