// SPDX-License-Identifier: Apache-2.0
//! Sign analysis (Cousot, Cousot, 1977): the worked example of `docs/adding-a-domain.md`.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{BlockId, ExprId, IntTy, Op, Program, Scope, VarId};
use cfa_analysis::Blocks;
use cpa_core::evaluator::{Evaluator, Intervals};
use cpa_core::{Cpa, Cx, Reducer, Site, Step, Stop};
use numeric::{Interval, ValueInterval};

use super::Assembly;
use crate::{Error, Task};

pub(super) fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    let handle = assembly.composite.add(SignCpa(task.program.clone()));
    if let Some((blocks, reducers)) = &mut assembly.bam {
        reducers.add(handle, SignReducer(blocks.clone()));
    }
    Ok(())
}

/// How each variable compares with zero. A missing variable may have any sign.
#[derive(Clone, Default, Debug)]
struct Signs(BTreeMap<VarId, Ordering>);

impl Signs {
    fn set(&mut self, var: VarId, sign: Option<Ordering>) {
        self.0.remove(&var);
        self.0.extend(sign.map(|sign| (var, sign)));
    }

    /// The sign of an expression. The generic evaluator accounts for wrap-around.
    fn eval(&self, program: &Program, expr: ExprId) -> Option<Ordering> {
        let concretise = |var, ty: IntTy| match self.0.get(&var) {
            Some(Ordering::Less) if ty.min() < 0 => ValueInterval::Int(Interval::new(ty.min(), -1)),
            Some(Ordering::Equal) => ValueInterval::constant(0),
            Some(Ordering::Greater) => ValueInterval::Int(Interval::new(1, ty.max())),
            _ => ValueInterval::top(ty),
        };
        let value = Intervals(concretise).evaluate(&program.exprs, expr).integers();
        Some(value.low.cmp(&0)).filter(|sign| *sign == value.high.cmp(&0))
    }
}

impl fmt::Display for Signs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

/// The lattice is finite, so the default operator merge-sep terminates.
struct SignCpa(Arc<Program>);

impl Cpa for SignCpa {
    type State = Signs;
    type Precision = ();

    fn name(&self) -> &'static str {
        "sign"
    }

    fn initial(&mut self, _: &mut Cx) -> Result<(Signs, ()), Stop> {
        Ok((Signs::default(), ()))
    }

    fn leq(&mut self, _: &mut Cx, lesser: &Signs, greater: &Signs) -> Result<bool, Stop> {
        Ok(greater.0.iter().all(|(var, sign)| lesser.0.get(var) == Some(sign)))
    }

    fn transfer(
        &mut self,
        _: &mut Cx,
        pre: &Signs,
        step: Step,
        _: &(),
    ) -> Result<Vec<Signs>, Stop> {
        let (program, mut post) = (&*self.0, pre.clone());
        match &program.edge(step.edge()).op {
            Op::Assume { cond, truth } => {
                if pre.eval(program, *cond).is_some_and(|sign| sign.is_ne() != *truth) {
                    return Ok(Vec::new());
                }
            }
            Op::Assign { var, value } => post.set(*var, pre.eval(program, *value)),
            Op::Call { callee, args, result } => {
                // Forgetting the callee's locals on entry and on return keeps recursion sound.
                post.0.retain(|&var, _| program.var(var).scope != Scope::Local(*callee));
                let callee = program.func(*callee);
                if let Step::Enter(_) = step {
                    for (&param, &arg) in callee.params.iter().zip(args) {
                        post.set(param, pre.eval(program, arg));
                    }
                } else if let Some(result) = *result {
                    post.set(result, callee.ret.and_then(|ret| pre.0.get(&ret).copied()));
                }
            }
            Op::Havoc { var, .. } | Op::Load { var, .. } | Op::Alloc { var, .. } => {
                post.set(*var, None)
            }
            // Variables whose address is taken live in memory, which is not tracked.
            Op::Store { .. } | Op::Free { .. } | Op::Zero { .. } => {}
            Op::Skip | Op::Unsupported { .. } => {}
            Op::Object(_) => cfa::removed_by_passes(),
        }
        Ok(vec![post])
    }
}

/// Restricts states to the variables that a block accesses.
struct SignReducer(Rc<Blocks>);

impl Reducer for SignReducer {
    type Cpa = SignCpa;

    fn reduce(&mut self, _: &mut Cx, block: BlockId, entry: &Signs) -> Result<Signs, Stop> {
        let mut reduced = entry.clone();
        reduced.0.retain(|var, _| self.0.get(block).vars.contains(var));
        Ok(reduced)
    }

    fn expand(&mut self, _: &mut Cx, site: &Site<'_, Signs>, exit: &Signs) -> Result<Signs, Stop> {
        let mut expanded = site.entry.clone();
        expanded.0.retain(|var, _| !self.0.get(site.block).vars.contains(var));
        expanded.0.extend(&exit.0);
        Ok(expanded)
    }
}
