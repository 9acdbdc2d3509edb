// SPDX-License-Identifier: Apache-2.0
//! Writes verification results in each output format.
//!
//! ```
//! use report::{Summary, VerdictLine};
//!
//! let summary = Summary::unknown("1.0", "unreach-call", "time limit");
//! assert_eq!(serde_json::to_value(summary.json()).unwrap()["verdict"], "unknown");
//! let last_line = summary.lines(Default::default()).pop().unwrap();
//! assert_eq!(VerdictLine::parse(&last_line), Some(VerdictLine::Unknown));
//! ```
//!
//! - `summary`, [`checks`], [`verdict`]: the result of a run and of each check.
//! - `review`: the same by file, function and cause.
//! - [`functions`]: the result for each public function of a library.
//! - `listing`, `identity`, [`change`]: its lines and findings, and how they differ from a baseline.
//! - [`reviewed`]: the comments that accept open checks.
//! - [`text`], `json`, `sarif`, [`github`]: its renderings.
//! - `escaping`, `byte_columns`: names, code and columns as these need them.
//! - `violation`, `objects`, `final_state`: the explanation of a counterexample.
//! - [`runs`]: the commands that reproduce violations, and the lines that runs have reached.
//! - [`root_cause`]: groups the violations that one fix is likely to remove.
//! - [`coverage`]: the results of coverage goals.
//! - [`lcov`]: line coverage as a tracefile.
//! - [`source`]: from preprocessed text back to the user's lines.
//! - [`inputs`], [`counterexample`], [`path`]: test vectors and sliced error traces.
//! - [`needs`]: what a possible violation needs of unmodelled values.
//! - [`harness`], [`sanitizers`], `fault_injection`, `stdio_stubs`: executable counterexamples.
//! - [`witness`], [`graphml`]: SV-COMP witnesses in YAML and GraphML.
//! - [`lint`], [`instrument`], `observer`, `constraint`: witness parsing, and the programs that
//!   validate correctness and violation witnesses.
//! - [`html`], [`graph`]: the interactive report and its graphs.

pub mod assertion;
pub mod baton;
mod byte_columns;
pub mod change;
pub mod checks;
mod constraint;
pub mod counterexample;
mod coverage;
mod environment;
mod escaping;
pub mod external;
mod fault_injection;
mod final_state;
mod functions;
pub mod github;
pub mod graph;
pub mod graphml;
pub mod harness;
pub mod html;
mod identity;
pub mod inputs;
pub mod instrument;
mod json;
pub mod lcov;
pub mod lint;
mod listing;
mod missing_facts;
pub mod needs;
mod objects;
mod observer;
pub mod path;
mod questions;
mod review;
pub mod reviewed;
mod root_cause;
mod runs;
pub mod sanitizers;
pub mod sarif;
pub mod schedule;
mod source;
mod stdio_stubs;
mod summary;
pub mod text;
mod type_invariant;
mod verdict;
mod violation;
pub mod witness;

#[cfg(test)]
mod api_tests;

pub use coverage::{Goal, GoalStatus};
pub use functions::{FunctionStatus, PublicFunction};
pub use identity::{Identities, anonymous_finding, count_masked};
pub use listing::Listing;
pub use observer::{Orders, Product};
pub use questions::OpenQuestion;
pub use review::LineCounts;
pub use root_cause::RootCause;
pub use runs::{Priority, Reproducer, Runs, SampleResult};
pub use source::{Excerpt, SourceMap};
pub use summary::{CoveredLine, Draft, StatedAssumption, Summary, UsedContract};
pub use type_invariant::describe_failed_step;
pub use verdict::{EXIT_INCOMPLETE, EXIT_OPEN, EXIT_VIOLATED, VerdictLine};
pub use violation::{ALLOCATION_ROLE, CALLER_ROLE, MAX_CALLERS, Violation};

/// A number with a noun in the singular or plural.
pub fn count(number: impl ToString, noun: &str) -> String {
    let number = number.to_string();
    format!("{number} {noun}{}", if number == "1" { "" } else { "s" })
}
