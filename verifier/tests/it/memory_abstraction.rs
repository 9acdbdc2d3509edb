// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction in the CFA: it proves safe programs under the default checks, and none of
//! their unsafe variants.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{Category, MachineModel, Options, Property};
use cpa_core::{Cx, Verdict};
use loopabs::{Augmented, Loops, Purpose, Strategy};

use crate::{HEADER, analysis, config, load_with};

const PRELUDE: &str = "
void *malloc(__typeof__(sizeof 0));
void free(void *);
";

/// Analyses only the memory abstraction of a program.
fn verdict(text: &str, machine: MachineModel) -> Verdict {
    let faults = Category::DEFAULT.into_iter().flat_map(Category::faults).collect();
    let property = Property { faults, ..Property::default_errors() };
    let options = Options {
        machine,
        loop_sites: true,
        faults: property.faults.clone(),
        ..Options::default()
    };
    let program = load_with(&format!("{HEADER}{PRELUDE}{text}"), &options);
    let targets = program.targets(&property);
    let mut loops = Loops::new(&program, &targets, Purpose::Analysis);
    loops.guess_memory(&program, &targets, &BTreeSet::new());
    let grafted = Augmented::fixed(&program, &loops, |_| Strategy::Memory).program;
    assert_eq!(cfa::verify::verify(&grafted), Ok(()));
    assert!(grafted.loops.heads.is_empty());

    let config = config("bmc-la", &[("loopabs.strategies", "m"), ("loopabs.fallback", "false")]);
    let mut analysis = analysis(Arc::new(program), targets, &config).unwrap();
    analysis.run(&mut Cx::unlimited()).verdict().clone()
}

/// Checks a program that is safe with `safe` in place of `$`, and unsafe with each of `bugs`.
fn check(text: &str, safe: &str, bugs: &[&str]) {
    for machine in [MachineModel::ILP32, MachineModel::LP64] {
        assert_eq!(verdict(&text.replace('$', safe), machine), Verdict::True, "{safe}");
        for bug in bugs {
            assert_ne!(verdict(&text.replace('$', bug), machine), Verdict::True, "{bug}");
        }
    }
}

#[test]
fn an_array_is_filled() {
    let text = "int main(void) { static int a[1000]; for (int i = 0; $; i++) a[i] = i; }";
    check(text, "i < 1000", &["i <= 1000", "i != 1001", "1"]);
}

#[test]
fn a_pointer_walks() {
    let text = "int main(void) { static const char b[500] = {1}; unsigned s = 0;
        for (const char *p = b; $; p++) s += *p; return s == 7; }";
    check(text, "p < b + 500", &["p <= b + 500", "p != b + 501"]);
}

#[test]
fn a_loop_writes_through_a_parameter() {
    let text = "struct counter { unsigned n, sum; };
        void run(struct counter *s, unsigned k) { while (s->n < k) { s->n++; s->sum += 2; } }
        int main(void) { struct counter v = {0, 0}; unsigned k = __VERIFIER_nondet_uint();
          run(&v, k); if ($) reach_error(); }";
    check(text, "v.n != k || v.sum != 2 * k", &["v.n == 700", "v.sum == 1400", "v.n == 0"]);
}

#[test]
fn memory_outside_of_a_sweep_keeps_its_contents() {
    let text = "int a[1000];
        int main(void) { for (int i = 10; i < 990; i++) a[i]++; if ($) reach_error(); }";
    check(text, "a[9] || a[990]", &["a[10]", "a[500]", "a[989]"]);
    let text = "int a[1000];
        int main(void) { int *p = a + 990; do *--p = 1; while (p != a + 10); if ($) reach_error(); }";
    check(text, "a[9] || a[990] || !a[10]", &["a[11]", "a[989]"]);
}

#[test]
fn an_iteration_sees_the_stores_of_earlier_ones() {
    let text = "int a[1000];
        int main(void) { for (int i = 0; i < 999; i++) { if (a[$] == 700) reach_error(); a[i] = i; } }";
    check(text, "i + 1", &["i / 2 + 350", "i ? i - 1 : 0"]);
}

#[test]
fn havocked_memory_keeps_the_values_that_are_read_or_written() {
    let text = "unsigned a[64], b[10];
        int main(void) { for (unsigned i = 0; i < 1000; i++) a[i * i % 64] = i;
          if (a[1] < 10) b[a[1]] = 1; a[2] = 5; if ($) reach_error(); }";
    check(text, "a[2] != 5", &["a[4] != 0", "a[2] == 5"]);
}

