// SPDX-License-Identifier: Apache-2.0
//! Finds the inductive invariants among guessed candidates.
//!
//! Guess-and-check invariant generation: untrusted generators propose candidates, and Houdini keeps
//! a mutually inductive subset. The data-flow analysis among them may also prove a program by itself.
//!
//! ```
//! # use std::{cell::RefCell, rc::Rc, sync::Arc};
//! # use cfa_smt::Encoding;
//! # use cpa_predicate::Manager;
//! let text = "int input(void); void reach_error(void);
//!     int main(void) { unsigned x = 0; while (input()) x += 2; if (x == 7) reach_error(); }";
//! let source = cfa::Source { name: "example.c".into(), text: text.into() };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
//! let targets = program.targets(&cfa::Property::default_errors());
//! let manager = Manager::new(&program, Encoding::Bitvector, Default::default()).unwrap();
//! let manager = Rc::new(RefCell::new(manager));
//!
//! let system = invgen::TransitionSystem::new(&program, &targets, &manager).unwrap();
//! let mut generator = invgen::InvariantGenerator::new(system, invgen::Strategy::Induction);
//! while generator.strengthen(&mut cpa_core::Cx::unlimited()).unwrap() {}
//! assert!(generator.has_proof());
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `cutpoints`, `system` | a program as a [`TransitionSystem`] over its loop heads |
//! | [`inductiveness`] | the verification conditions for Houdini, quantifier instantiation, nonlinear arithmetic |
//! | [`generators`] | intervals, octagons, sampled templates |
//! | `data_flow` | the interval analysis that is refined beside k-induction: [`DataFlow`] |
//! | `templates` | the vocabulary of a cut point for the crate `candidates`, and facts about ranges of arrays |
//! | `schedule` | the order of generators: [`InvariantGenerator`] |
//! | `sampling`, `observable` | random executions, and the values of terms in them |
//! | `memory` | arrays and cells recovered from addresses |
//! | `syntax`, `terms` | syntactic hints and term builders |

mod cutpoints;
mod data_flow;
pub mod generators;
pub mod inductiveness;
mod memory;
mod observable;
mod sampling;
mod schedule;
mod syntax;
mod system;
mod templates;
mod terms;

pub use cutpoints::{Cutpoint, Cutpoints, Unsupported};
pub use data_flow::rounds::{Refinement, Round};
pub use data_flow::{DataFlow, SpareCore};
pub use inductiveness::instantiation::with_instances;
pub use schedule::{InvariantGenerator, Strategy};
pub use system::{Segments, TransitionSystem};

#[cfg(test)]
mod api_tests;
