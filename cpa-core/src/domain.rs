// SPDX-License-Identifier: Apache-2.0
//! Abstract domains (Cousot and Cousot, 1977), whichever algorithm runs them.
//!
//! A [`Domain`] is a lattice of states with a transfer relation. [`DomainCpa`] makes it a
//! [`Cpa`](crate::Cpa). The iterator of `algo-absint` needs a few more abilities, which together are
//! [`Interpretable`]; most domains get them by implementing [`Simple`].
//!
//! | Items | Role |
//! |---|---|
//! | [`Cfg`], [`Env`] | the code that is analysed; what a transfer may use besides its state |
//! | [`Query`], [`Product`] | questions between domains; two domains that ask each other |
//! | [`Unknown`], [`Globals`] | flow-insensitive facts that any domain reads and extends |
//! | [`Passes`], [`Candidates`], [`Summaries`], [`Modular`], [`Parallel`] | the abilities for the iterator |
//! | [`Units`], [`Schedule`] | for a domain that keeps the states at the entries and exits of functions itself; which of them it must analyse again |
//! | [`DomainCpa`], [`DomainReducer`] | a domain under CPA++ and BAM |
//! | [`Resumable`] | what those algorithms need from a domain for modules |

mod abilities;
mod adapter;
mod alarms;
mod cfg;
mod globals;
mod product;
mod query;
mod schedule;
mod simple;
mod units;

use std::fmt::Debug;

use cfa::{EdgeId, FuncId, Step, VarId};

pub use self::abilities::{
    CallKey, Candidates, Detail, Interpretable, Modular, Parallel, Passes, Resumable, Round,
    Setting, Summaries,
};
pub use self::adapter::{DomainCpa, DomainReducer, Reached};
pub use self::alarms::{Alarms, Cause, Known, Loss, Origin};
pub use self::cfg::{Cfg, operands};
pub use self::globals::{Globals, Lattice, Unknown};
pub use self::product::Product;
pub use self::query::{Bounds, Query, Question};
pub use self::schedule::{AdoptedAnalyses, Readers, Schedule};
pub use self::simple::Simple;
pub use self::units::{Merged, ParallelUnits, Unit, Units};
use crate::PartitionKey;

/// An abstract domain for one program. The value holds all that its states share, so that a state is
/// plain data.
pub trait Domain {
    /// A short name for options and messages.
    const NAME: &'static str;
    /// A set of concrete states at one location, with the variables of the active calls.
    type State: Clone + Debug + Send + Sync + 'static;

    /// The code that is analysed. Steps and variables refer to it.
    fn cfg(&self) -> &Cfg;

    /// The abstract state that includes all concrete states. It is the starting point for a
    /// function that is analysed without its callers.
    fn top(&mut self) -> Self::State;

    /// Over-approximates the states at the start of the program, before its initialisers.
    fn initial(&mut self) -> Self::State {
        self.top()
    }

    /// Appends states that together over-approximate the successors along a step.
    ///
    /// After [`Step::Enter`], the locals of the callee other than its parameters have any values.
    /// After [`Step::Leave`] the callee may still be active, by recursion. An unsupported construct
    /// may change everything.
    fn post(
        &mut self,
        env: &mut Env<'_>,
        state: Self::State,
        step: Step,
        next: &mut Vec<Self::State>,
    );

    /// The successors along both assumptions of a branch, the false one first. Override it to
    /// evaluate the condition only once.
    fn branch(
        &mut self,
        env: &mut Env<'_>,
        state: Self::State,
        [no, yes]: [EdgeId; 2],
        next: &mut [Vec<Self::State>; 2],
    ) {
        self.post(env, state.clone(), Step::Edge(no), &mut next[0]);
        self.post(env, state, Step::Edge(yes), &mut next[1]);
    }

    /// The partial order. `true` must imply inclusion.
    fn leq(&mut self, lesser: &Self::State, greater: &Self::State) -> bool;

    /// An upper bound of two states.
    fn join(&mut self, one: Self::State, other: Self::State) -> Self::State;

    /// An upper bound of `old` and `new`, where `earlier` counts the widenings that have produced
    /// `old`. Iterated widening must stabilise; the default does so in a lattice of finite height.
    fn widen(&mut self, old: Self::State, new: Self::State, _earlier: u32) -> Self::State {
        self.join(old, new)
    }

    /// The key by which trace partitioning groups a state. States with different keys are not
    /// joined while the limit on their number allows (Rival and Mauborgne, *The Trace Partitioning
    /// Abstract Domain*, 2007). Any key is sound.
    fn key(&self, _state: &Self::State, _level: Level) -> PartitionKey {
        PartitionKey::NONE
    }

    /// Answers another domain's question about a state, if it is of a kind that this one knows.
    fn ask(&self, _state: &Self::State, _question: &mut Question<'_>) {}

    /// May forget the local variables of the innermost function other than the `live` ones, which
    /// are in ascending order.
    fn forget_dead(&self, _state: &mut Self::State, _func: FuncId, _live: &[VarId]) {}
}

/// How finely [`Domain::key`] partitions. Each level makes all the distinctions that the later
/// levels make.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Level {
    /// Partitions states by the values of flags, and by whether pointers are null.
    Flags,
    /// Partitions states by the values of temporaries, such as the results of calls.
    Results,
    /// Partitions by the states of the program's state machines. Each such state gets a separate
    /// loop invariant.
    Modes,
}

/// What a transfer may use besides its state.
pub struct Env<'a> {
    /// The edges of the active calls, outermost first; empty if the algorithm does not track them.
    /// A summary serves other calls too, so a domain may use these edges only to choose among sound
    /// results.
    pub calls: &'a [EdgeId],
    /// The flow-insensitive unknowns.
    pub globals: &'a mut Globals,
    /// Receives the faults that may occur in the step.
    pub alarms: &'a mut dyn Alarms,
    /// Puts a question to the other domains of a product.
    others: &'a dyn Fn(&mut Question<'_>),
}

impl<'a> Env<'a> {
    /// The environment of a domain that runs alone.
    pub fn new(calls: &'a [EdgeId], globals: &'a mut Globals, alarms: &'a mut dyn Alarms) -> Self {
        Self { calls, globals, alarms, others: &|_| {} }
    }

    /// What the other domains of a product know about the state before the step, if anything.
    pub fn ask<Q: Query>(&self, query: &Q) -> Option<Q::Answer> {
        Question::put(query, self.others)
    }
}
