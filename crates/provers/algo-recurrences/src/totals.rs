// SPDX-License-Identifier: Apache-2.0
//! Lemmas about sums over arrays. Conditional summands are split into intervals, points and residue
//! classes.

use std::cell::Cell;
use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use crate::error::Result;
use crate::executor::Executor;
use crate::state::State;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{AtomKind, CondId, CondKind, TermStore};
use crate::term::substitution::Substitution;

/// The maximum number of case splits per sum.
const CASES: usize = 400;
/// The maximum number of sums considered.
const SUMS: usize = 24;

/// The sums in a set of conditions.
#[derive(Default)]
struct Occurrences {
    sums: BTreeSet<Atom>,
}

impl Occurrences {
    fn cond(&mut self, terms: &TermStore, cond: CondId) {
        match terms.cond(cond) {
            CondKind::True | CondKind::False | CondKind::Exists(..) => {}
            CondKind::AtMostZero(value) | CondKind::Zero(value) => self.poly(terms, value),
            CondKind::Not(inner) => self.cond(terms, *inner),
            CondKind::And(parts) | CondKind::Or(parts) => {
                parts.iter().for_each(|part| self.cond(terms, *part));
            }
        }
    }

    fn poly(&mut self, terms: &TermStore, poly: &Poly) {
        for atom in poly.atoms() {
            match terms.kind(atom) {
                AtomKind::Sum(..) => {
                    self.sums.insert(atom);
                }
                AtomKind::Ite(cond, yes, no) => {
                    self.cond(terms, *cond);
                    self.poly(terms, yes);
                    self.poly(terms, no);
                }
                kind @ (AtomKind::Wrap(..) | AtomKind::Mod(..) | AtomKind::Opaque(..)) => {
                    kind.operands().for_each(|operand| self.poly(terms, operand));
                }
                _ => {}
            }
        }
    }
}

/// The maximum shift of a summation index.
const SHIFT: i128 = 4;

/// A summation over `hole` in `0..upper`, where the facts imply that `upper` is not negative.
#[derive(Clone, Copy)]
struct Summation<'a> {
    facts: &'a [CondId],
    hole: Atom,
    upper: &'a Poly,
    /// The number of case splits that are left.
    fuel: &'a Cell<usize>,
}

