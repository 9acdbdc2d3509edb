// SPDX-License-Identifier: Apache-2.0
//! End-to-end tests with a fake verifier that executes its "C program" as a shell script.

mod benchexec;
mod experiments;
mod files;
mod input;
mod limits;
mod loopabs;
mod lost_nodes;
mod outputs;
mod properties;
mod reports;
mod reproduce;
mod resuming;
mod untidy;
mod verdicts;
mod versions;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;

/// A directory with a fake verifier, properties and tasks; removed on drop.
struct Bench {
    folder: PathBuf,
}

const SAFE: &str =
    "echo 'Verification result: TRUE. No property violation found by chosen configuration.'";
const UNSAFE: &str = "echo 'Verification result: FALSE. Property violation (unreach-call) found by chosen configuration.'";

/// The arguments that run all tasks.
const RUN: [&str; 5] = ["run", "--tool", "./fake-verifier", "--set", "all.set"];

impl Bench {
    fn new(name: &str) -> Bench {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(folder.join("props")).unwrap();
        fs::write(
            folder.join("props/unreach-call.prp"),
            "CHECK( init(main()), LTL(G ! call(reach_error())) )\n",
        )
        .unwrap();
        let tool = folder.join("fake-verifier");
        let script = format!(
            "#!/bin/sh\nif [ \"$1\" = --version ]; then echo fake 1.0; exit; fi\nfor last; do :; done\n\
             # The smoke test's input is not a script.\n\
             case $last in */nothing.c) {SAFE}; exit ;; esac\n. \"$last\"\n"
        );
        fs::write(&tool, script).unwrap();
        fs::set_permissions(&tool, fs::Permissions::from_mode(0o755)).unwrap();
        Bench { folder }
    }

    /// A task with the given expected verdict whose run executes `script`. `name` is
    /// `CATEGORY/NAME`.
    fn task(&self, name: &str, expected: bool, script: &str) -> &Bench {
        let path = self.folder.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path.with_extension("c"), script).unwrap();
        let input = path.with_extension("c").file_name().unwrap().to_string_lossy().into_owned();
        let definition = format!(
            "format_version: '2.0'\ninput_files: '{input}'\nproperties:\n  - property_file: ../props/unreach-call.prp\n    \
             expected_verdict: {expected}\noptions:\n  language: C\n  data_model: ILP32\n"
        );
        fs::write(path.with_extension("yml"), definition).unwrap();
        let list = self.folder.join("all.set");
        let earlier = fs::read_to_string(&list).unwrap_or_default();
        fs::write(list, format!("{earlier}{name}.yml\n")).unwrap();
        self
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-bench"));
        command.current_dir(&self.folder).args(arguments);
        command
    }

    /// `cpa-bench run` on all tasks with these further arguments.
    fn run_command(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(&RUN);
        command.args(arguments);
        command
    }

    fn run(&self, arguments: &[&str]) -> Output {
        self.run_command(arguments).output().unwrap()
    }

    /// Runs a command that must succeed, and returns its standard output.
    fn succeeds(&self, arguments: &[&str]) -> String {
        let output = self.command(arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
        stdout(&output)
    }

    /// Requires that a command fails with `message`, and leaves `file` as it is.
    fn refuses(&self, arguments: &[&str], file: &str, message: &str) {
        let before = self.read(file);
        let output = self.command(arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{arguments:?}");
        assert!(stderr(&output).contains(message), "{arguments:?}: {}", stderr(&output));
        assert_eq!(self.read(file), before, "{arguments:?}");
    }

    fn read(&self, file: &str) -> String {
        plain_text::decode(&fs::read(self.folder.join(file)).unwrap())
    }

    /// Writes lossless text, and creates the folder of the file.
    fn write(&self, file: &str, text: &str) {
        let path = self.folder.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, plain_text::encode(text)).unwrap();
    }

    fn has(&self, file: &str) -> bool {
        self.folder.join(file).exists()
    }

    /// The lines of the result file.
    fn results(&self) -> Vec<Value> {
        let text = fs::read_to_string(self.folder.join("results.jsonl")).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// `TASK: STATUS (REASON)` for each line, sorted.
    fn statuses(&self) -> Vec<String> {
        let show = |r: &Value| match r["reason"].as_str() {
            Some(reason) => format!(
                "{}: {} ({reason})",
                r["task"].as_str().unwrap(),
                r["status"].as_str().unwrap()
            ),
            None => format!("{}: {}", r["task"].as_str().unwrap(), r["status"].as_str().unwrap()),
        };
        let mut lines: Vec<_> = self.results().iter().map(show).collect();
        lines.sort();
        lines
    }
}

impl Drop for Bench {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Whether a process with this number exists and is not a zombie.
fn is_alive(pid: &str) -> bool {
    let stat = fs::read_to_string(format!("/proc/{}/stat", pid.trim())).unwrap_or_default();
    stat.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with('Z'))
}
