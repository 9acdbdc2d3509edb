// SPDX-License-Identifier: Apache-2.0
//! Candidates for the ranking functions of loops and recursions (Floyd, 1967).
//!
//! A value of a machine type cannot decrease or increase for ever. So `while (at < size) at += step` ends if
//! each iteration increases `at`, and no bound is needed: a wrap-around is a step in the wrong direction.
//! A *probe* is a guard that fails after such a step. It changes no execution, and no user sees it.

use std::fmt;

use crate::checked::CheckedModule;
use crate::ids::VarId;
use crate::ir::Span;

/// The description of the unmodelled value that stands for a read of a volatile object, which a
/// loop may be polling.
pub const POLL: &str = "a volatile access";

/// The data for termination checks of a module's loops and recursions, collected before any
/// analysis: guessed ranking functions, and the loops that wait for input.
#[derive(Clone, Default, Debug)]
pub struct Cycles {
    /// The candidates for the cycles' ranking functions, the simplest first.
    pub rankings: Vec<Ranking>,
    /// The loops that end only if their input lets them.
    pub waiting: Vec<Span>,
    /// The text of each [`TermId`].
    pub terms: Vec<String>,
}

/// Identifies a term of a `decreases` clause, as an index into `Cycles::terms`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TermId(pub usize);

/// Identifies a loop, a cycle of jumps or a recursive function whose termination is checked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CycleId(pub u32);

/// Identifies a probe: a condition that relates two iterations of a cycle. The probe has a guard on
/// each path around the cycle.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ProbeId(pub u32);

/// A value that may change from one iteration to the next. For a pointer it is the offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Quantity {
    /// A variable.
    Variable(VarId),
    /// The object that is accessed at the given span.
    Lvalue(Span),
    /// The first variable minus the second.
    Difference(VarId, VarId),
    /// The sum of two variables.
    Sum(VarId, VarId),
    /// A term that the user has stated in a `decreases` clause.
    Stated(TermId),
}

/// How a quantity changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Direction {
    /// The quantity becomes smaller.
    Decreases,
    /// The quantity becomes greater.
    Increases,
}

impl fmt::Display for Direction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Decreases => "decreases",
            Self::Increases => "increases",
        })
    }
}

/// A candidate for a lexicographic ranking function.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Ranking {
    /// The cycle that terminates if the candidate is a ranking function.
    pub cycle: CycleId,
    /// The quantities in lexicographic order. In each iteration at least one quantity must change,
    /// and the first that changes must do so in its direction.
    pub components: Vec<(Quantity, Direction)>,
    /// The probes that test the candidate. If none of them can fail, the candidate is a ranking
    /// function.
    pub probes: Vec<ProbeId>,
}

impl Ranking {
    /// A phrase such as "`at` increases, or else `state` decreases".
    pub fn describe(&self, checked: &CheckedModule) -> String {
        let name = |var: VarId| {
            let var = checked.var(var);
            let name = crate::source_name(&var.name);
            let member = var.member.as_deref().filter(|member| !name.ends_with(member));
            format!("{name}{}", member.unwrap_or_default())
        };
        let phrase = |&(quantity, direction): &(Quantity, Direction)| {
            let text = match quantity {
                Quantity::Variable(var) => name(var),
                Quantity::Lvalue(span) => {
                    Vec::from_iter(checked.text(span).split_whitespace()).join(" ")
                }
                Quantity::Difference(one, other) => format!("{} - {}", name(one), name(other)),
                Quantity::Sum(one, other) => format!("{} + {}", name(one), name(other)),
                Quantity::Stated(TermId(at)) => checked.cycles.terms[at].clone(),
            };
            format!("`{text}` {direction}")
        };
        Vec::from_iter(self.components.iter().map(phrase)).join(", or else ")
    }
}
