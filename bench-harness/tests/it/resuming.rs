// SPDX-License-Identifier: Apache-2.0
//! Which results `--resume` keeps, and what `merge` says about missing ones.

use std::fs;

use crate::{Bench, SAFE, UNSAFE, stderr};

#[test]
fn a_changed_task_runs_again() {
    let bench = Bench::new("a_changed_task_runs_again");
    bench.task("a/same", true, SAFE).task("a/edited", true, SAFE);
    bench.task("a/including", true, &format!("#include \"x.h\"\n{SAFE}"));
    assert_eq!(bench.run(&[]).status.code(), Some(0));
    fs::write(bench.folder.join("a/edited.c"), UNSAFE).unwrap();
    fs::write(bench.folder.join("a/x.h"), "int x;").unwrap();
    let output = bench.run(&["--resume"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).contains("2 runs are repeated"), "{}", stderr(&output));
}

#[test]
fn a_cancelled_run_is_repeated() {
    let bench = Bench::new("a_cancelled_run_is_repeated");
    let flag = bench.folder.join("resumed");
    bench.task("a/t", true, &format!("[ -e '{}' ] || kill -TERM $$\n{SAFE}", flag.display()));
    bench.run(&[]);
    fs::write(flag, "").unwrap();
    bench.run(&["--resume"]);
    assert_eq!(bench.statuses(), ["a/t: correct"]);
}

#[test]
fn merging_counts_missing_runs() {
    let bench = Bench::new("merging_counts_missing_runs");
    bench.task("a/1", true, SAFE).task("a/2", true, SAFE).task("a/3", true, SAFE);
    bench.run(&["--shard", "1/2"]);
    let output = bench.command(&["merge", "results.jsonl", "-o", "all.jsonl"]).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).contains("only 2 of 3 runs"), "{}", stderr(&output));
}

#[test]
fn a_killed_run_is_missing_and_replaces_no_result() {
    let bench = Bench::new("merging_killed_runs");
    let flag = bench.folder.join("kill");
    bench.task("a/t", true, &format!("[ -e '{}' ] && kill -KILL $$\n{SAFE}", flag.display()));
    bench.run(&["--output", "complete.jsonl"]);
    fs::write(flag, "").unwrap();
    bench.run(&["--output", "killed.jsonl"]);
    let output = bench.command(&["merge", "killed.jsonl", "-o", "all.jsonl"]).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).contains("1 runs were killed"), "{}", stderr(&output));
    for [first, second] in [["complete.jsonl", "killed.jsonl"], ["killed.jsonl", "complete.jsonl"]]
    {
        bench.succeeds(&["merge", first, second, "-o", "results.jsonl", "--overwrite"]);
        assert_eq!(bench.statuses(), ["a/t: correct"]);
    }
}
