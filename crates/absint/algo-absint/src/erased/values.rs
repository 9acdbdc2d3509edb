// SPDX-License-Identifier: Apache-2.0
//! The states, contexts and summaries of any domain, each in a box that hides its type.
//!
//!
//! The iterator gives a value only to the domain that has made it, or to a copy of that domain. A
//! method that recovers the type panics if it is asked for another domain.

use std::any::Any;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use cpa_core::domain::{Calls, Domain};
use rustc_hash::FxBuildHasher;

const SAME_DOMAIN: &str = "the iterator gives a value only to the domain that has made it";

fn downcast<T: Any>(value: Box<dyn Any>) -> Box<T> {
    value.downcast().expect(SAME_DOMAIN)
}

fn downcast_ref<T: Any>(value: &dyn Any) -> &T {
    value.downcast_ref().expect(SAME_DOMAIN)
}

fn downcast_mut<T: Any>(value: &mut dyn Any) -> &mut T {
    value.downcast_mut().expect(SAME_DOMAIN)
}

/// A value that can be cloned without knowing its type.
trait Cloneable: Any + Debug + Send + Sync {
    fn boxed_clone(&self) -> Box<dyn Cloneable>;
}

impl<T: Any + Debug + Clone + Send + Sync> Cloneable for T {
    fn boxed_clone(&self) -> Box<dyn Cloneable> {
        Box::new(self.clone())
    }
}

/// A type-erased [`Domain::State`].
#[derive(Debug)]
pub(crate) struct State(Box<dyn Cloneable>);

impl State {
    pub(crate) fn new<D: Domain>(state: D::State) -> Self {
        Self(Box::new(state))
    }

    pub(super) fn new_all<D: Domain>(states: Vec<D::State>) -> Vec<Self> {
        states.into_iter().map(Self::new::<D>).collect()
    }

    pub(crate) fn get<D: Domain>(&self) -> &D::State {
        downcast_ref(&*self.0)
    }

    pub(crate) fn get_mut<D: Domain>(&mut self) -> &mut D::State {
        downcast_mut(&mut *self.0)
    }

    pub(crate) fn take<D: Domain>(self) -> D::State {
        *downcast(self.0)
    }

    pub(super) fn take_all<D: Domain>(states: Vec<Self>) -> Vec<D::State> {
        states.into_iter().map(Self::take::<D>).collect()
    }

    /// Appends the `successors` of this state to `next`. The first one reuses its box.
    pub(super) fn expand<D: Domain>(
        self,
        next: &mut Vec<Self>,
        successors: impl FnOnce(D::State) -> Vec<D::State>,
    ) {
        let mut boxed = downcast::<D::State>(self.0);
        let mut successors = successors(*boxed).into_iter();
        if let Some(first) = successors.next() {
            *boxed = first;
            next.push(Self(boxed));
            next.extend(successors.map(Self::new::<D>));
        }
    }
}

impl Clone for State {
    fn clone(&self) -> Self {
        Self(self.0.boxed_clone())
    }
}

/// A type-erased [`Calls::Summary`]. Its clones share the value.
#[derive(Clone)]
pub(crate) struct Summary(Arc<dyn Any + Send + Sync>);

impl Summary {
    pub(crate) fn new<D: Calls>(summary: D::Summary) -> Self {
        Self(Arc::new(summary))
    }

    pub(crate) fn get<D: Calls>(&self) -> &D::Summary {
        downcast_ref(&*self.0)
    }
}

/// A type-erased [`Calls::Context`], with what it takes to be the key of a table.
#[derive(Clone)]
pub(crate) struct Context {
    value: Arc<dyn Any + Send + Sync>,
    hash: u64,
    are_equal: fn(&Self, &Self) -> bool,
}

impl Context {
    pub(crate) fn new<D: Calls>(context: D::Context) -> Self {
        Self {
            hash: FxBuildHasher.hash_one(&context),
            value: Arc::new(context),
            are_equal: |one, other| one.get::<D>() == other.get::<D>(),
        }
    }

    pub(crate) fn get<D: Calls>(&self) -> &D::Context {
        downcast_ref(&*self.value)
    }
}

impl PartialEq for Context {
    fn eq(&self, other: &Self) -> bool {
        (self.are_equal)(self, other)
    }
}

impl Eq for Context {}

impl Hash for Context {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}
