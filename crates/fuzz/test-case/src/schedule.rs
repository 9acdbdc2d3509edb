// SPDX-License-Identifier: Apache-2.0
//! The part of a test case that says when threads change and when a signal arrives.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// How a run deviates from the default schedule, in which threads take turns in a round and no
/// signal comes from outside.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Schedule {
    /// The further changes of threads, in ascending order.
    pub switches: Vec<Switch>,
    /// The signal from outside, if there is one.
    pub arrival: Option<Arrival>,
}

/// A change of threads.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Switch {
    /// The number of the switch point, counted from the start of the run.
    pub point: u64,
    /// Which of the other threads that can run goes on, counted cyclically from 0.
    pub choice: u8,
}

/// A signal that arrives as a call of the library returns. It has no effect unless it has a
/// handler then, and the calling thread does not block it. A call of [`Self::WAIT`] takes it instead.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Arrival {
    /// The number of the signal.
    pub signal: i32,
    /// The symbol that the program calls.
    pub function: Arc<str>,
    /// Which of the program's own calls of `function` it is, counted from 1.
    pub occurrence: u32,
}

impl Arrival {
    /// The function that waits for a blocked signal, which therefore arrives before the call returns.
    pub const WAIT: &str = "sigwait";
}
