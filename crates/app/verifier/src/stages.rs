// SPDX-License-Identifier: Apache-2.0
//! The kinds of stages, and the one place where a new kind is registered.
//!
//! Each module implements [`Schedulable`] for the private state of its stage. What other stages or the
//! result need is in the [`Run`](crate::run::Run).

pub(crate) mod campaign;
pub(crate) mod induction;
pub(crate) mod passes;
pub(crate) mod search;
mod suggestions;

use serde::Deserialize;

use crate::scheduler::Schedulable;

/// What a stage does.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// The passes of abstract interpretation with the memory domain, on the whole module.
    Passes,
    /// The fuzzing campaign, which runs the program on test cases.
    Campaign,
    /// The proof by induction over a sequence of calls.
    Induction,
    /// Searches groups of checks with the engines of the schedule, each group on its own slice.
    #[default]
    Search,
    /// Tries out candidate invariants, once the result is complete.
    Suggestions,
}

impl Kind {
    /// A stage of this kind that has not started.
    pub(crate) fn instantiate<'a>(self) -> Box<dyn Schedulable<'a> + 'a> {
        match self {
            Self::Passes => Box::new(passes::Passes::default()),
            Self::Campaign => Box::new(campaign::Campaign::default()),
            Self::Induction => Box::new(induction::Induction::default()),
            Self::Search => Box::new(search::Search::default()),
            Self::Suggestions => Box::new(suggestions::Suggestions),
        }
    }
}
