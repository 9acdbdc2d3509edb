// SPDX-License-Identifier: Apache-2.0
//! Verifies a C program: one function from a request to a report.
//!
//! This is the library behind `cpa-verify`, and gives the same verdicts. It reads files, a build or
//! a header, and prints nothing. With [`verify_in`], a [`Host`] gets the progress, the warnings and the
//! output of the tests of [`TestOptions::samples_from`].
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
//! # Limits of the library
//!
//! - Calls may run in parallel threads. Under a step limit and a given number of cores, each has the
//!   verdict that it has alone, unless memory runs out.
//! - CPU time and memory are measured for the whole process. So other work in it counts towards these
//!   limits, and towards the time after which a run without limits gives up.
//! - The default memory limit is that of the command; see [`Analysis::of_preset`].
//! - At a limit, a call ends only its own child processes. It waits for its threads, unless one does
//!   not return soon after a limit: that thread is left behind.
//! - Paths are relative to the working directory, which must not change during a call.
//! - [`Request::since`] needs a host with a [`RevisionRunner`], such as the command.
//!   [`Request::baseline`] needs none.
//!
//! | Module | Contents |
//! |---|---|
//! | `request`, `test_options`, `host` | what is to be verified; the program that the verification runs in |
//! | `session`, `watchdog` | one verification, from the input to the summary; ending it on time |
//! | `limits`, `memory`, `output_time`, `patience` | the limits; the default for memory; the time kept for the output; ends a run that has stopped improving |
//! | `monitor`, `progress`, `queries`, `interim` | the observer: status line, graphs, SMT logs, results so far |
//! | `ledger`, `efforts`, `timeline` | the outcomes of the checks so far; where the steps and the time went |
//! | `library`, `testing`, `fuzz_input` | the results of a driver; samples, private data and reproducers |
//! | `results`, `vacuity`, `validate` | the verdict; what it does not say; witness validation |
//! | `causes`, `explain`, `suggestions` | why checks are open, and what to do next |
//! | `places`, `artefacts`, `dump`, `paths` | where the output files go; their contents |
//! | `description`, `cache` | what a proof reaches and reads, for the cache of a project; what is kept of one run |
//! | `version`, `old_version`, `since`, `comparison` | the lines of a version; the version before a change; its files and its build; the answer about it |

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
mod memory;
mod monitor;
mod old_version;
mod output_time;
mod paths;
mod patience;
mod places;
mod progress;
mod queries;
mod request;
mod results;
mod session;
mod since;
mod suggestions;
mod test_options;
mod testing;
mod timeline;
mod vacuity;
mod validate;
mod version;
mod watchdog;

pub use c_load::{
    Failure, FirmwareOptions, InputOptions, Preprocess, PreprocessorOptions, Undefined,
};
pub use cache::RunCache;
pub use causes::next_steps;
pub use host::{Host, Milestone, RevisionRunner};
pub use interim::Tally;
pub use limits::Limits;
pub use report::{Summary, VerdictLine};
pub use request::{Analysis, Detail, Dump, DumpFormat, Request, SourceLine, WitnessFormat};
pub use session::{Reply, Session};
pub use test_options::TestOptions;
pub use testing::privacy::CLOCK_LAG;
pub use testing::recorded::read_recorded;
pub use testing::recording::{WITHHELD, literals};
pub use testing::suite::{SuiteRecorder, recorded_text};
pub use watchdog::{verify, verify_in};

const VERSION: &str = env!("CARGO_PKG_VERSION");
