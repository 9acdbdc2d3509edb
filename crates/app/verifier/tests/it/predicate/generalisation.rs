// SPDX-License-Identifier: Apache-2.0
//! Loops that refinement would otherwise unroll one iteration at a time.

use cpa_core::Verdict;

use super::check_preset;
use crate::HEADER;

/// Verifies a `main` with the given `body` by `preset`. Returns the verdict and the number of CEGAR
/// refinements.
fn refine(preset: &str, body: &str, options: &[(&str, &str)]) -> (Verdict, u64) {
    let text = format!("{HEADER} int main(void) {{ {body} }}");
    let checked = check_preset(&text, "main", preset, options);
    (checked.verdict, checked.analysis.cegar.counters().refinements)
}

#[test]
fn path_invariants_refute_all_unwindings() {
    for body in [
        // An affine equality and a bound.
        "int n = __VERIFIER_nondet_int(), i, sum = 0; if (n < 0 || n > 100000) return 0;
         for (i = 0; i < n; i++) sum += 3; if (sum != 3 * n) reach_error();",
        // A congruence.
        "unsigned x = 0; while (__VERIFIER_nondet_int()) x += 4 * __VERIFIER_nondet_uint();
         if (x == 6) reach_error();",
        // A sum of counters.
        "int left = __VERIFIER_nondet_int(), n = __VERIFIER_nondet_int(); if (n < 1 || left < n) return 0;
         for (int used = 0; used < n; used++) left--; if (left < 0) reach_error();",
    ] {
        for preset in ["predicate", "impact"] {
            let (verdict, refinements) = refine(preset, body, &[]);
            assert!(verdict == Verdict::True && refinements < 10, "{preset}, {refinements}: {body}");
        }
    }
}

#[test]
fn an_error_after_many_iterations_is_found_with_and_without_unwinding() {
    let body = "unsigned steps = 0, x = 1;
        while (__VERIFIER_nondet_int()) { steps++; x += __VERIFIER_nondet_uint() & 1; }
        if (steps == 12 && x == 7) reach_error();";
    for unwinds in ["true", "false"] {
        let options = [("cpa.predicate.refinement.unwindLoops", unwinds)];
        assert!(matches!(refine("predicate", body, &options).0, Verdict::False(_)), "{unwinds}");
    }
}

/// Tests that a program which calls a function with a loop from two sites is proved. The two visits
/// of the loop head have different call stacks, so they must not be treated as a cycle.
#[test]
fn calls_from_different_sites_are_not_repeated() {
    let text = format!(
        "{HEADER} int calls; void wait(void) {{ calls++; while (__VERIFIER_nondet_int()); }}
         int main(void) {{ wait(); wait(); if (calls > 2) reach_error(); }}"
    );
    assert_eq!(check_preset(&text, "main", "predicate", &[]).verdict, Verdict::True);
}
