// SPDX-License-Identifier: Apache-2.0
//! Dumps and output files, also after an interrupt.

use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use crate::folder::Folder;

fn verify(folder: &Folder, arguments: &[&str]) -> String {
    let output = folder.run(&["--checks", "assertions", "--steplimit", "60G"], arguments);
    String::from_utf8(output.stdout).unwrap()
}

fn files(folder: &Path) -> BTreeSet<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().file_name().to_string_lossy().into_owned()).collect()
}

const SAFE: &str = "extern void reach_error(void); extern int __VERIFIER_nondet_int(void);\n\
    int main(void) {\n  int x = 0, y = 0;\n  while (__VERIFIER_nondet_int()) {\n    x = x + 1;\n    y = y + 1;\n  }\n\
      if (x != y) reach_error();\n}\n";

#[test]
fn the_statistics_name_the_cause_of_an_unknown_verdict() {
    let folder = Folder::with_program(SAFE);
    let printed = verify(&folder, &["--preset", "bmc", "--unwind", "1", "--stats"]);
    assert!(printed.contains("Cause of UNKNOWN: unwinding\n"), "{printed}");
}

#[test]
fn nothing_is_written_without_being_asked_for() {
    let folder = Folder::with_program(SAFE);
    assert!(verify(&folder, &["--preset", "predicate", "--stats"]).contains("TRUE"));
    assert_eq!(files(&folder), BTreeSet::from(["p.c".to_string()]));
}

#[test]
fn the_folder_has_everything() {
    let folder = Folder::with_program(SAFE);
    let printed =
        verify(&folder, &["--preset", "predicate", "--output-path", "out", "--dump", "queries"]);
    assert!(printed.contains("directory \"out\"") && !printed.contains("Total time"), "{printed}");
    let written = files(&folder.join("out"));
    let wanted = [
        "ARG.dot",
        "CPALog.txt",
        "Report.html",
        "Statistics.txt",
        "abstraction-1.smt2",
        "cfa.dot",
        "interpolation-1.smt2",
        "invariants.txt",
        "predmap.txt",
        "result.json",
        "usedConfiguration.toml",
        "witness.yml",
    ];
    assert!(wanted.iter().all(|name| written.contains(*name)), "{written:?}");
    assert!(!written.contains("Counterexample.1.txt"));
    let read = |name: &str| std::fs::read_to_string(folder.join("out").join(name)).unwrap();
    assert!(read("predmap.txt").contains("main::x = main::y"));
    assert!(read("invariants.txt").starts_with("p.c:4:3: x == y"));
    assert!(read("Statistics.txt").contains("Number of predicates discovered: 1"));
    assert!(read("CPALog.txt").contains("Stage analysis: TRUE"));
    assert!(read("interpolation-1.smt2").contains("; unsat"));
    // The options can be used again, and give the same.
    folder.file("again.toml", read("usedConfiguration.toml").replace("\"out\"", "\"\""));
    assert!(verify(&folder, &["--config", "again.toml"]).contains("TRUE"));
    folder.file("p.c", SAFE.replace("x != y", "x == 2"));
    assert!(verify(&folder, &["--preset", "predicate", "--output-path", "bug"]).contains("FALSE"));
    let written = files(&folder.join("bug"));
    assert!(
        ["Counterexample.1.txt", "Counterexample.1.harness.c"]
            .iter()
            .all(|name| written.contains(*name))
    );
    assert!(!written.iter().any(|name| name.ends_with(".smt2")));
}

#[test]
fn dumps_precede_the_result() {
    let folder = Folder::with_program(SAFE);
    let printed = verify(&folder, &["--preset", "predicate", "--dump", "arg"]);
    assert!(
        printed.starts_with("a0 n0: ") && printed.trim_end().ends_with("chosen configuration."),
        "{printed}"
    );
    assert!(
        verify(&folder, &["--preset", "predicate", "--dump", "arg", "--format", "dot"])
            .starts_with("digraph arg {")
    );
    let printed = verify(&folder, &["--preset", "predicate", "--dump", "invariants"]);
    assert!(
        printed.starts_with("p.c:4:3: x == y\n") && printed.contains("result: TRUE"),
        "{printed}"
    );
    assert!(
        verify(&folder, &["--preset", "octagon-widening", "--dump", "predicates"])
            .starts_with("There are no predicates.")
    );
}

