// SPDX-License-Identifier: Apache-2.0
//! The example domain of `docs/dev/extending.md` under each algorithm.

use cpa_core::Cx;

use crate::{HEADER, analysis, config, task};

fn verdict(algorithm: &str, text: &str) -> String {
    let options = [
        ("CompositeCPA.cpas", "sign"),
        ("absint.domain", "sign"),
        ("analysis.algorithm", algorithm),
        ("cpa.bam.minBlockSize", "0"),
    ];
    let (program, targets) = task(&format!("{HEADER}{text}"), "main");
    let mut engine = analysis(program, targets, &config("value", &options)).unwrap();
    engine.run(&mut Cx::unlimited()).verdict().to_string()
}

#[test]
fn signs_prove_and_refute() {
    let text = "int step(int v) { return STEP; }
        int main(void) {
            int x = 2147483647, y = -1;
            do x = step(x); while (__VERIFIER_nondet_int());
            if (x <= 0 || y >= 0) reach_error();
        }";
    for algorithm in ["CPA", "BAM"] {
        assert_eq!(verdict(algorithm, &text.replace("STEP", "v / 2 + 1")), "TRUE");
        assert_eq!(verdict(algorithm, &text.replace("STEP", "v + 1")), "FALSE", "wrap-around");
    }
    assert_eq!(verdict("ABSINT", &text.replace("STEP", "v / 2 + 1")), "TRUE");
    assert!(verdict("ABSINT", &text.replace("STEP", "v + 1")).starts_with("UNKNOWN"));
}

#[test]
fn recursion_is_summarised() {
    let safe = "int f(int n) { if (n) return f(n - 1); return 1; }
        int main(void) { if (f(__VERIFIER_nondet_int()) <= 0) reach_error(); }";
    assert_eq!(verdict("BAM", safe), "TRUE");
    let bug = "void f(int n) { if (n) { f(0); if (n) reach_error(); } } int main(void) { f(1); }";
    assert_eq!(verdict("BAM", bug), "FALSE");
    assert_eq!(verdict("ABSINT", safe), "TRUE");
    assert!(verdict("ABSINT", bug).starts_with("UNKNOWN"));
}
