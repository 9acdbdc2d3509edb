// SPDX-License-Identifier: Apache-2.0
//! Simplifying constructors for comparisons, connectives and bounded quantifiers.

use itertools::Itertools;
use numeric::Interval;

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{AtomKind, CondId, CondKind, TermStore};

impl TermStore {
    /// The condition under which `value` passes `test`, if `value` is linear in a single
    /// conditional with constant branches. For example, `(c ? 1 : 0) == 0` gives `!c`.
    fn by_cases(&mut self, value: &Poly, test: &dyn Fn(i128) -> bool) -> Option<CondId> {
        let [atom] = value.atoms()[..] else { return None };
        let (coefficient, rest) = value.linear_in(atom)?;
        let AtomKind::Ite(cond, yes, no) = self.kind(atom).clone() else { return None };
        let (yes, no, rest) = (yes.as_constant()?, no.as_constant()?, rest.as_constant()?);
        let at = |case: i128| Some(test(coefficient.checked_mul(case)?.checked_add(rest)?));
        match (at(yes)?, at(no)?) {
            (true, true) => Some(CondId::TRUE),
            (false, false) => Some(CondId::FALSE),
            (true, false) => Some(cond),
            (false, true) => self.not(cond).ok(),
        }
    }

    /// The condition `value <= 0`.
    pub(crate) fn at_most_zero(&mut self, value: &Poly) -> Result<CondId> {
        let range = self.interval(value);
        if range.high <= 0 || range.low > 0 {
            return Ok(TermStore::truth(range.high <= 0));
        }
        if let Some(cond) = self.by_cases(value, &|value| value <= 0) {
            return Ok(cond);
        }
        let (whole, _) = value.primitive(true);
        Ok(self.intern_cond(CondKind::AtMostZero(whole)))
    }

    /// The condition `left <= right`.
    pub(crate) fn at_most(&mut self, left: &Poly, right: &Poly) -> Result<CondId> {
        let difference = left.minus(right)?;
        self.at_most_zero(&difference)
    }

    /// The condition `left < right`.
    pub(crate) fn less(&mut self, left: &Poly, right: &Poly) -> Result<CondId> {
        let difference = left.minus(right)?.offset(1)?;
        self.at_most_zero(&difference)
    }

    /// The condition `left == right`.
    pub(crate) fn equal(&mut self, left: &Poly, right: &Poly) -> Result<CondId> {
        let difference = left.minus(right)?;
        let range = self.interval(&difference);
        if range == Interval::constant(0) {
            return Ok(CondId::TRUE);
        }
        if range.low > 0 || range.high < 0 {
            return Ok(CondId::FALSE);
        }
        if let Some(cond) = self.by_cases(&difference, &|value| value == 0) {
            return Ok(cond);
        }
        let (mut whole, exact) = difference.primitive(false);
        if !exact {
            return Ok(CondId::FALSE);
        }
        if whole.parts().0.values().next().is_some_and(|first| *first < 0) {
            whole = whole.scale(-1)?;
        }
        Ok(self.intern_cond(CondKind::Zero(whole)))
    }

    /// The condition `0 <= x < end`.
    pub(crate) fn in_range(&mut self, x: &Poly, end: &Poly) -> Result<CondId> {
        let parts = vec![self.at_most(&Poly::constant(0), x)?, self.less(x, end)?];
        Ok(self.and(parts))
    }

    /// Componentwise equality.
    pub(crate) fn all_equal(&mut self, left: &[Poly], right: &[Poly]) -> Result<CondId> {
        let parts = left.iter().zip(right).map(|(x, y)| self.equal(x, y)).try_collect()?;
        Ok(self.and(parts))
    }

