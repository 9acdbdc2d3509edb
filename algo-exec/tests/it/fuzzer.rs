// SPDX-License-Identifier: Apache-2.0
//! Deterministic execution and fuzzing of small programs.

use std::sync::Arc;

use algo_exec::{Fuzzer, FuzzerOptions};
use cfa::{Program, Property, Source};
use cpa_core::{Cx, Engine, Verdict};
use expect_test::{Expect, expect};

use crate::budget;

fn program(text: &str) -> Arc<Program> {
    let prefix =
        "extern int nondet_int(void); extern void reach_error(void); extern void abort(void);\n";
    let source = Source { name: "test.c".to_owned(), text: format!("{prefix}{text}") };
    Arc::new(cfa_c::load(&[source], &cfa::Options::default()).unwrap())
}

fn verdict(text: &str) -> Verdict {
    let program = program(text);
    let targets = program.targets(&Property::default_errors());
    let options = FuzzerOptions { max_runs: 20_000, ..FuzzerOptions::default() };
    Fuzzer::new(program, targets, options).run(&mut Cx::unlimited()).verdict().clone()
}

fn check(text: &str, expected: Expect) {
    expected.assert_eq(&verdict(text).to_string());
}

#[test]
fn programs_without_inputs_are_decided() {
    let sum = |expected: u32| {
        format!(
            "int main(void) {{ unsigned s = 0; for (unsigned i = 0; i < 100000; i++) s += i * i;
            if (s != {expected}u) reach_error(); return 0; }}"
        )
    };
    let right = (0..100_000u32).fold(0u32, |s, i| s.wrapping_add(i.wrapping_mul(i)));
    check(&sum(right), expect!["TRUE"]);
    check(&sum(right + 1), expect!["FALSE"]);
    check("int main(void) { abort(); reach_error(); return 0; }", expect!["TRUE"]);
    check(
        "int f(int n) { return n < 2 ? n : f(n - 1) + f(n - 2); }
        int main(void) { if (f(15) == 610) reach_error(); return 0; }",
        expect!["FALSE"],
    );
}

#[test]
fn nondeterministic_loops_run_many_iterations() {
    check(
        "int main(void) { unsigned short s = 6; while (nondet_int()) s += 18; if (s % 6) reach_error(); return 0; }",
        expect!["FALSE"],
    );
}

#[test]
fn worst_case_input_repeats_in_every_iteration() {
    check(
        "int main(void) { int x0 = nondet_int(), y = 0, n = 0;
        if (x0 < 20 || x0 > 40) return 0;
        for (int x = x0; x > 0; n++) {
            if (y > 0) y--; else { x--; y = nondet_int(); if (y < 0 || y > 31) return 0; }
        }
        if (n > 31 * x0 - 31) reach_error();
        return 0; }",
        expect!["FALSE"],
    );
}

#[test]
fn interrupted_runs_resume() {
    let program = program(
        "int main(void) { unsigned s = nondet_int(); for (int i = 0; i < 1000000; i++) { s = s * 1103515245 + 12345; s ^= s >> 7; }
        int y = nondet_int(); if (y == 1 && s != 1) reach_error(); return 0; }",
    );
    let targets = program.targets(&Property::default_errors());
    let mut fuzzer = Fuzzer::new(program, targets, FuzzerOptions::default());
    // Both a run and its confirmation outlast the first time slices.
    let mut slices = 0;
    loop {
        let mut cx = budget(5 + slices);
        if let Verdict::False(_) = fuzzer.run(&mut cx).verdict() {
            break;
        }
        slices += 1;
        assert!(slices < 70, "70 budget checks outlast the run");
    }
}

