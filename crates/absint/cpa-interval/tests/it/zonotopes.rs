// SPDX-License-Identifier: Apache-2.0
//! Proofs that need affine relations across iterations.

use algo_floats::Strategy::Zonotopes;
use cpa_core::{Cx, Engine};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use crate::{load, prover};

fn verify(text: &str) -> String {
    prover(&load(text), &[Zonotopes(24), Zonotopes(96)])
        .run(&mut Cx::unlimited())
        .verdict()
        .to_string()
}

fn filter(bound: &str, reset: &str) -> String {
    format!(
        "int main(void) {{ double x, y = 0.0, y1 = 0.0, y2; while (1) {{ x = __VERIFIER_nondet_double();
        assume(x >= -1.0 && x <= 1.0); {reset} y2 = y1; y1 = y; y = x + 1.5 * y1 - 0.75 * y2;
        if (!(y <= {bound})) reach_error(); }} }}"
    )
}

#[test]
fn a_digital_filter_of_second_order() {
    // The impulse response has L1 norm 9.86, and no box is inductive.
    assert_eq!(verify(&filter("10.2", "")), "TRUE");
    assert_eq!(verify(&filter("10.2", "if (__VERIFIER_nondet_int()) { y = x; y1 = x; }")), "TRUE");
    assert!(verify(&filter("9.7", "")).starts_with("UNKNOWN"));
    assert!(
        verify(&filter("10.2", "").replace("1.5", "1.8").replace("0.75", "0.81"))
            .starts_with("UNKNOWN")
    );
}

#[test]
fn affine_relations_survive_a_loop() {
    let program = "int main(void) { float x, y = 1.0f, z = 2.0f; while (__VERIFIER_nondet_int()) {
        x = __VERIFIER_nondet_float(); assume(x >= 0.0f && x <= 8.0f); y = x + 1.0f; z = 2.0f - x; }
        if (!(y + z >= 2.9f && y + z <= BOUND)) reach_error(); }";
    assert_eq!(verify(&program.replace("BOUND", "3.1f")), "TRUE");
    assert!(verify(&program.replace("BOUND", "2.95f")).starts_with("UNKNOWN"));
}

#[test]
fn nan_is_not_excluded() {
    let program =
        "int main(void) { double x = 0.0, y; while (1) { y = __VERIFIER_nondet_double(); COND
        x = 0.5 * x + y; if (!(x <= 4.0)) reach_error(); } }";
    assert_eq!(verify(&program.replace("COND", "assume(y >= -1.0 && y <= 1.0);")), "TRUE");
    assert!(
        verify(&program.replace("COND", "assume(!(y < -1.0) && !(y > 1.0));"))
            .starts_with("UNKNOWN")
    );
    let unbounded_below = program.replace("COND", "assume(y <= 1.0);");
    assert_ne!(verify(&unbounded_below.replace("x <= 4.0", "x >= -4.0")), "TRUE");
}

/// No bound that a simulation of a random linear filter exceeds is proved.
#[test]
fn random_filters_are_bounded_soundly() {
    let mut random = Pcg64Mcg::seed_from_u64(1);
    let (mut proved, mut close) = (0, 0);
    for _ in 0..12 {
        let mut coef =
            |scale: f64| (random.random_range(0..2001usize) as f64 - 1000.0) / 1000.0 * scale;
        let [a, b, c, d, e] = [coef(1.4), coef(0.9), coef(1.0), coef(1.0), coef(0.5)];
        let reset = random.random_range(0..3) == 0;
        let mut most = 0.0f64;
        for _ in 0..40 {
            let (mut y, mut y1, mut x1) = (0.0f64, 0.0f64, 0.0f64);
            for _ in 0..100 {
                let x = [-1.0, 1.0, (random.random_range(0..2001usize) as f64 - 1000.0) / 1000.0]
                    [random.random_range(0..3usize)];
                if reset && random.random_range(0..8) == 0 {
                    (y, y1) = (x * 0.5, x);
                }
                let next = a * y + b * y1 + c * x + d * x1 + e;
                (y1, y, x1) = (y, next, x);
                most = most.max(y);
            }
        }
        let reset =
            if reset { "if (__VERIFIER_nondet_int()) { y = x * 0.5; y1 = x; }" } else { "" };
        let program = |bound: f64| {
            format!(
                "int main(void) {{ double x, y = 0.0, y1 = 0.0, x1 = 0.0, n; for (int i = 0; i < 100000; i++) {{
                x = __VERIFIER_nondet_double(); assume(x >= -1.0 && x <= 1.0); {reset}
                n = ({a:?}) * y + ({b:?}) * y1 + ({c:?}) * x + ({d:?}) * x1 + ({e:?}); y1 = y; y = n; x1 = x;
                if (!(y <= {bound:?})) reach_error(); }} }}"
            )
        };
        assert!(verify(&program(most.next_down())).starts_with("UNKNOWN"), "{}", program(most));
        if most < 100.0 {
            proved += u32::from(verify(&program(most * 3.0 + 5.0)) == "TRUE");
            close += 1;
        }
    }
    assert!(2 * proved > close && proved > 2, "{proved} of {close}");
}
