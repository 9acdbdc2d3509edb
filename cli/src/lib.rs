// SPDX-License-Identifier: Apache-2.0
//! Makes the verifier available on the command line.
//!
//! The commands `cpa-verify` and `cpa-loopabs`: arguments, files and signals around [`verifier`].
//!
//! ```no_run
//! cli::driver::main(["cpa-verify", "--stats", "a.c"].into_iter().map(String::from));
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | [`driver`], `args`, `help`, `limits`, `crash`, `project_file` | the process of `cpa-verify` and its watchdog |
//! | `input` | sources, build flags, task definitions and the property |
//! | `entry` | generated harnesses and the inputs of fuzz targets |
//! | `library` | the generated driver of a program without an entry function |
//! | `description`, `cache` | what a proof reaches and reads, for the cache of a project; what that keeps of one run |
//! | `testing` | samples, reproducers and their confirmation |
//! | `editor` | the events that a run sends to the language server |
//! | `version`, `since`, `comparison` | the lines of a version; the old version in git; the answer about a change |
//! | `init` | sets a project up for `--since` |
//! | `session` | one invocation, from the input to the summary |
//! | `monitor`, `progress`, `queries` | the observer: status line, graphs, SMT logs |
//! | `live`, `patience` | prints violations as they are found; ends a run that has stopped improving |
//! | `ledger` | the outcomes of the checks so far |
//! | `stated_assumptions` | the assumptions outside the harness |
//! | `causes`, `timeline` | why checks are open and what to do next; where the time went |
//! | `results`, `output`, `dump`, `explain` | printed results and output files |
//! | `places` | where the output files go, and what they may replace |
//! | `paths` | error paths for the witness and the harnesses, if test cases have shown the violations |
//! | `suggestions` | candidate invariants that would close open lines |
//! | `confirm`, `sandbox`, `validate` | native execution of counterexamples; its confinement; witness validation |
//! | [`patching`] | `cpa-loopabs` |

mod args;
mod cache;
mod causes;
mod comparison;
mod confirm;
mod crash;

mod description;
pub mod driver;
mod dump;
mod editor;
mod efforts;
mod entry;
mod explain;
mod help;
mod init;
mod input;
mod ledger;
mod library;
mod limits;
mod live;
mod monitor;
mod output;
pub mod patching;
mod paths;
mod patience;
mod places;
mod progress;
mod project_file;
mod queries;
mod results;
mod sandbox;
mod session;
mod since;
mod stated_assumptions;
mod suggestions;
mod testing;
mod timeline;
mod vacuity;
mod validate;
mod version;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Why a command has no result.
#[derive(Debug, thiserror::Error)]
enum Failure {
    /// The program, the property or a witness cannot be read.
    #[error("{0}")]
    Input(String),
    /// An argument is invalid or a result cannot be written.
    #[error("{0}")]
    Usage(String),
    /// A limit was reached before the program had been read.
    #[error("{0} before the program was loaded")]
    Limit(cpa_core::Stop),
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
