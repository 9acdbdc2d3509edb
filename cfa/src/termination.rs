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

/// The unmodelled value that stands for a read of a volatile object, which a loop may be waiting for.
pub const POLL: &str = "a volatile access";

/// What is known about the cycles of a module before any analysis.
#[derive(Clone, Default, Debug)]
pub struct Cycles {
    /// The candidates for their ranking functions, the simplest first.
    pub rankings: Vec<Ranking>,
    /// The loops that end only if their input lets them.
    pub waiting: Vec<Span>,
    /// The text of each [`TermId`].
    pub terms: Vec<String>,
}

/// The number of a term of a clause `decreases`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TermId(pub usize);

/// The number of a loop, a cycle of jumps or a recursive function.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CycleId(pub u32);

/// The number of a condition between two iterations of a cycle. It has a guard on each way around that.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ProbeId(pub u32);

/// A value that may change from one iteration to the next. For a pointer it is the offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Quantity {
    /// A variable.
    Variable(VarId),
    /// The object that is accessed here.
    Lvalue(Span),
    /// The first variable minus the second.
    Difference(VarId, VarId),
    /// The sum of two variables.
    Sum(VarId, VarId),
    /// What the user has stated.
    Stated(TermId),
}

/// How a quantity changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Direction {
    /// It becomes smaller.
    Decreases,
    /// It becomes greater.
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
    /// The cycle that ends if it is one.
    pub cycle: CycleId,
    /// In each iteration, the first of these that changes at all does so in its direction, and one does.
    pub components: Vec<(Quantity, Direction)>,
    /// That holds if none of these fails.
    pub probes: Vec<ProbeId>,
}

impl Ranking {
    /// A phrase such as "`at` increases, or else `state` decreases".
    pub fn describe(&self, checked: &CheckedModule) -> String {
        let name = |var: VarId| {
            let var = checked.var(var);
            let qualified = var.name.split('#').next().unwrap_or_default();
            let name = qualified.rsplit("::").next().unwrap_or_default();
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
