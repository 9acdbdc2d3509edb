// SPDX-License-Identifier: Apache-2.0
//! Bounds each number of a program by an interval.
//!
//! It covers machine integers, floats and memory cells, and is refined by affine forms.
//!
//! ```
//! use cpa_core::{Cx, Engine, Verdict};
//!
//! let text = "void reach_error(void); int input(void); int main(void) {
//!     int x = input(); if (x >= 0 && x < 8 && x - x / 2 > 4) reach_error(); }";
//! let source = cfa::Source { name: "half.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &Default::default()).unwrap();
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut search = cpa_interval::BranchAndBound::new(program.into(), targets, 1 << 20);
//! assert_eq!(*search.run(&mut Cx::unlimited()).verdict(), Verdict::True);
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `state`, `memory`, `eval`, `assume` | [`IntervalState`] and its operations |
//! | `widening` | inclusion, join, widening with thresholds |
//! | `affine`, `zonotope` | affine arithmetic; inclusion and widening of zonotopes |
//! | `transfer` | the transfer relation, shared by everything below |
//! | `domain`, `roles` | [`IntervalDomain`], for the iterator of `algo-absint` and the CPA algorithm; the variables that partition its states |
//! | `zonotope_domain` | [`ZonotopeDomain`], which keeps affine forms across iterations |
//! | `branch_and_bound`, `input_box` | [`BranchAndBound`] |
//! | `set_domain`, `set_state` | [`SetDomain`]: unions of intervals with congruences, for invariant generation |

mod affine;
mod assume;
mod branch_and_bound;
mod domain;
mod eval;
mod input_box;
mod memory;
mod roles;
mod set_domain;
mod set_state;
mod state;
mod transfer;
mod widening;
mod zonotope;
mod zonotope_domain;

pub use branch_and_bound::BranchAndBound;
pub use domain::IntervalDomain;
pub use set_domain::{SetDomain, SetPrecision};
pub use set_state::SetState;
pub use state::IntervalState;
pub use transfer::Transfer;
pub use zonotope_domain::{ZonotopeDomain, Zonotopes};
