// SPDX-License-Identifier: Apache-2.0
//! The memory domain under CPA++ and BAM: programs that are proved, and their faulty twins.

use std::sync::Arc;

use cfa::{Category, MachineModel, Options, Property};
use cpa_core::{Cx, Facts, Verdict};

use crate::{analysis, config, load_with};

const BOTH: &[&str] = &["memory", "memory-bam"];

/// The verdict with each function as a block, and how many targets are proved and are not.
fn run(preset: &str, text: &str) -> (Verdict, usize, usize) {
    let text = format!(
        "void *malloc(unsigned long); void free(void *); int nondet_int(void);
        {text}"
    );
    let property = Property::of(&Category::DEFAULT);
    let (machine, faults) = (MachineModel::LP64, property.faults.clone());
    let program = Arc::new(load_with(&text, &Options { machine, faults, ..Options::default() }));
    let targets = program.targets(&property);
    let facts = Facts::new(targets.iter().copied());
    let config = config(preset, &[("cpa.bam.minBlockSize", "0")]);
    let mut engine = analysis(program, targets, &config).unwrap();
    engine.share(&facts);
    let verdict = engine.run(&mut Cx::unlimited()).verdict().clone();
    (verdict, facts.closed(), facts.open().len())
}

/// Asserts that each of `presets` gives up on the C code `text` because its invariants do not
/// exclude an error.
fn check_alarm(presets: &[&str], text: &str) {
    for preset in presets {
        let verdict = run(preset, text).0;
        assert!(format!("{verdict:?}").contains("do not exclude"), "{preset}: {verdict:?}\n{text}");
    }
}

/// Asserts that both memory presets raise an alarm on `text` with `@` replaced by `faulty`, and
/// that the presets `provers` prove it with `@` replaced by `safe`.
fn check(provers: &[&str], text: &str, safe: &str, faulty: &str) {
    check_alarm(BOTH, &text.replace('@', faulty));
    for preset in provers {
        assert_eq!(run(preset, &text.replace('@', safe)).0, Verdict::True, "{preset}: {text}");
    }
}

#[test]
fn loop_over_a_heap_object() {
    let text = "int main(void) { int n = nondet_int(); if (n < 1 || n > 1000) return 0;
        char *s = malloc(n); for (int i = 0; i @ n; i++) s[i] = 0; free(s); }";
    check(BOTH, text, "<", "<=");
}

#[test]
fn comparisons_in_a_loop_give_thresholds() {
    let text = "int main(void) { char a[@]; int level = 0;
        while (nondet_int()) if (level < 100) level++;
        a[level] = 0; }";
    check(BOTH, text, "101", "100");
}

#[test]
fn nested_loops_in_a_callee() {
    let text = "void clear(char *m) {
            for (int i = 0; i < 8; i++) for (int j = 0; j < 8; j++) { m[i] = 0; m[j] = 0; } }
        int main(void) { char a[8], b[@]; clear(a); clear(b); }";
    check(BOTH, text, "8", "7");
}

#[test]
fn each_call_gets_its_own_result() {
    let text = "int last(int n) { return n - 1; }
        int main(void) { char a[4], b[9]; a[last(4)] = 0; b[last(9)] = 0; a[last(@)] = 0; }";
    check(BOTH, text, "4", "9");
}

#[test]
fn a_call_keeps_what_it_does_not_write() {
    let text = "void set(int *p) { *p = 100; }
        int main(void) { int v[2] = {0, 0}; char a[4]; set(v + @); a[v[0]] = 0; }";
    check(BOTH, text, "1", "0");
}

#[test]
fn a_callee_frees() {
    let text = "void drop(char *p) { free(p); }
        int main(void) { char *p = malloc(4), *q = malloc(4); drop(p); @[0] = 0; free(q); }";
    check(BOTH, text, "q", "p");
}

#[test]
fn alarms_in_a_library_model_belong_to_their_call() {
    let text = "void *memcpy(void *, const void *, unsigned long);
        int main(void) { char a[8] = {0}, b[8]; int n = nondet_int(); if (n < 1 || n > 8) return 0;
            memcpy(b, a, n); memcpy(b, a, n @); }";
    check(BOTH, text, "- 1", "+ 1");
    let text = r#"char *strcpy(char *, const char *);
        int main(void) { char a[8], b[2]; strcpy(a, "abc"); strcpy(b, "abc"); }"#;
    check_alarm(BOTH, text);
}

#[test]
fn only_bam_follows_recursion() {
    let text = "void fill(char *a, int n) { if (n < 0 || n > 7) return; fill(a, n + 1); a[n] = 0; }
        int main(void) { char a[@]; fill(a, 0); }";
    check(&["memory-bam"], text, "8", "7");
    let verdict = run("memory", &text.replace('@', "8")).0;
    assert!(format!("{verdict:?}").contains("recursion of 'fill'"), "{verdict:?}");
}

/// Tests that callers see a write to a global that is reached only after a recursive call has
/// returned, when a summary is already in use. Both unsafe programs must raise an alarm.
#[test]
fn a_late_write_in_a_recursion_reaches_all_callers() {
    let text = "int g; char a[4];
        void f(int n) { if (n <= 0) return; g = 0; f(n - 1); a[g] = 0; g = 4; }
        int main(void) { f(nondet_int()); }";
    check_alarm(BOTH, text);
    let text = "int g; char a[4];
        void f(void) { if (nondet_int()) return; f(); g = nondet_int(); }
        int main(void) { g = nondet_int(); int old = g; f(); if (g != old) a[nondet_int()] = 0; }";
    check_alarm(BOTH, text);
}

#[test]
fn an_alarm_leaves_the_other_checks_proved() {
    let text = "int main(void) { char a[4]; int i = nondet_int();
        if (i >= 0 && i < 4) a[i] = 0;
        a[nondet_int()] = 0; }";
    for preset in BOTH {
        let (verdict, proved, open) = run(preset, text);
        assert!(matches!(verdict, Verdict::Unknown(_)) && proved > 0 && open > 0, "{preset}");
    }
}
