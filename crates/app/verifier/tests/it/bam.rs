// SPDX-License-Identifier: Apache-2.0
//! Block-abstraction memoization with all its presets on programs where a summary that keeps too
//! much, or restores the wrong thing, gives a wrong answer.

use cpa_core::Engine;
use cpa_core::{Cx, Verdict};
use verifier::{Task, engines};

use crate::{config, task};

struct Ran {
    verdict: &'static str,

    analysis: algo_bam::Bam,
}

fn run(text: &str, preset: &str, min_size: &str) -> Ran {
    let text = format!("void reach_error(void); extern int __VERIFIER_nondet_int(void); {text}");
    let (program, targets) = task(&text, "main");
    let config = config(preset, &[("cpa.bam.minBlockSize", min_size)]);
    let mut analysis = engines::bam(&Task::new(program, targets, config)).unwrap();

    let verdict = match analysis.run(&mut Cx::unlimited()).verdict() {
        Verdict::True => "TRUE",
        Verdict::False(_) => "FALSE",
        Verdict::Unknown(why) => {
            let reason = why.to_string();
            assert!(!reason.contains("internal"), "{preset}: {reason}");
            "UNKNOWN"
        }
    };
    Ran { verdict, analysis }
}

const VALUES: [&str; 2] = ["value-bam", "value-bam-inplace"];
const PREDICATES: [&str; 2] = ["predicate-bam", "predicate-bam-inplace"];

/// Asserts that every preset gives the `expected` verdict or UNKNOWN, and that the presets in
/// `solved_by` give the expected verdict.
fn check(text: &str, expected: &str, solved_by: &[&str]) {
    for preset in VALUES.iter().chain(&PREDICATES).chain(&["octagon-bam", "value-predicate-bam"]) {
        for min_size in ["0", "100"] {
            let found = run(text, preset, min_size).verdict;
            let allowed = found == expected || (found == "UNKNOWN" && !solved_by.contains(preset));
            assert!(
                allowed,
                "{preset}, blocks from {min_size} locations on: {found}, not {expected}\n{text}"
            );
        }
    }
}

const ALL: &[&str] = &[
    "value-predicate-bam",
    "value-bam",
    "value-bam-inplace",
    "predicate-bam",
    "predicate-bam-inplace",
    "octagon-bam",
];

#[test]
fn writes_of_a_block_are_visible() {
    check(
        "int g; void inc(void) { g = g + 1; } int main(void) { g = 1; inc(); if (g == 2) { reach_error(); } }",
        "FALSE",
        ALL,
    );
    check(
        "int g; void inc(void) { g = g + 1; } int main(void) { g = 1; inc(); if (g != 2) { reach_error(); } }",
        "TRUE",
        ALL,
    );
    let through = |compare: &str| {
        format!(
            "void set(int *p) {{ *p = 5; }} int main(void) {{ int x = 1; set(&x); if (x {compare} 5) {{ reach_error(); }} }}"
        )
    };
    check(&through("=="), "FALSE", &[]);
    check(&through("!="), "TRUE", &PREDICATES);
    check(
        "int g; void step(void) { g = g + 1; } int main(void) { int i; g = 0; for (i = 0; i < 3; i++) { step(); }
            if (g == 3) { reach_error(); } return 0; }",
        "FALSE",
        &[],
    );
}

#[test]
fn the_frame_of_a_block_is_preserved() {
    check(
        "int g, h; void f(void) { g = g + 1; } int main(void) { int x = __VERIFIER_nondet_int(); int y = x; h = 3; f();
            if (x != y) { reach_error(); } if (h != 3) { reach_error(); } return 0; }",
        "TRUE",
        &PREDICATES,
    );
    // Relations among variables that a block only reads are preserved.
    check(
        "int f(int *unused, int x) { if (x > 0) { return 1; } return 0; }
            int main(void) { int x = __VERIFIER_nondet_int(); int y = x; f(0, x); if (x != y) { reach_error(); } return 0; }",
        "TRUE",
        &PREDICATES,
    );
}

#[test]
fn a_summary_belongs_to_its_entry() {
    let text = |value: u32| {
        format!(
            "int g; int get(void) {{ int y = g; return y; }}
            int main(void) {{ g = 1; int a = get(); g = 2; int b = get(); if (a != 1 || b != {value}) {{ reach_error(); }} }}"
        )
    };
    check(&text(2), "TRUE", ALL);
    check(&text(1), "FALSE", ALL);
}

#[test]
fn loops_with_several_exits() {
    let text = |last: &str| {
        format!(
            "int main(void) {{ int i = 0; int r = 0; int n = __VERIFIER_nondet_int();
            while (i < 4) {{ if (n == 7) {{ r = 1; break; }} if (n == 8) {{ return 0; }} if (n == 9) {{ goto out; }} i++; r = 2; }}
            if (r == 0) {{ reach_error(); }} out: if (r == {last}) {{ reach_error(); }} return 0; }}"
        )
    };
    check(&text("5"), "TRUE", &["value-bam", "value-bam-inplace"]);
    check(&text("1"), "FALSE", &[]);
    check(&text("2"), "FALSE", &[]);
    check(&text("0"), "FALSE", &[]);
}