#[test]
fn long_counterexamples_keep_all_inputs() {
    let Verdict::False(cex) = verdict(
        "int main(void) { int x = nondet_int(); for (int i = 0; i < 200000; i++) { }
        int y = nondet_int(); if (x == y) reach_error(); return 0; }",
    ) else {
        panic!("the error is found");
    };
    let rest = cex.rest.unwrap();
    assert_eq!((cex.inputs.len(), rest.inputs.len()), (1, 1));
    assert_eq!(cex.inputs[0].1, rest.inputs[0].1);
    // Inputs are divided between the listed steps and the rest.
    let Verdict::False(cex) = verdict(
        "int main(void) { int t = 0; for (int i = 0; i < 40000; i++) { if (nondet_int() == t) t = 1 - t; } reach_error(); return 0; }",
    ) else {
        panic!("the error is found");
    };
    let rest = cex.rest.unwrap();
    assert_eq!(cex.inputs.len() + rest.inputs.len(), 40_000);
    assert!(cex.inputs.iter().all(|&(step, _)| step < cex.steps.len()));
    assert!(rest.inputs.len() > 1000 && cex.inputs.len() > 1000);
}

#[test]
fn recurring_states_prove_divergence() {
    check("int main(void) { while (1) { } reach_error(); return 0; }", expect!["TRUE"]);
    check(
        "int main(void) { int x = 0; while (1) { x = 1 - x; if (x > 1) reach_error(); } return 0; }",
        expect!["TRUE"],
    );
}

#[test]
fn indeterminate_values_prevent_proofs() {
    check(
        "int main(void) { int x; if (x == 12345) x = 1; return 0; }",
        expect!["UNKNOWN (the analysis gave up: no error was found in 20000 executions)"],
    );
    check(
        "int main(void) { int x = 1; int y = 5 / (x - 1); return y; }",
        expect![
            "UNKNOWN (the analysis gave up: test.c:2:33: undefined behaviour: division by zero)"
        ],
    );
    // Unused indeterminate values do not matter.
    check("int main(void) { int x; int y = x; y = 3; return y; }", expect!["TRUE"]);
    check("int f(void) { } int main(void) { int x = f(); f(); return 0; }", expect!["TRUE"]);
}

#[test]
fn inputs_are_found() {
    check(
        "int main(void) { int x = nondet_int(); if (x == 123456) reach_error(); return 0; }",
        expect!["FALSE"],
    );
    check("int main(void) { int x; if (x == 7) reach_error(); return 0; }", expect!["FALSE"]);
    // This input sequence needs coverage feedback.
    check(
        "int main(void) { int state = 0; while (1) { int x = nondet_int(); if (x < 0 || x > 9) abort();
            if (state == 0) { if (x == 3) state = 1; } else if (state == 1) { state = x == 4 ? 2 : 0; }
            else if (state == 2) { state = x == 8 ? 3 : 0; } else if (state == 3) { state = x == 1 ? 4 : 0; }
            else reach_error(); } }",
        expect!["FALSE"],
    );
    // A number that the program does not mention, twice.
    check(
        "int main(void) { int n = nondet_int(), m = nondet_int(), s = 0; if (n < 0 || n > 100000 || m < 0 || m > 100000) return 0;
            for (int i = 0; i < n; i++) s = s + 3; for (int i = 0; i < m; i++) s = s + 100000;
            if (s == 377 * 100003) reach_error(); return 0; }",
        expect!["FALSE"],
    );
    check(
        "int main(void) { int x = nondet_int(); if (x * x == -1) reach_error(); return 0; }",
        expect!["UNKNOWN (the analysis gave up: no error was found in 20000 executions)"],
    );
}

#[test]
fn addresses_of_new_objects_do_not_matter() {
    let declared = "extern void *malloc(unsigned);";
    check(
        &format!(
            "{declared} int main(void) {{ int *p = malloc(4), *q = malloc(4); *p = 1; *q = 2;
            if (p == q || *p + *q != 3) reach_error(); return 0; }}"
        ),
        expect!["TRUE"],
    );
    check(
        &format!(
            "{declared} int main(void) {{ int *p = malloc(4), *q = malloc(4); if (p < q) reach_error(); return 0; }}"
        ),
        expect![
            "UNKNOWN (the analysis gave up: test.c:2:89: the execution depends on the indeterminate value of 'main::__layout')"
        ],
    );
    check(
        &format!(
            "{declared} int main(void) {{ int *p = malloc(4); if (nondet_int() > 3 && *p == 1) reach_error(); return 0; }}"
        ),
        expect!["FALSE"],
    );
}
