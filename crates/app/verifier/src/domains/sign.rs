// SPDX-License-Identifier: Apache-2.0
//! Sign analysis (Cousot, Cousot, 1977): the worked example of `docs/dev/extending.md`.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::{ExprId, IntTy, Op, Program, Scope, Step, VarId};
use cpa_core::domain::{Cfg, Domain, Env, Passes, Simple};
use cpa_core::evaluator::{Evaluator, Intervals};
use numeric::{Interval, ValueInterval};

/// How each variable compares with zero. A missing variable may have any sign.
type Signs = BTreeMap<VarId, Ordering>;

fn set(signs: &mut Signs, var: VarId, sign: Option<Ordering>) {
    signs.remove(&var);
    signs.extend(sign.map(|sign| (var, sign)));
}

pub(super) struct SignDomain(Cfg);

impl SignDomain {
    /// How `expr` compares with zero, given the `signs` of variables; `None` if the sign is not
    /// determined. The interval evaluation accounts for wrap-around.
    fn eval(&self, signs: &Signs, expr: ExprId) -> Option<Ordering> {
        let concretise = |var, ty: IntTy| match signs.get(&var) {
            Some(Ordering::Less) if ty.min() < 0 => ValueInterval::Int(Interval::new(ty.min(), -1)),
            Some(Ordering::Equal) => ValueInterval::constant(0),
            Some(Ordering::Greater) => ValueInterval::Int(Interval::new(1, ty.max())),
            _ => ValueInterval::top(ty),
        };
        let value = Intervals(concretise).evaluate(self.0.exprs(), expr).integers();
        Some(value.low.cmp(&0)).filter(|sign| *sign == value.high.cmp(&0))
    }
}

impl Domain for SignDomain {
    const NAME: &str = "sign";
    type State = Signs;

    fn cfg(&self) -> &Cfg {
        &self.0
    }

    fn top(&mut self) -> Signs {
        Signs::new()
    }

    fn post(&mut self, _: &mut Env<'_>, pre: Signs, step: Step, next: &mut Vec<Signs>) {
        let mut post = pre.clone();
        match &self.0.edge(step.edge()).op {
            Op::Assume { cond, truth } => {
                if self.eval(&pre, *cond).is_some_and(|sign| sign.is_ne() != *truth) {
                    return;
                }
            }
            Op::Assign { var, value } => set(&mut post, *var, self.eval(&pre, *value)),
            Op::Call { callee, args, result } => {
                // Forgetting the callee's locals on entry and on return keeps recursion sound.
                post.retain(|&var, _| self.0.var(var).scope != Scope::Local(*callee));
                let callee = self.0.func(*callee);
                if let Step::Enter(_) = step {
                    for (&param, &arg) in callee.params.iter().zip(args) {
                        set(&mut post, param, self.eval(&pre, arg));
                    }
                } else if let Some(result) = *result {
                    set(&mut post, result, callee.ret.and_then(|ret| pre.get(&ret).copied()));
                }
            }
            Op::Havoc { var, .. } | Op::Load { var, .. } | Op::Alloc { var, .. } => {
                set(&mut post, *var, None)
            }
            // Variables whose address is taken live in memory, which is not tracked.
            Op::Skip | Op::Store { .. } | Op::Free { .. } | Op::Zero { .. } => {}
            Op::Unsupported { .. } => post.clear(),
            Op::Object(_) => cfa::removed_by_passes(),
        }
        next.push(post);
    }

    fn leq(&mut self, lesser: &Signs, greater: &Signs) -> bool {
        greater.iter().all(|(var, sign)| lesser.get(var) == Some(sign))
    }

    fn join(&mut self, mut one: Signs, other: Signs) -> Signs {
        one.retain(|var, sign| other.get(var) == Some(sign));
        one
    }
}

impl Simple for SignDomain {
    const IS_FINITE: bool = true;

    fn reduce(&self, entry: &Signs, shared: impl Fn(VarId) -> bool) -> Signs {
        let mut reduced = entry.clone();
        reduced.retain(|&var, _| shared(var));
        reduced
    }

    fn expand(&self, entry: &Signs, exit: &Signs, shared: impl Fn(VarId) -> bool) -> Signs {
        let mut expanded = entry.clone();
        expanded.retain(|&var, _| !shared(var));
        expanded.extend(exit);
        expanded
    }
}

impl Passes for SignDomain {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        matches!(cfg, Cfg::Program(_)).then(|| Self(cfg.clone()))
    }
}