#[test]
fn recursion() {
    // Parameters that are passed on in another order.
    let swap = |n: u32| {
        format!(
            "int f(int a, int b, int n) {{ if (n <= 0) {{ if (a == 2 && b == 1) {{ reach_error(); }} return 0; }}
            return f(b, a, n - 1); }} int main(void) {{ f(1, 2, {n}); return 0; }}"
        )
    };
    check(&swap(1), "FALSE", &[]);
    check(&swap(2), "TRUE", &[]);
    // The outer activation has its own variables.
    check(
        "int f(int x) { int l = x; if (x > 0) { f(x - 1); if (l == 2) { reach_error(); } } return 0; }
            int main(void) { f(2); return 0; }",
        "FALSE",
        &[],
    );
    check(
        "int f(int x) { int l = 5; if (x > 0) { f(x - 1); if (l != 5) { reach_error(); } } l = 6; return 0; }
            int main(void) { return f(__VERIFIER_nondet_int()); }",
        "TRUE",
        ALL,
    );
    // The violation needs a second iteration of the summary.
    check(
        "int f(int x) { if (x <= 0) { return 1; } int r = f(x - 1); if (r == 1) { return 2; } return 1; }
            int main(void) { int r = f(__VERIFIER_nondet_int()); if (r == 2) { reach_error(); } return 0; }",
        "FALSE",
        &[],
    );
    check(
        "int f(int x) { if (x <= 0) { return 3; } int r = f(x - 1); return r; }
            int main(void) { int r = f(__VERIFIER_nondet_int()); if (r != 3) { reach_error(); } return 0; }",
        "TRUE",
        &["value-bam", "value-bam-inplace", "predicate-bam", "predicate-bam-inplace"],
    );
    // Objects of activations.
    check(
        "int f(int n) { int a[2]; a[0] = n; if (n > 0) { f(n - 1); } if (a[0] == 1) { reach_error(); } return 0; }
            int main(void) { f(2); return 0; }",
        "FALSE",
        &[],
    );
    // Mutual recursion that changes a global variable.
    check(
        "int g = 1; int odd(int n); int even(int n) { if (n == 0) { return g; } return odd(n - 1); }
            int odd(int n) { if (n == 0) { return 0; } g = 7; return even(n - 1); }
            int main(void) { int r = even(2); if (r == 7) { reach_error(); } return 0; }",
        "FALSE",
        &[],
    );
    // At the exit of `other`, the relevant activation of `gen` is its caller, not its callee.
    check(
        "void one(void) {} void gen(void (*f)(void)) { f(); f(); f(); } void other(void) { gen(one); }
            int main(void) { gen(other); reach_error(); return 0; }",
        "FALSE",
        ALL,
    );
}

/// Tests that BAM proves a recursive function whose safety relies on signed arithmetic wrapping
/// around.
#[test]
fn signed_overflow_wraps_around_in_recursion() {
    let text = |ty: &str, start: &str| {
        format!(
            "{ty} f({ty} x) {{ if (x == 0) {{ return 0; }} {ty} r = f(x - 1) + 1; if (r > 3) {{ return 3; }} return r; }}
            int main(void) {{ {ty} x = __VERIFIER_nondet_uint(); {start} if (f(x) == 5) {{ reach_error(); }} return 0; }}"
        )
    };
    let presets = ["value-bam", "value-bam-inplace", "predicate-bam"];
    check(&text("int", ""), "TRUE", &presets);
    check(&text("unsigned", ""), "TRUE", &presets);
    check(&text("int", "if (x < 0) { return 0; }"), "TRUE", &presets);
    // Each number is known, so the depth is.
    check(&text("int", "x = 2;"), "TRUE", &["value-bam"]);
}

/// A function that is called often is analysed once for each state that it sees.
#[test]
fn summaries_are_reused() {
    let calls = "s = check(s); ".repeat(20);
    let text = format!(
        "int check(int x) {{ int r = 0; int n = __VERIFIER_nondet_int(); if (n > 3) {{ r = 1; }} if (n < -3) {{ r = 1; }}
            if (r > 1) {{ reach_error(); }} return r; }}
            int main(void) {{ int s = 0; {calls} if (s > 1) {{ reach_error(); }} return 0; }}"
    );
    for preset in ["value-bam", "predicate-bam"] {
        let ran = run(&text, preset, "0");
        assert_eq!(ran.verdict, "TRUE", "{preset}");
        let cache = ran.analysis.store().counters();
        assert!(cache.hits >= 18, "{preset}: {cache:?}");
    }
}
