// SPDX-License-Identifier: Apache-2.0
//! The timers that send signals: `alarm`, `setitimer` and `timer_create`.

use cfa_vm::Address;
use libc::EINVAL;

use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::library::{Definition, function};
use crate::signals::delivery::Cause;
use crate::time::{MICROSECOND, NANOSECOND, SECOND, require_wall_clock};

/// The offset of the first expiry in `struct itimerval` and `struct itimerspec`, after the interval.
const VALUE_OFFSET: u64 = 16;
/// The offsets in `struct sigevent`, which starts with the value.
const SIGNAL_OFFSET: u64 = 8;
const NOTIFICATION_OFFSET: u64 = 12;
/// The most timers that a process has at once.
const MAX_TIMERS: usize = 256;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("alarm", |call| {
        let left = replace_alarm(call, u64::from(call.argument(0) as u32) * SECOND, 0);
        Ok(left.map_or(0, |left| (left.saturating_add(SECOND / 2) / SECOND).max(1)))
    }),
    function("ualarm", |call| {
        let [delay, interval] = call.arguments().map(|it| u64::from(it as u32) * MICROSECOND);
        if delay.max(interval) >= SECOND {
            return error(EINVAL);
        }
        Ok(replace_alarm(call, delay, interval).unwrap_or(0) / MICROSECOND)
    }),
    function("getitimer", |call| alarm_argument(call)?.store(call, call.argument(1), MICROSECOND)),
    function("setitimer", |call| {
        let (old, new) = (alarm_argument(call)?, call.argument(1));
        call.libc.task.timers.alarm = match new {
            0 => Timer::default(),
            _ => Timer::load(call, new, MICROSECOND, false)?.without_idle_interval(),
        };
        old.store(call, call.argument(2), MICROSECOND)
    }),
    function("timer_create", create),
    function("timer_delete", |call| {
        let number = created_argument(call)?.number;
        call.libc.task.timers.created.retain(|it| it.number != number);
        Ok(0)
    }),
    function("timer_gettime", |call| {
        let timer = created_argument(call)?.timer;
        timer.store(call, call.argument(1), NANOSECOND)
    }),
    function("timer_settime", |call| {
        let is_absolute = call.int(1) & libc::TIMER_ABSTIME != 0;
        let new = Timer::load(call, call.argument(2), NANOSECOND, is_absolute)?;
        call.ring_timers();
        let created = created_argument(call)?;
        created.overruns = 0;
        let old = std::mem::replace(&mut created.timer, new.without_idle_interval());
        call.ring_timers();
        old.store(call, call.argument(3), NANOSECOND)
    }),
    function("timer_getoverrun", |call| Ok(created_argument(call)?.overruns as u64)),
];

/// When a timer expires.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Timer {
    /// The time of the clock at the first expiry that has not been noticed.
    pub(super) due: Option<u64>,
    /// The nanoseconds between expiries; 0 if there is only one.
    interval: u64,
}

impl Timer {
    /// Reads a `struct itimerval` or a `struct itimerspec`, whose fractions have the given `unit`.
    pub(super) fn load(
        call: &mut Call<'_>,
        address: Address,
        unit: u64,
        is_absolute: bool,
    ) -> Outcome<Self> {
        let (interval, value) =
            (call.load_duration(address, unit)?, call.load_duration(address + VALUE_OFFSET, unit)?);
        if call.load(address + 8, 8)?.max(call.load(address + VALUE_OFFSET + 8, 8)?)
            >= SECOND / unit
        {
            return error(EINVAL);
        }
        let due = if is_absolute {
            call.since_start(value)
        } else {
            call.elapsed().saturating_add(value)
        };
        Ok(Self { due: (value > 0).then_some(due), interval })
    }

    /// Only a `timerfd` keeps its interval while it is not set.
    fn without_idle_interval(self) -> Self {
        if self.due.is_some() { self } else { Self::default() }
    }

    /// Stores the interval and the time that is left, unless the address is null.
    pub(super) fn store(mut self, call: &mut Call<'_>, address: Address, unit: u64) -> Outcome {
        if address != 0 {
            self.expire(call.elapsed());
            call.store_duration(address, self.interval, unit)?;
            call.store_duration(
                address + VALUE_OFFSET,
                self.due.map_or(0, |due| due - call.elapsed()),
                unit,
            )?;
        }
        Ok(0)
    }

    /// Takes the expiries up to `now`, and returns their number.
    pub(super) fn expire(&mut self, now: u64) -> u64 {
        let Some(due) = self.due.filter(|&due| due <= now) else { return 0 };
        let count = 1 + (now - due).checked_div(self.interval).unwrap_or(0);
        self.due = (self.interval > 0).then(|| due.saturating_add(count * self.interval));
        count
    }
}

