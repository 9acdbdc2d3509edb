// SPDX-License-Identifier: Apache-2.0
//! Tests of the term language, with a printer for expected results.

use cfa::IntTy;
use itertools::Itertools;
use numeric::Interval;

use crate::error::Result;
use crate::term::arrays::Write;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, ArrayKind, AtomKind, CondId, CondKind, TermStore};

impl TermStore {
    /// Formats a value, such as `2*n + a[3]`.
    pub(crate) fn show(&self, poly: &Poly) -> String {
        let (summands, divisor) = poly.parts();
        let mut parts = Vec::new();
        for (monomial, coefficient) in summands.iter() {
            let mut factors = Vec::new();
            if *coefficient != 1 || monomial.is_empty() {
                factors.push(coefficient.to_string());
            }
            for (power, atom) in monomial.iter().dedup_with_count() {
                let atom = self.show_atom(*atom);
                factors.push(if power == 1 { atom } else { format!("{atom}^{power}") });
            }
            parts.push(factors.join("*"));
        }
        let sum = if parts.is_empty() { "0".to_string() } else { parts.join(" + ") };
        if divisor == 1 { sum } else { format!("({sum})/{divisor}") }
    }

    fn show_all(&self, polys: &[Poly]) -> String {
        polys.iter().map(|poly| self.show(poly)).collect::<Vec<_>>().join(", ")
    }

    fn show_atom(&self, atom: Atom) -> String {
        match self.kind(atom) {
            AtomKind::Iteration(name) => format!("t{name}"),
            AtomKind::Hole(number) => format!("h{number}"),
            AtomKind::Bound(number) => format!("b{number}"),
            AtomKind::Base(object) => format!("&o{object}"),
            AtomKind::Row(object, index) => format!("&o{object}[{}]", self.show(index)),
            AtomKind::Input(name, parameters, ..) => {
                format!("x{name}({})", self.show_all(parameters))
            }
            AtomKind::Element(array, index) => {
                format!("{}[{}]", self.show_array(*array), self.show(index))
            }
            AtomKind::Sum(number, body, upper) => {
                format!("sum(b{number} < {}: {})", self.show(upper), self.show(body))
            }
            AtomKind::Ite(cond, yes, no) => {
                format!("({} ? {} : {})", self.show_cond(*cond), self.show(yes), self.show(no))
            }
            AtomKind::Wrap(value, ty) => format!("{}({})", ty.c_name(), self.show(value)),
            AtomKind::Mod(value, divisor) => format!("({} mod {divisor})", self.show(value)),
            AtomKind::Opaque(op, left, right, _) => {
                format!("{op:?}({}, {})", self.show(left), self.show(right))
            }
        }
    }

    /// Formats an array, such as `A3{[n] = 0}`.
    pub(crate) fn show_array(&self, array: ArrayId) -> String {
        match self.array(array) {
            ArrayKind::Unknown(name, parameters, _) => {
                format!("A{name}({})", self.show_all(parameters))
            }
            ArrayKind::Zero => "0".to_string(),
            ArrayKind::Store(base, index, value) => {
                format!(
                    "{}{{[{}] = {}}}",
                    self.show_array(*base),
                    self.show(index),
                    self.show(value)
                )
            }
            ArrayKind::Layer(base, upper, writes) => format!(
                "{}{{b{} < {}: [{} + {}*b] = {} if {}}}",
                self.show_array(*base),
                writes.depth,
                self.show(upper),
                self.show(&writes.start),
                writes.stride,
                self.show(&writes.value),
                self.show_cond(writes.guard)
            ),
        }
    }

    /// Formats a condition.
    pub(crate) fn show_cond(&self, cond: CondId) -> String {
        let all = |parts: &[CondId], between: &str| {
            parts
                .iter()
                .map(|part| format!("({})", self.show_cond(*part)))
                .collect::<Vec<_>>()
                .join(between)
        };
        match self.cond(cond) {
            CondKind::True => "true".to_string(),
            CondKind::False => "false".to_string(),
            CondKind::AtMostZero(value) => format!("{} <= 0", self.show(value)),
            CondKind::Zero(value) => format!("{} = 0", self.show(value)),
            CondKind::Not(inner) => format!("!({})", self.show_cond(*inner)),
            CondKind::And(parts) => all(parts, " && "),
            CondKind::Or(parts) => all(parts, " || "),
            CondKind::Exists(number, body, upper) => {
                format!("some(b{number} < {}: {})", self.show(upper), self.show_cond(*body))
            }
        }
    }
}

fn never(_: &mut TermStore, _: CondId) -> Result<Option<bool>> {
    Ok(None)
}

