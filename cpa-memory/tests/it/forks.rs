// SPDX-License-Identifier: Apache-2.0
//! What one fork writes, finds or guesses reaches the units of the others.

use std::collections::BTreeSet;

use algo_absint::{PRECISE, Precision};

use crate::{open_lines, open_lines_with_forks, three_workers};

/// A program whose functions `first` and `second` have these bodies, in lines 2 and 3. Each does something
/// only once `gate` has grown, which takes `delay` rounds. So both are then stale, and in different forks.
fn program(declarations: &str, first: &str, second: &str, delay: usize) -> String {
    let chain: String = (0..delay).map(|at| format!("int g{at}; ")).collect();
    let step = |at: usize| format!("void step{at}(void) {{ g{at} = g{}; }} ", at + 1);
    let steps: String = (0..delay).map(step).collect();
    let calls: String = (0..delay).map(|at| format!("step{at}(); ")).collect();
    format!(
        "{declarations} {chain} int g{delay}; {steps}
         void first(void) {{ if (g0) {{ {first} }} }}
         void second(void) {{ if (g0) {{ {second} }} }}
         int main(void) {{ while (nondet_int()) {{ first(); second(); {calls} g{delay} = 1; }} }}"
    )
}

/// Asserts that exactly the line of the C code `reader`, which fails only because of `writer`,
/// stays open. Tries both orders of the two, with and without forks and worker threads.
fn stays_open(declarations: &str, writer: &str, reader: &str) {
    for delay in 0..3 {
        for (first, second, line) in [(writer, reader, 3), (reader, writer, 2)] {
            let text = program(declarations, first, second, delay);
            let open = open_lines_with_forks(&text, None);
            assert_eq!(open, BTreeSet::from([line]), "{text}");
            assert_eq!(open_lines_with_forks(&text, Some(three_workers())), open);
            assert_eq!(open_lines(&text, Precision { inlined: 0, ..PRECISE }), open);
        }
    }
}

#[test]
fn invariant_of_a_field() {
    stays_open("int at, table[4];", "at = 4;", "table[at] = 1;");
}

#[test]
fn field_that_overlaps_a_new_one() {
    let declarations = "union { long whole; int halves[2]; } both; int table[4];";
    stays_open(declarations, "both.whole = -1;", "table[both.halves[1]] = 1;");
}

#[test]
fn new_class() {
    stays_open("char *text;", "text = malloc(2);", "if (text) text[2] = 0;");
}

#[test]
fn release() {
    stays_open("char *text;", "text = malloc(2); free(text);", "if (text) text[1] = 0;");
}

#[test]
fn entry_of_a_common_callee() {
    let declarations = "int table[4]; int same(int at) { return at; }";
    stays_open(declarations, "table[same(1) & 1] = 1;", "table[same(4)] = 1;");
}

#[test]
fn extent_of_an_array() {
    let declarations = "int values[8], table[4];";
    stays_open(
        declarations,
        "values[nondet_int() & 7] = 4;",
        "table[values[nondet_int() & 1]] = 1;",
    );
}

/// A fault is still reported if it is caused in a fork that divides a pool. Such a fork cannot be
/// merged, and must leave no unit for its part behind.
#[test]
fn pool_that_one_fork_divides() {
    let declarations = "char pool[71]; int at, table[4]; void set(int *p) { *p = 1; }";
    stays_open(declarations, "set((int *)((uintptr_t)pool + 7 & ~7ul)); at = 4;", "table[at] = 1;");
}
