// SPDX-License-Identifier: Apache-2.0
//! Calls that wait.
//!
//! A call has no effect until its condition holds, so it can be abandoned and repeated later. That
//! is how it gives way to another thread. One process, the *host*, runs the other processes from within
//! its own wait, and these *guests* give way in the same manner. A guest that waits in a callback
//! cannot, and acts as a host itself.

use std::mem::take;
use std::ops::Range;

use cfa_vm::{Address, Channel, LibraryFunction, Stop, ThreadEvent, endless_wait};

use crate::call::{Call, Error, Outcome, error, unsupported};
use crate::library::Libc;
use crate::time::{MAX_SLEEP, MILLISECOND, advance};

/// One in so many fruitless calls is delayed, so that a program which spins lets others make progress.
const SPINS_PER_DELAY: u32 = 200;
const SPIN_DELAY: u64 = 10 * MILLISECOND;
/// The work of checking a condition, in instructions.
const WAIT_WORK: u64 = 60;
/// Threads that communicate through the kernel synchronise on this channel.
pub(crate) const KERNEL: Channel = Channel::Object(0);

/// What a call remembers when it is repeated.
#[derive(Clone, Default)]
pub(crate) struct Attempt {
    /// The time of the clock at which the latest wait times out.
    deadline: Option<u64>,
    is_waiting: bool,
    /// The result of the part of the call that has already had its effect.
    pub(super) done: Option<u64>,
    /// The mask of signals that the call has replaced while it waits.
    pub(crate) mask: Option<u64>,
    /// The bytes of a stream that wait for room.
    pub(crate) outgoing: Option<crate::streams::Outgoing>,
    members: Vec<Range<Address>>,
}

/// What a call does after the handler of a signal has run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnSignal {
    /// It fails with `EINTR`.
    Fail,
    /// It does so unless the handler has `SA_RESTART`.
    Restart,
    /// It goes on waiting.
    Continue,
}

impl OnSignal {
    /// What a transfer does that has not moved a byte yet, given the `timeout` of its socket.
    pub(super) fn of_transfer(timeout: Option<u64>) -> Self {
        if timeout.is_some() { Self::Fail } else { Self::Restart }
    }
}

pub(crate) fn is_paused<T>(outcome: &Outcome<T>) -> bool {
    matches!(outcome, Err(Error::Stop(Stop::Paused)))
}

impl Libc {
    /// Restores the progress of the current thread's call, if this is a repetition.
    pub(crate) fn begin_call(&mut self, thread: cfa_vm::ThreadId, function: LibraryFunction) {
        let task = &mut self.task;
        if let Some(position) = task.unfinished.iter().position(|(own, _)| *own == thread) {
            task.attempt = task.unfinished.remove(position).1;
            self.members.clone_from(&task.attempt.members);
            self.occurrences[function.index()] -= 1;
        } else {
            task.attempt = Attempt { members: self.members.clone(), ..Attempt::default() };
        }
    }
}

