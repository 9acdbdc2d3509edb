// SPDX-License-Identifier: Apache-2.0
//! Limits cover all descendants, and no process survives a run.
//!
//! The tools under a time limit never terminate, so the outcomes do not depend on machine speed.

use std::io::Read;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, thread};

use crate::{Bench, SAFE, is_alive, stderr};

const SPIN: &str = "while :; do :; done";

#[test]
fn cpu_time_of_the_tool_and_of_its_children() {
    let bench = Bench::new("cpu_time");
    bench.task("a/alone", true, SPIN).task(
        "a/children",
        true,
        &format!("({SPIN}) & ({SPIN}) & wait"),
    );
    let output = bench.run(&["--timelimit", "50ms", "--walllimit", "1h", "--jobs", "2"]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_eq!(bench.statuses(), ["a/alone: timeout", "a/children: timeout"]);

    for record in bench.results() {
        let cpu = record["cpu_s"].as_f64().unwrap();
        assert!(cpu > 0.05, "{record}");
    }
}

#[test]
fn wall_time() {
    let bench = Bench::new("wall_time");
    bench.task("a/sleeps", true, "sleep infinity");
    let output = bench.run(&["--walllimit", "10ms"]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    let record = bench.results().remove(0);
    assert_eq!(record["status"], "timeout");
}

#[test]
fn memory_of_the_tool_and_of_its_children() {
    let hog = "x=0123456789abcdef; while :; do x=$x$x; done";
    let bench = Bench::new("memory");
    bench.task("a/alone", true, hog).task("a/child", true, &format!("({hog}) & wait"));
    let output = bench.run(&["--memlimit", "50MB"]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_eq!(bench.statuses(), ["a/alone: memory", "a/child: memory"]);
}

#[test]
fn escaped_processes_that_ignore_sigterm_are_killed() {
    let bench = Bench::new("stubborn");
    let pid = bench.folder.join("pid");
    // The leader starts using CPU time only once the escaped child has reported its PID.
    let child = "setsid sh -c 'echo $$ >ready; exec sleep infinity'";
    let stubborn =
        format!("trap '' TERM; mkfifo ready; {child} & cat ready >{}; {SPIN}", pid.display());
    bench.task("a/cpu", true, &stubborn);
    let output = bench.run(&["--timelimit", "50ms", "--walllimit", "1h"]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_eq!(bench.statuses(), ["a/cpu: timeout"]);
    assert!(!is_alive(&fs::read_to_string(pid).unwrap()));
}

#[test]
fn sigterm_precedes_sigkill() {
    let bench = Bench::new("sigterm");
    bench.task("a/one", true, &format!("trap 'echo terminated; exit 143' TERM; {SPIN}"));
    bench.run(&["--timelimit", "50ms", "--walllimit", "1h", "--log-dir", "logs"]);
    assert_eq!(bench.statuses(), ["a/one: timeout"]);
    assert_eq!(bench.results()[0]["log"], "logs/a/one.unreach-call.log");
    let log = fs::read_to_string(bench.folder.join("logs/a/one.unreach-call.log")).unwrap();
    assert!(log.ends_with("terminated\n"), "{log}");
}

#[test]
fn runs_are_pinned() {
    let bench = Bench::new("cores");
    bench.task("a/one", true, &format!("grep Cpus_allowed_list /proc/self/status; {SAFE}"));
    let output = bench.run(&["--cores", "1", "--log-dir", "logs"]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    let log = fs::read_to_string(bench.folder.join("logs/a/one.unreach-call.log")).unwrap();
    let cores =
        log.lines().find_map(|line| line.strip_prefix("Cpus_allowed_list:")).unwrap().trim();
    assert!(cores.parse::<u32>().is_ok(), "{cores}");
    // Oversubscription gives a warning and disables pinning.
    let output = bench.run(&["--cores", "60000", "--overwrite"]);
    assert!(stderr(&output).contains("runs are not pinned"), "{}", stderr(&output));
}

#[test]
fn endless_output() {
    let bench = Bench::new("endless_output");
    bench.task("a/loud", true, "exec yes $(printf %010000d 0)");
    let output = bench.run(&[]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_eq!(bench.statuses(), ["a/loud: error (output limit exceeded)"]);
}

#[test]
fn nothing_is_left_running() {
    let bench = Bench::new("nothing_is_left_running");
    let pid = bench.folder.join("pid");
    bench.task("a/parent", true, &format!("sleep infinity & echo $! >{}; {SAFE}", pid.display()));
    let output = bench.run(&[]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_eq!(bench.statuses(), ["a/parent: correct"]);
    assert!(!is_alive(&fs::read_to_string(pid).unwrap()));
}

#[test]
fn an_interrupt_keeps_the_results() {
    let bench = Bench::new("an_interrupt");
    let pid = bench.folder.join("pid");
    bench.task("a/done", true, SAFE).task(
        "a/running",
        true,
        &format!("echo $$ >{}; sleep infinity", pid.display()),
    );
    let mut child =
        bench.run_command(&[]).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    while fs::read_to_string(&pid).unwrap_or_default().is_empty() {
        assert!(child.try_wait().unwrap().is_none(), "the second task did not start");
        thread::sleep(Duration::from_millis(20));
    }
    assert!(
        Command::new("sh")
            .args(["-c", &format!("kill -INT {}", child.id())])
            .status()
            .unwrap()
            .success()
    );
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130), "{}", stderr(&output));
    assert!(stderr(&output).contains("interrupted: 1 tasks are left"), "{}", stderr(&output));
    assert_eq!(bench.statuses(), ["a/done: correct"]);
    assert!(!is_alive(&fs::read_to_string(&pid).unwrap()));
}

#[test]
fn no_process_outlives_a_killed_harness() {
    let bench = Bench::new("a_killed_harness");
    let fifo = bench.folder.join("fifo");
    assert!(Command::new("mkfifo").arg(&fifo).status().unwrap().success());
    // One process leaves the group, and one clears its environment.
    let child = "/bin/sh -c 'echo; exec sleep 1000'";
    let script = format!("exec >'{}'; setsid {child} & env -i {child} & wait", fifo.display());
    bench.task("a/one", true, &script);
    let mut harness = bench.run_command(&[]).spawn().unwrap();
    let mut pipe = fs::File::open(fifo).unwrap();
    pipe.read_exact(&mut [0; 2]).unwrap();
    harness.kill().and_then(|()| harness.wait()).unwrap();
    // The pipe stays open for as long as one of them lives.
    assert_eq!(pipe.read(&mut [0]).unwrap(), 0);
}

#[test]
fn a_killed_run_is_not_correct() {
    let bench = Bench::new("a_killed_run");
    bench.task("a/direct", true, &format!("{SAFE}; kill -TERM $$"));
    bench.task("a/wrapped", true, &format!("{SAFE}; sh -c 'kill -TERM $$'; exit $?"));
    bench.run(&[]);
    let killed = ["a/direct", "a/wrapped"].map(|task| format!("{task}: crash (killed by SIGTERM)"));
    assert_eq!(bench.statuses(), killed);
}

#[test]
fn the_name_of_a_process_need_not_be_utf_8() {
    let bench = Bench::new("the_name_of_a_process");
    let hog = "x=0123456789abcdef; while :; do x=$x$x; done";
    bench.task("a/one", true, &format!("printf '\\374' >/proc/$$/comm; {hog}"));
    bench.run(&["--memlimit", "50MB"]);
    assert_eq!(bench.statuses(), ["a/one: memory"]);
}
