// SPDX-License-Identifier: Apache-2.0
//! Occurrence checks and capture-avoiding substitution.

use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, AtomKind, CondId, CondKind, TermStore, Writes};

/// A depth-first traversal that visits shared subterms once.
struct Traversal<'p> {
    terms: &'p TermStore,
    seen: FxHashSet<Atom>,
    seen_arrays: FxHashSet<ArrayId>,
    seen_conds: FxHashSet<CondId>,
}

impl<'p> Traversal<'p> {
    /// Starts a traversal.
    pub(crate) fn new(terms: &'p TermStore) -> Self {
        Traversal {
            terms,
            seen: FxHashSet::default(),
            seen_arrays: FxHashSet::default(),
            seen_conds: FxHashSet::default(),
        }
    }

    /// Whether an unvisited atom of a value satisfies `wanted`.
    pub(crate) fn poly(&mut self, poly: &Poly, wanted: &dyn Fn(Atom) -> bool) -> bool {
        poly.atoms().into_iter().any(|atom| self.atom(atom, wanted))
    }

    fn atom(&mut self, atom: Atom, wanted: &dyn Fn(Atom) -> bool) -> bool {
        if !self.seen.insert(atom) {
            return false;
        }
        if wanted(atom) {
            return true;
        }
        let terms = self.terms;
        let found = match *terms.kind(atom) {
            AtomKind::Element(array, _) => self.array(array, wanted),
            AtomKind::Ite(cond, ..) => self.cond(cond, wanted),
            _ => false,
        };
        found || terms.kind(atom).operands().any(|poly| self.poly(poly, wanted))
    }

    /// Whether an unvisited atom of `array` satisfies `wanted`.
    pub(crate) fn array(&mut self, array: ArrayId, wanted: &dyn Fn(Atom) -> bool) -> bool {
        if !self.seen_arrays.insert(array) {
            return false;
        }
        let terms = self.terms;
        match terms.array(array) {
            ArrayKind::Unknown(_, parameters, _) => {
                parameters.iter().any(|poly| self.poly(poly, wanted))
            }
            ArrayKind::Zero => false,
            ArrayKind::Store(base, index, value) => {
                self.array(*base, wanted) || self.poly(index, wanted) || self.poly(value, wanted)
            }
            ArrayKind::Layer(base, upper, writes) => {
                self.array(*base, wanted)
                    || self.poly(upper, wanted)
                    || self.poly(&writes.start, wanted)
                    || self.poly(&writes.value, wanted)
                    || self.cond(writes.guard, wanted)
            }
        }
    }

    /// Whether an unvisited atom of `cond` satisfies `wanted`.
    pub(crate) fn cond(&mut self, cond: CondId, wanted: &dyn Fn(Atom) -> bool) -> bool {
        if !self.seen_conds.insert(cond) {
            return false;
        }
        let terms = self.terms;
        match terms.cond(cond) {
            CondKind::True | CondKind::False => false,
            CondKind::AtMostZero(value) | CondKind::Zero(value) => self.poly(value, wanted),
            CondKind::Not(inner) => self.cond(*inner, wanted),
            CondKind::And(parts) | CondKind::Or(parts) => {
                parts.iter().any(|part| self.cond(*part, wanted))
            }
            CondKind::Exists(_, body, upper) => {
                self.cond(*body, wanted) || self.poly(upper, wanted)
            }
        }
    }
}

/// A memoised simultaneous substitution of values for atoms.
pub(crate) struct Substitution {
    /// The substituted atoms and the results so far.
    memo: FxHashMap<Atom, Poly>,
    arrays: FxHashMap<ArrayId, ArrayId>,
    conds: FxHashMap<CondId, CondId>,
}

impl Substitution {
    /// Creates the substitution.
    pub(crate) fn new(map: impl IntoIterator<Item = (Atom, Poly)>) -> Self {
        Substitution {
            memo: map.into_iter().collect(),
            arrays: FxHashMap::default(),
            conds: FxHashMap::default(),
        }
    }

    /// Also substitutes an array.
    pub(crate) fn and_array(&mut self, array: ArrayId, by: ArrayId) {
        self.arrays.insert(array, by);
    }

