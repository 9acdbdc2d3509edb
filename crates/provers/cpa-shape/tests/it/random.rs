// SPDX-License-Identifier: Apache-2.0
//! Differential test on random list programs: no executed error is proved unreachable.

use std::fmt::Write;

use cfa::{IntTy, Property};
use cpa_shape::ShapeOptions;
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use super::{Explored, explore_with, program};

struct Choices(Pcg64Mcg);

impl Inputs for Choices {
    fn value(&mut self, _asked: InputRequest, _ty: IntTy) -> Option<i128> {
        Some(self.0.random_range(0..4usize) as i128 - 1)
    }
    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        Some(0)
    }
}

/// The number of random programs that are tested.
const PROGRAMS: usize = 120;

const NAMES: [&str; 3] = ["p", "q", "r"];
const NUMBERS: [&str; 9] = [
    "0",
    "1",
    "i",
    "j",
    "i",
    "i + 1",
    "j - 2",
    "j + __VERIFIER_nondet_int()",
    "__VERIFIER_nondet_int()",
];
const COUNTERS: [&str; 2] = ["i", "j"];

/// Appends one to four random C statements to `text`, nested at most `depth` deep.
fn statements(random: &mut Pcg64Mcg, text: &mut String, depth: u32) {
    for _ in 0..1 + random.random_range(0..4) {
        let (a, b, c) = (
            *NAMES.choose(random).unwrap(),
            *NAMES.choose(random).unwrap(),
            *NUMBERS.choose(random).unwrap(),
        );
        let link = *["next", "prev"].choose(random).unwrap();
        let i = *COUNTERS.choose(random).unwrap();
        let _ = match random.random_range(0..if depth > 0 { 22 } else { 16 }) {
            0 => write!(text, "{a} = make({b}, {c}); "),
            1 => write!(text, "{a} = {}({b}, {c}); ", *["make", "fresh"].choose(random).unwrap()),
            2 => write!(text, "{a} = make({b}, {c}); if ({b}) {b}->prev = {a}; "),
            3 => write!(text, "if ({a}) {a} = {a}->{link}; "),
            4 => write!(text, "if ({a}) {a}->{link} = {b}; "),
            5 => write!(text, "if ({a}) {a}->{} = {c}; ", *["h", "g"].choose(random).unwrap()),
            6 if random.random_range(0..2) == 0 => write!(text, "{a} = {b}; "),
            // Back pointers from nested objects, and self-loops.
            6 if random.random_range(0..3) == 0 => {
                let back = *[
                    "",
                    "P->prev->prev = P;",
                    "P->prev->next = P;",
                    "P->prev = P;",
                    "if (i) P->prev = P;",
                ]
                .choose(random)
                .unwrap();
                let back = back.replace('P', a);
                write!(
                    text,
                    "{a} = make({b}, {c}); {a}->prev = fresh(0, {}); {back} ",
                    *NUMBERS.choose(random).unwrap()
                )
            }
            // A list of lists.
            6 => {
                let (make, inner) = (
                    *["make", "fresh"].choose(random).unwrap(),
                    *["0", "r", "p->prev", "q->prev"].choose(random).unwrap(),
                );
                write!(
                    text,
                    "if (p && q) {{ {a} = make({b}, {c}); {a}->prev = {make}({inner}, {}); }} ",
                    *NUMBERS.choose(random).unwrap()
                )
            }
            7 => write!(
                text,
                "if ({a} && {a}->{link} != {b}) {{ {a}->h = {c}; {b} = {a}->{link}; }} "
            ),
            8 => write!(text, "if ({a} && {a}->h == {c}) {b} = {a}; else {b} = 0; "),
            9 => write!(text, "{i} = __VERIFIER_nondet_int(); "),
            10 if random.random_range(0..2) == 0 => write!(text, "if ({i} < 9) {i}++; "),
            // Conditions as values.
            10 => {
                let cond = *[
                    "I < 2",
                    "I >= 0 && I != 1",
                    "P && P->h > I",
                    "P != Q",
                    "!(I == 0 || P)",
                    "P && P->h == P->g",
                ]
                .choose(random)
                .unwrap();
                let cond = cond.replace('I', i).replace('P', a).replace('Q', b);
                match random.random_range(0..4) {
                    0 => write!(text, "{i} = {cond}; "),
                    1 => write!(text, "if ({a}) {a}->h = {cond}; "),
                    2 => write!(text, "assume({cond}); "),
                    _ => write!(text, "{{ int f = {cond}; if (f) {a} = {b}; else {i} = {c}; }} "),
                }
            }
            11 => write!(text, "if ({a}) {i} = {a}->{}; ", *["h", "g"].choose(random).unwrap()),
            12 if random.random_range(0..3) == 0 => write!(text, "{a}->h = {c}; {i} = {b}->h; "),
            12 if random.random_range(0..6) == 0 => write!(text, "free({a}); "),
            12 => write!(
                text,
                "if ({a} && {a}->h {} {c}) {b} = {a}; ",
                *["<", ">=", "!="].choose(random).unwrap()
            ),
            // Comparisons among fields and variables.
            13 => {
                write!(
                    text,
                    "if ({a} && {a}->h {} {i}) {i} = {a}->h; ",
                    *["<", ">"].choose(random).unwrap()
                )
            }
            14 => {
                write!(
                    text,
                    "if ({a} && {a}->{} > {c}) {a}->h = {c}; ",
                    *["h", "g"].choose(random).unwrap()
                )
            }
            15 if random.random_range(0..2) == 0 => {
                write!(text, "if (i {} j) i = j; ", *["<", ">", ">="].choose(random).unwrap())
            }
            15 => write!(text, "if ({a} && {b} && {a}->h < {b}->g) {b}->g = {a}->h; "),
            16 => {
                let _ = write!(text, "while ({i} < 2) {{ {i}++; ");
                statements(random, text, 0);
                write!(text, "}} ")
            }
            17 | 18 => {
                let _ = write!(text, "while (__VERIFIER_nondet_int()) {{ ");
                statements(random, text, depth - 1);
                write!(text, "}} ")
            }
            // Lists of lists, of which some are empty or have no more than one node.
            21 => {
                let (make, d) =
                    (*["make", "fresh"].choose(random).unwrap(), *NUMBERS.choose(random).unwrap());
                let more = *["while (__VERIFIER_nondet_int())", "if (__VERIFIER_nondet_int())", ""]
                    .choose(random)
                    .unwrap();
                let first = *["0", "make(0, 1)", "fresh(0, i)"].choose(random).unwrap();
                let _ = write!(
                    text,
                    "while (__VERIFIER_nondet_int()) {{ {a} = make({a}, {c}); {a}->prev = {first};
                       {more} {a}->prev = {make}({a}->prev, {d}); "
                );
                let depth = u32::from(random.random_range(0..2) == 0);
                statements(random, text, depth);
                write!(text, "}} ")
            }
            // A search, also for the number of another node or in another list.
            20 if random.random_range(0..3) > 0 => {
                let key = *["i", "j", "i", "i + 1", "p->g", "q->h"].choose(random).unwrap();
                let known =
                    key.split_once("->").map(|(of, _)| format!("{of} && ")).unwrap_or_default();
                let _ = write!(
                    text,
                    "{a} = {b}; while ({known}{a} && {a}->h != {key}) {{ {a} = {a}->{link}; "
                );
                if random.random_range(0..4) == 0 {
                    statements(random, text, 0);
                }
                write!(text, "}} ")
            }
            19 => {
                let _ =
                    write!(text, "while ({a} && __VERIFIER_nondet_int()) {{ {a} = {a}->{link}; ");
                statements(random, text, 0);
                write!(text, "}} ")
            }
            _ => {
                let _ = write!(text, "if (__VERIFIER_nondet_int()) {{ ");
                statements(random, text, depth - 1);
                let _ = write!(text, "}} else {{ ");
                statements(random, text, depth - 1);
                write!(text, "}} ")
            }
        };
    }
}

