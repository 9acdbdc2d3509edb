// SPDX-License-Identifier: Apache-2.0
//! Multidimensional arrays, nested or manually flattened, with unsafe mutants.

use crate::proofs::{HEAD, right_and_wrong};
use crate::proved;

#[test]
fn row_major_flattening() {
    let body = "int t[30][40]; int c = __VERIFIER_nondet_int(); for (int i = 0; i < 30; i++) for (int j = 0; j < 40; j++) t[i][j] = c - j;
        for (int i = 0; i < 30; i++) for (int j = 0; j < 40; j++) check(t[i][j] == c - j);";
    right_and_wrong(body, "c - j);", "c - i);");
    right_and_wrong(body, "j < 40; j++) t", "j < 39; j++) t");
}

#[test]
fn matrices_may_be_filled_column_by_column() {
    let body = "int t[30][40]; int c = __VERIFIER_nondet_int(); for (int j = 0; j < 40; j++) for (int i = 0; i < 30; i++) t[i][j] = c - j;
        for (int i = 0; i < 30; i++) for (int j = 0; j < 40; j++) check(t[i][j] == c - j);";
    right_and_wrong(body, "c - j);", "c - i);");
    right_and_wrong(body, "j < 40; j++) for", "j < 39; j++) for");
    right_and_wrong(body, "i < 30; i++) t", "i < 29; i++) t");
    // A part of each column.
    let part = "int t[30][40]; for (int i = 0; i < 30; i++) for (int j = 0; j < 40; j++) t[i][j] = 1;
        for (int j = 5; j < 40; j++) for (int i = 10; i < 30; i++) t[i][j] = 2;
        for (int i = 0; i < 30; i++) for (int j = 0; j < 40; j++) check(t[i][j] == (i < 10 || j < 5 ? 1 : 2));";
    right_and_wrong(part, "i < 10 ||", "i < 11 ||");
    right_and_wrong(part, "int j = 5", "int j = 4");
    // Where columns overlap, the later one wins.
    let longer =
        "int t[1200]; for (int j = 0; j < 50; j++) for (int i = 0; i < 20; i++) t[40 * i + j] = j;
        for (int i = 0; i < 20; i++) for (int j = 0; j < 40; j++) check(t[40 * i + j] >= 0);";
    let same = longer.replace(">= 0", "== j");
    assert!(!proved(&format!("{HEAD} int main(void) {{ {same} return 0; }}")));
    let before =
        "int t[30][40]; for (int j = 0; j < 40; j++) for (int i = 0; i <= j % 30; i++) t[i][j] = j;
        for (int i = 0; i < 30; i++) for (int j = 0; j < 40; j++) check(t[i][j] == j);";
    assert!(!proved(&format!("{HEAD} int main(void) {{ {before} return 0; }}")));
}

#[test]
fn matrices_may_be_transposed() {
    let body = "static int s[60][60]; static int t[60][60]; for (int i = 0; i < 60; i++) for (int j = 0; j < 60; j++) s[i][j] = __VERIFIER_nondet_int();
        for (int i = 0; i < 60; i++) for (int j = 0; j < 60; j++) t[j][i] = s[i][j];
        for (int i = 0; i < 60; i++) for (int j = 0; j < 60; j++) check(t[i][j] == s[j][i]);";
    right_and_wrong(body, "== s[j][i]", "== s[i][j]");
    right_and_wrong(body, "t[j][i]", "t[j][59 - i]");
}

#[test]
fn matrices_may_have_rows_of_any_length() {
    let begin = "int n = __VERIFIER_nondet_int(); int k = __VERIFIER_nondet_int(); if (n < 1 || k < 1 || n > 500 || k > 500) return 0;";
    let transposed = format!(
        "{begin} int t[n][k]; int u[k][n]; for (int i = 0; i < n; i++) for (int j = 0; j < k; j++) t[i][j] = 3 * i - j;
        for (int i = 0; i < n; i++) for (int j = 0; j < k; j++) u[j][i] = t[i][j];
        for (int i = 0; i < k; i++) for (int j = 0; j < n; j++) check(u[i][j] == 3 * j - i);"
    );
    right_and_wrong(&transposed, "u[j][i] = t[i][j]", "u[j][i] = t[i][0]");
    right_and_wrong(&transposed, "3 * j - i", "3 * i - j");
    // A row more, and a column that is in the next row.
    right_and_wrong(&transposed, "int j = 0; j < n; j++) check", "int j = 0; j <= n; j++) check");
    let cube = format!(
        "{begin} int t[n][k][2]; for (int i = 0; i < n; i++) for (int j = 0; j < k; j++) t[i][j][1] = i + j;
        int i = __VERIFIER_nondet_int(); int j = __VERIFIER_nondet_int();
        if (i >= 0 && i < n && j >= 0 && j < k) check(t[i][j][1] == i + j);"
    );
    right_and_wrong(&cube, "check(t[i][j][1]", "check(t[i][j][0]");
    right_and_wrong(&cube, "j >= 0 && j < k) check", "j >= 0 && j <= k) check");
}

