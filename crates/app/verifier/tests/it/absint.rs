// SPDX-License-Identifier: Apache-2.0
//! The numerical domains on the iterator of `algo-absint`.

use cpa_core::{Cx, Verdict};

use crate::{HEADER, analysis, config, task};

const PRESETS: [&str; 2] = ["absint-interval", "absint-octagon"];

/// Whether a preset proves a program for each text in place of `@`.
fn proves(preset: &str, text: &str, holes: [&str; 2]) -> [bool; 2] {
    holes.map(|hole| {
        let (program, targets) = task(&format!("{HEADER}{}", text.replace('@', hole)), "main");
        let mut engine = analysis(program, targets, &config(preset, &[])).unwrap();
        *engine.run(&mut Cx::unlimited()).verdict() == Verdict::True
    })
}

#[test]
fn octagons_relate_counters() {
    let text = "int main(void) { int n = __VERIFIER_nondet_int(), i = 0, j = 0;
        if (n < 0 || n > 1000) return 0;
        while (i < n) { i++; if (__VERIFIER_nondet_int()) j++; } if (j @ n) reach_error(); }";
    assert_eq!(proves("absint-octagon", text, [">", ">="]), [true, false]);
}

#[test]
fn intervals_bound_floats() {
    let text = "int main(void) { double x = 0; while (__VERIFIER_nondet_int()) x = x / 2 + 1;
        if (x > @) reach_error(); }";
    assert_eq!(proves("absint-interval", text, ["2.0", "1.9"]), [true, false]);
}

#[test]
fn an_affine_form_is_not_taken_for_an_invariant() {
    let text = "int main(void) { float x = __VERIFIER_nondet_float(); if (!(x >= 0 && x <= 1)) return 0;
        float y = 0.5f * x; while (__VERIFIER_nondet_int()) y = 0.25f; if (y - x > @) reach_error(); }";
    assert_eq!(proves("absint-interval", text, ["2.0f", "0.1f"]), [true, false]);
}

#[test]
fn a_summary_keeps_the_variables_of_the_caller() {
    let text = "int g; int f(int n) { g = 2; if (n > 0) return f(n - 1); return 1; }
        int main(void) { int own = __VERIFIER_nondet_int(); if (own < 5) return 0;
        int result = f(own); if (own < 5 || result != 1 || g != @) reach_error(); }";
    for preset in PRESETS {
        assert_eq!(proves(preset, text, ["2", "0"]), [true, false], "{preset}");
    }
}

#[test]
fn activations_do_not_share_their_variables() {
    let returning = "void f(int n) { if (n) { f(0); if (n == 1) reach_error(); } }
        int main(void) { f(@); }";
    let swapping = "void f(int a, int b) { if (a == 0) f(1, a); else if (b == 0) reach_error(); }
        int main(void) { f(0, @); }";
    for preset in PRESETS {
        assert_eq!(proves(preset, returning, ["0", "1"]), [true, false], "{preset}");
        assert_eq!(proves(preset, swapping, ["0", "1"]), [false, false], "{preset}");
    }
}
