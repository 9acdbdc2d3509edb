// SPDX-License-Identifier: Apache-2.0
//! The calls of a domain whose states speak only of the program's variables.

use std::collections::BTreeMap;

use cfa::{FuncId, Scope, VarId};

use super::{Call, Calls, Domain, Level, Unit};
use crate::PartitionKey;

/// How often an exit state grows by a join before it is widened.
const WIDENING_DELAY: u32 = 2;

/// The number of exit states of a function beyond which all further ones are joined.
const MAX_EXITS: usize = 8;

/// A domain whose states have no symbols of their own, such as signs, intervals or octagons. Such a domain implements
/// [`Calls`], with one unit for each function.
///
/// By default a summary is about the callers' variables too, and so mixes those of all calls. To change
/// that, override both `reduce` and `expand`.
pub trait Simple: Domain {
    /// Whether there are finitely many states, so that the CPA algorithm need not widen.
    const IS_FINITE: bool = false;

    /// Over-approximates the state at the entry of a function or loop by one about the variables that
    /// are `shared` with that code.
    fn reduce(&self, entry: &Self::State, _shared: impl Fn(VarId) -> bool) -> Self::State {
        entry.clone()
    }

    /// Combines `exit`, a state at the end of a function or loop, with what `entry` says about the
    /// variables that are not `shared` with that function or loop.
    fn expand(
        &self,
        _entry: &Self::State,
        exit: &Self::State,
        _shared: impl Fn(VarId) -> bool,
    ) -> Self::State {
        exit.clone()
    }
}

/// Whether `var` is global or local to `func`. The locals of the function's callees are set anew in
/// each call.
fn is_shared(domain: &impl Domain, func: FuncId, var: VarId) -> bool {
    [Scope::Global, Scope::Local(func)].contains(&domain.cfg().var(var).scope)
}

/// The summary of a function in a [`Simple`] domain: an exit state for each partition key, with the
/// number of times that the state has grown.
#[derive(Clone)]
pub struct Exits<S>(BTreeMap<PartitionKey, (S, u32)>);

impl<D: Simple> Calls for D {
    type Context = ();
    type Summary = Exits<D::State>;

    fn reduce(&mut self, call: Call, caller: &mut D::State, _: Option<&Self::Summary>) -> D::State {
        Simple::reduce(self, caller, |var| is_shared(self, call.func, var))
    }

    fn join_entry(
        &mut self,
        entry: Option<&D::State>,
        new: D::State,
        widenings: Option<u32>,
    ) -> Option<D::State> {
        let Some(entry) = entry else { return Some(new) };
        if self.leq(&new, entry) {
            return None;
        }
        Some(match widenings {
            Some(earlier) => self.widen(entry.clone(), new, earlier),
            None => self.join(entry.clone(), new),
        })
    }

    fn any_entry(&mut self, _: FuncId) -> D::State {
        self.top()
    }

    fn begin_unit(&mut self, _: Unit, entry: Option<&D::State>) -> D::State {
        entry.cloned().unwrap_or_else(|| self.initial())
    }

    fn summarise(
        &mut self,
        _: Unit,
        _: FuncId,
        exits: Vec<D::State>,
        earlier: Option<&Self::Summary>,
    ) -> Option<Self::Summary> {
        let mut all = earlier.map(|earlier| earlier.0.clone()).unwrap_or_default();
        let mut has_grown = false;
        for exit in exits {
            let mut key = self.key(&exit, Level::Results);
            if all.len() >= MAX_EXITS && !all.contains_key(&key) {
                key = PartitionKey::NONE;
            }
            let known = all.get(&key).map(|(state, _)| state);
            let growths = all.get(&key).map_or(0, |&(_, growths)| growths);
            if let Some(grown) = self.join_entry(known, exit, growths.checked_sub(WIDENING_DELAY)) {
                // The first analysis does not depend on its own result.
                all.insert(key, (grown, growths + u32::from(earlier.is_some())));
                has_grown = true;
            }
        }
        has_grown.then_some(Exits(all))
    }

    fn expand(
        &mut self,
        call: Call,
        caller: D::State,
        _: &D::State,
        Exits(exits): &Self::Summary,
    ) -> Vec<D::State> {
        let is_shared = |var| is_shared(self, call.func, var);
        exits.values().map(|(exit, _)| Simple::expand(self, &caller, exit, is_shared)).collect()
    }

    fn skip(&mut self, _: FuncId, caller: &mut D::State) {
        *caller = self.top();
    }
}
