// SPDX-License-Identifier: Apache-2.0
//! The result of a test case on an earlier version of the program.

/// What the old version does on the test case of a failure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OldBehaviour {
    /// It runs to its end without that failure, so the test case is a regression.
    Passes,
    /// It has the same failure.
    FailsAlike,
    /// Its run ends at another failure.
    FailsElsewhere,
    /// Its run does not end, or the test case means something else to it.
    Unknown,
}
