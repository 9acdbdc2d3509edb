// SPDX-License-Identifier: Apache-2.0
//! Timeouts and interrupts for the calls into one Z3 context.
//!
//! While a limited call runs, a thread polls its deadline and interrupt flag. `Z3_interrupt` is
//! lost if the search has not started, so it is repeated until the call returns. Polling continues
//! briefly after a call, which saves wake-ups in a series of short calls. Z3's own `timeout` would
//! need a parameter update per call and cannot observe the flag.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use z3_sys::{Z3_context, Z3_interrupt};

use smt::Error;
use smt::solver::Deadline;
use smt::solver::Limits;

/// The polling interval.
const PERIOD: Duration = Duration::from_millis(4);
/// Idle periods before the thread goes to sleep.
const IDLE: u32 = 25;

/// The limits of a running call, in a form that other threads can poll.
#[derive(Clone)]
pub(crate) struct StopCondition {
    deadline: Option<Deadline>,
    flag: Option<Arc<AtomicBool>>,
}

impl StopCondition {
    /// The condition for a call that starts now, on this thread.
    pub(crate) fn new(limits: &Limits, timeout: Option<Duration>) -> Self {
        Self { deadline: timeout.and_then(Deadline::after), flag: limits.interrupt.clone() }
    }

    /// Why the call must stop, if it must.
    pub(crate) fn cause(&self) -> Option<Error> {
        if self.flag.as_ref().is_some_and(|flag| flag.load(Ordering::Relaxed)) {
            return Some(Error::GaveUp("interrupted".to_owned()));
        }
        self.deadline?.is_over().then(|| Error::GaveUp("timeout".to_owned()))
    }
}

#[derive(Default)]
struct State {
    /// The stop condition of the running call, if there is one.
    active: Option<StopCondition>,
    cause: Option<Error>,
    /// The thread is polling and needs no notification.
    polling: bool,
    quit: bool,
}

struct Shared {
    state: Mutex<State>,
    wake: Condvar,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The watchdog thread's handle on the context.
struct Handle(Z3_context);

// SAFETY: the thread only calls `Z3_interrupt`, which Z3 allows from any thread, and ends before
// the context does.
unsafe impl Send for Handle {}

/// The watchdog of one context.
pub(crate) struct Watchdog {
    context: Z3_context,
    shared: Arc<Shared>,
    thread: std::cell::OnceCell<JoinHandle<()>>,
}

impl Watchdog {
    pub(crate) fn new(context: Z3_context) -> Self {
        let shared = Arc::new(Shared { state: Mutex::default(), wake: Condvar::new() });
        Watchdog { context, shared, thread: std::cell::OnceCell::new() }
    }

    /// Runs a call and returns its result with the cause of any interrupt. Fails without calling if
    /// the limits are already exhausted.
    pub(crate) fn guard<T>(
        &self,
        limits: &Limits,
        call: impl FnOnce() -> T,
    ) -> Result<(T, Option<Error>), Error> {
        if limits.interrupted() {
            return Err(Error::GaveUp("interrupted".to_owned()));
        }
        let timeout = limits.time_for_call();
        match timeout {
            Some(Duration::ZERO) => return Err(Error::GaveUp("timeout".to_owned())),
            None if limits.interrupt.is_none() => return Ok((call(), None)),
            _ => {}
        }
        let mut state = self.shared.lock();
        state.active = Some(StopCondition::new(limits, timeout));
        if !std::mem::replace(&mut state.polling, true) {
            self.shared.wake.notify_one();
        }
        drop(state);
        self.thread.get_or_init(|| {
            let (handle, shared) = (Handle(self.context), Arc::clone(&self.shared));
            std::thread::spawn(move || watch(&handle, &shared))
        });
        let result = call();
        let mut state = self.shared.lock();
        state.active = None;
        Ok((result, state.cause.take()))
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        self.shared.lock().quit = true;
        self.shared.wake.notify_one();
        if let Some(thread) = self.thread.take() {
            // A panic of the thread has already been reported.
            let _ = thread.join();
        }
    }
}

fn watch(context: &Handle, shared: &Shared) {
    let mut idle = 0;
    let mut state = shared.lock();
    while !state.quit {
        if let Some(stop) = &state.active {
            idle = 0;
            if let Some(cause) = stop.cause() {
                state.cause.get_or_insert(cause);
                // SAFETY: see `Handle`. The state is locked, so the call has not been declared
                // finished.
                unsafe { Z3_interrupt(context.0) };
            }
        } else {
            idle += 1;
        }
        if idle > IDLE {
            state.polling = false;
            state = shared.wake.wait(state).unwrap_or_else(PoisonError::into_inner);
            idle = 0;
        } else {
            state =
                shared.wake.wait_timeout(state, PERIOD).unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}
