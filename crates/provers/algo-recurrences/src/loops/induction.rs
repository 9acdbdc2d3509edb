// SPDX-License-Identifier: Apache-2.0
//! Checks guessed closed forms by induction on the iteration counter.

use crate::error::{Result, try_all};
use crate::executor::Executor;
use crate::loops::summary::{ArrayForm, Failed, Loop, Summary};
use crate::state::{Cells, State};
use crate::term::arrays::Write;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::CondId;

impl Executor<'_> {
    /// Drops the parts of `summary` that are not provably inductive for an iteration from `start`
    /// to the states `back`, and records them in `failed`. Returns whether any new part has failed.
    pub(super) fn refute(
        &mut self,
        lp: &Loop,
        start: &State,
        back: &[State],
        summary: &mut Summary,
        failed: &mut Failed,
    ) -> Result<bool> {
        let known = failed.count();
        let time = lp.time;
        let next = Poly::atom(time).offset(1)?;
        for (var, form) in summary.vars.clone() {
            let wanted = self.terms.subst(&form, time, &next)?;
            let mut holds = match lp.before.vars.get(&var).cloned() {
                Some(old) => self.begins(lp, &form, &old)?,
                None => false,
            };
            for state in back {
                if !holds {
                    break;
                }
                holds = match state.vars.get(&var).cloned() {
                    Some(value) => self.equal_at(time, &state.facts, &value, &wanted)?,
                    None => false,
                };
            }
            if !holds {
                summary.vars.remove(&var);
                failed.vars.insert(var);
            }
        }
        for (cells, mut form) in std::mem::take(&mut summary.cells) {
            let shown = match &mut form {
                ArrayForm::Layers(writes) => self.layers_hold(lp, start, back, cells, writes)?,
                ArrayForm::Elements(elements) => {
                    self.elements_hold(lp, back, cells, elements, failed)?
                }
            };
            if shown {
                summary.cells.insert(cells, form);
            } else {
                failed.cells.insert(cells);
            }
        }
        for limit in std::mem::take(&mut summary.limits) {
            if self.limit_holds(lp, back, &limit)? {
                summary.limits.push(limit);
            } else {
                failed.limits.push(limit);
            }
        }
        Ok(failed.count() > known)
    }

    /// The base case: whether a closed form equals `old` at iteration 0.
    fn begins(&mut self, lp: &Loop, form: &Poly, old: &Poly) -> Result<bool> {
        let first = self.terms.subst(form, lp.time, &Poly::constant(0))?;
        self.equal_at(lp.time, &lp.before.facts, &first, old)
    }

    /// Whether two values are provably equal, splitting off iteration 0 if necessary.
    fn equal_at(
        &mut self,
        time: Atom,
        facts: &[CondId],
        left: &Poly,
        right: &Poly,
    ) -> Result<bool> {
        if left == right {
            return Ok(true);
        }
        if self.terms.has_address(left) || self.terms.has_address(right) {
            let (left, right) = (self.simplify(facts, left)?, self.simplify(facts, right)?);
            return Ok(left == right);
        }
        let equal = self.terms.equal(left, right)?;
        if self.follows(facts, equal)? {
            return Ok(true);
        }
        let at_first = self.terms.subst_cond(equal, time, &Poly::constant(0))?;
        if at_first != CondId::TRUE {
            return Ok(false);
        }
        let later = self.terms.at_most(&Poly::constant(1), &Poly::atom(time))?;
        self.follows(&[facts, &[later]].concat(), equal)
    }

    /// The inductive step for an array: whether every path from `start` to a state in `back`
    /// provably performs exactly `writes` on `cells`.
    fn layers_hold(
        &mut self,
        lp: &Loop,
        start: &State,
        back: &[State],
        cells: Cells,
        writes: &[Write],
    ) -> Result<bool> {
        let base = start.memory[&cells];
        if let [write @ Write { matrix: Some(matrix), .. }] = writes {
            return self.flattened_holds(lp, (cells, base), back, (write, matrix));
        }
        let moves = |write: &Write| self.terms.depends(&write.start, lp.time);
        if writes.iter().any(moves) {
            return Ok(false);
        }
        for state in back {
            if !self.in_order(lp.time, &state.facts, writes)? {
                return Ok(false);
            }
            let Some(mut stores) = self.stores(state.memory[&cells], base) else {
                return Ok(false);
            };
            for write in writes {
                let now = Poly::atom(lp.time);
                let index = write.start.plus(&now.scale(write.stride)?)?;
                let mut found = stores.iter().position(|(at, _)| *at == index);
                if found.is_none() {
                    // The indices may be equal only under the path condition.
                    for (at, (other, _)) in stores.iter().enumerate() {
                        let same = self.terms.equal(other, &index)?;
                        if self.holds(state, same)? {
                            found = Some(at);
                            break;
                        }
                    }
                }
                let holds = match found.map(|at| stores.remove(at).1) {
                    Some(value) => {
                        self.equal_at(lp.time, &state.facts, &value, &write.value)?
                            && self.holds(state, write.guard)?
                    }
                    None => self.excluded(&state.facts, write.guard)?,
                };
                if !holds {
                    return Ok(false);
                }
            }
            if !stores.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether the indices in `elements` are loop-invariant and every path through the body writes
    /// `cells` only there. Also moves the closed forms of elements that are not inductive to
    /// `failed`.
    fn elements_hold(
        &mut self,
        lp: &Loop,
        back: &[State],
        cells: Cells,
        elements: &mut [(Poly, Option<Poly>)],
        failed: &mut Failed,
    ) -> Result<bool> {
        let old = self.contents(lp.before, cells);
        let next = Poly::atom(lp.time).offset(1)?;
        if elements.iter().any(|(index, _)| self.terms.depends(index, lp.time)) {
            return Ok(false);
        }
        let is_listed = |store: &(Poly, Poly)| elements.iter().any(|(index, _)| *index == store.0);
        let mut stores = back.iter().map(|state| self.stores(state.memory[&cells], old));
        if !stores.all(|stores| stores.is_some_and(|stores| stores.iter().all(is_listed))) {
            return Ok(false);
        }
        for (at, (index, slot)) in elements.iter_mut().enumerate() {
            let Some(form) = slot else { continue };
            let initial = self.element(lp.before, old, index)?;
            let wanted = self.terms.subst(form, lp.time, &next)?;
            let holds = self.begins(lp, form, &initial)?
                && try_all(back, |state| {
                    let value = self.element(state, state.memory[&cells], index)?;
                    self.equal_at(lp.time, &state.facts, &value, &wanted)
                })?;
            if !holds {
                *slot = None;
                failed.elements.insert((cells, at));
            }
        }
        Ok(true)
    }
}
