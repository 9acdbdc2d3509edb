// SPDX-License-Identifier: Apache-2.0
//! Constant propagation for the variables in a precision.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use cfa::{ExprId, Op, Program, Scope, Step, VarId};
use cpa_core::evaluator::{Evaluator, Intervals};
use cpa_core::{Cpa, Cx, Stop};
use numeric::ValueInterval;

/// The variables with a known value. A missing variable may have any value.
#[derive(Clone, Debug, Default)]
pub(crate) struct Constants(pub(crate) BTreeMap<VarId, i128>);

impl fmt::Display for Constants {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:?}", self.0)
    }
}

pub(crate) struct ConstantCpa(pub(crate) Arc<Program>);

/// The variables that a `step` writes.
pub(crate) fn writes(program: &Program, step: Step) -> Vec<(VarId, Source)> {
    match &program.edge(step.edge()).op {
        Op::Assign { var, value } => vec![(*var, Source::Expr(*value))],
        Op::Havoc { var, .. } | Op::Load { var, .. } | Op::Alloc { var, .. } => {
            vec![(*var, Source::Unknown)]
        }
        Op::Call { callee, args, result } => match (step, program.func(*callee)) {
            (Step::Enter(_), callee) => callee
                .params
                .iter()
                .zip(args)
                .map(|(&var, &arg)| (var, Source::Expr(arg)))
                .collect(),
            (_, callee) => Vec::from_iter(
                result.map(|var| (var, callee.ret.map_or(Source::Unknown, Source::Var))),
            ),
        },
        // Variables whose address is taken live in memory, which is not tracked. An unsupported
        // construct ends the path.
        Op::Assume { .. }
        | Op::Skip
        | Op::Store { .. }
        | Op::Free { .. }
        | Op::Zero { .. }
        | Op::Unsupported { .. } => Vec::new(),
        Op::Object(_) => cfa::removed_by_passes(),
    }
}

/// Where the new value of a variable comes from.
pub(crate) enum Source {
    Expr(ExprId),
    Var(VarId),
    Unknown,
}

/// The state after a `step`, with the values of all variables; `None` if the step cannot be taken.
pub(crate) fn post(program: &Program, before: &Constants, step: Step) -> Option<Constants> {
    let evaluate = |expr: ExprId| {
        let value = |var, ty| {
            before.0.get(&var).map_or(ValueInterval::top(ty), |&it| ValueInterval::constant(it))
        };
        Intervals(value).evaluate(&program.exprs, expr)
    };
    let mut after = before.clone();
    match &program.edge(step.edge()).op {
        Op::Assume { cond, truth } if evaluate(*cond).truth() == Some(!truth) => return None,
        // Activations share their variables, so forgetting the callee's keeps recursion sound.
        Op::Call { callee, .. } => {
            after.0.retain(|&var, _| program.var(var).scope != Scope::Local(*callee))
        }
        _ => {}
    }
    for (var, source) in writes(program, step) {
        let value = match source {
            Source::Expr(expr) => evaluate(expr).integers().as_constant(),
            Source::Var(other) => before.0.get(&other).copied(),
            Source::Unknown => None,
        };
        after.0.remove(&var);
        after.0.extend(value.map(|value| (var, value)));
    }
    Some(after)
}

impl Cpa for ConstantCpa {
    type State = Constants;
    /// The tracked variables.
    type Precision = BTreeSet<VarId>;

    fn name(&self) -> &'static str {
        "constants"
    }

    fn initial(&mut self, _: &mut Cx) -> Result<(Constants, Self::Precision), Stop> {
        Ok(Default::default())
    }

    fn transfer(
        &mut self,
        _: &mut Cx,
        state: &Constants,
        step: Step,
        tracked: &Self::Precision,
    ) -> Result<Vec<Constants>, Stop> {
        let mut after = post(&self.0, state, step);
        after.iter_mut().for_each(|after| after.0.retain(|var, _| tracked.contains(var)));
        Ok(Vec::from_iter(after))
    }

    fn leq(&mut self, _: &mut Cx, lesser: &Constants, greater: &Constants) -> Result<bool, Stop> {
        Ok(greater.0.iter().all(|(var, value)| lesser.0.get(var) == Some(value)))
    }

    fn join_precision(&self, new: &Self::Precision, old: &Self::Precision) -> Self::Precision {
        new | old
    }
}
