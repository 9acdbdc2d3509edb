// SPDX-License-Identifier: Apache-2.0
//! `--init`: sets a project up, so that `cpa-verify --since main` needs no other argument.
//!
//! It builds the project, finds its programs, and tries each under the project's tests. It then writes the project
//! file, the recorded runs and a workflow for GitHub. No existing file is overwritten.

mod build;
mod programs;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use itertools::Itertools;
use report::verdict::EXIT_VIOLATED;

use self::build::Build;
use self::programs::Program;
use crate::args::Args;
use crate::driver::own_path;
use crate::output::{create_directory, print, write};
use crate::{Failure, VERSION};

const WORKFLOW_FILE: &str = ".github/workflows/cpa-verify.yml";
const WORKFLOW: &str = include_str!("init/workflow.yml");
/// The directory of the recorded runs.
const RECORDINGS: &str = ".cpa";
/// The limit of a trial, which only has to load a program and to run its tests.
const TRIAL_LIMIT: &str = "--steplimit=3G";
/// The limit of a trial that only loads a program.
const LOAD_LIMIT: &str = "--steplimit=1M";
/// The time limit for each program and version.
const TIME_LIMIT: &str = "60s";

/// Sets up the project in the working directory. `args` may name its programs and its test command.
pub(crate) fn run(args: &Args) -> Result<(), Failure> {
    let root = baseline::revision::work_tree()
        .map_err(|why| format!("--init needs a git repository: {why}"))?;
    if Path::new(".").canonicalize().ok() != root.canonicalize().ok() {
        return Err(format!("run --init in the root of the repository, {}", root.display()).into());
    }
    if Path::new(project::FILE_NAME).exists() {
        return Err(format!("{} exists; edit it, or remove it first", project::FILE_NAME).into());
    }
    let build = Build::find(args.input.compile_commands.as_deref());
    build.run()?;
    let test_command = match &args.tests.samples_from[..] {
        [] => build.test_command(),
        commands => Some(commands.join("; ")),
    };
    let (mut tables, mut lines) = (Vec::new(), Vec::new());
    for candidates in programs::candidates(&build, &args.programs)? {
        for program in candidates {
            match try_program(&program, &build, test_command.as_deref()) {
                Ok(recording) => {
                    lines.push(describe(&program, recording.as_deref(), test_command.as_deref()));
                    tables.push(table(&program, recording.as_deref()));
                }
                Err(error) => lines.push(format!("Left out {}: {error}", program.name)),
            }
        }
        if !tables.is_empty() {
            break;
        }
    }
    if tables.is_empty() {
        lines
            .insert(0, "no program can be verified; name the file with `main` after --init".into());
        return Err(Failure::Input(lines.join("\n")));
    }
    write(project::FILE_NAME.as_ref(), &project_file(&build, &tables))?;
    lines.push(format!("Wrote {}", project::FILE_NAME));
    lines.push(write_workflow(&build)?);
    lines.push(format!(
        "Next: commit these files, but not those of the build. `cpa-verify --since {}` then checks your changes.",
        branch()
    ));
    print(&lines.join("\n"))
}

/// Loads a `program`, and records its runs under the `test_command`. Returns the file of the runs, if there are any.
fn try_program(
    program: &Program,
    build: &Build,
    test_command: Option<&str>,
) -> Result<Option<PathBuf>, String> {
    eprintln!("==> trying {}", program.name);
    let verify = |options: &[String]| {
        let mut command = Command::new(own_path()?);
        command
            .args(&program.sources)
            .args(build.database.iter().map(|it| format!("-p{}", it.display())));
        let output = command.args(options).arg("--quiet").stdin(Stdio::null()).output();
        let output = output.map_err(|error| format!("cannot start the verifier: {error}"))?;
        if output.status.success() || output.status.code() == Some(EXIT_VIOLATED.into()) {
            return Ok(());
        }
        // The output of the tests precedes the verifier's own error.
        let errors = String::from_utf8_lossy(&output.stderr);
        Err(project::first_error(&errors[errors.rfind("Error: ").unwrap_or(0)..], output.status))
    };
    if let Some(command) = test_command.filter(|_| program.has_command_line) {
        let file = Path::new(RECORDINGS).join(format!("{}.jsonl", program.name));
        create_directory(RECORDINGS.as_ref()).map_err(|error| error.to_string())?;
        let options = [
            TRIAL_LIMIT.into(),
            format!("--samples-from={command}"),
            format!("--write-recorded={}", file.display()),
        ];
        if verify(&options).is_ok() && file.metadata().is_ok_and(|it| it.len() > 0) {
            return Ok(Some(file));
        }
        // The directory stays if another program has runs.
        let _ = (std::fs::remove_file(file), std::fs::remove_dir(RECORDINGS));
    }
    verify(&[LOAD_LIMIT.into()]).map(|()| None)
}

