// SPDX-License-Identifier: Apache-2.0
//! The transition relation of one iteration: linear forms over the values at the loop head.
//!
//! A forward data-flow analysis from the head to the back edges. Machine arithmetic is a ring
//! modulo 2^bits and truncation is a ring homomorphism, so the forms are exact under wrap-around.
//! Nonlinear values and addresses are unknown.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{BinOp, ExprId, ExprKind, IntTy, NodeId, Op, Program, Scope, UnOp, VarId};
use numeric::{Affine, Modular};

use crate::context::Site;

/// An affine form modulo 2^bits.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct LinearForm {
    pub(crate) affine: Affine<VarId, u128>,
    pub(crate) bits: u32,
}

impl LinearForm {
    pub(crate) fn constant(value: i128, bits: u32) -> Self {
        Self { affine: Affine::constant(residue(value, bits).cast_unsigned()), bits }
    }

    pub(crate) fn var(var: VarId, bits: u32) -> Self {
        Self { affine: Affine::var(var), bits }
    }

    /// Truncates to a smaller width.
    pub(crate) fn narrowed(&self, bits: u32) -> Self {
        Self::constant(0, bits.min(self.bits)).add_scaled(1, self)
    }

    /// `self + factor * other`. Requires `self.bits <= other.bits`.
    fn add_scaled(&self, factor: i128, other: &Self) -> Self {
        let sum = self.affine.add_scaled(Modular(self.bits), factor.cast_unsigned(), &other.affine);
        Self { affine: sum.expect("modular arithmetic is total"), bits: self.bits }
    }

    pub(crate) fn scaled(&self, factor: i128) -> Self {
        Self::constant(0, self.bits).add_scaled(factor, self)
    }

    pub(crate) fn plus(&self, other: &LinearForm) -> Self {
        self.narrowed(other.bits).add_scaled(1, other)
    }

    pub(crate) fn minus(&self, other: &LinearForm) -> Self {
        self.plus(&other.scaled(-1))
    }

    /// The value, if it is a constant.
    pub(crate) fn as_constant(&self) -> Option<i128> {
        self.affine.as_constant().map(u128::cast_signed)
    }
}

/// The residue modulo 2^bits.
pub(crate) fn residue(value: i128, bits: u32) -> i128 {
    IntTy { bits, signed: false }.wrap(value)
}

/// Maps variables to their values as linear forms over the values at the loop head. A missing
/// variable is unchanged, and `None` stands for a value that is not known to be linear.
pub(crate) type Env = BTreeMap<VarId, Option<LinearForm>>;

/// The effect of one complete iteration on the variables.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Updates {
    end: Env,
    /// The values of the variables at each location of the loop, in terms of the values at the
    /// head.
    at: BTreeMap<NodeId, Env>,
}

impl Updates {
    /// Computes the effect of one iteration of a loop, which must contain no construct with unknown
    /// effects.
    pub(crate) fn of(site: &Site<'_>) -> Self {
        let (program, effects, head) = (site.program, &site.effects, site.graph.head);
        let global = |var: &VarId| program.var(*var).scope == Scope::Global;
        let by_calls: BTreeSet<VarId> = effects.vars.iter().copied().filter(global).collect();
        let mut at: BTreeMap<NodeId, Env> = BTreeMap::from([(head, Env::new())]);
        let mut end: Option<Env> = None;
        let mut worklist = vec![head];
        while let Some(node) = worklist.pop() {
            for id in &program.node(node).leaving {
                let edge = program.edge(*id);
                if !site.graph.nodes.contains(&edge.dst) {
                    continue;
                }
                let mut env = at[&node].clone();
                match &edge.op {
                    Op::Assign { var, value } => {
                        let bits = program.var(*var).ty.bits;
                        let value = linear_in(program, &env, *value, bits);
                        env.insert(*var, value);
                    }
                    Op::Havoc { var, .. } | Op::Load { var, .. } | Op::Alloc { var, .. } => {
                        env.insert(*var, None);
                    }
                    Op::Call { result, .. } => {
                        env.extend(result.iter().map(|var| (*var, None)));
                        env.extend(by_calls.iter().map(|var| (*var, None)));
                    }
                    Op::Unsupported { .. } => unreachable!("`Site::modified` refuses such loops"),
                    Op::Skip
                    | Op::Assume { .. }
                    | Op::Store { .. }
                    | Op::Free { .. }
                    | Op::Zero { .. } => {}
                    Op::Object(_) => cfa::removed_by_passes(),
                }
                if edge.dst == head {
                    end = Some(match end {
                        None => env,
                        Some(before) => join(program, &before, &env),
                    });
                    continue;
                }
                let joined = match at.get(&edge.dst) {
                    None => env,
                    Some(before) => join(program, before, &env),
                };
                if at.get(&edge.dst) != Some(&joined) {
                    at.insert(edge.dst, joined);
                    worklist.push(edge.dst);
                }
            }
        }
        Self { end: end.unwrap_or_default(), at }
    }

    /// The effect of an iteration along a single path, given the values `end` of the variables
    /// after that path.
    pub(crate) fn of_path(end: Env) -> Self {
        Self { end, at: BTreeMap::new() }
    }

    /// The value of a variable after one iteration, as a linear form over the values at the loop
    /// head; `None` if it has no such form.
    pub(crate) fn after(&self, program: &Program, var: VarId) -> Option<LinearForm> {
        value(program, &self.end, var)
    }

    /// The value of an expression at a location of the loop, over the values at the head.
    pub(crate) fn value_at(
        &self,
        program: &Program,
        node: NodeId,
        expr: ExprId,
    ) -> Option<LinearForm> {
        linear(program, self.at.get(&node)?, expr)
    }

