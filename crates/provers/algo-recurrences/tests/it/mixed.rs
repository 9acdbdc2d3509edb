// SPDX-License-Identifier: Apache-2.0
//! Differential testing of mixed-width arithmetic: no actual result may be excluded.

use std::collections::BTreeMap;

use cfa::{IntTy, Options, Property, Source};
use cfa_c::load;
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use crate::proved;

const TYPES: [(&str, &str); 8] = [
    ("unsigned char", "uchar"),
    ("signed char", "char"),
    ("unsigned short", "ushort"),
    ("short", "short"),
    ("unsigned", "uint"),
    ("int", "int"),
    ("unsigned long long", "ulonglong"),
    ("long long", "longlong"),
];
/// Boundary values.
const NUMBERS: [&str; 12] =
    ["1", "2", "3u", "5", "8u", "10", "100", "128", "255", "256u", "65535", "0x80000000"];

/// The number of concrete executions of each random program. The result that occurs least often is
/// the one that is checked.
const RUNS: usize = 24;

/// The input values for a concrete run, and the index of the next one to read.
struct Tape(Vec<i128>, usize);

impl Inputs for Tape {
    fn value(&mut self, _: InputRequest, _: IntTy) -> Option<i128> {
        self.1 += 1;
        self.0.get(self.1 - 1).copied()
    }

    fn byte(&mut self, _: InputRequest, _: u64) -> Option<u8> {
        None
    }
}

fn expression(dice: &mut Pcg64Mcg, variables: &[String], depth: usize) -> String {
    if depth == 0 || dice.random_range(0..7) == 0 {
        return if dice.random_range(0..5) == 0 {
            NUMBERS.choose(dice).unwrap().to_string()
        } else {
            variables[dice.random_range(0..variables.len())].clone()
        };
    }
    let mut part = || expression(dice, variables, depth - 1);
    let (one, other, third, fourth) = (part(), part(), part(), part());
    match dice.random_range(0..12) {
        // A value combined with a condition on it, as in addition with carry.
        0..2 => format!(
            "({one} + ({one} {} {other}) + {third})",
            *["<", ">=", "=="].choose(dice).unwrap()
        ),
        2..6 => format!("({one} {} {other})", *["+", "-", "+"].choose(dice).unwrap()),
        6 => format!("({one} {} {other})", *["<", "<=", "==", "!=", ">"].choose(dice).unwrap()),
        7 => format!("({})({one})", TYPES.choose(dice).unwrap().0),
        8 => format!("({one} * {})", *["2", "3", "5u"].choose(dice).unwrap()),
        9 => format!(
            "({one} {} {})",
            *["%", "/"].choose(dice).unwrap(),
            *["2", "3", "4u", "10u"].choose(dice).unwrap()
        ),
        10 => format!("({one} & {})", *["1", "7", "255"].choose(dice).unwrap()),
        _ => format!(
            "({one} {} {other} ? {third} : {fourth})",
            *["<", "==", ">"].choose(dice).unwrap()
        ),
    }
}

