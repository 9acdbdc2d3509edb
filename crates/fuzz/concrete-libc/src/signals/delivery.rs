// SPDX-License-Identifier: Apache-2.0
//! Signals between processes and threads, and the calls that wait for one. A pending signal is
//! delivered while a thread waits, or as one of its calls of the library returns.

use cfa_vm::{Address, ThreadEvent, ThreadId};

use super::{Action, DEFAULT, IGNORE, Signals, ThreadSignals, UNBLOCKABLE, bit_of, raise};
use crate::call::{Call, Error, Outcome, error, returning_errno, unsupported};
use crate::kernel::processes::ProcessId;
use crate::kernel::waiting::{KERNEL, OnSignal, is_paused};
use crate::library::{Definition, Libc, function};
use crate::system::PROCESS_ID;
use crate::time::NANOSECOND;

/// The sizes of `siginfo_t` and of `ucontext_t`.
pub(crate) const INFORMATION_SIZE: u64 = 128;
const CONTEXT_SIZE: u64 = 968;
/// The most signals that `kill` and `sigqueue` leave pending for a process.
const MAX_PENDING: usize = 256;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("kill", |call| kill(call, call.int(0), None)),
    function("killpg", |call| match call.int(0) {
        ..0 => error(libc::EINVAL),
        group => kill(call, -group, None),
    }),
    // The program passes the address of the union.
    function("sigqueue", |call| match call.int(0) {
        ..=0 => error(libc::ESRCH),
        process => kill(call, process, Some(call.argument(2))),
    }),
    function("pthread_kill", |call| returning_errno(pthread_kill(call))),
    function("pause", pause),
    function("sigsuspend", |call| call.with_mask(call.argument(0), pause)),
    function("sigpending", |call| {
        let pending = call.libc.pending_signals() & call.libc.signals.own.blocked;
        Ok(call.store(call.argument(0), 8, pending).map(|()| 0)?)
    }),
    function("sigwaitinfo", |call| sigtimedwait(call, 0)),
    function("sigtimedwait", |call| sigtimedwait(call, call.argument(2))),
];

/// A signal with the members of its `siginfo_t`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Cause {
    pub(crate) signal: i32,
    pub(crate) code: i32,
    /// The process, or the number of the timer.
    pub(crate) sender: i32,
    /// The further expiries of a timer.
    pub(crate) overruns: i32,
    /// The status of a child, or a `union sigval`.
    pub(crate) value: u64,
}

impl Cause {
    pub(crate) fn of_kernel(signal: i32) -> Self {
        Self { signal, code: libc::SI_KERNEL, ..Self::default() }
    }

    /// The end of a child with a `status` as for `wait`.
    pub(crate) fn of_child(child: ProcessId, status: i32) -> Self {
        let (code, status) = if libc::WIFEXITED(status) {
            (libc::CLD_EXITED, libc::WEXITSTATUS(status))
        } else {
            (libc::CLD_KILLED, status)
        };
        Self { value: status as u64, ..Self::sent_by(child, libc::SIGCHLD, code) }
    }

    pub(crate) fn sent_by(sender: ProcessId, signal: i32, code: i32) -> Self {
        Self { signal, code, sender: sender.number() as i32, ..Self::default() }
    }

    pub(crate) fn is_of_timer(&self, number: i32) -> bool {
        (self.code, self.sender) == (libc::SI_TIMER, number)
    }

    fn bit(&self) -> u64 {
        1 << (self.signal - 1)
    }
}

/// Whether the default action of a signal stops the process.
pub(super) fn is_stopping(signal: i32) -> bool {
    (libc::SIGSTOP..=libc::SIGTTOU).contains(&signal)
}

/// Whether the default action of a signal ends the process.
pub(crate) fn is_fatal(signal: i32) -> bool {
    !is_stopping(signal)
        && !matches!(signal, libc::SIGCHLD | libc::SIGCONT | libc::SIGURG | libc::SIGWINCH)
}

impl Signals {
    pub(crate) fn discards_children(&self) -> bool {
        let action = self.action(libc::SIGCHLD);
        action.handler == IGNORE || action.flags & libc::SA_NOCLDWAIT != 0
    }

    /// Whether a signal would end the process now.
    pub(crate) fn ends_process(&self, signal: i32) -> bool {
        let is_blocked = self.own.blocked >> (signal - 1) & 1 != 0;
        self.action(signal).handler == DEFAULT && is_fatal(signal) && !is_blocked
    }
}

impl ThreadSignals {
    pub(crate) fn forget_pending(&mut self) {
        self.pending = 0;
    }
}

