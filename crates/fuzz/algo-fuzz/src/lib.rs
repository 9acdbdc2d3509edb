// SPDX-License-Identifier: Apache-2.0
//! Searches for test cases that fail a check, by coverage-guided fuzzing.
//!
//! One [`Campaign`] lasts for a whole run of the verifier. It runs the user's samples first, and then
//! mutates arguments, environment variables, files and failing calls. Unlike a native fuzzer, it knows which
//! checks are proved: it compiles the program without their guards, and prefers the test cases that come
//! near the other checks.
//!
//! ```
//! use algo_fuzz::{Campaign, Plan};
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
//! | `campaign` | the main loop; how workers share their results |
//! | `scheduler`, `share`, `strategies` | the trait of a strategy and the order of turns; a part of the steps; one file for each strategy |
//! | `context` | what the strategies share, and what is done with each run |
//! | `executor`, `findings` | the processes and the cost of a run; the known failures, and runs of an old version |
//! | `corpus`, `guidance` | the test cases that are kept and their schedule; the distance to open checks and to a change |
//! | `edits`, `comparisons`, `boundaries`, `probes` | targeted changes; those that the comparisons and the requests of a run suggest |
//! | `origins`, `uses`, `aims` | which bytes of the input each value comes from; what a run does with them; those of each function |
//! | `fields` | the words, records and lengths of a test case, and the systematic changes of a sample |
//! | `checksums` | repairs the checksums that a mutation has broken |
//! | `mutation`, `havoc`, `dictionary` | random changes of test cases and of bytes; tokens and sizes for them |
//! | `generation`, `restarts`, `margins` | for nondeterministic values: random ones; the lengths of runs; near misses |
//! | `modelled`, `replay`, `engine` | runs on the models of the library; their paths; the engine of a search |
//! | `minimisation` | makes the test case of a failure small |
//! | `reach` | the functions that a unit test enters as it is |
//! | `report` | what the user is told |

mod aims;
mod boundaries;
mod campaign;
mod checksums;
mod comparisons;
mod context;
mod corpus;
mod dictionary;
mod edits;
mod engine;
mod enumeration;
mod executor;
mod fields;
mod findings;
mod generation;
mod guidance;
mod havoc;
mod margins;
mod minimisation;
mod modelled;
mod mutation;
mod origins;
mod probes;
mod reach;
mod replay;
mod report;
mod restarts;
mod scheduler;
mod share;
mod strategies;
mod uses;

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{HavocOrigin, NodeId, Op, Program, Span};
use cfa_passes::{Executable, World};
use concrete_libc::Options;
use rustc_hash::FxHashSet;
use test_case::{Bytes, HostFiles, TestCase};

pub use campaign::{Campaign, Discoveries};
pub use engine::{Fuzzer, FuzzerOptions, sample_runs};
pub use findings::{Change, OldVersion};
pub use minimisation::minimise_iterations;
pub use reach::reached_functions;
pub use replay::Transcript;
pub use report::{
    Finding, FunctionCoverage, RecordedRuns, Report, SampleRun, ScheduleNeed, Severity,
};

/// What a campaign starts from.
#[derive(Clone)]
pub struct Plan {
    /// The program.
    pub executable: Arc<Executable>,
    /// How the program is run.
    pub options: Options,
    /// The user's test cases.
    pub samples: Vec<TestCase>,
    /// The runs of a test suite. Those that reach new code become samples.
    pub recorded: Vec<TestCase>,
    /// A function that reads a path of the host's file system. If set, a sample gets copies of the
    /// files that it opens without naming them, and every test case gets the system files that it
    /// opens.
    pub read_entry: Option<HostFiles>,
    /// The corpus of an earlier campaign on some version of the program.
    pub earlier_corpus: Vec<TestCase>,
    /// The change at which the campaign aims, if it compares two versions.
    pub change: Option<Change>,
    /// What is known of the functions whose arguments may be varied.
    pub interface: Arc<carving::Interface>,
    /// The user's tokens.
    pub dictionary: Vec<Bytes>,
    /// The approximate maximum length of a run on generated values, in iterations of loops.
    pub max_length: u64,
    /// Whether the program is a fuzz target that may keep state from one call to the next.
    pub has_lasting_state: bool,
    /// The seed of the random generator of the first worker.
    pub seed: u64,
}

impl Plan {
    const MAX_LENGTH: u64 = 1 << 22;

    /// A plan without test cases and tokens.
    pub fn new(executable: Arc<Executable>, options: Options) -> Self {
        Self {
            executable,
            options,
            samples: Vec::new(),
            recorded: Vec::new(),
            read_entry: None,
            earlier_corpus: Vec::new(),
            change: None,
            interface: Arc::default(),
            dictionary: Vec::new(),
            max_length: Self::MAX_LENGTH,
            has_lasting_state: false,
            seed: 0,
        }
    }

    /// A plan to reach the `targets` of `program` in the modelled world, and the spans of the operations
    /// that lead to them.
    pub fn modelled(program: &Program, targets: &BTreeSet<NodeId>) -> (Self, FxHashSet<Span>) {
        let (executable, open) = modelled::executable(program, targets);
        (Self::new(executable.into(), Options::default()), open)
    }

    /// The same plan without samples or a corpus.
    pub(crate) fn without_test_cases(&self) -> Self {
        let (samples, recorded, earlier_corpus) = Default::default();
        Self { samples, recorded, earlier_corpus, ..self.clone() }
    }

    /// Whether the program is a unit test, whose calls of its library are varied.
    pub fn is_unit_test(&self) -> bool {
        self.interface.unit_test.is_some()
    }

    /// Whether it is one that expects only its own inputs, and its calls to succeed.
    pub fn has_only_own_inputs(&self) -> bool {
        self.interface.unit_test.as_ref().is_some_and(|it| !it.may_be_program)
    }

    /// Whether the user has given test cases, or a test suite.
    pub fn has_samples(&self) -> bool {
        !self.samples.is_empty() || !self.recorded.is_empty()
    }

    /// Whether the runs are calls of `LLVMFuzzerTestOneInput`.
    pub fn is_fuzz_target(&self) -> bool {
        self.options.entry == concrete_libc::Entry::FuzzTarget
    }

    /// Whether nondeterministic values are all the input that the program has.
    pub fn has_only_choices(&self) -> bool {
        self.has_choices() && !self.takes_input()
    }

    /// Whether the program may choose nondeterministic values. The harness of a fuzz target does not run.
    pub fn has_choices(&self) -> bool {
        let is_choice =
            |op: &Op| matches!(op, Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. });
        self.executable.world != World::Concrete
            || self.options.entry == concrete_libc::Entry::Main
                && self.executable.module.graph.edges.iter().any(|edge| is_choice(&edge.op))
    }

    /// Whether the program may read its arguments, its environment, standard input or a file, or is a unit test.
    pub fn takes_input(&self) -> bool {
        self.is_unit_test()
            || self.executable.world == World::Concrete
                && concrete_libc::takes_input(&self.executable, self.options.entry)
    }
}
