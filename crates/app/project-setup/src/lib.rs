// SPDX-License-Identifier: Apache-2.0
//! Finds the programs that a build links, and chooses those that check a change.
//!
//! This is `cpa-verify --init` between the build and the writing of the files. It works in the root of
//! a repository, and runs the project's tests without a sandbox.
//!
//! ```no_run
//! let (request, build) = (&session::Request::default(), &build_system::Build::find(None));
//! let (verifier, interruption) = ("cpa-verify".as_ref(), &project::Interruption::watch()?);
//! let context = project_setup::Context { request, settings: &[], build, verifier, interruption };
//! print!("{}", project_setup::plan(&context)?.project_file);
//! # Ok::<(), String>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `suite` | runs the tests once, and records the runs of all executables |
//! | `sources` | the compiled files, after preprocessing |
//! | `programs`, `libraries` | what is linked from them, and what it is for |
//! | `executables` | which built file is which program |
//! | `trial`, `selection` | loads a program and tries its runs; chooses the programs |
//! | `leftovers` | the files that no chosen program contains |
//! | `project_file` | the text of `cpa.toml` |

mod executables;
mod leftovers;
mod libraries;
mod programs;
mod project_file;
mod selection;
mod sources;
mod suite;
mod trial;

use std::path::{Path, PathBuf};

use build_system::Build;
use project::Interruption;
use session::Request;

use crate::leftovers::Leftovers;
pub use crate::project_file::Setting;
use crate::selection::Selection;
use crate::sources::Sources;
use crate::suite::Suite;

/// The directory of the recorded runs.
pub const RECORDINGS: &str = ".cpa";

/// The most names in a message.
const MAX_LISTED: usize = 12;

/// What a project is set up from.
pub struct Context<'a> {
    /// The command line. It may name the programs and the test commands.
    pub request: &'a Request,
    /// Those of its options that hold for all later runs.
    pub settings: &'a [Setting],
    /// The build, which has been run.
    pub build: &'a Build,
    /// The executable of `cpa-verify`.
    pub verifier: &'a Path,
    /// After a signal, the work ends early, and its result must not be used.
    pub interruption: &'a Interruption,
}

/// The files that set a project up.
pub struct Plan {
    /// What the user is told.
    pub lines: Vec<String>,
    /// The new files of recorded runs, with their contents.
    pub recordings: Vec<(PathBuf, Vec<u8>)>,
    /// The [lossless text](plain_text) of the project file.
    pub project_file: String,
}

/// Runs the tests, and chooses the programs. It writes no file of the project itself.
///
/// # Errors
/// If the build cannot be read, or no program can be verified.
pub fn plan(context: &Context<'_>) -> Result<Plan, String> {
    let suite = Suite::run(context)?;
    if context.interruption.signal() != 0 {
        return Err("interrupted".into());
    }
    let Context { request, .. } = context;
    let settings = c_load::build_settings(&request.input, &request.analysis.config);
    let mut sources = Sources::read(context, &settings, &suite)?;
    let found = programs::find(&mut sources, &suite);
    let selection = Selection::of(context, &mut sources, &found, &suite);
    let mut lines = [suite.lines.clone(), selection.lines.clone()].concat();
    lines.extend(suite.describe_other_runs(&found));
    if selection.checked.is_empty() {
        lines
            .insert(0, "no program can be verified; name the file with `main` after --init".into());
        return Err(lines.join("\n"));
    }
    let leftovers = Leftovers::of(&sources, &found, &selection);
    lines.extend(leftovers.lines());
    let project_file = project_file::text(context, &selection, &leftovers);
    let recordings = selection.checked.into_iter().filter_map(|(_, trial)| trial.into_new_file());
    Ok(Plan { lines, recordings: recordings.collect(), project_file })
}

/// A list for a message, which may be cut off.
fn listed(names: impl IntoIterator<Item = String>) -> String {
    let names = Vec::from_iter(names);
    report::text::some_of(&Vec::from_iter(names.iter().map(String::as_str)), MAX_LISTED)
}
