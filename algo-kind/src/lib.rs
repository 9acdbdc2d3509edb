// SPDX-License-Identifier: Apache-2.0
//! Proves a program safe by k-induction with auxiliary invariants.
//!
//! It follows Beyer, Dangl and Wendler, *A Unifying View on SMT-Based Software Verification*, 2018,
//! section 4.2.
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
//! use cpa_core::{Counting, Cx, Engine, Verdict};
//! let base = algo_bmc::Options { counting: Counting::Visits, ..Default::default() };
//! let options = algo_kind::Options { base, invariants: invgen::Strategy::Induction };
//! let mut engine = algo_kind::KInduction::new(&program, &targets, &manager, options);
//! assert_eq!(*engine.run(&mut Cx::unlimited()).verdict(), Verdict::True);
//! ```
//!
//! `k_induction` is the main loop and `step_case` the inductive step. The base case comes from
//! [`algo_bmc`], the invariants from [`invgen`].

mod base_case;
mod k_induction;
mod step_case;

pub use k_induction::{KInduction, Options};