#[test]
fn an_interrupt_shuts_down_cleanly() {
    let folder = Folder::with_program(SAFE);
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["--checks", "assertions"]);
    assert!(Command::new("mkfifo").arg(folder.join("s.toml")).status().unwrap().success());
    command
        .args(["--option", "analysis.schedule=s.toml", "--stats", "--output-path", "out", "p.c"])
        .current_dir(&*folder);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    // Handshake: the pipe opens when the schedule is read, after the signal handlers are set.
    let mut pipe = std::fs::File::create(folder.join("s.toml")).unwrap();
    // Later reads find a regular file.
    let schedule = "[[stage]]\nname = 'a'\npreset = 'execution'";
    folder.file("regular.toml", schedule);
    std::fs::rename(folder.join("regular.toml"), folder.join("s.toml")).unwrap();
    pipe.write_all(schedule.as_bytes()).unwrap();
    drop(pipe);
    // The shell builtin, since a `kill` executable may be missing.
    let interrupt = format!("kill -INT {}", child.id());
    assert!(Command::new("sh").args(["-c", &interrupt]).status().unwrap().success());
    let mut printed = String::new();
    child.stdout.take().unwrap().read_to_string(&mut printed).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130), "{printed}");
    assert!(
        printed.contains("Reason: interrupted") && printed.contains("Total CPU time"),
        "{printed}"
    );
    assert!(
        printed.trim_end().ends_with("Verification result: UNKNOWN, incomplete analysis."),
        "{printed}"
    );
    let written = files(&folder.join("out"));
    assert!(
        ["Statistics.txt", "CPALog.txt", "Report.html"].iter().all(|name| written.contains(*name)),
        "{written:?}"
    );
}

#[test]
fn an_unknown_verdict_is_explained() {
    let printed = verify(&Folder::with_program(SAFE), &["--preset", "bmc", "--explain-unknown"]);
    assert!(
        printed.contains("loops still iterating: p.c:4:3 (") && printed.contains("Try: "),
        "{printed}"
    );
}

#[test]
fn a_fatal_signal_is_an_internal_error() {
    let folder = Folder::new();
    let pipe = folder.join("pipe.c");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    let child = command.arg(&pipe).stderr(Stdio::piped()).spawn().unwrap();
    // Handshake: the pipe opens when the program is read, after the handlers are installed.
    let _writer = std::fs::File::create(&pipe).unwrap();
    let signal = format!("kill -SEGV {}", child.id());
    assert!(Command::new("sh").args(["-c", &signal]).status().unwrap().success());
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&output.stderr).contains("internal error"));
}

#[test]
fn the_state_at_a_line_is_in_terms_of_the_source() {
    let program = "void *malloc(unsigned long); unsigned char nondet_uchar(void);
        int main(void) {
          int n = nondet_uchar(), *a = malloc(n * sizeof *a);
          for (int i = 0; a && i < n; i++)
            a[i] = 0;
          if (n < 0)
            n = a[0];
          return n;
        }";
    let folder = Folder::with_program(program);
    let printed = verify(&folder, &["--64", "--state-at", "5"]);
    for fact in ["At p.c:5", "1 <= n && n <= 255", "i < n", "4 * n <= cpa_bytes_left(a)"] {
        assert!(printed.contains(fact), "{printed}");
    }
    assert!(
        verify(&folder, &["--64", "--state-at", "p.c:7"]).contains("No execution reaches p.c:7")
    );
}

#[test]
fn the_state_at_a_line_covers_all_loop_heads_on_the_line() {
    let program = "int input(void);
        int main(void) {
          int i = 0;
          do {
            while (i < 50 && input())
              i++;
          } while (i < 10);
          return i;
        }";
    let printed = verify(&Folder::with_program(program), &["--64", "--state-at", "5"]);
    assert!(printed.contains("i <= 50"), "{printed}");
}

#[test]
fn a_pointer_without_an_object_is_not_printed_as_a_number() {
    let program = "long any(void);
        int main(void) {
          char *device = (char *)0x4000, *computed = (char *)(long)(1.5 * any());
          return device == computed;
        }";
    let printed = verify(&Folder::with_program(program), &["--64", "--state-at", "4"]);
    for fact in ["device == (void *)0x4000", "computed may point anywhere"] {
        assert!(printed.contains(fact), "{printed}");
    }
}
