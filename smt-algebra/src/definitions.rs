// SPDX-License-Identifier: Apache-2.0
//! What polynomial equations modulo 2^width imply by elimination: an equation in which an unknown occurs once, alone, with an
//! odd coefficient defines this unknown, which is replaced everywhere by what it is.
//!
//! That is Gaussian elimination as far as it goes for polynomials (Cox, Little, O'Shea, *Ideals, Varieties, and Algorithms*,
//! chapter 3, with an order of monomials that depends on the equations). An odd number has an inverse modulo 2^width, so a
//! definition has the same solutions as its equation, whatever wraps around. Equations that define nothing are left for
//! [`Ideal`].

use crate::ideal::Ideal;
use numeric::ring::Modular;
use smt::term::TermId;
use smt::term::polynomial::{Monomial, Polynomial, minus, plus, times};
use smt::term::semantics::inverse_odd;

/// The most definitions.
const DEFINITIONS: usize = 40;
/// The most equations that are left.
const LEFT: usize = 24;

/// The consequences of some equations.
pub(crate) struct Definitions {
    width: u32,
    /// Unknowns and what they are; no defined unknown occurs in what another one is.
    rules: Vec<(TermId, Polynomial)>,
    /// What else is zero, without defined unknowns.
    left: Vec<Polynomial>,
    /// What the rest implies.
    ideal: Ideal,
}

impl Definitions {
    /// The consequences of these polynomials being zero.
    pub(crate) fn new(width: u32, zeros: &[Polynomial]) -> Self {
        let mut found = Definitions {
            width,
            rules: Vec::new(),
            left: Vec::new(),
            ideal: Ideal::new(width, Vec::new()),
        };
        for zero in zeros {
            let Some(zero) = found.replaced(zero) else { continue };
            found.add(zero);
        }
        // What is left may define something when it is reduced by what came later.
        for _ in 0..found.left.len() {
            let before = found.rules.len();
            for zero in std::mem::take(&mut found.left) {
                let Some(zero) = found.replaced(&zero) else { continue };
                found.add(zero);
            }
            if found.rules.len() == before {
                break;
            }
        }
        found.left.dedup();
        found.ideal = Ideal::new(width, found.left.clone());
        found
    }

    fn add(&mut self, zero: Polynomial) {
        if zero.is_empty() {
            return;
        }
        let defined = (self.rules.len() < DEFINITIONS).then(|| self.definition(&zero)).flatten();
        let Some((unknown, value)) = defined else {
            if self.left.len() < LEFT && !self.left.contains(&zero) {
                self.left.push(zero);
            }
            return;
        };
        // A rule that would get too large stays what it was as an equation; it is no rule any more.
        let substitute = |(x, old)| Some((x, replace(self.width, &old, unknown, &value)?));
        self.rules = self.rules.drain(..).filter_map(substitute).collect();
        self.rules.push((unknown, value));
    }

    /// The unknown that an equation defines, and what it is.
    fn definition(&self, zero: &Polynomial) -> Option<(TermId, Polynomial)> {
        let (unknown, c) = zero.iter().find_map(|(monomial, &c)| {
            let [unknown] = monomial[..] else { return None };
            let alone = zero.keys().filter(|other| other.contains(&unknown)).count() == 1;
            (alone && c % 2 == 1).then_some((unknown, c))
        })?;
        let mut value =
            zero.scale(Modular(self.width), inverse_odd(self.width, c).wrapping_neg())?;
        value.remove(&[unknown]);
        Some((unknown, value))
    }

    fn replaced(&self, polynomial: &Polynomial) -> Option<Polynomial> {
        let mut result = Polynomial::clone(polynomial);
        for (unknown, value) in &self.rules {
            result = replace(self.width, &result, *unknown, value)?;
        }
        Some(result)
    }

    /// The polynomial after all replacements; none if it gets too large.
    pub(crate) fn reduce(&self, polynomial: &Polynomial) -> Option<Polynomial> {
        self.ideal.reduce(&self.replaced(polynomial)?)
    }

    /// What is zero, in a form without defined unknowns but one in each definition.
    pub(crate) fn zeros(&self) -> Vec<Polynomial> {
        let rules = self
            .rules
            .iter()
            .filter_map(|(x, value)| minus(self.width, &Polynomial::var(*x), value));
        rules.chain(self.left.iter().cloned()).collect()
    }
}

/// The polynomial with a polynomial in place of an unknown.
fn replace(
    width: u32,
    polynomial: &Polynomial,
    unknown: TermId,
    value: &Polynomial,
) -> Option<Polynomial> {
    if !polynomial.keys().any(|monomial| monomial.contains(&unknown)) {
        return Some(Polynomial::clone(polynomial));
    }
    let mut result = Polynomial::default();
    for (monomial, &c) in polynomial.iter() {
        let power = monomial.iter().filter(|part| **part == unknown).count();
        let rest: Monomial = monomial.iter().copied().filter(|part| *part != unknown).collect();
        let mut product = Polynomial::term(rest, 1);
        for _ in 0..power {
            product = times(width, &product, value)?;
        }
        result = plus(width, &result, c, &product)?;
    }
    Some(result)
}