    /// Whether all variables of a form are loop-invariant.
    pub(crate) fn is_invariant(&self, program: &Program, form: &LinearForm) -> bool {
        form.affine.terms.iter().all(|(var, _)| {
            self.after(program, *var) == Some(LinearForm::var(*var, program.var(*var).ty.bits))
        })
    }

    /// The increment of a form in one iteration; fails if one of its variables is not linear.
    pub(crate) fn change(&self, program: &Program, sum: &LinearForm) -> Result<LinearForm, String> {
        let mut total = LinearForm::constant(0, sum.bits);
        for (var, factor) in &sum.affine.terms {
            let unknown = || format!("'{}' has no closed form", program.var(*var).name);
            let after = self
                .after(program, *var)
                .filter(|after| after.bits >= sum.bits)
                .ok_or_else(unknown)?;
            let increment = after.minus(&LinearForm::var(*var, sum.bits));
            total = total.add_scaled(factor.cast_signed(), &increment);
        }
        Ok(total)
    }

    /// The constant increment of one side of a comparison of type `ty`, as a signed number.
    pub(crate) fn step(
        &self,
        program: &Program,
        side: &LinearForm,
        ty: IntTy,
    ) -> Result<i128, String> {
        let step = self
            .change(program, side)?
            .as_constant()
            .ok_or("a condition changes by varying amounts")?;
        Ok(IntTy { signed: true, ..ty }.wrap(step))
    }

    /// The loop-invariant increment of a variable, if it is a basic induction variable.
    pub(crate) fn increment(&self, program: &Program, var: VarId) -> Option<LinearForm> {
        let after = self.after(program, var)?;
        Some(after.minus(&LinearForm::var(var, after.bits)))
            .filter(|increment| self.is_invariant(program, increment))
    }
}

/// The value of `var` in `env`, which is the variable itself if it is unchanged; `None` if the
/// value is not linear.
pub(crate) fn value(program: &Program, env: &Env, var: VarId) -> Option<LinearForm> {
    env.get(&var).cloned().unwrap_or_else(|| Some(LinearForm::var(var, program.var(var).ty.bits)))
}

fn join(program: &Program, one: &Env, other: &Env) -> Env {
    let mut result = Env::new();
    for var in one.keys().chain(other.keys()) {
        let (a, b) = (value(program, one, *var), value(program, other, *var));
        result.insert(*var, if a == b { a } else { None });
    }
    result
}

/// An expression as a linear form modulo 2^bits; `None` if it is nonlinear or has fewer bits.
pub(crate) fn linear_in(
    program: &Program,
    env: &Env,
    expr: ExprId,
    bits: u32,
) -> Option<LinearForm> {
    linear(program, env, expr).filter(|sum| sum.bits >= bits).map(|sum| sum.narrowed(bits))
}

/// Evaluates an expression in `env` to a linear form over the values at the loop head; `None` if it
/// is nonlinear or may contain an address.
pub(crate) fn linear(program: &Program, env: &Env, expr: ExprId) -> Option<LinearForm> {
    let (bits, module) = (program.exprs.ty(expr).bits, &program.checked.module);
    match program.exprs.get(expr).kind {
        // The addresses of the CFA are not those of the compiled program. A constant that the module
        // lacks may be computed from one, as in `(uintptr_t)&a - 8`.
        ExprKind::Const(_) if !module.exprs.contains(program.exprs.get(expr)) => None,
        ExprKind::Const(_) if program.as_address(expr).is_some() => None,
        ExprKind::Const(value) => Some(LinearForm::constant(value, bits)),
        ExprKind::Var(var) => value(program, env, var),
        ExprKind::Unary(UnOp::Neg, a) => Some(linear(program, env, a)?.scaled(-1)),
        ExprKind::Unary(UnOp::BitNot, a) => {
            Some(linear(program, env, a)?.scaled(-1).plus(&LinearForm::constant(-1, bits)))
        }
        ExprKind::Binary(BinOp::Add, a, b) => {
            Some(linear(program, env, a)?.plus(&linear(program, env, b)?))
        }
        ExprKind::Binary(BinOp::Sub, a, b) => {
            Some(linear(program, env, a)?.minus(&linear(program, env, b)?))
        }
        ExprKind::Binary(BinOp::Mul, a, b) => {
            let (a, b) = (linear(program, env, a)?, linear(program, env, b)?);
            match (a.as_constant(), b.as_constant()) {
                (Some(factor), _) => Some(b.narrowed(a.bits).scaled(factor)),
                (_, Some(factor)) => Some(a.narrowed(b.bits).scaled(factor)),
                (None, None) => None,
            }
        }
        ExprKind::Binary(BinOp::Shl, a, b) => {
            let amount = program
                .exprs
                .as_const(b)
                .filter(|amount| (0..i128::from(bits)).contains(amount))?;
            Some(linear(program, env, a)?.scaled(1 << amount))
        }
        // Only the low bits of a narrower operand are known modulo a power of two.
        ExprKind::Cast(a) => Some(linear(program, env, a)?.narrowed(bits)),
        _ => None,
    }
}

/// The inverse of an odd number modulo 2^bits, by Newton's iteration.
pub(crate) fn inverse(odd: i128, bits: u32) -> i128 {
    let mut guess = odd;
    for _ in 0..6 {
        let error = residue(2 - residue(odd.wrapping_mul(guess), bits), bits);
        guess = residue(guess.wrapping_mul(error), bits);
    }
    guess
}
