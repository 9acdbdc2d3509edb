// SPDX-License-Identifier: Apache-2.0
//! Candidate affine equalities from sampled executions.
//!
//! The states sampled at a location span an affine space, whose equations are the null space of the
//! sample matrix. This is the data-driven variant (Sharma et al., 2013) of the analysis of Karr
//! (1976).

use numeric::gauss::{Echelon, IBig};
use std::collections::BTreeMap;

use crate::samples::State;
use smt::term::{BvBin, Sort, SymId, TermId, Terms};

/// The maximum number of variables of one sort among which affine equations are sought. A sort with
/// more is skipped.
const MAX_VARIABLES: usize = 10;

/// Equations with larger coefficients are probably coincidental.
const MAX_COEFFICIENT: i128 = 64;

/// Equations over the variables that hold in all of the states.
pub(crate) fn equations(terms: &mut Terms, variables: &[SymId], states: &[State]) -> Vec<TermId> {
    let mut by_sort: BTreeMap<Sort, Vec<SymId>> = BTreeMap::new();
    for &sym in variables {
        match terms.symbol_sort(sym) {
            Sort::Bool | Sort::Array { .. } => {}
            sort @ (Sort::Bv(_) | Sort::Int) => by_sort.entry(sort).or_default().push(sym),
        }
    }
    let mut found = Vec::new();
    for (sort, syms) in by_sort {
        if syms.len() > MAX_VARIABLES {
            continue;
        }
        // The constant comes first, so each variable is expressed by it and by earlier variables.
        let row = |state: &State| -> Option<Vec<IBig>> {
            let values = syms.iter().map(|sym| state.get(sym)?.as_signed().map(IBig::from));
            std::iter::once(Some(IBig::ONE)).chain(values).collect()
        };
        let Some(span) = states.iter().map(row).collect::<Option<Echelon>>() else { continue };
        for vector in span.null_space(syms.len() + 1) {
            if let Ok(coefficients) =
                vector.iter().map(i128::try_from).collect::<Result<Vec<_>, _>>()
                && coefficients[1..].iter().all(|c| c.saturating_abs() <= MAX_COEFFICIENT)
            {
                found.push(equation(terms, sort, &syms, &coefficients));
            }
        }
    }
    found
}

/// `first coefficient + sum of coefficient * variable = 0`
fn equation(terms: &mut Terms, sort: Sort, syms: &[SymId], coefficients: &[i128]) -> TermId {
    let mut sides = [Vec::new(), Vec::new()];
    let (&constant, factors) = coefficients.split_first().expect("the constant has a coefficient");
    for (&sym, &k) in syms.iter().zip(factors) {
        if k != 0 {
            let x = terms.var(sym, 0);
            sides[usize::from(k < 0)].push((k.unsigned_abs(), x));
        }
    }
    let sum = |terms: &mut Terms, side: &[(u128, TermId)], constant: i128| match sort {
        Sort::Bv(width) => {
            let start = terms.bv(width, constant as u128);
            side.iter().fold(start, |sum, &(k, x)| {
                let k = terms.bv(width, k);
                let product = terms.bv_bin(BvBin::Mul, x, k);
                terms.bv_bin(BvBin::Add, product, sum)
            })
        }
        Sort::Int | Sort::Bool | Sort::Array { .. } => {
            let mut parts = vec![terms.int(constant)];
            for &(k, x) in side {
                parts.push(terms.int_mul_const(k as i128, x));
            }
            terms.int_sum(&parts)
        }
    };
    let left = sum(terms, &sides[0], constant.max(0));
    let right = sum(terms, &sides[1], constant.min(0).abs());
    terms.eq(left, right)
}
