// SPDX-License-Identifier: Apache-2.0
//! An array job loses a node half way, and no result is lost or doubled.
//!
//! Most tests run `job.sh` as SLURM would. The ignored one uses SLURM itself.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::{Bench, RUN, SAFE, stderr, stdout};

const PARTS: [&str; 2] = ["parts/part-1.jsonl", "parts/part-2.jsonl"];

/// Six tasks for two shards. The first attempt at the middle one of the second shard writes the name
/// of its node to the file `waiting`, and ends only when that file is emptied.
fn bench(name: &str) -> Bench {
    let bench = Bench::new(name);
    let wait = format!(
        "cd '{}'; [ -e waiting ] || {{ echo first attempt; echo \"$SLURMD_NODENAME\" >waiting\n\
         while [ -s waiting ]; do sleep 0.02; done; }}\n{SAFE}",
        bench.folder.display()
    );
    for number in 1..=6 {
        bench.task(&format!("a/{number}"), true, if number == 4 { &wait } else { SAFE });
    }
    bench
}

fn submit(bench: &Bench, option: &str, run: &[&str]) -> Command {
    let submit = ["submit", "--engine=slurm", "--parts=2", option, "--", "--log-dir=logs"];
    bench.command(&[&submit, &RUN[1..], run].concat())
}

fn wait_until(condition: impl Fn() -> bool) {
    let started = Instant::now();
    while !condition() {
        assert!(started.elapsed() < Duration::from_secs(120), "it does not happen");
        thread::sleep(Duration::from_millis(20));
    }
}

/// Waits until the second shard is half way, and returns the name of its node.
fn await_middle(bench: &Bench) -> String {
    wait_until(|| bench.has("waiting") && !bench.read("waiting").is_empty());
    bench.read("waiting").trim().into()
}

/// Requires one line with the correct result for each task, in order, and the last attempt's log.
fn assert_complete(bench: &Bench) {
    assert_eq!(PARTS.map(|part| bench.read(part).lines().count()), [3, 3]);
    bench.succeeds(&["merge", PARTS[0], PARTS[1], "-o", "results.jsonl"]);
    assert_eq!(bench.statuses(), Vec::from_iter((1..=6).map(|it| format!("a/{it}: correct"))));
    assert!(bench.results().iter().map(|it| it["task"].as_str()).is_sorted());
    assert!(!bench.read("logs/a/4.unreach-call.log").contains("first attempt"));
}

/// An attempt at an element of the array; killed on drop.
struct Element(Child);

impl Element {
    fn start(bench: &Bench, part: &str, is_requeued: bool) -> Self {
        let mut command = Command::new("sh");
        command.arg(bench.folder.join("parts/job.sh")).env("SLURM_ARRAY_TASK_ID", part);
        command.env("SLURM_RESTART_COUNT", if is_requeued { "1" } else { "" });
        // A killed harness leaves its scratch folder behind.
        command.env("TMPDIR", &bench.folder);
        Self(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap())
    }

    fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.0), signal).unwrap();
    }

    /// Requires that it ends with an exit code and a message.
    fn ends(mut self, code: i32, message: &str) {
        let printed = std::io::read_to_string(self.0.stderr.take().unwrap()).unwrap();
        assert_eq!(self.0.wait().unwrap().code(), Some(code), "{printed}");
        assert!(printed.contains(message), "{printed}");
    }
}

impl Drop for Element {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Completes the first shard, and returns the second when it is half way.
fn half_way(bench: &Bench, run: &[&str]) -> Element {
    assert!(submit(bench, "--dry-run", run).output().unwrap().status.success());
    Element::start(bench, "1", false).ends(0, "");
    let second = Element::start(bench, "2", false);
    await_middle(bench);
    second
}

#[test]
fn a_node_crashes() {
    let bench = bench("a_node_crashes");
    drop(half_way(&bench, &[]));
    assert!(bench.read("parts/job.sh").contains("#SBATCH --requeue\n#SBATCH --open-mode=append\n"));
    // The next line was stored only in part.
    bench.write(PARTS[1], &(bench.read(PARTS[1]) + "{\"task\":\"a/4\",\"categ\0\0\0"));
    Element::start(&bench, "2", true).ends(0, "1 of 3 tasks are done already");
    assert_complete(&bench);
}

#[test]
fn a_silent_node_comes_back() {
    let bench = bench("a_silent_node_comes_back");
    let lost = half_way(&bench, &[]);
    lost.signal(Signal::STOP);
    // A second submission must not disturb the first.
    Element::start(&bench, "2", false).ends(1, "is being written by another process");
    Element::start(&bench, "2", true).ends(0, "1 of 3 tasks are done already");
    bench.write("waiting", "");
    lost.signal(Signal::CONT);
    lost.ends(1, "has been taken over");
    assert_complete(&bench);
}

#[test]
fn a_suspension_is_no_timeout() {
    let bench = bench("a_suspension_is_no_timeout");
    let suspended = half_way(&bench, &["--walllimit=3s"]);
    suspended.signal(Signal::STOP);
    thread::sleep(Duration::from_millis(3100));
    bench.write("waiting", "");
    suspended.signal(Signal::CONT);
    suspended.ends(0, "");
    assert_complete(&bench);
}

#[test]
fn the_job_requests_time_for_all_steps() {
    let bench = bench("time_for_all_steps");
    let minutes = |run: &[&str]| {
        let run = [&["--walllimit=10min"], run].concat();
        assert!(submit(&bench, "--dry-run", &run).output().unwrap().status.success());
        let script = bench.read("parts/job.sh");
        script.lines().find_map(|line| line.strip_prefix("#SBATCH --time=")).map(String::from)
    };
    assert_eq!([minutes(&[]).unwrap(), minutes(&["--validate"]).unwrap()], ["35", "65"]);
    let refused = submit(&bench, "--dry-run", &["--overwrite"]).output().unwrap();
    assert!(stderr(&refused).contains("each part resumes"), "{}", stderr(&refused));
}

/// A cluster of two nodes; stopped on drop.
struct Slurm(TempDir);

impl Slurm {
    fn script(&self, action: &str) -> Command {
        let mut command =
            Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts/slurm"));
        command.arg(action).arg(self.0.path());
        command
    }

    fn succeeds(&self, action: &str, arguments: &[&str]) -> String {
        let output = self.script(action).args(arguments).output().unwrap();
        assert!(output.status.success(), "{}", stderr(&output));
        stdout(&output).trim().into()
    }
}

impl Drop for Slurm {
    fn drop(&mut self) {
        let _ = self.script("stop").status();
    }
}

#[test]
#[ignore = "needs the packages slurm-wlm and munge, and takes minutes"]
fn slurm_loses_a_node() {
    for loss in ["crash", "freeze"] {
        let (bench, slurm) = (bench("slurm_loses_a_node"), Slurm(TempDir::new().unwrap()));
        let configuration = slurm.succeeds("start", &[]);
        let mut command = submit(&bench, "--sbatch=--wait", &[]);
        let job = thread::spawn(move || command.env("SLURM_CONF", configuration).output().unwrap());
        let node = await_middle(&bench);
        slurm.succeeds(loss, &[&node]);
        let output = job.join().unwrap();
        assert!(output.status.success(), "{loss}: {}", stderr(&output));
        if loss == "freeze" {
            bench.write("waiting", "");
            slurm.succeeds("thaw", &[&node]);
            wait_until(|| bench.read("parts/part-2.out").contains("has been taken over"));
        }
        assert_complete(&bench);
    }
}
