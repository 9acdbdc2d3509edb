// SPDX-License-Identifier: Apache-2.0
//! Locations whose reachability matters, although the source has no check there.
//!
//! They are listed in [`Program::marks`], which every transformation keeps. The marks of one
//! construct have the same span. A mark that is missing is unreachable.

use std::fmt;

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
    /// The condition that belongs to one of the marks above holds.
    Satisfied,
    /// A proof obligation of the summary of a loop fails.
    Obligation,
}

impl Mark {
    /// The marks of constructs that restrict the executions.
    pub const RESTRICTIONS: [Self; 4] =
        [Self::Assumption, Self::Alternative, Self::Precondition, Self::ReplacedCall];

    /// Its locations in a program.
    pub fn sites(self, program: &Program) -> impl Iterator<Item = (NodeId, Span)> {
        let own = program.marks.iter().filter(move |&&(mark, ..)| mark == self);
        own.map(|&(_, node, span)| (node, span))
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Assumption => f.write_str("assumption"),
            Self::Alternative => f.write_str("alternative"),
            Self::Precondition => f.write_str("precondition"),
            Self::ReplacedCall => f.write_str("replaced call"),
            Self::Cover => f.write_str("cover"),
            Self::Satisfied => f.write_str("satisfied"),
            Self::Obligation => f.write_str("proof obligation"),
        }
    }
}
