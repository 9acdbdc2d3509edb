// SPDX-License-Identifier: Apache-2.0
//! Deterministic execution and fuzzing of small programs.

use std::sync::Arc;

use algo_fuzz::{Fuzzer, FuzzerOptions};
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
        "int main(void) { unsigned s = nondet_int(); for (int i = 0; i < 250000; i++) { s = s * 1103515245 + 12345; s ^= s >> 7; }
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
    assert!(slices > 1);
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

/// Whether the fuzzer reaches the error of `parse` through a buffer of up to 64 input bytes, which
/// the statement `fill` writes.
fn refutes_parser(fill: &str, parse: &str) -> bool {
    let text = format!(
        "void *malloc(unsigned long); int memcmp(const void *, const void *, unsigned long);
        unsigned char nondet_uchar(void);
        void parse(const unsigned char *data, int size) {{ {parse} }}
        int main(void) {{ int size = nondet_int(); if (size < 0 || size > 64) return 0;
            unsigned char *data = malloc(size); if (!data) return 0;
            {fill} parse(data, size); return 0; }}"
    );
    matches!(verdict(&text), Verdict::False(_))
}

const READ_BYTES: &str = "for (int i = 0; i < size; i++) data[i] = nondet_uchar();";

#[test]
fn buffers_grow_with_their_length() {
    let nesting = "int depth = 0;
        for (int i = 0; i < size; i++) {
            if (data[i] == '(') depth++; else if (data[i] == ')' && depth) depth--; else return; }
        if (depth == 37 && data[size - 1] == ')') reach_error();";
    assert!(refutes_parser(READ_BYTES, nesting));
    assert!(refutes_parser("", nesting), "the bytes of a new object are a buffer too");
}

#[test]
fn keywords_are_matched_byte_by_byte() {
    let keyword = "unsigned char word[9]; for (int i = 0; i < 9; i++) word[i] = 3 + i * i * 29;
        if (size > 12 && !memcmp(data + 2, word, 9)) reach_error();";
    assert!(refutes_parser(READ_BYTES, keyword));
}

#[test]
fn the_solver_inverts_arithmetic_and_tables() {
    let header =
        "static const unsigned char codes[256] = {[17] = 1, [99] = 2, [201] = 3, [202] = 4};
        if (size < 8) return;
        unsigned magic = data[0] | data[1] << 8 | data[2] << 16 | (unsigned)data[3] << 24;
        unsigned code = 0;
        for (int i = 4; i < 8; i++) code = code << 4 | codes[data[i]];
        if (magic * 5 + 3 == 0x9e3779b9u && code == 0x3142) reach_error();";
    assert!(refutes_parser(READ_BYTES, header));
    assert!(refutes_parser("", header));
}

#[test]
fn runs_that_come_closer_to_a_check_are_kept() {
    // No branch rewards a step, and the solver does not see through the loaded weights.
    let sum = "unsigned char weights[256] = {0}; weights[7] = weights[90] = 1; int sum = 0;
        for (int i = 0; i < size; i++) sum += weights[data[i]] * (data[i] == (i & 1 ? 7 : 90));
        if (sum > 11) reach_error();";
    assert!(refutes_parser(READ_BYTES, sum));
}
