// SPDX-License-Identifier: Apache-2.0
//! Closed forms of recurrences, and solutions of linear congruences, in machine arithmetic.

use cfa::{IntTy, VarId};

use crate::builder::{Builder, Term, arithmetic};
use crate::summary::Stmt;
use crate::updates::{LinearForm, Updates, inverse};

/// A parallel assignment that gives `vars` their values after `count` iterations, `count > 0`.
pub(crate) fn accelerate<'b>(
    builder: &'b Builder<'_>,
    updates: &Updates,
    vars: &[VarId],
    count: Term<'b>,
) -> Result<Vec<Stmt>, String> {
    let (mut block, mut assignments) = (Vec::new(), Vec::new());
    for &var in vars {
        if let Some(value) = closed_form(builder, updates, var, count)? {
            assignments.push(Stmt::Assign(var, builder.bind(&mut block, "final", value).id));
        }
    }
    block.extend(assignments);
    Ok(block)
}

/// The value of a variable after `count` iterations; `None` if it is loop-invariant.
///
/// Solves `v = k` and `v += a`, where `k` is loop-invariant and `a` is an arithmetic progression.
fn closed_form<'b>(
    builder: &'b Builder<'_>,
    updates: &Updates,
    var: VarId,
    count: Term<'b>,
) -> Result<Option<Term<'b>>, String> {
    let program = builder.site.program;
    let unsolved = || format!("'{}' has no closed form", program.var(var).name);
    let ty = program.var(var).ty;
    let wide = arithmetic(ty);
    let mut value = builder.var(var)?.cast(wide);
    let after = updates.after(program, var).ok_or_else(unsolved)?;
    let increment = after.minus(&LinearForm::var(var, after.bits));
    if increment.as_constant() == Some(0) {
        return Ok(None);
    }
    if updates.is_invariant(program, &after) {
        return builder.linear(&after, ty).map(Some);
    }
    let slope = updates.change(program, &increment)?;
    if increment.affine.coefficient(var) != 0 || !updates.is_invariant(program, &slope) {
        return Err(unsolved());
    }
    value = value + count.cast(wide) * builder.linear(&increment, ty)?;
    if slope.as_constant() != Some(0) {
        // n * (n - 1) / 2, dividing the even factor before the product can wrap around.
        let pairs = (count % 2).select(count * ((count - 1) / 2), count / 2 * (count - 1));
        value = value + pairs.cast(wide) * builder.linear(&slope, ty)?;
    }
    Ok(Some(value))
}

/// Solves `n * step = distance` modulo 2^bits of `ty` for the least `n`; `step` is a non-zero
/// residue. Returns `n` and, for an even step, a term that is non-zero if there is no solution.
pub(crate) fn solve_congruence(
    step: i128,
    distance: Term<'_>,
    ty: IntTy,
) -> (Term<'_>, Option<Term<'_>>) {
    let twos = step.trailing_zeros();
    let bits = ty.bits - twos;
    let solution =
        ((distance >> i128::from(twos)) * inverse(step >> twos, bits)) & ((1 << bits) - 1);
    (solution, (twos > 0).then(|| distance & ((1 << twos) - 1)))
}
