// SPDX-License-Identifier: Apache-2.0
//! Proves a program by closed forms for its loops.
//!
//! This crate is frozen: it gets fixes, but no new features.
//!
//! Symbolic execution with loop summaries. Each loop is replaced by closed forms for its variables
//! and arrays (Farzan and Kincaid, *Compositional Recurrence Analysis*, 2015).
//!
//! ```
//! # use std::sync::Arc;
//! let text = "void reach_error(void); int a[1000];
//!     int main(void) { for (int i = 0; i < 1000; i++) a[i] = i; if (a[7] != 7) reach_error(); }";
//! let source = cfa::Source { name: "example.c".into(), text: text.into() };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
//! let targets = program.targets(&cfa::Property::default_errors());
//!
//! use cpa_core::{Cx, Engine, Verdict};
//! let mut engine = algo_recurrences::Summaries::new(program, targets);
//! assert_eq!(*engine.run(&mut Cx::unlimited()).verdict(), Verdict::True);
//! ```
//!
//! Summaries over-approximate, so the engine only proves; it finds no counterexamples.
//!
//! | Module | Contents |
//! |---|---|
//! | `term` | the term store: polynomials, arrays, conditions, substitution, summation |
//! | `prover` | entailment by intervals and by SMT over the integers |
//! | `state`, `executor` | symbolic execution |
//! | `loops` | recurrence solving, induction, exits |
//! | `totals` | case splitting for sums over arrays |

mod engine;
mod error;
mod executor;
mod loops;
mod prover;
mod state;
mod term;
mod totals;

pub use engine::Summaries;
