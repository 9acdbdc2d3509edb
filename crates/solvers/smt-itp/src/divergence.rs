// SPDX-License-Identifier: Apache-2.0
//! Detection of diverging refinement.
//!
//! Refinement diverges when each unrolling adds another constant: `i <= 1`, `i <= 2`, and so on
//! (see Albarghouthi and McMillan, 2013). A location is flagged if several of its atoms differ only
//! in constants and some new ones do not come from the program text. A sequence without new
//! predicates is flagged too, since the same path may recur.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::{Discriminant, discriminant};

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::generalise::is_word_level;
use crate::task::Task;
use smt::path::Stmt;
use smt::term::{BvBin, Term, TermId, Terms};

/// How much an interpolant sequence would enlarge the set of tracked predicates. Ordered
/// lexicographically; smaller is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) struct Growth {
    /// Whether all atoms of the sequence are already tracked, so that refinement would make no
    /// progress.
    pub(crate) stuck: bool,
    /// New atoms that are unlikely to generalise: members of oversized families that do not occur
    /// in the program, and atoms with if-then-elses or extracts.
    pub(crate) diverging: usize,
    /// New atoms that are not made of the program's own terms.
    pub(crate) foreign: usize,
    /// New atoms, summed over the locations.
    pub(crate) atoms: usize,
    /// The DAG size of the interpolants.
    pub(crate) size: usize,
}

/// Rates the interpolants `cuts` by the predicates that they would add. If `family` or more atoms
/// at one location differ only in constants, as in `i == 1`, `i == 2`, the new ones count as
/// diverging.
pub(crate) fn growth(task: &mut Task<'_>, cuts: &[TermId], family: usize) -> Growth {
    let mut new: BTreeMap<u32, BTreeSet<TermId>> = BTreeMap::new();
    let mut known: BTreeMap<u32, BTreeSet<TermId>> = BTreeMap::new();
    for (cut, &term) in cuts.iter().enumerate() {
        let location = task.location(cut);
        new.entry(location).or_default().extend(task.terms.atoms(term));
        if let Some(hint) = task.hints.cuts.get(cut) {
            let atoms = hint.known.iter().flat_map(|&t| task.terms.atoms(t));
            known.entry(location).or_default().extend(atoms);
        }
    }
    let vocabulary = Vocabulary::new(task);
    let mut skeletons = Skeletons::default();
    let mut growth = Growth {
        stuck: !known.is_empty(),
        diverging: 0,
        foreign: 0,
        atoms: 0,
        size: task.terms.size_of_all(cuts),
    };
    for (location, atoms) in &mut new {
        let old = known.remove(location).unwrap_or_default();
        atoms.retain(|atom| !old.contains(atom));
        growth.stuck &= atoms.is_empty();
        growth.atoms += atoms.len();
        growth.foreign +=
            atoms.iter().filter(|&&atom| !vocabulary.covers(task.terms, atom)).count();
        growth.diverging += atoms.iter().filter(|&&atom| !is_word_level(task.terms, atom)).count();
        let mut families: BTreeMap<usize, (usize, usize)> = BTreeMap::new();
        for (&atom, is_new) in old.iter().map(|a| (a, false)).chain(atoms.iter().map(|a| (a, true)))
        {
            let skeleton = skeletons.of(task.terms, atom);
            let (members, fresh) = families.entry(skeleton).or_default();
            *members += 1;
            *fresh += usize::from(is_new && !vocabulary.covers(task.terms, atom));
        }
        growth.diverging += families
            .values()
            .filter(|(members, _)| *members >= family)
            .map(|(_, fresh)| fresh)
            .sum::<usize>();
    }
    growth
}

/// The subterms of a path's conditions and the constants of its assignments.
pub(crate) struct Vocabulary {
    terms: BTreeSet<TermId>,
}

impl Vocabulary {
    pub(crate) fn new(task: &Task<'_>) -> Self {
        let (mut conditions, mut values) = (BTreeSet::new(), BTreeSet::new());
        for (_, _, stmt) in task.path.edges() {
            match stmt {
                Stmt::Assume(t) => conditions.insert(t),
                Stmt::Assign(_, t) => values.insert(t),
                Stmt::Skip | Stmt::Havoc(_) => false,
            };
        }
        let subterms = |roots: BTreeSet<TermId>| {
            task.terms.post_order(&roots.into_iter().collect::<Vec<_>>(), |_| false).into_iter()
        };
        let mut terms: BTreeSet<TermId> = subterms(conditions).collect();
        terms.extend(subterms(values).filter(|&t| task.terms.as_value(t).is_some()));
        Vocabulary { terms }
    }

    /// Whether all non-variable subterms of an atom's operands are in the vocabulary.
    pub(crate) fn covers(&self, terms: &Terms, atom: TermId) -> bool {
        let sides = terms.get(atom).children();
        terms
            .post_order(&sides, |_| false)
            .into_iter()
            .all(|t| terms.as_var(t).is_some() || self.terms.contains(&t))
    }
}

/// Interns terms modulo their constants, including added offsets.
#[derive(Default)]
struct Skeletons {
    memo: FxHashMap<TermId, usize>,
    shapes: IndexSet<Shape, FxBuildHasher>,
}

/// A node whose operands are shapes; every constant is the same shape.
#[derive(PartialEq, Eq, Hash)]
enum Shape {
    Constant,
    Leaf(TermId),
    Node { kind: Discriminant<Term>, detail: u64, operands: Vec<usize> },
}

impl Skeletons {
    fn of(&mut self, terms: &Terms, t: TermId) -> usize {
        let memo = &self.memo;
        for s in terms.post_order(&[t], |s| memo.contains_key(&s)) {
            let node = terms.get(s);
            let mut operands = Vec::new();
            node.for_each_child(|c| operands.push(self.memo[&c]));
            let shape = match node {
                Term::Bv { .. } | Term::Int(_) => Shape::Constant,
                // `x + 3` has the shape of `x`.
                &Term::BvBin(BvBin::Add, a, k) if terms.as_value(k).is_some() => {
                    self.memo.insert(s, self.memo[&a]);
                    continue;
                }
                _ if operands.is_empty() => Shape::Leaf(s),
                _ => Shape::Node { kind: discriminant(node), detail: detail(node), operands },
            };
            let number = self.shapes.insert_full(shape).0;
            self.memo.insert(s, number);
        }
        self.memo[&t]
    }
}

/// A number for the attributes of `node` other than its variant and operands, such as its operator,
/// its width or its integer coefficient.
fn detail(node: &Term) -> u64 {
    match *node {
        Term::BvUn(op, _) => op as u64,
        Term::BvBin(op, ..) => op as u64,
        Term::BvCmp(op, ..) => op as u64,
        Term::Extract { hi, lo, .. } => u64::from(hi) << 32 | u64::from(lo),
        Term::Zext { width, .. } | Term::Sext { width, .. } => u64::from(width),
        Term::FpBin(op, ..) => op as u64,
        Term::FpCmp(op, ..) => op as u64,
        Term::IntMulConst(k, _) | Term::IntDiv(_, k) | Term::IntMod(_, k) => k as u64,
        _ => 0,
    }
}
