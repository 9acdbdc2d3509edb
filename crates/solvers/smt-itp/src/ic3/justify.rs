// SPDX-License-Identifier: Apache-2.0
//! Predecessor generalisation: lifts a state to a cube by justification.
//!
//! The state selects one branch of every disjunction and if-then-else and fixes the inputs. The
//! cube is the precondition of that one path through the block, so its literals come from the
//! program. This is a word-level analogue of the lifting of Eén, Mishchenko and Brayton (2011).

use rustc_hash::{FxHashMap, FxHashSet};

use crate::generalise::atom;
use smt::term::{Evaluator, Sort, SymId, Term, TermId, Terms, Value};

/// The values of variables and inputs in a model, by symbol and instance index.
pub(crate) type State = FxHashMap<(SymId, u32), Value>;

/// The value of an instance in a state, with model completion.
pub(crate) fn value_in(terms: &Terms, state: &State, sym: SymId, index: u32) -> Value {
    state.get(&(sym, index)).cloned().unwrap_or_else(|| terms.default_value(sym))
}

struct Justification<'a> {
    terms: &'a mut Terms,
    state: &'a State,
    values: FxHashMap<TermId, Value>,
    /// Worklist of formulas whose value must be justified.
    open: Vec<TermId>,
    seen: FxHashSet<TermId>,
    /// Equivalents, in this state, without if-then-elses and inputs.
    resolved: FxHashMap<TermId, TermId>,
    literals: Vec<TermId>,
}

/// A cube that contains `state` and implies `goals` for the state's inputs; `None` on integer
/// overflow. The state must satisfy the goals.
pub(crate) fn cube(terms: &mut Terms, goals: &[TermId], state: &State) -> Option<Vec<TermId>> {
    let order = terms.post_order(goals, |_| false);
    let mut evaluator = Evaluator::new(terms, &order);
    let values = evaluator.run(terms, &mut |sym, index| value_in(terms, state, sym, index))?;
    let values: FxHashMap<TermId, Value> = order.into_iter().zip(values).collect();
    let mut justification = Justification {
        terms,
        state,
        values,
        open: goals.to_vec(),
        seen: FxHashSet::default(),
        resolved: FxHashMap::default(),
        literals: Vec::new(),
    };
    while let Some(t) = justification.open.pop() {
        if justification.seen.insert(t) {
            justification.explain(t);
        }
    }
    let mut literals = justification.literals;
    literals.sort_unstable();
    literals.dedup();
    Some(without_implied(terms, literals))
}

impl Justification<'_> {
    fn holds(&self, t: TermId) -> bool {
        self.values[&t] == Value::Bool(true)
    }

    fn explain(&mut self, t: TermId) {
        let holds = self.holds(t);
        match *self.terms.get(t) {
            Term::True | Term::False => {}
            Term::Not(a) => self.open.push(a),
            Term::And(ref args) | Term::Or(ref args) => {
                let args = args.to_vec();
                let is_and = matches!(self.terms.get(t), Term::And(_));
                if holds == is_and {
                    self.open.extend(args);
                } else {
                    self.open.extend(
                        self.cheapest(args.into_iter().filter(|&a| self.holds(a) == holds)),
                    );
                }
            }
            Term::Ite(c, a, b) => {
                let chosen = if self.holds(c) { a } else { b };
                self.open.extend([c, chosen]);
            }
            Term::Eq(a, b) if self.terms.sort(a) == Sort::Bool => self.open.extend([a, b]),
            _ => {
                let resolved = self.resolve(t);
                let literal = if holds { resolved } else { self.terms.not(resolved) };
                let literals = self.terms.conjuncts(literal);
                self.literals.extend(literals.into_iter().filter(|&l| l != TermId::TRUE));
            }
        }
    }

    /// Among `reasons`, operands that each suffice to explain the value of a conjunction or
    /// disjunction, picks one that is already justified, or else the simplest.
    fn cheapest(&self, reasons: impl Iterator<Item = TermId>) -> Option<TermId> {
        reasons.min_by_key(|&t| {
            let shape = match self.terms.get(atom(self.terms, t)) {
                Term::And(_) | Term::Or(_) | Term::Ite(..) => 1,
                _ => 0,
            };
            (!self.seen.contains(&t), shape, t)
        })
    }

    /// Eliminates if-then-elses and inputs from a term, and queues the conditions for
    /// justification.
    fn resolve(&mut self, root: TermId) -> TermId {
        let mut stack = vec![root];
        while let Some(&t) = stack.last() {
            if self.resolved.contains_key(&t) {
                stack.pop();
                continue;
            }
            let done = match *self.terms.get(t) {
                Term::Ite(c, a, b) => {
                    let chosen = if self.holds(c) { a } else { b };
                    self.open.push(c);
                    match self.resolved.get(&chosen) {
                        Some(&done) => Some(done),
                        None => {
                            stack.push(chosen);
                            None
                        }
                    }
                }
                Term::Var { index: 0, .. } => Some(t),
                Term::Var { sym, index } => Some(match self.state.get(&(sym, index)) {
                    Some(value) if !matches!(value, Value::Array(_)) => {
                        self.terms.value(value.clone())
                    }
                    _ => t,
                }),
                ref node => {
                    let mut missing = node.children();
                    missing.retain(|c| !self.resolved.contains_key(c));
                    if missing.is_empty() {
                        let resolved = &self.resolved;
                        Some(self.terms.rebuild(t, |c| resolved[&c]))
                    } else {
                        stack.extend(missing);
                        None
                    }
                }
            };
            if let Some(done) = done {
                self.resolved.insert(t, done);
                stack.pop();
            }
        }
        self.resolved[&root]
    }
}

