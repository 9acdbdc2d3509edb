// SPDX-License-Identifier: Apache-2.0
//! The Boolean skeleton of a formula and its atoms.

use rustc_hash::FxHashSet;

use super::ids::{Sort, TermId};
use super::node::Term;
use super::store::Terms;

impl Terms {
    /// Whether the term is a Boolean leaf: a Boolean variable or a comparison of non-Booleans.
    pub fn is_atom(&self, t: TermId) -> bool {
        match *self.get(t) {
            Term::Var { sym, .. } => self.symbol_sort(sym) == Sort::Bool,
            Term::Eq(a, _) => self.sort(a) != Sort::Bool,
            Term::BvCmp(..) | Term::IntLe(..) | Term::FpCmp(..) => true,
            _ => false,
        }
    }

    /// The atoms of a formula in order of first occurrence, including those in if-then-else
    /// conditions inside other atoms. See also [`Terms::lift_ites`].
    pub fn atoms(&self, t: TermId) -> Vec<TermId> {
        let mut atoms = Vec::new();
        let mut seen: FxHashSet<TermId> = FxHashSet::default();
        let mut stack = vec![t];
        while let Some(t) = stack.pop() {
            if !seen.insert(t) {
                continue;
            }
            if self.is_atom(t) {
                atoms.push(t);
            }
            let first = stack.len();
            self.get(t).for_each_child(|c| stack.push(c));
            stack[first..].reverse();
        }
        atoms
    }

    /// The flattened conjuncts; just `t` if it is not a conjunction.
    pub fn conjuncts(&self, t: TermId) -> Vec<TermId> {
        self.flat_operands(t, |node| match node {
            Term::And(xs) => Some(xs),
            _ => None,
        })
    }

    /// The flattened disjuncts; just `t` if it is not a disjunction.
    pub fn disjuncts(&self, t: TermId) -> Vec<TermId> {
        self.flat_operands(t, |node| match node {
            Term::Or(xs) => Some(xs),
            _ => None,
        })
    }

    fn flat_operands(
        &self,
        t: TermId,
        operands: impl Fn(&Term) -> Option<&[TermId]>,
    ) -> Vec<TermId> {
        let mut found = Vec::new();
        let mut seen: FxHashSet<TermId> = FxHashSet::default();
        let mut stack = vec![t];
        while let Some(t) = stack.pop() {
            if !seen.insert(t) {
                continue;
            }
            match operands(self.get(t)) {
                Some(xs) => stack.extend(xs.iter().rev()),
                None => found.push(t),
            }
        }
        found
    }

    /// Lifts if-then-elses out of atoms: `ite(c, x, y) <= z` becomes `ite(c, x <= z, y <= z)`.
    /// Atoms with more than `limit` distinct conditions are kept, since each may double the size.
    pub fn lift_ites(&mut self, t: TermId, limit: usize) -> TermId {
        let mut memo = rustc_hash::FxHashMap::default();
        for s in self.post_order(&[t], |_| false) {
            let lifted = if self.sort(s) != Sort::Bool {
                s
            } else if self.is_atom(s) {
                self.lift_atom(s, limit)
            } else {
                self.rebuild(s, |c| memo[&c])
            };
            memo.insert(s, lifted);
        }
        memo[&t]
    }

    fn lift_atom(&mut self, atom: TermId, limit: usize) -> TermId {
        let order = self.post_order(&[atom], |_| false);
        let conditions: FxHashSet<TermId> = order
            .iter()
            .filter_map(|&s| match *self.get(s) {
                Term::Ite(c, a, _) if self.sort(a) != Sort::Bool => Some(c),
                _ => None,
            })
            .collect();
        // Split on the outermost condition, so that it disappears from both cofactors.
        let Some(&c) = conditions.iter().max() else { return atom };
        if conditions.len() > limit {
            return atom;
        }
        let when = self.assume_condition(atom, &order, c, true);
        let unless = self.assume_condition(atom, &order, c, false);
        let (when, unless) = (self.lift_ites(when, limit - 1), self.lift_ites(unless, limit - 1));
        let c = self.lift_ites(c, limit);
        self.ite(c, when, unless)
    }

    /// The cofactor of `t` for the if-then-else condition `c`; `order` is the post-order of `t`.
    fn assume_condition(&mut self, t: TermId, order: &[TermId], c: TermId, holds: bool) -> TermId {
        let mut memo = rustc_hash::FxHashMap::default();
        for &s in order {
            let replaced = match *self.get(s) {
                Term::Ite(d, a, b) if d == c => {
                    let branch = if holds { a } else { b };
                    memo[&branch]
                }
                _ => self.rebuild(s, |x| memo[&x]),
            };
            memo.insert(s, replaced);
        }
        memo[&t]
    }
}
