// SPDX-License-Identifier: Apache-2.0
//! A run without options: when it prints, when it ends, and what its last screen says.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use crate::folder::Folder;

/// No analysis decides the assertion, which needs a preimage of a hash. The division fails at once.
const UNDECIDABLE: &str = "#include <assert.h>
unsigned long input(void);
int main(void) {
  unsigned long hash = 100 / input();
  while (input()) for (int i = 0; i < 999; i++) hash = (hash * hash + 7) ^ (hash >> 29);
  assert(hash != 0x123456789abcdef1);
}
";

fn output(program: &str, arguments: &[&str]) -> String {
    String::from_utf8(Folder::with_program(program).run(&[], arguments).stdout).unwrap()
}

#[test]
fn the_whole_result_has_a_violation_while_the_run_goes_on() {
    let folder = Folder::with_program(UNDECIDABLE);
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command
        .args(["p.c", "--list-open", "--steplimit", "100G"])
        .current_dir(&*folder)
        .stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
    let first = lines.next().unwrap();
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(first.starts_with("error[division-by-zero]"), "{first}");
    assert!(lines.all(|line| !line.starts_with("Verification result")));
}

#[test]
fn a_run_without_limits_ends_and_says_how_to_get_more() {
    let text = output(&UNDECIDABLE.replace("100 / input()", "input() % 100"), &[]);
    assert!(text.contains("nothing has improved for a while; --timelimit"), "{text}");
}

#[test]
fn many_violations_fit_the_screen() {
    let divisions = "  sum ^= 1000u / input();\n".repeat(40);
    let program = format!("int input(void);\nint main(void) {{ int sum = 0;\n{divisions}}}");
    let text = output(&program, &[]);
    assert!(text.contains("40 violations; --list-open explains each:\n  p.c:3:"), "{text}");
    assert_eq!(text.lines().count(), 40, "{text}");
    assert_eq!(
        ["error[", "Next: ", "Note: "].map(|it| text.matches(it).count()),
        [1, 1, 0],
        "{text}"
    );
    let whole = output(&program, &["--list-open"]);
    assert_eq!(whole.matches("error[division-by-zero]").count(), 40);
}

#[test]
fn the_worst_violation_is_explained_although_it_is_found_last() {
    let program = "#include <stdio.h>\nint table[4];\nint main(void) {\n\
        int sum = getchar() + 2147483647;\nif (getchar() == 'x' && getchar() == 'y') table[getchar()] = sum;\n}";
    let text = output(program, &[]);
    assert!(
        text.starts_with("error[out-of-bounds-write]") && !text.contains("error[signed"),
        "{text}"
    );
    assert!(
        text.contains("\n  p.c:4:11: signed integer overflow in `getchar() + 2147483647`\n"),
        "{text}"
    );
}

#[test]
fn many_open_lines_are_summarised_by_their_places() {
    let function = |name: &str, lines: usize| {
        format!("void {name}(void) {{\n{}}}\n", "  sum ^= 1000u / input();\n".repeat(lines))
    };
    let functions = [function("a", 1), function("b", 5), function("c", 3), function("d", 2)];
    let main = "int main(void) { a(); b(); c(); d(); }";
    let program = format!("int input(void), sum;\n{}{main}", functions.concat());
    let text = output(&program, &["--preset", "absint"]);
    assert!(text.contains("Lines with checks: 0 of 11 proved (0 %), 11 open"), "{text}");
    assert!(
        text.contains("Most open lines: `b` in p.c (5), `c` in p.c (3), `d` in p.c (2);"),
        "{text}"
    );
    assert!(text.contains("Next: at `b` in p.c, an index, offset or operand"), "{text}");
    assert!(text.lines().count() <= 8 && !text.contains("Assumed:"), "{text}");
}

#[test]
fn a_violation_keeps_the_assumption_that_permits_its_input() {
    let open = "  sum ^= *unknown();\n".repeat(7);
    let program = format!(
        "int input(void), *unknown(void), sum;\nint main(void) {{\n  sum = 1 / input();\n{open}}}"
    );
    let text = output(&program, &["--steplimit", "300M"]);
    assert!(
        text.contains("7 open") && text.contains("Assumed: 'input', 'unknown' have no body"),
        "{text}"
    );
}

#[test]
fn a_write_is_worse_than_a_read() {
    let program = "int input(void), table[4];\nint main(void) {\nint old = table[input()];\ntable[input()] = old;\n}";
    let text = output(program, &[]);
    assert!(
        text.starts_with("error[out-of-bounds-write]") && text.contains("violation at p.c:4:1"),
        "{text}"
    );
}

#[test]
fn a_proof_of_mostly_dead_code_asks_for_a_harness() {
    let program = "static int *rows;\nvoid clear(int *value) {\nif (!rows) return;\nrows[0] = *value;\nrows[1] = 0;\n}";
    let text = output(program, &["--function", "clear"]);
    assert!(text.contains("Next: the guessed inputs leave most lines dead"), "{text}");
}

#[test]
fn only_the_general_assumptions_are_left_out() {
    let program = r#"#include <stdlib.h>
#include <string.h>
volatile int flag;
int main(int argc, char **argv) {
  char *home = getenv("HOME");
  return flag + (home && strlen(home) == strlen(argv[0]) && strerror(argc)[0]) * !flag;
}
"#;
    let assumed = |arguments: &[&str]| {
        let text = output(program, &[arguments, &["--steplimit", "500M"]].concat());
        Vec::from_iter(text.lines().filter(|it| it.starts_with("Assumed: ")).map(String::from))
    };
    let (short, all) = (assumed(&[]), assumed(&["--verbose"]));
    assert_eq!(short.len(), 2, "{short:?}");
    assert!(short[0].contains("volatile objects"), "{short:?}");
    assert!(short[1].contains("the system behave as usual") && all.len() > 2, "{all:?}");
}
