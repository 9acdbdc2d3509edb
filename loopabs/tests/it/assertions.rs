// SPDX-License-Identifier: Apache-2.0
//! Which assertions of a safe program the invariant strategy assumes.

use cfa::{Options, Program, Property, Source};
use cpa_core::Invariants;
use loopabs::{Emitter, Loops, Obligations, Purpose, Strategy};

const HEADER: &str = "void abort(void); void reach_error(void); int __VERIFIER_nondet_int(void);
void check(int holds) { if (!holds) reach_error(); }
int main(void) { int x = 0, y = 0, n = __VERIFIER_nondet_int();\n";

const LEADING: &str =
    "while (x < n) { check(x * n == y * n); if (x != y) reach_error(); x++; y++; }";

fn load(text: &str) -> Program {
    let source = Source { name: "t.c".into(), text: text.into() };
    cfa_c::load(&[source], &Options { loop_sites: true, ..Options::default() }).unwrap()
}

/// The emitted program, from the comment on the assumed assertions up to the last iteration.
fn assumed(body: &str) -> Vec<String> {
    let program = load(&format!("{HEADER}{body} }}"));
    let targets = program.targets(&Property::default_errors());
    let loops = Loops::with_proof(
        &program,
        &targets,
        Purpose::Emission,
        &Invariants::new(),
        Obligations::Trusted,
    );
    let text = Emitter::new(&program, &loops, 0, |_| Strategy::Invariant).preprocessed().unwrap();
    load(&text);
    let lines = text.lines().map(str::trim).skip_while(|line| !line.starts_with("/* Proved"));
    lines.skip(1).take_while(|line| !line.starts_with("do ")).map(str::to_owned).collect()
}

#[test]
fn leading_assertions_are_assumed_with_their_signed_arithmetic() {
    assert_eq!(assumed(LEADING), ["if (!(x * n == y * n)) abort();", "if (!(x == y)) abort();"]);
}

#[test]
fn assertions_after_an_assignment_or_a_branch_are_not_assumed() {
    assert!(assumed("while (x < n) { x++; y++; check(x == y); }").is_empty());
    assert!(assumed("while (x < n) { if (n > 5) check(x == y); x++; y++; }").is_empty());
}

#[test]
fn assertions_after_the_loop_are_not_assumed() {
    assert!(assumed("while (1) { if (x == 1) break; x += 2; } reach_error();").is_empty());
    let both = "while (1) { check(y == 0); if (x == n) break; x++; } check(x == n);";
    assert_eq!(assumed(both), ["if (!(y == 0)) abort();"]);
}

#[test]
fn assertions_are_not_assumed_without_a_proof() {
    let program = load(&format!("{HEADER}{LEADING} }}"));
    let targets = program.targets(&Property::default_errors());
    let loops = Loops::with_invariants(&program, &targets, Purpose::Emission, &Invariants::new());
    assert!(loops.summary(0, Strategy::Invariant).is_err());
}
