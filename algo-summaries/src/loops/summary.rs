// SPDX-License-Identifier: Apache-2.0
//! Loop summaries, and the data that their inference passes around.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ids::{NodeId, VarId};
use rustc_hash::FxHashSet;

use crate::executor::{Explored, LoopBody};
use crate::state::{Cells, Relation, State};
use crate::term::arrays::Write;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, AtomKind, CondId, TermStore};

/// How closed forms are guessed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Overflow {
    /// As if nothing wrapped around.
    Ignored,
    /// From exact values.
    Exact,
    /// As if nothing wrapped around before the end: the closed form is wrapped.
    Wrapped,
}

/// Ways out of a loop, and states at targets in it.
pub(crate) type Exits = (Vec<(NodeId, State)>, Vec<State>);

/// What is known about an array at the start of iteration `t`.
#[derive(Clone, Debug)]
pub(crate) enum ArrayForm {
    /// The contents before the loop with what the iterations wrote.
    Layers(Vec<Write>),
    /// The contents before the loop with new elements at positions that do not change: closed forms, where they are known.
    Elements(Vec<(Poly, Option<Poly>)>),
}

/// The closed forms of a loop; what is missing is unknown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Summary {
    pub(crate) vars: BTreeMap<VarId, Poly>,
    pub(crate) cells: BTreeMap<Cells, ArrayForm>,
    /// What holds of elements of arrays without a closed form.
    pub(crate) relations: Vec<Relation<Cells>>,
    /// Variables without a closed form that hold the least or the greatest value seen.
    pub(crate) extrema: Vec<Extremum>,
    /// What is at most 0 at the start of every iteration, and grows with their number.
    pub(crate) limits: Vec<Poly>,
}

/// A loop that is being summarised: where it is, what the state before it is, what it may change.
pub(crate) struct Loop<'s> {
    pub(crate) scope: &'s LoopBody,
    pub(crate) before: &'s State,
    pub(crate) vars: &'s BTreeSet<VarId>,
    pub(crate) cells: Vec<Cells>,
    /// The number of iterations before the present one.
    pub(crate) time: Atom,
}

/// The last walk along the body.
pub(crate) struct Solved {
    pub(crate) explored: Explored,
    /// How many facts held at the start of the iteration.
    pub(crate) base: usize,
    /// How many of them are not only about the types of values.
    pub(crate) essential: usize,
    pub(crate) summary: Summary,
}

/// The closed forms that could not be shown.
#[derive(Default)]
pub(crate) struct Failed {
    pub(crate) vars: BTreeSet<VarId>,
    pub(crate) cells: BTreeSet<Cells>,
    pub(crate) elements: BTreeSet<(Cells, usize)>,
    pub(crate) relations: bool,
    pub(crate) extrema: BTreeSet<Extremum>,
    pub(crate) limits: Vec<Poly>,
}

impl Failed {
    pub(crate) fn count(&self) -> usize {
        let forms = self.vars.len() + self.cells.len() + self.elements.len();
        forms + usize::from(self.relations) + self.extrema.len() + self.limits.len()
    }

    pub(crate) fn add(&mut self, other: Failed) {
        self.vars.extend(other.vars);
        self.cells.extend(other.cells);
        self.elements.extend(other.elements);
    }

    /// Whether there is nothing else instead of one of them.
    pub(crate) fn lacks(&self, summary: &Summary) -> bool {
        let element = |(cells, at): &(Cells, usize)| match summary.cells.get(cells) {
            Some(ArrayForm::Elements(elements)) => {
                elements.get(*at).is_some_and(|(_, form)| form.is_none())
            }
            Some(ArrayForm::Layers(_)) => false,
            None => true,
        };
        self.vars.iter().any(|var| !summary.vars.contains_key(var))
            || self.cells.iter().any(|cells| !summary.cells.contains_key(cells))
            || self.elements.iter().any(element)
    }
}

/// What is known of a variable and the iterations before.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Extremum {
    pub(crate) var: VarId,
    /// A condition on the variable and an iteration.
    pub(crate) cond: CondId,
    pub(crate) of: Quantifier,
}

/// Of which iterations a condition is known not to hold, or to hold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Quantifier {
    /// Of none of those before. Each has so many places, more than one if a loop within it looks at them; the condition is then
    /// about iteration `k div places` and place `k mod places`.
    None(i128),
    /// It does not hold of the number of iterations so far.
    Number,
    /// Of one of those before, unless the variable is what it was before the loop.
    One,
}

/// What is unknown at the start of an iteration.
#[derive(Default)]
pub(crate) struct Unsolved {
    pub(crate) atoms: FxHashSet<Atom>,
    pub(crate) arrays: FxHashSet<ArrayId>,
    /// How many facts are known there that are not only about the types of values.
    pub(crate) essential: usize,
}

impl Unsolved {
    /// Whether a value is an integer that depends on nothing unsolved.
    pub(crate) fn is_closed(&self, terms: &TermStore, poly: &Poly) -> bool {
        !self.in_poly(terms, poly) && !terms.has_address(poly)
    }

    /// Whether a value depends on something unknown.
    pub(crate) fn in_poly(&self, terms: &TermStore, poly: &Poly) -> bool {
        terms.mentions(poly, &|atom| self.is(terms, atom))
    }

    /// Whether a condition depends on something unknown but the given one.
    pub(crate) fn in_cond_but(&self, terms: &TermStore, cond: CondId, known: Atom) -> bool {
        terms.mentions_in_cond(cond, &|atom| atom != known && self.is(terms, atom))
    }

    pub(crate) fn in_cond(&self, terms: &TermStore, cond: CondId) -> bool {
        terms.mentions_in_cond(cond, &|atom| self.is(terms, atom))
    }

    fn is(&self, terms: &TermStore, atom: Atom) -> bool {
        self.atoms.contains(&atom)
            || matches!(terms.kind(atom), AtomKind::Element(array, _) if self.arrays.contains(array))
    }
}

/// What a round of guesses starts with.
pub(crate) struct Guess<'r> {
    pub(crate) unsolved: &'r Unsolved,
    pub(crate) failed: &'r Failed,
    pub(crate) mode: Overflow,
    /// How many facts held at the start of the iteration.
    pub(crate) base: usize,
}

/// The ends of an iteration: on which condition, and in which state.
pub(crate) struct Ends<'b> {
    pub(crate) states: &'b [State],
    pub(crate) conds: Vec<CondId>,
    /// What holds at all of them.
    pub(crate) facts: Vec<CondId>,
}
