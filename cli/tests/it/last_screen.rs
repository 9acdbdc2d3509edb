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
fn a_violation_is_printed_while_the_run_goes_on() {
    let folder = Folder::with_program(UNDECIDABLE);
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["p.c", "--steplimit", "100G"]).current_dir(&*folder).stdout(Stdio::piped());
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
    let text = output(UNDECIDABLE, &[]);
    assert!(text.contains("nothing has improved for a while; --timelimit"), "{text}");
    assert_eq!(text.matches("error[division-by-zero]").count(), 1, "{text}");
}

#[test]
fn many_violations_fit_the_screen() {
    let divisions = "  sum ^= 1000u / input();\n".repeat(40);
    let program = format!("int input(void);\nint main(void) {{ int sum = 0;\n{divisions}}}");
    let text = output(&program, &[]);
    let screen = &text[text.find("40 violations:\n  p.c:3:").expect(&text)..];
    assert_eq!(screen.lines().count(), 30, "{screen}");
    assert_eq!(screen.matches("Next: ").count(), 1, "{screen}");
    assert_eq!(text.matches("error[division-by-zero]").count(), 40);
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
    let places = Vec::from_iter(text.lines().filter(|line| line.starts_with("  p.c")));
    assert_eq!(places.len(), 3, "{text}");
    assert!(places[0].starts_with("  p.c, function `b`: 5 lines where "), "{text}");
}

#[test]
fn only_the_standing_assumptions_are_left_out() {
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
    assert!(short[1].contains(&format!("{} standing assumptions", all.len() - 1)), "{all:?}");
}
