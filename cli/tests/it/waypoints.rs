// SPDX-License-Identifier: Apache-2.0
//! Violation witnesses with each type of waypoint: valid ones are confirmed, their mutants rejected.

use std::process::Command;

use serde_json::{Value, json};

const PROGRAM: &str = "int __VERIFIER_nondet_int(void);
void reach_error(void);
int twice(int n) { return 2 * (n & 63); }
void note(int n) { }
int main(void) {
  int level = __VERIFIER_nondet_int(), steps = 0, cells[4];
  if (level == 0) reach_error(); else if (level == 1) reach_error();
  while (steps < 4 && __VERIFIER_nondet_int()) steps++;
  for (;;) { if (level > 9) note(twice(level)); break; }
  switch (level) { case 10 ... 12: steps += 100; break; case 13: return 0; default: ; }
  level = level > 20 ? 0 : twice(level);
  if (steps == 2 && level == 16) reach_error();
  if (steps == 101) reach_error();
  return cells[steps == 3 ? 4 : 0];
}
";

/// A waypoint, written `ACTION TYPE LINE 'TEXT' [CONSTRAINT]`. The location is the start of the text,
/// or its last character for calls.
fn waypoint(program: &str, spec: &str) -> Value {
    let [head, text, constraint] = Vec::from_iter(spec.splitn(3, '\''))[..] else {
        panic!("{spec}")
    };
    let [action, kind, line] = Vec::from_iter(head.split_whitespace())[..] else {
        panic!("{spec}")
    };
    let line: usize = line.parse().unwrap();
    let start = program.lines().nth(line - 1).unwrap().rfind(text).unwrap();
    let column = start + if kind.starts_with("function") { text.len() } else { 1 };
    let location = json!({"file_name": "C:\\p.c", "line": line, "column": column});
    let mut point = json!({"type": kind, "action": action, "location": location});
    if !constraint.is_empty() {
        point["constraint"] = json!({"value": constraint.trim()});
    }
    json!({"waypoint": point})
}

fn validate(waypoints: &[&str], options: &[&str]) -> String {
    validate_on(PROGRAM, waypoints, options)
}

/// Builds a violation witness from `waypoints`, validates it against `program`, and returns the
/// output.
///
/// The metadata is deliberately sloppy, as in published witnesses of CPAchecker or Ultimate: no
/// hash, specification or producer version, a stale list of files, a placeholder as data model, and
/// Windows paths.
fn validate_on(program: &str, waypoints: &[&str], options: &[&str]) -> String {
    let segments = waypoints.split_inclusive(|spec| spec.starts_with("follow"));
    let segment = |specs: &[&str]| json!({"segment": Vec::from_iter(specs.iter().map(|it| waypoint(program, it)))});
    let witness = json!([{
        "entry_type": "violation_sequence",
        "metadata": {
            "format_version": "2.0",
            "uuid": "00000000-0000-4000-8000-000000000001",
            "creation_time": "2026-01-01T00:00:00Z",
            "producer": {"name": "test"},
            "task": {"input_files": ["old.c"], "specification": "", "data_model": "UNUSED", "language": "C"},
        },
        "content": Vec::from_iter(segments.map(segment)),
    }]);
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("p.c"), program).unwrap();
    std::fs::write(folder.path().join("w.yml"), witness.to_string()).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["--checks", "assertions,memory", "--steplimit", "60G", "--cores", "1"]);
    command.args(options).args(["--validate-witness", "w.yml", "p.c"]).current_dir(&folder);
    let output = command.output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// Asserts that the witness with `waypoints` is confirmed, and is no longer confirmed after the
/// first text of `mutation` is replaced by the second.
fn check(waypoints: &[&str], mutation: (&str, &str)) {
    check_on(PROGRAM, waypoints, mutation);
}

fn check_on(program: &str, waypoints: &[&str], (from, to): (&str, &str)) {
    let printed = validate_on(program, waypoints, &[]);
    assert!(printed.contains("result: FALSE"), "{waypoints:?}: {printed}");
    let mutant = Vec::from_iter(waypoints.iter().map(|spec| spec.replace(from, to)));
    let printed = validate_on(program, &Vec::from_iter(mutant.iter().map(String::as_str)), &[]);
    assert!(printed.contains("the witness is rejected"), "{mutant:?}: {printed}");
}

const EIGHT: &str = "follow target 12 'reach_error'";
const TEN: &str = "follow target 13 'reach_error'";

