// SPDX-License-Identifier: Apache-2.0
//! `cpa-loopabs` as the tool of a run and as its abstraction step, with a fake that prints its lines.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use expect_test::expect;

use crate::{Bench, SAFE, UNSAFE, stderr};

/// Executes its input, in which `emit COMMAND` writes a program and checks it if asked to.
const LOOPABS: &str = r#"#!/bin/sh
[ "$1" != --version ] || { echo cpa-loopabs 1.0; exit; }
for last; do
    [ "$before" != --emit-program ] || output=$last
    case $last$check in
    --bad* | --checkyes) echo "error: unexpected argument '$last' found"; exit 1 ;;
    --check) check=yes ;;
    esac
    before=$last
done
emit() {
    printf '%s\n' "$1" >"$output"
    [ -z "$check" ] || . "./$output" | sed "s/^/$output: /"
}
case $last in */nothing.c) exit ;; esac
. "$last"
"#;

fn bench(name: &str) -> Bench {
    let bench = Bench::new(name);
    bench.write("cpa-loopabs", LOOPABS);
    fs::set_permissions(bench.folder.join("cpa-loopabs"), fs::Permissions::from_mode(0o755))
        .unwrap();
    let emit = |command: &str| format!("emit \"{command}\"");
    let open =
        "echo 'Reason: recursion'; echo 'Verification result: UNKNOWN, incomplete analysis.'";
    let none = "No program is written: no abstraction leads to a proof; see --strategies";
    let slow = "The time limit was reached while the program was being loaded; raise --timelimit";
    bench
        .task("a/proved", true, &emit(SAFE))
        .task("a/spurious", true, &emit(UNSAFE))
        .task("a/open", true, &emit(open))
        .task("a/none", false, &format!("echo '{none}'; exit 2"))
        .task("a/slow", true, &format!("echo '{slow}'; exit 2"))
        .task("a/invalid", true, "echo 'Error: Parsing failed'; exit 1")
        .task("a/bug", true, "echo 'Error: internal error: index'; exit 3");
    bench
}

fn write_experiment(bench: &Bench, run: &str) {
    let head = "title = 'T'\ntasks = ['all.set']\nlimits = { time = '5s', memory = '1GB' }";
    bench.write("results.toml", &format!("{head}\n[[run]]\nname = 'r'\n{run}"));
}

const EXPERIMENT: [&str; 6] =
    ["run", "results.toml", "--tool", "./cpa-loopabs", "--tool", "./fake-verifier"];

#[test]
fn alone_it_checks_its_program() {
    let bench = bench("loopabs_alone");
    bench.succeeds(&["run", "--tool", "./cpa-loopabs", "all.set"]);
    let statuses = bench.statuses();
    expect![[r#"
        a/bug: crash (internal error: index)
        a/invalid: error (exit code 1: Parsing failed)
        a/none: unknown (no abstraction leads to a proof)
        a/open: unknown (recursion)
        a/proved: correct
        a/slow: timeout (The time limit was reached while the program was being loaded)
        a/spurious: unknown (violation in the abstracted program)"#]]
    .assert_eq(&statuses.join("\n"));

    write_experiment(&bench, "tool = 'cpa-loopabs'\noptions = ['--check']");
    bench.succeeds(&[&EXPERIMENT[..], &["--overwrite"]].concat());
    assert_eq!(bench.statuses(), statuses);

    let benchmark = "<benchmark tool='cpatools.cpa_loopabs'><rundefinition/><tasks>\
                     <includesfile>all.set</includesfile>\
                     <propertyfile>props/unreach-call.prp</propertyfile></tasks></benchmark>";
    bench.write("results.xml", benchmark);
    bench.succeeds(&["run", "results.xml", "--tool", "./cpa-loopabs", "--overwrite"]);
    assert_eq!(bench.statuses(), statuses);

    let misspelt = ["run", "--tool", "loopabs=./cpa-loopabs", "all.set", "--overwrite"];
    bench.refuses(&misspelt, "results.jsonl", "'loopabs' is none of cbmc, cpa-loopabs");
}

#[test]
fn as_a_step_it_says_why_there_is_no_program() {
    let bench = bench("loopabs_as_a_step");
    bench.task("a/silent", true, "");
    let run = |options: &str| {
        write_experiment(
            &bench,
            &format!("abstraction = {{ tool = 'cpa-loopabs', options = [{options}] }}"),
        );
        stderr(
            &bench
                .command(&[&EXPERIMENT[..], &["--resume", "--log-dir=logs"]].concat())
                .output()
                .unwrap(),
        )
    };
    run("");
    expect![[r#"
        a/bug: crash (internal error: index)
        a/invalid: unknown (no abstracted program: Parsing failed)
        a/none: unknown (no abstracted program: no abstraction leads to a proof)
        a/open: unknown (recursion)
        a/proved: correct
        a/silent: unknown (no abstracted program)
        a/slow: timeout (no abstracted program: The time limit was reached while the program was being loaded)
        a/spurious: unknown (violation in the abstracted program)"#]].assert_eq(&bench.statuses().join("\n"));
    let page = bench.succeeds(&["table", "--format=html", "results.jsonl"]);
    assert!(page.contains("see --strategies"), "the page lacks the log of the step");
    assert!(run("").contains("8 of 8 tasks are done"));
    assert!(run("'--sv-comp'").contains("8 runs are repeated"));
    assert!(run("'--bad'").contains("not run: r: cpa-loopabs: unexpected argument '--bad'"));
}
