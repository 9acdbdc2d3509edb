// SPDX-License-Identifier: Apache-2.0
//! Locations whose reachability matters, although the source has no check there.
//!
//! They are listed in [`Program::marks`], which every transformation keeps. The marks of one
//! construct have the same span. A mark that is missing is unreachable.

use std::fmt;

use crate::{CheckedModule, NodeId, PointId, Program, Span};

/// A tag on a location that says what it means for an execution to reach the location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mark {
    /// An assumption is false, so the execution is discarded.
    Assumption,
    /// An assumption with alternatives is false, so the execution is discarded. The span is that of
    /// the last alternative.
    Alternative,
    /// The precondition of an enforced contract is false, so the execution is discarded.
    Precondition,
    /// A call is about to be replaced by a contract.
    ReplacedCall,
    /// The function with a coverage goal is entered.
    Cover,
    /// The condition that belongs to another mark, such as an assumption or a coverage goal, holds.
    Satisfied,
    /// A proof obligation of the summary of a loop fails.
    Obligation,
    /// The one iteration that stands for a loop with a contract begins.
    IterationStart,
    /// The one iteration that stands for a loop with a contract ends, where the loop would repeat.
    IterationEnd,
}

impl Mark {
    /// The marks of constructs that restrict the executions.
    pub const RESTRICTIONS: [Self; 4] =
        [Self::Assumption, Self::Alternative, Self::Precondition, Self::ReplacedCall];

    /// The locations in `program` that have this mark, with their spans.
    pub fn sites(self, program: &Program) -> impl Iterator<Item = (NodeId, Span)> {
        let own = program.marks.iter().filter(move |&&(mark, ..)| mark == self);
        own.map(|&(_, node, span)| (node, span))
    }

    /// The points in `checked` that have this mark, with their spans.
    pub fn points(self, checked: &CheckedModule) -> impl Iterator<Item = (PointId, Span)> {
        let own = checked.marks.iter().filter(move |&&(mark, ..)| mark == self);
        own.map(|&(_, point, span)| (point, span))
    }
}

/// The back edges that were removed when loops with contracts were replaced by one iteration, as
/// pairs of source and destination, found from the `marks` of a module or a program. Effects of an
/// iteration that its contract does not describe still flow along these edges.
pub fn cut_edges<Place: Copy>(marks: &[(Mark, Place, Span)]) -> Vec<(Place, Place)> {
    let with_mark = |wanted| marks.iter().filter(move |&&(mark, ..)| mark == wanted);
    let mut edges = Vec::new();
    for &(_, end, span) in with_mark(Mark::IterationEnd) {
        let starts = with_mark(Mark::IterationStart).filter(|&&(.., own)| own == span);
        edges.extend(starts.map(|&(_, start, _)| (end, start)));
    }
    edges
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
            Self::IterationStart => f.write_str("start of an iteration"),
            Self::IterationEnd => f.write_str("end of an iteration"),
        }
    }
}