#[test]
fn assumptions() {
    check(&["follow assumption 8 'while' level == 8", EIGHT], ("== 8", "== 7"));
    check(&["avoid assumption 8 'while' (level & 63) == 7", EIGHT], ("== 7", "== 8"));
    // The body of a loop without braces, and the second arm of a chain.
    check(&["follow assumption 8 'steps++' steps == 0", EIGHT], ("== 0", "== 1"));
    check(&["follow assumption 7 'if' level > 0", "follow target 7 'reach_error'"], ("> 0", "> 1"));
}

#[test]
fn branches() {
    let (again, leave) = ("follow branching 8 'while' true", "follow branching 8 'while' false");
    check(&[again, again, leave, EIGHT], ("false", "true"));
    check(&["avoid branching 9 'if' true", EIGHT], ("true", "false"));
    check(&["follow branching 9 'for' true", EIGHT], ("true", "false"));
    check(&["follow branching 11 '?' false", EIGHT], ("false", "true"));
    check(&["follow branching 10 'switch' default", EIGHT], ("default", "11"));
    check(&[again, leave, "follow branching 10 'switch' 11", TEN], ("11", "default"));
}

#[test]
fn calls() {
    let (enter, result) =
        ("follow function_enter 9 'level))'", "follow function_return 9 'level)'");
    // The argument returns before the function is entered.
    check(&[&format!("{result} \\result == 22"), enter, TEN], ("22", "23"));
    check(&["avoid function_enter 9 'level))'", EIGHT], ("avoid", "follow"));
    check(&["follow function_return 6 'int()' \\result == 010", EIGHT], ("010", "10"));
    check(&["follow function_return 6 'int()' \\result < 9", EIGHT], ("<", ">"));
}

#[test]
fn the_column_selects_the_target() {
    let first = "follow target 7 'reach_error(); else'";
    check(&["follow assumption 7 'if (level == 0)' level == 0", first], ("(); else", ""));
}

#[test]
fn a_run_time_error_is_a_target() {
    let target = "follow target 14 'return'";
    check(&["follow assumption 13 'if' steps == 3", target], ("== 3", "== 4"));
}

#[test]
fn any_analysis_validates() {
    for preset in ["predicate", "bmc-incremental"] {
        let printed = validate(&["follow branching 8 'while' true", EIGHT], &["--preset", preset]);
        assert!(printed.contains("result: FALSE"), "{preset}: {printed}");
        assert!(printed.contains("no version") && printed.contains("no hash"), "{printed}");
    }
}

#[test]
fn a_constraint_cannot_change_the_program() {
    let printed = validate(&["follow assumption 13 'if' (steps = 101)", TEN], &[]);
    assert!(printed.contains("not a side-effect-free expression"), "{printed}");
    assert!(printed.contains("result: UNKNOWN"), "{printed}");
}

#[test]
fn an_avoided_result_excludes_the_followed_one() {
    let avoid = "avoid function_return 6 'int()' \\result > 8";
    check(&[avoid, "follow function_return 6 'int()' \\result == 8", EIGHT], ("> 8", "> 7"));
}

#[test]
fn columns_are_those_before_preprocessing() {
    let program = "#include <assert.h>
#define LIMIT 100000
int __VERIFIER_nondet_int(void); void reach_error(void);
int main(void) { int x = __VERIFIER_nondet_int();
  if (x == LIMIT)   reach_error(); /* or */ if (x == LIMIT + 1) reach_error();
  assert(__VERIFIER_nondet_int() != 5);
}";
    let target = "follow target 5 'reach_error'";
    check_on(program, &["follow branching 5 'if' true", target], ("true", "false"));
    let input = "follow function_return 6 'int()' \\result == 5";
    check_on(program, &[input, "follow target 6 'assert'"], ("== 5", "== 4"));
}

#[test]
fn waypoints_in_operands_and_indirect_calls() {
    let program = "int __VERIFIER_nondet_int(void); void reach_error(void);
int next(int n) { return (n & 7) + 1; }
int main(void) { int (*p)(int) = next;
  int x = p(2);
  int y = __VERIFIER_nondet_int() &
    ~__VERIFIER_nondet_int();
  if (x == y) reach_error();
}";
    let target = "follow target 7 'reach_error'";
    check_on(program, &["follow function_return 4 'p(2)' \\result == 3", target], ("== 3", "== 4"));
    let first = "follow function_return 5 'int()' \\result == 7";
    for (second, is_confirmed) in [(4, true), (5, false)] {
        let second = format!("follow function_return 6 'int()' \\result == {second}");
        let printed = validate_on(program, &[first, &second, target], &[]);
        assert_eq!(printed.contains("result: FALSE"), is_confirmed, "{printed}");
    }
}
