// SPDX-License-Identifier: Apache-2.0
//! Refutes nonlinear formulas without bit-blasting: by polynomial rewriting modulo `2^width`, or
//! with uninterpreted products and lemmas ([`smt_algebra`]). This is incomplete, but cheap enough
//! to try many candidates.

use std::time::Duration;

use algo_bmc::query::{Answer, ask};
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use smt::{TermId, Terms};

/// The timeout of a linearised query.
const TIMEOUT: Duration = Duration::from_millis(250);
/// The maximum number of cases sent to the solver.
const CASES: usize = 12;

/// Whether a case is unsatisfiable with uninterpreted products and their lemmas.
fn refuted(cx: &Cx, manager: &mut Manager, case: TermId) -> Result<bool, Stop> {
    let more = smt_algebra::consequences(&mut manager.terms, case);
    let all = manager.terms.and_all(&more);
    let all = manager.terms.and(case, all);
    let free = smt_algebra::without_products(&mut manager.terms, all).unwrap_or(all);
    if smt_algebra::has_product(&manager.terms, free) {
        return Ok(false);
    }
    Ok(ask(cx, manager, &[free], Some(TIMEOUT), |_, _| ())? == Answer::Unsat)
}

/// Whether `formula` is shown unsatisfiable. With `lemmas`, a case that remains open is retried
/// with the conjectures that follow from it.
///
/// # Errors
/// If the budget runs out.
pub fn is_unsat(
    cx: &Cx,
    manager: &mut Manager,
    formula: TermId,
    lemmas: bool,
) -> Result<bool, Stop> {
    cx.check()?;
    let cases = smt_algebra::cases(&mut manager.terms, formula).unwrap_or_else(|| vec![formula]);
    if cases.len() > CASES {
        return Ok(false);
    }
    for case in cases {
        if !refuted(cx, manager, case)? {
            let more = if lemmas { with_lemmas(cx, manager, case)? } else { case };
            if more == case || !is_unsat(cx, manager, more, false)? {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

/// Conjoins the conjectures about products that provably follow from the formula.
fn with_lemmas(cx: &Cx, manager: &mut Manager, formula: TermId) -> Result<TermId, Stop> {
    let mut formula = formula;
    let mut simple = manager.terms.conjuncts(formula);
    simple.retain(|&part| !smt_algebra::has_product(&manager.terms, part));
    let mut simple = manager.terms.and_all(&simple);
    for conjecture in smt_algebra::conjectures(&mut manager.terms, formula) {
        let not = manager.terms.not(conjecture);
        // The linear conjuncts usually suffice.
        let (few, all) = (manager.terms.and(simple, not), manager.terms.and(formula, not));
        if ask(cx, manager, &[few], Some(TIMEOUT), |_, _| ())? == Answer::Unsat
            || is_unsat(cx, manager, all, false)?
        {
            formula = manager.terms.and(formula, conjecture);
            simple = manager.terms.and(simple, conjecture);
        }
    }
    Ok(formula)
}

/// The claims, given as negations, that could not be proved. Proved claims are assumed for the
/// others.
pub(crate) fn unproved<K: Copy>(
    cx: &Cx,
    manager: &mut Manager,
    assumptions: &[TermId],
    claims: &[(K, TermId)],
) -> Result<Vec<K>, Stop> {
    let mut known = manager.terms.and_all(assumptions);
    let mut open: Vec<(K, TermId)> =
        claims.iter().copied().filter(|claim| claim.1 != Terms::fls()).collect();
    let mut lemmas = false;
    while !open.is_empty() && known != Terms::fls() {
        let before = open.len();
        let mut left = Vec::new();
        for (key, broken) in open {
            let both = manager.terms.and(known, broken);
            if is_unsat(cx, manager, both, false)? {
                let claim = manager.terms.not(broken);
                known = manager.terms.and(known, claim);
            } else {
                left.push((key, broken));
            }
        }
        open = left;
        if open.len() == before {
            if lemmas {
                break;
            }
            lemmas = true;
            let more = with_lemmas(cx, manager, known)?;
            if more == known {
                break;
            }
            known = more;
        }
    }
    if known == Terms::fls() {
        open.clear();
    }
    Ok(open.into_iter().map(|(key, _)| key).collect())
}
