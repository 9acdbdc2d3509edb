// SPDX-License-Identifier: Apache-2.0
//! Local proofs: a solver decides the open checks of one function at a time, under the invariants of
//! abstract interpretation.
//!
//! The function becomes a small program without memory that over-approximates all its calls, and an
//! ordinary [`Engine`](cpa_core::Engine) searches that. A counterexample there is only a reason to
//! refine: first by the callers (compare Lal, Qadeer and Lahiri, *A Solver for Reachability Modulo
//! Theories*, 2012), then by the loops, which are at first replaced by their invariants (Barnett and
//! Leino, *Weakest-Precondition of Unstructured Programs*, 2005).
//!
//! ```
//! use std::sync::Arc;
//!
//! let text = "unsigned any(void); int table[4];
//!     int main(void) { unsigned x = any(); return table[(x & 3) | (x & ~x)]; }";
//! let property = cfa::Property::of(&cfa::Category::DEFAULT);
//! let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let (cx, program) = (cpa_core::Cx::unlimited(), Arc::new(program));
//! let mut analyser = algo_absint::Analyser::new(&program).expect("the program is not transformed");
//! analyser.refine(&cx, algo_absint::PRECISIONS[2]).expect("there is no limit");
//! let (feasible, mut open) = (analyser.feasible(), program.targets(&property));
//! open.retain(|&target| feasible.reaches(&program, target));
//! let prover = algo_local::Prover {
//!     program: &program,
//!     feasible: &feasible,
//!     hints: Some(analyser.hints()),
//!     self_check: None,
//!     engine: &|local, targets| Box::new(algo_bmc_sat::SatBmc::new(local, targets)),
//! };
//! assert!(!open.is_empty() && prover.prove(&cx, &open) == open);
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `goals` | open targets as claims about the object-level IR |
//! | `abstraction`, `values`, `memory`, `bounds` | the local program: control flow; pointers; loads; invariants |
//! | `loops` | cutting its loops |
//! | `prover` | the order of the searches, and refinement |

mod abstraction;
mod bounds;
mod goals;
mod loops;
mod memory;
mod prover;
mod values;

pub use prover::{EngineFactory, Prover};
