// SPDX-License-Identifier: Apache-2.0
//! The steps before which a state is divided, since the domain cannot say "if ... then ..." within one.

use cfa::{CmpOp, ExprId, ExprKind, Op, Step, VarId};
use numeric::Interval;

use crate::relations::{Linear, Meaning, Term};
use crate::transfer::Transfer;
use crate::value::spread_of;

/// The maximum number of cases into which a state is split on a variable that indexes an array of
/// latches.
const MAX_VALUES: i128 = 32;

/// One case of a split of an abstract state before a step. The cases are analysed separately for
/// precision.
#[derive(Clone, Copy)]
pub(crate) enum Case {
    /// The executions in which a condition that the step assigns or passes has the given truth
    /// value.
    Condition(ExprId, bool),
    /// The executions in which the word of a spin lock lies in the given range.
    Word(Term, Interval),
    /// The executions in which the term of a variable has the given value. The cases stay apart as
    /// long as the variable is live.
    Value(VarId, i128),
}

impl Transfer<'_, '_> {
    /// The cases into which the state is split before `step`, which together cover the state. Empty
    /// if no split is needed.
    pub(crate) fn cases(&mut self, step: Step) -> Vec<Case> {
        let module = self.module;
        let cases = match (step, &module.graph.edges[self.edge.index()].op) {
            (Step::Enter(_), Op::Call { args, .. }) => {
                args.iter().find_map(|&argument| self.cases_of_condition(argument))
            }
            (_, &Op::Assign { value, .. }) => self.cases_of_condition(value),
            (_, &Op::Load { var, addr, .. }) => self.cases_of_latch(var, addr),
            (_, &Op::Store { addr, value, .. }) => self.cases_of_spin_lock(addr, value),
            _ => None,
        };
        cases.unwrap_or_default()
    }

    fn cases_of_condition(&mut self, id: ExprId) -> Option<Vec<Case>> {
        match self.module.exprs.get(id).kind {
            ExprKind::Cast(operand) => self.cases_of_condition(operand),
            ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..)
                if self.eval(id).truth().is_none() =>
            {
                Some(vec![Case::Condition(id, false), Case::Condition(id, true)])
            }
            _ => None,
        }
    }

    fn cases_of_latch(&mut self, var: VarId, addr: ExprId) -> Option<Vec<Case>> {
        if self.domain.hints.latches().is_empty() {
            return None;
        }
        let pointer = self.eval(addr);
        let term @ Term::Variable(index) = pointer.linear_as(Meaning::Offset)?.term else {
            return None;
        };
        let range = self.state.relations.range(term);
        let is_worth_it = spread_of(range) < MAX_VALUES
            && self.selects_latch(&pointer, self.module.vars[var.index()].ty);
        is_worth_it.then(|| (range.low..=range.high).map(|it| Case::Value(index, it)).collect())
    }

    fn cases_of_spin_lock(&mut self, addr: ExprId, value: ExprId) -> Option<Vec<Case>> {
        if self.domain.hints.spin_locks().is_empty() {
            return None;
        }
        let (pointer, ty) = (self.eval(addr), self.module.exprs.ty(value));
        let value = self.eval(value);
        self.atomic = self.atomic_at(addr);
        let term = Term::Cell(self.contested_word(&pointer, ty, &value)?);
        let (free, is_number) =
            (Interval::constant(0), self.state.relations.value(term)? == Linear::of(term));
        let (taken, _) = self.state.relations.range(term).assume(CmpOp::Ne, free)?;
        is_number.then(|| vec![Case::Word(term, free), Case::Word(term, taken)])
    }

    /// Keeps the executions of a case; `None` if there is none.
    pub(crate) fn enter_case(&mut self, case: Case) -> Option<()> {
        let (term, range) = match case {
            Case::Condition(condition, truth) => {
                self.assume(condition, truth)?;
                self.decided = Some((condition, truth));
                return Some(());
            }
            Case::Word(term, range) => (term, range),
            Case::Value(var, value) => {
                self.state.divided.insert(var);
                (Term::Variable(var), Interval::constant(value))
            }
        };
        self.state.relations.restrict(Linear::of(term), range)?;
        self.reduce()
    }
}
