// SPDX-License-Identifier: Apache-2.0
//! Counters, timers and signals as files: `eventfd`, `timerfd` and `signalfd`; interval timers.

use cfa_vm::Address;
use libc::{EAGAIN, EINVAL};

use super::channels::Special;
use super::waiting::OnSignal;
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::file_system::NodeKind;
use crate::library::{Definition, Libc, function};
use crate::signals::delivery::{Cause, INFORMATION_SIZE};
use crate::time::{MICROSECOND, NANOSECOND};

/// The offset of the first expiry in `struct itimerval` and `struct itimerspec`, after the interval.
const VALUE_OFFSET: u64 = 16;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("eventfd eventfd2", |call| {
        let is_semaphore = call.int(1) & libc::EFD_SEMAPHORE != 0;
        let counter = Counter { value: (call.argument(0) as u32).into(), writes: 0, is_semaphore };
        call.libc.open_special(Special::Counter(counter), call.int(1) & !libc::EFD_SEMAPHORE)
    }),
    function("eventfd_read", |call| call.read(call.int(0), call.argument(1), 8).map(|_| 0)),
    function("eventfd_write", |call| {
        call.write(call.int(0), &call.argument(1).to_le_bytes()).map(|_| 0)
    }),
    function("timerfd_create", |call| {
        call.libc.open_special(Special::Timer(Timer::default()), call.int(1))
    }),
    function("timerfd_gettime", |call| {
        let timer = timer_argument(call)?;
        timer.store(call, call.argument(1), NANOSECOND)
    }),
    function("timerfd_settime", |call| {
        let old = timer_argument(call)?;
        let new = Timer::load(
            call,
            call.argument(2),
            NANOSECOND,
            call.int(1) & libc::TFD_TIMER_ABSTIME != 0,
        )?;
        call.libc.change_special(call.int(0), Special::Timer(new))?;
        old.store(call, call.argument(3), NANOSECOND)
    }),
    function("getitimer", |call| {
        let timer = alarm_argument(call)?;
        timer.store(call, call.argument(1), MICROSECOND)
    }),
    function("setitimer", |call| {
        let (old, new) =
            (alarm_argument(call)?, Timer::load(call, call.argument(1), MICROSECOND, false)?);
        (call.libc.alarm, call.libc.task.alarm_interval) = (new.due, new.interval);
        old.store(call, call.argument(2), MICROSECOND)
    }),
    function("signalfd", |call| {
        let signals = Special::Signals(call.load(call.argument(1), 8)?);
        match (call.int(0), call.libc.special(call.int(0))) {
            (-1, _) => call.libc.open_special(signals, call.int(2)),
            (descriptor, Some(Special::Signals(_))) => {
                call.libc.change_special(descriptor, signals).map(|()| descriptor as u64)
            }
            _ => error(EINVAL),
        }
    }),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Counter {
    pub(super) value: u64,
    pub(super) writes: u64,
    is_semaphore: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Timer {
    /// The time of the clock at the first expiry that has not been noticed.
    pub(super) due: Option<u64>,
    /// The nanoseconds between expiries; 0 if there is only one.
    interval: u64,
}

impl Timer {
    fn load(call: &mut Call<'_>, address: Address, unit: u64, is_absolute: bool) -> Outcome<Self> {
        let (interval, value) =
            (call.load_duration(address, unit)?, call.load_duration(address + VALUE_OFFSET, unit)?);
        let due = if is_absolute {
            call.since_start(value)
        } else {
            call.elapsed().saturating_add(value)
        };
        Ok(Self { due: (value > 0).then_some(due), interval })
    }

    /// Stores the interval and the time that is left, unless the address is null.
    fn store(mut self, call: &mut Call<'_>, address: Address, unit: u64) -> Outcome {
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
    fn expire(&mut self, now: u64) -> u64 {
        let Some(due) = self.due.filter(|&due| due <= now) else { return 0 };
        let count = 1 + (now - due).checked_div(self.interval).unwrap_or(0);
        self.due = (self.interval > 0).then(|| due.saturating_add(count * self.interval));
        count
    }
}

fn timer_argument(call: &mut Call<'_>) -> Outcome<Timer> {
    call.libc.descriptors.file(call.int(0))?;
    if let Some(Special::Timer(timer)) = call.libc.special(call.int(0)) {
        Ok(timer)
    } else {
        error(EINVAL)
    }
}

fn alarm_argument(call: &Call<'_>) -> Outcome<Timer> {
    if call.int(0) == libc::ITIMER_REAL {
        Ok(call.libc.alarm_timer())
    } else {
        unsupported("a timer of the processor's time")
    }
}

impl Libc {
    fn alarm_timer(&self) -> Timer {
        Timer { due: self.alarm, interval: self.task.alarm_interval }
    }

    fn change_special(&mut self, descriptor: i32, special: Special) -> Outcome<()> {
        self.files.node(self.descriptors.file(descriptor)?.node).kind = NodeKind::Special(special);
        self.kernel.changes += 1;
        Ok(())
    }

    /// When the next `timerfd` expires after `now`.
    pub(super) fn next_timer(&self, now: u64) -> Option<u64> {
        let times = self.descriptors.open_files().filter_map(|file| {
            match self.files.nodes[file.node.0].kind {
                NodeKind::Special(Special::Timer(timer)) => timer.due,
                _ => None,
            }
        });
        times.filter(|&due| due > now).min()
    }
}

impl Call<'_> {
    /// Sends `SIGALRM` if it is due.
    pub(crate) fn ring_alarm(&mut self) {
        let mut timer = self.libc.alarm_timer();
        if timer.expire(self.elapsed()) > 0 {
            self.libc.alarm = timer.due;
            self.libc.post_signal(self.libc.task.id, Cause::of_kernel(libc::SIGALRM));
        }
    }

    pub(super) fn add_to_counter(
        &mut self,
        descriptor: i32,
        counter: Counter,
        bytes: &[u8],
    ) -> Outcome {
        let value = counter
            .value
            .saturating_add(u64::from_le_bytes(*bytes.first_chunk().ok_or(Errno(EINVAL))?));
        if value == u64::MAX {
            return unsupported("an 'eventfd' that overflows");
        }
        self.libc.change_special(
            descriptor,
            Special::Counter(Counter { value, writes: counter.writes + 1, ..counter }),
        )?;
        Ok(8)
    }

    /// Implements `read` on the files of this module.
    pub(super) fn read_event(&mut self, descriptor: i32, to: Address, size: u64) -> Outcome {
        let is_signal = matches!(self.libc.special(descriptor), Some(Special::Signals(_)));
        let mut length = if is_signal { INFORMATION_SIZE } else { 8 };
        if size < length {
            return error(EINVAL);
        }
        let (timeout, file) =
            (self.libc.patience(descriptor, 0)?, self.libc.descriptors.index_of(descriptor)?);
        if !self.wait_until(timeout, OnSignal::Restart, |call| {
            Ok(call.events(file, libc::EPOLLIN) != 0)
        })? {
            return error(EAGAIN);
        }
        let mut special = self.libc.special(descriptor).ok_or(Errno(libc::EBADF))?;
        match &mut special {
            Special::Counter(counter) => {
                let taken = if counter.is_semaphore { 1 } else { counter.value };
                counter.value -= taken;
                self.store(to, 8, taken)?;
            }
            Special::Timer(timer) => self.store(to, 8, timer.expire(self.elapsed()))?,
            Special::Signals(set) => {
                let user = self.libc.task.credentials.users.real as i32;
                length = 0;
                while length + INFORMATION_SIZE <= size
                    && let Some(Cause { signal, code, sender, status }) =
                        self.libc.take_signal(*set)
                {
                    let entry = to + length;
                    self.machine.memory.fill(entry, 0, INFORMATION_SIZE)?;
                    self.store_ints(
                        entry,
                        &[signal, 0, code, sender, user, 0, 0, 0, 0, 0, status],
                    )?;
                    length += INFORMATION_SIZE;
                }
            }
            _ => return error(EINVAL),
        }
        self.libc.change_special(descriptor, special).map(|()| length)
    }
}
