// SPDX-License-Identifier: Apache-2.0
//! `--init`: sets a project up, so that `cpa-verify --since main` needs no other argument.
//!
//! It builds the project, finds its programs, and tries each under the project's tests. It then writes the project
//! file, the recorded runs and a workflow for GitHub. No existing file is overwritten, and tracked files that the build
//! changes are restored.

mod build;
mod programs;
mod tracked;
mod workflow;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::SystemTime;

use baseline::repository::{default_branch, work_tree};
use file_io::console::say;
use file_io::{Kind, Outputs, shown};
use itertools::Itertools;
use plain_text::{encode, from_os, one_line, to_os};
use project::Interruption;
use report::EXIT_VIOLATED;
use session::Failure;
use session::{CLOCK_LAG, WITHHELD, read_recorded};

use self::build::Build;
use self::programs::Program;
use self::tracked::TrackedFiles;
use crate::args::Args;
use crate::output::print;
use crate::process::own_path;

/// The directory of the recorded runs.
const RECORDINGS: &str = ".cpa";
/// The limit of a trial, which only has to load a program and to run its tests.
const TRIAL_LIMIT: &str = "--steplimit=3G";
/// The limit of a trial that only loads a program.
const LOAD_LIMIT: &str = "--steplimit=1M";
/// The time limit for each program and version.
const TIME_LIMIT: &str = "60s";

/// Sets up the project in the working directory. `args` may name its programs and its test command. Returns the exit code.
pub(crate) fn run(args: &Args) -> Result<i32, Failure> {
    let root = work_tree().map_err(|why| format!("--init needs a git repository: {why}"))?;
    if Path::new(".").canonicalize().ok() != root.canonicalize().ok() {
        return Err(format!("run --init in the root of the repository, {}", root.display()).into());
    }
    if Path::new(project::FILE_NAME).symlink_metadata().is_ok() {
        return Err(format!("{} exists; edit it, or remove it first", project::FILE_NAME).into());
    }
    for folder in [RECORDINGS, workflow::FILE] {
        Outputs::require_within(".".as_ref(), folder.as_ref())?;
    }
    let (build, interruption) =
        (Build::find(args.request.input.compile_commands.as_deref()), Interruption::watch()?);
    let tracked = TrackedFiles::save(&build.local_settings)?;
    let owner = subprocess::Owner::current();
    let lines =
        interruption.stopping(|| owner.kill_children(), || set_up(args, &build, &interruption));
    tracked.restore()?.iter().try_for_each(|message| print(message))?;
    match interruption.exit_code() {
        Some(code) if lines.is_err() => Ok(code.into()),
        _ => print(&lines?.join("\n")).map(|()| 0),
    }
}

/// Builds the project and writes its files. Returns the lines for the user.
fn set_up(args: &Args, build: &Build, interruption: &Interruption) -> Result<Vec<String>, Failure> {
    let start = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    std::thread::sleep(CLOCK_LAG);
    build.run(interruption)?;
    let mut permissions = vec![format!("--built-since={}", start.as_nanos())];
    permissions.extend(
        args.request.tests.allow_file.iter().map(|it| format!("--allow-file={}", from_os(it))),
    );
    permissions.extend(
        args.request.tests.allow_variable.iter().map(|it| format!("--allow-variable={it}")),
    );
    let test_command = match &args.request.tests.samples_from[..] {
        [] => build.test_command(),
        commands => Some(commands.join("; ")),
    };
    let (mut tables, mut lines) = (Vec::new(), Vec::new());
    for candidates in programs::candidates(build, &args.request.programs)? {
        for program in candidates {
            match try_program(&program, build, test_command.as_deref(), &permissions) {
                Ok(trial) => {
                    lines.push(describe(&program, &trial, test_command.as_deref()));
                    lines.extend(trial.withheld);
                    tables.push(table(&program, trial.recording.as_deref()));
                }
                Err(error) => lines.push(format!("Left out {}: {error}", program.name)),
            }
        }
        if !tables.is_empty() {
            break;
        }
    }
    if interruption.signal() != 0 {
        return Err("interrupted".to_owned().into());
    }
    if tables.is_empty() {
        lines
            .insert(0, "no program can be verified; name the file with `main` after --init".into());
        return Err(Failure::Input(lines.join("\n")));
    }
    create(project::FILE_NAME.as_ref(), &encode(&project_file(build, &tables)))?;
    lines.push(format!("Wrote {}", project::FILE_NAME));
    lines.push(write_workflow(build)?);
    lines.push(format!(
        "Next: commit these files, but not those of the build. `cpa-verify --since {}` then checks your changes.",
        branch()
    ));
    Ok(lines)
}

/// Writes a new file of the repository.
fn create(path: &Path, contents: &[u8]) -> Result<(), String> {
    Outputs::require_within(".".as_ref(), path)?;
    let folder = path.parent().unwrap_or(path);
    std::fs::create_dir_all(folder)
        .map_err(|error| format!("cannot create {}: {error}", shown(folder)))?;
    Ok(Outputs::default().write(path, Kind::Editable, contents)?)
}

