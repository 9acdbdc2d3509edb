// SPDX-License-Identifier: Apache-2.0
//! Checks all executions up to a bound with an SMT solver.
//!
//! Bounded model checking as a Predicate CPA with one unbounded block (Beyer, Dangl and Wendler, *A
//! Unifying View on SMT-Based Software Verification*, 2018, section 4.1).
//!
//! ```
//! use cpa_core::{Cx, Engine, Verdict};
//!
//! let text = "void reach_error(void);
//!     int main() { int i = 0; while (i < 3) i++; if (i != 3) reach_error(); }";
//! let source = cfa::Source { name: "a.c".into(), text: text.into() };
//! let program = std::sync::Arc::new(cfa_c::load(&[source], &Default::default())?);
//! let targets = program.targets(&cfa::Property::default_errors());
//! let manager = cpa_predicate::Manager::new(&program, Default::default(), Default::default())?;
//! let manager = std::rc::Rc::new(manager.into());
//! let mut bmc = algo_bmc::Bmc::new(&program, &targets, &manager, Default::default());
//! assert_eq!(bmc.run(&mut Cx::unlimited()).verdict(), &Verdict::True);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! - [`bmc`]: iterative deepening and the forward condition.
//! - [`unrolling`]: incremental unrolling, shared with k-induction.
//! - [`query`]: a sequential portfolio of decision procedures.
//! - `counterexample`: extraction of a path from a model.

mod bmc;
mod counterexample;
mod query;
mod unrolling;

pub use bmc::{Bmc, Increase, Options, Times};
pub use query::{Answer, ask};
pub use unrolling::{Start, Unrolling};