fn describe(program: &Program, recording: Option<&Path>, test_command: Option<&str>) -> String {
    let runs = match (recording, test_command) {
        (Some(file), Some(command)) => {
            let count = std::fs::read_to_string(file).unwrap_or_default().lines().count();
            format!(
                "; its runs under `{command}` that reach new code are in {}: {count}",
                file.display()
            )
        }
        _ if program.has_command_line => {
            "; no run of it was recorded, so add a command to its `samples`".into()
        }
        _ => String::new(),
    };
    format!("Found {}{runs}", program.name)
}

/// A string in TOML, whose notation is that of JSON.
fn quoted(text: impl AsRef<Path>) -> String {
    serde_json::Value::from(text.as_ref().to_string_lossy()).to_string()
}

fn table(program: &Program, recording: Option<&Path>) -> String {
    let mut table = format!(
        "[proofs.{}]\nsources = [{}]\n",
        program.name,
        program.sources.iter().map(quoted).join(", ")
    );
    for (key, paths) in [("corpus", &program.corpus), ("dictionaries", &program.dictionaries)] {
        if !paths.is_empty() {
            table += &format!("{key} = [{}]\n", paths.iter().map(quoted).join(", "));
        }
    }
    if let Some(file) = recording {
        table += &format!("recorded = [{}]\n", quoted(file));
    } else if program.has_command_line {
        table += &format!("# samples = [\"{} ARGUMENTS < FILE\"]\n", program.name);
    }
    table
}

fn project_file(build: &Build, tables: &[String]) -> String {
    let mut text = "# The programs that `cpa-verify --since REVISION` checks.\n".to_owned();
    if !build.commands.is_empty() {
        text += &format!(
            "# After adding a source file or changing a flag, run: {}\n",
            build.commands.join(" && ")
        );
    }
    text += &format!("\n[defaults]\ntimelimit = \"{TIME_LIMIT}\"\n");
    text.extend(build.database.iter().map(|it| format!("compile-commands = {}\n", quoted(it))));
    format!("{text}\n{}", tables.join("\n"))
}

/// Writes the workflow, and returns the message for the user.
fn write_workflow(build: &Build) -> Result<String, Failure> {
    let path = Path::new(WORKFLOW_FILE);
    if path.exists() {
        return Ok(format!("Kept {WORKFLOW_FILE}"));
    }
    let install = (!build.packages.is_empty()).then(|| {
        format!("sudo apt-get update && sudo apt-get install -y {}", build.packages.join(" "))
    });
    let commands = install.iter().chain(&build.commands).join("\n          ");
    let commands =
        if commands.is_empty() { "echo 'Nothing needs to be built.'" } else { &commands };
    let template = WORKFLOW.split_once('\n').expect("the first line names our licence").1;
    let text = template
        .replace("BRANCH", &quoted(branch()))
        .replace("BUILD", commands)
        .replace("VERSION", VERSION);
    create_directory(path.parent().expect("the file is in a directory"))?;
    write(path, &text)?;
    Ok(format!(
        "Wrote {WORKFLOW_FILE}; in the settings of the repository, set the variable CPA_TOOLS_WHEEL to the URL of a \
         wheel of cpa-tools"
    ))
}

/// The branch against which changes are checked.
fn branch() -> String {
    baseline::revision::default_branch().unwrap_or_else(|| "main".into())
}
