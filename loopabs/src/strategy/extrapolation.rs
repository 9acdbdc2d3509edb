// SPDX-License-Identifier: Apache-2.0
//! Constant extrapolation (section 3.1, Fig. 1c): exact acceleration by closed forms.
//!
//! Beyond the paper, the trip count may be symbolic, closed forms may be quadratic, and both hold
//! in machine arithmetic. Let side A of the condition change by s per iteration, modulo 2^w:
//!
//! - `A != B`: the least n with n * s = B - A; without a solution the loop diverges.
//! - `A < B`, s > 0: n = (B - A - 1) / s + 1, unless A wraps around; then the loop itself runs.
//!
//! The other comparisons are symmetric. The loop must have no effect other than on variables.

use cfa::{CmpOp, Edge, ExprId, ExprKind, IntTy, NodeId, Op, Program, SiteKind, VarId};

use crate::builder::{Builder, COUNT, Term};
use crate::closed::{accelerate, solve_congruence};
use crate::context::Site;
use crate::strategy::if_entered;
use crate::summary::{Fidelity, Stmt, Summary};
use crate::updates::{LinearForm, Updates, residue};

/// The comparison under which the loop continues.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Relation {
    Ne,
    Lt,
    Le,
}

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    site.modified()?;
    require_plain_body(site)?;
    site.require_pure_condition()?;
    let (builder, updates) = (Builder::new(site), Updates::of(site));
    let mut block = Vec::new();
    let (count, no_wrap) = trip_count(&builder, &updates, &mut block)?;
    let count = builder.bind(&mut block, "count", count.cast(COUNT));
    let vars: Vec<VarId> =
        site.effects.vars.iter().copied().filter(|var| site.outlives_iteration(*var)).collect();
    let assignments = accelerate(&builder, &updates, &vars, count)?;
    match no_wrap {
        Some(no_wrap) => block.push(Stmt::If(no_wrap.guard(), assignments, vec![Stmt::Loop])),
        None => block.extend(assignments),
    }
    Ok(builder.finish(Fidelity::Exact, if_entered(site, block)))
}

/// Fails unless every iteration completes and only assigns to variables.
fn require_plain_body(site: &Site<'_>) -> Result<(), String> {
    let (program, effects) = (site.program, &site.effects);
    let halts = site.graph.nodes.iter().any(|node| program.node(*node).leaving.is_empty());
    let reason = if site.statement.kind == SiteKind::DoWhile {
        "the condition follows the body"
    } else if effects.violates {
        "the property may be violated within the loop"
    } else if site.jumps_out() || site.breaks() || halts {
        "the loop has several exits"
    } else if effects.inputs || effects.memory || !effects.callees.is_empty() {
        "the loop reads inputs, uses memory or calls functions"
    } else if site.has_inner_loop() {
        "the loop contains another one"
    } else if site
        .edges()
        .flat_map(|edge| edge.op.operands())
        .any(|expr| !program.exprs.is_total(expr))
    {
        "an operation in the loop may be undefined"
    } else {
        return Ok(());
    };
    Err(reason.to_owned())
}

/// The single branch that decides the loop condition: location, expression, and the truth value
/// with which the loop continues.
fn deciding_branch(site: &Site<'_>) -> Option<(NodeId, ExprId, bool)> {
    let is_branch =
        |edge: &&Edge| site.condition.contains(&edge.src) && matches!(edge.op, Op::Assume { .. });
    let [one, other] = site.edges().filter(is_branch).collect::<Vec<_>>()[..] else { return None };
    let continues = |edge: &Edge| {
        let mut node = edge.dst;
        while site.condition.contains(&node) {
            node = site.program.edge(*site.program.node(node).leaving.first()?).dst;
        }
        Some(node == site.graph.body)
    };
    let Op::Assume { cond, truth } = one.op else { return None };
    (continues(one)? != continues(other)?).then_some((one.src, cond, truth == continues(one)?))
}

