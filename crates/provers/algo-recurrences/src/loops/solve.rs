// SPDX-License-Identifier: Apache-2.0
//! The guess-and-check loop that infers a summary.
//!
//! The body is executed from the state at iteration `t`, in which each modified variable and array
//! is a closed form or an uninterpreted function of `t`. Forms that are not inductive under exact
//! arithmetic are dropped, so guessing need not be sound.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{IntTy, LoopId, NodeId, Program, VarId};
use cfa_analysis::{Effects, ModRef};
use rustc_hash::FxHashSet;

use crate::error::{Result, gave_up};
use crate::executor::{Executor, Explored, LoopBody, ModSet};
use crate::loops::summary::{
    ArrayForm, Exits, Failed, Guess, Loop, Overflow, Solved, Summary, Unsolved,
};
use crate::state::{Cells, Extent, ObjectId, Origin, State};
use crate::term::polynomial::Poly;
use crate::term::store::{ArrayId, ArrayKind, AtomKind};

/// The maximum number of guessing passes per attempt.
const GUESSES: usize = 8;
/// The maximum number of induction attempts.
const ATTEMPTS: usize = 8;

/// The maximum number of restarts caused by allocations in the loop.
const RESTARTS: usize = 4;

/// The objects that a loop allocates.
type Allocations = BTreeMap<ObjectId, Extent>;

/// The result of a step in summarising a loop. `Err` holds objects that the loop turned out to
/// allocate, with which the summarisation must restart.
type Attempt<T> = std::result::Result<T, Allocations>;

/// The variables and regions that the loop `body` or its callees may modify.
fn changes(program: &Program, mod_ref: &ModRef, body: &FxHashSet<NodeId>) -> ModSet {
    let effects = mod_ref.with_callees(&Effects::leaving(program, body.iter().copied()));
    ModSet {
        vars: effects.writes.iter().copied().chain(effects.parameters(program)).collect(),
        regions: &effects.stores | &effects.allocations,
    }
}

