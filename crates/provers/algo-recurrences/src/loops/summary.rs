// SPDX-License-Identifier: Apache-2.0
//! Loop summaries, and the data that their inference passes around.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{NodeId, VarId};
use rustc_hash::FxHashSet;

use crate::executor::{Explored, LoopBody};
use crate::state::{Cells, State};
use crate::term::arrays::Write;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, AtomKind, CondId, TermStore};

/// The treatment of overflow while guessing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Overflow {
    /// Assume that nothing wraps around.
    Ignored,
    /// Model the wrap-around of each operation exactly.
    Exact,
    /// Solve over the integers, then wrap the closed form.
    Wrapped,
}

/// The states at a loop's exits, and at targets inside it.
pub(crate) type Exits = (Vec<(NodeId, State)>, Vec<State>);

/// The closed form of an array at iteration `t`.
#[derive(Clone, Debug)]
pub(crate) enum ArrayForm {
    /// The initial array overlaid with strided writes.
    Layers(Vec<Write>),
    /// The initial array updated at invariant indices, with closed forms where known.
    Elements(Vec<(Poly, Option<Poly>)>),
}

/// The closed forms and invariants of a loop; everything else it modifies is unknown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Summary {
    pub(crate) vars: BTreeMap<VarId, Poly>,
    pub(crate) cells: BTreeMap<Cells, ArrayForm>,
    /// Increasing functions of `t` that are at most 0 at the start of every iteration.
    pub(crate) limits: Vec<Poly>,
}

/// A loop being summarised, with its entry state and mod set.
pub(crate) struct Loop<'s> {
    pub(crate) scope: &'s LoopBody,
    pub(crate) before: &'s State,
    pub(crate) vars: &'s BTreeSet<VarId>,
    pub(crate) cells: Vec<Cells>,
    /// The iteration counter `t`, starting at 0.
    pub(crate) time: Atom,
}

/// A summary with the final execution of the body.
pub(crate) struct Solved {
    pub(crate) explored: Explored,
    /// The length of the path condition at the start of the iteration. Later conjuncts come from
    /// the loop body.
    pub(crate) base: usize,
    pub(crate) summary: Summary,
}

/// The guesses that were not inductive.
#[derive(Default)]
pub(crate) struct Failed {
    pub(crate) vars: BTreeSet<VarId>,
    pub(crate) cells: BTreeSet<Cells>,
    pub(crate) elements: BTreeSet<(Cells, usize)>,
    pub(crate) limits: Vec<Poly>,
}

impl Failed {
    pub(crate) fn count(&self) -> usize {
        self.vars.len() + self.cells.len() + self.elements.len() + self.limits.len()
    }

    pub(crate) fn add(&mut self, other: Failed) {
        self.vars.extend(other.vars);
        self.cells.extend(other.cells);
        self.elements.extend(other.elements);
    }

    /// Whether some failed closed form has no replacement in the summary.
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

/// The values and arrays without a closed form at the start of an iteration.
#[derive(Default)]
pub(crate) struct Unsolved {
    pub(crate) atoms: FxHashSet<Atom>,
    pub(crate) arrays: FxHashSet<ArrayId>,
}

impl Unsolved {
    /// Whether a value is an integer that depends on nothing unsolved.
    pub(crate) fn is_closed(&self, terms: &TermStore, poly: &Poly) -> bool {
        !self.in_poly(terms, poly) && !terms.has_address(poly)
    }

    /// Whether a value depends on something unsolved.
    pub(crate) fn in_poly(&self, terms: &TermStore, poly: &Poly) -> bool {
        terms.mentions(poly, &|atom| self.is(terms, atom))
    }

    pub(crate) fn in_cond(&self, terms: &TermStore, cond: CondId) -> bool {
        terms.mentions_in_cond(cond, &|atom| self.is(terms, atom))
    }

    fn is(&self, terms: &TermStore, atom: Atom) -> bool {
        self.atoms.contains(&atom)
            || matches!(terms.kind(atom), AtomKind::Element(array, _) if self.arrays.contains(array))
    }
}

/// The context of one guessing pass.
pub(crate) struct Guess<'r> {
    pub(crate) unsolved: &'r Unsolved,
    pub(crate) failed: &'r Failed,
    pub(crate) mode: Overflow,
    /// The length of the path condition at the start of the iteration. Later conjuncts come from
    /// the loop body.
    pub(crate) base: usize,
}

/// The states at the back edges, with their path conditions.
pub(crate) struct Ends<'b> {
    pub(crate) states: &'b [State],
    pub(crate) conds: Vec<CondId>,
    /// The facts that all states at the back edges share.
    pub(crate) facts: Vec<CondId>,
}
