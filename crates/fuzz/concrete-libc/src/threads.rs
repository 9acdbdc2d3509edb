// SPDX-License-Identifier: Apache-2.0
//! What the library keeps for each thread, and the functions that the models of threads call.
//!
//! The functions of `<pthread.h>`, `<semaphore.h>` and `<threads.h>` are not here. A program is linked with
//! the same C models of them as for proofs, and the machine performs their primitives.

use cfa::Fault;
use cfa_vm::{Address, Channel, Stop, ThreadEvent, ThreadId};

use crate::call::{Call, Errno, Outcome, unsupported};
use crate::kernel::waiting::OnSignal;
use crate::library::{Definition, function};
use crate::signals::ThreadSignals;
use crate::time::MILLISECOND;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("sched_yield pthread_yield thrd_yield", |call| {
        if call.libc.has_other_processes() {
            return call
                .wait_until(Some(MILLISECOND), OnSignal::Continue, |_| Ok(false))
                .map(|_| 0);
        }
        call.machine.sleep(0);
        Ok(0)
    }),
    // Neither a handler nor another process runs while a model waits.
    function("__is_timeout_uncertain", |call| {
        let is_signalled = call.libc.kernel.is_active() && call.has_due_signal();
        Ok((is_signalled || call.libc.has_other_processes()).into())
    }),
    function("flockfile ftrylockfile", lock_stream),
    function("funlockfile", unlock_stream),
    function("__set_errno", |call| Ok(call.set_errno(Errno(call.int(0))).map(|()| 0)?)),
    function("__invalid_argument", |call| {
        call.violate(Fault::Precondition, "the object is not initialised")
    }),
    function("__unsupported", |call| unsupported(&text(call)?)),
    function("__unspecified", |call| unsupported(&format!("the {}", text(call)?))),
];

/// The state of the library for a thread that is not running.
#[derive(Clone, Copy, Default)]
pub(crate) struct Thread {
    errno: Address,
    pub(crate) signals: ThreadSignals,
}

/// The lock of a stream that the program has taken at some time.
#[derive(Clone, Copy)]
pub(crate) struct StreamLock {
    owner: ThreadId,
    /// How often the owner holds the lock.
    count: u32,
}

fn text(call: &mut Call<'_>) -> Result<String, Stop> {
    Ok(String::from_utf8_lossy(&call.string_argument(0)?).into_owned())
}

/// No other thread runs while a stream is locked.
fn lock_stream(call: &mut Call<'_>) -> Outcome {
    let owner = call.machine.thread();
    let lock = &mut call.stream(call.argument(0))?.lock;
    *lock = Some(StreamLock { owner, count: lock.map_or(0, |it| it.count) + 1 });
    call.machine.begin_indivisible();
    Ok(0)
}

fn unlock_stream(call: &mut Call<'_>) -> Outcome {
    match &mut call.stream(call.argument(0))?.lock {
        Some(lock) if lock.count > 0 => lock.count -= 1,
        _ => return unsupported("an unlock of a stream that is not locked"),
    }
    call.machine.end_indivisible();
    Ok(0)
}

impl Call<'_> {
    /// The thread whose `pthread_t` is the first argument. An installed library knows only its own.
    pub(crate) fn thread_argument(&self) -> Outcome<ThreadId> {
        match self.machine.thread_with(self.argument(0)) {
            Some(thread) => Ok(thread),
            None if self.libc.task.is_pinned => Ok(self.machine.thread()),
            None => unsupported("the identifier of a thread that has not been created"),
        }
    }

    /// Takes and releases the `lock` of a `stream`, as each operation on it does.
    pub(crate) fn pass_lock(&self, stream: Address, lock: StreamLock) -> Outcome<()> {
        if lock.count > 0 && lock.owner != self.machine.thread() {
            return unsupported("a wait for the lock of a stream");
        }
        self.machine.announce(ThreadEvent::Acquire(Channel::Object(stream)));
        self.machine.announce(ThreadEvent::Release(Channel::Object(stream)));
        Ok(())
    }

    /// Gives each thread its own `errno` and its own mask of signals.
    pub(crate) fn follow_threads(&mut self, event: ThreadEvent) -> Result<(), Stop> {
        if let ThreadEvent::Spawn(child) = event {
            let (errno, signals) = (self.create("`errno`", 4)?, self.libc.signals.own.inherited());
            self.libc.task.settings.pass_on_name(self.machine.thread(), child);
            self.libc.threads.resize(child.index(), Thread::default());
            self.libc.threads.push(Thread { errno, signals });
        } else if let ThreadEvent::Switch { from, to } = event {
            let libc = &mut *self.libc;
            libc.threads[from.index()] = Thread { errno: libc.errno, signals: libc.signals.own };
            Thread { errno: libc.errno, signals: libc.signals.own } = libc.threads[to.index()];
        }
        Ok(())
    }
}