impl Executor<'_> {
    /// Executes a whole loop by its summary.
    pub(crate) fn summarise(&mut self, state: State, id: LoopId) -> Result<Exits> {
        let program = self.program;
        let found = program.loops.get(id);
        if !found.reducible {
            return gave_up("a loop has several entries");
        }
        let body = found.body.iter().copied().collect();
        let scope = LoopBody { head: found.head, body, depth: state.calls.len() };
        if !self.peel {
            return self.iterate(&state, &scope);
        }
        let mut first = state;
        first.peeled.push(scope.head);
        let mut explored = self.explore(scope.head, first, Some(&scope))?;
        for (_, state) in &mut explored.exits {
            state.peeled.pop();
        }
        let (mut exits, mut hits) = (explored.exits, explored.hits);
        for mut state in explored.back {
            state.peeled.pop();
            let (more_exits, more_hits) = self.iterate(&state, &scope)?;
            exits.extend(more_exits);
            hits.extend(more_hits);
        }
        Ok((exits, hits))
    }

    fn iterate(&mut self, before: &State, scope: &LoopBody) -> Result<Exits> {
        let cached = self.changes.entry(scope.head);
        let changes = cached
            .or_insert_with(|| Rc::new(changes(self.program, &self.mod_ref, &scope.body)))
            .clone();
        let name = self.names.name(Origin::Iteration(scope.head), before);
        let time = self.terms.atom(AtomKind::Iteration(name));
        let mut before = before.clone();
        for _ in 0..RESTARTS {
            let mut cells = Vec::new();
            for region in &changes.regions {
                let objects = self.fixed_objects(*region).chain(before.objects.keys().copied());
                cells.extend(objects.map(|object| (object, *region)));
            }
            let lp = Loop { scope, before: &before, vars: &changes.vars, cells, time };
            self.iterations.push(time);
            let result = self.solve(&lp);
            self.iterations.pop();
            match result? {
                Ok(solved) => return self.leave(&lp, solved),
                Err(allocations) => before.objects.extend(allocations),
            }
        }
        gave_up("the objects that a loop makes could not be found")
    }

    /// The objects that are new or resized relative to the entry state.
    fn allocations(&self, lp: &Loop, explored: &Explored) -> Allocations {
        let others = explored.exits.iter().map(|(_, state)| state).chain(&explored.hits);
        let objects = explored.back.iter().chain(others).flat_map(|state| &state.objects);
        let new = objects.filter(|(object, extent)| lp.before.objects.get(object) != Some(extent));
        new.map(|(object, extent)| (*object, extent.clone())).collect()
    }

    /// Infers a summary and executes the body under it.
    fn solve(&mut self, lp: &Loop) -> Result<Attempt<Solved>> {
        let exact = !self.guess;
        let mut summary = Summary::default();
        let mut dropped = Failed::default();
        let mut attempts = 0;
        let mut solved = None;
        for mode in [Overflow::Ignored, Overflow::Exact, Overflow::Wrapped] {
            let mut failed = Failed::default();
            while attempts < ATTEMPTS {
                attempts += 1;
                self.set_guess(mode != Overflow::Exact);
                let guessed = self.guess_all(lp, mode, &failed, exact, &mut summary)?;
                self.set_guess(!exact);
                let last = match guessed {
                    Ok(Some(last)) if !exact => Ok(last),
                    Ok(_) => self.execute_body(lp, &summary)?,
                    Err(allocations) => Err(allocations),
                };
                let Pass { start, explored, .. } = match last {
                    Ok(last) => last,
                    Err(allocations) => return Ok(Err(allocations)),
                };
                if !exact || !self.refute(lp, &start, &explored.back, &mut summary, &mut failed)? {
                    let base = start.facts.len();
                    solved = Some(Solved { explored, base, summary: summary.clone() });
                    break;
                }
            }
            dropped.add(failed);
            if !exact || !dropped.lacks(&summary) {
                break;
            }
        }
        solved.map(Ok).map_or_else(|| gave_up("no closed form of a loop is inductive"), Ok)
    }

    /// Turns guessing mode on or off. While guessing, overflow and bounds are ignored and the
    /// prover uses its cheaper encoding.
    pub(crate) fn set_guess(&mut self, guess: bool) {
        self.guess = guess;
        self.prover.coarse = guess;
    }

    /// Executes the body under the current summary.
    fn execute_body(&mut self, lp: &Loop, summary: &Summary) -> Result<Attempt<Pass>> {
        let (start, unsolved) = self.state_at(lp, summary)?;
        let explored = self.iteration(lp.scope, start.clone())?;
        let allocations = self.allocations(lp, &explored);
        Ok(if allocations.is_empty() {
            Ok(Pass { start, unsolved, explored })
        } else {
            Err(allocations)
        })
    }

    /// Alternately executes the loop body and adds guessed closed forms to `summary`, until no more
    /// are found or a limit is reached. Returns the last execution of the body, or `None` if that
    /// execution does not reflect all closed forms.
    fn guess_all(
        &mut self,
        lp: &Loop,
        mode: Overflow,
        failed: &Failed,
        exact: bool,
        summary: &mut Summary,
    ) -> Result<Attempt<Option<Pass>>> {
        for _ in 0..GUESSES {
            let pass = match self.execute_body(lp, summary)? {
                Ok(pass) => pass,
                Err(allocations) => return Ok(Err(allocations)),
            };
            if pass.explored.back.is_empty() {
                // The body runs at most once, so everything keeps its initial value.
                for var in lp.vars.iter().filter(|var| !failed.vars.contains(var)) {
                    if let Some(old) = lp.before.vars.get(var) {
                        summary.vars.entry(*var).or_insert_with(|| old.clone());
                    }
                }
                for cells in lp.cells.iter().filter(|cells| !failed.cells.contains(cells)) {
                    summary.cells.entry(*cells).or_insert_with(|| ArrayForm::Layers(Vec::new()));
                }
                break;
            }
            let base = pass.start.facts.len();
            let guess = Guess { unsolved: &pass.unsolved, failed, mode, base };
            if !self.guess_more(lp, &pass.explored.back, &guess, summary)? {
                if exact {
                    self.prover.coarse = false;
                    self.guess_limits(lp, &pass.explored.back, &guess, summary)?;
                }
                return Ok(Ok(Some(pass)));
            }
        }
        Ok(Ok(None))
    }

    /// The state at the start of iteration `t`, with its unsolved parts.
    pub(crate) fn state_at(&mut self, lp: &Loop, summary: &Summary) -> Result<(State, Unsolved)> {
        let (head, before) = (lp.scope.head, lp.before);
        let mut state = before.clone();
        let mut unsolved = Unsolved::default();
        for var in lp.vars {
            let value = match summary.vars.get(var).cloned() {
                Some(value) => {
                    self.assume_type_bounds(&mut state, &value, self.program.var(*var).ty)?;
                    value
                }
                None => {
                    let value = self.value_at(lp, *var);
                    unsolved.atoms.extend(value.as_atom());
                    value
                }
            };
            state.vars.insert(*var, value);
        }
        for cells in &lp.cells {
            let old = self.contents(before, *cells);
            let ty = self.cell_type(*cells);
            let array = match summary.cells.get(cells) {
                None => {
                    let array = self.contents_at(lp, *cells);
                    unsolved.arrays.insert(array);
                    array
                }
                Some(ArrayForm::Layers(writes)) => writes
                    .iter()
                    .try_fold(old, |array, write| self.layer_at(array, write, lp.time))?,
                Some(ArrayForm::Elements(elements)) => {
                    let mut array = old;
                    for (at, (index, value)) in elements.iter().enumerate() {
                        let value = match value {
                            Some(value) => value.clone(),
                            None => {
                                let value =
                                    self.unknown(Origin::ElementAt(head, *cells, at), before, ty);
                                unsolved.atoms.extend(value.as_atom());
                                value
                            }
                        };
                        array =
                            self.terms.intern_array(ArrayKind::Store(array, index.clone(), value));
                    }
                    array
                }
            };
            state.memory.insert(*cells, array);
        }
        self.assume_limits(lp, summary, &mut state)?;
        Ok((state, unsolved))
    }

    /// The unknown value of a variable at the start of an iteration.
    pub(crate) fn value_at(&mut self, lp: &Loop, var: VarId) -> Poly {
        let origin = Origin::VariableAt(lp.scope.head, var);
        self.unknown(origin, lp.before, self.program.var(var).ty)
    }

    /// The unknown contents of an array at the start of an iteration.
    pub(crate) fn contents_at(&mut self, lp: &Loop, cells: Cells) -> ArrayId {
        let name = self.names.name(Origin::ContentsAt(lp.scope.head, cells), lp.before);
        self.terms.intern_array(ArrayKind::Unknown(name, self.parameters(), self.cell_type(cells)))
    }

    /// Assumes that a closed form lies in the range of its type.
    fn assume_type_bounds(&mut self, state: &mut State, form: &Poly, ty: IntTy) -> Result<()> {
        if !self.guess && !self.terms.has_address(form) {
            let above = self.terms.at_most(&Poly::constant(ty.min()), form)?;
            let below = self.terms.at_most(form, &Poly::constant(ty.max()))?;
            state.assume(&self.terms, above);
            state.assume(&self.terms, below);
        }
        Ok(())
    }
}

/// One symbolic execution of a loop body under the current summary: the start state, its parts
/// without closed forms, and the final states.
struct Pass {
    start: State,
    unsolved: Unsolved,
    explored: Explored,
}
