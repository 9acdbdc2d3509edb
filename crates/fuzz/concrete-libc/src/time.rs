// SPDX-License-Identifier: Apache-2.0
//! The clock and the calendar. The time zone is UTC. The clock starts when the input or the working directory was last changed, and
//! advances by a millisecond whenever it is read, and by the time that the process sleeps.

use std::ffi::CStr;

use cfa_vm::{Address, Resource, Stop};
use libc::EOVERFLOW;
use test_case::{START_TIME, TestCase};

use crate::call::{Call, Errno, Error, MINUS_ONE, Outcome, error, returning_errno, unsupported};
use crate::file_system::Timestamp;
use crate::host::{self, CalendarTime};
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
/// The size of `struct tm` in bytes.
const CALENDAR_TIME_SIZE: u64 = 56;
const OFFSET_FROM_UTC: u64 = 40;
/// The longest text of `strftime`, in bytes.
const MAX_TEXT: u64 = 1 << 16;
/// The work that is charged for converting a time, as by `gmtime`, in instructions.
const WORK: u64 = 100;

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
        let now = match call.int(0) {
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => processor_time(call)?,
            libc::CLOCK_REALTIME..=libc::CLOCK_BOOTTIME | libc::CLOCK_TAI => now(call)?,
            _ => return unsupported("this clock"),
        };
        Ok(call.store_words(call.argument(1), &[now / SECOND, now % SECOND]).map(|()| 0)?)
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
        returning_errno(nanosleep(call, 2, call.int(1) & libc::TIMER_ABSTIME != 0))
    }),
    function("thrd_sleep", |call| match nanosleep(call, 0, false) {
        Err(Error::Errno(Errno(libc::EINTR))) => Ok(MINUS_ONE),
        Err(Error::Errno(_)) => Ok(-2_i64 as u64),
        outcome => outcome,
    }),
    function("difftime", |call| {
        Ok((call.argument(0) as i64 as f64 - call.argument(1) as i64 as f64).to_bits())
    }),
    function("alarm", alarm),
    function("tzset", |call| require_utc(call).map(|()| 0)),
    function("gmtime", |call| break_down(call, None, c"GMT")).null_on_error(),
    function("gmtime_r", |call| break_down(call, Some(call.argument(1)), c"GMT")).null_on_error(),
    function("localtime", |call| break_down(call, None, c"UTC")).null_on_error(),
    function("localtime_r", |call| break_down(call, Some(call.argument(1)), c"UTC"))
        .null_on_error(),
    function("mktime timegm timelocal", |call| {
        let mut time = load_calendar_time(call, call.argument(0))?;
        let seconds = host::seconds_of(&mut time);
        store_calendar_time(call, call.argument(0), time, c"UTC").map(|_| seconds as u64)
    }),
    function("strftime", strftime),
    function("asctime", |call| {
        load_calendar_time(call, call.argument(0)).and_then(|time| date(call, time, None))
    })
    .null_on_error(),
    function("ctime", |call| time_argument(call).and_then(|time| date(call, time, None)))
        .null_on_error(),
    function("ctime_r", |call| {
        time_argument(call).and_then(|time| date(call, time, Some(call.argument(1))))
    })
    .null_on_error(),
];

/// Advances the simulated clock, and returns the nanoseconds since the start of the process.
pub(crate) fn advance(call: &mut Call<'_>, nanoseconds: u64) -> Outcome {
    let slept = call.machine.time();
    // A native run of the test case does have to wait.
    if slept > MAX_SLEEP {
        return Err(Stop::Exhausted(Resource::Work).into());
    }
    call.libc.clock += nanoseconds + slept - std::mem::replace(&mut call.libc.slept, slept);
    if call.libc.alarm.is_some_and(|due| due <= call.libc.clock) {
        if !call.libc.signals.has_handler(libc::SIGALRM) {
            return unsupported("an alarm that ends a computation");
        }
        call.ring_alarm();
    }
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
    if call.libc.alarm.is_some() || call.libc.kernel.has_activity() {
        return call.wait_until(Some(nanoseconds), OnSignal::Fail, |_| Ok(false)).map(|_| 0);
    }
    call.machine.sleep(nanoseconds);
    advance(call, 0).map(|_| 0)
}