/// The trip count of a loop that is entered, and the condition under which it is valid, if any.
fn trip_count<'b>(
    builder: &'b Builder<'_>,
    updates: &Updates,
    block: &mut Vec<Stmt>,
) -> Result<(Term<'b>, Option<Term<'b>>), String> {
    let program = builder.site.program;
    let (node, cond, truth) =
        deciding_branch(builder.site).ok_or("the loop condition is not a single comparison")?;
    let (relation, left, right, ty) = comparison(program, cond, truth)?;
    let side = |expr: ExprId| {
        let form = updates.value_at(program, node, expr).filter(|form| form.bits >= ty.bits);
        form.ok_or("the loop condition is not linear")
    };
    let (left, right) = (side(left)?, right.map_or(Ok(LinearForm::constant(0, ty.bits)), side)?);
    let (left_step, right_step) =
        (updates.step(program, &left, ty)?, updates.step(program, &right, ty)?);
    let distance = builder.residue(&right.minus(&left), ty)?;
    let gap = builder.bind(block, "distance", distance);
    let step = left_step - right_step;
    if relation == Relation::Ne && step != 0 {
        let (count, diverges) = solve_congruence(residue(step, ty.bits), gap, ty);
        block.extend(diverges.map(|diverges| Stmt::Assume(diverges.guard(), false)));
        return Ok((count, None));
    }
    if left_step != 0 && right_step != 0 {
        return Err("both sides of the loop condition change".to_owned());
    }
    if step <= 0 {
        return Err("the loop ends only by wrap-around, or never".to_owned());
    }
    let strict = i128::from(relation == Relation::Lt);
    let count = |distance: Term<'b>| (distance - strict) / step + 1;
    // The distance from the bound to the end of the type must accommodate the overshoot.
    let headroom = if left_step != 0 {
        LinearForm::constant(ty.max(), ty.bits).minus(&right)
    } else {
        left.minus(&LinearForm::constant(ty.min(), ty.bits))
    };
    if headroom.as_constant().unwrap_or(0) >= step - strict {
        return Ok((count(gap), None));
    }
    // Stated over the program's variables, so that an analysis that tracks only those decides it.
    let overshoot = count(distance) * step - distance;
    Ok((count(gap), Some(overshoot.compare(CmpOp::Le, builder.residue(&headroom, ty)?))))
}

/// Normalises a condition with a truth value to a comparison; a missing right side is 0.
fn comparison(
    program: &Program,
    cond: ExprId,
    truth: bool,
) -> Result<(Relation, ExprId, Option<ExprId>, IntTy), String> {
    let ty = |expr: ExprId| program.exprs.ty(expr);
    Ok(match program.exprs.get(cond).kind {
        ExprKind::Cmp(CmpOp::Ne, a, b) if truth => (Relation::Ne, a, Some(b), ty(a)),
        ExprKind::Cmp(CmpOp::Eq, a, b) if !truth => (Relation::Ne, a, Some(b), ty(a)),
        // `0 < x` is `x != 0` for unsigned numbers.
        ExprKind::Cmp(CmpOp::Lt, a, b)
            if truth && !ty(a).signed && program.exprs.as_const(a) == Some(0) =>
        {
            (Relation::Ne, b, None, ty(b))
        }
        ExprKind::Cmp(CmpOp::Le, a, b)
            if !truth && !ty(a).signed && program.exprs.as_const(b) == Some(0) =>
        {
            (Relation::Ne, a, None, ty(a))
        }
        ExprKind::Cmp(CmpOp::Lt, a, b) if truth => (Relation::Lt, a, Some(b), ty(a)),
        ExprKind::Cmp(CmpOp::Le, a, b) if truth => (Relation::Le, a, Some(b), ty(a)),
        ExprKind::Cmp(CmpOp::Lt, a, b) => (Relation::Le, b, Some(a), ty(a)),
        ExprKind::Cmp(CmpOp::Le, a, b) => (Relation::Lt, b, Some(a), ty(a)),
        ExprKind::Var(_) | ExprKind::Binary(..) | ExprKind::Cast(_) if truth => {
            (Relation::Ne, cond, None, ty(cond))
        }
        _ => return Err("the loop condition does not compare a counter".to_owned()),
    })
}
