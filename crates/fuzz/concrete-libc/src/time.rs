// SPDX-License-Identifier: Apache-2.0
//! The clock. It starts when the input or the working directory was last changed, and advances by a
//! millisecond whenever it is read, and by the time that the process sleeps.

use cfa_vm::{Address, Resource, Stop};
use test_case::{START_TIME, TestCase};

use crate::call::{Call, Errno, Error, MINUS_ONE, Outcome, error, returning_errno, unsupported};
use crate::file_system::Timestamp;
use crate::kernel::waiting::OnSignal;
use crate::library::{Definition, Libc, function};

/// A second, in nanoseconds.
pub(crate) const SECOND: u64 = 1_000_000_000;
pub(crate) const MILLISECOND: u64 = 1_000_000;
pub(crate) const MICROSECOND: u64 = 1_000;
pub(crate) const NANOSECOND: u64 = 1;
/// The latest start time of a process, in seconds since 1970. The nanoseconds of a later time might
/// not fit into 64 bits.
const LATEST_START: i64 = 1 << 33;
pub(crate) const MAX_SLEEP: u64 = 60 * SECOND;
const TIME_UTC: i32 = 1;
const TICK: u64 = 1_000_000;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("time", |call| {
        let seconds = now(call)? / SECOND;
        Ok(call.store_if_wanted(call.argument(0), 8, seconds).map(|()| seconds)?)
    }),
    function("gettimeofday", |call| {
        let ([address, zone], now) = (call.arguments(), now(call)?);
        if address != 0 {
            call.store_words(address, &[now / SECOND, now % SECOND / 1000])?;
        }
        Ok(call.store_if_wanted(zone, 8, 0).map(|()| 0)?)
    }),
    function("clock_gettime __read_clock", |call| {
        let now = if is_processor_clock(call.int(0))? { processor_time(call)? } else { now(call)? };
        Ok(call.store_words(call.argument(1), &[now / SECOND, now % SECOND]).map(|()| 0)?)
    }),
    function("clock_getres", |call| {
        is_processor_clock(call.int(0))?;
        let is_coarse =
            matches!(call.int(0), libc::CLOCK_REALTIME_COARSE | libc::CLOCK_MONOTONIC_COARSE);
        if call.argument(1) != 0 {
            call.store_words(call.argument(1), &[0, if is_coarse { TICK } else { NANOSECOND }])?;
        }
        Ok(0)
    }),
    function("timespec_get", |call| match (call.int(1), now(call)?) {
        (TIME_UTC, now) => Ok(call
            .store_words(call.argument(0), &[now / SECOND, now % SECOND])
            .map(|()| TIME_UTC as u64)?),
        _ => unsupported("this clock"),
    }),
    function("clock", |call| Ok(processor_time(call)? / 1000)),
    function("times", |call| {
        let ticks = processor_time(call)? / (SECOND / 100);
        if call.argument(0) != 0 {
            call.store_words(call.argument(0), &[ticks, 0, 0, 0])?;
        }
        Ok(call.libc.clock / (SECOND / 100))
    }),
    function("sleep", |call| match sleep(call, u64::from(call.argument(0) as u32) * SECOND) {
        Err(Error::Errno(errno)) => {
            Ok(call.set_errno(errno).map(|()| call.time_left() / SECOND)?)
        }
        outcome => outcome,
    }),
    function("usleep", |call| sleep(call, u64::from(call.argument(0) as u32) * MICROSECOND)),
    function("nanosleep", |call| nanosleep(call, 0, false)),
    function("clock_nanosleep", |call| {
        let is_absolute = call.int(1) & libc::TIMER_ABSTIME != 0;
        returning_errno(
            require_wall_clock(call.int(0)).and_then(|()| nanosleep(call, 2, is_absolute)),
        )
    }),
    function("thrd_sleep", |call| match nanosleep(call, 0, false) {
        Err(Error::Errno(Errno(libc::EINTR))) => Ok(MINUS_ONE),
        Err(Error::Errno(_)) => Ok(-2_i64 as u64),
        outcome => outcome,
    }),
    function("difftime", |call| {
        Ok((call.argument(0) as i64 as f64 - call.argument(1) as i64 as f64).to_bits())
    }),
];

/// Whether a `clock` counts the time in which the process is awake. All others show the time of day.
fn is_processor_clock(clock: i32) -> Outcome<bool> {
    match clock {
        libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => Ok(true),
        libc::CLOCK_REALTIME..=libc::CLOCK_BOOTTIME | libc::CLOCK_TAI => Ok(false),
        ..=libc::CLOCK_TAI => unsupported("this clock"),
        _ => error(libc::EINVAL),
    }
}