/// The literals without those that follow from an equation with a constant.
fn without_implied(terms: &Terms, literals: Vec<TermId>) -> Vec<TermId> {
    let fixed: FxHashSet<TermId> = literals
        .iter()
        .filter_map(|&l| match *terms.get(l) {
            Term::Eq(a, b) if terms.as_value(b).is_some() => Some(a),
            _ => None,
        })
        .collect();
    let is_implied = |&l: &TermId| match *terms.get(atom(terms, l)) {
        Term::Eq(a, b) | Term::BvCmp(_, a, b) | Term::IntLe(a, b) => {
            let constant = |t| terms.as_value(t).is_some();
            let is_equation = matches!(terms.get(l), Term::Eq(..)) && constant(b);
            !is_equation && (fixed.contains(&a) && constant(b) || fixed.contains(&b) && constant(a))
        }
        _ => false,
    };
    literals.iter().copied().filter(|l| !is_implied(l)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt::path::{PathFormula, Stmt};
    use smt::solver::{CheckResult, Limits, Solver};
    use smt_z3::{Z3Config, Z3Solver};

    /// Two paths establish `x = 5`, by a constant or by adding an input. The cube describes one.
    #[test]
    fn a_cube_describes_one_path() {
        let mut terms = Terms::new();
        let (x, y, i) = (
            terms.symbol("x", Sort::Bv(8)),
            terms.symbol("y", Sort::Bv(8)),
            terms.symbol("i", Sort::Bv(8)),
        );
        let (vx, vy, vi) = (terms.var(x, 0), terms.var(y, 0), terms.var(i, 0));
        let (one, five) = (terms.bv(8, 1), terms.bv(8, 5));
        let choice = terms.eq(vy, one);
        let other = terms.not(choice);
        let sum = terms.bv_bin(smt::term::BvBin::Add, vx, vi);
        let mut first = PathFormula::empty();
        first.apply(&mut terms, &Stmt::Assume(choice));
        first.apply(&mut terms, &Stmt::Assign(x, five));
        let mut second = PathFormula::empty();
        second.apply(&mut terms, &Stmt::Assume(other));
        second.apply(&mut terms, &Stmt::Havoc(i));
        second.apply(&mut terms, &Stmt::Assign(x, sum));
        let block = first.merge(&mut terms, &second, true);
        let wanted = terms.eq(vx, five);
        let goals = [block.pc, block.instantiate(&mut terms, wanted)];
        for constraint in [choice, other] {
            let mut solver = Z3Solver::new(&Z3Config::default());
            let CheckResult::Sat(model) =
                solver.check(&mut terms, &[goals[0], goals[1], constraint], &Limits::none())
            else {
                panic!("both paths are feasible")
            };
            let state: State = terms
                .symbols_of_all(&goals)
                .into_iter()
                .map(|(sym, index)| {
                    ((sym, index), model.value(&terms, sym, index).expect("a small number"))
                })
                .collect();
            let literals = cube(&mut terms, &goals, &state).expect("small numbers");
            assert_eq!(literals.len(), 1);
            assert!(terms.symbols_of_all(&literals).iter().all(|&(_, index)| index == 0));
            // With the inputs of the state the literals imply the goals.
            let mut premises = literals;
            for (&(sym, index), value) in state.iter().filter(|((_, index), _)| *index > 0) {
                let (var, value) = (terms.var(sym, index), terms.value(value.clone()));
                premises.push(terms.eq(var, value));
            }
            let goal = terms.and_all(&goals);
            premises.push(terms.not(goal));
            assert!(
                Z3Solver::new(&Z3Config::default())
                    .check(&mut terms, &premises, &Limits::none())
                    .is_unsat()
            );
        }
    }
}
