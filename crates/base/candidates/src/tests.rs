// SPDX-License-Identifier: Apache-2.0
//! Each family of templates on a small vocabulary.

use numeric::{CmpOp, IntTy, Interval};

use crate::{
    Alternative, Atom, Branch, Candidate, Formula, Motion, Operand, Quantity, QuantityId, Sum,
    Template, Vocabulary,
};

type Name = &'static str;

fn atom(term: Name) -> Atom<Name> {
    Atom { term, ty: IntTy::INT }
}

fn sampled(term: Name, values: impl IntoIterator<Item = i128>) -> Quantity<Name> {
    Quantity { samples: values.into_iter().map(Some).collect(), ..Quantity::new(atom(term)) }
}

fn moving(term: Name, entry: Name, motion: Motion<Name>) -> Quantity<Name> {
    Quantity { motion: Motion { entry: Some(atom(entry)), ..motion }, ..Quantity::new(atom(term)) }
}

fn stepping(term: Name, entry: Name, step: i128) -> Quantity<Name> {
    moving(term, entry, Motion { step: Some(step), ..Motion::default() })
}

fn guesses(vocabulary: &Vocabulary<Name>, templates: &[Template]) -> Vec<String> {
    let text = |candidate: Candidate<Name>| match candidate.formula {
        Formula::Comparison(comparison) => comparison.to_string(),
        Formula::Congruence { value, modulus, residue, .. } => {
            format!("({value}) % {modulus} == {residue}")
        }
        Formula::HasHeld(it) => format!("{} has been below {}", it.left.term, it.right.term),
        other => format!("{other:?}"),
    };
    vocabulary.guess(templates).into_iter().map(text).collect()
}

#[test]
fn samples_refute_orders_and_congruences() {
    let vocabulary = Vocabulary::of([sampled("i", [1, 5, 9]), sampled("n", [9, 9, 9])]);
    assert_eq!(
        guesses(&vocabulary, &[Template::Order, Template::StrictOrder, Template::Equality]),
        ["i <= n"]
    );
    assert_eq!(
        guesses(&vocabulary, &[Template::Congruence]),
        ["(i) % 2 == 1", "(i) % 4 == 1", "(n) % 2 == 1"]
    );
}

#[test]
fn only_comparable_quantities_are_ordered() {
    let in_class = |term, class, is_subject| Quantity {
        comparability: Some(class),
        is_subject,
        ..Quantity::new(atom(term))
    };
    let quantities = [in_class("i", 0, true), in_class("flags", 1, false), in_class("n", 0, false)];
    assert_eq!(guesses(&Vocabulary::of(quantities), &[Template::StrictOrder]), ["i < n"]);
}

#[test]
fn too_few_samples_give_no_equation() {
    let squares =
        |count| Vocabulary::of([sampled("i", 0..count), sampled("s", (0..count).map(|i| i * i))]);
    assert_eq!(guesses(&squares(10), &[Template::QuadraticEquation]), ["s - i * i == 0"]);
    assert!(guesses(&squares(4), &[Template::QuadraticEquation]).is_empty());
}

#[test]
fn the_variable_that_ends_the_loop_leads() {
    let operand = |term, reads: &[usize], slope| Operand {
        atom: atom(term),
        reads: reads.iter().copied().map(QuantityId).collect(),
        slope,
    };
    let exit = Branch {
        condition: operand("i < n", &[1], None),
        comparison: Some((operand("i", &[1], Some(2)), CmpOp::Lt, operand("n", &[], Some(0)))),
        alternative: Alternative::Leaves,
        is_certain: true,
        is_loop_condition: true,
        has_name: true,
    };
    let quantities = [stepping("left", "left0", -1), stepping("i", "i0", 2)];
    let mut vocabulary = Vocabulary { branches: vec![exit], ..Vocabulary::of(quantities) };
    let templates = [Template::Exit, Template::Stride, Template::Step];
    assert_eq!(
        guesses(&vocabulary, &templates),
        ["i0 <= i", "i has been below n", "(i - i0) % 2 == 0", "2 * left - 2 * left0 == -i + i0"]
    );
    vocabulary.counter = Some(atom("k"));
    assert_eq!(
        guesses(&vocabulary, &templates),
        ["i has been below n", "left == left0 - k", "i == i0 + 2 * k"]
    );
}

#[test]
fn varying_amounts_stay_in_proportion() {
    let by = |factor| Motion {
        amount: Some(Sum::constant(0).plus(factor, atom("size"))),
        ..Motion::default()
    };
    let vocabulary = Vocabulary::of([moving("left", "left0", by(-1)), moving("p", "p0", by(4))]);
    assert_eq!(guesses(&vocabulary, &[Template::Proportion]), ["p - p0 == -4 * left + 4 * left0"]);
}

#[test]
fn a_cursor_stays_behind_the_leader() {
    let sometimes = Motion { increments: Some(Interval::new(0, 1)), ..Motion::default() };
    let vocabulary = Vocabulary::of([stepping("i", "i0", 1), moving("j", "j0", sometimes)]);
    assert_eq!(guesses(&vocabulary, &[Template::Drift]), ["j0 <= j", "j - j0 <= i - i0"]);
}
