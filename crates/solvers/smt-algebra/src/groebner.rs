// SPDX-License-Identifier: Apache-2.0
//! Partial Gröbner bases modulo `2^width`, by Buchberger's algorithm (Buchberger, 1965).
//!
//! The coefficients do not form a field, so polynomials with an even leading coefficient are
//! dropped, and completion is bounded. Ideal membership by reduction to zero is therefore sound but
//! incomplete.

use std::cmp::Reverse;

use numeric::{Modular, monomial_product, monomial_quotient as quotient};
use smt::polynomial::{Monomial, Polynomial, minus, plus};
use smt::semantics::inverse_odd;

/// The maximum number of polynomials in a Gröbner basis. At the limit, the basis stays incomplete.
const MAX_RULES: usize = 24;
/// Maximum number of critical pairs.
const MAX_PAIRS: usize = 120;
/// Maximum number of steps per reduction.
const MAX_STEPS: usize = 400;
/// Maximum degree of an S-polynomial.
const MAX_DEGREE: usize = 6;

/// A monic polynomial of a Gröbner basis, used as a rule that rewrites its leading monomial.
struct Rule {
    leading: Monomial,
    polynomial: Polynomial,
}

/// A possibly incomplete Gröbner basis for polynomial equations modulo `2^width`. A polynomial that
/// reduces to zero is zero under the equations.
pub(crate) struct Ideal {
    width: u32,
    rules: Vec<Rule>,
}

/// The graded lexicographic order.
fn order(monomial: &Monomial) -> (usize, Reverse<&Monomial>) {
    (monomial.len(), Reverse(monomial))
}

fn times(polynomial: &Polynomial, monomial: &Monomial) -> Polynomial {
    polynomial.iter().map(|(own, c)| (monomial_product(own, monomial), *c)).collect()
}

impl Ideal {
    /// Builds the system for the equations `p = 0`, for each `p` in `zeros`.
    pub(crate) fn new(width: u32, zeros: Vec<Polynomial>) -> Self {
        let mut ideal = Ideal { width, rules: Vec::new() };
        let mut open = zeros;
        open.reverse();
        let mut pairs = 0;
        while let Some(polynomial) = open.pop() {
            let Some(new) = ideal.reduce(&polynomial).and_then(|reduced| ideal.rule(&reduced))
            else {
                continue;
            };
            for old in &ideal.rules {
                if pairs < MAX_PAIRS {
                    pairs += 1;
                    open.extend(ideal.s_polynomial(old, &new));
                }
            }
            // Interreduction: requeue the rules whose leading monomial is now reducible.
            let reducible = |rule: &mut Rule| quotient(&rule.leading, &new.leading).is_some();
            open.extend(ideal.rules.extract_if(.., reducible).map(|rule| rule.polynomial));
            ideal.rules.push(new);
            if ideal.rules.len() >= MAX_RULES {
                break;
            }
        }
        ideal
    }

    /// A polynomial as a rule, if it has an odd leading coefficient.
    fn rule(&self, polynomial: &Polynomial) -> Option<Rule> {
        let (leading, c) = polynomial.iter().max_by_key(|(monomial, _)| order(monomial))?;
        if leading.is_empty() || c % 2 == 0 {
            return None;
        }
        let inverse = inverse_odd(self.width, *c);

        Some(Rule {
            leading: leading.clone(),
            polynomial: polynomial.scale(Modular(self.width), inverse)?,
        })
    }

    /// The S-polynomial, unless the leading monomials are coprime or it is too large.
    fn s_polynomial(&self, one: &Rule, other: &Rule) -> Option<Polynomial> {
        let mut common = Vec::new();
        let mut rest = one.leading.iter().peekable();
        for part in &other.leading {
            while rest.next_if(|own| *own < part).is_some() {}
            common.extend(rest.next_if_eq(&part));
        }
        if common.is_empty() || one.leading.len() + other.leading.len() - common.len() > MAX_DEGREE
        {
            return None;
        }
        let missing = quotient(&other.leading, &common)?;
        let own = quotient(&one.leading, &common)?;

        minus(self.width, &times(&one.polynomial, &missing), &times(&other.polynomial, &own))
    }

    /// The normal form; `None` if a limit is exceeded.
    pub(crate) fn reduce(&self, polynomial: &Polynomial) -> Option<Polynomial> {
        let mut reduced = Polynomial::clone(polynomial);
        for _ in 0..MAX_STEPS {
            let step = reduced.iter().rev().find_map(|(monomial, c)| {
                self.rules
                    .iter()
                    .find_map(|rule| Some((rule, quotient(monomial, &rule.leading)?, *c)))
            });
            let Some((rule, factor, c)) = step else { return Some(reduced) };
            reduced =
                plus(self.width, &reduced, c.wrapping_neg(), &times(&rule.polynomial, &factor))?;
        }
        None
    }

    /// Whether the basis is empty.
    pub(crate) fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }
}
