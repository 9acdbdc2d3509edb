// SPDX-License-Identifier: Apache-2.0
//! Modular verification of recursive programs with inferred function contracts (Hoare, 1971;
//! Flanagan and Leino, 2001).
//!
//! ```
//! # use std::{cell::RefCell, rc::Rc, sync::Arc};
//! # use cfa_smt::Encoding;
//! # use cpa_predicate::Manager;
//! let text = "int input(void); void reach_error(void);
//!     int f(int n) { return n <= 0 ? 0 : f(n - 1); }
//!     int main(void) { if (f(input()) != 0) reach_error(); }";
//! let source = cfa::Source { name: "example.c".into(), text: text.into() };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
//! let targets = program.targets(&cfa::Property::default_errors());
//! let manager = Manager::new(&program, Encoding::Bitvector, Default::default()).unwrap();
//! let manager = Rc::new(RefCell::new(manager));
//!
//! use cpa_core::{Cx, Engine, Verdict};
//! let mut engine = algo_recursion::Contracts::new(&program, &targets, &manager);
//! assert_eq!(*engine.run(&mut Cx::unlimited()).verdict(), Verdict::True);
//! ```
//!
//! Memory and the variables that loops write are havocked. The engine only proves; it finds no
//! counterexamples. Candidates and Houdini come from [`invgen`].
//!
//! * `vcgen`: verification conditions of function bodies.
//! * `hoare`: the proof rule for recursion.
//! * `tabulation`: memoised evaluation of calls, for samples that are too slow to execute.
//! * `engine`: the order of the candidate families.

mod engine;
mod hoare;
mod tabulation;
mod vcgen;

pub use engine::Contracts;
