// SPDX-License-Identifier: Apache-2.0
//! Abstract domains (Cousot and Cousot, 1977), whichever algorithm runs them.
//!
//! A [`Domain`] is a lattice of states with a transfer relation. [`DomainCpa`] makes it a
//! [`Cpa`](crate::Cpa). The abstract interpreter, `algo-absint`, also needs [`Passes`] and [`Calls`].
//! Most domains get the latter by implementing [`Simple`].
//!
//! | Items | Role |
//! |---|---|
//! | [`Cfg`], [`Env`] | the code that is analysed; what a transfer may use besides its state |
//! | [`Passes`] | the start of a pass, and the export of its results |
//! | [`Calls`], [`Simple`] | how states enter and leave a function that is analysed as a [`Unit`] |
//! | [`Unknowns`], [`Schedule`] | flow-insensitive facts; which units have read them |
//! | [`Estimates`] | the values that an earlier analysis has found |
//! | [`Persistent`] | how unknowns are saved |
//! | [`DomainCpa`], [`DomainReducer`] | a domain under CPA++ and BAM |

mod adapter;
mod alarms;
mod calls;
mod cfg;
mod estimates;
mod hypotheses;
mod passes;
mod schedule;
mod simple;
mod spills;
mod unknowns;

use std::fmt::Debug;

use cfa::{EdgeId, FuncId, Step, VarId};

pub use self::adapter::{DomainCpa, DomainReducer, Reached};
pub use self::alarms::{Alarms, Cause, Known, Loss, Origin};
pub use self::calls::{Call, Calls, Unit};
pub use self::cfg::{Cfg, operands};
pub use self::estimates::{Estimate, Estimates, LeastExtent};
pub use self::hypotheses::{Claim, Hypothesis};
pub use self::passes::{Detail, Interpretable, Passes};
pub use self::schedule::{Analysis, Readers, Schedule};
pub use self::simple::{Exits, Simple};
pub use self::spills::{Spill, Spills, Use};
pub use self::unknowns::{Dependences, Persistent, Premises, UnitStates, Unknowns};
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
    /// Only the calls within the current [`Unit`] are listed.
    pub calls: &'a [EdgeId],
    /// Receives the faults that may occur in the step.
    pub alarms: &'a mut dyn Alarms,
}
