// SPDX-License-Identifier: Apache-2.0
//! Locations whose reachability tells something about a harness, although it is no error.
//!
//! They are listed in [`Program::calls`] under names that no function has, so every transformation
//! keeps them. The marks of one construct have the same span. A mark that is missing is unreachable.

use crate::{NodeId, Program, Span};

/// What it means to reach a location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mark {
    /// An assumption is false, so the execution is discarded.
    Assumption,
    /// The same for an assumption with alternatives; the span is that of the last one.
    Alternative,
    /// The same for the precondition of an enforced contract.
    Precondition,
    /// A call is about to be replaced by a contract.
    ReplacedCall,
    /// The function with a coverage goal is entered.
    Cover,
    /// The condition that belongs to one of the other marks holds.
    Satisfied,
}

impl Mark {
    /// The marks of constructs that restrict the executions.
    pub const RESTRICTIONS: [Self; 4] =
        [Self::Assumption, Self::Alternative, Self::Precondition, Self::ReplacedCall];

    /// Its name in [`Program::calls`].
    pub fn name(self) -> &'static str {
        match self {
            Self::Assumption => "(assumption)",
            Self::Alternative => "(alternative)",
            Self::Precondition => "(precondition)",
            Self::ReplacedCall => "(replaced call)",
            Self::Cover => "(cover)",
            Self::Satisfied => "(satisfied)",
        }
    }

    /// Whether a name in [`Program::calls`] is that of a mark.
    pub fn is_name(name: &str) -> bool {
        name.starts_with('(')
    }

    /// Its locations in a program.
    pub fn sites(self, program: &Program) -> impl Iterator<Item = (NodeId, Span)> {
        let own = program.calls.iter().filter(move |(name, ..)| **name == *self.name());
        own.map(|&(_, node, span)| (node, span))
    }
}
