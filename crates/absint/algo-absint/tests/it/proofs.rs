// SPDX-License-Identifier: Apache-2.0
//! Idioms that are proved for any length, and their faulty twins that are not.

use std::sync::Arc;

use algo_absint::{Analyser, PRECISIONS};
use cfa::{Category, MachineModel, Property};
use cpa_core::Cx;

/// Asserts that a program is proved with `safe` in place of `@`, and is not proved with `faulty`,
/// under ILP32 and LP64. `body` runs in `main`, with an array `a` and a terminated string `s` of
/// `n` elements each.
fn check(functions: &str, body: &str, safe: &str, faulty: &str) {
    let text = format!(
        "{functions} int main(void) {{ int n = nondet_int(); __VERIFIER_assume(0 < n && n < 30000);
           int *a = malloc(n * sizeof *a); char *s = malloc(n); s[n - 1] = 0; {body} }}"
    );
    for machine in [MachineModel::ILP32, MachineModel::LP64] {
        let is_proved = |hole| {
            let program = crate::load(&text.replace('@', hole), &Category::DEFAULT, machine);
            let program = Arc::new(program);
            let mut analyser =
                Analyser::with_domain(cpa_memory::MemoryDomain::of(&program.checked));
            for &precision in &PRECISIONS {
                analyser.refine(&Cx::unlimited(), precision).unwrap();
            }
            let feasible = analyser.feasible(&program);
            !program
                .targets(&Property::of(&Category::DEFAULT))
                .iter()
                .any(|&node| feasible.reaches(&program, node))
        };
        assert_eq!([safe, faulty].map(is_proved), [true, false], "{machine}: {body}");
    }
}

#[test]
fn pointer_to_the_end() {
    check("", "for (int *p = a; p != a + n @; p++) *p = 0;", "", "+ 1");
}

#[test]
fn unsigned_countdown() {
    check("", "for (unsigned long i = n; i-- > 0;) a[i @] = 0;", "", "+ 1");
}

#[test]
fn product_after_a_test_by_division() {
    check("", "int m = nondet_int(); if (m > 0 && m @ <= 2147483647 / n) n *= m;", "", "- 1");
}

#[test]
fn variable_stride() {
    let body = "int step = nondet_int(); if (step < 3 || step > 4) return 0;
        int size = n * step; char *p = malloc(size);
        for (int i = 0; i < size; i += step) { p[i + 2] = 0; if (step @ 4) p[i + 3] = 0; }";
    check("", body, "==", "<=");
}

#[test]
fn stride() {
    check("", "for (int i = 0; i @ < n; i += 2) a[i] = a[i + 1];", "+ 1", "");
}

#[test]
fn filter_in_place() {
    check("", "for (int i = 0, j = 0; i < n; i++) if (a[i]) a[@] = a[i];", "j++", "++j");
}

#[test]
fn reversal() {
    check("", "for (int i = 0, j = n @; i < j; i++, j--) a[i] = a[j];", "- 1", "");
}

#[test]
fn insertion_sort() {
    check(
        "",
        "for (int i = 1; i < n; i++) for (int j = i; j @ 0 && a[j - 1] > a[j]; j--) a[j] = a[j - 1];",
        ">",
        ">=",
    );
}

#[test]
fn row_major_matrix() {
    let body = "int w = nondet_int(); __VERIFIER_assume(0 < w && w < 9000); int *m = malloc(n * w * sizeof *m);
        for (int i = 0; i < n; i++) for (int j = 0; j @ w; j++) m[i * w + j] = 0;";
    check("", body, "<", "<=");
}

#[test]
fn escapes_in_a_string() {
    check("", "while (*s) s += *s == 92 @ ? 2 : 1;", "&& s[1]", "");
}

#[test]
fn comparison_of_strings() {
    check("", "const char *t = \"keyword\"; while (*s == *t @) s++, t++;", "&& *s", "");
}

#[test]
fn lookup_table() {
    check(
        "char next[4] = {1, 2, 3, @};",
        "int state = 0; while (n--) state = next[state];",
        "0",
        "4",
    );
}

#[test]
fn recursion() {
    let functions = "void fill(int *a, int low, int high) { if (low >= high) return;
        int middle = (low + high) / 2; a[middle] = 0; fill(a, low, middle); fill(a, middle + 1, high); }";
    check(functions, "fill(a, 0, n @);", "", "+ 1");
}

