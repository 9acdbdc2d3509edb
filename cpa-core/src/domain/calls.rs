// SPDX-License-Identifier: Apache-2.0
//! Functions as the unknowns of a side-effecting constraint system (Apinis, Seidl and Vojdani,
//! 2012).
//!
//! A function in one calling context is a *unit*. The solver keeps an entry state for each unit,
//! which its callers extend, and a summary, which they read. The domain only transforms states:
//!
//! ```text
//! caller:  Enter -> context -> reduce                          expand -> Leave
//!                                | join_entry                    ^
//! solver:                   entry state                       summary
//!                                |                               |
//! callee:                   begin_unit -> body -> leave_body -> summarise
//! ```

use std::hash::Hash;

use cfa::{EdgeId, FuncId};
use serde::{Deserialize, Serialize};

use super::{Alarms, Domain};

/// Identifies an analysis unit: a function in one calling context.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct Unit(u32);

impl Unit {
    /// The unit of the initialisers and the entry function, which is stale at the start of a pass.
    pub const START: Self = Self(0);

    /// The unit with an index.
    pub fn new(index: usize) -> Self {
        Self(index as u32)
    }

    /// The index of the unit. The indices in use have no gaps.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// A call that is analysed by means of a unit.
#[derive(Clone, Copy, Debug)]
pub struct Call {
    /// The edge of the call. Within a library model, the user's call of the model.
    pub edge: EdgeId,
    /// The called function.
    pub func: FuncId,
    /// The unit that covers the call.
    pub unit: Unit,
}

/// How the states of a domain enter and leave functions.
///
/// A parameter named `caller` is a state right after [`Step::Enter`](cfa::Step::Enter). It still has
/// the variables of the calling functions, which the `entry` state of a unit may lack.
pub trait Calls: Domain {
    /// Tells the calls of a function apart: each context has a unit of its own. A modular pass has
    /// only the default context.
    type Context: Clone + Default + Eq + Hash + Send + Sync + 'static;

    /// What a function does for all calls that the entry state of its unit includes.
    type Summary: Clone + Send + Sync + 'static;

    /// The coarsest context that a call may get. There must be finitely many.
    fn context(&mut self, _func: FuncId, _caller: &Self::State) -> Self::Context {
        Self::Context::default()
    }

    /// A context that refines [`context`](Self::context), and the number of units of `func` up to
    /// which that is worth another unit.
    fn finer_context(
        &mut self,
        _func: FuncId,
        _caller: &Self::State,
    ) -> Option<(Self::Context, usize)> {
        None
    }

    /// The part of `caller` that the callee gets. `summary` is the latest one of the callee, if
    /// any. May change the representation of `caller`, but not its meaning.
    fn reduce(
        &mut self,
        call: Call,
        caller: &mut Self::State,
        summary: Option<&Self::Summary>,
    ) -> Self::State;

    /// An entry state that includes both `entry` and the reduced state `new`; `None` if `entry`
    /// includes `new` already. If a number of earlier `widenings` is given, the result is a widening.
    fn join_entry(
        &mut self,
        entry: Option<&Self::State>,
        new: Self::State,
        widenings: Option<u32>,
    ) -> Option<Self::State>;

    /// For a modular pass, the entry state that includes all calls of `func`.
    fn any_entry(&mut self, func: FuncId) -> Self::State;

    /// Starts an analysis of a unit, and returns the state at the start of its body. Only
    /// [`Unit::START`] has no `entry`.
    fn begin_unit(&mut self, unit: Unit, entry: Option<&Self::State>) -> Self::State;

    /// Ends the lifetimes of the local objects of a function in a state at its exit.
    fn leave_body(&mut self, _func: FuncId, _exit: &mut Self::State) {}

    /// A summary that covers `exits`, the states in which an analysis of `unit` has ended; `None` if
    /// the `earlier` summary stays. The summaries of a recursive function must stabilise.
    fn summarise(
        &mut self,
        unit: Unit,
        func: FuncId,
        exits: Vec<Self::State>,
        earlier: Option<&Self::Summary>,
    ) -> Option<Self::Summary>;

    /// The states before [`Step::Leave`](cfa::Step::Leave), given the `entry` state and the
    /// `summary` of the callee, and the `caller` as [`reduce`](Self::reduce) has left it.
    fn expand(
        &mut self,
        call: Call,
        caller: Self::State,
        entry: &Self::State,
        summary: &Self::Summary,
    ) -> Vec<Self::State>;

    /// Turns `caller` into a state that includes all in which `func` may return, without an
    /// analysis of its body.
    fn skip(&mut self, func: FuncId, caller: &mut Self::State);

    /// Over-approximates the exit states of the library model `func`. Returns `None` unless the
    /// domain knows the effect of the model. An alarm concerns all checks of its fault in the model.
    fn apply_model(
        &mut self,
        _func: FuncId,
        _caller: &Self::State,
        _alarms: &mut dyn Alarms,
    ) -> Option<Vec<Self::State>> {
        None
    }

    /// Whether a function should be inlined even if it is large, so that the objects that it
    /// allocates for different callers are told apart.
    fn is_allocator(&self, _func: FuncId) -> bool {
        false
    }

    /// The functions that a modular pass must analyse for all arguments, since they may run
    /// without a call. A floor proves nothing about them.
    fn entered_from_outside(&self) -> Vec<FuncId> {
        Vec::new()
    }
}
