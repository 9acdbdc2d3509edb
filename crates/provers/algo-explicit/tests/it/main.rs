// SPDX-License-Identifier: Apache-2.0
//! Verdicts on controllers and their faulty variants, and a comparison with exhaustive execution.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_explicit::BlockSearch;
use cfa::{Category, IntTy, NodeId, Program, Property};
use cpa_core::{Cx, Engine, Facts, LoopBounds, Verdict};
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

const PRELUDE: &str =
    "int __VERIFIER_nondet_int(void); unsigned char __VERIFIER_nondet_uchar(void);
    void reach_error(void); void abort(void);\n";

fn load(text: &str, property: &Property) -> (Arc<Program>, BTreeSet<NodeId>) {
    let text =
        text.replace("IN", "__VERIFIER_nondet_int()").replace("BYTE", "__VERIFIER_nondet_uchar()");
    let source = cfa::Source { name: "a.c".into(), text: PRELUDE.to_owned() + &text };
    let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
    let program = cfa_c::load(&[source], &options).unwrap();
    let targets = program.targets(property);
    (program.into(), targets)
}

fn verdict(text: &str, property: &Property) -> String {
    let (program, targets) = load(text, property);
    BlockSearch::new(program, targets).run(&mut Cx::unlimited()).verdict().to_string()
}

/// Checks the verdict for each text that replaces `@`: it must contain the expected words.
#[track_caller]
fn check(text: &str, variants: &[(&str, &str)]) {
    for (variant, expected) in variants {
        let found = verdict(&text.replace('@', variant), &Property::default_errors());
        assert!(found.contains(expected), "{variant}: {found}");
    }
}

#[test]
fn values_between_and_beyond_the_tested_constants_are_covered() {
    let text = "int s; int main(void) { for (;;) { int e = IN;
        if (e == 1) s = 1; else if (e == 2) s = s == 1 ? 2 : 0; else if (e == 7) s = 0;
        else if (s == 2 && (@)) reach_error(); } }";
    let variants = [
        ("e == 7", "TRUE"),
        ("e > 0 && e < 3", "TRUE"),
        ("e == 5", "FALSE"),
        ("e < -2147483647", "FALSE"),
        ("e - 100 == 2147483547", "FALSE"),
        ("(unsigned)e == 4000000000u", "FALSE"),
        ("(long long)e > 2147483647LL", "TRUE"),
        ("e > 2 && e < 20 && e * e == 169", "FALSE"),
        ("e > 2 && e < 20 && e * e == 170", "TRUE"),
        ("e > 2 && e < 900 && e * e == 640000", "FALSE"),
        ("e * 3 == 370368", "UNKNOWN"),
    ];
    check(text, &variants);
}

#[test]
fn an_uninitialised_variable_has_any_value() {
    let text = "int get(int set) { int x; if (set) x = 1; return x; }
        int main(void) { int u; for (;;) { if (@) reach_error(); } }";
    let variants = [
        ("u == 77", "FALSE"),
        ("u < 0 && u > 0", "TRUE"),
        ("get(1) != 1", "TRUE"),
        ("get(1) && get(0) == 9", "FALSE"),
    ];
    check(text, &variants);
}

#[test]
fn several_inputs_of_one_block_are_independent() {
    let text = "int main(void) { for (;;) { int a = IN, b = IN;
        if (a < 0 || a > 5 || b < 3) continue; if (@) reach_error(); } }";
    let variants = [
        ("a == 4 && b == 99", "FALSE"),
        ("a == b", "FALSE"),
        ("a > b + 2 && b < 1000", "TRUE"),
        ("b > 100 && IN == b", "relates inputs"),
    ];
    check(text, &variants);
}

#[test]
fn a_stored_input_is_narrowed_in_a_later_block() {
    let text = "int key, copy, step; int same(int x) { return x; } int main(void) { for (;;) {
        if (step == 0) { key = IN; copy = same(key); } else if (step < 4) copy++;
        else { if (@) reach_error(); step = -1; }
        step++; } }";
    let variants = [
        ("copy != key + 3", "TRUE"),
        ("copy - key == 3 && key == 4711", "FALSE"),
        ("copy == 10 && key != 7", "TRUE"),
        ("copy < key", "FALSE"),
        ("copy < key && key < 2147483645", "TRUE"),
    ];
    check(text, &variants);
}

