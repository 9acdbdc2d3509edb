// SPDX-License-Identifier: Apache-2.0
//! `--init`: sets a project up, so that `cpa-verify --since main` needs no other argument.
//!
//! It builds the project, and lets `project-setup` record its tests and choose its programs. It then writes the project
//! file, the recorded runs and a workflow for GitHub. No existing file is overwritten, and tracked files that the build
//! changes are restored.

mod build;
mod options;
mod tracked;
mod workflow;

use std::path::Path;
use std::time::SystemTime;

use baseline::repository::{default_branch, work_tree};
use build_system::Build;
use file_io::{Kind, Outputs, shown};
use plain_text::encode;
use project::Interruption;
use project_setup::{Context, RECORDINGS, Setting};
use session::{CLOCK_LAG, Failure, Request};

use self::tracked::TrackedFiles;
use crate::args::Args;
use crate::output::print;
use crate::process::own_path;

/// Sets up the project in the working directory. `args` may name its programs and its test command. Returns the exit code.
pub(crate) fn run(args: &Args) -> Result<i32, Failure> {
    let (settings, request) = (options::settings(args)?, args.request()?);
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
    let work = || set_up(request, &settings, &build, &interruption);
    let lines = interruption.stopping(|| owner.kill_children(), work);
    tracked.restore()?.iter().try_for_each(|message| print(message))?;
    match interruption.exit_code() {
        Some(code) if lines.is_err() => Ok(code.into()),
        _ => print(&lines?.join("\n")).map(|()| 0),
    }
}

/// Builds the project and writes its files. Returns the lines for the user.
fn set_up(
    request: Request,
    settings: &[Setting],
    build: &Build,
    interruption: &Interruption,
) -> Result<Vec<String>, Failure> {
    let start = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    std::thread::sleep(CLOCK_LAG);
    build::run(build, interruption)?;
    let request = &Request { built_since: start.as_nanos().try_into().ok(), ..request };
    let verifier = &own_path()?;
    let plan = project_setup::plan(&Context { request, settings, build, verifier, interruption });
    if interruption.signal() != 0 {
        return Err("interrupted".to_owned().into());
    }
    let project_setup::Plan { mut lines, recordings, project_file } =
        plan.map_err(Failure::Input)?;
    for (file, contents) in &recordings {
        create(file, contents)?;
    }
    create(project::FILE_NAME.as_ref(), &encode(&project_file))?;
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

/// Writes the workflow, and returns the message for the user.
fn write_workflow(build: &Build) -> Result<String, Failure> {
    let name = workflow::FILE;
    if Path::new(name).exists() {
        return Ok(format!("Kept {name}"));
    }
    let source = workflow::Source::OWN;
    create(name.as_ref(), &encode(&workflow::text(build, &branch(), &source)))?;
    Ok(format!("Wrote {name}{}", source.advice()))
}

/// The branch against which changes are checked.
fn branch() -> String {
    default_branch().unwrap_or_else(|| "main".into())
}
