// SPDX-License-Identifier: Apache-2.0
//! Proofs and counterexamples by bisection of the inputs.

use cfa::Property;
use cpa_core::{Cx, Engine};
use cpa_interval::BranchAndBound;

fn verify(text: &str) -> String {
    let program = crate::load(text);
    let targets = program.targets(&Property::default_errors());
    BranchAndBound::new(program, targets, 1 << 20).run(&mut Cx::unlimited()).verdict().to_string()
}

#[test]
fn a_newton_iteration() {
    let program = |bound: &str| {
        format!(
            "float f(float x) {{ return x * x - 2.0f; }} int main(void) {{ float x = __VERIFIER_nondet_float();
            assume(x >= 1.0f && x <= 2.0f); x = x - f(x) / (2.0f * x); x = x - f(x) / (2.0f * x);
            if (!(x < {bound})) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("1.4167f")), "TRUE");
    assert_eq!(verify(&program("1.4166f")), "FALSE");
}

#[test]
fn nan_is_unordered() {
    let program = |cond: &str| {
        format!(
            "int main(void) {{ double x = __VERIFIER_nondet_double(), y = x;
            if ({cond}) if (!(y <= x)) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("1")), "FALSE");
    assert_eq!(
        verify(&program("x <= 4.0 || x > 4.0").replace("y <= x", "y <= 1e308 * 10.0")),
        "TRUE"
    );
}

#[test]
fn signs_of_zeros_matter() {
    let program = |cond: &str| {
        format!(
            "int main(void) {{ float x = __VERIFIER_nondet_float(); assume(x * x == 0.0f && {cond});
            float y = 1.0f / x; if (x == 0.0f && y < 0.0f) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("1")), "FALSE");
    let union = "union u { float f; unsigned i; };
        int main(void) { union u u; u.f = __VERIFIER_nondet_float(); if (u.f == 0.0f && u.i != BITS) reach_error();
        return 0; }";
    assert_eq!(verify(&union.replace("BITS", "0 && u.i != 0x80000000u")), "TRUE");
    assert_eq!(verify(&union.replace("BITS", "0")), "FALSE");
}

#[test]
fn exponent_bits_bound_the_magnitude() {
    let program = |bound: &str| {
        format!(
            "union u {{ double f; struct {{ unsigned low, high; }} w; }}; int main(void) {{ union u u;
            u.f = __VERIFIER_nondet_double(); unsigned high = u.w.high & 0x7fffffff;
            if (high < 0x3ff00000 && !(u.f < 1.0 && u.f > {bound})) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("-1.0")), "TRUE");
    assert_eq!(verify(&program("-0.75")), "FALSE");
}

#[test]
fn floats_are_assembled_from_words() {
    let program = |low: &str| {
        format!(
            "union u {{ double f; unsigned w[2]; }}; int main(void) {{ union u u; double zeros[3] = {{ 0 }};
            u.f = __VERIFIER_nondet_double(); assume(u.f > 2.0 && u.f < 3.0);
            u.w[1] |= 0x80000000u; u.w[0] = {low} + zeros[1];
            if (!(u.f <= -2.0 && u.f >= -3.0)) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("0")), "TRUE");
    assert_eq!(verify(&program("5").replace("u.f >= -3.0", "u.f > -2.9999")), "FALSE");
}

#[test]
fn numbers_are_equal_to_themselves() {
    let program = |cond: &str| {
        format!(
            "int main(void) {{ float x = __VERIFIER_nondet_float(); if ({cond}) if (!(x == x)) reach_error();
            return 0; }}"
        )
    };
    assert_eq!(verify(&program("x > -1e30f && x < 1e30f")), "TRUE");
    assert_eq!(verify(&program("!(x > 1e30f)")), "FALSE");
}

#[test]
fn no_quotient_of_zeros() {
    let program = |cond: &str| {
        format!(
            "int main(void) {{ double x = __VERIFIER_nondet_double(), z = 0.0;
            double q = (x * z) / (x * z); if (q == q {cond}) reach_error();
            q = (x - x) / (x - x); if (q == q) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("")), "TRUE");
    assert_eq!(verify(&program("|| x > 1e300")), "FALSE");
}

#[test]
fn loops_with_integers() {
    let program = |bound: &str| {
        format!(
            "int main(void) {{ unsigned n = __VERIFIER_nondet_uint(); assume(n < 40); double s = 0.0;
            for (unsigned i = 0; i < n; i++) s = s * 0.5 + 1.0; if (s > {bound}) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("2.0")), "TRUE");
    assert_eq!(verify(&program("1.99")), "FALSE");
}

#[test]
fn two_inputs() {
    let program = |bound: &str| {
        format!(
            "int main(void) {{ double x = __VERIFIER_nondet_double(), y = __VERIFIER_nondet_double();
            assume(x >= -1.0 && x <= 1.0); assume(y >= 0.0 && y <= 0.5);
            if (x * y - x * x > {bound}) reach_error(); return 0; }}"
        )
    };
    assert_eq!(verify(&program("0.07")), "TRUE");
    assert_eq!(verify(&program("0.06")), "FALSE");
}

#[test]
fn undefined_operations_prove_nothing() {
    let text = "int main(void) { int x = __VERIFIER_nondet_int(); assume(x >= 0 && x < 4);
        if (10 / x > 20) reach_error(); return 0; }";
    assert!(verify(text).starts_with("UNKNOWN"));
}

#[test]
fn a_target_that_cannot_be_replayed_is_no_proof() {
    // The result of `sin` is not modelled, so no counterexample may depend on it.
    let text =
        "double sin(double); int main(void) { if (sin(1.0) > 2.0) reach_error(); return 0; }";
    assert!(verify(text).starts_with("UNKNOWN"));
}
