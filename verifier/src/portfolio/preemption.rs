// SPDX-License-Identifier: Apache-2.0
//! Threads that can be suspended: at their next budget check or, by a signal, at any instruction.
//!
//! The signal is `SIGURG`, whose handler sleeps; the runtime of Go preempts with the same signal,
//! which is otherwise unused and ignored.
//!
//! A suspended thread may hold a lock, such as one of the allocator. To rule out deadlock, it
//! sleeps only while a [`Heartbeat`] continues, which stops if a running thread or the scheduler
//! itself is blocked. It then runs on, and so releases the lock, until it is suspended again.

use std::cell::Cell;
use std::os::unix::thread::JoinHandleExt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Once};
use std::thread::{self, Builder, JoinHandle};
use std::time::{Duration, Instant};
use std::{io, mem, ptr};

use rustix::thread::{NanosleepRelativeResult, Timespec, nanosleep};

/// The wall time without a heartbeat after which suspended threads continue.
pub(super) const PATIENCE: Duration = Duration::from_millis(40);

/// How the portfolio suspends a stage at the end of its time slice.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Preemption {
    /// The stage waits at its next budget check. Z3 makes none, so a stage within a query runs on
    /// beside the next one, beyond the configured number of cores, and is charged for that time.
    #[default]
    Cooperative,
    /// The stage is suspended at once, also within a solver. When that first happens, the process's
    /// handler of `SIGURG` is replaced for good.
    Signal,
}

/// The evidence that no thread waits for a suspended one.
#[derive(Clone, Default)]
pub(super) struct Heartbeat(Arc<AtomicU64>);

impl Heartbeat {
    /// Keeps suspended threads asleep for another [`PATIENCE`].
    pub(super) fn beat(&self) {
        self.0.fetch_add(1, SeqCst);
    }
}

/// Whether a thread may run.
#[derive(Default)]
pub(super) struct Gate {
    preemption: Preemption,
    is_closed: AtomicBool,
    /// Whether the thread is in the handler.
    is_asleep: AtomicBool,
    /// Without one, the thread sleeps for as long as the gate is closed.
    heartbeat: Option<Heartbeat>,
}

impl Gate {
    pub(super) fn new(preemption: Preemption, heartbeat: &Heartbeat) -> Arc<Self> {
        Arc::new(Self { preemption, heartbeat: Some(heartbeat.clone()), ..Self::default() })
    }

    /// The gate of a thread that stays suspended while no scheduler runs. It waits at its next budget
    /// check, where it must hold no lock.
    pub(super) fn without_heartbeat() -> Arc<Self> {
        Arc::default()
    }

    /// Suspends the calling thread at its next checkpoint.
    pub(super) fn close(&self) {
        // Reading the flag makes a cancellation visible that preceded the last resumption.
        self.is_closed.swap(true, SeqCst);
    }

    /// Waits while the gate is closed, unless that is left to a signal. Called by its own thread.
    pub(super) fn checkpoint(&self) {
        if self.preemption == Preemption::Cooperative {
            self.wait(|| {
                let start = Instant::now();
                thread::park_timeout(PATIENCE);
                start.elapsed() >= PATIENCE
            });
        }
    }

    /// Sleeps while the gate is closed and the heartbeat continues. `sleep` returns whether it has
    /// lasted for all of [`PATIENCE`].
    fn wait(&self, sleep: impl Fn() -> bool) {
        let beats = || self.heartbeat.as_ref().map(|heartbeat| heartbeat.0.load(SeqCst));
        while self.is_closed.load(SeqCst) {
            let before = beats();
            if sleep() && before.is_some() && beats() == before {
                break;
            }
        }
    }
}

thread_local! {
    /// The gate of this thread, or null. It has no destructor, so a signal handler may read it.
    static GATE: Cell<*const Gate> = const { Cell::new(ptr::null()) };
}

/// Keeps a gate alive while [`GATE`] points to it.
struct Registration(Arc<Gate>);

impl Drop for Registration {
    fn drop(&mut self) {
        GATE.set(ptr::null());
    }
}

