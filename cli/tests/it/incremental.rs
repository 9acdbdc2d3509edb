// SPDX-License-Identifier: Apache-2.0
//! What a run with `--cache` takes over from an earlier one, and that no edit goes unnoticed.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;

/// The C program of the tests of `--cache`. Only a field invariant proves the access in `last`, and
/// nothing decides the division in `unknown`.
const PROGRAM: &str = "#include \"sizes.h\"
void *calloc(unsigned long, unsigned long);
int nondet_int(void), getpgrp(void);
struct node { struct node *next; int *data; } *head;
void push(void) {
  struct node *node = calloc(1, sizeof *node);
  int *data = calloc(LENGTH, sizeof *data);
  if (node && data) { node->next = head; node->data = data; head = node; }
}
void last(void) {
  for (struct node *at = head; at; at = at->next) at->data[3] = 1;
}
int unknown(void) { return 100 / (getpgrp() - 1); }
int main(void) {
  while (nondet_int()) push();
  last();
  return nondet_int() ? unknown() : 0;
}
";

/// A C program whose index check in the second line stays open, because the first line stores an
/// unmodelled value.
const LOSS: &str = "int table[4], positions[4]; void set(int at) { positions[at & 3] = getpgrp(); }
int unknown(void) { set(nondet_int()); return table[positions[nondet_int() & 3]]; }";

/// A compiler wrapper script that logs each invocation for `a.c` in the file `calls`.
const COMPILER: &str =
    "#!/bin/sh\ncase \"$*\" in *' a.c '*) echo >> calls;; esac\nexec cc \"$@\"\n";

fn create() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in
        [("a.c", PROGRAM), ("sizes.h", "#define LENGTH 4\n"), ("counting-cc", COMPILER)]
    {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let executable = fs::Permissions::from_mode(0o755);
    fs::set_permissions(folder.path().join("counting-cc"), executable).unwrap();
    folder
}

fn edit(root: &Path, file: &str, old: &str, new: &str) {
    let text = fs::read_to_string(root.join(file)).unwrap();
    assert!(text.contains(old));
    fs::write(root.join(file), text.replace(old, new)).unwrap();
}

/// What a run reports about its use of the cache, and the lines with open and with violated checks.
#[derive(PartialEq, Debug)]
struct Run {
    note: String,
    open: Vec<u64>,
    violated: Vec<u64>,
}

fn run(root: &Path, limit: &str) -> Run {
    // A file that has only just been written may change again without a new time stamp.
    std::thread::sleep(Duration::from_millis(50));
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["a.c", "--64", "--json", "--cache", "cache", "--cc", "./counting-cc"]);
    // A run knows the result of `getpgrp`, and would decide the checks that are to stay open.
    command.arg("--no-test-cases");
    let output = command.args(["--steplimit", limit]).current_dir(root).output().unwrap();
    let result: Value = serde_json::from_slice(&output.stdout).unwrap();
    let lines = |status: &str| {
        let checks = result["checks"].as_array().unwrap().iter();
        let checks = checks.filter(|check| check["status"] == status);
        let mut lines = Vec::from_iter(checks.map(|check| check["line"].as_u64().unwrap()));
        lines.dedup();
        lines
    };
    let mut notes = result["notes"].as_array().unwrap().iter().filter_map(Value::as_str);
    let note = notes.find(|note| note.starts_with("the analysis has ")).unwrap_or_default().into();
    Run { note, open: lines("unknown"), violated: lines("violated") }
}

#[test]
fn a_run_resumes_and_finds_what_an_edit_breaks_elsewhere() {
    let folder = create();
    let root = folder.path();
    assert_eq!(run(root, "60G"), Run { note: String::new(), open: vec![13], violated: vec![] });

    edit(root, "a.c", "void push(void) {", "int pushes;\nvoid push(void) { pushes = 1;");
    let resumed = run(root, "60G");
    assert!(resumed.note.contains("has resumed"), "{resumed:?}");
    assert_eq!((resumed.open, resumed.violated), (vec![14], vec![]));

    edit(root, "sizes.h", "4", "3");
    let resumed = run(root, "60G");
    assert!(resumed.note.contains("has resumed"), "{resumed:?}");
    assert_eq!(resumed.violated, [12]);

    // The smaller size has not stayed in the cache.
    edit(root, "sizes.h", "3", "4");
    let resumed = run(root, "60G");
    assert_eq!((resumed.open, resumed.violated), (vec![14], vec![]));
}

