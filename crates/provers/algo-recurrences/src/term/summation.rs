// SPDX-License-Identifier: Apache-2.0
//! Symbolic summation: Faulhaber's formula for polynomials, and a normal form for other sums.

use num_integer::binomial;

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{AtomKind, CondId, TermStore};

impl TermStore {
    /// The sum of `body` for `variable` in `0..upper`. The recurrence `sum(n + 1) = sum(n) +
    /// body(n)` extends it to negative bounds.
    pub(crate) fn sum(&mut self, body: &Poly, variable: Atom, upper: &Poly) -> Result<Poly> {
        let (summands, divisor) = body.parts();
        let mut sum = Poly::constant(0);
        for (monomial, &coefficient) in summands.iter() {
            let (inside, outside): (Vec<_>, _) =
                monomial.iter().partition(|&&atom| self.depends(&Poly::atom(atom), variable));
            let total = if inside.iter().all(|&atom| atom == variable) {
                power_sum(inside.len() as u32, upper)?
            } else {
                self.opaque_sum(&Poly::term(inside, 1), variable, upper)?
            };
            sum = sum.plus(&Poly::term(outside, coefficient).times(&total)?)?;
        }
        sum.over(divisor)
    }

    /// The body of the sum over `0..upper` in reverse order, if reversal makes the body independent
    /// of `upper`; otherwise `None`. Ascending and descending loops thus yield the same term.
    fn better_reversed(
        &mut self,
        body: &Poly,
        variable: Atom,
        upper: &Poly,
    ) -> Result<Option<Poly>> {
        let of_upper = upper.atoms();
        let depends =
            |terms: &TermStore, body: &Poly| terms.mentions(body, &|atom| of_upper.contains(&atom));
        if of_upper.contains(&variable) || !depends(self, body) {
            return Ok(None);
        }
        let from_the_end = upper.offset(-1)?.minus(&Poly::atom(variable))?;
        let reversed = self.subst(body, variable, &from_the_end)?;
        Ok((!depends(self, &reversed)).then_some(reversed))
    }

    /// A sum without a closed form, normalised by peeling small constant offsets off its bound.
    fn opaque_sum(&mut self, body: &Poly, variable: Atom, upper: &Poly) -> Result<Poly> {
        let constant = upper.constant_part();
        let before = upper.offset(-constant)?;
        let unrolled = before.as_constant().is_some() && (0..=8).contains(&constant);
        let reversed = if unrolled { None } else { self.better_reversed(body, variable, upper)? };
        let body = reversed.as_ref().unwrap_or(body);
        let shifted = before.as_constant().is_none() && constant != 0 && constant.abs() <= 4;
        if !unrolled && !shifted {
            let (number, body, _) = self.close(body, CondId::TRUE, variable)?;
            return Ok(self.term(AtomKind::Sum(number, body, upper.clone())));
        }
        let mut sum =
            if unrolled { Poly::constant(0) } else { self.opaque_sum(body, variable, &before)? };
        for step in constant.min(0)..constant.max(0) {
            let at = before.offset(step)?;
            let summand = self.subst(body, variable, &at)?;
            sum = if constant > 0 { sum.plus(&summand)? } else { sum.minus(&summand)? };
        }
        Ok(sum)
    }
}

/// `S_k`, the sum of `s^k` for `s` in `0..upper`, by Pascal's identity: `upper^(k+1)` is the sum of
/// `binomial(k+1, j) * S_j` over `j <= k`.
fn power_sum(k: u32, upper: &Poly) -> Result<Poly> {
    let mut sums: Vec<Poly> = Vec::new();
    for n in 1..=k + 1 {
        let mut rest = upper.power(n)?;
        for (sum, j) in sums.iter().zip(0..) {
            rest = rest.minus(&sum.scale(binomial(n.into(), j))?)?;
        }
        sums.push(rest.over(n.into())?);
    }
    Ok(sums.swap_remove(k as usize))
}
