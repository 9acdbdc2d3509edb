// SPDX-License-Identifier: Apache-2.0
//! IMPACT: lazy abstraction with interpolants (McMillan, 2006; Beyer, Dangl and Wendler, 2018,
//! section 3.2.4).
//!
//! The ARG is well-labelled: for every block from e to e', ψ(e) and the block imply ψ(e').
//! Conjoining an inductive interpolant sequence preserves this. When a covering state is
//! strengthened, `cpa-core` returns the states it covered to the waitlist.

use std::collections::BTreeSet;

use cpa_core::{ArgId, Cx, Stop, Strengthening};
use rustc_hash::FxHashMap;
use smt::solver::Limits;
use smt::{PathFormula, SymId, TermId, Terms, Value};
use steps::Steps;

use crate::abstract_path::ArgView;
use crate::manager::Manager;

/// Collects strengthened states. Intermediate states carry their block's abstraction formula and
/// are updated with it.
pub(crate) struct Strengthener<'a> {
    view: ArgView<'a>,
    nodes: Vec<Strengthening>,
}

impl<'a> Strengthener<'a> {
    pub(crate) fn new(view: ArgView<'a>) -> Self {
        Self { view, nodes: Vec::new() }
    }

    /// Conjoins `term` to an abstraction state unless it is implied. Returns whether the state is
    /// now false.
    pub(crate) fn strengthen(
        &mut self,
        cx: &mut Cx,
        manager: &mut Manager,
        node: ArgId,
        term: TermId,
    ) -> Result<bool, Stop> {
        let state = self.view.state(node);
        let old = state.formula();
        let term_of_old = manager.formula_term(old);
        if manager.implied(cx, term_of_old, term)? {
            return Ok(manager.is_false(old));
        }
        let new = manager.conjoin(cx, old, term)?;
        if new == old {
            return Ok(false);
        }
        manager.stats.strengthened += 1;
        for inside in std::iter::once(node).chain(self.view.inside_block(node)) {
            let state = self.view.state(inside).with_formula(new);
            self.nodes.push(Strengthening { node: inside, state: self.view.handle.state(state) });
        }
        Ok(manager.is_false(new))
    }

    pub(crate) fn finish(self) -> Vec<Strengthening> {
        self.nodes
    }
}

/// Concrete states at the end of a path, used to refute goals without the solver.
#[derive(Default)]
pub(crate) struct EndStates {
    /// The variables whose values are of interest.
    pub(crate) symbols: BTreeSet<SymId>,
    pub(crate) states: Vec<FxHashMap<SymId, Value>>,
}

impl EndStates {
    /// Whether a term over the variables is false in one of the states.
    pub(crate) fn refute(&self, terms: &Terms, goal: TermId) -> bool {
        let is_false = |state: &FxHashMap<SymId, Value>| {
            let mut value =
                |sym, _| state.get(&sym).cloned().unwrap_or_else(|| terms.default_value(sym));
            terms.symbols(goal).iter().all(|(sym, _)| state.contains_key(sym))
                && terms.eval(goal, &mut value) == Value::Bool(false)
        };
        self.states.iter().any(is_false)
    }

    /// Adds a concrete end state, in which each symbol of `values` has the value of its term under
    /// `model`.
    fn add(&mut self, terms: &Terms, values: &[(SymId, TermId)], model: &smt::solver::Model<'_>) {
        let roots: Vec<TermId> = values.iter().map(|&(_, value)| value).collect();
        if let Some(found) = model.values(terms, &roots) {
            self.states.push(values.iter().map(|&(sym, _)| sym).zip(found).collect());
        }
    }
}

/// Whether `goal` provably holds after `path`, assuming its first abstraction formula. A
/// countermodel is added to `ends`.
pub(crate) fn holds(
    cx: &mut Cx,
    manager: &mut Manager,
    view: ArgView<'_>,
    path: &[ArgId],
    goal: TermId,
    ends: &mut EndStates,
    limits: &Limits,
) -> Result<bool, Stop> {
    let start = view.term(manager, path[0]);
    let mut formula = PathFormula::empty();
    for &node in &path[1..] {
        formula = formula.then(&mut manager.terms, view.state(node).entry());
    }
    let at_end = formula.instantiate(&mut manager.terms, goal);
    let negated = manager.terms.not(at_end);
    let query = manager.terms.and_all(&[start, formula.pc, negated]);
    if query == Terms::fls() {
        return Ok(true);
    }
    if let Some(&known) = manager.feasible.get(&query) {
        return Ok(!known);
    }

    let values: Vec<(SymId, TermId)> =
        ends.symbols.iter().map(|&sym| (sym, formula.value(&mut manager.terms, sym))).collect();
    let answer = manager.check(cx, &[formula.pc, start, negated], limits, |terms, model| {
        ends.add(terms, &values, model)
    })?;
    Ok(!manager.cache_feasibility(query, answer))
}

/// The start index of a proper suffix of `path` that establishes `goal`; earlier states then need
/// no strengthening. Suffix lengths grow geometrically, so the result need not be the shortest.
pub(crate) fn sufficient_suffix(
    cx: &mut Cx,
    manager: &mut Manager,
    view: ArgView<'_>,
    path: &[ArgId],
    goal: TermId,
    limits: &Limits,
) -> Result<Option<usize>, Stop> {
    let last = path.len() - 1;
    let mut blocks = 1;
    while blocks < last {
        if holds(
            cx,
            manager,
            view,
            &path[last - blocks..],
            goal,
            &mut EndStates::default(),
            limits,
        )? {
            return Ok(Some(last - blocks));
        }
        blocks += blocks.div_ceil(2);
    }
    Ok(None)
}

/// The step limit of one entailment or interpolation query.
pub(crate) const ATTEMPT_STEPS: Steps = Steps::giga(1);
