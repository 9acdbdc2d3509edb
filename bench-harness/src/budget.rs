// SPDX-License-Identifier: Apache-2.0
//! A bound on the CPU time of many runs together.

use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// The CPU time that is left. A run reserves its whole limit before it starts, so that parallel
/// runs do not count on the same remainder.
#[derive(Debug)]
pub(crate) struct Budget(Mutex<Duration>);

impl Budget {
    pub(crate) fn new(time: Duration) -> Self {
        Self(Mutex::new(time))
    }

    /// Reserves `time` if that much is left, and returns whether it was.
    pub(crate) fn reserve(&self, time: Duration) -> bool {
        let mut left = self.left();
        let Some(rest) = left.checked_sub(time) else { return false };
        *left = rest;
        true
    }

    /// Replaces a reservation by the time that its run has used.
    pub(crate) fn charge(&self, reserved: Duration, used: Duration) {
        let mut left = self.left();
        *left = left.saturating_add(reserved).saturating_sub(used);
    }

    fn left(&self) -> MutexGuard<'_, Duration> {
        self.0.lock().expect("workers do not panic")
    }
}
