// SPDX-License-Identifier: Apache-2.0
//! Interval analysis of machine integers, floats and memory cells, refined by affine forms.
//!
//! ```
//! use cpa_core::{Cx, Engine, Verdict};
//!
//! let text = "void reach_error(void); int more(void); int main(void) {
//!     double x = 0; while (more()) x = x / 2 + 1; if (x > 2) reach_error(); }";
//! let source = cfa::Source { name: "filter.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &Default::default()).unwrap();
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut prover = cpa_interval::IntervalProver::new(program.into(), targets);
//! assert_eq!(*prover.run(&mut Cx::unlimited()).verdict(), Verdict::True);
//! assert_eq!(prover.invariants().locations().count(), 1);
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `state`, `memory`, `eval`, `assume` | [`IntervalState`] and its operations |
//! | `widening` | inclusion, join, widening with thresholds |
//! | `affine`, `zonotope` | affine arithmetic; inclusion and widening of zonotopes |
//! | `transfer` | the transfer relation, shared by everything below |
//! | `cpa` | [`IntervalCpa`], for composite analyses |
//! | `domain`, `roles` | [`IntervalDomain`], for the iterator of `algo-absint`; the variables that partition its states |
//! | `prover`, `fixpoint`, `zonotope_fixpoint`, `trace_partitioning` | [`IntervalProver`] |
//! | `branch_and_bound`, `input_box` | [`BranchAndBound`] |
//! | `set_domain`, `set_state` | [`SetDomain`]: unions of intervals with congruences, for invariant generation |

mod affine;
mod assume;
mod branch_and_bound;
mod cpa;
mod domain;
mod eval;
mod fixpoint;
mod input_box;
mod memory;
mod prover;
mod roles;
mod set_domain;
mod set_state;
mod state;
mod trace_partitioning;
mod transfer;
mod widening;
mod zonotope;
mod zonotope_fixpoint;

pub use branch_and_bound::BranchAndBound;
pub use cpa::IntervalCpa;
pub use domain::IntervalDomain;
pub use prover::{IntervalProver, Strategy};
pub use set_domain::{SetDomain, SetPrecision};
pub use set_state::SetState;
pub use state::IntervalState;
pub use transfer::{Point, Transfer};
