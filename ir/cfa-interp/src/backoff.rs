// SPDX-License-Identifier: Apache-2.0
//! When to attempt loop acceleration.

/// Back jumps before the first attempt at acceleration.
const INITIAL_DELAY: u64 = 1 << 12;
/// The maximum number of back jumps between two attempts at loop acceleration.
const MAX_DELAY: u64 = 1 << 20;
/// The number of back jumps between a successful loop acceleration and the next attempt.
const DELAY_AFTER_SUCCESS: u64 = 1 << 6;
/// The number of quick retries after loop acceleration has failed, before the delay is doubled. The
/// retries are `RETRY_DELAY` back jumps apart, so that some reach an enclosing loop.
const RETRIES: u32 = 32;
const RETRY_DELAY: u64 = 6;

/// Schedules attempts at acceleration with exponential back-off.
pub(crate) struct Backoff {
    /// Back jumps until the next attempt.
    pub(crate) until_next: u64,
    /// The current back-off, in back jumps.
    distance: u64,
    /// The remaining quick retries.
    retries: u32,
    /// The program counters of recent failures.
    pub(crate) failed: Vec<usize>,
}

impl Backoff {
    pub(crate) fn new() -> Self {
        Backoff {
            until_next: INITIAL_DELAY,
            distance: INITIAL_DELAY,
            retries: RETRIES,
            failed: Vec::new(),
        }
    }

    /// Records whether loop acceleration at the program counter `pc` succeeded, and sets the delay
    /// until the next attempt.
    pub(crate) fn record(&mut self, pc: usize, succeeded: bool) {
        if succeeded {
            *self = Backoff {
                until_next: DELAY_AFTER_SUCCESS,
                distance: DELAY_AFTER_SUCCESS,
                ..Backoff::new()
            };
            return;
        }
        self.failed.push(pc);
        self.until_next = RETRY_DELAY;
        match self.retries.checked_sub(1) {
            Some(retries) => self.retries = retries,
            None => {
                let distance = (self.distance * 2).min(MAX_DELAY);
                *self = Backoff { until_next: distance, distance, ..Backoff::new() };
            }
        }
    }
}
