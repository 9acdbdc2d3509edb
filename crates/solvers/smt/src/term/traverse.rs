// SPDX-License-Identifier: Apache-2.0
//! Traversal and substitution of term DAGs. Terms can be deep, so nothing here recurses.

use std::collections::BTreeSet;

use rustc_hash::{FxHashMap, FxHashSet};
use steps::Cost;

use super::ids::{SymId, TermId};
use super::node::Term;
use super::store::Terms;

/// A visit of an SMT term.
const TERM_VISIT_COST: Cost = Cost::new(38);

impl Terms {
    /// The distinct subterms in post-order. The traversal neither returns nor enters terms for
    /// which `skip` holds.
    pub fn post_order(&self, roots: &[TermId], skip: impl FnMut(TermId) -> bool) -> Vec<TermId> {
        self.post_order_by(roots, skip, |t, push| self.get(t).for_each_child(push))
    }

    /// Like [`Terms::post_order`], for a custom acyclic child relation.
    pub fn post_order_by(
        &self,
        roots: &[TermId],
        mut skip: impl FnMut(TermId) -> bool,
        children: impl Fn(TermId, &mut dyn FnMut(TermId)),
    ) -> Vec<TermId> {
        let mut order = Vec::new();
        let mut seen: FxHashSet<TermId> = FxHashSet::default();
        // The flag tells whether the operands have been pushed.
        let mut stack: Vec<(TermId, bool)> = roots.iter().rev().map(|&t| (t, false)).collect();
        while let Some((t, expanded)) = stack.pop() {
            if expanded {
                steps::charge(TERM_VISIT_COST, 1);
                order.push(t);
                continue;
            }
            if skip(t) || !seen.insert(t) {
                continue;
            }
            stack.push((t, true));
            let first = stack.len();
            children(t, &mut |c| {
                if !seen.contains(&c) {
                    stack.push((c, false));
                }
            });
            stack[first..].reverse();
        }
        order
    }

    /// The distinct subterms of `t`, including itself, in post-order.
    pub fn subterms(&self, t: TermId) -> Vec<TermId> {
        self.post_order(&[t], |_| false)
    }

    /// The array and the index of each read in a term.
    pub fn reads(&self, t: TermId) -> Vec<(TermId, TermId)> {
        let order = self.post_order(&[t], |s| !self.has_array(s));
        let read = |s: TermId| match *self.get(s) {
            Term::Select(array, index) => Some((array, index)),
            _ => None,
        };
        order.into_iter().filter_map(read).collect()
    }

    /// The number of distinct subterms.
    pub fn size(&self, t: TermId) -> usize {
        self.size_of_all(&[t])
    }

    /// The number of distinct subterms of all roots.
    pub fn size_of_all(&self, roots: &[TermId]) -> usize {
        self.post_order(roots, |_| false).len()
    }

    /// The instances of symbols in a term.
    pub fn symbols(&self, t: TermId) -> BTreeSet<(SymId, u32)> {
        self.symbols_of_all(&[t])
    }

    /// The instances of symbols in several terms together.
    pub fn symbols_of_all(&self, roots: &[TermId]) -> BTreeSet<(SymId, u32)> {
        let order = self.post_order(roots, |_| false);
        order.into_iter().filter_map(|t| self.as_var(t)).collect()
    }

    /// The symbol and index of a variable.
    pub fn as_var(&self, t: TermId) -> Option<(SymId, u32)> {
        match *self.get(t) {
            Term::Var { sym, index } => Some((sym, index)),
            _ => None,
        }
    }

    /// Simultaneous substitution: replaces each instance for which `f` returns a term.
    pub fn substitute(
        &mut self,
        t: TermId,
        f: &mut impl FnMut(&mut Terms, SymId, u32) -> Option<TermId>,
    ) -> TermId {
        Substitution::new().apply(self, t, f)
    }

