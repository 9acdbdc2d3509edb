// SPDX-License-Identifier: Apache-2.0
//! Idioms that are proved for any length, and their faulty twins that are not.

use algo_absint::{Analyser, PRECISIONS};
use cfa::{Category, MachineModel, Property};
use cpa_core::Cx;

/// `@` in the code is replaced by `safe`, and then by `faulty`.
fn check(functions: &str, body: &str, safe: &str, faulty: &str) {
    let text = format!(
        "{functions} int main(void) {{ int n = nondet_int(); __VERIFIER_assume(0 < n && n < 30000);
           int *a = malloc(n * sizeof *a); char *s = malloc(n); s[n - 1] = 0; {body} }}"
    );
    for machine in [MachineModel::Ilp32, MachineModel::Lp64] {
        let is_proved = |hole| {
            let program = crate::load(&text.replace('@', hole), &Category::DEFAULT, machine);
            let program = std::sync::Arc::new(program);
            let mut analyser = Analyser::new(&program).unwrap();
            for &precision in &PRECISIONS[..7] {
                analyser.refine(&Cx::unlimited(), precision).unwrap();
            }
            let feasible = analyser.feasible();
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
