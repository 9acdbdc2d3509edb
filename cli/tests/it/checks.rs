// SPDX-License-Identifier: Apache-2.0
//! One result for each check in JSON and SARIF, and the evidence for run-time errors.

use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

const PROGRAM: &str = "int input(void); int a[4];
int main(void) {
  int n = input();
  if (n > 0 && n < 4) a[n] = 1;
  if (n > 6 && n < 2) a[n] = 4;
  if (n == 4) a[n] = 2;
  if (n > 5 && n < 3) a[n] = 3;
  return 7 / n;
}";

fn verify(arguments: &[&str]) -> (String, TempDir) {
    verify_text(PROGRAM, arguments)
}

fn verify_text(text: &str, arguments: &[&str]) -> (String, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a b.c"), text).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["--cores", "1", "a b.c"]).args(arguments).current_dir(&folder);
    (String::from_utf8(command.output().unwrap().stdout).unwrap(), folder)
}

fn column(rows: &Value, key: &str) -> Value {
    rows.as_array().unwrap().iter().map(|row| row[key].clone()).collect()
}

#[test]
fn json_has_each_check_and_its_confirmation() {
    let (printed, folder) = verify(&["--json", "--confirm", "--harness", "h.c"]);
    let checks = &printed.parse::<Value>().unwrap()["checks"];
    assert_eq!(
        column(checks, "status"),
        json!(["proved", "unreachable", "violated", "blocked", "violated"])
    );
    assert_eq!(column(checks, "cwe"), json!([787, 787, 787, 787, 369]));
    assert_eq!(column(checks, "line"), json!([4, 5, 6, 7, 8]));
    assert_eq!(column(checks, "confirmed"), json!([null, null, true, null, true]));
    let second = std::fs::read_to_string(folder.path().join("h.2.c")).unwrap();
    assert!(second.contains("division by zero") && second.contains("-fsanitize="), "{second}");
}

#[test]
fn sarif_has_each_finding() {
    let run = &verify(&["--sarif"]).0.parse::<Value>().unwrap()["runs"][0];
    assert_eq!(column(&run["results"], "kind"), json!(["fail", "open", "fail"]));
    assert_eq!(
        column(&run["tool"]["driver"]["rules"], "id"),
        json!(["out-of-bounds-write", "division-by-zero"])
    );
    let declared = &run["results"][0]["relatedLocations"][0]["physicalLocation"];
    assert_eq!(declared["artifactLocation"]["uri"], "a%20b.c");
    assert_eq!(
        declared["region"],
        json!({"startLine": 1, "startColumn": 22, "endLine": 1, "endColumn": 23})
    );
    let rule = &run["tool"]["driver"]["rules"][0];
    assert!(rule["fullDescription"]["text"].as_str().unwrap().contains("write (CWE-787)"));
    assert!(rule["help"]["text"].as_str().unwrap().contains("cpa-reviewed"));
}

