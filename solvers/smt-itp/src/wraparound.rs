// SPDX-License-Identifier: Apache-2.0
//! Speculation that arithmetic does not wrap around.
//!
//! The integer encoding turns `x + 1` into `ite(x + 1 <= max, x + 1, x + 1 - 2^32)` or a remainder,
//! which bloats preconditions. If all samples take the same case, the precondition is computed for
//! that case and requires its condition. The result is stronger and still inductive, but the prefix
//! may no longer imply it; the checker decides.

use std::collections::BTreeMap;

use crate::samples::{Samples, State};
use crate::task::Task;
use smt::path::Stmt;
use smt::term::{Sort, Term, TermId, Terms, Value};

/// Smaller moduli come from the program, not from the encoding.
const MIN_MODULUS: i128 = 256;

/// Specialised statements and their side conditions, by block and edge.
#[derive(Default)]
pub(crate) struct WrapCases {
    chosen: BTreeMap<(usize, u32), (Stmt, TermId)>,
}

impl WrapCases {
    /// Chooses the cases that all samples take.
    pub(crate) fn new(task: &mut Task<'_>) -> Self {
        let mut states: BTreeMap<(usize, u32), Vec<State>> = BTreeMap::new();
        let evaluated = task.path.edges().filter_map(|(b, e, stmt)| Some(((b, e), stmt.term()?)));
        let wrapping: BTreeMap<_, _> =
            evaluated.filter(|&(_, t)| may_wrap(task.terms, t)).collect();
        if wrapping.is_empty() {
            return WrapCases::default();
        }
        let mut entries: BTreeMap<usize, Vec<State>> = BTreeMap::new();
        Samples::new(task).replay(
            task,
            |block, edge, state| {
                if wrapping.contains_key(&(block, edge)) {
                    states.entry((block, edge)).or_default().push(state.clone());
                }
            },
            |cut, state| entries.entry(cut + 1).or_default().push(state.clone()),
        );
        // For edges that no sample reaches, use the states at block entry.
        for &(block, edge) in wrapping.keys() {
            if let (false, Some(at_entry)) =
                (states.contains_key(&(block, edge)), entries.get(&block))
            {
                states.insert((block, edge), at_entry.clone());
            }
        }
        let mut cases = WrapCases::default();
        for ((block, edge), states) in states {
            let (term, required) = choose(task.terms, wrapping[&(block, edge)], &states);
            let stmt = match task.path.dag(block).edges[edge as usize].stmt {
                Stmt::Assume(_) => Stmt::Assume(term),
                Stmt::Assign(sym, _) => Stmt::Assign(sym, term),
                Stmt::Skip | Stmt::Havoc(_) => unreachable!("only statements with terms wrap"),
            };
            if required != TermId::TRUE {
                cases.chosen.insert((block, edge), (stmt, required));
            }
        }
        cases
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.chosen.is_empty()
    }

    /// The same cases without side conditions.
    pub(crate) fn without_requirements(&self) -> Self {
        let relaxed = self.chosen.iter().map(|(&at, &(stmt, _))| (at, (stmt, TermId::TRUE)));
        WrapCases { chosen: relaxed.collect() }
    }

    /// The specialisation of an edge's statement, and its side condition.
    pub(crate) fn of(&self, block: usize, edge: u32, stmt: Stmt) -> (Stmt, TermId) {
        stmt.term().and(self.chosen.get(&(block, edge))).copied().unwrap_or((stmt, TermId::TRUE))
    }
}

/// Whether a node is one of the shapes that encode wrapping around.
fn wraps(terms: &Terms, t: TermId) -> bool {
    match *terms.get(t) {
        Term::Ite(_, a, _) => terms.sort(a) == Sort::Int && terms.as_value(a).is_none(),
        Term::IntMod(_, k) => k >= MIN_MODULUS,
        _ => false,
    }
}

fn may_wrap(terms: &Terms, t: TermId) -> bool {
    terms.subterms(t).into_iter().any(|s| wraps(terms, s))
}

/// Specialises a term to the cases that all states take. Also returns the side condition.
fn choose(terms: &mut Terms, t: TermId, states: &[State]) -> (TermId, TermId) {
    let mut required = Vec::new();
    let chosen = terms.rewrite(t, |terms, s| {
        if wraps(terms, s) { one_case(terms, s, states, &mut required) } else { s }
    });
    (chosen, terms.and_all(&required))
}

fn one_case(terms: &mut Terms, t: TermId, states: &[State], required: &mut Vec<TermId>) -> TermId {
    let common = |terms: &Terms, s: TermId| -> Option<Value> {
        let mut values =
            states.iter().map(|state| terms.eval(s, &mut |sym, _| state[&sym].clone()));
        let first = values.next()?;
        values.all(|v| v == first).then_some(first)
    };
    match *terms.get(t) {
        Term::Ite(c, a, b) => {
            // Wraparound cases differ by a constant; other conditionals come from the program.
            let difference = terms.int_sub(a, b);
            if terms.as_value(difference).is_none() {
                return t;
            }
            match common(terms, c) {
                Some(Value::Bool(true)) => {
                    required.push(c);
                    a
                }
                Some(Value::Bool(false)) => {
                    required.push(terms.not(c));
                    b
                }
                _ => t,
            }
        }
        Term::IntMod(a, k) => {
            let quotient = terms.int_div(a, k);
            let Some(Value::Int(q)) = common(terms, quotient) else { return t };
            let Some(start) = q.checked_mul(k).filter(|start| start.checked_add(k).is_some())
            else {
                return t;
            };
            let (low, high) = (terms.int(start), terms.int(start + k));
            required.extend([terms.int_le(low, a), terms.int_lt(a, high)]);
            terms.int_sub(a, low)
        }
        _ => t,
    }
}
