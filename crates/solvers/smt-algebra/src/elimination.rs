// SPDX-License-Identifier: Apache-2.0
//! Variable elimination in polynomial equations modulo `2^width`.
//!
//! An equation defines a variable that occurs only linearly, once, with an odd coefficient. Odd
//! numbers are invertible, so substituting the definition is exact despite wraparound. The
//! remaining equations generate an [`Ideal`]. See Cox, Little and O'Shea (1992), chapter 3.

use crate::groebner::Ideal;
use numeric::Modular;
use smt::polynomial::{Monomial, Polynomial, minus, plus, times};
use smt::semantics::inverse_odd;
use smt::term::TermId;

/// The maximum number of variables that are eliminated by solving equations for them.
const MAX_DEFINITIONS: usize = 40;
/// The maximum number of equations that are kept although they cannot be solved for a variable.
const MAX_REMAINING: usize = 24;

/// Polynomial equations modulo `2^width` as a rewrite system: substitutions for the variables that
/// can be solved for, and the ideal of the other equations.
pub(crate) struct Definitions {
    width: u32,
    /// Definitions in solved form: no defined variable occurs on a right-hand side.
    rules: Vec<(TermId, Polynomial)>,
    /// The remaining equations, free of defined variables.
    left: Vec<Polynomial>,
    /// The ideal that the remaining equations generate.
    ideal: Ideal,
}

impl Definitions {
    /// Builds the system for the equations `p = 0`, for each `p` in `zeros`.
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
        // Later substitutions may turn a remaining equation into a definition.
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
        let defined =
            (self.rules.len() < MAX_DEFINITIONS).then(|| self.definition(&zero)).flatten();
        let Some((unknown, value)) = defined else {
            if self.left.len() < MAX_REMAINING && !self.left.contains(&zero) {
                self.left.push(zero);
            }
            return;
        };
        // Rules that become too large are dropped.
        let substitute = |(x, old)| Some((x, replace(self.width, &old, unknown, &value)?));
        self.rules = self.rules.drain(..).filter_map(substitute).collect();
        self.rules.push((unknown, value));
    }

    /// Solves `zero = 0` for a variable that occurs only in one linear term with an odd
    /// coefficient. Returns the variable and its value.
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

    /// Replaces the defined variables in `polynomial` and reduces it by the remaining equations;
    /// `None` if the polynomial becomes too large.
    pub(crate) fn reduce(&self, polynomial: &Polynomial) -> Option<Polynomial> {
        self.ideal.reduce(&self.replaced(polynomial)?)
    }

    /// The equations of the system, as polynomials that equal zero.
    pub(crate) fn zeros(&self) -> Vec<Polynomial> {
        let rules = self
            .rules
            .iter()
            .filter_map(|(x, value)| minus(self.width, &Polynomial::var(*x), value));
        rules.chain(self.left.iter().cloned()).collect()
    }
}

/// Substitutes `value` for `unknown`.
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
