// SPDX-License-Identifier: Apache-2.0
//! Output abstraction, which the paper names but does not define.
//!
//! With V the basic induction variables, k(v) their increments, and M the rest of mod(B):
//! `if (C) { n = *; v += n * k(v) for v in V; havoc(M); assume(C); B; assume(!C); }`. Unlike the
//! naive abstraction it preserves the linear relations within V.

use crate::builder::{Builder, COUNT, arithmetic};
use crate::context::Site;
use crate::modified::Storage;
use crate::strategy::{if_entered, last_iteration};
use crate::summary::{Fidelity, Stmt, Summary};
use crate::updates::Updates;

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let modified = site.modified()?;
    site.require_pure_condition()?;
    let (builder, updates) = (Builder::new(site), Updates::of(site));
    let mut block = Vec::new();
    let count = builder.declare(&mut block, "count", COUNT, None);
    let accelerate = |storage: &Storage| {
        let Storage::Var(var) = *storage else { return None };
        let ty = site.program.var(var).ty;
        let increment = builder.linear(&updates.increment(site.program, var)?, ty).ok()?;
        let value =
            builder.var(var).ok()?.cast(arithmetic(ty)) + count.cast(arithmetic(ty)) * increment;
        Some(Stmt::Assign(var, value.id))
    };
    // Increments read only loop-invariant variables, which keep their values here.
    block.extend(
        modified
            .into_iter()
            .map(|target| accelerate(&target.storage).unwrap_or(Stmt::Havoc(target))),
    );
    if !block.iter().any(|stmt| matches!(stmt, Stmt::Assign(..))) {
        return Err("the loop has no induction variable".to_owned());
    }
    block.extend(last_iteration(site));
    Ok(builder.finish(Fidelity::Over, if_entered(site, block)))
}
