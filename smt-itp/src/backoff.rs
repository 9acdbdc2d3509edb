// SPDX-License-Identifier: Apache-2.0
//! Exponential backoff for engines that keep failing.

/// Each consecutive failure, up to `MAX_FAILURES`, doubles the number of skipped opportunities.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Backoff<const MAX_FAILURES: u32> {
    failures: u32,
    wait: u32,
}

impl<const MAX_FAILURES: u32> Backoff<MAX_FAILURES> {
    /// Consumes one opportunity and returns whether to take it.
    pub(crate) fn is_due(&mut self) -> bool {
        let due = self.wait == 0;
        self.wait = self.wait.saturating_sub(1);
        due
    }

    pub(crate) fn record(&mut self, success: bool) {
        self.failures = if success { 0 } else { MAX_FAILURES.min(self.failures + 1) };
        self.wait = (1 << self.failures) / 4;
    }
}