/// Generates C code that calls `reach_error` under a random condition on the heap.
fn error(random: &mut Pcg64Mcg) -> String {
    let (a, b, c) = (
        *NAMES.choose(random).unwrap(),
        *NAMES.choose(random).unwrap(),
        *NUMBERS.choose(random).unwrap(),
    );
    let link = *["next", "prev"].choose(random).unwrap();
    let d = *NUMBERS.choose(random).unwrap();
    let op = *["<", ">", "<=", ">="].choose(random).unwrap();
    match random.random_range(0..16) {
        14 | 15 => format!(
            "r = {a}; while (r && r != {b}) {{ if (r->h == i) reach_error(); r = r->next; }}"
        ),
        12 | 13 => {
            let inner =
                *["h", "next && r->next->h", "prev && i", "prev == p && i", "next != p && r->h"]
                    .choose(random)
                    .unwrap();
            format!(
                "for (; p; p = p->next) {{ r = p->prev; while (r) {{ if (r->{inner} == {c}) reach_error(); r = r->next; }} }}"
            )
        }
        9 => format!("while ({a}) {{ if ({a}->h {op} {c}) reach_error(); {a} = {a}->{link}; }}"),
        10 => {
            format!("while ({a}) {{ if ({a}->h {op} {a}->g) reach_error(); {a} = {a}->{link}; }}")
        }
        11 => format!("if ({a} && {b} && {a}->h {op} {b}->h) reach_error();"),
        0 => format!("if ({a} && {a}->h == {c}) reach_error();"),
        1 => format!("if ({a} && {a}->{link} == {b}) reach_error();"),
        2 => format!("if ({a} == {b}) reach_error();"),
        5 => {
            format!("if (i {} {c}) reach_error();", *["<", ">", "==", "!="].choose(random).unwrap())
        }
        3 => format!("if ({a} && {a}->{link} && {a}->{link}->h == {c}) reach_error();"),
        7 => format!(
            "while ({a}) {{ if ({a}->h == {c} && {a}->g == {d}) reach_error(); {a} = {a}->{link}; }}"
        ),
        8 => format!(
            "while ({a} && {a}->{link}) {{ if ({a}->h == {c} && {a}->{link}->h == {d}) reach_error(); {a} = {a}->{link}; }}"
        ),
        4 => format!("while ({a}) {{ if ({a}->h == {c}) reach_error(); {a} = {a}->{link}; }}"),
        _ => format!(
            "while ({a} && {a} != {b}) {{ if ({a}->h != {c}) reach_error(); {a} = {a}->{link}; }}"
        ),
    }
}