#[test]
fn a_check_that_holds_only_up_to_the_bound_is_bounded_in_every_format() {
    let text = "int input(void); int a[8];
        int main(void) {
          int n = input();
          a[n & 7] = 1;
          for (unsigned i = 0; i < 9; i++) a[i] = n;
        }";
    let run = |arguments: &[&str]| verify_text(text, &[&["--unwind", "3"], arguments].concat());
    let statuses = json!(["proved", "unknown", "bounded"]);
    let result = run(&["--json"]).0.parse::<Value>().unwrap();
    assert_eq!(result["verdict"], "unknown");
    assert_eq!(column(&result["checks"], "status"), statuses);
    let results = &run(&["--sarif"]).0.parse::<Value>().unwrap()["runs"][0]["results"];
    assert_eq!(column(results, "kind"), json!(["open", "open"]));
    assert_eq!(column(&column(results, "properties"), "status"), json!(["unknown", "bounded"]));
    let (printed, folder) = run(&["--verbose", "--report", "r.html"]);
    assert!(printed.contains("unreachable  bounded  unknown"), "{printed}");
    assert!(printed.contains("bounded [out-of-bounds-write] `a[i]`"), "{printed}");
    let page = std::fs::read_to_string(folder.path().join("r.html")).unwrap();
    assert!(page.contains(r#""bounded""#));
}

/// A C program with forty checked lines, for tests of long listings. The fifteen lines in the
/// function `far` follow a loop that only an unwinding bound limits.
fn many_lines() -> String {
    let (near, far) = ("  a[n & 7] = 1;\n".repeat(24), "  a[n & 3] = a[n & 1];\n".repeat(15));
    format!(
        "int input(void); int a[8];\nvoid near(int n) {{\n{near}}}\nvoid far(int n) {{\n{far}}}\n\
         int main(void) {{\n  near(input());\n  while (input()) {{}}\n  far(input());\n}}"
    )
}

#[test]
fn open_lines_are_grouped_and_counted_in_every_format() {
    let run = |arguments: &[&str]| {
        verify_text(&many_lines(), &[&["--unwind", "2"], arguments].concat()).0
    };
    let short = run(&[]);
    assert!(short.contains("24 of 40 proved (60 %), 16 open\n"), "{short}");
    assert!(
        short.contains(":47:3 (15), ") && short.contains(":47:3, a loop may exceed"),
        "{short}"
    );
    let complete = run(&["--list-open"]);
    for part in [
        "16 open lines: a loop may exceed its unwinding bound\n",
        "\n  Next: raise the bound with --unwind",
        "\n  far        15       0       0         0      15\n",
        "\n  near       24      24       0         0       0\n",
    ] {
        assert!(complete.contains(part), "{part}\n{complete}");
    }
    assert_eq!(complete.matches(": bounded [").count(), 30, "{complete}");
    assert!(complete.contains("\n  near ") && !complete.contains(": proved ["), "{complete}");

    let result = run(&["--json", "--explain-unknown"]).parse::<Value>().unwrap();
    let lines =
        json!({"checked": 40, "proved": 24, "dead": 0, "violated": 0, "open": 16, "reviewed": 0});
    assert_eq!(result["lines"], lines);
    assert_eq!(
        column(&result["files"][0]["functions"], "function"),
        json!(["far", "main", "near"])
    );
    assert_eq!(column(&result["causes"], "cause"), json!(["unwinding"]));
    assert_eq!(result["causes"][0]["lines"][0]["line"], 29);
    let phases = column(&result["times"], "name").to_string();
    for phase in
        ["preprocessing", "loading", "abstract interpretation", "slicing", "stage ", "output"]
    {
        assert!(phases.contains(phase), "{phases}");
    }
    let sarif = &run(&["--sarif"]).parse::<Value>().unwrap()["runs"][0];
    for member in ["lines", "files", "causes"] {
        assert_eq!(sarif["properties"][member], result[member]);
    }
    let mut causes = column(&result["checks"], "cause");
    causes.as_array_mut().unwrap().retain(|cause| !cause.is_null());
    assert_eq!(column(&column(&sarif["results"], "properties"), "cause"), causes);
}

#[test]
fn a_run_can_stop_at_the_first_violation() {
    let (printed, _) = verify(&["--stop-on-fail", "--list-open"]);
    assert_eq!(printed.matches("error[").count(), 1, "{printed}");
    assert!(printed.contains("the run stopped at the violation of another check"), "{printed}");
}

#[test]
fn check_in_a_small_function_has_a_status_for_each_call() {
    let text = "int input(void); int small[4], large[40];
        static int at(const int *table, unsigned i) { return table[i]; }
        int main(void) {
          unsigned i = 0;
          for (unsigned long n = 0; n < 1ul << 40; n++) i = (i * 5 + input()) & 31;
          int first = at(large, i);
          int second = at(small, i & 3);
          return first ^ second ^ at(small, i);
        }";
    let printed = verify_text(text, &["--json", "--steplimit", "1G"]).0;
    let calls = &printed.parse::<Value>().unwrap()["checks"][0]["calls"];
    assert_eq!(column(calls, "line"), json!([6, 7, 8]));
    assert_eq!(column(calls, "status"), json!(["proved", "proved", "unknown"]));
}

/// Of two uses after free in the arguments of one call, the first is violated and the second is
/// blocked, not proved. The order is unspecified: gcc evaluates the last argument first, so
/// AddressSanitizer reports line 7.
#[test]
fn an_open_check_blocks_those_of_later_operands() {
    let text = "#include <stdlib.h>\nint sum(int a, int b) { return a ^ b; }\nint input(void);\n\
        int main(void) {\n  int *p = calloc(2, sizeof *p); if (!p) return 0; if (input()) free(p);\n\
          int s = sum(p[0],\n p[1]);\n  return s ^ p[1];\n}\n";
    let printed = verify_text(text, &["--json"]).0.parse::<Value>().unwrap();
    let checks = printed["checks"].as_array().unwrap().iter();
    let lifetimes = Value::from_iter(checks.filter(|it| it["kind"] == "use-after-free").cloned());
    assert_eq!(column(&lifetimes, "line"), json!([6, 7, 8]));
    assert_eq!(column(&lifetimes, "status"), json!(["violated", "blocked", "proved"]));
}

/// The access in `last` fails first if the compiler starts with the call, so it has no proof.
#[test]
fn a_function_that_a_later_operand_calls_is_not_proved_by_an_open_check() {
    let text = "#include <stdlib.h>\nint input(void);\nint last(int *p) { return p[1]; }\n\
        int outer(int *p) { return last(p); }\nint after(int *p) { return p[1]; }\n\
        int main(void) {\n  int *p = calloc(2, sizeof *p); if (!p) return 0; if (input()) free(p);\n\
          int s = p[0] ^ outer(p);\n  return s ^ after(p);\n}\n";
    let printed = verify_text(text, &["--json"]).0.parse::<Value>().unwrap();
    let checks = printed["checks"].as_array().unwrap().iter();
    let lifetimes = Value::from_iter(checks.filter(|it| it["kind"] == "use-after-free").cloned());
    assert_eq!(column(&lifetimes, "line"), json!([3, 5, 8]));
    assert_eq!(column(&lifetimes, "status"), json!(["blocked", "proved", "violated"]));
}

#[test]
fn only_checks_that_no_execution_gets_to_are_marked_as_dead() {
    let text = "int getpgrp(void), table[10];\nint main(void) {\nint group = getpgrp(), one = 1;\n\
                if (!one) return 1 / group;\ntable[group] = 1;\n\
                if (group >= 10) return 1 / (one ^ 1);\nreturn 1 / one;\n}";
    let (output, _) = verify_text(
        text,
        &["--json", "--no-test-cases", "--checks", "memory,division", "--steplimit", "200M"],
    );
    let result: Value = serde_json::from_str(&output).unwrap();
    let checks = result["checks"].as_array().unwrap().iter();
    let marks = Value::from_iter(checks.map(|check| json!([check["status"], check["dead"]])));
    assert_eq!(
        marks,
        json!([["unreachable", true], ["unknown", null], ["proved", true], ["proved", null]])
    );
}
