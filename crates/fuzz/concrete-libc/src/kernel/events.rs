// SPDX-License-Identifier: Apache-2.0
//! Counters, timers and signals as files: `eventfd`, `timerfd` and `signalfd`.

use cfa_vm::Address;
use libc::{EAGAIN, EINVAL};

use super::channels::Special;
use super::timers::Timer;
use super::waiting::OnSignal;
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::file_system::NodeKind;
use crate::library::{Definition, Libc, function};
use crate::signals::delivery::INFORMATION_SIZE;
use crate::time::{NANOSECOND, require_wall_clock};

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
        require_wall_clock(call.int(0))?;
        call.libc.open_special(Special::Timer(Timer::default()), call.int(1))
    }),
    function("timerfd_gettime", |call| {
        let timer = timer_argument(call)?;
        timer.store(call, call.argument(1), NANOSECOND)
    }),
    function("timerfd_settime", |call| {
        // Nobody sets the clock, so no timer is cancelled.
        if call.int(1) & !(libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET) != 0 {
            return error(EINVAL);
        }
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

fn timer_argument(call: &mut Call<'_>) -> Outcome<Timer> {
    call.libc.descriptors.file(call.int(0))?;
    if let Some(Special::Timer(timer)) = call.libc.special(call.int(0)) {
        Ok(timer)
    } else {
        error(EINVAL)
    }
}

impl Libc {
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
    pub(super) fn add_to_counter(
        &mut self,
        descriptor: i32,
        counter: Counter,
        bytes: &[u8],
    ) -> Outcome {
        let added = u64::from_le_bytes(*bytes.first_chunk().ok_or(Errno(EINVAL))?);
        let value = counter.value.saturating_add(added);
        if added == u64::MAX {
            return error(EINVAL);
        } else if value == u64::MAX {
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
                length = 0;
                while length + INFORMATION_SIZE <= size
                    && let Some(cause) = self.libc.take_signal(*set)
                {
                    self.describe_signal_for_file(cause, to + length)?;
                    length += INFORMATION_SIZE;
                }
            }
            _ => return error(EINVAL),
        }
        self.libc.change_special(descriptor, special).map(|()| length)
    }
}
