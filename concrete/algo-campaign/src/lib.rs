// SPDX-License-Identifier: Apache-2.0
//! Searches for test cases that fail a check, by coverage-guided fuzzing.
//!
//! One [`Campaign`] lasts for a whole run of the verifier. It runs the user's samples first, and then
//! mutates arguments, environment variables, files and failing calls. Unlike a native fuzzer, it knows which
//! checks are proved: it compiles the program without their guards, and prefers the test cases that come
//! near the other checks.
//!
//! ```
//! use algo_campaign::{Campaign, Plan};
//!
//! let text = r#"int strcmp(const char *, const char *); char *strcpy(char *, const char *);
//!     int main(int argc, char **argv) {
//!         char name[4];
//!         if (argc == 3 && strcmp(argv[1], "--name") == 0) strcpy(name, argv[2]);
//!     }"#;
//! let plan = Plan::new(cfa_c::load_executable(text, concrete_libc::provides)?.into(), Default::default());
//! let cx = cpa_core::Cx::unlimited();
//! let mut campaign = Campaign::new(&cx, &plan).unwrap();
//! campaign.fuzz(&cx.share(steps::Steps::mega(200)));
//! assert_eq!(campaign.take_findings()[0].case.commands(&[]), ["./program --name aaaa < /dev/null"]);
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `campaign` | the main loop, and what it does with each run; other schedules; how workers share their results |
//! | `corpus`, `guidance` | the test cases that are kept and their schedule; the distance to open checks |
//! | `comparisons`, `probes` | changes that the comparisons and the requests of a run suggest |
//! | `checksums` | repairs the checksums that a mutation has broken |
//! | `mutation`, `havoc`, `dictionary` | random changes of test cases and of bytes; tokens and sizes for them |
//! | `minimisation` | makes the test case of a failure small |
//! | `report` | what the user is told |

mod campaign;
mod checksums;
mod comparisons;
mod corpus;
mod dictionary;
mod guidance;
mod havoc;
mod minimisation;
mod mutation;
mod probes;
mod report;

use std::path::Path;
use std::sync::Arc;

use cfa_passes::Executable;
use concrete_libc::Options;
use test_case::{Bytes, Entry, TestCase};

pub use campaign::{Campaign, Discoveries};
pub use report::{Finding, FunctionCoverage, Report, SampleRun, ScheduleNeed, Severity};

/// What a campaign starts from.
#[derive(Clone)]
pub struct Plan {
    /// The program.
    pub executable: Arc<Executable>,
    /// How the program is run.
    pub options: Options,
    /// The user's test cases.
    pub samples: Vec<TestCase>,
    /// A function that reads a path of the host's file system. If set, a sample gets copies of the
    /// files that it opens without naming them, and every test case gets the system files that it
    /// opens.
    pub read_entry: Option<fn(&Path) -> Option<Entry>>,
    /// The corpus of an earlier campaign on some version of the program.
    pub earlier_corpus: Vec<TestCase>,
    /// The user's tokens.
    pub dictionary: Vec<Bytes>,
}

impl Plan {
    /// A plan without test cases and tokens.
    pub fn new(executable: Arc<Executable>, options: Options) -> Self {
        Self {
            executable,
            options,
            samples: Vec::new(),
            read_entry: None,
            earlier_corpus: Vec::new(),
            dictionary: Vec::new(),
        }
    }

    /// Whether the program may read any part of a test case. If not, runs differ only in the
    /// injected failures of library calls.
    pub fn takes_input(&self) -> bool {
        concrete_libc::takes_input(&self.executable, self.options.entry)
    }
}
