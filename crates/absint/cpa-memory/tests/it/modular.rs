// SPDX-License-Identifier: Apache-2.0
//! The modular pass, in which memory without a cell holds anything, and its anonymous objects.

use algo_absint::{MODULAR, Precision};

use crate::open_lines;

/// Asserts that the statement `last` is proved after `body` with `safe` in place of `@`, and is not
/// with `faulty`. The unknown pointers `p` and `q` are equal, and `p` has been accessed.
fn check(body: &str, last: &str, safe: &str, faulty: &str) {
    let text = format!(
        "int table[8], shared, *first, *second; \
         void nothing(void) {{}} void set(void) {{ *second = 9; }} void drop(void) {{ free(second); }} \
         void test(void) {{ int *p = first, *q = second, own[1]; *p = 1; {body}
         {last}
         }} int main(void) {{ first = second = nondet_int() ? malloc(4) : &shared; test(); }}"
    );
    let precision = Precision { inlined: 0, ..MODULAR };
    let is_open = |hole| open_lines(&text.replace('@', hole), precision).contains(&2);
    assert_eq!([safe, faulty].map(is_open), [false, true], "{body} {last}");
}

#[test]
fn an_access_proves_only_its_own_bytes() {
    check("", "p[@] = 0;", "0", "1");
}

#[test]
fn an_anonymous_object_may_be_any_other() {
    check("@ = 9;", "table[*p] = 0;", "own[0]", "*q");
    check("@ = 9;", "table[*p] = 0;", "own[0]", "shared");
    check("shared = own[0] = 1; *p = 9;", "table[@] = 0;", "own[0]", "shared");
    check("", "if (p == @) table[8] = 0;", "0", "&shared");
}

#[test]
fn a_call_has_the_effects_of_its_callee() {
    check("@();", "table[*p] = 0;", "nothing", "set");
    check("@();", "*p = 0;", "set", "drop");
}

#[test]
fn a_release_hits_all_aliases() {
    check("free(@);", "*p = 0;", "0", "q");
}

#[test]
fn a_function_gets_the_arguments_of_all_its_calls() {
    let text = "void fill(char *text, int n) { while (n-- > 0) text[n] = 1; }
        int main(void) { char a[4], b[9]; fill(a, 4); fill(b, @); }";
    let precision = Precision { inlined: 0, ..MODULAR };
    let is_open = |hole| open_lines(&text.replace('@', hole), precision).contains(&1);
    assert_eq!(["9", "10"].map(is_open), [false, true]);
}
