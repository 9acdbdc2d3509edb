// SPDX-License-Identifier: Apache-2.0
//! Refines an abstraction by its spurious counterexamples.
//!
//! Counterexample-guided abstraction refinement (Clarke et al., 2000), independent of the domain.
//!
//! ```
//! # use std::sync::Arc;
//! use cpa_core::*;
//!
//! let text = "void f(void) {} int main(void) { f(); f(); }".into();
//! let source = cfa::Source { name: "a.c".into(), text };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default())?);
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut composite = Composite::new(program.clone());
//! let location = composite.add(LocationCpa::new(program.clone(), targets));
//! let callstack = composite.add(CallstackCpa::new(program.clone()));
//! let exploration = Exploration::new(Box::new(Dfs::default()), Remerge::Prune);
//! let refiner = Box::new(algo_cegar::Chain::new());
//! let mut cegar = algo_cegar::Cegar::new(composite, exploration, refiner);
//! assert_eq!(cegar.run(&mut Cx::unlimited()).verdict(), &Verdict::True);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! `cegar` is the refinement loop; `chain` combines refiners.

mod cegar;
mod chain;

pub use crate::cegar::{Cegar, Counters};
pub use crate::chain::Chain;
