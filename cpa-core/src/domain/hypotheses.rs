// SPDX-License-Identifier: Apache-2.0
//! Facts that an analysis assumes on trial, to find out which checks are open for lack of them.

use std::collections::BTreeSet;
use std::fmt;

use cfa::{EdgeId, VarId};
use numeric::Interval;

/// What is assumed of a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Claim {
    /// The number lies in the interval.
    Within(Interval),
    /// The pointer is neither null nor uninitialised.
    NotNull,
    /// The pointer is not uninitialised, but may be null.
    Initialised,
    /// The pointer does not dangle.
    Live,
}

/// An unproved fact about a program, such as "`top` is between 0 and 199".
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Hypothesis {
    /// No allocation fails.
    AllocationsSucceed,
    /// A claim holds whenever a global variable or a member is read.
    OfValue {
        /// How the source spells the variable or member.
        name: String,
        /// The variable, unless the value is in memory.
        variable: Option<VarId>,
        /// The loads of a value in memory.
        loads: BTreeSet<EdgeId>,
        /// What holds.
        claim: Claim,
    },
}

impl fmt::Display for Hypothesis {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::OfValue { name, claim, .. } = self else {
            return out.write_str("no allocation fails");
        };
        match claim {
            Claim::Within(Interval { low, high }) => {
                write!(out, "`{name}` is between {low} and {high}")
            }
            Claim::NotNull => write!(out, "`{name}` is set and is not null"),
            Claim::Initialised => write!(out, "`{name}` is set"),
            Claim::Live => write!(out, "`{name}` does not point to a dead object"),
        }
    }
}
