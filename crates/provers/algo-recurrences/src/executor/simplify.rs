// SPDX-License-Identifier: Apache-2.0
//! Entailment queries and contextual simplification of terms.

use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::error::Result;
use crate::executor::Executor;
use crate::state::{PITCH, State};
use crate::term::polynomial::Poly;
use crate::term::store::{AtomKind, CondId, CondKind, TermStore};
use crate::term::substitution::Substitution;

impl Executor<'_> {
    /// Whether the state provably satisfies `cond`.
    pub(crate) fn holds(&mut self, state: &State, cond: CondId) -> Result<bool> {
        self.follows(&state.facts, cond)
    }

    /// Whether the facts provably imply `cond`.
    pub(crate) fn follows(&mut self, facts: &[CondId], cond: CondId) -> Result<bool> {
        self.prover.follows(&mut self.terms, facts, cond)
    }

    /// Whether the facts provably contradict `cond`.
    pub(crate) fn excluded(&mut self, facts: &[CondId], cond: CondId) -> Result<bool> {
        self.prover.excluded(&mut self.terms, facts, cond)
    }

    /// The truth value of `cond`, if the facts provably determine it.
    pub(crate) fn decides(&mut self, facts: &[CondId], cond: CondId) -> Result<Option<bool>> {
        self.prover.decides(&mut self.terms, facts, cond)
    }

    /// Whether the facts provably imply `x <= y`.
    pub(crate) fn proves_le(&mut self, facts: &[CondId], x: &Poly, y: &Poly) -> Result<bool> {
        self.terms.at_most(x, y).and_then(|cond| self.follows(facts, cond))
    }

    /// Whether the facts provably imply `0 <= x < end`.
    fn proves_in_range(&mut self, facts: &[CondId], x: &Poly, end: &Poly) -> Result<bool> {
        self.terms.in_range(x, end).and_then(|cond| self.follows(facts, cond))
    }

    /// Simplifies each branch of a conditional under its condition, and merges them if they agree.
    fn branches(&mut self, facts: &[CondId], cond: CondId, yes: &Poly, no: &Poly) -> Result<Poly> {
        let not = self.terms.not(cond)?;
        let [if_so, if_not] = [cond, not].map(|case| [facts, &[case]].concat());
        let (yes, no) = (self.simplify(&if_so, yes)?, self.simplify(&if_not, no)?);
        if yes == no || self.terms.has_address(&yes) || self.terms.has_address(&no) {
            return Ok(self.terms.ite(cond, yes, no));
        }
        let same = self.terms.equal(&yes, &no)?;
        if self.follows(&if_not, same)? {
            return Ok(yes);
        }
        if self.follows(&if_so, same)? {
            return Ok(no);
        }
        Ok(self.terms.ite(cond, yes, no))
    }

    /// Folds the conditionals and remainders that the facts decide.
    pub(crate) fn simplify(&mut self, facts: &[CondId], value: &Poly) -> Result<Poly> {
        let mut map = FxHashMap::default();
        for atom in value.atoms() {
            let new = match self.terms.kind(atom).clone() {
                AtomKind::Ite(cond, yes, no) => match self.decides(facts, cond)? {
                    Some(truth) => self.simplify(facts, if truth { &yes } else { &no })?,
                    None => self.branches(facts, cond, &yes, &no)?,
                },
                AtomKind::Mod(inner, by)
                    if self.proves_in_range(facts, &inner, &Poly::constant(by))? =>
                {
                    self.simplify(facts, &inner)?
                }
                AtomKind::Input(name, parameters, range) => {
                    let new: Vec<_> =
                        parameters.iter().map(|x| self.simplify(facts, x)).try_collect()?;
                    if new == parameters {
                        continue;
                    }
                    self.terms.input(name, new, range)
                }
                _ => continue,
            };
            map.insert(atom, new);
        }
        if map.is_empty() {
            Ok(value.clone())
        } else {
            Substitution::new(map).poly(&mut self.terms, value)
        }
    }

    /// Like [`simplify`](Self::simplify), but also removes nested remainders by [`PITCH`] and
    /// decided parts of conditions.
    pub(crate) fn simplify_deep(&mut self, facts: &[CondId], value: &Poly) -> Result<Poly> {
        let mut map = FxHashMap::default();
        for atom in self.terms.subterms(value, CondId::TRUE) {
            if let AtomKind::Mod(inner, PITCH) = self.terms.kind(atom).clone()
                && self.proves_in_range(facts, &inner, &Poly::constant(PITCH))?
            {
                map.insert(atom, inner);
            }
        }
        let value = Substitution::new(map).poly(&mut self.terms, value)?;
        let value = self.simplify(facts, &value)?;
        let mut map = FxHashMap::default();
        for atom in value.atoms() {
            if let AtomKind::Ite(cond, yes, no) = self.terms.kind(atom).clone() {
                let cond = self.simplify_cond(facts, cond)?;
                let not = self.terms.not(cond)?;
                let yes = self.simplify_deep(&[facts, &[cond]].concat(), &yes)?;
                let no = self.simplify_deep(&[facts, &[not]].concat(), &no)?;
                map.insert(atom, self.terms.ite(cond, yes, no));
            }
        }
        Substitution::new(map).poly(&mut self.terms, &value)
    }

    /// Folds the literals that the facts decide.
    fn simplify_cond(&mut self, facts: &[CondId], cond: CondId) -> Result<CondId> {
        match self.terms.cond(cond).clone() {
            ref kind @ (CondKind::And(ref parts) | CondKind::Or(ref parts)) => {
                let parts =
                    parts.iter().map(|&part| self.simplify_cond(facts, part)).try_collect()?;
                Ok(self.terms.junction(parts, matches!(kind, CondKind::And(_))))
            }
            _ => Ok(self.decides(facts, cond)?.map_or(cond, TermStore::truth)),
        }
    }
}
