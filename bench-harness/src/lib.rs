// SPDX-License-Identifier: Apache-2.0
//! Measures verifiers on sets of tasks under resource limits.
//!
//! This is `cpa-bench`. It records one JSON line per run, and reports on the results. Verifiers are
//! black boxes: the harness uses only their command line and output.
//!
//! ```
//! use bench_harness::{Answer, Patterns, Verdict};
//!
//! let output = "Reason: recursion\nVerification result: UNKNOWN, incomplete analysis.\n";
//! let answer = Answer::read(output.as_bytes(), &Patterns::default())?;
//! assert_eq!(answer.verdict, Some(Verdict::Unknown));
//! assert_eq!(answer.explanation(), Some("recursion"));
//! # Ok::<(), std::io::Error>(())
//! ```
//!
//! | Stage | Modules |
//! |---|---|
//! | Command line | `commands`, `arguments` |
//! | Inputs | `task`, `pattern`, `tool`, `configuration`, `experiment`, `benchexec` |
//! | Execution | `runner`, `limits`, `cgroup`, `sys`, `sweeper`, `logs`, `provenance` |
//! | Classification | `answer`, `result`, `validation` |
//! | Reports | `summary`, `reasons`, [`compare`], `matrix`, [`table`], `grid`, [`html`], `plot`, `markdown`, `outputs` |
//! | Reproduction | `claims`, `published`, `aggregate`, `reproduction` |
//!
//! Paths and options of tools are [lossless text](plain_text). Names, such as those of tasks, are
//! [readable](plain_text::readable), so they do not depend on the encoding of a file.
//!
//! This is application code: every error ends in a message and exit code 1, so errors are untyped.
//! The failure of a single run is not an error but a [`result::Status`].

mod aggregate;
mod answer;
mod arguments;
mod benchexec;
mod budget;
mod cgroup;
mod claims;
mod commands;
pub mod compare;
mod configuration;
mod console;
mod experiment;
mod files;
mod grid;
pub mod html;
mod limits;
mod logs;
mod markdown;
mod matrix;
mod outputs;
mod pattern;
mod plot;
mod provenance;
mod published;
mod reasons;
mod reproduction;
mod result;
mod runner;
mod summary;
mod sweeper;
mod sys;
pub mod table;
mod task;
mod tool;
mod units;
mod validation;

pub use answer::{Answer, Cause, Patterns, Verdict, VerdictRule};
pub use claims::{Check, Claim, Finding, Headline, Outcome, Role};
pub use commands::{Cli, execute};
pub use experiment::{Experiment, PlotKind, PlotSpec, Scale};
pub use grid::{Format, Grid};
pub use matrix::{Column, Matrix, Metric, Row, VerdictFilter};
pub use published::TableSpec;
pub use result::{Key, Parameter, Record, ResultFile, Status, TaskFiles};
pub use summary::Counts;
pub use validation::{ValidationResult, ValidationStatus};
