// SPDX-License-Identifier: Apache-2.0
//! Measures verifiers on sets of tasks under resource limits.
//!
//! This is `cpa-bench`. It records one JSON line per run, and reports on the results. Verifiers are
//! black boxes: the harness uses only their command line and output.
//!
//! ```
//! use bench_harness::answer::{Answer, Patterns, Verdict};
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
//! | Command line | [`commands`] |
//! | Inputs | `task`, `tool`, `configuration`, [`experiment`], `benchexec` |
//! | Execution | `runner`, `limits`, `cgroup`, `sys`, `provenance` |
//! | Classification | [`answer`], [`result`], [`validation`] |
//! | Reports | [`summary`], [`compare`], [`matrix`], [`table`], [`grid`], [`html`], `plot` |
//! | Reproduction | [`claims`], [`published`], `aggregate`, `reproduction` |
//!
//! This is application code: every error ends in a message and exit code 1, so errors are untyped.
//! The failure of a single run is not an error but a [`result::Status`].

mod aggregate;
pub mod answer;
mod benchexec;
mod budget;
mod cgroup;
pub mod claims;
pub mod commands;
pub mod compare;
mod configuration;
mod console;
pub mod experiment;
mod files;
pub mod grid;
pub mod html;
mod limits;
pub mod matrix;
mod plot;
mod provenance;
pub mod published;
mod reproduction;
pub mod result;
mod runner;
pub mod summary;
mod sys;
pub mod table;
mod task;
mod tool;
mod units;
pub mod validation;
