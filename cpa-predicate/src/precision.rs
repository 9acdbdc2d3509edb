// SPDX-License-Identifier: Apache-2.0
//! Predicates and precisions (Wendler, 2010, section 2.2).
//!
//! A precision assigns predicates to locations, functions or the whole program. States inherit it
//! along the ARG, so refinement affects only the subtree of the pivot (lazy abstraction; Henzinger
//! et al., 2002), unless [`Sharing`] extends its scope.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::{FuncId, NodeId};
use indexmap::IndexSet;
use smt::TermId;

/// A predicate; the number is also its BDD variable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PredId(pub(crate) u32);

/// All predicates of a run: atoms over the program variables, each once.
#[derive(Default)]
pub struct Predicates {
    atoms: IndexSet<TermId>,
}

impl Predicates {
    /// The id of the predicate `atom`, which is added if it is new.
    pub fn intern(&mut self, atom: TermId) -> PredId {
        let (index, _) = self.atoms.insert_full(atom);
        PredId(u32::try_from(index).expect("fewer than 2^32 predicates"))
    }

    /// The atom of a predicate.
    pub fn atom(&self, predicate: PredId) -> TermId {
        self.atoms[predicate.0 as usize]
    }

    /// The number of predicates found.
    pub fn len(&self) -> usize {
        self.atoms.len()
    }

    /// Whether no predicate was found yet.
    pub fn is_empty(&self) -> bool {
        self.atoms.is_empty()
    }
}

/// The scope of a predicate that refinement discovers at a location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Sharing {
    /// The predicate is tracked at the location of its discovery, but only in the subtree of the
    /// pivot.
    #[default]
    Path,
    /// The predicate is tracked at the location of its discovery, on all paths.
    Location,
    /// The predicate is tracked at all locations of the function in which it was discovered.
    Function,
    /// The predicate is tracked at all locations of the program.
    Global,
}

/// Where a set of predicates is tracked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Scope {
    /// Everywhere.
    Global,
    /// In a function.
    Function(FuncId),
    /// At a location.
    Location(NodeId),
}

/// The predicates of each scope; empty at the start of an analysis.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Precision {
    scopes: Rc<BTreeMap<Scope, Rc<BTreeSet<PredId>>>>,
}

impl Precision {
    /// The predicates that `self` or `other` tracks at `location` in `func`, in ascending order.
    pub(crate) fn tracked(&self, other: &Self, func: FuncId, location: NodeId) -> Rc<[PredId]> {
        let scopes = [Scope::Global, Scope::Function(func), Scope::Location(location)];
        let sets = scopes
            .iter()
            .flat_map(|scope| [self.scopes.get(scope), other.scopes.get(scope)])
            .flatten();
        let mut all: Vec<PredId> = sets.flat_map(|set| set.iter().copied()).collect();
        all.sort_unstable();
        all.dedup();
        all.into()
    }

    /// Adds predicates to one scope. Clones share their parts until they change.
    pub(crate) fn add(&mut self, scope: Scope, predicates: impl IntoIterator<Item = PredId>) {
        for predicate in predicates {
            if !self.scopes.get(&scope).is_some_and(|set| set.contains(&predicate)) {
                let set = Rc::make_mut(&mut self.scopes).entry(scope).or_default();
                Rc::make_mut(set).insert(predicate);
            }
        }
    }

    /// An identity that is equal for a precision and its unchanged clones.
    pub(crate) fn address(&self) -> usize {
        Rc::as_ptr(&self.scopes).addr()
    }

    /// Keeps the scopes and predicates that pass the filters.
    pub(crate) fn restrict(
        &self,
        scope: impl Fn(Scope) -> bool,
        predicate: impl Fn(Scope, PredId) -> bool,
    ) -> Self {
        let mut scopes = BTreeMap::new();
        for (&at, set) in self.scopes.iter().filter(|(at, _)| scope(**at)) {
            let kept: BTreeSet<PredId> =
                set.iter().copied().filter(|&p| predicate(at, p)).collect();
            if kept.len() == set.len() {
                scopes.insert(at, Rc::clone(set));
            } else if !kept.is_empty() {
                scopes.insert(at, Rc::new(kept));
            }
        }
        Self { scopes: Rc::new(scopes) }
    }

    /// The predicates of both precisions.
    pub(crate) fn union(&self, other: &Self) -> Self {
        let mut both = self.clone();
        if !Rc::ptr_eq(&self.scopes, &other.scopes) {
            for (scope, set) in other.iter() {
                both.add(scope, set.iter().copied());
            }
        }
        both
    }

    /// The scopes with predicates, and their predicates.
    pub fn iter(&self) -> impl Iterator<Item = (Scope, &BTreeSet<PredId>)> {
        self.scopes.iter().map(|(&scope, set)| (scope, &**set))
    }
}
