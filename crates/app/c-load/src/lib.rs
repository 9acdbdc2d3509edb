// SPDX-License-Identifier: Apache-2.0
//! Turns files, a build or a header into a program with its checks.
//!
//! ```
//! use c_load::{Input, InputOptions, Purpose};
//!
//! let (files, config) = (["../../../examples/lock-loop.c".into()], verifier::Config::default());
//! let input = Input::read(&files, &InputOptions::default(), &config, Purpose::Verification, None, None)?;
//! let program = input.load(&input.options, cfa_c::load_module)?;
//! assert!(!program.targets(&input.property).is_empty());
//! # Ok::<(), c_load::Failure>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `options`, `flags`, `firmware`, `task` | what the user or a task definition says about the program |
//! | `input`, `included` | the preprocessed sources and the property; the files that they come from |
//! | `invalid_code` | tells invalid C from unsupported C |
//! | `entry`, `library`, `variation` | the generated harness of a function, the driver of a library, the varied calls of a test |
//! | `uncalled_handlers` | the functions of firmware that may be handlers although nothing says so |
//! | `kernel`, `libraries` | the model of a real-time kernel; the installed libraries |
//! | `stated_assumptions` | the assumptions outside the harness |

mod entry;
mod firmware;
mod flags;
mod included;
mod input;
mod invalid_code;
mod kernel;
mod libraries;
mod library;
mod options;
mod stated_assumptions;
mod task;
mod uncalled_handlers;
mod variation;

pub use entry::{
    Caller, Entry, EntryOptions, HARNESS_FILE, Linkable, LoadingStage, MARKER, header_name,
};
pub use firmware::FirmwareOptions;
pub use flags::PreprocessorOptions;
pub use included::{included_files, read_files, system_headers, users_files};
pub use input::{Input, Loader, Parsed, Purpose, build_settings, defines, load, origin};
pub use libraries::InstalledLibraries;
pub use library::Library;
pub use options::{InputOptions, Preprocess, Undefined, excludes};
pub use stated_assumptions::{Assumption, stated_assumptions};
pub use task::expand_task;

/// Why a verification has no result.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The program, the property or a witness cannot be read.
    #[error("{0}")]
    Input(String),
    /// An argument is invalid or a result cannot be written.
    #[error("{0}")]
    Usage(String),
    /// A limit was reached before the program had been read.
    #[error("{0} before the program was loaded")]
    Limit(cpa_core::Stop),
    /// The configuration is invalid, or the verifier has failed.
    #[error(transparent)]
    Verifier(#[from] verifier::Error),
}

impl From<String> for Failure {
    fn from(message: String) -> Self {
        Failure::Usage(message)
    }
}

impl From<file_io::Error> for Failure {
    fn from(error: file_io::Error) -> Self {
        Failure::Usage(error.into())
    }
}
