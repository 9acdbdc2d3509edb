// SPDX-License-Identifier: Apache-2.0
//! IMPACT: states that become stronger in place, and forced covering.
//!
//! Follows *A Unifying View*, sections 3.2.4 and 3.3 (McMillan, *Lazy Abstraction with Interpolants*, CAV 2006). Why it is
//! sound: along every block from e to e' of the graph, ψ(e) and the block imply ψ(e'). An inductive sequence of interpolants
//! keeps that: if ψ and τ at the start of a block and τ' at its end have it, so have ψ ∧ τ and ψ' ∧ τ'. Covering needs that
//! ψ of the covered state implies ψ of the covering one, which the solver must prove. When a covering state becomes
//! stronger, what it covers waits again (`cpa-core` does that).

use std::collections::BTreeSet;
use std::time::Duration;

use cpa_core::{ArgId, Cx, Stop, Strengthening};
use rustc_hash::FxHashMap;
use smt::{PathFormula, SymId, TermId, Terms, Value};

use crate::abstract_path::ArgView;
use crate::manager::{Manager, limits};

/// Collects stronger states. The states inside a block carry the formula of its start, so they change with it.
pub(crate) struct Strengthener<'a> {
    view: ArgView<'a>,
    nodes: Vec<Strengthening>,
}

impl<'a> Strengthener<'a> {
    pub(crate) fn new(view: ArgView<'a>) -> Self {
        Self { view, nodes: Vec::new() }
    }

    /// Conjoins a term to the formula of an abstraction state, unless that implies it. Says whether the state is false now.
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

/// States at the end of a path, which refute what does not hold in them.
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

    /// Adds the state at the end of a formula that a model gives.
    fn add(&mut self, terms: &Terms, values: &[(SymId, TermId)], model: &smt::solver::Model<'_>) {
        let roots: Vec<TermId> = values.iter().map(|&(_, value)| value).collect();
        if let Some(found) = model.values(terms, &roots) {
            self.states.push(values.iter().map(|&(sym, _)| sym).zip(found).collect());
        }
    }
}

/// Whether `wanted` is known to hold behind the blocks of `path`, from all states of its first node. If not, `ends` takes a
/// state where it does not.
pub(crate) fn holds(
    cx: &mut Cx,
    manager: &mut Manager,
    view: ArgView<'_>,
    path: &[ArgId],
    goal: TermId,
    ends: &mut EndStates,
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
    let limits = limits(cx).at_most(ATTEMPT_TIMEOUT);
    let answer =
        manager.check(cx, &[query], &limits, |terms, model| ends.add(terms, &values, model))?;
    Ok(!manager.cache_feasibility(query, answer))
}

/// The position of a node of `path`, late but not always the last possible one, from whose states on `wanted` is known to
/// hold at the end of the path. What comes before needs no stronger states then. Not more than half of the path is left out
/// between two attempts, so they cost about as much as the last one.
pub(crate) fn sufficient_suffix(
    cx: &mut Cx,
    manager: &mut Manager,
    view: ArgView<'_>,
    path: &[ArgId],
    goal: TermId,
) -> Result<Option<usize>, Stop> {
    let last = path.len() - 1;
    let mut blocks = 1;
    while blocks < last {
        if holds(cx, manager, view, &path[last - blocks..], goal, &mut EndStates::default())? {
            return Ok(Some(last - blocks));
        }
        blocks += blocks.div_ceil(2);
    }
    Ok(None)
}

/// The time for one attempt to cover a state by force.
pub(crate) const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