/// Succeeds if a sleep or a timer can be set on a `clock`.
pub(crate) fn require_wall_clock(clock: i32) -> Outcome<()> {
    match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME => Ok(()),
        _ => is_processor_clock(clock).and_then(|_| unsupported("a wait on this clock")),
    }
}

/// Advances the simulated clock, and returns the nanoseconds since the start of the process.
pub(crate) fn advance(call: &mut Call<'_>, nanoseconds: u64) -> Outcome {
    let slept = call.machine.time();
    // A native run of the test case does have to wait.
    if slept > MAX_SLEEP {
        return Err(Stop::Exhausted(Resource::Work).into());
    }
    call.libc.clock += nanoseconds + slept - std::mem::replace(&mut call.libc.slept, slept);
    let Libc { task, signals, clock, .. } = &*call.libc;
    if task.timers.signals().any(|(signal, due)| due <= *clock && signals.ends_process(signal)) {
        return unsupported("an alarm that ends a computation");
    }
    call.ring_timers();
    if (call.libc.clock - call.libc.slept) / SECOND >= call.libc.limits.of(libc::RLIMIT_CPU).soft {
        return unsupported("the end of the time that the process has allowed itself");
    }
    Ok(call.libc.clock)
}

/// Advances the simulated clock by one tick, and returns the nanoseconds that the process has been awake.
pub(crate) fn processor_time(call: &mut Call<'_>) -> Outcome {
    Ok(advance(call, TICK)? - call.libc.slept)
}

impl Libc {
    /// The time of the simulated clock.
    pub(crate) fn time_of_day(&self) -> Timestamp {
        let TestCase { input_modified, directory_modified, .. } = *self.case;
        let start = input_modified.max(directory_modified).clamp(START_TIME, LATEST_START);
        Timestamp {
            seconds: start + (self.clock / SECOND) as i64,
            nanoseconds: self.clock % SECOND,
        }
    }
}

/// Advances the simulated clock by one tick, and returns its time in nanoseconds since 1970.
fn now(call: &mut Call<'_>) -> Outcome {
    advance(call, TICK)?;
    let Timestamp { seconds, nanoseconds } = call.libc.time_of_day();
    Ok(seconds as u64 * SECOND + nanoseconds)
}

impl Call<'_> {
    /// The nanoseconds of a `struct timespec` or `struct timeval`, whose fraction has the given `unit`.
    pub(crate) fn load_duration(&mut self, address: Address, unit: u64) -> Outcome {
        let (seconds, fraction) = (self.load(address, 8)?, self.load(address + 8, 8)?);
        if ((seconds | fraction) as i64) < 0 || unit == NANOSECOND && fraction >= SECOND {
            return error(libc::EINVAL);
        }
        Ok(seconds.saturating_mul(SECOND).saturating_add(fraction.saturating_mul(unit)))
    }

    /// Like [`Self::load_duration`]; `None` for a null pointer.
    pub(crate) fn load_timeout(&mut self, address: Address, unit: u64) -> Outcome<Option<u64>> {
        (address != 0).then(|| self.load_duration(address, unit)).transpose()
    }

    pub(crate) fn store_duration(
        &mut self,
        address: Address,
        nanoseconds: u64,
        unit: u64,
    ) -> Result<(), Stop> {
        self.store_words(address, &[nanoseconds / SECOND, nanoseconds % SECOND / unit])
    }

    /// The nanoseconds until the clock shows a `time` since 1970.
    pub(crate) fn time_until(&self, time: u64) -> u64 {
        self.since_start(time).saturating_sub(self.elapsed())
    }

    /// The nanoseconds from the start of the run to an absolute `time`; 0 if that is earlier.
    pub(crate) fn since_start(&self, time: u64) -> u64 {
        let start = self.libc.time_of_day().seconds as u64 - self.libc.clock / SECOND;
        time.saturating_sub(start * SECOND)
    }
}

/// Sleeps for or until the time in the argument at `position`. The next argument may ask for the rest.
fn nanosleep(call: &mut Call<'_>, position: usize, is_absolute: bool) -> Outcome {
    let (time, rest) =
        (call.load_duration(call.argument(position), NANOSECOND)?, call.argument(position + 1));
    let result = sleep(call, if is_absolute { call.time_until(time) } else { time });
    if matches!(result, Err(Error::Errno(_))) && rest != 0 && !is_absolute {
        call.store_duration(rest, call.time_left(), NANOSECOND)?;
    }
    result
}

/// Lets the simulated clock advance without waiting. Other threads and processes run meanwhile.
fn sleep(call: &mut Call<'_>, nanoseconds: u64) -> Outcome {
    if call.libc.task.timers.next_due().is_some() || call.libc.kernel.has_activity() {
        return call.wait_until(Some(nanoseconds), OnSignal::Fail, |_| Ok(false)).map(|_| 0);
    }
    call.machine.sleep(nanoseconds);
    advance(call, 0).map(|_| 0)
}
