// SPDX-License-Identifier: Apache-2.0
//! Interrupts the calls into one Z3 context when their run is cancelled.
//!
//! While a call runs, a thread polls its interrupt flag. `Z3_interrupt` is lost if the search has not
//! started, so it is repeated until the call returns. Polling continues briefly after a call, which
//! saves wake-ups in a series of short calls.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use z3_sys::{Z3_context, Z3_interrupt};

/// The interval at which the watchdog thread polls the interrupt flag.
const PERIOD: Duration = Duration::from_millis(4);
/// Idle periods before the thread goes to sleep.
const IDLE: u32 = 25;

#[derive(Default)]
struct State {
    /// The interrupt flag of the running call, if there is one.
    active: Option<Arc<AtomicBool>>,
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

/// A background thread that interrupts the running Z3 call of one context once the call's interrupt
/// flag is set.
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

    /// Runs a call, and interrupts it once `flag` is set.
    pub(crate) fn guard<T>(&self, flag: &Arc<AtomicBool>, call: impl FnOnce() -> T) -> T {
        let mut state = self.shared.lock();
        state.active = Some(Arc::clone(flag));
        if !std::mem::replace(&mut state.polling, true) {
            self.shared.wake.notify_one();
        }
        drop(state);
        self.thread.get_or_init(|| {
            let (handle, shared) = (Handle(self.context), Arc::clone(&self.shared));
            std::thread::spawn(move || watch(&handle, &shared))
        });
        let result = call();
        self.shared.lock().active = None;
        result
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
        if let Some(flag) = &state.active {
            idle = 0;
            if flag.load(Ordering::Relaxed) {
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