    /// Applies the substitution to a value.
    pub(crate) fn poly(&mut self, terms: &mut TermStore, poly: &Poly) -> Result<Poly> {
        let mut changed = false;
        for atom in poly.atoms() {
            changed |= self.atom(terms, atom)?.as_atom() != Some(atom);
        }
        if !changed {
            return Ok(poly.clone());
        }
        let (summands, divisor) = poly.parts();
        let mut sum = Poly::constant(0);
        for (monomial, coefficient) in summands.iter() {
            let mut factors = monomial.iter().map(|atom| &self.memo[atom]);
            sum = sum.plus(&factors.try_fold(Poly::constant(*coefficient), |x, y| x.times(y))?)?;
        }
        sum.over(divisor)
    }

    fn atom(&mut self, terms: &mut TermStore, atom: Atom) -> Result<Poly> {
        if let Some(value) = self.memo.get(&atom) {
            return Ok(value.clone());
        }
        let value = match terms.kind(atom).clone() {
            AtomKind::Iteration(_) | AtomKind::Hole(_) | AtomKind::Bound(_) | AtomKind::Base(_) => {
                Poly::atom(atom)
            }
            AtomKind::Row(object, index) => {
                let index = self.poly(terms, &index)?;
                terms.term(AtomKind::Row(object, index))
            }
            AtomKind::Input(name, parameters, range) => {
                let parameters = self.all(terms, &parameters)?;
                terms.term(AtomKind::Input(name, parameters, range))
            }
            AtomKind::Element(array, index) => {
                let (array, index) = (self.array(terms, array)?, self.poly(terms, &index)?);
                terms.select(array, &index)?
            }
            AtomKind::Sum(number, body, upper) => {
                let upper = self.poly(terms, &upper)?;
                let hole = terms.hole();
                let body = terms.open(&body, number, hole)?;
                let body = self.poly(terms, &body)?;
                terms.sum(&body, hole, &upper)?
            }
            AtomKind::Ite(cond, yes, no) => {
                let cond = self.cond(terms, cond)?;
                let (yes, no) = (self.poly(terms, &yes)?, self.poly(terms, &no)?);
                terms.ite(cond, yes, no)
            }
            AtomKind::Wrap(value, ty) => {
                let value = self.poly(terms, &value)?;
                terms.wrap(&value, ty)
            }
            AtomKind::Mod(value, divisor) => {
                let value = self.poly(terms, &value)?;
                terms.modulo(&value, divisor)?
            }
            AtomKind::Opaque(op, left, right, ty) => {
                let (left, right) = (self.poly(terms, &left)?, self.poly(terms, &right)?);
                let value = terms.operation(op, &left, &right, ty)?;
                terms.wrap(&value, ty)
            }
        };
        self.memo.insert(atom, value.clone());
        Ok(value)
    }

    fn all(&mut self, terms: &mut TermStore, polys: &[Poly]) -> Result<Vec<Poly>> {
        polys.iter().map(|poly| self.poly(terms, poly)).collect()
    }

    /// Applies the substitution to an array.
    pub(crate) fn array(&mut self, terms: &mut TermStore, array: ArrayId) -> Result<ArrayId> {
        if let Some(new) = self.arrays.get(&array) {
            return Ok(*new);
        }
        let new = match terms.array(array).clone() {
            ArrayKind::Unknown(name, parameters, ty) => {
                let parameters = self.all(terms, &parameters)?;
                terms.intern_array(ArrayKind::Unknown(name, parameters, ty))
            }
            ArrayKind::Zero => array,
            ArrayKind::Store(base, index, value) => {
                let base = self.array(terms, base)?;
                let (index, value) = (self.poly(terms, &index)?, self.poly(terms, &value)?);
                terms.intern_array(ArrayKind::Store(base, index, value))
            }
            ArrayKind::Layer(base, upper, writes) => {
                let base = self.array(terms, base)?;
                let upper = self.poly(terms, &upper)?;
                let hole = terms.hole();
                let (value, guard) = terms.open_writes(&writes, hole)?;
                let (value, guard) = (self.poly(terms, &value)?, self.cond(terms, guard)?);
                let start = self.poly(terms, &writes.start)?;
                let (depth, value, guard) = terms.close(&value, guard, hole)?;
                let writes = Writes { depth, start, stride: writes.stride, value, guard };
                terms.intern_array(ArrayKind::Layer(base, upper, writes))
            }
        };
        self.arrays.insert(array, new);
        Ok(new)
    }