/// An unknown array with its length.
fn elements() -> (TermStore, ArrayId, Poly) {
    let mut terms = TermStore::new();
    let array = terms.intern_array(ArrayKind::Unknown(7, Vec::new(), IntTy::INT));
    let n = terms.input(0, Vec::new(), Interval::NATURAL);
    (terms, array, n)
}

#[test]
fn sums_of_powers_are_polynomials() {
    let mut terms = TermStore::new();
    let n = terms.input(0, Vec::new(), Interval::NATURAL);
    let hole = terms.hole();
    let s = Poly::atom(hole);
    let body = s.power(3).unwrap().plus(&s).unwrap();
    let sum = terms.sum(&body, hole, &n).unwrap();
    let at = |terms: &mut TermStore, value: i128| {
        let atom = n.as_atom().unwrap();
        terms.subst(&sum, atom, &Poly::constant(value)).unwrap().as_constant()
    };
    for value in 0..10 {
        let expected = (0..value).map(|s| s * s * s + s).sum();
        assert_eq!(at(&mut terms, value), Some(expected), "{value}");
    }
}

#[test]
fn a_sum_without_closed_form_grows_by_its_last_summand() {
    let (mut terms, array, n) = elements();
    let hole = terms.hole();
    let body = terms.read(array, &Poly::atom(hole), &mut never).unwrap();
    let sum = terms.sum(&body, hole, &n).unwrap();
    let longer = terms.sum(&body, hole, &n.offset(1).unwrap()).unwrap();
    let last = terms.read(array, &n, &mut never).unwrap();
    assert_eq!(longer.minus(&sum).unwrap(), last);
    assert_eq!(terms.show(&sum), "sum(b1 < x0(): A7()[b1])");
    // Alpha-equivalent sums are identical.
    let other = terms.hole();
    let body = terms.read(array, &Poly::atom(other), &mut never).unwrap();
    assert_eq!(terms.sum(&body, other, &n).unwrap(), sum);
}

#[test]
fn a_sum_from_the_end_is_that_from_the_beginning() {
    let (mut terms, array, n) = elements();
    let hole = terms.hole();
    let forwards = terms.read(array, &Poly::atom(hole), &mut never).unwrap();
    let last = n.offset(-1).unwrap();
    let backwards = terms.read(array, &last.minus(&Poly::atom(hole)).unwrap(), &mut never).unwrap();
    let [forwards, backwards] =
        [forwards, backwards].map(|body| terms.sum(&body, hole, &n).unwrap());
    assert_eq!(terms.show(&backwards), "sum(b1 < x0(): A7()[b1])");
    assert_eq!(forwards, backwards);
    // A shifted sum is different.
    let shifted = terms.read(array, &n.minus(&Poly::atom(hole)).unwrap(), &mut never).unwrap();
    assert_ne!(terms.sum(&shifted, hole, &n).unwrap(), forwards);
}

#[test]
fn a_layer_is_read_where_it_was_written() {
    let mut terms = TermStore::new();
    let array = terms.intern_array(ArrayKind::Zero);
    let hole = terms.hole();
    let value = Poly::atom(hole).scale(10).unwrap();
    let write =
        Write { start: Poly::constant(5), stride: -2, value, guard: CondId::TRUE, matrix: None };
    let array = terms.layer(array, &Poly::constant(3), &write, hole).unwrap();
    // Positions 5, 3, 1.
    let read = |terms: &mut TermStore, at| {
        terms.read(array, &Poly::constant(at), &mut never).unwrap().as_constant()
    };
    let found: Vec<_> = (-2..8).map(|at| read(&mut terms, at).unwrap()).collect();
    assert_eq!(found, [0, 0, 0, 20, 0, 10, 0, 0, 0, 0]);
}

#[test]
fn bound_variables_are_not_captured() {
    let (mut terms, array, n) = elements();
    let (inner, outer) = (terms.hole(), terms.hole());
    // The sum over i < n of the sum over j < i of A[i + j].
    let index = Poly::atom(inner).plus(&Poly::atom(outer)).unwrap();
    let element = terms.read(array, &index, &mut never).unwrap();
    let row = terms.sum(&element, inner, &Poly::atom(outer)).unwrap();
    let sum = terms.sum(&row, outer, &n).unwrap();
    assert_eq!(terms.show(&sum), "sum(b2 < x0(): sum(b3 < b2: A7()[b2 + b3]))");
    let atom = n.as_atom().unwrap();
    let two = terms.subst(&sum, atom, &Poly::constant(2)).unwrap();
    assert_eq!(terms.show(&two), "A7()[1]");
}
