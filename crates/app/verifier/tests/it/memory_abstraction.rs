// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction in the `-la` presets: it proves safe programs, and none of their unsafe variants.

use std::collections::BTreeSet;

use cfa::{Category, MachineModel, Options, Property};
use cpa_core::{Cx, Verdict};
use loopabs::Augmented;

use crate::{HEADER, config, load_module, loop_task};

const PRELUDE: &str = "
void *malloc(__typeof__(sizeof 0));
void free(void *);
";

/// Analyses only the memory abstraction of a program.
fn verdict(text: &str, machine: MachineModel, checks: &[Category]) -> Verdict {
    let faults = checks.iter().copied().flat_map(Category::faults).collect();
    let property = Property { faults, ..Property::default_errors() };
    let options = Options {
        machine,
        loop_sites: true,
        faults: property.faults.clone(),
        ..Options::default()
    };
    let loaded = load_module(&format!("{HEADER}{PRELUDE}{text}"), &options);
    let (program, lowered) = (loaded.program(), loaded.lowered().unwrap());
    let grafted =
        Augmented::with_guesses(program, lowered, |_| true, &BTreeSet::new()).unwrap().program;
    assert_eq!(cfa::verify::verify(&grafted), Ok(()));
    assert_eq!(
        grafted.loops.heads.len() + program.loop_sites.sites.len(),
        program.loops.heads.len()
    );

    let config = config("bmc-la", &[("loopabs.strategies", "m"), ("loopabs.fallback", "false")]);
    let mut analysis = verifier::engines::build(&loop_task(&loaded, &property, config)).unwrap();
    analysis.run(&mut Cx::unlimited()).verdict().clone()
}

/// Asserts that memory abstraction proves `text` with `safe` in place of `$`, and does not prove it
/// with any of `bugs` there.
fn check(text: &str, safe: &str, bugs: &[&str]) {
    let mut runs = vec![
        (MachineModel::ILP32, &Category::DEFAULT[..]),
        (MachineModel::LP64, &Category::DEFAULT),
    ];
    if text.contains("reach_error") {
        runs.push((MachineModel::LP64, &[]));
    }
    for (machine, checks) in runs {
        let verdict = |part| verdict(&text.replace('$', part), machine, checks);
        assert_eq!(verdict(safe), Verdict::True, "{safe}");
        for &bug in bugs {
            assert_ne!(verdict(bug), Verdict::True, "{bug}");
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
fn a_written_array_gets_any_contents() {
    let text = "struct { int a[1000], n; } s; int b[10], c[1000]; void *memcpy(void *, const void *, __typeof__(sizeof 0));
        int main(void) { for (int i = 10; i < 990; i++) s.a[i] = 1; if ($) reach_error(); }";
    check(
        text,
        "s.n || b[0]",
        &["s.a[10]", "s.a[500]", "s.a[989]", "((int *)memcpy(c, s.a, 4000))[500]"],
    );
    let text = "int a[1000], b[10];
        int main(void) { int *p = a + 990; do *--p = 1; while (p != a + 10); if ($) reach_error(); }";
    check(text, "b[0]", &["a[11]", "a[989]"]);
}

#[test]
fn an_iteration_sees_the_stores_of_earlier_ones() {
    let text = "int a[1000], b[1000];
        int main(void) { for (int i = 0; i < 999; i++) { if ($ == 700) reach_error(); a[i] = i; } }";
    check(text, "b[i]", &["a[i / 2 + 350]", "a[i ? i - 1 : 0]"]);
}

#[test]
fn pointers_may_alias() {
    let text = "void run(unsigned *n, unsigned *m) { for (int i = 0; i < 100; i++) { ++*n; ++*m; } }
        int main(void) { unsigned x = 0, y = 0; run(&x, $); if (x != 100) reach_error(); return y; }";
    check(text, "&y", &["&x", "__VERIFIER_nondet_int() ? &x : &y"]);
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
fn loops_are_nested() {
    let text = "int a[100][50];
        int main(void) { for (int i = 0; i < 100; i++) for (int j = 0; j < 50; j++) a[i][j] = 1; if ($) reach_error(); }";
    check(text, "0", &["a[70][30]"]);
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
    let text =
        "int a[100], b[100], c[1]; void fill(int *p) { for (int i = 0; i < 100; i++) p[i] = 1; }
        int main(void) { fill(a); fill(b); if ($) reach_error(); }";
    check(text, "c[0]", &["a[50]", "b[50]"]);
}

#[test]
fn nothing_that_a_loop_writes_is_missed() {
    let text = "int x, y, *q = &x, *all[2] = {&x, &x}; void fill(int *);
        int count(void) { static int n; return ++n; }
        int *pick(int i) { return i == 700 ? &y : &x; }
        int main(void) { int *p = &x, *none = 0;
          for (int i = 0; i < 1000; i++) { int own[2] = {i, i}; x = own[i & 1]; if (i == 700) { $; } }
          *p = *q = *all[0] = 1; if (none) *none = 1;
          if (y || count() == 2) reach_error(); }";
    let bugs =
        ["p = &y", "q = &y", "none = &y", "all[i & 1] = &y", "*pick(i) = 1", "count()", "fill(&y)"];
    check(text, "", &bugs);
}

#[test]
fn a_loop_of_goto_is_abstracted() {
    let text = "int main(void) { static int a[1000]; int i = 0;
        again: a[i] = i; i++; if ($) goto again; }";
    check(text, "i < 1000", &["i <= 1000", "i != 1001"]);
}

#[test]
fn loops_of_goto_may_begin_at_their_tests_and_be_nested() {
    let text = "int main(void) { static int a[500][700]; int i = 0, j;
        goto outer_test;
        outer: j = 0;
        goto inner_test;
        inner: a[i][j] = 1; j++;
        inner_test: if (j < 700) goto inner;
        i++;
        outer_test: if ($) goto outer; }";
    check(text, "i < 500", &["i <= 500", "1"]);
}
