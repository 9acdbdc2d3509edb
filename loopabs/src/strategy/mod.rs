// SPDX-License-Identifier: Apache-2.0
//! The strategies, one file each. Why they are sound is written in `SOUNDNESS.md`.

mod extrapolation;
mod havoc;
mod invariant;
pub(crate) mod memory;
mod naive;
mod output;
mod phases;

use std::fmt;

use cfa::SiteKind;

use crate::context::Site;
use crate::summary::{Guard, Stmt, Summary};

/// A loop abstraction strategy.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Strategy {
    /// No abstraction: the original loop is kept.
    Base,
    /// Phase extrapolation: accelerates each path through the body, then the loop itself.
    Phases,
    /// Havocs what the loop modifies, assumes a given loop invariant, and then executes the last
    /// iteration.
    Invariant,
    /// Output abstraction: accelerates the induction variables, then the last iteration.
    Output,
    /// Constant extrapolation: replaces the loop by assignments of the final values, which are
    /// computed in closed form.
    Constant,
    /// Havocs what the loop modifies, and then executes the last iteration.
    Naive,
    /// Havocs what the loop modifies, and assumes that the loop condition is false.
    Havoc,
    /// Memory abstraction: any iteration, with a frame and an invariant that are guessed and
    /// asserted; see [`crate::Augmented::with_guesses`] and [`crate::Loops::with_memory`].
    Memory,
}

impl Strategy {
    /// The strategies that make no guesses, from the most precise to the most abstract in the default
    /// order.
    pub const ALL: [Strategy; 7] = [
        Strategy::Base,
        Strategy::Phases,
        Strategy::Invariant,
        Strategy::Output,
        Strategy::Constant,
        Strategy::Naive,
        Strategy::Havoc,
    ];

    /// The letter that abbreviates the strategy, as in Beyer, Lingsch Rosenfeld and Spiessl (2022)
    /// if the paper has one.
    pub fn letter(self) -> char {
        match self {
            Strategy::Base => 'b',
            Strategy::Phases => 'p',
            Strategy::Invariant => 'i',
            Strategy::Output => 'o',
            Strategy::Constant => 'c',
            Strategy::Naive => 'n',
            Strategy::Havoc => 'h',
            Strategy::Memory => 'm',
        }
    }

    /// The name for people and file names.
    pub fn name(self) -> &'static str {
        match self {
            Strategy::Base => "base",
            Strategy::Phases => "phases",
            Strategy::Invariant => "invariant",
            Strategy::Output => "output",
            Strategy::Constant => "constant",
            Strategy::Naive => "naive",
            Strategy::Havoc => "havoc",
            Strategy::Memory => "memory",
        }
    }

    /// The strategy that has a letter or name.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().chain([Strategy::Memory]).find(|strategy| strategy.is_named(text))
    }

    /// Whether `text` is the strategy's letter or name.
    fn is_named(self, text: &str) -> bool {
        text == self.name() || text == self.letter().to_string()
    }

    /// The summary that the strategy puts in place of a loop, or why the strategy does not apply.
    pub(crate) fn apply(self, site: &Site<'_>) -> Result<Summary, String> {
        match self {
            Strategy::Base => Ok(Summary::identity()),
            Strategy::Phases => phases::apply(site),
            Strategy::Invariant => invariant::apply(site),
            Strategy::Output => output::apply(site),
            Strategy::Constant => extrapolation::apply(site),
            Strategy::Naive => naive::apply(site),
            Strategy::Havoc => havoc::apply(site),
            Strategy::Memory => Err("memory abstraction has no summary".to_owned()),
        }
    }
}

impl fmt::Display for Strategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.letter())
    }
}

/// Wraps `block` in an `if` on the loop condition. For a `do` loop, which is always entered,
/// returns `block` itself.
fn if_entered(site: &Site<'_>, block: Vec<Stmt>) -> Vec<Stmt> {
    match site.statement.kind {
        SiteKind::While | SiteKind::For => vec![Stmt::If(Guard::LoopCondition, block, Vec::new())],
        SiteKind::DoWhile | SiteKind::Goto { .. } => block,
    }
}

/// The statements that havoc everything that the loop modifies, or the reason why that is
/// impossible.
fn havoc_modified(site: &Site<'_>) -> Result<Vec<Stmt>, String> {
    Ok(site.modified()?.into_iter().map(Stmt::Havoc).collect())
}

/// The statements for the last iteration of a loop: assume the condition (except for `do`), execute
/// the body and the step once, and assume that the condition is false.
fn last_iteration(site: &Site<'_>) -> Vec<Stmt> {
    match site.statement.kind {
        SiteKind::While | SiteKind::For => {
            vec![Stmt::Assume(Guard::LoopCondition, true), Stmt::LastIteration]
        }
        SiteKind::DoWhile | SiteKind::Goto { .. } => vec![Stmt::LastIteration],
    }
}
