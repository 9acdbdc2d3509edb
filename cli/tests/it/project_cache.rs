// SPDX-License-Identifier: Apache-2.0
//! Which proofs of a project run again after an edit, and that the others have current results.

use std::fs;
use std::path::Path;
use std::process::Command;

const PROJECT: &str = r#"
[defaults]
sources = ["library.c"]
include = ["first", "second"]

[proofs]
divide.entry = "divide"
indirect.entry = "indirect"
positive.entry = "positive"
"#;

const LIBRARY: &str = "#include <assert.h>
#include <limit.h>
int start = 1;
int unused(void) {
  return 7;
}
static int one(void) {
  return 1;
}
int (*const pointer)(void) = one;
void indirect(void) {
  assert(pointer() == 1);
}
__attribute__((constructor)) void prepare(void) {
  start += 2;
}
int positive(void) {
  if (start < 0)
    start = 9;
  assert(start > LIMIT);
  return 8 / start;
}
int divide(int n) {
  return 5 / n;
}
#define JOIN(a, b) a##b
#define NAME(line) JOIN(assertion_, line)
typedef char NAME(__LINE__)[1];
";

fn create(root: &Path) {
    for directory in ["first", "second"] {
        fs::create_dir_all(root.join(directory)).unwrap();
    }
    fs::write(root.join("p.toml"), PROJECT).unwrap();
    fs::write(root.join("library.c"), LIBRARY).unwrap();
    fs::write(root.join("second/limit.h"), "#define LIMIT 0\n").unwrap();
}

/// Runs the project in `root` with the given `cache`. Returns the space-separated names of the
/// proofs that missed the cache.
fn run(root: &Path, cache: &Path) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["--project", "p.toml", "--output-path", "out", "--cache"]).arg(cache);
    let table = String::from_utf8(command.current_dir(root).output().unwrap().stdout).unwrap();
    assert!(table.contains("3 of 3 proofs") && table.contains("0 ERROR"), "{table}");
    let rows = table.lines().skip(1).take(3).filter(|row| !row.ends_with("cached"));
    Vec::from_iter(rows.filter_map(|row| row.split(' ').next())).join(" ")
}

#[test]
fn exactly_the_proofs_that_reach_an_edit_run_again() {
    let folder = tempfile::tempdir().unwrap();
    let (root, cache) = (&folder.path().join("project"), &folder.path().join("cache"));
    create(root);
    let all = "divide indirect positive";
    assert_eq!([run(root, cache), run(root, cache)], [all, ""]);
    for (old, new, expected) in [
        ("return 7;", "int n = 7;\n\n  return n;", ""),
        ("return 1;", "int n = 2;\n  return n;", "indirect"),
        ("5 / n", "6 / n", "divide"),
        ("start += 2", "start += 3", all),
        ("int start = 1", "int start = 2", all),
        ("int start", "long start", all),
        ("return 7;", "\n#pragma pack(1)\n  return 7;", all),
    ] {
        fs::write(root.join("library.c"), LIBRARY.replace(old, new)).unwrap();
        assert_eq!(run(root, cache), expected, "{new}");
    }
    fs::write(root.join("library.c"), LIBRARY).unwrap();
    assert_eq!([run(root, cache), run(root, cache)], ["", ""]);
    fs::write(root.join("first/limit.h"), "#define LIMIT 5\n").unwrap();
    assert_eq!(run(root, cache), "positive");
}

#[test]
fn moved_code_has_the_results_of_a_cold_run() {
    let folder = tempfile::tempdir().unwrap();
    let [old, new, cache, empty] =
        ["old", "new", "cache", "empty"].map(|it| folder.path().join(it));
    create(&old);
    run(&old, &cache);
    create(&new);
    fs::write(new.join("library.c"), LIBRARY.replace("return 7;", "\n\n  return 7;")).unwrap();
    let read = |name| fs::read_to_string(new.join("out").join(name)).unwrap();
    assert_eq!(run(&new, &cache), "");
    let (sarif, coverage) = (read("results.sarif"), read("coverage.info"));
    assert!(read("proof-divide.html").contains("as they were when the proof ran"));
    run(&new, &empty);
    assert_eq!(coverage, read("coverage.info"));
    // Counterexamples may differ in their values.
    let lines = |log: &str| {
        Vec::from_iter(log.split("\"startLine\":").skip(1).map(|it| it[..2].to_owned()))
    };
    assert_eq!(lines(&sarif), lines(&read("results.sarif")));
    for line in ["DA:7,0", "DA:10,1", "DA:17,3", "DA:21,0", "DA:26,1"] {
        assert!(coverage.lines().any(|it| it == line), "{line} in {coverage}");
    }
}