impl Executor<'_> {
    /// The path condition of `state`, in which symbolic sums over conditionals are rewritten by
    /// case splits into simpler sums; `None` if no sum changes.
    pub(crate) fn totals(&mut self, state: &State) -> Result<Option<Vec<CondId>>> {
        let mut found = Occurrences::default();
        for fact in &state.facts {
            found.cond(&self.terms, *fact);
        }
        let mut totals = FxHashMap::default();
        for atom in found.sums.into_iter().take(SUMS) {
            let total = self.sum_total(&state.facts, atom, &Cell::new(CASES))?;
            if total != Poly::atom(atom) {
                totals.insert(atom, total);
            }
        }
        if totals.is_empty() {
            return Ok(None);
        }
        let mut subst = Substitution::new(totals);
        let mut facts = Vec::new();
        for fact in &state.facts {
            facts.push(subst.cond(&mut self.terms, *fact)?);
        }
        Ok(Some(facts))
    }

    /// Eliminates conditionals from a sum where possible.
    fn sum_total(&mut self, facts: &[CondId], atom: Atom, fuel: &Cell<usize>) -> Result<Poly> {
        let AtomKind::Sum(number, body, upper) = self.terms.kind(atom).clone() else {
            return Ok(Poly::atom(atom));
        };
        if !self.proves_le(facts, &Poly::constant(0), &upper)? {
            return Ok(Poly::atom(atom));
        }
        let hole = self.terms.hole();
        let body = self.terms.open(&body, number, hole)?;
        self.total(Summation { facts, hole, upper: &upper, fuel }, &body)
    }

    /// Sums `body`, splitting on its conditionals.
    fn total(&mut self, sum: Summation, body: &Poly) -> Result<Poly> {
        let Summation { facts, hole, upper, fuel } = sum;
        let mut inside = facts.to_vec();
        inside.push(self.terms.less(&Poly::atom(hole), upper)?);
        let body = self.simplify_deep(&inside, body)?;
        let mut map = FxHashMap::default();
        for atom in body.atoms() {
            if matches!(self.terms.kind(atom), AtomKind::Sum(..)) {
                map.insert(atom, self.sum_total(&inside, atom, fuel)?);
            }
        }
        let body = Substitution::new(map).poly(&mut self.terms, &body)?;
        let depends = |atom: Atom| self.terms.depends(&Poly::atom(atom), hole);
        let case = self.case_in(&body, &depends);
        let Some((atom, cond, yes, no)) = case.filter(|_| fuel.get() > 0) else {
            return self.sum_from_start(&body, hole, upper);
        };
        fuel.set(fuel.get() - 1);
        let yes = self.terms.subst(&body, atom, &yes)?;
        let no = self.terms.subst(&body, atom, &no)?;
        self.by_case(sum, cond, (yes, no))
    }

    /// Sums with normalised indices: a sum of `a[i + 1]` becomes one of `a[i]` plus boundary terms.
    fn sum_from_start(&mut self, body: &Poly, hole: Atom, upper: &Poly) -> Result<Poly> {
        let (summands, divisor) = body.parts();
        let mut sum = Poly::constant(0);
        for (monomial, &coefficient) in summands.iter() {
            let part = Poly::term(monomial.clone(), coefficient);
            let skipped =
                self.skipped(&part, hole).filter(|n| (1..=SHIFT).contains(n)).unwrap_or(0);
            let early = self.terms.subst(&part, hole, &Poly::atom(hole).offset(-skipped)?)?;
            sum = sum.plus(&self.terms.sum(&early, hole, upper)?)?;
            for at in 0..skipped {
                sum = sum.plus(&self.terms.subst(&early, hole, &upper.offset(at)?)?)?;
                sum = sum.minus(&self.terms.subst(&early, hole, &Poly::constant(at))?)?;
            }
        }
        sum.over(divisor)
    }

    /// The least constant `c` for which `part` reads an array element or an input at `hole + c`,
    /// ignoring other summands of the index; `None` if there is no such read.
    fn skipped(&self, part: &Poly, hole: Atom) -> Option<i128> {
        let kinds = self.terms.subterms(part, CondId::TRUE).into_iter().map(|x| self.terms.kind(x));
        let reads =
            kinds.filter(|kind| matches!(kind, AtomKind::Element(..) | AtomKind::Input(..)));
        let indices = reads.flat_map(AtomKind::operands).filter_map(|index| index.linear_in(hole));
        indices.filter(|index| index.0 == 1).map(|index| index.1.constant_part()).min()
    }

    /// The sum of `yes` where the condition holds, and of `no` elsewhere.
    fn by_case(&mut self, sum: Summation, cond: CondId, (yes, no): (Poly, Poly)) -> Result<Poly> {
        let Summation { facts, hole, upper, fuel } = sum;
        if let Some(truth) = TermStore::as_truth(cond) {
            return self.total(sum, if truth { &yes } else { &no });
        }
        if fuel.get() == 0 {
            let body = self.terms.ite(cond, yes, no);
            return self.terms.sum(&body, hole, upper);
        }
        fuel.set(fuel.get() - 1);
        if !self.terms.cond_depends(cond, hole) {
            let not = self.terms.not(cond)?;
            let yes = self.total(Summation { facts: &[facts, &[cond]].concat(), ..sum }, &yes)?;
            let no = self.total(Summation { facts: &[facts, &[not]].concat(), ..sum }, &no)?;
            return Ok(self.terms.ite(cond, yes, no));
        }
        let kind = self.terms.cond(cond).clone();
        if let CondKind::Zero(value) | CondKind::AtMostZero(value) = &kind
            && let Some((atom, inner, if_so, if_not)) = self.case_in(value, &|_| true)
        {
            // Split on a conditional inside the comparison first.
            let mut on = |value: &Poly| -> Result<Poly> {
                let cond = self.terms.subst_cond(cond, atom, value)?;
                let (yes, no) =
                    (self.terms.subst(&yes, atom, value)?, self.terms.subst(&no, atom, value)?);
                Ok(self.terms.ite(cond, yes, no))
            };
            let cases = (on(&if_so)?, on(&if_not)?);
            return self.by_case(sum, inner, cases);
        }
        match kind {
            CondKind::Not(inner) => {
                return self.by_case(sum, inner, (no, yes));
            }
            CondKind::And(mut parts) => {
                let first = parts.remove(0);
                let rest = self.terms.and(parts);
                let yes = self.terms.ite(rest, yes, no.clone());
                return self.by_case(sum, first, (yes, no));
            }
            CondKind::Or(mut parts) => {
                let first = parts.remove(0);
                let rest = self.terms.or(parts);
                let no = self.terms.ite(rest, yes.clone(), no);
                return self.by_case(sum, first, (yes, no));
            }
            CondKind::Zero(value) => {
                if let Some((sign @ (1 | -1), rest)) = self.terms.affine_in(&value, hole) {
                    // The condition holds at one point.
                    let (all, at) = (self.total(sum, &no)?, rest.scale(-sign)?);
                    let inside = self.terms.in_range(&at, upper)?;
                    let extra = self.terms.subst(&yes.minus(&no)?, hole, &at)?;
                    let extra = self.terms.ite(inside, extra, Poly::constant(0));
                    return all.plus(&self.simplify(facts, &extra)?);
                }
                if let Some((start, step)) = self.progression(&value, hole)? {
                    let all = self.total(sum, &no)?;
                    let count = self.terms.div(&upper.offset(step - 1 - start)?, step)?;
                    let at = Poly::atom(hole).scale(step)?.offset(start)?;
                    let extra = self.terms.subst(&yes.minus(&no)?, hole, &at)?;
                    return all.plus(&self.total(Summation { upper: &count, ..sum }, &extra)?);
                }
            }
            CondKind::AtMostZero(value) => match self.terms.affine_in(&value, hole) {
                Some((1, rest)) => {
                    return self.up_to(sum, &Poly::constant(1).minus(&rest)?, &yes, &no);
                }
                Some((-1, rest)) => return self.up_to(sum, &rest, &no, &yes),
                _ => {}
            },
            CondKind::True | CondKind::False | CondKind::Exists(..) => {}
        }
        let body = self.terms.ite(cond, yes, no);
        self.sum_from_start(&body, hole, upper)
    }

    /// The first conditional outside binders that satisfies `wanted`.
    fn case_in(
        &self,
        value: &Poly,
        wanted: &dyn Fn(Atom) -> bool,
    ) -> Option<(Atom, CondId, Poly, Poly)> {
        value.atoms().into_iter().find_map(|atom| match self.terms.kind(atom) {
            AtomKind::Ite(cond, yes, no) if wanted(atom) => {
                Some((atom, *cond, yes.clone(), no.clone()))
            }
            AtomKind::Wrap(inner, _) | AtomKind::Mod(inner, _) | AtomKind::Element(_, inner) => {
                self.case_in(inner, wanted)
            }
            AtomKind::Opaque(_, left, right, _) => {
                self.case_in(left, wanted).or_else(|| self.case_in(right, wanted))
            }
            _ => None,
        })
    }

    /// The sum of `yes` below `end` and of `no` from there on.
    fn up_to(&mut self, sum: Summation, end: &Poly, yes: &Poly, no: &Poly) -> Result<Poly> {
        let (mut facts, mut outside) = (sum.facts.to_vec(), Vec::new());
        for (low, high, body) in [(end, &Poly::constant(0), no), (sum.upper, end, yes)] {
            let cond = self.terms.less(low, high)?;
            match self.decides(sum.facts, cond)? {
                Some(true) => return self.total(sum, body),
                Some(false) => {}
                None => outside.push((cond, self.total(sum, body)?)),
            }
            facts.push(self.terms.not(cond)?);
        }
        let whole = Summation { facts: &facts, ..sum };
        let prefix = Summation { upper: end, ..whole };
        let total = self
            .total(prefix, yes)?
            .minus(&self.total(prefix, no)?)?
            .plus(&self.total(whole, no)?)?;
        Ok(outside.into_iter().rfold(total, |rest, (cond, case)| self.terms.ite(cond, case, rest)))
    }

    /// Solves a congruence `value == 0` for `hole`: the least non-negative solution and the period.
    fn progression(&mut self, value: &Poly, hole: Atom) -> Result<Option<(i128, i128)>> {
        let [atom] = value.atoms()[..] else { return Ok(None) };
        let (Some((sign @ (1 | -1), rest)), AtomKind::Mod(inner, step)) =
            (value.linear_in(atom), self.terms.kind(atom).clone())
        else {
            return Ok(None);
        };
        let (Some(rest), Some((factor, start))) = (rest.as_constant(), inner.linear_in(hole))
        else {
            return Ok(None);
        };
        let wanted = -sign * rest;
        let Some(start) = start.as_constant().filter(|_| (0..step).contains(&wanted)) else {
            return Ok(None);
        };
        Ok(match factor.rem_euclid(step) {
            1 => Some(((wanted - start).rem_euclid(step), step)),
            factor if factor == step - 1 => Some(((start - wanted).rem_euclid(step), step)),
            _ => None,
        })
    }
}
