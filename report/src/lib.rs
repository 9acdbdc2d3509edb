// SPDX-License-Identifier: Apache-2.0
//! Output formats for verification results.
//!
//! ```
//! use report::{summary::Summary, verdict::VerdictLine};
//!
//! let summary = Summary::unknown("1.0", "unreach-call", "time limit");
//! assert_eq!(summary.json()["verdict"], "unknown");
//! let last_line = summary.lines(false, false).pop().unwrap();
//! assert_eq!(VerdictLine::parse(&last_line), Some(VerdictLine::Unknown));
//! ```
//!
//! - [`summary`], [`verdict`]: a result as text, JSON and SARIF.
//! - [`inputs`], [`counterexample`], [`path`]: test vectors and sliced error traces.
//! - [`harness`], `fault_injection`, `stdio_stubs`: executable counterexamples.
//! - [`witness`], [`graphml`]: SV-COMP witnesses in YAML and GraphML.
//! - [`lint`], [`instrument`]: witness parsing and instrumentation for validation.
//! - [`html`], [`graph`]: the interactive report and its graph layout.

pub mod counterexample;
mod fault_injection;
pub mod graph;
pub mod graphml;
pub mod harness;
pub mod html;
pub mod inputs;
pub mod instrument;
pub mod lint;
pub mod path;
mod stdio_stubs;
pub mod summary;
pub mod verdict;
pub mod witness;
