// SPDX-License-Identifier: Apache-2.0
//! Explicit-state model checking with adjustable blocks.
//!
//! The value analysis stores a state for each location. This search applies large blocks (Beyer,
//! Keremoglu and Wendler, 2010) to explicit values: it executes whole blocks, and stores states only at
//! their ends. That suits controllers, which have much code and few states at the head of their loop.
//!
//! ```
//! use cpa_core::{Cx, Engine};
//!
//! let text = "int __VERIFIER_nondet_int(void);
//!     int main(void) {
//!         for (int phase = 0;;) {
//!             if (__VERIFIER_nondet_int() > 9) phase = (phase + 3) % 12;
//!             if (phase == 7) ERROR: return 1;
//!         }
//!     }";
//! let source = cfa::Source { name: "a.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &Default::default())?;
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut search = algo_explicit::BlockSearch::new(program.into(), targets);
//! assert!(search.run(&mut Cx::unlimited()).is_proof());
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! An input is a symbol with a range, which is cut only where the program tells its values apart. A variable
//! with many values is tracked as a range, which is dynamic precision adjustment (Beyer, Henzinger and
//! Théoduloz, 2008). Memory, recursion and threads are left to other engines.
//!
//! | Modules | Contents |
//! |---|---|
//! | `tables` | where blocks end, the tests against constants, the variables of a state |
//! | `valuation`, `evaluation` | symbols and terms; expressions over them, and where to cut a range |
//! | `block` | the paths of one block |
//! | `state`, `reached` | states as bytes; the visited states, and the precision |
//! | `search` | the engine: breadth-first search and refinement |
//! | `counterexample`, `invariants` | the inputs of a path; the reached states as conditions |

mod block;
mod counterexample;
mod evaluation;
mod invariants;
mod reached;
mod search;
mod state;
mod tables;
mod valuation;

pub use crate::search::BlockSearch;