fn alarm(call: &mut Call<'_>) -> Outcome {
    call.libc.task.alarm_interval = 0;
    let (now, seconds) = (call.elapsed(), u64::from(call.argument(0) as u32));
    let earlier =
        std::mem::replace(&mut call.libc.alarm, (seconds > 0).then_some(now + seconds * SECOND));
    Ok(earlier.map_or(0, |due| due.saturating_sub(now).div_ceil(SECOND)))
}

/// Ends the run if the program has a time zone of its own.
fn require_utc(call: &mut Call<'_>) -> Outcome<()> {
    let Some(variable) = call.find_variable(b"TZ")? else { return Ok(()) };
    match call.string(variable)? {
        b"TZ=UTC" | b"TZ=UTC0" => Ok(()),
        _ => unsupported("a time zone other than UTC"),
    }
}

/// The calendar time of the `time_t` that the first argument points to.
fn time_argument(call: &mut Call<'_>) -> Outcome<CalendarTime> {
    call.machine.charge(WORK);
    require_utc(call)?;
    Ok(host::calendar_time(call.load(call.argument(0), 8)? as i64).ok_or(Errno(EOVERFLOW))?)
}

fn break_down(call: &mut Call<'_>, result: Option<Address>, zone: &CStr) -> Outcome {
    let time = time_argument(call)?;
    let address = match result {
        Some(address) => address,
        None => call.static_object("the result of `gmtime` and `localtime`", CALENDAR_TIME_SIZE)?,
    };
    store_calendar_time(call, address, time, zone)
}

fn load_calendar_time(call: &mut Call<'_>, address: Address) -> Outcome<CalendarTime> {
    call.machine.charge(WORK);
    require_utc(call)?;
    let members = call.machine.memory.peek(address, 36)?.as_chunks().0;
    Ok(std::array::from_fn(|position| i32::from_le_bytes(members[position])))
}

fn store_calendar_time(
    call: &mut Call<'_>,
    address: Address,
    time: CalendarTime,
    zone: &CStr,
) -> Outcome {
    call.machine
        .memory
        .write(address, &Vec::from_iter(time.iter().flat_map(|member| member.to_le_bytes())))?;
    let zone = call.constant_string(zone.to_bytes())?;
    call.store_words(address + OFFSET_FROM_UTC, &[0, zone])?;
    Ok(address)
}

fn strftime(call: &mut Call<'_>) -> Outcome {
    let [buffer, size, _, address] = call.arguments();
    let (format, time) = (call.string_argument(2)?, load_calendar_time(call, address)?);
    if format.windows(2).any(|it| it == b"%z") && call.load(address + OFFSET_FROM_UTC, 8)? != 0 {
        return unsupported("a time zone other than UTC");
    }
    let text = host::print_time(&format, time, c"UTC", size.min(MAX_TEXT) as usize);
    call.machine.charge(size.min(MAX_TEXT) / 16 + 8 * format.len() as u64);
    if size > 0 {
        call.write_string(buffer, &text)?;
    }
    Ok(text.len() as u64)
}

/// The text of `asctime`, in a buffer or else in static storage.
fn date(call: &mut Call<'_>, time: CalendarTime, buffer: Option<Address>) -> Outcome {
    const STATIC_SIZE: usize = 114;
    const BUFFER_SIZE: usize = 26;
    let capacity = if buffer.is_some() { BUFFER_SIZE } else { STATIC_SIZE };
    let text = host::print_time(b"%a %b %e %H:%M:%S %Y\n", time, c"UTC", capacity);
    if text.is_empty() {
        return error(EOVERFLOW);
    }
    let address = match buffer {
        Some(address) => address,
        None => call.static_object("the result of `asctime` and `ctime`", STATIC_SIZE as u64)?,
    };
    call.write_string(address, &text)?;
    Ok(address)
}
