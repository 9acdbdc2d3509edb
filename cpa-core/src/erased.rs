// SPDX-License-Identifier: Apache-2.0
//! Type erasure of components, and the typed handles that undo it.
//!
//! A composite is assembled at run time, so its components are trait objects. A [`Handle`] gives
//! typed access to one component's part of composite states and precisions.

use std::any::Any;
use std::fmt::{Debug, Display};
use std::marker::PhantomData;
use std::rc::Rc;

use crate::cpa::{Adjusted, At, Cpa, Fingerprint, Merge, PartitionKey, Passage, Rank, Target};
use crate::cx::{Cx, Stop};
use cfa::{EdgeId, NodeId, Step};

/// The state of a component CPA, with its type erased so that a composite can hold it.
pub trait AnyState: Any + Debug + Display {}
impl<S: Any + Debug + Display> AnyState for S {}

/// The precision of a component CPA, with its type erased so that a composite can hold it.
pub trait AnyPrecision: Any + Debug {
    /// Whether `other` has the same type and value.
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<P: Any + Debug + PartialEq> AnyPrecision for P {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref().is_some_and(|other| std::ptr::eq(self, other) || self == other)
    }
}

impl PartialEq for dyn AnyPrecision {
    fn eq(&self, other: &Self) -> bool {
        self.equals(other)
    }
}

/// A state of some component, shared.
pub type DynState = Rc<dyn AnyState>;
/// A precision of some component, shared.
pub type DynPrecision = Rc<dyn AnyPrecision>;

/// A component whose types are erased.
pub(crate) trait ErasedCpa: Cpa<State = DynState, Precision = DynPrecision> + Any {}
impl<C: Cpa + 'static> ErasedCpa for Typed<C> {}

/// Adapts a typed component or reducer to erased states and precisions.
pub(crate) struct Typed<C>(pub(crate) C);

pub(crate) fn downcast<T: Any>(value: &dyn Any) -> &T {
    value.downcast_ref().expect("states, precisions and handles stay with their composite")
}

impl<C: Cpa + 'static> Cpa for Typed<C> {
    type State = DynState;
    type Precision = DynPrecision;

    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn initial(&mut self, cx: &mut Cx) -> Result<(DynState, DynPrecision), Stop> {
        let (state, precision) = self.0.initial(cx)?;
        Ok((Rc::new(state), Rc::new(precision)))
    }

    fn steps(&self, state: &DynState) -> Vec<Step> {
        self.0.steps(downcast(&**state))
    }

    fn transfer(
        &mut self,
        cx: &mut Cx,
        s: &DynState,
        step: Step,
        p: &DynPrecision,
    ) -> Result<Vec<DynState>, Stop> {
        let successors = self.0.transfer(cx, downcast(&**s), step, downcast(&**p))?;
        Ok(successors.into_iter().map(|state| Rc::new(state) as DynState).collect())
    }

    fn passage(&self, state: &DynState, edge: EdgeId) -> Passage {
        self.0.passage(downcast(&**state), edge)
    }

    fn relocated(&self, state: &DynState, node: NodeId) -> Option<DynState> {
        Some(Rc::new(self.0.relocated(downcast(&**state), node)?))
    }

    fn leq(&mut self, cx: &mut Cx, lesser: &DynState, greater: &DynState) -> Result<bool, Stop> {
        if Rc::ptr_eq(lesser, greater) {
            return Ok(true);
        }
        self.0.leq(cx, downcast(&**lesser), downcast(&**greater))
    }

    fn merge(
        &mut self,
        cx: &mut Cx,
        new: &DynState,
        reached: &DynState,
        p: &DynPrecision,
    ) -> Result<Merge<DynState>, Stop> {
        let merged = self.0.merge(cx, downcast(&**new), downcast(&**reached), downcast(&**p))?;
        Ok(match merged {
            Merge::Separate => Merge::Separate,
            Merge::Contained => Merge::Contained,
            Merge::Changed(state) => Merge::Changed(Rc::new(state)),
        })
    }

    fn merges(&self) -> bool {
        self.0.merges()
    }

    fn fingerprint(&self, state: &DynState) -> Option<Fingerprint> {
        self.0.fingerprint(downcast(&**state))
    }

    fn project(&self, state: &DynState, example: &DynState) -> Option<u64> {
        self.0.project(downcast(&**state), downcast(&**example))
    }

    /// Joins two type-erased precisions with the wrapped CPA. Returns the same `Rc` as `old` if
    /// nothing changes.
    fn join_precision(&self, new: &DynPrecision, old: &DynPrecision) -> DynPrecision {
        if Rc::ptr_eq(new, old) {
            return Rc::clone(old);
        }
        let joined = self.0.join_precision(downcast(&**new), downcast(&**old));
        let shared = [old, new].into_iter().find(|known| joined == *downcast(&***known));
        shared.cloned().unwrap_or_else(|| Rc::new(joined))
    }

    fn coverable(&self, state: &DynState) -> bool {
        self.0.coverable(downcast(&**state))
    }

    fn adjust(
        &mut self,
        cx: &mut Cx,
        s: &DynState,
        p: &DynPrecision,
        at: &At,
    ) -> Result<Adjusted<DynState, DynPrecision>, Stop> {
        let adjusted = self.0.adjust(cx, downcast(&**s), downcast(&**p), at)?;
        Ok(match adjusted {
            Adjusted::Unchanged => Adjusted::Unchanged,
            Adjusted::Bottom => Adjusted::Bottom,
            // Precisions rarely change here; sharing the old one keeps memory and comparisons
            // cheap.
            Adjusted::Keep(state, precision) if precision == *downcast(&**p) => {
                Adjusted::Keep(Rc::new(state), Rc::clone(p))
            }
            Adjusted::Keep(state, precision) => Adjusted::Keep(Rc::new(state), Rc::new(precision)),
        })
    }

    fn partition(&self, state: &DynState) -> Option<PartitionKey> {
        self.0.partition(downcast(&**state))
    }

    fn target(&self, state: &DynState) -> Option<Target> {
        self.0.target(downcast(&**state))
    }

    fn rank(&self, state: &DynState) -> Rank {
        self.0.rank(downcast(&**state))
    }

    fn truncated(&self) -> Option<String> {
        self.0.truncated()
    }
}

/// A typed reference to a component. Valid only for the composite that returned it.
pub struct Handle<C> {
    index: usize,
    marker: PhantomData<fn() -> C>,
}

impl<C> Clone for Handle<C> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<C> Copy for Handle<C> {}
impl<C> Debug for Handle<C> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Handle({})", self.index)
    }
}

impl<C: Cpa + 'static> Handle<C> {
    pub(crate) fn new(index: usize) -> Self {
        Self { index, marker: PhantomData }
    }

    pub(crate) fn index(self) -> usize {
        self.index
    }

    /// Wraps a state of this component for a refinement.
    pub fn state(self, state: C::State) -> ComponentState {
        ComponentState { index: self.index, state: Rc::new(state) }
    }

    /// Wraps a precision of this component for a refinement.
    pub fn precision(self, precision: C::Precision) -> ComponentPrecision {
        ComponentPrecision { index: self.index, precision: Rc::new(precision) }
    }
}

/// A state for one component of a composite.
#[derive(Clone, Debug)]
pub struct ComponentState {
    pub(crate) index: usize,
    pub(crate) state: DynState,
}

/// A precision for one component of a composite.
#[derive(Clone, Debug)]
pub struct ComponentPrecision {
    pub(crate) index: usize,
    pub(crate) precision: DynPrecision,
}