#[test]
fn masked_inputs_have_counterexamples() {
    let text = "int main(void) { for (int s = 0;;) { int e = IN & 3; s = (s * 4 + e) % 16;
        if (@) reach_error(); } }";
    check(text, &[("s == 14", "FALSE"), ("s > 15", "TRUE")]);
}

#[test]
fn a_variable_with_many_values_is_ranged_until_that_fails() {
    let text = "int level = 5, mode, tick; int main(void) { for (;;) { int e = IN;
        if (mode == 0 && e == 1) { level = (level * 7 + 3) % 299993 + 1000; mode = 1; }
        else if (mode == 1 && e == 2) { level = level / 2 - 400000; mode = 2; }
        else if (mode == 2) { level = -level - 1; mode = 0; }
        if (@) reach_error(); } }";
    check(text, &[("mode == 2 && level > 0", "TRUE"), ("mode == 1 && level < 1000", "TRUE")]);
    let text =
        "int main(void) { for (int n = 0;;) { if (IN) n = (n + 2) % 300; if (@) reach_error(); } }";
    check(text, &[("n == 201", "TRUE"), ("n == 202", "FALSE")]);
}

#[test]
fn overflow_checks_are_decided() {
    let property = Property::of(&[Category::Overflow]);
    let text =
        |bound| format!("int main(void) {{ for (;;) {{ int e = IN; if (e < {bound}) e += 2; }} }}");
    assert_eq!(verdict(&text(2147483646), &property), "TRUE");
    assert_eq!(verdict(&text(2147483647), &property), "FALSE");
}

#[test]
fn what_is_not_modelled_prevents_a_proof_only_if_it_is_reached() {
    let text =
        "int a[2], s; int pthread_create(unsigned long *, void *, void *(*)(void *), void *);
        void *run(void *p) { s = 9; return p; } int down(int n) { return n ? down(n - 1) : 9; }
        int main(void) { for (;;) { int e = IN; @; if (s == 9) reach_error(); } }";
    let variants = [
        ("if (e == 3) s = down(2)", "recursion"),
        ("if (e == 3) s = down(0) - 1", "TRUE"),
        ("if (e == 3) s = down(2); if (e == 4) s = 9", "FALSE"),
        ("if (e == 3) { unsigned long t; pthread_create(&t, 0, run, 0); }", "UNKNOWN"),
        ("if (e == 3) __asm__(\"call somewhere\")", "UNKNOWN"),
        ("if (e == 3 && s) __asm__(\"call somewhere\")", "TRUE"),
        ("a[e & 1] = 9; s = a[1]", "no memory"),
        ("if (e >= 0 && e < 3) s = 4 / e", "UNKNOWN"),
    ];
    check(text, &variants);
}

#[test]
fn the_search_goes_on_through_a_violated_target() {
    let text = "int main(void) { int s = 0; for (;;) { if (IN == 4) { ERROR: s = 1; }
        if (s == 1) reach_error(); if (s == 2) reach_error(); } }";
    let property = Property { labels: vec!["ERROR".into()], ..Property::default_errors() };
    let (program, targets) = load(text, &property);
    let facts = Facts::new(targets.clone());
    let mut search = BlockSearch::new(program.clone(), targets);
    search.share(&facts);
    for _ in 0..2 {
        let Verdict::False(run) = search.run(&mut Cx::unlimited()).verdict().clone() else {
            panic!()
        };
        facts.drop_targets([run.end(&program)]);
    }
    assert!(search.run(&mut Cx::unlimited()).is_proof());
    assert_eq!(facts.open().len(), 1);
}

#[test]
fn the_invariant_is_the_set_of_states() {
    for modulus in [12, 90] {
        let text = format!(
            "int a, b; int main(void) {{ for (;;) {{ if (IN) a = (a + 3) % {modulus}; else b = (b + 1) % 3;
                if (a == 7) reach_error(); }} }}"
        );
        let (program, targets) = load(&text, &Property::default_errors());
        let mut search = BlockSearch::new(program.clone(), targets);
        assert!(search.run(&mut Cx::unlimited()).is_proof());
        let invariants = search.invariants();
        let cases = invariants.at(*program.loops.heads.first().unwrap());
        for (a, b) in (-1..100).flat_map(|a| (-1..5).map(move |b| (a, b))) {
            let value = &mut |var| if &*program.var(var).name == "a" { a } else { b };
            let mut holds = |&id: &cfa::ExprId| cfa::eval(&invariants.exprs, id, value) != Ok(0);
            let is_reached = (0..modulus).contains(&a) && a % 3 == 0 && (0..3).contains(&b);
            assert_eq!(cases.iter().any(|case| case.iter().all(&mut holds)), is_reached, "{a} {b}");
        }
    }
}

