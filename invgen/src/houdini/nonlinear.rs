// SPDX-License-Identifier: Apache-2.0
//! What follows in formulas about products of unknowns, without circuits for them.
//!
//! A formula is contradictory if each of its cases is, as polynomials modulo 2^width or with free variables for the products,
//! about which there are lemmas ([`smt_algebra`]). That misses contradictions that need more of multiplication, but it
//! is soon over, so many candidates for invariants can be tried that would each cost a solver its whole time.

use std::time::Duration;

use algo_bmc::query::{Answer, ask};
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use smt::{TermId, Terms};

/// The time for a query without products.
const TIMEOUT: Duration = Duration::from_millis(250);
/// The most cases that a solver is asked about.
const CASES: usize = 12;

/// Whether a case is found to have no model, whatever the products are that its lemmas leave open.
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

/// Whether `formula` is shown unsatisfiable. With `lemmas`, a case that remains open is retried with the conjectures that follow from it.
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

/// The formula with those facts that help with products and are found to follow from it.
fn with_lemmas(cx: &Cx, manager: &mut Manager, formula: TermId) -> Result<TermId, Stop> {
    let mut formula = formula;
    let mut simple = manager.terms.conjuncts(formula);
    simple.retain(|&part| !smt_algebra::has_product(&manager.terms, part));
    let mut simple = manager.terms.and_all(&simple);
    for conjecture in smt_algebra::conjectures(&mut manager.terms, formula) {
        let not = manager.terms.not(conjecture);
        // Mostly what is known without products is enough.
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

/// Claims, given by their negations, that are not found to follow from the assumptions. Those that were found to follow serve
/// for the others.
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
