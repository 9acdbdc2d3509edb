// SPDX-License-Identifier: Apache-2.0
//! The states, candidates and summaries of any domain, each in a box that hides its type.
//!
//! The iterator gives a value only to the domain that has made it, or to a fork of that domain. A
//! method that recovers the type panics if it is asked for another domain.

use std::any::Any;

use cpa_core::domain::{Candidates, Domain, Interpretable, Modular, Summaries};

use crate::candidate;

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
trait Cloneable: Any + Send + Sync {
    fn boxed_clone(&self) -> Box<dyn Cloneable>;
}

impl<T: Any + Clone + Send + Sync> Cloneable for T {
    fn boxed_clone(&self) -> Box<dyn Cloneable> {
        Box::new(self.clone())
    }
}

/// A type-erased [`Domain::State`].
pub(crate) struct State(Box<dyn Cloneable>);

impl State {
    pub(super) fn new<D: Domain>(state: D::State) -> Self {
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

/// A type-erased [`Candidates::Candidate`], with the counters that decide when widening starts.
pub(crate) struct Candidate(pub(super) Box<dyn Any>);

impl Candidate {
    pub(super) fn get<D: Interpretable>(&self) -> &candidate::Candidate<D> {
        downcast_ref(&*self.0)
    }

    pub(super) fn get_mut<D: Interpretable>(&mut self) -> &mut candidate::Candidate<D> {
        downcast_mut(&mut *self.0)
    }

    pub(super) fn take<D: Interpretable>(self) -> candidate::Candidate<D> {
        *downcast(self.0)
    }
}

/// A type-erased [`Candidates::Epoch`].
pub(crate) struct Epoch(pub(super) Box<dyn Any>);

impl Epoch {
    pub(super) fn get<D: Candidates + 'static>(&self) -> D::Epoch {
        *downcast_ref(&*self.0)
    }
}

/// A type-erased [`Candidates::Instance`].
pub(crate) struct Instance(pub(super) Box<dyn Any>);

impl Instance {
    pub(super) fn get<D: Candidates + 'static>(&self) -> &D::Instance {
        downcast_ref(&*self.0)
    }
}

/// A type-erased [`Summaries::Summary`].
pub(crate) struct Summary(pub(super) Box<dyn Any + Send + Sync>);

impl Summary {
    pub(super) fn get<D: Summaries>(&self) -> &D::Summary {
        downcast_ref(&*self.0)
    }

    pub(super) fn get_mut<D: Summaries>(&mut self) -> &mut D::Summary {
        downcast_mut(&mut *self.0)
    }
}

/// A type-erased [`Modular::Arguments`]. The value carries its own join function, because a log
/// joins arguments without access to the domain.
pub(crate) struct Arguments {
    values: Box<dyn Cloneable>,
    add: fn(&mut Self, &Self, u32) -> bool,
}

impl Arguments {
    pub(super) fn new<D: Modular>(values: D::Arguments) -> Self {
        Self {
            values: Box::new(values),
            add: |known, new, analyses| {
                D::add_arguments(known.get_mut::<D>(), new.get::<D>(), analyses)
            },
        }
    }

    pub(super) fn get<D: Modular>(&self) -> &D::Arguments {
        downcast_ref(&*self.values)
    }

    pub(crate) fn get_mut<D: Modular>(&mut self) -> &mut D::Arguments {
        downcast_mut(&mut *self.values)
    }

    /// Enlarges these arguments to include `new`, and returns whether they grew. See
    /// [`Modular::add_arguments`].
    pub(crate) fn add(&mut self, new: &Self, analyses: u32) -> bool {
        (self.add)(self, new, analyses)
    }
}

impl Clone for Arguments {
    fn clone(&self) -> Self {
        Self { values: self.values.boxed_clone(), add: self.add }
    }
}