/// What has come of loading a program, and of running its tests.
#[derive(Default)]
struct Trial {
    /// The file of its runs, if there are any.
    recording: Option<PathBuf>,
    /// Whether that file was there before.
    is_kept: bool,
    /// The notes on the private files and variables that the runs have not got.
    withheld: Vec<String>,
}

/// Loads a `program`, and records its runs under the `test_command`, with the options in `permissions`.
fn try_program(
    program: &Program,
    build: &Build,
    test_command: Option<&str>,
    permissions: &[String],
) -> Result<Trial, String> {
    say(&format!("==> trying {}", program.name));
    let verify = |options: &[String]| {
        let mut command = Command::new(own_path()?);
        command
            .args(&program.sources)
            .args(build.database.iter().map(|it| to_os(format!("-p{}", from_os(it)))));
        let output =
            subprocess::output(command.args(options.iter().map(to_os)).stdin(Stdio::null()));
        let output = output.map_err(|error| format!("cannot start the verifier: {error}"))?;
        if output.status.success() || output.status.code() == Some(EXIT_VIOLATED.into()) {
            return Ok(plain_text::decode(&output.stdout));
        }
        // The output of the tests precedes the verifier's own error.
        let errors = String::from_utf8_lossy(&output.stderr);
        Err(project::first_error(&errors[errors.rfind("Error: ").unwrap_or(0)..], output.status))
    };
    let names = (1..).map(|number| match number {
        1 => format!("{}.jsonl", program.name),
        _ => format!("{}.{number}.jsonl", program.name),
    });
    let has_runs = |file: &Path| read_recorded(file).is_ok_and(|runs| !runs.is_empty());
    let mut files = names.map(|name| Path::new(RECORDINGS).join(name));
    let file = files
        .find(|it| it.symlink_metadata().is_err() || has_runs(it))
        .expect("there is no end of names");
    let mut trial = Trial::default();
    if program.has_command_line && file.exists() {
        trial = Trial { recording: Some(file), is_kept: true, withheld: Vec::new() };
    } else if let Some(command) = test_command.filter(|_| program.has_command_line) {
        let scratch =
            tempfile::tempdir().map_err(|error| format!("cannot create a directory: {error}"))?;
        let runs = scratch.path().join("runs");
        let options = [
            TRIAL_LIMIT.into(),
            format!("--samples-from={command}"),
            format!("--write-recorded={}", from_os(&runs)),
        ];
        let output = verify(&[&options, permissions].concat());
        trial.withheld = output
            .iter()
            .flat_map(|it| it.lines())
            .filter(|it| it.contains(WITHHELD))
            .map(Into::into)
            .collect();
        if output.is_ok() && has_runs(&runs) {
            create(&file, &file_io::read_bytes(&runs, file_io::MAX_TEXT_BYTES)?)?;
            return Ok(Trial { recording: Some(file), ..trial });
        }
    }
    verify(&[LOAD_LIMIT.into(), "--quiet".into()]).map(|_| trial)
}

fn describe(program: &Program, trial: &Trial, test_command: Option<&str>) -> String {
    let runs = match (&trial.recording, test_command) {
        (Some(file), _) if trial.is_kept => format!("; kept its runs in {}", shown(file)),
        (Some(file), Some(command)) => {
            let count = read_recorded(file).map_or(0, |runs| runs.len());
            format!(
                "; its runs under `{command}` that reach new code are in {}: {count}",
                shown(file)
            )
        }
        _ if program.has_command_line => {
            "; no run of it was recorded, so add a command to its `samples`".into()
        }
        _ => String::new(),
    };
    format!("Found {}{runs}", program.name)
}

/// A string in TOML, whose notation is that of JSON apart from one control character.
fn quoted(text: impl AsRef<Path>) -> String {
    serde_json::Value::from(from_os(text.as_ref())).to_string().replace('\x7f', "\\u007f")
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
            one_line(&build.local_commands().join(" && "))
        );
    }
    text += &format!(
        "version = {}\n\n[defaults]\ntimelimit = \"{TIME_LIMIT}\"\n",
        project::FORMAT.version
    );
    text.extend(build.database.iter().map(|it| format!("compile-commands = {}\n", quoted(it))));
    format!("{text}\n{}", tables.join("\n"))
}

/// Writes the workflow, and returns the message for the user.
fn write_workflow(build: &Build) -> Result<String, Failure> {
    let name = workflow::FILE;
    if Path::new(name).exists() {
        return Ok(format!("Kept {name}"));
    }
    create(name.as_ref(), &encode(&workflow::text(build, &branch())))?;
    Ok(format!(
        "Wrote {name}; in the settings of the repository, set the variable CPA_TOOLS_WHEEL to the URL of a \
         wheel of cpa-tools"
    ))
}

/// The branch against which changes are checked.
fn branch() -> String {
    default_branch().unwrap_or_else(|| "main".into())
}
