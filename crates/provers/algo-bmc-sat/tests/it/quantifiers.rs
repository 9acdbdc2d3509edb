// SPDX-License-Identifier: Apache-2.0
//! Loops that only read, over arrays that are too long to be unrolled.

use algo_bmc_sat::SatBmc;
use cpa_core::{Cx, Engine, Verdict};

/// Whether `body` avoids the error, for any `i` below any `n` up to `length`.
fn is_safe(length: usize, body: &str) -> bool {
    let text = format!(
        "void reach_error(void); unsigned nondet_uint(void); void __VERIFIER_assume(int);
        extern int a[{length} + 1], b[{length} + 1];
        int main(void) {{
            unsigned n = nondet_uint(), i = nondet_uint();
            __VERIFIER_assume(n <= {length} && i < n);
            {body}
        }}"
    );
    let source = cfa::Source { name: "a.c".into(), text };
    let program = cfa_c::load(&[source], &Default::default()).unwrap();
    let targets = program.targets(&cfa::Property::default_errors());
    match SatBmc::new(program.into(), targets).run(&mut Cx::unlimited()).verdict() {
        Verdict::True => true,
        Verdict::False(_) => false,
        unknown => panic!("{unknown:?}"),
    }
}

#[test]
fn assumptions_are_instantiated_along_a_chain() {
    let assumed = "for (unsigned k = 0; k < n; k++) __VERIFIER_assume(a[k] < 10);
        for (unsigned k = 0; k < n; k++) __VERIFIER_assume(b[k + 1] == a[k]);";
    assert!(is_safe(1 << 20, &format!("{assumed} if (b[i + 1] >= 10) reach_error();")));
    assert!(!is_safe(100, &format!("{assumed} if (b[i] >= 10) reach_error();")));
}

#[test]
fn an_index_may_descend() {
    let body = "for (unsigned k = 0; k < n; k++) __VERIFIER_assume(a[n - k] > 0);
        if (a[i + 1] <= 0) reach_error();";
    assert!(is_safe(1 << 20, body));
}

#[test]
fn a_search_that_fails_holds_for_all_cells() {
    let search =
        "int found = 0; for (unsigned k = 0; k < n; k++) if (a[k] == 7) { found = 1; break; }";
    assert!(is_safe(1 << 20, &format!("{search} if (!found && a[i] == 7) reach_error();")));
    assert!(!is_safe(100, &format!("{search} if (found && a[i] != 7) reach_error();")));
}

#[test]
fn an_assumption_is_about_the_contents_at_its_time() {
    let body = "for (unsigned k = 0; k < n; k++) __VERIFIER_assume(a[k] == 1);
        a[i] = 2;
        for (unsigned k = 0; k < n; k++) if (a[k] != 1) reach_error();";
    assert!(!is_safe(100, body));
}

#[test]
fn a_variable_that_the_loop_carries_is_exact() {
    let body = "int seen = 0; for (unsigned k = 0; k < 100; k++) if (a[k]) seen = 1;
        if (seen && !a[99]) reach_error();";
    assert!(!is_safe(100, body));
}

#[test]
fn a_spurious_model_leads_to_unrolling() {
    let body = "for (unsigned k = 0; k < 80; k++) __VERIFIER_assume(a[k + 1] == a[k]);
        if (a[0] != a[80]) reach_error();";
    assert!(is_safe(100, body));
}
