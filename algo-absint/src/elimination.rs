// SPDX-License-Identifier: Apache-2.0
//! Upper bounds of linear forms by a bounded search over Fourier-Motzkin steps. This is the hot loop
//! of the analysis, so its forms have a fixed capacity and small coefficients.

use arrayvec::ArrayVec;
use num_integer::{div_floor, gcd};

use crate::constraints::Constraints;
use crate::linear::{Linear, Symbol};

/// The most inequalities that one search expands.
const MAX_DERIVED: usize = 24;
const MAX_TERMS: usize = 8;

/// `scale * objective <= terms + constant`.
#[derive(Clone)]
struct Bound {
    scale: i64,
    terms: ArrayVec<(Symbol, i64), MAX_TERMS>,
    constant: i128,
}

fn signature(symbols: impl Iterator<Item = Symbol>) -> u64 {
    symbols.fold(0, |bits, symbol| bits | 1 << (symbol % 64))
}

impl Bound {
    /// `own * self + factor * (form - limit)`, unless it has more than `most` terms or overflows.
    fn combine(
        &self,
        own: i64,
        factor: i64,
        form: &Linear,
        limit: i128,
        most: usize,
    ) -> Option<Self> {
        let (mut terms, mut ours, mut theirs) = (ArrayVec::new(), &self.terms[..], form.terms());
        while let Some(symbol) = ours
            .first()
            .map(|term| term.0)
            .into_iter()
            .chain(theirs.first().map(|term| term.0))
            .min()
        {
            let mut sum = 0i64;
            if let [(first, coefficient), rest @ ..] = ours
                && *first == symbol
            {
                (sum, ours) = (coefficient.checked_mul(own)?, rest);
            }
            if let [(first, coefficient), rest @ ..] = theirs
                && *first == symbol
            {
                (sum, theirs) = (
                    sum.checked_add(i64::try_from(*coefficient).ok()?.checked_mul(factor)?)?,
                    rest,
                );
            }
            if sum != 0 {
                (terms.len() < most && sum != i64::MIN).then(|| terms.push((symbol, sum)))?;
            }
        }
        let constant = times(self.constant, own)?.checked_sub(times(limit, factor)?)?;
        Some(Self { scale: self.scale.checked_mul(own)?, terms, constant })
    }
}

fn times(value: i128, factor: i64) -> Option<i128> {
    match factor {
        1 => Some(value),
        -1 => value.checked_neg(),
        _ => value.checked_mul(factor.into()),
    }
}

impl Constraints {
    /// An upper bound of `sign * form` that is at most `best`. The search ends when it reaches `goal`.
    pub(crate) fn maximum(&self, form: &Linear, sign: i64, mut best: i128, goal: i128) -> i128 {
        let zero = Bound { scale: 1, terms: ArrayVec::new(), constant: 0 };
        let objective = (best > goal).then(|| zero.combine(1, sign, form, 0, MAX_TERMS)).flatten();
        let Some(objective) = objective else { return best };
        let relations = Vec::from_iter(
            self.relations.iter().map(|(form, range)| (signature(form.symbols()), form, range)),
        );
        let (mut derived, mut next) = (ArrayVec::<_, MAX_DERIVED>::from_iter([objective]), 0);
        let (content, offset) = (form.content(), form.offset() * i128::from(sign));
        while let Some(bound) = derived.get(next).cloned() {
            next += 1;
            let mentioned = signature(bound.terms.iter().map(|term| term.0));
            for (_, relation, range) in
                relations.iter().filter(|relation| relation.0 & mentioned != 0)
            {
                for &(symbol, ours) in &bound.terms {
                    let Ok(theirs @ (..=-1 | 1..)) =
                        i32::try_from(relation.coefficient(symbol)).map(i64::from)
                    else {
                        continue;
                    };
                    let Some(limit) =
                        (if (ours > 0) == (theirs > 0) { range.upper() } else { range.lower() })
                    else {
                        continue;
                    };
                    let unit = if theirs.abs() == 1 {
                        theirs
                    } else {
                        gcd(ours, theirs) * theirs.signum()
                    };
                    let Some(new) = bound.combine(
                        theirs / unit,
                        -ours / unit,
                        relation,
                        limit,
                        bound.terms.len().max(3),
                    ) else {
                        continue;
                    };
                    if derived.iter().any(|old| {
                        old.scale == new.scale
                            && old.terms == new.terms
                            && old.constant <= new.constant
                    }) {
                        continue;
                    }
                    if let Some(high) = self.evaluate(&new) {
                        // The objective is a multiple of its content.
                        best = best.min(
                            offset
                                + if content == 1 { high } else { high - high.rem_euclid(content) },
                        );
                    }
                    if best <= goal {
                        return best;
                    }
                    let _ = derived.try_push(new);
                }
            }
        }
        best
    }

    /// The bound of the objective that follows from the intervals of symbols, if it is finite.
    fn evaluate(&self, bound: &Bound) -> Option<i128> {
        let high = bound.terms.iter().try_fold(bound.constant, |sum, &(symbol, factor)| {
            let range = self.symbols.get(&symbol)?;
            sum.checked_add(times(
                if factor > 0 { range.upper()? } else { range.lower()? },
                factor,
            )?)
        })?;
        let high = if bound.scale == 1 { high } else { div_floor(high, bound.scale.into()) };
        (high.unsigned_abs() < 1 << 120).then_some(high)
    }
}