/// The signal handler. It uses only atomics and `nanosleep`, which are async-signal-safe.
#[allow(unsafe_code)]
extern "C" fn sleep_while_closed(_signal: libc::c_int) {
    // SAFETY: the pointer is null unless a `Registration` of the interrupted thread owns the gate.
    let Some(gate) = (unsafe { GATE.get().as_ref() }) else { return };
    // A nested signal only serves to end the sleep.
    if gate.is_asleep.swap(true, SeqCst) {
        return;
    }
    let patience = Timespec { tv_sec: 0, tv_nsec: PATIENCE.subsec_nanos().into() };
    gate.wait(|| matches!(nanosleep(&patience), NanosleepRelativeResult::Ok));
    gate.is_asleep.store(false, SeqCst);
}

#[allow(unsafe_code)]
fn install_handler() {
    static INSTALLED: Once = Once::new();
    // SAFETY: all-zero is a valid `sigaction`, and the handler is async-signal-safe.
    INSTALLED.call_once(|| unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        action.sa_sigaction = sleep_while_closed as extern "C" fn(libc::c_int) as usize;
        action.sa_flags = libc::SA_RESTART | libc::SA_NODEFER;
        libc::sigaction(libc::SIGURG, &raw const action, ptr::null_mut());
    });
}

/// Lets the calling thread receive the signal, whichever mask it has inherited.
#[allow(unsafe_code)]
fn unblock_signal() {
    // SAFETY: the set is initialised before it is used, and only this thread's mask changes.
    unsafe {
        let mut set: libc::sigset_t = mem::zeroed();
        libc::sigemptyset(&raw mut set);
        libc::sigaddset(&raw mut set, libc::SIGURG);
        libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const set, ptr::null_mut());
    }
}

/// A thread that can be suspended. If it is dropped, it is detached, and continues once its
/// heartbeat has stopped for [`PATIENCE`].
pub(super) struct Preemptible {
    handle: JoinHandle<()>,
    gate: Arc<Gate>,
}

impl Preemptible {
    /// Starts a thread, which is not suspended.
    pub(super) fn spawn(
        builder: Builder,
        gate: Arc<Gate>,
        work: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let registration = Registration(Arc::clone(&gate));
        let handle = builder.spawn(move || {
            let registration = registration;
            GATE.set(Arc::as_ptr(&registration.0));
            if registration.0.preemption == Preemption::Signal {
                unblock_signal();
            }
            work();
        })?;
        Ok(Self { handle, gate })
    }

    /// Suspends the thread unless it is asleep. Must be repeated as long as it is to stay so.
    pub(super) fn suspend(&self) {
        self.gate.is_closed.store(true, SeqCst);
        if self.gate.preemption == Preemption::Signal && !self.gate.is_asleep.load(SeqCst) {
            install_handler();
            self.signal();
        }
    }

    /// Lets the thread continue.
    pub(super) fn resume(&self) {
        if self.gate.is_closed.swap(false, SeqCst) {
            match self.gate.preemption {
                Preemption::Cooperative => self.handle.thread().unpark(),
                Preemption::Signal => self.signal(),
            }
        }
    }

    pub(super) fn is_finished(&self) -> bool {
        self.handle.is_finished()
    }

    /// Resumes the thread and waits for its end.
    pub(super) fn join(self) -> std::thread::Result<()> {
        self.resume();
        self.handle.join()
    }

    #[allow(unsafe_code)]
    fn signal(&self) {
        // SAFETY: the thread is neither joined nor detached, so its identifier is valid.
        unsafe { libc::pthread_kill(self.handle.as_pthread_t() as libc::pthread_t, libc::SIGURG) };
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Mutex, mpsc};

    use super::*;

    #[test]
    fn a_suspended_thread_does_not_keep_a_lock_from_its_scheduler() {
        let (lock, may_unlock) = (Arc::new(Mutex::new(0)), Arc::new(AtomicBool::new(false)));
        let ((sender, locked), shared) = (mpsc::channel(), (lock.clone(), may_unlock.clone()));
        let work = move || {
            let mut guard = shared.0.lock().unwrap();
            sender.send(()).unwrap();
            while !shared.1.load(SeqCst) {
                std::hint::spin_loop();
            }
            *guard = 1;
        };
        let gate = Gate::new(Preemption::Signal, &Heartbeat::default());
        let thread = Preemptible::spawn(Builder::new(), gate, work).unwrap();
        locked.recv().unwrap();
        while !thread.gate.is_asleep.load(SeqCst) {
            thread.suspend();
            std::thread::yield_now();
        }
        may_unlock.store(true, SeqCst);
        assert_eq!(*lock.lock().unwrap(), 1);
        thread.join().unwrap();
    }
}
