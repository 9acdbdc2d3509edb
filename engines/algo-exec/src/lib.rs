// SPDX-License-Identifier: Apache-2.0
//! Searches for violations by executing the program.
//!
//! It runs the program once if that reads no inputs, and otherwise fuzzes it. Every counterexample
//! is confirmed by replay.
//!
//! ```
//! use algo_exec::{Fuzzer, FuzzerOptions};
//! use cpa_core::{Cx, Engine, Verdict};
//!
//! let text = "int input(void); void reach_error(void);
//!     int main(void) { if (input() == 123456) reach_error(); }";
//! let source = cfa::Source { name: "example.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &Default::default()).unwrap();
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut fuzzer = Fuzzer::new(program.into(), targets, FuzzerOptions::default());
//! assert!(matches!(fuzzer.run(&mut Cx::unlimited()).verdict(), Verdict::False(_)));
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `fuzzer` | [`Fuzzer`]: coverage-guided fuzzing; corpus, mutation, and solving for the frontier |
//! | `coverage` | the source text that some runs execute |
//! | `progress`, `verdicts` | reports about running and finished executions |

mod coverage;
mod fuzzer;
mod progress;
mod signals;
mod verdicts;

pub use coverage::covered_spans;
pub use fuzzer::{Fuzzer, FuzzerCounters, FuzzerOptions, sample_runs};
