// SPDX-License-Identifier: Apache-2.0
//! Refutes nonlinear formulas without bit-blasting: by polynomial rewriting modulo `2^width`, or
//! with uninterpreted products and lemmas ([`smt_algebra`]). This is incomplete, but cheap enough
//! to try many candidates.

use algo_bmc::{Answer, ask};
use cpa_core::{Cx, Stop};
use cpa_predicate::{Manager, limits};
use smt::{TermId, Terms};
use steps::Steps;

/// The step limit of a linearised query.
const QUERY_STEPS: Steps = Steps::mega(250);
/// The maximum number of cases into which a nonlinear formula may split. With more, the formula
/// counts as not refuted.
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
    Ok(ask(cx, manager, &[free], Some(QUERY_STEPS), |_, _| ())? == Answer::Unsat)
}

/// Whether `formula` is shown unsatisfiable.
///
/// # Errors
/// If the budget runs out.
pub fn is_unsat(cx: &Cx, manager: &mut Manager, formula: TermId) -> Result<bool, Stop> {
    cx.check()?;
    let cases = smt_algebra::cases(&mut manager.terms, formula, &limits(cx))
        .unwrap_or_else(|| vec![formula]);
    if cases.len() > CASES {
        return Ok(false);
    }
    for case in cases {
        if !refuted(cx, manager, case)? {
            return Ok(false);
        }
    }
    Ok(true)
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
    while !open.is_empty() && known != Terms::fls() {
        let before = open.len();
        let mut left = Vec::new();
        for (key, broken) in open {
            let both = manager.terms.and(known, broken);
            if is_unsat(cx, manager, both)? {
                let claim = manager.terms.not(broken);
                known = manager.terms.and(known, claim);
            } else {
                left.push((key, broken));
            }
        }
        open = left;
        if open.len() == before {
            break;
        }
    }
    if known == Terms::fls() {
        open.clear();
    }
    Ok(open.into_iter().map(|(key, _)| key).collect())
}