    /// The negation.
    pub(crate) fn not(&mut self, cond: CondId) -> Result<CondId> {
        match self.cond(cond).clone() {
            CondKind::True => Ok(CondId::FALSE),
            CondKind::False => Ok(CondId::TRUE),
            CondKind::Not(inner) => Ok(inner),
            CondKind::AtMostZero(value) => {
                let over = Poly::constant(1).minus(&value)?;
                self.at_most_zero(&over)
            }
            ref kind @ (CondKind::And(ref parts) | CondKind::Or(ref parts)) => {
                let parts = parts.iter().map(|&part| self.not(part)).try_collect()?;
                Ok(self.junction(parts, matches!(kind, CondKind::Or(_))))
            }
            CondKind::Zero(_) | CondKind::Exists(..) => Ok(self.intern_cond(CondKind::Not(cond))),
        }
    }

    /// The conjunction.
    pub(crate) fn and(&mut self, parts: Vec<CondId>) -> CondId {
        self.junction(parts, true)
    }

    /// The disjunction.
    pub(crate) fn or(&mut self, parts: Vec<CondId>) -> CondId {
        self.junction(parts, false)
    }

    /// The conjunction or disjunction.
    pub(crate) fn junction(&mut self, parts: Vec<CondId>, conjunction: bool) -> CondId {
        let parts: Vec<CondId> =
            parts.iter().flat_map(|part| self.parts(*part, conjunction)).collect();
        let (neutral, absorbing) = (TermStore::truth(conjunction), TermStore::truth(!conjunction));
        let mut all: Vec<CondId> = parts.into_iter().filter(|part| *part != neutral).collect();
        all.sort_unstable();
        all.dedup();
        let opposite =
            |cond: &CondId| matches!(self.cond(*cond), CondKind::Not(inner) if all.contains(inner));
        if all.contains(&absorbing) || all.iter().any(opposite) {
            return absorbing;
        }
        match all[..] {
            [] => return neutral,
            [one] => return one,
            _ => {}
        }
        // Factor out common operands by distributivity.
        let inner: Vec<Vec<CondId>> =
            all.iter().map(|part| self.parts(*part, !conjunction)).collect();
        let mut common = inner[0].clone();
        common.retain(|cond| inner.iter().all(|parts| parts.contains(cond)));
        if common.is_empty() {
            let kind = if conjunction { CondKind::And } else { CondKind::Or };
            return self.intern_cond(kind(all));
        }
        let mut rests = Vec::new();
        for mut parts in inner {
            parts.retain(|cond| !common.contains(cond));
            rests.push(self.junction(parts, !conjunction));
        }
        common.push(self.junction(rests, conjunction));
        self.junction(common, !conjunction)
    }

    /// The conjuncts or disjuncts of a condition.
    pub(crate) fn parts(&self, cond: CondId, conjunction: bool) -> Vec<CondId> {
        match self.cond(cond) {
            CondKind::And(parts) if conjunction => parts.clone(),
            CondKind::Or(parts) if !conjunction => parts.clone(),
            _ => vec![cond],
        }
    }

    /// The condition that `body` holds for some `variable` in `0..upper`.
    pub(crate) fn exists(&mut self, body: CondId, variable: Atom, upper: &Poly) -> Result<CondId> {
        if body == CondId::FALSE || self.interval(upper).high <= 0 {
            return Ok(CondId::FALSE);
        }
        if !self.cond_depends(body, variable) {
            let some = self.less(&Poly::constant(0), upper)?;
            return Ok(self.and(vec![body, some]));
        }
        let constant = upper.constant_part();
        let before = upper.offset(-constant)?;
        if (1..=4).contains(&constant)
            && before.as_constant().is_none()
            && self.interval(&before).low >= 0
        {
            let mut parts = vec![self.exists(body, variable, &before)?];
            for step in 0..constant {
                let at = before.offset(step)?;
                parts.push(self.subst_cond(body, variable, &at)?);
            }
            return Ok(self.or(parts));
        }
        let (number, _, body) = self.close(&Poly::constant(0), body, variable)?;
        Ok(self.intern_cond(CondKind::Exists(number, body, upper.clone())))
    }
}
