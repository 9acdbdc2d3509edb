// SPDX-License-Identifier: Apache-2.0
//! The numerical domains on the iterator of `algo-absint`.

use cpa_core::{Cx, Verdict};

use crate::{HEADER, analysis, config, task};

const PRESETS: [&str; 1] = ["absint-octagon"];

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
