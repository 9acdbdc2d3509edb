// SPDX-License-Identifier: Apache-2.0
//! The reduce and expand operators of block-abstraction memoization (Beyer, Friedberger, 2018,
//! section 2.2).
//!
//! Reduction projects an entry state onto the block, which yields the cache key. Expansion combines
//! an exit state with the parts of the entry state that the block does not modify.

use std::rc::Rc;
use std::sync::Arc;

use cfa::{BlockId, EdgeId, Program};

use crate::callstack::CallstackCpa;
use crate::composite::{Composite, Precision, State};
use crate::cpa::Cpa;
use crate::cx::{Cx, Stop};
use crate::erased::{DynPrecision, DynState, ErasedCpa, Handle, Typed, downcast};
use crate::location::LocationCpa;
use cfa::Step;

/// One use of a BAM block, with the states outside the block that are needed to expand its exit
/// states.
#[derive(Clone, Copy, Debug)]
pub struct Site<'a, S> {
    /// The block.
    pub block: BlockId,
    /// The call edge; `None` for a loop.
    pub call: Option<EdgeId>,
    /// The state before the call; for a loop the same as `entry`.
    pub caller: &'a S,
    /// The state at the entry of the block, before it was reduced.
    pub entry: &'a S,
}

/// What a reducer needs to turn a reduced state inside a BAM block into a state on a path through
/// the whole program.
#[derive(Clone, Copy, Debug)]
pub struct Unfolding<'a, S> {
    /// The block.
    pub block: BlockId,
    /// The state of the path at the entry of the block.
    pub entry: &'a S,
    /// The state of the path before the last step.
    pub before: &'a S,
    /// The last step.
    pub step: Step,
}

impl<'a, S> Site<'a, S> {
    fn map<T>(&self, f: impl Fn(&'a S) -> &'a T) -> Site<'a, T> {
        Site { block: self.block, call: self.call, caller: f(self.caller), entry: f(self.entry) }
    }
}

impl<'a, S> Unfolding<'a, S> {
    fn map<T>(&self, f: impl Fn(&'a S) -> &'a T) -> Unfolding<'a, T> {
        let Self { block, entry, before, step } = *self;
        Unfolding { block, entry: f(entry), before: f(before), step }
    }
}

/// The BAM operators of one component CPA: they reduce states and precisions to what a block needs,
/// and expand the block's results again.
pub trait Reducer {
    /// The component.
    type Cpa: Cpa + ?Sized + 'static;

    /// Projects an entry state onto a block. The result must over-approximate `entry`.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    fn reduce(
        &mut self,
        cx: &mut Cx,
        block: BlockId,
        entry: &StateOf<Self>,
    ) -> Result<StateOf<Self>, Stop>;

    /// Projects a precision onto a block. Must be a pure function.
    fn reduce_precision(&mut self, _: BlockId, precision: &PrecisionOf<Self>) -> PrecisionOf<Self> {
        precision.clone()
    }

    /// Embeds the reduced state `exit` into the context of `site`. BAM then applies
    /// [`Cpa::transfer`] to the return, if any, and [`Cpa::adjust`].
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    fn expand(
        &mut self,
        cx: &mut Cx,
        site: &Site<'_, StateOf<Self>>,
        exit: &StateOf<Self>,
    ) -> Result<StateOf<Self>, Stop>;

    /// The precision after a block, computed from the precision before the block (`outer`) and the
    /// precision at the block's exit (`inner`). The default keeps `outer`.
    fn expand_precision(
        &mut self,
        outer: &PrecisionOf<Self>,
        _inner: &PrecisionOf<Self>,
    ) -> PrecisionOf<Self> {
        outer.clone()
    }

    /// Restores the caller's local variables after a recursive call.
    fn rebuild(
        &mut self,
        _call: EdgeId,
        _caller: &StateOf<Self>,
        returned: &StateOf<Self>,
    ) -> StateOf<Self> {
        returned.clone()
    }

    /// Converts `inner`, a reduced state inside a block, to the state that a refiner sees on a path
    /// through the whole program. The default leaves it unchanged.
    fn unfold(&mut self, _: &Unfolding<'_, StateOf<Self>>, inner: &StateOf<Self>) -> StateOf<Self> {
        inner.clone()
    }

    /// A hash of a reduced state for cache lookups; equal states must have equal hashes.
    fn hash(&self, _state: &StateOf<Self>) -> u64 {
        0
    }
}

/// The states that a reducer works on.
pub type StateOf<R> = <<R as Reducer>::Cpa as Cpa>::State;
/// The precisions that a reducer works on.
pub type PrecisionOf<R> = <<R as Reducer>::Cpa as Cpa>::Precision;

impl<R: Reducer> Reducer for Typed<R> {
    type Cpa = dyn ErasedCpa;

    fn reduce(&mut self, cx: &mut Cx, block: BlockId, entry: &DynState) -> Result<DynState, Stop> {
        Ok(Rc::new(self.0.reduce(cx, block, downcast(&**entry))?))
    }

    fn reduce_precision(&mut self, block: BlockId, precision: &DynPrecision) -> DynPrecision {
        Rc::new(self.0.reduce_precision(block, downcast(&**precision)))
    }

