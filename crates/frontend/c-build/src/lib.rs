// SPDX-License-Identifier: Apache-2.0
//! Turns the files of a C build into the preprocessed translation units of one program.
//!
//! ```
//! let mut compiler = c_build::Compiler::default();
//! let options = ["-O2", "-std=c99", "-fwrapv"].map(String::from);
//! c_build::flags::interpret(&mut compiler, &options, ".".as_ref())?;
//! assert!(compiler.wrapv);
//! assert_eq!(compiler.flags(), ["-std=c99"]);
//! # Ok::<(), String>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `compiler` | the [`Compiler`] as a preprocessor, with the headers that come with the verifier |
//! | [`flags`] | which options are passed on, modelled, harmless or refused |
//! | `probe` | the measurement of its target |
//! | `target` | the one target of all units |
//! | `settings` | what the user says about the build |
//! | `units`, `line_directives` | [`read_files`]: a program that consists of the named files |
//! | `build` | [`read_build`]: a program whose files are chosen from a build; [`Survey`]: all of its programs |
//! | `database`, `precompiled` | compilation databases |
//! | `command_line` | the launchers, response files and long options of their commands |
//! | `untrusted` | which of their options a compiler that the user names does not get |
//! | `libraries` | the installed libraries that define what a program lacks |
//! | `assembly` | the vector table in a start-up file |
//! | `outline` | a lexical guess at what a file defines |
//! | `paths` | the spellings of paths |

mod assembly;
mod build;
mod command_line;
mod compiler;
mod database;
pub mod flags;
mod libraries;
mod line_directives;
mod outline;
mod paths;
mod precompiled;
mod probe;
mod settings;
mod target;
mod units;
mod untrusted;

use std::collections::BTreeSet;
use std::path::Path;

pub use build::{Compilation, Goal, Linked, Survey, read_build};
pub use compiler::{Compiler, HEADER, Mode, first_error, is_built_in, is_clang, is_installed};
pub use libraries::LinkOptions;
pub use outline::{defined_names, tokens_of_functions};
pub use paths::resolve;
pub use settings::{Preprocess, PreprocessorCache, Settings};
pub use target::{Target, default_dialect};
pub use units::{Preprocessed, REPLACES, Text, Unit, read_files};

/// What the user is told about how the input was read.
#[derive(Default)]
pub struct Remarks {
    /// What a verdict relies on.
    pub assumptions: BTreeSet<String>,
    /// Information on which no verdict depends.
    pub notes: BTreeSet<String>,
}

/// The [text](file_io::read_text) of a file, in which each line ends with a line feed or with CRLF.
///
/// # Errors
///
/// If the file cannot be read, is too large or is binary.
pub fn read(path: &Path) -> Result<String, String> {
    let text = file_io::read_text(path)?;
    if text.contains('\0') && plain_text::readable(&text) != text {
        return Err(format!("{} is a binary file, not a C program", file_io::shown(path)));
    }
    Ok(c_syntax::lines::with_line_feeds(text))
}
