// SPDX-License-Identifier: Apache-2.0
//! Invariants for arrays written at data-dependent indices: at every index, a few related elements
//! equal one of finitely many tuples.
//!
//! The tuples are guessed by closing the initial one under the loop's updates, and proved by
//! induction for an arbitrary index.

use std::iter::once;
use std::time::Duration;

use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::error::{Result, try_all};
use crate::executor::Executor;
use crate::loops::summary::{Failed, Loop, Summary};
use crate::state::{Cells, Origin, PITCH, POSITIONS, Relation, State};
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, AtomKind, CondId, CondKind, TermStore};
use crate::term::substitution::Substitution;

/// The maximum number of tuples.
const TUPLES: usize = 6;
/// The maximum arity of a tuple.
const MEMBERS: usize = 4;
/// The timeout for proving a relation.
const TIMEOUT: Duration = Duration::from_millis(1500);

impl Relation<ArrayId> {
    /// Applies a substitution.
    pub(crate) fn substituted(
        &self,
        terms: &mut TermStore,
        subst: &mut Substitution,
    ) -> Result<Self> {
        let mut new = self.clone();
        new.domain = subst.cond(terms, new.domain)?;
        for (array, at) in &mut new.members {
            *array = subst.array(terms, *array)?;
            *at = subst.poly(terms, at)?;
        }
        for value in new.tuples.iter_mut().flatten() {
            *value = subst.poly(terms, value)?;
        }
        Ok(new)
    }

    /// The body of the quantified invariant.
    pub(crate) fn at_position(&self, terms: &mut TermStore) -> Result<CondId> {
        let mut elements = Vec::new();
        for (array, at) in &self.members {
            elements.push(terms.select(*array, at)?);
        }
        let outside = terms.not(self.domain)?;
        let related = one_of(terms, &elements, &self.tuples)?;
        Ok(terms.or(vec![outside, related]))
    }

    /// The quantified invariant.
    pub(crate) fn everywhere(&self, terms: &mut TermStore) -> Result<CondId> {
        let holds = self.at_position(terms)?;
        let fails = terms.not(holds)?;
        let position = terms.position();
        let somewhere = terms.exists(fails, position, &Poly::constant(POSITIONS))?;
        terms.not(somewhere)
    }
}

impl Relation<Cells> {
    /// The relation over the arrays of a state.
    pub(crate) fn in_state(&self, executor: &mut Executor, state: &State) -> Relation<ArrayId> {
        let member = |(cells, at): &(Cells, Poly)| (executor.contents(state, *cells), at.clone());
        let members = self.members.iter().map(member).collect();
        Relation { domain: self.domain, members, tuples: self.tuples.clone() }
    }
}

/// The condition that the elements equal one of the tuples.
fn one_of(terms: &mut TermStore, elements: &[Poly], tuples: &[Vec<Poly>]) -> Result<CondId> {
    let cases = tuples.iter().map(|tuple| terms.all_equal(elements, tuple)).try_collect()?;
    Ok(terms.or(cases))
}

/// An index, split into row and column for a multidimensional array.
pub(crate) struct Coordinates {
    pub(crate) row: Option<Poly>,
    pub(crate) column: Poly,
}

impl Coordinates {
    /// Splits an index; the column takes the small coefficients.
    pub(crate) fn of(index: &Poly, matrix: bool) -> Result<Coordinates> {
        if !matrix {
            return Ok(Coordinates { row: None, column: index.clone() });
        }
        let row = index.map(|_, c| (c + PITCH / 2).div_euclid(PITCH))?;
        let column = index.minus(&row.scale(PITCH)?)?;
        Ok(Coordinates { row: Some(row), column })
    }
}

/// An optional binding of an input, and a side condition.
type Unifier = (Option<(Atom, Poly)>, CondId);

/// The effect of an iteration that hits an index.
struct Update {
    /// Its guard.
    guard: CondId,
    /// The resulting elements.
    elements: Vec<Poly>,
}

/// A loop with data-dependent writes.
struct ScatterLoop<'g> {
    lp: &'g Loop<'g>,
    /// The contents at the start of the iteration.
    now: FxHashMap<Cells, ArrayId>,
    /// The back-edge states with their stores, latest first.
    ends: Vec<(&'g State, Vec<(Cells, Poly)>)>,
    /// The number of facts at the start of the iteration.
    base: usize,
    matrix: bool,
    offset: Coordinates,
}