    /// Replaces each occurrence of the subterm `from` by `to`.
    pub fn replace(&mut self, t: TermId, from: TermId, to: TermId) -> TermId {
        let mut memo: FxHashMap<TermId, TermId> = FxHashMap::from_iter([(from, to)]);
        for s in self.post_order(&[t], |s| s == from) {
            let replaced = self.rebuild(s, |c| memo[&c]);
            memo.insert(s, replaced);
        }
        memo[&t]
    }

    /// Rebuilds the node `t` over mapped operands, with simplification.
    pub fn rebuild(&mut self, t: TermId, mut map: impl FnMut(TermId) -> TermId) -> TermId {
        let mut same = true;
        self.get(t).for_each_child(|c| same &= map(c) == c);
        if same {
            return t;
        }
        match *self.get(t) {
            Term::True | Term::False | Term::Bv { .. } | Term::Int(_) | Term::Var { .. } => t,
            Term::Not(a) => self.not(map(a)),
            Term::And(ref xs) => {
                let xs: Vec<TermId> = xs.iter().map(|&x| map(x)).collect();
                self.and_all(&xs)
            }
            Term::Or(ref xs) => {
                let xs: Vec<TermId> = xs.iter().map(|&x| map(x)).collect();
                self.or_all(&xs)
            }
            Term::Ite(c, a, b) => self.ite(map(c), map(a), map(b)),
            Term::Eq(a, b) => self.eq(map(a), map(b)),
            Term::BvUn(op, a) => self.bv_un(op, map(a)),
            Term::BvBin(op, a, b) => self.bv_bin(op, map(a), map(b)),
            Term::BvCmp(op, a, b) => self.bv_cmp(op, map(a), map(b)),
            Term::Extract { hi, lo, arg } => self.extract(hi, lo, map(arg)),
            Term::Zext { width, arg } => self.zext(width, map(arg)),
            Term::Sext { width, arg } => self.sext(width, map(arg)),
            Term::Concat(a, b) => self.concat(map(a), map(b)),
            Term::ConstArray { index, element } => self.const_array(index, map(element)),
            Term::Select(a, b) => self.select(map(a), map(b)),
            Term::Store { array, base, ref writes } => {
                let writes: Vec<(u128, TermId)> =
                    writes.to_vec().into_iter().map(|(k, v)| (k, map(v))).collect();
                self.store_all(map(array), map(base), &writes)
            }
            Term::FpUn(op, a) => self.fp_un(op, map(a)),
            Term::FpBin(op, a, b) => self.fp_bin(op, map(a), map(b)),
            Term::FpCmp(op, a, b) => self.fp_cmp(op, map(a), map(b)),
            Term::IntAdd(ref xs) => {
                let xs: Vec<TermId> = xs.iter().map(|&x| map(x)).collect();
                self.int_sum(&xs)
            }
            Term::IntMulConst(k, a) => self.int_mul_const(k, map(a)),
            Term::IntMul(a, b) => self.int_mul(map(a), map(b)),
            Term::IntDiv(a, k) => self.int_div(map(a), k),
            Term::IntMod(a, k) => self.int_mod(map(a), k),
            Term::IntLe(a, b) => self.int_le(map(a), map(b)),
        }
    }
}

/// A memoised substitution. All calls of [`Substitution::apply`] must pass the same function.
#[derive(Clone, Debug, Default)]
pub struct Substitution {
    memo: FxHashMap<TermId, TermId>,
}

impl Substitution {
    /// An empty memo.
    pub fn new() -> Self {
        Self::default()
    }

    /// Replaces instances of symbols in `t`, see [`Terms::substitute`].
    pub(crate) fn apply(
        &mut self,
        terms: &mut Terms,
        t: TermId,
        f: &mut impl FnMut(&mut Terms, SymId, u32) -> Option<TermId>,
    ) -> TermId {
        for s in terms.post_order(&[t], |s| self.memo.contains_key(&s)) {
            let replaced = match terms.as_var(s) {
                Some((sym, index)) => f(terms, sym, index).unwrap_or(s),
                None => terms.rebuild(s, |c| self.memo[&c]),
            };
            self.memo.insert(s, replaced);
        }
        self.memo[&t]
    }
}