    /// Applies the substitution to a condition.
    pub(crate) fn cond(&mut self, terms: &mut TermStore, cond: CondId) -> Result<CondId> {
        if let Some(new) = self.conds.get(&cond) {
            return Ok(*new);
        }
        let new = match terms.cond(cond).clone() {
            CondKind::True | CondKind::False => cond,
            CondKind::AtMostZero(value) => {
                let value = self.poly(terms, &value)?;
                terms.at_most_zero(&value)?
            }
            CondKind::Zero(value) => {
                let value = self.poly(terms, &value)?;
                terms.equal(&value, &Poly::constant(0))?
            }
            CondKind::Not(inner) => {
                let inner = self.cond(terms, inner)?;
                terms.not(inner)?
            }
            ref kind @ (CondKind::And(ref parts) | CondKind::Or(ref parts)) => {
                let parts = parts.iter().map(|&part| self.cond(terms, part)).try_collect()?;
                terms.junction(parts, matches!(kind, CondKind::And(_)))
            }
            CondKind::Exists(number, body, upper) => {
                let upper = self.poly(terms, &upper)?;
                let hole = terms.hole();
                let body = terms.open_cond(body, number, hole)?;
                let body = self.cond(terms, body)?;
                terms.exists(body, hole, &upper)?
            }
        };
        self.conds.insert(cond, new);
        Ok(new)
    }
}

impl TermStore {
    /// Whether `atom` occurs in a value, at any depth.
    pub(crate) fn depends(&self, poly: &Poly, atom: Atom) -> bool {
        self.mentions(poly, &|other| other == atom)
    }

    /// Whether `atom` occurs in a condition, at any depth.
    pub(crate) fn cond_depends(&self, cond: CondId, atom: Atom) -> bool {
        self.mentions_in_cond(cond, &|other| other == atom)
    }

    /// Writes a value as `factor * atom + rest`, where `factor` is not zero and `rest` is
    /// independent of `atom`.
    pub(crate) fn affine_in(&self, poly: &Poly, atom: Atom) -> Option<(i128, Poly)> {
        poly.linear_in(atom).filter(|(_, rest)| !self.depends(rest, atom))
    }

    /// All atoms of a value and a condition, at any depth, in ascending order.
    pub(crate) fn subterms(&self, poly: &Poly, cond: CondId) -> Vec<Atom> {
        let mut traversal = Traversal::new(self);
        traversal.poly(poly, &|_| false);
        traversal.cond(cond, &|_| false);
        traversal.seen.into_iter().sorted().collect()
    }

    /// Whether an atom of a value satisfies `wanted`, at any depth.
    pub(crate) fn mentions(&self, poly: &Poly, wanted: &dyn Fn(Atom) -> bool) -> bool {
        Traversal::new(self).poly(poly, wanted)
    }

    /// Whether an atom of a condition satisfies `wanted`, at any depth.
    pub(crate) fn mentions_in_cond(&self, cond: CondId, wanted: &dyn Fn(Atom) -> bool) -> bool {
        Traversal::new(self).cond(cond, wanted)
    }

    /// Substitutes one atom in a value.
    pub(crate) fn subst(&mut self, poly: &Poly, atom: Atom, value: &Poly) -> Result<Poly> {
        Substitution::new([(atom, value.clone())]).poly(self, poly)
    }

    /// Substitutes one atom in a condition.
    pub(crate) fn subst_cond(&mut self, cond: CondId, atom: Atom, value: &Poly) -> Result<CondId> {
        Substitution::new([(atom, value.clone())]).cond(self, cond)
    }

    /// Substitutes `hole` for the bound variable of a body.
    pub(crate) fn open(&mut self, body: &Poly, number: u32, hole: Atom) -> Result<Poly> {
        let bound = self.atom(AtomKind::Bound(number));
        self.subst(body, bound, &Poly::atom(hole))
    }

    /// Substitutes `hole` for the bound variable `number` in `body`, the body of a quantified
    /// condition.
    pub(crate) fn open_cond(&mut self, body: CondId, number: u32, hole: Atom) -> Result<CondId> {
        let bound = self.atom(AtomKind::Bound(number));
        self.subst_cond(body, bound, &Poly::atom(hole))
    }

    /// The value and the guard of `writes`, with `hole` in place of the bound iteration counter.
    pub(crate) fn open_writes(&mut self, writes: &Writes, hole: Atom) -> Result<(Poly, CondId)> {
        let value = self.open(&writes.value, writes.depth, hole)?;
        Ok((value, self.open_cond(writes.guard, writes.depth, hole)?))
    }
}