/// Tests proofs about matrices on the heap that are indexed by hand, as in `t[i * k + j]`, also in
/// callees.
#[test]
fn matrices_may_lie_in_objects_of_the_heap() {
    let begin = "int n = __VERIFIER_nondet_int(); int k = __VERIFIER_nondet_int(); if (n < 1 || k < 1 || n > 500 || k > 500) return 0;";
    let transposed = format!(
        "{begin} int *t = malloc(n * k * sizeof(int)); int *u = malloc(sizeof(int) * k * n);
        for (int i = 0; i < n; i++) for (int j = 0; j < k; j++) t[i * k + j] = 3 * i - j;
        for (int i = 0; i < n; i++) for (int j = 0; j < k; j++) u[j * n + i] = t[i * k + j];
        for (int i = 0; i < k; i++) for (int j = 0; j < n; j++) check(u[i * n + j] == 3 * j - i);"
    );
    right_and_wrong(&transposed, "= t[i * k + j]", "= t[i * k]");
    right_and_wrong(&transposed, "3 * j - i", "3 * i - j");
    right_and_wrong(&transposed, "int j = 0; j < n; j++) check", "int j = 0; j <= n; j++) check");
    let cleared = format!(
        "{begin} int *t = calloc(n * k, sizeof(int)); for (int i = 0; i < n; i++) t[i * k] = i;
        int i = __VERIFIER_nondet_int(); int j = __VERIFIER_nondet_int();
        if (i >= 0 && i < n && j > 0 && j < k) check(t[i * k + j] == 0);"
    );
    right_and_wrong(&cleared, "j > 0", "j >= 0");
    right_and_wrong(&cleared, "calloc(n * k, sizeof(int))", "malloc(n * k * sizeof(int))");
    // A flat traversal has no row structure.
    let flat = format!(
        "{begin} int *t = malloc(sizeof(int) * n * n); for (int i = 0; i < n * n; i++) t[i] = 2 * i;
        for (int i = 0; i < n * n; i++) check(t[i] == 2 * i);"
    );
    right_and_wrong(&flat, "== 2 * i", "== 3 * i");
    let of_functions = |row: &str| {
        format!(
            "{HEAD} void fill(int *t, int h, int w) {{ for (int y = 0; y < h; y++) for (int x = 0; x < w; x++) t[{row} + x] = x - y; }}
            int main(void) {{ {begin} int *t = malloc(4 * n * k); fill(t, n, k);
            for (int i = 0; i < n; i++) for (int j = 0; j < k; j++) check(t[i * k + j] == j - i); return 0; }}"
        )
    };
    assert!(proved(&of_functions("y * w")));
    assert!(!proved(&of_functions("y * h")));
}

#[test]
fn matrices_may_be_filled_from_their_ends() {
    let begin =
        "int n = __VERIFIER_nondet_int(); if (n < 1 || n > 500) return 0; int t[n][n]; int u[n][n];
        for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) t[i][j] = __VERIFIER_nondet_int();
        for (int i = 0; i < n; i++) for (int j = 0; j < n; j++)";
    let end = "for (int i = 0; i < n; i++) for (int j = 0; j < n; j++)";
    let rows =
        format!("{begin} u[n - 1 - i][j] = t[i][j]; {end} check(u[i][j] == t[n - 1 - i][j]);");
    right_and_wrong(&rows, "== t[n - 1 - i][j]", "== t[i][j]");
    right_and_wrong(&rows, "j++) u[n - 1 - i][j] =", "j++) u[n - 1 - i][i] =");
    let columns =
        format!("{begin} u[i][n - 1 - j] = t[i][j]; {end} check(u[i][j] == t[i][n - 1 - j]);");
    right_and_wrong(&columns, "== t[i][n - 1 - j]", "== t[i][j]");
    let turned = "static int s[60][60]; static int t[60][60];
        for (int i = 0; i < 60; i++) for (int j = 0; j < 60; j++) s[i][j] = __VERIFIER_nondet_int();
        for (int i = 0; i < 60; i++) for (int j = 0; j < 60; j++) t[j][59 - i] = s[i][j];
        for (int i = 0; i < 60; i++) for (int j = 0; j < 60; j++) check(t[i][j] == s[59 - j][i]);";
    right_and_wrong(turned, "== s[59 - j][i]", "== s[j][i]");
    right_and_wrong(turned, "t[j][59 - i]", "t[59 - j][59 - i]");
    let turned =
        format!("{begin} u[j][n - 1 - i] = t[i][j]; {end} check(u[i][j] == t[n - 1 - j][i]);");
    right_and_wrong(&turned, "== t[n - 1 - j][i]", "== t[j][i]");
    // Only a suffix of each row is written.
    let part = "int n = __VERIFIER_nondet_int(); if (n < 2 || n > 500) return 0; int t[n][n];
        for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) t[i][j] = 0;
        for (int i = 0; i < n; i++) for (int j = 0; j <= i; j++) t[i][n - 1 - j] = 1 + j;
        for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) check(t[i][j] == (n - 1 - j <= i ? n - j : 0));";
    right_and_wrong(part, "(n - 1 - j <= i", "(n - 1 - j < i");
    right_and_wrong(part, "? n - j :", "? n - 1 - j :");
}
