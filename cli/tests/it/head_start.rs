// SPDX-License-Identifier: Apache-2.0
//! The fuzzer starts on a large program before that is loaded for proofs.

use std::process::Command;

use serde_json::Value;

use crate::folder::Folder;

/// A large program that overflows `line` in line 6 on a long argument. Line 4 is safe.
fn large_program() -> Folder {
    with_filler(
        "#include <string.h>
        static void rest(void);
        int main(int argc, char **argv) { char line[8];
          line[argc & 7] = 0;
          if (argc != 2) return 0;
          strcpy(line, argv[1]);
          rest();
        }",
    )
}

/// A program with this `text`, followed by a large function `rest` that has no checks.
fn with_filler(text: &str) -> Folder {
    let function =
        |n| format!("static void f{n}(void) {{ {} }}\n", "if (sum == 3) sum = 4;".repeat(50));
    let functions = String::from_iter((0..500).map(function));
    let calls = String::from_iter((0..500).map(|n| format!("f{n}(); ")));
    Folder::with_program(&format!(
        "{text}\nstatic unsigned sum; {functions} static void rest(void) {{ {calls} }}"
    ))
}

fn json(folder: &Folder, arguments: &[&str]) -> Value {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["--json", "--sample", "p word", "p.c"]).args(arguments).current_dir(&**folder);
    serde_json::from_slice(&command.output().unwrap().stdout).unwrap()
}

/// The lines of the checks with a `status`.
fn lines(result: &Value, status: &str) -> Vec<u64> {
    let checks = result["checks"].as_array().unwrap().iter().filter(|it| it["status"] == status);
    checks.map(|check| check["line"].as_u64().unwrap()).collect()
}

#[test]
fn the_first_violation_ends_the_run_before_any_proof() {
    let folder = large_program();
    let result = json(&folder, &["--cores", "1", "--stop-on-fail", "--reproducers", "found"]);
    assert_eq!((&result["verdict"], &result["lacks_checks"]), (&"false".into(), &true.into()));
    assert_eq!(
        (lines(&result, "violated"), result["checks"].as_array().unwrap().len()),
        (vec![6], 1)
    );
    assert!(result["notes"].to_string().contains("before the program was loaded for proofs"));
    assert!(folder.join("found/p.c-6-11").is_dir());
}

#[test]
fn the_run_takes_over_the_findings_and_shows_each_once() {
    let output =
        large_program().run(&["--sample", "p word"], &["--steplimit", "1500M", "--verbose"]);
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(printed.matches("error[out-of-bounds-write]").count(), 1, "{printed}");
    assert!(
        printed.contains("p.c:4:11: proved") && printed.contains("p.c:6:18: violated"),
        "{printed}"
    );
    assert!(!printed.contains("loaded for proofs"), "{printed}");
}

#[test]
fn a_step_limit_within_the_head_start_leaves_all_checks_listed() {
    let result = json(&large_program(), &["--cores", "2", "--steplimit", "200M"]);
    assert_eq!(lines(&result, "violated"), [6]);
    assert!(lines(&result, "unknown").contains(&4), "{result}");
}

#[test]
fn a_pragma_enables_no_check_outside_its_range() {
    let folder = with_filler(
        "static void rest(void);
        #pragma CPROVER check push
        #pragma CPROVER check enable \"div-by-zero\"
        static int half(int n) { return n / 2; }
        #pragma CPROVER check pop
        int main(int argc, char **argv) { rest(); return half(100 / (argc - 2)); }",
    );
    let arguments =
        ["--cores", "1", "--checks", "assertions", "--stop-on-fail", "--steplimit", "50M"];
    let result = json(&folder, &arguments);
    assert_eq!((lines(&result, "violated"), &result["lacks_checks"]), (vec![], &false.into()));
}

/// The code of the machine alone takes more than a hundredth of the limit.
#[test]
fn a_fuzzer_beyond_its_share_of_the_memory_ends_alone() {
    let folder = large_program();
    let schedule = "stage = [
        { name = 'fuzzing', kind = 'campaign', time_slice = '1G', max_memory = 1 },
        { name = 'passes', kind = 'passes', time_slice = '1M' },
    ]";
    folder.file("schedule.toml", schedule);
    let limits = ["--cores", "1", "--memlimit", "1GB", "--steplimit", "5G"];
    let result =
        json(&folder, &[&limits[..], &["--option", "analysis.schedule=schedule.toml"]].concat());
    assert!(lines(&result, "proved").contains(&4), "{result}");
    assert!(result["runs"]["count"].as_u64().unwrap_or(0) < 10, "{result}");
}