#[test]
fn an_incomplete_search_proposes_the_bounds_of_small_variables() {
    let text = "int m, n, z[2]; int main(void) { if (IN) z[IN & 1] = 1;
        for (;;) { m = (m + 1) % 5; n += 2; if (n == 999999) reach_error(); } }";
    let (program, targets) = load(text, &Property::default_errors());
    let facts = Facts::new(targets.clone());
    let mut search = BlockSearch::new(program, targets);
    search.share(&facts);
    assert!(matches!(search.run(&mut Cx::unlimited()).verdict(), Verdict::Unknown(_)));
    let bounds = facts.results::<LoopBounds>().next().unwrap();
    assert_eq!(Vec::from_iter(bounds.values().flatten().map(|bound| bound.most)), [0, 4]);
}

/// One value for the first input of a run, and another for all later ones.
struct TwoBytes([i128; 2]);

impl Inputs for TwoBytes {
    fn value(&mut self, _: InputRequest, _: IntTy) -> Option<i128> {
        let later = self.0[1];
        Some(std::mem::replace(&mut self.0[0], later))
    }

    fn byte(&mut self, _: InputRequest, _: u64) -> Option<u8> {
        None
    }
}

fn random_expression(rng: &mut Pcg64Mcg, depth: u32) -> String {
    let mut pick = |words: &'static str| *Vec::from_iter(words.split(' ')).choose(rng).unwrap();
    if depth == 0 {
        return pick("a a b b c c d d 0 1 2 3 7 100 127 128 250 255 -1 -128 2147483600").into();
    }
    let cast = pick("   (char) (unsigned) (_Bool) (long) ! -");
    let operator = pick("+ + + - - == != < <= > & | ^ * && ||");
    let [left, right] =
        [depth - 1, rng.random_range(0..depth)].map(|it| random_expression(rng, it));
    format!("{cast}({left} {operator} {right})")
}

/// The programs read a byte and then two bits, so that all their executions can be tried.
#[test]
fn random_programs_agree_with_all_their_executions() {
    let rounds = random_tests::rounds(400);
    let mut decided = 0;
    for seed in 0..rounds {
        let rng = &mut Pcg64Mcg::seed_from_u64(seed as u64);
        let [e, f, g, h, i, j, k] =
            [1, 1, 2, 1, 1, 2, 1].map(|depth| random_expression(rng, depth));
        let text = format!(
            "unsigned char a; signed char b; int c; unsigned d;
            int f(int c) {{ for (int i = 0; i < 2; i++) if ({e}) d = {f}; return c; }}
            int main(void) {{ a = BYTE; b = a; c = a + 1;
                for (int i = 0; i < 3; i++) {{
                    if (i == 1) {{ d = BYTE; if (d > 3) return 0; }}
                    if ({g}) c = f({h}); else b = {i};
                }}
                if ({j} && ({k}) == {}) reach_error(); }}",
            rng.random_range(0..3)
        );
        let (program, targets) = load(&text, &Property::default_errors());
        let mut machine =
            Interpreter::new(&program, &Setup::new(&targets, Storage::Poison), 1 << 20);
        let fails = (0..1024).any(|n| {
            machine.reset(&program);
            matches!(
                machine.run(&program, &mut TwoBytes([n / 4, n % 4]), 100),
                Some(End::Target(_))
            )
        });
        let outcome = BlockSearch::new(program, targets).run(&mut Cx::unlimited());
        assert!(if fails { !outcome.is_proof() } else { !outcome.is_violation() }, "{text}");
        decided += usize::from(outcome.is_proof() || outcome.is_violation());
    }
    assert!(decided * 10 >= rounds * 8, "{decided} of {rounds} are decided");
}