impl Call<'_> {
    /// Completes a call with a `result`. Pending signals are delivered if it `is_interruptible`.
    pub(crate) fn end_call(&mut self, mut result: Outcome, is_interruptible: bool) -> Outcome {
        if is_paused(&result) {
            let attempt = take(&mut self.libc.task.attempt);
            self.libc.task.unfinished.push((self.machine.thread(), attempt));
            return result;
        }
        self.settle();
        if is_interruptible
            && self.has_due_signal()
            && !matches!(result, Err(Error::Stop(_)))
            && self.machine.code().is_in_program(self.machine.pc())
        {
            // The result is in no register yet, but it is not lost if the handler exits.
            let position = self.libc.kept.len();
            self.libc.kept.push(*result.as_ref().unwrap_or(&0));
            match self.deliver_signals() {
                Ok(_) => _ = self.libc.kept.remove(position),
                Err(stop) => result = Err(stop),
            }
        }
        match result {
            Err(Error::Stop(stop @ (Stop::Exit(_) | Stop::Signal(_)))) => {
                Err(self.return_to_lender(stop).into())
            }
            result => result,
        }
    }

    /// Draws the consequences of what the process has done: of closed descriptors, and for blocked threads.
    pub(super) fn settle(&mut self) {
        while let Some(file) = self.libc.descriptors.closed.as_mut().and_then(Vec::pop) {
            self.libc.release(file);
        }
        if self.libc.task.seen_changes != self.libc.kernel.changes {
            self.libc.task.seen_changes = self.libc.kernel.changes;
            self.libc.lasting_changes += 1;
            if self.machine.has_started_threads() {
                self.machine.announce(ThreadEvent::Release(KERNEL));
                self.machine.wake_blocked();
            }
        }
    }

    /// The nanoseconds since the start of the run. Unlike the program's look at the clock, this takes no time.
    pub(crate) fn elapsed(&self) -> u64 {
        self.libc.clock.saturating_add(self.machine.time() - self.libc.slept)
    }

    /// The nanoseconds that the latest wait had left.
    pub(crate) fn time_left(&self) -> u64 {
        self.libc.task.attempt.deadline.map_or(0, |due| due.saturating_sub(self.elapsed()))
    }

    /// Waits until `is_ready` holds, or for `timeout` nanoseconds. Returns whether it holds. The call
    /// must not have had an effect so far, as it may be repeated.
    pub(crate) fn wait_until(
        &mut self,
        timeout: Option<u64>,
        on_signal: OnSignal,
        mut is_ready: impl FnMut(&mut Self) -> Outcome<bool>,
    ) -> Outcome<bool> {
        self.libc.activate();
        if !take(&mut self.libc.task.attempt.is_waiting) {
            self.libc.task.attempt.deadline = timeout.map(|it| self.elapsed().saturating_add(it));
        }
        loop {
            self.machine.charge_and_poll(WAIT_WORK)?;
            self.ring_timers();
            self.settle();
            let readiness = is_ready(self);
            // An error may be the work of another thread too.
            if matches!(readiness, Ok(true) | Err(Error::Errno(_))) {
                self.machine.announce(ThreadEvent::Acquire(KERNEL));
            }
            if readiness? {
                return Ok(true);
            }
            self.libc.lasting_changes += 1;
            if timeout != Some(0) {
                self.inject_interruption(on_signal)?;
            }
            if let Some(restarts) = self.deliver_signals()? {
                let fails =
                    on_signal == OnSignal::Fail || on_signal == OnSignal::Restart && !restarts;
                if fails && timeout != Some(0) {
                    return error(libc::EINTR);
                }
                continue;
            }
            if timeout.is_some() && self.time_left() == 0 {
                self.libc.kernel.fruitless_calls += 1;
                if !self.libc.kernel.fruitless_calls.is_multiple_of(SPINS_PER_DELAY) {
                    return Ok(false);
                }
                self.libc.task.attempt.deadline = Some(self.elapsed() + SPIN_DELAY);
            }
            let result = self.give_way();
            self.libc.task.attempt.is_waiting = is_paused(&result);
            result?;
        }
    }

    /// Performs `effect`, and then `wait` with its result. If the call is repeated, the effect is not.
    pub(crate) fn once_then(
        &mut self,
        effect: impl FnOnce(&mut Self) -> Outcome,
        wait: impl FnOnce(&mut Self, u64) -> Outcome,
    ) -> Outcome {
        let value = match self.libc.task.attempt.done.take() {
            Some(value) => value,
            None => effect(self)?,
        };
        let result = wait(self, value);
        self.libc.task.attempt.done = is_paused(&result).then_some(value);
        result
    }

    /// Lets something else happen: in another thread, in another process, or outside.
    fn give_way(&mut self) -> Outcome<()> {
        let (now, task) = (self.elapsed(), &self.libc.task);
        let due =
            earliest([task.attempt.deadline, task.timers.next_due(), self.libc.next_timer(now)]);
        if !task.is_pinned && self.machine.can_other_thread_run() {
            return Err(self.machine.block(due.map(|due| due.saturating_sub(now))).into());
        } else if task.attempt.deadline.is_none() && self.machine.can_other_thread_run() {
            return unsupported("a wait within a library, beside other threads");
        }
        let due = earliest([due, self.machine.next_timeout().map(|it| now.saturating_add(it))]);
        if task.is_guest && task.is_resumable && !task.is_pinned && self.machine.may_pause() {
            self.libc.record().due = due;
            return Err(Stop::Paused.into());
        }
        if self.run_guests()? {
            return Ok(());
        }
        self.idle(earliest(self.libc.kernel.processes.iter().map(|it| it.due).chain([due])))?;
        self.libc.kernel.changes += 1;
        Ok(())
    }

    /// Goes on when all processes wait, of which the first times out when the clock shows `due`.
    fn idle(&mut self, due: Option<u64>) -> Outcome<()> {
        let (now, kernel) = (self.elapsed(), &mut self.libc.kernel);
        let is_awaited = take(&mut kernel.peers.is_awaited);
        let is_daemon = kernel.first_ending.is_some();
        let due = due.filter(|&due| {
            if is_awaited { kernel.peers.has_patience(due) } else { !is_daemon || due < MAX_SLEEP }
        });
        if (due.is_none() || !kernel.has_backlog()) && self.let_peers_act()? {
            self.libc.kernel.peers.note_act(now);
        } else if let Some(due) = due {
            self.libc.kernel.peers.timeouts += u32::from(is_awaited);
            self.machine.pass_time(due.saturating_sub(now));
            self.ring_timers();
            advance(self, 0)?;
        } else if is_awaited {
            return Err(Stop::Idle.into());
        } else if !self.libc.end_stand_ins(true) {
            let stop = if self.libc.kernel.awaits_client_in_vain() {
                unknown_port()
            } else {
                endless_wait()
            };
            return Err(stop.into());
        }
        Ok(())
    }
}

/// The end of a run that waits at a port which no peer knows.
pub(super) fn unknown_port() -> Stop {
    Stop::unsupported("a wait for a client at a port that the kernel has chosen")
}

fn earliest(times: impl IntoIterator<Item = Option<u64>>) -> Option<u64> {
    times.into_iter().flatten().min()
}