/// A timer from `timer_create`.
#[derive(Clone)]
struct Created {
    number: i32,
    timer: Timer,
    /// Its signal, if it has one, and the `union sigval` that goes with that.
    signal: Option<i32>,
    value: u64,
    /// The expiries that the latest signal has stood for beyond its own.
    overruns: i32,
}

/// The timers of a process. A child has none.
#[derive(Clone, Default)]
pub(crate) struct Timers {
    alarm: Timer,
    created: Vec<Created>,
    next_number: i32,
}

impl Timers {
    /// The signal of each timer that is set, with the time of the clock at which it is due.
    pub(crate) fn signals(&self) -> impl Iterator<Item = (i32, u64)> {
        let alarm = self.alarm.due.map(|due| (libc::SIGALRM, due));
        alarm.into_iter().chain(self.created.iter().filter_map(|it| it.signal.zip(it.timer.due)))
    }

    /// When the next signal is due.
    pub(crate) fn next_due(&self) -> Option<u64> {
        self.signals().map(|(_, due)| due).min()
    }

    /// Notes that the process has taken a signal.
    pub(crate) fn note_delivery(&mut self, cause: &Cause) {
        if let Some(timer) = self.created.iter_mut().find(|it| cause.is_of_timer(it.number)) {
            timer.overruns = cause.overruns;
        }
    }
}

impl Call<'_> {
    /// Sends the signals that are due. A timer has at most one pending, which counts the further expiries.
    pub(crate) fn ring_timers(&mut self) {
        let (now, libc) = (self.elapsed(), &mut *self.libc);
        if libc.task.timers.alarm.expire(now) > 0 {
            libc.post_signal(libc.task.id, Cause::of_kernel(libc::SIGALRM));
        }
        for position in 0..libc.task.timers.created.len() {
            let created = &mut libc.task.timers.created[position];
            let Created { number, signal: Some(signal), value, .. } = *created else { continue };
            let count @ 1.. = created.timer.expire(now) else { continue };
            let count = i32::try_from(count).unwrap_or(i32::MAX);
            match libc.record().pending.iter_mut().find(|it| it.is_of_timer(number)) {
                Some(cause) => cause.overruns = cause.overruns.saturating_add(count),
                None => {
                    let (code, overruns) = (libc::SI_TIMER, count - 1);
                    let cause = Cause { signal, code, sender: number, overruns, value };
                    libc.post_signal(libc.task.id, cause);
                }
            }
        }
    }
}

/// Sets the alarm, or stops it if the `delay` is 0. Returns the nanoseconds that it had left.
fn replace_alarm(call: &mut Call<'_>, delay: u64, interval: u64) -> Option<u64> {
    let now = call.elapsed();
    let new = Timer { due: (delay > 0).then_some(now + delay), interval }.without_idle_interval();
    let old = std::mem::replace(&mut call.libc.task.timers.alarm, new);
    old.due.map(|due| due.saturating_sub(now))
}

fn alarm_argument(call: &Call<'_>) -> Outcome<Timer> {
    match call.int(0) {
        libc::ITIMER_REAL => Ok(call.libc.task.timers.alarm),
        libc::ITIMER_VIRTUAL | libc::ITIMER_PROF => unsupported("a timer of the processor's time"),
        _ => error(EINVAL),
    }
}

fn created_argument<'c>(call: &'c mut Call<'_>) -> Outcome<&'c mut Created> {
    let Ok(number) = i32::try_from(call.argument(0)) else {
        return unsupported("the identifier of a timer that has not been created");
    };
    let found = call.libc.task.timers.created.iter_mut().find(|it| it.number == number);
    Ok(found.ok_or(Errno(EINVAL))?)
}

fn create(call: &mut Call<'_>) -> Outcome {
    require_wall_clock(call.int(0))?;
    let (event, mut signal, mut value) = (call.argument(1), Some(libc::SIGALRM), 0);
    if event != 0 {
        signal = match call.load(event + NOTIFICATION_OFFSET, 4)? as i32 {
            libc::SIGEV_NONE => None,
            libc::SIGEV_SIGNAL => match call.load(event + SIGNAL_OFFSET, 4)? {
                signal @ 1..=64 => Some(signal as i32),
                _ => return error(EINVAL),
            },
            libc::SIGEV_THREAD | libc::SIGEV_THREAD_ID => {
                return unsupported("a timer that notifies a thread");
            }
            _ => return error(EINVAL),
        };
        value = call.signal_value(event)?;
    }
    let timers = &mut call.libc.task.timers;
    if timers.created.len() == MAX_TIMERS {
        return unsupported("more than 256 timers");
    }
    let number = timers.next_number;
    timers.next_number += 1;
    timers.created.push(Created { number, timer: Timer::default(), signal, value, overruns: 0 });
    Ok(call.store(call.argument(2), 8, number as u64).map(|()| 0)?)
}