#[test]
fn buffer_that_grows() {
    let body = "for (int used = 0; nondet_int() && n < 100000; used++) {
        if (used @ n) a = malloc((n *= 2) * sizeof *a); a[used] = 0; }";
    check("", body, "==", ">");
}

/// C code with nested loops, which makes a function too costly to be inlined.
const LOOPS: &str = "while (nondet_int()) while (nondet_int()) while (nondet_int())
    while (nondet_int()) while (nondet_int()) while (nondet_int()) {}";

/// Like `check`, where `LOOPS` in the functions stands for nested loops.
fn check_summarised(functions: &str, body: &str, safe: &str, faulty: &str) {
    check(&functions.replace("LOOPS", LOOPS), body, safe, faulty);
}

#[test]
fn summary_relates_its_result_to_its_arguments() {
    let functions = "int last(int n) { LOOPS return n - @; }";
    check_summarised(functions, "a[last(n)] = 0; last(7); s[last(n)] = 0;", "1", "0");
}

#[test]
fn summary_keeps_what_it_does_not_write() {
    let functions = "void set(int *p) { LOOPS *p = 1 << 20; }";
    let body = "int v[2] = {0, 0}; set(v + @); set(v + 1); a[v[0]] = 0;";
    check_summarised(functions, body, "1", "0");
}

#[test]
fn write_within_a_loop_of_a_summary() {
    let functions = "void scribble(char *s, int n) { LOOPS while (nondet_int()) s[n - 1] = @; }";
    let body = "char t[4]; t[3] = nondet_int(); scribble(t, 4); scribble(s, n); while (*s) s++;";
    check_summarised(functions, body, "0", "nondet_int()");
}

#[test]
fn undefined_function_writes_a_local_of_a_caller() {
    let functions = "void unknown(int *); void pass(int *p) { LOOPS unknown(p); }";
    check_summarised(functions, "int i = 0, j = 0; pass(&@); a[i] = 0;", "j", "i");
}

#[test]
fn summary_that_frees() {
    let functions = "void release(void *p) { LOOPS free(p); }";
    check_summarised(functions, "release(@); a[0] = 0;", "s", "a");
}

#[test]
fn older_object_of_an_allocation_site() {
    let body = "int *old = a; while (nondet_int()) { free(old); old = a = malloc(4); @ } *a = 0;";
    check("", body, "", "free(old); old = 0;");
}

#[test]
fn initialised_part_of_an_array() {
    let body = "int **t = malloc(n * sizeof *t); for (int i = 0; i < n @; i++) t[i] = malloc(8);
        int k = nondet_int(); if (0 <= k && k < n) t[k][1] = 0;";
    check("", body, "", "- 1");
}

#[test]
fn buffer_that_is_allocated_on_demand() {
    let body = "char *b = 0; unsigned long size = 0, used = 0; while (nondet_int()) {
        if (nondet_int() && !size) b = malloc(size = 16); if (used < size @) b[used++] = 0; }";
    check("", body, "", "+ 1");
}

#[test]
fn state_machine() {
    let body =
        "struct { int state, at, end; } m = {0}, *p = &m; while (nondet_int()) switch (p->state) {
        case 0: p->at = 0; p->end = nondet_int(); p->state = 1; break;
        case 1: p->state = 0 < p->end && p->end <= n ? 2 : @; break;
        case 2: a[p->at++] = 0; if (p->at == p->end) p->state = 3; break;
        case 3: p->state = 0; }";
    check("", body, "3", "2");
}

#[test]
fn bit_field_beside_one_that_changes() {
    let body = "struct { unsigned index : 4, count : 12, flag : 1; } b = {0}, *p = &b;
        while (nondet_int()) p->@ = nondet_int(); a[p->index] = 0;";
    check("", body, "count", "index");
}

#[test]
fn length_of_a_string() {
    let functions = "unsigned long strlen(const char *); char *strcpy(char *, const char *);";
    check(functions, "strcpy(malloc(strlen(s) @), s);", "+ 1", "");
}

#[test]
fn quotient_of_a_guarded_float() {
    let functions = "float nondet_float(void);";
    check(functions, "float x = nondet_float(); if (x > @) n = 1000 / x;", "0.001f", "0");
}
