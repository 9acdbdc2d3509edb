// SPDX-License-Identifier: Apache-2.0
//! Compares the lines that abstract interpretation leaves open with those that a program marks.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::folder::Folder;

/// A list whose proof needs to know what all stores of the program do. It takes one line.
pub(crate) const LIST: &str = "struct item { struct item *next; int kind; } *items; unsigned counts[4]; \
    void *malloc(unsigned long); int getchar(void); \
    void count(void) { \
      struct item *new; \
      for (int c; (c = getchar()) > 0 && (new = malloc(sizeof *new)); items = new) new->kind = c & 3, new->next = items; \
      for (struct item *it = items; it; it = it->next) counts[it->kind]++; \
    }\n";

pub(crate) fn output(program: &str, arguments: &[&str]) -> String {
    let arguments = [&["--64", "--preset", "absint"], arguments].concat();
    String::from_utf8(Folder::with_program(program).run(&[], &arguments).stdout).unwrap()
}

/// Asserts that exactly the lines of `program` that are marked `OPEN` are not decided, beside the list.
pub(crate) fn assert_open_lines(program: &str) {
    let program = format!("{LIST}{program}");
    let result: Value = serde_json::from_str(&output(&program, &["--json"])).unwrap();
    let causes = result["causes"].as_array().unwrap().iter();
    let open = causes.flat_map(|cause| cause["lines"].as_array().unwrap());
    let open = BTreeSet::from_iter(open.map(|it| it["line"].as_u64().unwrap()));
    let marked = (1..).zip(program.lines()).filter(|(_, line)| line.ends_with("// OPEN"));
    assert_eq!(open, marked.map(|it| it.0).collect(), "{:#}", result["causes"]);
}
