// SPDX-License-Identifier: Apache-2.0
//! SIGINT and SIGTERM. They are passed on to the running proofs, which then report what they know.

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use signal_hook::consts::{SIGINT, SIGTERM};

/// How often a proof that runs looks for a signal.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A shared flag that records the arrival of SIGINT or SIGTERM.
pub struct Interruption(Arc<AtomicUsize>);

impl Interruption {
    /// Installs handlers for SIGINT and SIGTERM, and returns the flag that they set.
    ///
    /// # Errors
    /// If the system refuses them.
    pub fn watch() -> Result<Self, String> {
        let signal = Arc::new(AtomicUsize::new(0));
        for number in [SIGINT, SIGTERM] {
            signal_hook::flag::register_usize(number, Arc::clone(&signal), number as usize)
                .map_err(|error| format!("cannot handle signals: {error}"))?;
        }
        Ok(Self(signal))
    }

    /// 128 plus the number of the received signal, as in a shell; `None` if no signal has arrived.
    pub fn exit_code(&self) -> Option<u8> {
        (self.signal() != 0).then(|| 128 + self.signal() as u8)
    }

    /// The number of the signal; 0 if there has been none.
    pub fn signal(&self) -> i32 {
        self.0.load(Ordering::Relaxed) as i32
    }

    /// Runs `read`, which waits for the process with the ID `child`. If SIGINT or SIGTERM arrives
    /// meanwhile, sends SIGTERM to that process.
    pub fn passed_on<T>(&self, child: u32, read: impl FnOnce() -> T) -> T {
        // It may have ended already.
        let terminate =
            || _ = Pid::from_raw(child as i32).map(|pid| kill_process(pid, Signal::TERM));
        self.stopping(terminate, read)
    }

    /// Runs `work`. Once SIGINT or SIGTERM has arrived, calls `stop` again and again until it ends.
    pub fn stopping<T>(&self, stop: impl Fn() + Send, work: impl FnOnce() -> T) -> T {
        let (is_working, has_ended) = mpsc::channel::<()>();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                while has_ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    if self.signal() != 0 {
                        stop();
                    }
                }
            });
            let result = work();
            drop(is_working);
            result
        })
    }
}

/// Whether `status` says that the verifier has written a result after SIGINT or SIGTERM.
pub(crate) fn was_interrupted(status: ExitStatus) -> bool {
    [SIGINT, SIGTERM].iter().any(|number| status.code() == Some(128 + number))
}

/// Whether `status` says that a signal has ended the verifier, with or without a result.
pub fn was_killed(status: ExitStatus) -> bool {
    status.signal().is_some() || was_interrupted(status)
}
