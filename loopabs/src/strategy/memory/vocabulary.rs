// SPDX-License-Identifier: Apache-2.0
//! Describes one iteration of a loop to the crate [`candidates`].

use candidates::{Atom, Branch, Motion, Operand, Quantity, QuantityId, Vocabulary};
use cfa::{ExprId, ExprKind, VarId};
use numeric::Interval;

use super::invariant::{Invariant, Sum, add, increment};
use super::iteration::{self, Change};
use crate::builder::Term;

pub(crate) fn atom(term: Term<'_>) -> Atom<ExprId> {
    Atom { term: term.id, ty: term.ty() }
}

impl<'b> Invariant<'b> {
    /// The loop-carried variables and the branches. `is_named` tells the variables that the guesses may mention.
    pub(crate) fn vocabulary(&self, is_named: &dyn Fn(VarId) -> bool) -> Vocabulary<ExprId> {
        let quantities = self.carried.iter().map(|(&var, carried)| Quantity {
            is_pointer: self.iteration.is_pointer(var),
            is_subject: !self.steps.contains_key(&var) && self.is_tested(var),
            has_name: is_named(var),
            motion: self.motion_of(var),
            ..Quantity::new(atom(carried.current))
        });
        let branches = self.iteration.branches.iter().map(|it| self.describe(it, is_named));
        Vocabulary { branches: branches.collect(), ..Vocabulary::of(quantities) }
    }

    /// The quantity of the vocabulary that stands for `var`, if the loop carries that.
    pub(crate) fn quantity_of(&self, var: VarId) -> Option<QuantityId> {
        self.carried.keys().position(|&it| it == var).map(QuantityId)
    }

    pub(crate) fn variable_of(&self, id: QuantityId) -> VarId {
        *self.carried.keys().nth(id.0).expect("each quantity is a carried variable")
    }

    /// `sum` in the language of candidates.
    pub(crate) fn linear(&self, sum: &Sum) -> candidates::Sum<ExprId> {
        let constant = candidates::Sum::constant(sum.get(&None).copied().unwrap_or(0));
        let terms = sum.iter().filter_map(|(&id, &factor)| Some((factor, atom(self.term(id?)))));
        terms.fold(constant, |sum, (factor, atom)| sum.plus(factor, atom))
    }

    fn is_tested(&self, var: VarId) -> bool {
        self.iteration.branches.iter().any(|branch| branch.cond.vars().contains(&var))
    }

    fn motion_of(&self, var: VarId) -> Motion<ExprId> {
        let (first, step) = (self.carried[&var].first, self.steps.get(&var).copied());
        let changes = self.iteration.changes.get(&var).map_or(&[][..], Vec::as_slice);
        let mut amount = Sum::new();
        for change in changes {
            add(&mut amount, change.new, 1);
            add(&mut amount, change.old, -1);
        }
        let has_fixed_values = step.is_none()
            && !changes.is_empty()
            && changes.iter().all(|change| self.iteration.is_invariant(change.new));
        let values = std::iter::once(first).chain(changes.iter().map(|it| self.first(it.new)));
        Motion {
            entry: Some(atom(first)),
            step,
            increments: increments(changes),
            amount: Some(self.linear(&amount)),
            values: has_fixed_values.then(|| values.map(atom).collect()),
            ..Motion::default()
        }
    }

    fn describe(
        &self,
        &iteration::Branch { edge, cond, alternative }: &iteration::Branch<'b>,
        is_named: &dyn Fn(VarId) -> bool,
    ) -> Branch<ExprId> {
        let operand = |term: Term<'b>| Operand {
            atom: atom(term),
            reads: term.vars().into_iter().filter_map(|var| self.quantity_of(var)).collect(),
            slope: self.slope(term),
        };
        let comparison = match cond.kind() {
            ExprKind::Cmp(op, left, right) => {
                Some((operand(cond.at(left)), op, operand(cond.at(right))))
            }
            _ => None,
        };
        let site = self.builder.site;
        Branch {
            condition: operand(cond),
            comparison,
            alternative,
            is_certain: self.iteration.is_certain(edge),
            is_loop_condition: site.condition.contains(&site.program.edge(edge).src),
            has_name: cond.vars().into_iter().all(is_named),
        }
    }
}

/// The range of what any selection of the `changes` adds to their variable; `None` if there are none, or one is no
/// bounded increment.
fn increments(changes: &[Change<'_>]) -> Option<Interval> {
    let mut total = changes.first().map(|_| Interval::constant(0))?;
    for &change in changes {
        let (low, high) = increment(change)?;
        total = total + Interval::new(low.min(0), high.max(0));
    }
    Some(total)
}
