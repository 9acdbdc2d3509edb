// SPDX-License-Identifier: Apache-2.0
//! Application of Z3 tactics.

use std::ffi::CStr;

use smt::Error;
use z3::ast::{Ast, Bool};
use z3_sys::*;

use crate::context::{Context, Owned};

impl Context {
    /// Applies a sequence of tactics to a conjunction.
    pub(crate) fn apply(
        &self,
        tactics: &[&CStr],
        formulas: &[Bool],
    ) -> Result<Owned<Z3_goal>, Error> {
        let c = self.raw();
        // SAFETY: every object is owned from its creation until after its last use.
        unsafe {
            let goal = self.own(Z3_mk_goal(c, false, false, false))?;
            for formula in formulas {
                Z3_goal_assert(c, goal.raw, formula.get_z3_ast());
                self.error()?;
            }
            let mut sequence = self.own(Z3_mk_tactic(c, c"skip".as_ptr()))?;
            for &name in tactics {
                let next = self.own(Z3_mk_tactic(c, name.as_ptr()))?;
                sequence = self.own(Z3_tactic_and_then(c, sequence.raw, next.raw))?;
            }
            let result = self.own(Z3_tactic_apply(c, sequence.raw, goal.raw))?;
            let goal = self.own(Z3_apply_result_get_subgoal(c, result.raw, 0))?;
            if Z3_apply_result_get_num_subgoals(c, result.raw) != 1
                || Z3_goal_precision(c, goal.raw) != GoalPrec::Precise
            {
                return Err(Error::Solver("a tactic split or approximated the goal".to_owned()));
            }
            Ok(goal)
        }
    }

    /// The conjuncts of a goal.
    pub(crate) fn formulas(&self, goal: &Owned<Z3_goal>) -> Result<Vec<Bool>, Error> {
        let (c, goal) = (self.raw(), goal.raw);
        // SAFETY: the goal is alive.
        unsafe {
            (0..Z3_goal_size(c, goal)).map(|i| self.wrap(Z3_goal_formula(c, goal, i))).collect()
        }
    }
}
