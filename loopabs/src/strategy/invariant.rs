// SPDX-License-Identifier: Apache-2.0
//! Naive abstraction strengthened by a loop invariant I (section 3.1, "Observations"):
//! `if (C) { havoc(mod(B)); assume(I); assume(C); B; assume(!C); assume(I); }`.
//!
//! The final assumption is redundant but saves the solver from deriving it. It is valid only if
//! the state after the loop is a state at the head.
//!
//! A proof by k-induction may rest on the assertions of earlier iterations, which I then lacks. So
//! an emitted summary of a safe program also assumes the assertions with which B begins. They keep
//! the form that they have in the program, so that a verifier can share their subterms with the
//! assertions after the loop; those are never taken from the program and remain to be proved.
//!
//! With [`Obligations::Emitted`], the summary asserts the base case and the inductive step of all
//! that it assumes, so that it is sound even if the invariant is wrong.

use cfa::{ExprId, ExprKind, Exprs, SiteKind};

use crate::assertions::leading_assertions;
use crate::builder::{Builder, Term};
use crate::context::Site;
use crate::loops::{Obligations, Purpose};
use crate::strategy::{havoc_modified, if_entered, last_iteration};
use crate::summary::{Fidelity, Guard, Stmt, Summary};

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let builder = Builder::new(site);
    let disjuncts: Option<Vec<Term<'_>>> = (site.invariants.at(site.graph.head).iter())
        .map(|conjuncts| conjuncts.iter().filter_map(|id| weaken(&builder, *id)).reduce(Term::and))
        .collect();
    let invariant = disjuncts.into_iter().flatten().reduce(Term::or);
    let assertions = proved_assertions(&builder);
    if invariant.is_none() && assertions.is_empty() {
        return Err("no invariant of the loop is known".to_owned());
    }
    if let Some(what) = &site.facts.missing_code {
        return Err(format!("the invariant may be broken by {what}"));
    }
    if site.facts.purpose == Purpose::Emission
        && let Some((_, assumption)) = site
            .facts
            .assumptions(site.statement.span, &site.facts.reachable([site.program.main]))
            .first()
    {
        return Err(format!("the invariant assumes that {assumption}"));
    }
    let invariant = invariant.map(Term::guard);
    let stmts = match site.facts.obligations {
        Obligations::Emitted => by_induction(site, invariant, &assertions)?,
        Obligations::Trusted => on_trust(site, invariant, &assertions)?,
    };
    Ok(builder.finish(Fidelity::Over, stmts))
}

/// The summary
/// `assert(I); if (C) { assert(A); havoc; assume(I); assume(C); assume(A); B; assert(I); if (C) { assert(A); stop; } }`,
/// where I is the `invariant`, C the loop condition, B the body, and A are the `assertions` with
/// which the body begins.
fn by_induction(
    site: &Site<'_>,
    invariant: Option<Guard>,
    assertions: &[Guard],
) -> Result<Vec<Stmt>, String> {
    let is_do = site.statement.kind == SiteKind::DoWhile;
    // The head of a `do` is the beginning of its body.
    let (at_test, at_body) = if is_do { (None, invariant) } else { (invariant, None) };
    let at_body: Vec<Guard> = at_body.into_iter().chain(assertions.iter().copied()).collect();
    let obligations = || at_body.iter().copied().map(Stmt::Assert);
    let assume = |guard| Stmt::Assume(guard, true);

    let mut step = vec![Stmt::Comment("Inductive step: an iteration preserves the invariant.")];
    step.extend(at_test.map(Stmt::Assert));
    step.push(Stmt::If(Guard::LoopCondition, obligations().chain([Stmt::Stop]).collect(), vec![]));

    let mut block = Vec::from_iter(obligations());
    block.push(Stmt::Comment("Any iteration that begins with the invariant."));
    block.extend(havoc_modified(site)?);
    block.extend(at_test.map(assume));
    block.extend((!is_do).then(|| assume(Guard::LoopCondition)));
    block.extend(at_body.iter().copied().map(assume));
    block.push(Stmt::Iteration(step));

    let mut stmts = vec![Stmt::Comment("Base case: the invariant holds initially.")];
    stmts.extend(at_test.map(Stmt::Assert));
    stmts.extend(if_entered(site, block));
    Ok(stmts)
}

/// Builds the summary of the naive strategy (havoc, then the last iteration), which also assumes
/// `invariant` and the body's leading `assertions`. The summary does not check these assumptions,
/// so they must have been proved.
fn on_trust(
    site: &Site<'_>,
    invariant: Option<Guard>,
    assertions: &[Guard],
) -> Result<Vec<Stmt>, String> {
    let assume = invariant.map(|invariant| Stmt::Assume(invariant, true));
    let mut block = havoc_modified(site)?;
    if let Some(assume) = &assume {
        block.extend([Stmt::Comment("Proved by cpa-loopabs: a loop invariant."), assume.clone()]);
    }
    block.extend(last_iteration(site));
    if !assertions.is_empty() {
        let body = block.len() - 1;
        let comment = Stmt::Comment("Proved by cpa-loopabs: the body's first assertions hold.");
        let assumed = assertions.iter().map(|assertion| Stmt::Assume(*assertion, true));
        block.splice(body..body, [comment].into_iter().chain(assumed));
    }
    if site.statement.kind != SiteKind::DoWhile
        && !site.breaks()
        && site.require_pure_condition().is_ok()
    {
        block.extend(assume);
    }
    Ok(if_entered(site, block))
}

/// The conditions of the assertions with which the loop body begins, as far as C can express them
/// at the loop. Empty unless the program has been proved safe and the summary is for emission.
fn proved_assertions(builder: &Builder<'_>) -> Vec<Guard> {
    let site = builder.site;
    if !site.facts.is_safe || site.facts.purpose != Purpose::Emission {
        return Vec::new();
    }
    let (exprs, conditions) = leading_assertions(site);
    (conditions.into_iter())
        .filter_map(|id| express(builder, &exprs, id))
        .map(|condition| Guard::AsWritten(condition.id))
        .collect()
}

/// Copies the formula `id` into the summary. Returns `None` if it is constantly true, mentions an
/// address, or cannot be written in C at the loop.
fn express<'b>(builder: &'b Builder<'_>, exprs: &Exprs, id: ExprId) -> Option<Term<'b>> {
    let is_true = exprs.as_const(id).is_some_and(|value| value != 0);
    if is_true || mentions_address(builder.site, exprs, id) {
        return None;
    }
    builder.import(exprs, id)
}

/// A consequence of a formula that C can express at the loop; `None` means true.
fn weaken<'b>(builder: &'b Builder<'_>, id: ExprId) -> Option<Term<'b>> {
    let exprs = &builder.site.invariants.exprs;
    let exact = || express(builder, exprs, id);
    match exprs.get(id).kind {
        ExprKind::And(a, b) => {
            [a, b].into_iter().filter_map(|id| weaken(builder, id)).reduce(Term::and)
        }
        ExprKind::Or(a, b) => Some(weaken(builder, a)?.or(weaken(builder, b)?)),
        ExprKind::Ite(_, a, b) => {
            exact().or_else(|| Some(weaken(builder, a)?.or(weaken(builder, b)?)))
        }
        _ => exact(),
    }
}

fn mentions_address(site: &Site<'_>, exprs: &Exprs, id: ExprId) -> bool {
    exprs.as_const(id).is_some_and(|value| site.program.object_at(value).is_some())
        || exprs.operands(id).any(|operand| mentions_address(site, exprs, operand))
}