impl Libc {
    /// Makes a signal pending for a process. Only real-time signals and those of timers queue up.
    pub(crate) fn post_signal(&mut self, receiver: ProcessId, cause: Cause) {
        self.activate();
        let pending = &mut self.kernel.processes[receiver.0].pending;
        let queues = cause.signal > libc::SIGSYS || cause.code == libc::SI_TIMER;
        if queues || pending.iter().all(|it| it.signal != cause.signal) {
            pending.push(cause);
        }
        self.kernel.changes += 1;
    }

    /// The signals that are pending for the process or for the current thread.
    pub(crate) fn pending_signals(&mut self) -> u64 {
        let own = self.signals.own.pending;
        self.record().pending.iter().fold(own, |set, cause| set | cause.bit())
    }

    /// Installs an action, and returns the previous one. A pending signal that it ignores is dropped.
    pub(super) fn set_action(&mut self, action: Action) -> Action {
        let Action { signal, handler, .. } = action;
        if handler == IGNORE || handler == DEFAULT && !is_fatal(signal) && !is_stopping(signal) {
            let others = self.threads.iter_mut().map(|it| &mut it.signals);
            for thread in others.chain([&mut self.signals.own]) {
                thread.pending &= !(1 << (signal - 1));
            }
            if self.kernel.is_active() {
                self.record().pending.retain(|it| it.signal != signal);
            }
        }
        self.signals.replace(action)
    }

    fn own_cause(&self, signal: i32, code: i32) -> Cause {
        Cause::sent_by(self.task.id, signal, code)
    }

    /// Removes the lowest pending signal of a set.
    pub(crate) fn take_signal(&mut self, set: u64) -> Option<Cause> {
        if let own @ 1.. = self.signals.own.pending & set {
            let cause = self.own_cause(own.trailing_zeros() as i32 + 1, libc::SI_TKILL);
            self.signals.own.pending &= !cause.bit();
            return Some(cause);
        }
        let pending = &mut self.record().pending;
        let position = (0..pending.len())
            .filter(|&at| pending[at].bit() & set != 0)
            .min_by_key(|&at| pending[at].signal)?;
        let cause = pending.remove(position);
        self.task.timers.note_delivery(&cause);
        Some(cause)
    }
}

impl Call<'_> {
    /// The signals that the current thread takes. As on Linux, a waiting main thread is preferred.
    fn accepted_signals(&self) -> u64 {
        let own = self.libc.signals.own;
        if self.libc.task.unfinished.iter().any(|&(thread, _)| thread == ThreadId::MAIN) {
            !own.blocked & (own.pending | self.libc.threads[ThreadId::MAIN.index()].signals.blocked)
        } else {
            !own.blocked
        }
    }

    pub(crate) fn has_due_signal(&mut self) -> bool {
        self.libc.pending_signals() & self.accepted_signals() != 0
    }

    /// Delivers the pending signals. If a handler has run, returns whether all of them restart calls.
    pub(crate) fn deliver_signals(&mut self) -> Outcome<Option<bool>> {
        let mut restarts = None;
        while let Some(cause) = self.libc.take_signal(self.accepted_signals()) {
            let action = self.libc.signals.action(cause.signal);
            if action.handler > IGNORE {
                restarts = Some(restarts != Some(false) && action.flags & libc::SA_RESTART != 0);
                self.libc.signals.cause = Some(cause);
                self.machine.announce(ThreadEvent::Acquire(KERNEL));
            }
            let attempt = std::mem::take(&mut self.libc.task.attempt);
            raise(self, cause.signal)?;
            self.libc.task.attempt = attempt;
        }
        Ok(restarts)
    }

    /// The arguments of a handler for `signal` with some `flags`.
    pub(super) fn handler_arguments(&mut self, signal: i32, flags: i32) -> Outcome<[u64; 3]> {
        let cause =
            self.libc.signals.cause.take().unwrap_or(self.libc.own_cause(signal, libc::SI_TKILL));
        if flags & libc::SA_SIGINFO == 0 {
            return Ok([signal as u64, 0, 0]);
        }
        let information = self.create("the information about a signal", INFORMATION_SIZE)?;
        self.describe_signal(cause, information)?;
        Ok([
            signal as u64,
            information,
            self.static_object("the context of a signal", CONTEXT_SIZE)?,
        ])
    }

    /// The `union sigval` at an address, of which the program need not have set all bytes.
    pub(crate) fn signal_value(&mut self, address: Address) -> Outcome {
        let value = u64::from_le_bytes(self.machine.memory.peek(address, 8)?.as_chunks().0[0]);
        self.libc.kept.push(value);
        Ok(value)
    }

    /// The real user of the process that has sent a signal, or else 0.
    fn user_behind(&self, cause: Cause) -> i32 {
        if cause.sender == 0 { 0 } else { self.libc.task.credentials.users.real as i32 }
    }

    /// Fills a `siginfo_t`, unless the address is null.
    pub(crate) fn describe_signal(&mut self, cause: Cause, address: Address) -> Outcome<()> {
        if address != 0 {
            let Cause { signal, code, sender, overruns, value } = cause;
            let next = if code == libc::SI_TIMER { overruns } else { self.user_behind(cause) };
            self.machine.memory.fill(address, 0, INFORMATION_SIZE)?;
            self.store_ints(address, &[signal, 0, code, 0, sender, next])?;
            self.store(address + 24, 8, value)?;
        }
        Ok(())
    }

    /// Fills a `struct signalfd_siginfo`.
    pub(crate) fn describe_signal_for_file(
        &mut self,
        cause: Cause,
        address: Address,
    ) -> Outcome<()> {
        let Cause { signal, code, sender, overruns, value } = cause;
        let [process, user, timer] = match code {
            libc::SI_TIMER => [0, 0, sender],
            _ => [sender, self.user_behind(cause), 0],
        };
        let (status, value) = if code > 0 { (value as i32, 0) } else { (0, value) };
        self.machine.memory.fill(address, 0, INFORMATION_SIZE)?;
        let members =
            [signal, 0, code, process, user, 0, timer, 0, overruns, 0, status, value as i32];
        self.store_ints(address, &members)?;
        Ok(self.store(address + 48, 8, value)?)
    }

    /// Performs `wait` while exactly the signals at `mask` are blocked, unless that address is null.
    pub(crate) fn with_mask(
        &mut self,
        mask: Address,
        wait: impl FnOnce(&mut Self) -> Outcome,
    ) -> Outcome {
        if mask == 0 {
            return wait(self);
        }
        let earlier = self.libc.task.attempt.mask.take().unwrap_or(self.libc.signals.own.blocked);
        self.libc.signals.own.blocked = self.load(mask, 8)? & !UNBLOCKABLE;
        let result = wait(self);
        if is_paused(&result) {
            self.libc.task.attempt.mask = Some(earlier);
        } else if !matches!(result, Err(Error::Stop(_))) {
            self.libc.signals.own.blocked = earlier;
        }
        result
    }

    /// Waits for a signal of a set, and takes it.
    pub(super) fn await_signal(
        &mut self,
        set: u64,
        timeout: Option<u64>,
        on_signal: OnSignal,
    ) -> Outcome<Cause> {
        let set = set & !UNBLOCKABLE;
        self.wait_until(timeout, on_signal, |call| Ok(call.libc.pending_signals() & set != 0))?;
        self.libc.take_signal(set).map_or(error(libc::EAGAIN), Ok)
    }
}

