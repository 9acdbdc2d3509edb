// SPDX-License-Identifier: Apache-2.0
//! An operation that is not understood leaves its own line open, and those that use its values.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::folder::Folder;

/// A list whose proof needs to know what all stores of the program do. It takes one line.
const LIST: &str = "struct item { struct item *next; int kind; } *items; unsigned counts[4]; \
    void *malloc(unsigned long); int getchar(void); \
    void count(void) { \
      struct item *new; \
      for (int c; (c = getchar()) > 0 && (new = malloc(sizeof *new)); items = new) new->kind = c & 3, new->next = items; \
      for (struct item *it = items; it; it = it->next) counts[it->kind]++; \
    }\n";

fn output(program: &str, arguments: &[&str]) -> String {
    let arguments = [&["--64", "--preset", "absint"], arguments].concat();
    String::from_utf8(Folder::with_program(program).run(&[], &arguments).stdout).unwrap()
}

/// Asserts that exactly the lines of `program` that are marked `OPEN` are not decided, beside the list.
fn assert_open_lines(program: &str) {
    let program = format!("{LIST}{program}");
    let result: Value = serde_json::from_str(&output(&program, &["--json"])).unwrap();
    let causes = result["causes"].as_array().unwrap().iter();
    let open = causes.flat_map(|cause| cause["lines"].as_array().unwrap());
    let open = BTreeSet::from_iter(open.map(|it| it["line"].as_u64().unwrap()));
    let marked = (1..).zip(program.lines()).filter(|(_, line)| line.ends_with("// OPEN"));
    assert_eq!(open, marked.map(|it| it.0).collect(), "{:#}", result["causes"]);
}

#[test]
fn a_reserved_name_of_a_library_is_an_ordinary_one() {
    assert_open_lines("int __pack_init(int); int main(void) { __pack_init(2); count(); }");
}

#[test]
fn an_alternate_stack_withholds_no_proof_beside_a_jump() {
    assert_open_lines(
        "#include <setjmp.h>
#include <signal.h>
static char spare[65536];
static jmp_buf out;
static void leave(void) { longjmp(out, 1); }
void (*hook)(void) = leave;
int main(void) {
  stack_t stack = {.ss_sp = spare, .ss_size = sizeof spare};
  sigaltstack(&stack, 0); // OPEN
  if (!setjmp(out)) count();
}",
    );
}

#[test]
fn protected_pages_concern_the_writes_to_their_block() {
    assert_open_lines(
        "#include <stdlib.h>
#include <sys/mman.h>
int main(void) {
  char *page = aligned_alloc(4096, 4096);
  if (!page) return 1;
  page[0] = 1;
  mprotect(page, 4096, PROT_READ); // OPEN
  count();
  if (page[0] == 7)
    page[1] = 2; // OPEN
}",
    );
}

#[test]
fn glob_calls_its_directory_functions_only_meanwhile() {
    assert_open_lines(
        "#define _GNU_SOURCE
#include <glob.h>
static int depth, levels[4];
static void *open_folder(const char *name) { depth = 9; return 0; }
int main(void) {
  glob_t found = {.gl_opendir = open_folder};
  glob(\"*\", GLOB_ALTDIRFUNC, 0, &found); // OPEN
  count();
  levels[depth] = 1; // OPEN
}",
    );
}

#[test]
fn a_call_with_a_list_of_arguments_may_write_to_each() {
    assert_open_lines(
        "#include <stdarg.h>
#include <wchar.h>
static void scan(const wchar_t *format, ...) {
  va_list list;
  va_start(list, format);
  vswscanf(L\"7\", format, list); // OPEN
  va_end(list);
}
int main(void) {
  int index = 0;
  scan(L\"%d\", &index);
  return counts[index]; // OPEN
}",
    );
}

#[test]
fn a_call_may_write_through_a_constant_structure() {
    assert_open_lines(
        "#include <sys/ioctl.h>
static int answer;
static const struct { int *to; } request = {&answer};
int main(void) {
  ioctl(0, 0x12345678, &request); // OPEN
  return counts[answer]; // OPEN
}",
    );
}

#[test]
fn a_call_may_write_through_a_member_that_the_program_never_reads() {
    assert_open_lines(
        "#include <sys/ioctl.h>
int main(void) {
  int answer = 0, **request = malloc(sizeof *request);
  if (!request) return 1;
  *request = &answer;
  ioctl(0, 0x12345678, request); // OPEN
  return counts[answer]; // OPEN
}",
    );
}

#[test]
fn a_check_that_always_fails_takes_back_no_proof() {
    let program = "#include <stdio.h>
char name[64];
int table[4];
void ask(int start) { int end = start + 64; name[end - start] = 0; }
void use(int index) { table[index & 3] = 1; }
int main(void) { ask(getchar() & 127); use(getchar()); }";
    let text = output(program, &["--verbose"]);
    assert!(text.contains("p.c:5:23: proved [out-of-bounds-write]"), "{text}");
}

#[test]
fn indexed_accesses_are_counted_apart_and_listed_first() {
    let sums = "  sum += input();\n".repeat(7);
    let program = format!(
        "int input(void), sum, table[4];\nint main(void) {{\n{sums}  table[input()] = 0;\n  table[input() & 3] = 0;\n}}"
    );
    let text = output(&program, &["--list-open"]);
    assert!(
        text.contains("with indexed accesses or copies: 1 of 2 proved (50 %), 1 open"),
        "{text}"
    );
    let first = text.lines().find(|line| line.contains(": unknown ["));
    assert!(first.is_some_and(|line| line.contains("`table[input()]`")), "{text}");
}

#[test]
fn the_explanation_names_the_first_wild_store() {
    let main = "int *foreign(void);\nint main(void) { count();\n  *foreign() = 1;\n}";
    let text = output(&format!("{LIST}{main}"), &["--explain-unknown"]);
    let (_, spills) = text.split_once("were first lost at:\n").expect(&text);
    assert!(spills.trim_start().starts_with("p.c:4:3: a store through a pointer"), "{text}");
}
