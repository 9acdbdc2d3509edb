// SPDX-License-Identifier: Apache-2.0
//! What one segment writes, finds or guesses reaches the others, and only those are analysed again.

use std::collections::BTreeSet;

use algo_absint::{PRECISE, Precision};

use crate::{SEGMENTED, analyse, lines_left_by, open_lines};

/// A program whose functions `first` and `second` have these bodies, in lines 2 and 3. Each does something
/// only once `gate` has grown, which takes `delay` rounds. So both are then stale.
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
/// stays open. Tries both orders of the two, with and without segments.
fn stays_open(declarations: &str, writer: &str, reader: &str) {
    for delay in 0..3 {
        for (first, second, line) in [(writer, reader, 3), (reader, writer, 2)] {
            let text = program(declarations, first, second, delay);
            let open = open_lines(&text, SEGMENTED);
            assert_eq!(open, BTreeSet::from([line]), "{text}");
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

#[test]
fn pool_that_one_unit_divides() {
    let declarations = "char pool[71]; int at, table[4]; void set(int *p) { *p = 1; }";
    stays_open(declarations, "set((int *)((uintptr_t)pool + 7 & ~7ul)); at = 4;", "table[at] = 1;");
}

/// Each round sets the flags of one more variable, which the long rest of `main` does not read.
#[test]
fn flags_pass_through_code_that_does_not_read_them() {
    // These stores evict the cells of the variables, whose values change in each round too.
    let stores: String = (0..64).map(|at| format!("others[{at}] = 2;")).collect();
    let branches = "if (nondet_int()) table[nondet_int() & 3] = 1;".repeat(100);
    let rest = format!("{stores} {branches} return others[nondet_int() & 63];");
    let text = program("int table[4], others[64];", "", "", 12);
    let text = text.replace("= 1; } }", &format!("= 1; }} {rest} }}"));
    let [resumed, repeated] = [0, u64::MAX].map(|resumed_unit| {
        let (program, analyser) = analyse(&text, Precision { resumed_unit, ..SEGMENTED });
        assert!(lines_left_by(&program, &analyser).is_empty());
        analyser.steps()
    });
    assert!(2 * resumed < repeated, "{resumed} against {repeated} steps");
}