    fn expand(
        &mut self,
        cx: &mut Cx,
        site: &Site<'_, DynState>,
        exit: &DynState,
    ) -> Result<DynState, Stop> {
        let site = site.map(|state| downcast(&**state));
        Ok(Rc::new(self.0.expand(cx, &site, downcast(&**exit))?))
    }

    fn expand_precision(&mut self, outer: &DynPrecision, inner: &DynPrecision) -> DynPrecision {
        Rc::new(self.0.expand_precision(downcast(&**outer), downcast(&**inner)))
    }

    fn rebuild(&mut self, call: EdgeId, caller: &DynState, returned: &DynState) -> DynState {
        Rc::new(self.0.rebuild(call, downcast(&**caller), downcast(&**returned)))
    }

    fn unfold(&mut self, at: &Unfolding<'_, DynState>, inner: &DynState) -> DynState {
        let at = at.map(|state| downcast(&**state));
        Rc::new(self.0.unfold(&at, downcast(&**inner)))
    }

    fn hash(&self, state: &DynState) -> u64 {
        self.0.hash(downcast(&**state))
    }
}

/// The reducers of all components of a composite.
pub struct Reducers {
    parts: Vec<Box<dyn Reducer<Cpa = dyn ErasedCpa>>>,
}

impl Reducers {
    /// The reducers for a composite that starts with locations and call stacks.
    pub fn new(
        location: Handle<LocationCpa>,
        callstack: Handle<CallstackCpa>,
        program: &Arc<Program>,
    ) -> Self {
        let mut reducers = Self { parts: Vec::new() };
        reducers.add(location, crate::location::LocationReducer);
        reducers
            .add(callstack, crate::callstack::CallstackReducer { program: Arc::clone(program) });
        reducers
    }

    /// Adds the reducer of the next component. If one is skipped, [`Self::cover`] is false.
    pub fn add<C: Cpa + 'static>(
        &mut self,
        handle: Handle<C>,
        reducer: impl Reducer<Cpa = C> + 'static,
    ) {
        if handle.index() == self.parts.len() {
            self.parts.push(Box::new(Typed(reducer)));
        }
    }

    /// Whether every component has a reducer, as all other methods require.
    pub fn cover(&self, composite: &Composite) -> bool {
        self.parts.len() == composite.names().len()
    }

    /// Component-wise [`Reducer::reduce`].
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn reduce(&mut self, cx: &mut Cx, block: BlockId, entry: &State) -> Result<State, Stop> {
        let parts = self
            .parts
            .iter_mut()
            .zip(entry.parts())
            .map(|(part, entry)| part.reduce(cx, block, entry));
        Ok(State::from_parts(parts.collect::<Result<_, _>>()?))
    }

    /// Component-wise [`Reducer::reduce_precision`].
    pub fn reduce_precision(&mut self, block: BlockId, precision: &Precision) -> Precision {
        let parts = self
            .parts
            .iter_mut()
            .zip(precision.parts())
            .map(|(part, precision)| part.reduce_precision(block, precision));
        Precision::from_parts(parts.collect())
    }

    /// Component-wise [`Reducer::expand`].
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn expand(
        &mut self,
        cx: &mut Cx,
        site: &Site<'_, State>,
        exit: &State,
    ) -> Result<State, Stop> {
        let mut parts = Vec::with_capacity(exit.parts().len());
        for (index, part) in self.parts.iter_mut().enumerate() {
            let site = site.map(|state| &state.parts()[index]);
            parts.push(part.expand(cx, &site, &exit.parts()[index])?);
        }
        Ok(State::from_parts(parts))
    }

    /// Component-wise [`Reducer::expand_precision`].
    pub fn expand_precision(&mut self, outer: &Precision, inner: &Precision) -> Precision {
        let parts = self.parts.iter_mut().zip(outer.parts().iter().zip(inner.parts()));
        Precision::from_parts(
            parts.map(|(part, (outer, inner))| part.expand_precision(outer, inner)).collect(),
        )
    }

    /// Component-wise [`Reducer::rebuild`].
    pub fn rebuild(&mut self, call: EdgeId, caller: &State, returned: &State) -> State {
        let parts = self.parts.iter_mut().zip(caller.parts().iter().zip(returned.parts()));
        State::from_parts(
            parts.map(|(part, (caller, returned))| part.rebuild(call, caller, returned)).collect(),
        )
    }

    /// Component-wise [`Reducer::unfold`].
    pub fn unfold(&mut self, at: &Unfolding<'_, State>, inner: &State) -> State {
        let mut parts = Vec::with_capacity(inner.parts().len());
        for (index, part) in self.parts.iter_mut().enumerate() {
            let at = at.map(|state| &state.parts()[index]);
            parts.push(part.unfold(&at, &inner.parts()[index]));
        }
        State::from_parts(parts)
    }

    /// A hash of a reduced state.
    pub fn hash(&mut self, state: &State) -> u64 {
        let parts = self.parts.iter_mut().zip(state.parts());
        parts.fold(0, |hash: u64, (part, state)| hash.rotate_left(7) ^ part.hash(state))
    }
}