impl Executor<'_> {
    /// Guesses a relation between the unsolved arrays. Returns whether it found one.
    pub(crate) fn guess_relations(
        &mut self,
        lp: &Loop,
        back: &[State],
        base: usize,
        failed: &Failed,
        summary: &mut Summary,
    ) -> Result<bool> {
        if failed.relations || !summary.relations.is_empty() {
            return Ok(false);
        }
        let mut now = FxHashMap::default();
        for cells in lp.cells.iter().filter(|cells| !summary.cells.contains_key(cells)) {
            now.insert(*cells, self.contents_at(lp, *cells));
        }
        let mut ends = Vec::new();
        for state in back {
            let mut stored = Vec::new();
            for cells in &lp.cells {
                let Some(start) = now.get(cells) else { continue };
                let Some(stores) = self.stores(state.memory[cells], *start) else {
                    now.remove(cells);
                    continue;
                };
                stored.extend(stores.into_iter().map(|(index, _)| (*cells, index)));
            }
            ends.push((state, stored));
        }
        for (_, stored) in &mut ends {
            stored.retain(|(cells, _)| now.contains_key(cells));
        }
        let objects = ends.iter().flat_map(|(_, stored)| stored).map(|(cells, _)| cells.0);
        let Ok(matrix) = objects.map(|object| self.matrices.contains(&object)).all_equal_value()
        else {
            return Ok(false);
        };
        let offset = if matrix {
            let (row, column) = (self.terms.hole(), self.terms.hole());
            Coordinates { row: Some(Poly::atom(row)), column: Poly::atom(column) }
        } else {
            Coordinates { row: None, column: Poly::atom(self.terms.position()) }
        };
        let guess = ScatterLoop { lp, now, ends, base, matrix, offset };
        let Some(members) = self.members(&guess)? else { return Ok(false) };
        let Some(updates) = self.updates(&guess, &members)? else { return Ok(false) };
        let domain = self.domain(&guess, &updates)?;
        let Some(tuples) = self.tuples(&guess, &members, domain, &updates)? else {
            return Ok(false);
        };
        let mut relation = Relation { domain, members, tuples };
        if let (Some(row), Some(column)) =
            (guess.offset.row.as_ref().and_then(Poly::as_atom), guess.offset.column.as_atom())
            && matrix
        {
            let position = Poly::atom(self.terms.position());
            let to = [
                (row, self.terms.div(&position, PITCH)?),
                (column, self.terms.modulo(&position, PITCH)?),
            ];
            let mut subst = Substitution::new(to);
            relation.domain = subst.cond(&mut self.terms, relation.domain)?;
            for (_, at) in &mut relation.members {
                *at = subst.poly(&mut self.terms, at)?;
            }
            for value in relation.tuples.iter_mut().flatten() {
                *value = subst.poly(&mut self.terms, value)?;
            }
        }
        summary.relations.push(relation);
        Ok(true)
    }

    /// Whether a value depends on the iteration.
    fn is_local(&self, guess: &ScatterLoop, poly: &Poly) -> bool {
        self.terms.depends(poly, guess.lp.time)
    }

    /// Solves `value == wanted` for an input of the iteration, or returns it as a side condition if
    /// it is loop-invariant.
    fn unify(
        &mut self,
        guess: &ScatterLoop,
        value: &Poly,
        wanted: &Poly,
    ) -> Result<Option<Unifier>> {
        for atom in value.atoms() {
            let local = matches!(self.terms.kind(atom), AtomKind::Input(..))
                && self.is_local(guess, &Poly::atom(atom));
            if let Some((sign @ (1 | -1), rest)) = value.linear_in(atom)
                && local
                && !self.is_local(guess, &rest)
            {
                let input = wanted.minus(&rest)?.scale(sign)?;
                return Ok(Some((Some((atom, input)), CondId::TRUE)));
            }
        }
        if self.is_local(guess, value) {
            return Ok(None);
        }
        Ok(Some((None, self.terms.equal(value, wanted)?)))
    }

    /// The inputs and the condition under which a store hits `to`.
    fn unify_store(
        &mut self,
        guess: &ScatterLoop,
        index: &Poly,
        to: &Coordinates,
    ) -> Result<Option<(Substitution, CondId)>> {
        let at = Coordinates::of(index, guess.matrix)?;
        let mut map = FxHashMap::default();
        let mut conds = Vec::new();
        if let (Some(row), Some(wanted)) = (&at.row, &to.row) {
            let Some((input, cond)) = self.unify(guess, row, wanted)? else { return Ok(None) };
            map.extend(input);
            conds.push(cond);
        }
        let column = Substitution::new(map.clone()).poly(&mut self.terms, &at.column)?;
        let Some((input, cond)) = self.unify(guess, &column, &to.column)? else { return Ok(None) };
        map.extend(input);
        conds.push(cond);
        let cond = self.terms.and(conds);
        Ok(Some((Substitution::new(map), cond)))
    }

    /// The elements that are written together, relative to the first store.
    fn members(&mut self, guess: &ScatterLoop) -> Result<Option<Vec<(Cells, Poly)>>> {
        let stored: Vec<(Cells, Poly)> =
            guess.ends.iter().flat_map(|(_, stored)| stored.iter().rev().cloned()).collect();
        let Some(mut subst) = self.anchor(guess)? else { return Ok(None) };
        let mut members = Vec::new();
        for (cells, index) in &stored {
            let at = subst.poly(&mut self.terms, index)?;
            let member = (*cells, at);
            if self.is_local(guess, &member.1) {
                return Ok(None);
            }
            if !members.contains(&member) {
                members.push(member);
            }
        }
        Ok((members.len() <= MEMBERS).then_some(members))
    }

    /// The closure of the initial tuple under the updates.
    fn tuples(
        &mut self,
        guess: &ScatterLoop,
        members: &[(Cells, Poly)],
        domain: CondId,
        updates: &[Update],
    ) -> Result<Option<Vec<Vec<Poly>>>> {
        let mut facts = guess.lp.before.facts.clone();
        facts.extend(self.terms.parts(domain, true));
        if guess.matrix {
            facts.push(self.terms.less(&guess.offset.column, &Poly::constant(PITCH))?);
        }
        let mut first = Vec::new();
        for (cells, at) in members {
            let old = self.contents(guess.lp.before, *cells);
            let value = self.terms.select(old, at)?;
            first.push(self.simplify_deep(&facts, &value)?);
        }
        if first.iter().any(|value| self.terms.has_address(value)) {
            return Ok(None);
        }
        let mut tuples = vec![first];
        let mut done = 0;
        while let Some(tuple) = tuples.get(done).cloned() {
            done += 1;
            for update in updates {
                let mut map = FxHashMap::default();
                for ((cells, at), value) in members.iter().zip(&tuple) {
                    let element = self.terms.atom(AtomKind::Element(guess.now[cells], at.clone()));
                    map.insert(element, value.clone());
                }
                let mut subst = Substitution::new(map);
                let guard = subst.cond(&mut self.terms, update.guard)?;
                let mut new = Vec::new();
                for (value, old) in update.elements.iter().zip(&tuple) {
                    let value = subst.poly(&mut self.terms, value)?;
                    if self.is_local(guess, &value) || self.terms.has_address(&value) {
                        return Ok(None);
                    }
                    let value = self.terms.ite(guard, value, old.clone());
                    new.push(self.simplify_deep(&facts, &value)?);
                }
                let known = one_of(&mut self.terms, &new, &tuples)?;
                if !self.follows(&facts, known)? {
                    if tuples.len() >= TUPLES {
                        return Ok(None);
                    }
                    tuples.push(new);
                }
            }
        }
        Ok(Some(tuples))
    }

    /// The bounds on the index that all paths share.
    fn domain(&mut self, guess: &ScatterLoop, updates: &[Update]) -> Result<CondId> {
        let (Some(first), Some(mut seen)) = (updates.first(), self.anchor(guess)?) else {
            return Ok(CondId::TRUE);
        };
        let mut parts = self.terms.parts(first.guard, true);
        parts.retain(|part| matches!(self.terms.cond(*part), CondKind::AtMostZero(_)));
        for update in updates {
            let known = self.terms.parts(update.guard, true);
            parts.retain(|part| known.contains(part));
        }
        for (state, _) in &guess.ends {
            let mut known = Vec::new();
            for fact in &state.facts[guess.base..] {
                known.push(seen.cond(&mut self.terms, *fact)?);
            }
            parts.retain(|part| known.contains(part));
        }
        Ok(self.terms.and(parts))
    }

    /// The substitution under which the first store hits the quantified index.
    fn anchor(&mut self, guess: &ScatterLoop) -> Result<Option<Substitution>> {
        let first = guess.ends.iter().find_map(|(_, stored)| stored.last().cloned());
        let Some((_, index)) = first else { return Ok(None) };
        Ok(self.unify_store(guess, &index, &guess.offset)?.map(|(subst, _)| subst))
    }

    /// The effects of all stores that can hit a member.
    fn updates(
        &mut self,
        guess: &ScatterLoop,
        members: &[(Cells, Poly)],
    ) -> Result<Option<Vec<Update>>> {
        let mut updates: Vec<Update> = Vec::new();
        for (state, stored) in &guess.ends {
            for (cells, index) in stored {
                for (_, at) in members.iter().filter(|(other, _)| other == cells) {
                    let to = Coordinates::of(at, guess.matrix)?;
                    let Some((mut subst, when)) = self.unify_store(guess, index, &to)? else {
                        return Ok(None);
                    };
                    let mut conds = vec![when];
                    for fact in &state.facts[guess.base..] {
                        let fact = subst.cond(&mut self.terms, *fact)?;
                        // Drop conditions on other inputs.
                        let zeros = members.iter().map(|(cells, at)| {
                            let element = AtomKind::Element(guess.now[cells], at.clone());
                            (self.terms.atom(element), Poly::constant(0))
                        });
                        let others = Substitution::new(zeros).cond(&mut self.terms, fact)?;
                        if !self.terms.cond_depends(others, guess.lp.time) {
                            conds.push(fact);
                        }
                    }
                    let guard = self.terms.and(conds);
                    let mut elements = Vec::new();
                    for (cells, at) in members {
                        let after = self.terms.select(state.memory[cells], at)?;
                        elements.push(subst.poly(&mut self.terms, &after)?);
                    }
                    updates.push(Update { guard, elements });
                }
            }
        }
        Ok(Some(updates))
    }

    /// Checks initiation and consecution.
    pub(crate) fn relation_holds(
        &mut self,
        lp: &Loop,
        back: &[State],
        relation: &Relation<Cells>,
    ) -> Result<bool> {
        try_all(once(lp.before).chain(back), |state| self.relation_holds_in(state, relation))
    }

    /// Whether a relation holds in a state.
    pub(crate) fn relation_holds_in(
        &mut self,
        state: &State,
        relation: &Relation<Cells>,
    ) -> Result<bool> {
        let mut holds = relation.in_state(self, state).at_position(&mut self.terms)?;
        let mut facts = state.facts.clone();
        let position = self.terms.position();
        let mut at = Poly::atom(position);
        if relation.members.iter().any(|(cells, _)| self.matrices.contains(&cells.0)) {
            // Every index decomposes into a row and a column.
            let (row, column) = (Poly::atom(self.terms.hole()), Poly::atom(self.terms.hole()));
            facts.push(self.terms.less(&column, &Poly::constant(PITCH))?);
            at = row.scale(PITCH)?.plus(&column)?;
            let old = self.terms.modulo(&Poly::atom(position), PITCH)?;
            let mut map: FxHashMap<Atom, Poly> =
                old.as_atom().map(|atom| (atom, column)).into_iter().collect();
            map.insert(position, at.clone());
            holds = Substitution::new(map).cond(&mut self.terms, holds)?;
        }
        facts.push(self.terms.less(&at, &Poly::constant(POSITIONS))?);
        let limit = std::mem::replace(&mut self.prover.limit, TIMEOUT);
        let result = self.follows(&facts, holds);
        self.prover.limit = limit;
        result
    }

    /// Assumes a relation in a state.
    pub(crate) fn relate(&mut self, state: &mut State, relation: &Relation<Cells>) -> Result<()> {
        let relation = relation.in_state(self, state);
        let fact = relation.everywhere(&mut self.terms)?;
        state.assume(&self.terms, fact);
        state.relations.push(relation);
        Ok(())
    }
}

impl Executor<'_> {
    /// Abstracts the arrays at an exit to fresh ones that satisfy the same relations.
    pub(super) fn forget_last(
        &mut self,
        lp: &Loop,
        summary: &Summary,
        exit: usize,
        state: &mut State,
    ) -> Result<()> {
        for relation in &summary.relations {
            let essential = relation.in_state(self, state);
            if state.relations.contains(&essential) || !self.relation_holds_in(state, relation)? {
                continue;
            }
            for (cells, _) in &relation.members {
                let name =
                    self.names.name(Origin::ContentsAfter(lp.scope.head, exit, *cells), lp.before);
                let mut parameters = self.parameters();
                parameters.push(Poly::atom(lp.time));
                let ty = self.cell_type(*cells);
                let array = self.terms.intern_array(ArrayKind::Unknown(name, parameters, ty));
                state.memory.insert(*cells, array);
            }
            self.relate(state, relation)?;
        }
        Ok(())
    }
}
