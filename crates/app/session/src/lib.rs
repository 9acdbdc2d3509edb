// SPDX-License-Identifier: Apache-2.0
//! Verifies a C program: one function from a request to a report.
//!
//! This is the library behind `cpa-verify`, and gives the same verdicts. It reads files, a build or
//! a header, and prints no result. Only the output of [`TestOptions::samples_from`], and a warning
//! about a cache that cannot be written, go to standard error.
//!
//! ```
//! use session::{Request, TestOptions};
//!
//! let request = Request {
//!     programs: vec!["../../../examples/settings/settings.c".into()],
//!     tests: TestOptions {
//!         samples: vec!["settings ../../../examples/settings/screen.conf".into()],
//!         ..TestOptions::default()
//!     },
//!     stop_on_fail: true,
//!     ..Request::default()
//! };
//! let summary = session::verify(request)?;
//! let check = summary.checks.iter().find(|check| check.violation().is_some()).unwrap();
//! assert_eq!((check.rule(), check.source.location.line), ("out-of-bounds-write", 13));
//! let commands = check.violation().unwrap().how_to_reproduce();
//! assert!(commands.iter().any(|line| line.contains("settings ") && line.contains(" -u")));
//! # Ok::<(), session::Failure>(())
//! ```
//!
//! The limits on time and memory count the whole process, and end the children of all its
//! verifications. To verify several programs at once in one process, give them step limits instead.
//! Unlike the command, a request has no memory limit by default.
//!
//! | Module | Contents |
//! |---|---|
//! | `request`, `host` | what is to be verified; the program that the verification runs in |
//! | `session`, `watchdog` | one verification, from the input to the summary; ending it on time |
//! | `limits`, `patience` | the limits; ends a run that has stopped improving |
//! | `monitor`, `progress`, `queries`, `interim` | the observer: status line, graphs, SMT logs, results so far |
//! | `ledger`, `efforts`, `timeline` | the outcomes of the checks so far; where the steps and the time went |
//! | `library`, `testing`, `fuzz_input` | the results of a driver; samples, private data and reproducers |
//! | `results`, `vacuity`, `validate` | the verdict; what it does not say; witness validation |
//! | `causes`, `explain`, `suggestions` | why checks are open, and what to do next |
//! | `places`, `artefacts`, `dump`, `paths` | where the output files go; their contents |
//! | `description`, `cache` | what a proof reaches and reads, for the cache of a project; what is kept of one run |
//! | `version`, `old_version`, `comparison` | the lines of a version; the version before a change; the answer about it |

mod artefacts;
mod cache;
mod causes;
mod comparison;
mod description;
mod dump;
mod efforts;
mod explain;
mod fuzz_input;
mod host;
mod interim;
mod ledger;
mod library;
mod limits;
mod monitor;
mod old_version;
mod paths;
mod patience;
mod places;
mod progress;
mod queries;
mod request;
mod results;
mod session;
mod suggestions;
mod testing;
mod timeline;
mod vacuity;
mod validate;
mod version;
mod watchdog;

use std::sync::Arc;

pub use c_load::{
    Failure, FirmwareOptions, InputOptions, Preprocess, PreprocessorOptions, Undefined,
};
pub use cache::{KeptResult, RunCache};
pub use causes::next_steps;
pub use host::{Host, Milestone};
pub use interim::Tally;
pub use limits::Limits;
pub use old_version::{OldVersion, Since};
pub use report::summary::Summary;
pub use report::verdict::VerdictLine;
pub use request::{Analysis, Detail, Dump, DumpFormat, Request, SourceLine, WitnessFormat};
pub use session::{Reply, Session};
pub use testing::TestOptions;
pub use testing::privacy::CLOCK_LAG;
pub use testing::recording::{WITHHELD, read_recorded};
use verifier::Error;
use verifier::resources::stack_size;
pub use watchdog::verify_in;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Does what a `request` asks for, writes the files that it names, and returns the result. If it
/// asks only for a text, such as a dump of the program, that is the `dump` of an UNKNOWN result.
///
/// # Errors
/// If the program cannot be read or is refused, the options contradict each other, or a file
/// cannot be written. Reaching a limit is no error, but leaves checks open.
pub fn verify(request: Request) -> Result<Summary, Failure> {
    struct Silent;
    impl Host for Silent {}
    // Deeply nested code needs more stack than the caller may have.
    let thread = std::thread::Builder::new().stack_size(stack_size(1));
    let running = thread.spawn(|| verify_in(Arc::new(Silent), request)).map_err(Error::Thread)?;
    Ok(match running.join().map_err(|_| Error::Panic)?? {
        Reply::Result(summary) => *summary,
        Reply::Text(text) => {
            let dump = text.lines().map(String::from).collect();
            Summary { dump, ..Summary::unknown(VERSION, "", "no verification was requested") }
        }
    })
}