/// A program over two inputs, with their types and the result expression.
fn computation(dice: &mut Pcg64Mcg) -> (String, [&'static str; 2], String) {
    let mut text = "extern void abort(void); void reach_error(void) { abort(); }\n".to_string();
    for (ty, name) in TYPES {
        text += &format!("extern {ty} __VERIFIER_nondet_{name}(void);\n");
    }
    text += "int main(void) {\n";
    let mut variables = Vec::new();
    let inputs = [*TYPES.choose(dice).unwrap(), *TYPES.choose(dice).unwrap()];
    for (ty, name) in inputs {
        text += &format!("{ty} v{} = __VERIFIER_nondet_{name}();\n", variables.len());
        variables.push(format!("v{}", variables.len()));
    }
    for _ in 0..=dice.random_range(0..4) {
        let depth = 1 + dice.random_range(0..3usize);
        text += &format!(
            "{} v{} = {};\n",
            TYPES.choose(dice).unwrap().0,
            variables.len(),
            expression(dice, &variables, depth)
        );
        variables.push(format!("v{}", variables.len()));
    }
    let (last, other) = (
        variables.last().expect("there are inputs"),
        &variables[dice.random_range(0..variables.len())],
    );
    let result = format!(
        "(unsigned long long)({last} {} {other})",
        *["-", "==", "<", "+"].choose(dice).unwrap()
    );
    (text, inputs.map(|(ty, _)| ty), result)
}

/// The value that the test program computes for `inputs`, found by binary search: the program
/// reaches its target if a third input is at least that value.
fn result(program: &cfa::Program, machine: &mut Interpreter, inputs: [i128; 2]) -> u64 {
    let (mut least, mut most) = (0, u64::MAX);
    while least < most {
        let guess = least + (most - least) / 2;
        machine.reset(program);
        match machine.run(program, &mut Tape(vec![inputs[0], inputs[1], guess.into()], 0), u64::MAX)
        {
            Some(End::Target(_)) => most = guess,
            Some(End::Returned) => least = guess + 1,
            other => panic!("the run ends with {other:?}"),
        }
    }
    least
}

#[test]
fn results_of_executions_are_not_excluded() {
    let programs = random_tests::rounds(30) as u64;
    let mut strong = 0;
    for seed in 1..=programs {
        let mut dice = Pcg64Mcg::seed_from_u64(seed);
        let (text, types, what) = computation(&mut dice);
        let mut inputs = || {
            [(); 2].map(|()| match dice.random_range(0..3) {
                0 => i128::from(dice.next_u64()),
                _ => {
                    dice.random_range(0..600usize) as i128 - 300
                        + *[0, 0, 1 << 15, 1 << 16, 1 << 31, 1 << 63].choose(&mut dice).unwrap()
                }
            })
        };
        let asking = format!(
            "{text} if ({what} <= __VERIFIER_nondet_ulonglong()) reach_error(); return 0; }}"
        );
        let source = Source { name: "t.c".into(), text: asking };
        let program =
            load(&[source], &Options::default()).unwrap_or_else(|error| panic!("{error}\n{text}"));
        let targets = program.targets(&Property::default_errors());
        let setup = Setup::new(&targets, Storage::Inputs);
        let mut machine = Interpreter::new(&program, &setup, 1 << 20);
        let mut runs: BTreeMap<u64, Vec<[i128; 2]>> = BTreeMap::new();
        for inputs in (0..RUNS).map(|_| inputs()) {
            runs.entry(result(&program, &mut machine, inputs)).or_default().push(inputs);
        }
        let (value, inputs) =
            runs.iter().min_by_key(|(_, runs)| runs.len()).expect("there are runs");
        let inputs = inputs[0];
        let wrong = format!("{text} if ({what} == {value}ull) reach_error(); return 0; }}");
        assert!(!proved(&wrong), "proved, but the inputs {inputs:?} reach the error:\n{wrong}");
        let is = |at: usize| format!("v{at} == ({}){}ull", types[at], inputs[at] as u64);
        let case = format!("{} && {} && {what} != {value}ull", is(0), is(1));
        strong += u64::from(proved(&format!("{text} if ({case}) reach_error(); return 0; }}")));
    }
    assert!(strong >= programs / 2, "what certainly happens is proved for {strong} programs only");
}

#[test]
fn comparisons_preserve_wrap_around() {
    let proved = |body: &str| {
        proved(&format!(
            "extern unsigned __VERIFIER_nondet_uint(void); extern void abort(void); void reach_error(void) {{ abort(); }}
            void check(int c) {{ if (!c) {{ reach_error(); }} }} int main(void) {{ {body} return 0; }}"
        ))
    };
    let head = "unsigned x = __VERIFIER_nondet_uint(), y = __VERIFIER_nondet_uint(), c = __VERIFIER_nondet_uint();";
    assert!(proved(&format!("{head} unsigned s = x + y; s += c; check(s == x + y + c);")));
    // The carry of a sum, the remainder of a product, a value of a narrower type.
    assert!(!proved(&format!(
        "{head} unsigned s = x + y; s += s < x; s += c; check(s == x + y + c);"
    )));
    let rest = "unsigned s = 3u * x; unsigned z = s + s % 10u + c;
        unsigned q = (unsigned)(3ull * x % 10ull); check(z == s + q + c);";
    assert!(!proved(&format!("{head} {rest}")));
    assert!(!proved(&format!(
        "{head} short s = (int)x; short z = s + (s < 100) + c; if (x == 65536) check(z == (short)(s + c));"
    )));
}