/// Whether one of 60 bounded runs with random inputs reaches the error.
fn reaches(program: &cfa::Program, inputs: &mut Choices) -> bool {
    let targets = program.targets(&Property::default_errors());
    let setup = Setup::new(&targets, Storage::Inputs);
    (0..60).any(|_| {
        let mut machine = Interpreter::new(program, &setup, 1 << 20);
        matches!(machine.run(program, inputs, 3000), Some(End::Target(_)))
    })
}

#[test]
fn executions_are_contained() {
    let mut choices = Choices(Pcg64Mcg::seed_from_u64(1));
    let (mut proofs, mut errors) = (0, 0);
    let programs = random_tests::rounds(PROGRAMS) as u32;
    for case in 0..programs {
        let max_exact = [ShapeOptions::default().max_exact, 0, 2][case as usize % 3];
        let coarse = [0, 3, 0, 1][case as usize / 2 % 4];
        let options = ShapeOptions { holes: case % 2 == 0, max_exact, coarse };
        let [i, j] = if case % 4 < 2 { ["0", "1"] } else { ["__VERIFIER_nondet_int()"; 2] };
        let mut text =
            format!("int main(void) {{ struct node *p = 0, *q = 0, *r = 0; int i = {i}, j = {j}; ");
        statements(&mut choices.0, &mut text, 2);
        statements(&mut choices.0, &mut text, 2);
        let error = error(&mut choices.0);
        let _ = write!(text, "{error} return 0; }}");
        let program = program(&text);
        let is_safe = explore_with(&program, options) == Explored::Safe;
        let is_reached = reaches(&program, &mut choices);
        assert!(!(is_safe && is_reached), "the error is reached in\n{text}");
        proofs += u32::from(is_safe);
        errors += u32::from(is_reached);
    }
    let enough = programs / 8;
    assert!(
        proofs > enough && errors > enough,
        "{proofs} proofs and {errors} errors of {programs} programs"
    );
}