#[test]
fn an_open_check_can_be_mended_and_more_time_starts_from_nothing() {
    let folder = create();
    let root = folder.path();
    run(root, "60G");
    assert!(run(root, "90G").note.ends_with("the cached run had less time"));

    edit(root, "a.c", "getpgrp() - 1", "getpgrp() | 1");
    let mended = run(root, "30G");
    assert!(mended.note.contains("has resumed") && mended.open.is_empty(), "{mended:?}");
}

#[test]
fn an_edit_where_knowledge_was_lost_computes_new_invariants() {
    let folder = create();
    let root = folder.path();
    edit(root, "a.c", "int unknown(void) { return 100 / (getpgrp() - 1); }", LOSS);
    assert_eq!(run(root, "60G").open, [14]);

    edit(root, "a.c", "= getpgrp()", "= getpgrp() & 3");
    let mended = run(root, "60G");
    assert!(mended.note.contains("has resumed"), "{mended:?}");
    assert!(mended.note.contains("from nothing: 'set' was edited"), "{mended:?}");
    assert!(mended.open.is_empty());
}

#[test]
fn a_unit_is_preprocessed_again_only_after_a_change() {
    let folder = create();
    let root = folder.path();
    let calls = || {
        run(root, "60G");
        fs::read(root.join("calls")).unwrap().len()
    };
    assert_eq!([calls(), calls()], [1, 1]);
    edit(root, "sizes.h", "4", "5");
    assert_eq!([calls(), calls()], [2, 2]);
}

#[test]
fn an_open_check_is_searched_again_after_an_edit_of_its_caller() {
    let folder = create();
    let root = folder.path();
    edit(
        root,
        "a.c",
        "unknown(void) { return 100 / (getpgrp() - 1)",
        "unknown(int x) { return 100 / (x - 1)",
    );
    edit(root, "a.c", "unknown()", "unknown(getpgrp())");
    assert_eq!(run(root, "60G").open, [13]);
    edit(root, "a.c", "unknown(getpgrp())", "unknown(1)");
    assert_eq!(run(root, "60G").violated, [13]);
}

#[test]
fn the_options_that_a_wrapper_adds_count() {
    let folder = create();
    let root = folder.path();
    edit(root, "counting-cc", "exec cc", "exec cc $(cat options)");
    edit(root, "sizes.h", "4", "OPTION");
    for (options, violated) in [("-DOPTION=4", vec![]), ("-DOPTION=3", vec![11])] {
        fs::write(root.join("options"), options).unwrap();
        assert_eq!(run(root, "60G").violated, violated);
    }
}

#[test]
fn the_inputs_of_a_violation_are_tried_again() {
    let folder = create();
    let root = folder.path();
    edit(root, "a.c", "(getpgrp() - 1)", "(nondet_int() * 2654435761u != 305419896u)");
    assert_eq!(run(root, "60G").violated, [13]);
    edit(root, "a.c", "void push(void) {", "int pushes; void push(void) { pushes = 1;");
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args([
        "a.c",
        "--64",
        "--cache",
        "cache",
        "--cc",
        "./counting-cc",
        "--steplimit",
        "60G",
    ]);
    let output = command
        .args(["--cores", "1", "--stop-on-fail", "--stats"])
        .current_dir(root)
        .output()
        .unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    assert!(
        printed.contains("has resumed") && printed.contains("Found by: execution"),
        "{printed}"
    );
}

#[test]
fn a_cache_serves_another_copy_unless_it_is_damaged_or_foreign() {
    let (first, second) = (create(), create());
    let root = second.path();
    run(first.path(), "60G");
    fs::rename(first.path().join("cache"), root.join("cache")).unwrap();
    edit(root, "a.c", "void push(void) {", "int pushes; void push(void) { pushes = 1;");
    assert!(run(root, "60G").note.contains("has resumed"));

    for entry in fs::read_dir(root.join("cache")).unwrap() {
        fs::write(entry.unwrap().path(), "damaged").unwrap();
    }
    let fresh = run(root, "60G");
    assert!(fresh.note.ends_with("the cache is damaged") && fresh.open == [13], "{fresh:?}");

    let other = "#include \"sizes.h\"
        int length(void) { return LENGTH; }
        int main(void) { return 1 / length(); }";
    fs::write(root.join("a.c"), other).unwrap();
    assert!(run(root, "60G").note.ends_with("of another program"));
}