#[test]
fn pointers_may_alias() {
    let text = "void run(unsigned *n, unsigned *m) { for (int i = 0; i < 100; i++) { ++*n; ++*m; } }
        int main(void) { unsigned x = 0, y = 0; run(&x, $); if (x != 100) reach_error(); return y; }";
    check(text, "&y", &["&x", "__VERIFIER_nondet_int() ? &x : &y"]);
    let text = "int a[200];
        void fill(int *to, int *n) { for (int i = 0; i < *n; i++) to[i] = 150; }
        int main(void) { a[50] = a[150] = 100; fill(a, a + $); if (a[120]) reach_error(); }";
    check(text, "150", &["50"]);
}

#[test]
fn a_heap_block_of_any_size_is_copied() {
    let text = "void copy(char *to, const char *from, unsigned n) { while (n--) *to++ = *from++; }
        int main(void) { unsigned n = __VERIFIER_nondet_uint(); if (n > 1000000) return 0;
          char *a = malloc(n), *b = malloc(n); if (!a || !b) return 0; $; }";
    let bugs = ["copy(a, b, n + (n > 99))", "if (n > 99) free(b); copy(a, b, n)"];
    check(text, "copy(a, b, n); free(a); free(b)", &bugs);
}

#[test]
fn a_pointer_that_the_loop_does_not_use_may_be_null() {
    let text = "void run(unsigned *p, int n) { for (int i = 0; i < n; i++) if (p) ++*p; }
        int main(void) { unsigned x = 0; int has = __VERIFIER_nondet_int();
          run(has ? &x : 0, 100); if ($) reach_error(); }";
    check(text, "x > 100", &["x == 100", "!has"]);
}

#[test]
fn an_index_advances_irregularly() {
    let text = "char out[$];
        int main(void) { int n = 0;
          for (int i = 0; i < 1000; i++) if (__VERIFIER_nondet_int()) out[n++] = 1;
          out[n] = 0; }";
    check(text, "1001", &["1000"]);
    let text = "char ring[100];
        int main(void) { int at = 0;
          while (__VERIFIER_nondet_int()) { ring[at] = 1; if (++at == $) at = 0; } }";
    check(text, "100", &["101"]);
}

#[test]
fn a_pointer_and_a_length_move_together() {
    let text = "char a[1000];
        int main(void) { char *p = a; unsigned n = $;
          while (n > 0) { unsigned k = __VERIFIER_nondet_uint(); if (k == 0 || k > n) break;
            p[k - 1] = 1; p += k; n -= k; } }";
    check(text, "1000", &["1001"]);
}

#[test]
fn a_sum_of_narrower_values_is_bounded() {
    let text = "unsigned char a[500];
        int main(void) { int sum = 0;
          for (int i = 0; i < 500; i++) { a[i] = __VERIFIER_nondet_int(); sum += a[i]; }
          if (sum $ 255 * 500) reach_error(); }";
    check(text, ">", &[">="]);
}

#[test]
fn a_sentinel_ends_a_search() {
    let text = "char s[100];
        int main(void) { for (int i = 0; i < $; i++) s[i] = 'a';
          char *p = s; while (*p) p++; }";
    check(text, "99", &["100"]);
}

#[test]
fn loops_are_nested() {
    let text = "int a[100][50];
        int main(void) { for (int i = 0; i < 100; i++) for (int j = 0; j < 50; j++) a[i][j] = 1; $; }";
    check(text, "", &["if (a[70][30]) reach_error()"]);
    let text = "int a[5000];
        int main(void) { for (int i = 0; i < 100; i++) for (int j = 0; j < $; j++) a[50 * i + j] = 1; }";
    check(text, "50", &["51"]);
}

#[test]
fn a_callee_writes() {
    let text = "int a[1000], b[10]; void set(int *p) { *p = 1; }
        int main(void) { for (int i = 0; i < 1000; i++) set(a + i); if ($) reach_error(); }";
    check(text, "b[3]", &["a[500]"]);
}

#[test]
fn a_loop_is_entered_twice() {
    let text = "int a[300]; void fill(int *p) { for (int i = 0; i < 100; i++) p[i] = 1; }
        int main(void) { fill(a); fill(a + 100); if ($) reach_error(); }";
    check(text, "a[200]", &["a[50]", "a[150]"]);
}

#[test]
fn a_pointer_changes_its_object() {
    let text = "char a[10], b[$];
        int main(void) { char *p = a; for (int i = 0; i < 1000; i++) { p[9] = 1; if (i == 700) p = b; } }";
    check(text, "10", &["9"]);
}
