// SPDX-License-Identifier: Apache-2.0
//! Describes the objects of a module closely enough to decide its run-time checks.
//!
//! It is an abstract domain for programs with pointers.
//!
//! A value is a linear form over symbols, which intervals and a few linear inequalities constrain
//! (compare Laviron and Logozzo, *SubPolyhedra*, 2009); a pointer also has an object, whose size is
//! such a form. That relates offsets to sizes without a solver. [`MemoryDomain`] implements the traits
//! of [`cpa_core::domain`], and `algo-absint` runs it.
//!
//! ```
//! use cpa_core::domain::Domain;
//!
//! let text = "int main(void) { return 0; }".into();
//! let source = cfa::Source { name: "a.c".into(), text };
//! let program = cfa_c::load(&[source], &Default::default())?;
//! let mut domain = cpa_memory::MemoryDomain::of(&program.checked);
//! let (initial, top) = (domain.initial(), domain.top());
//! assert!(domain.leq(&initial, &top) && !domain.leq(&top, &initial));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `domain`, `context`, `tables` | the domain value; what the states of a pass share; static properties |
//! | `form`, `constraints`, `bits` | linear forms; their bounds by Fourier-Motzkin steps; known bits |
//! | `value`, `contents`, `state` | pointers; facts about an object; states and their garbage collection |
//! | `eval`, `assume` | machine arithmetic and conditions |
//! | `memory`, `objects`, `checks`, `transfer` | accesses and strings; lifetimes and copies; alarms; edges |
//! | `interference` | what unsupported constructs, threads and callbacks may change |
//! | `join`, `generalisation`, `templates`, `inclusion`, `candidate` | anti-unification; its constraints; the order; widening |
//! | `partitioning`, `calls`, `summary` | partition keys; calls; function summaries |
//! | `invariants`, `describe`, `bounds` | states as conditions, for witnesses; states in terms of the source |
//! | `membership`, `induction`, `laws` | for the self-check: the meaning of states; inclusion by samples; property tests |

mod assume;
mod bits;
mod bounds;
mod calls;
mod candidate;
mod checks;
mod constraints;
mod contents;
mod context;
mod describe;
mod domain;
mod eval;
mod form;
mod generalisation;
mod inclusion;
mod induction;
mod interference;
mod invariants;
mod join;
#[cfg(test)]
mod laws;
mod membership;
mod memory;
mod objects;
mod partitioning;
mod state;
mod summary;
mod tables;
mod templates;
mod terminators;
mod transfer;
mod value;

pub use domain::MemoryDomain;
pub use state::State;
pub use summary::Summary;