/// Sends the signal in the second argument, as `sigqueue` does if there is the address of a `value`.
fn kill(call: &mut Call<'_>, selector: i32, value: Option<Address>) -> Outcome {
    let (signal, receivers) = (call.int(1), call.libc.selected(selector));
    let last = PROCESS_ID + call.libc.kernel.processes.len() as u64;
    if selector != 0 && !(PROCESS_ID..last).contains(&selector.unsigned_abs().into()) {
        return unsupported("a signal to a process that the program has not started");
    } else if receivers.is_empty() {
        return error(libc::ESRCH);
    } else if signal != 0 {
        bit_of(signal)?;
        let mut cause = call.libc.own_cause(signal, libc::SI_USER);
        if let Some(address) = value {
            (cause.code, cause.value) = (libc::SI_QUEUE, call.signal_value(address)?);
        }
        for receiver in receivers {
            if call.libc.kernel.processes[receiver.0].pending.len() >= MAX_PENDING {
                return unsupported("a queue of more than 256 signals");
            }
            call.libc.post_signal(receiver, cause);
        }
    }
    Ok(0)
}

fn pthread_kill(call: &mut Call<'_>) -> Outcome {
    match (call.thread_argument()?, call.int(1)) {
        (thread, signal) if thread == call.machine.thread() || signal == 0 => raise(call, signal),
        (thread, signal) => {
            let (bit, other) = (bit_of(signal)?, &mut call.libc.threads[thread.index()].signals);
            if other.blocked & bit == 0 && call.libc.task.unfinished.iter().all(|it| it.0 != thread)
            {
                return unsupported("a signal to a thread that does not wait for one");
            }
            other.add_pending(signal)?;
            call.libc.activate();
            call.libc.kernel.changes += 1;
            Ok(0)
        }
    }
}

fn pause(call: &mut Call<'_>) -> Outcome {
    call.wait_until(None, OnSignal::Fail, |_| Ok(false)).map(|_| 0)
}

fn sigtimedwait(call: &mut Call<'_>, timeout: Address) -> Outcome {
    let (set, timeout) = (call.load(call.argument(0), 8)?, call.load_timeout(timeout, NANOSECOND)?);
    let cause = call.await_signal(set, timeout, OnSignal::Fail)?;
    call.describe_signal(cause, call.argument(1)).map(|()| cause.signal as u64)
}
