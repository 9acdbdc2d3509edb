// SPDX-License-Identifier: Apache-2.0
//! Checks the bounded executions of a program with pointers on a SAT solver.
//!
//! Bounded model checking of pointer programs by symbolic execution with state merging (Clarke,
//! Kroening and Lerda, *A Tool for Checking ANSI-C Programs*, 2004).
//!
//! Constants and the objects of pointers are propagated while the program is unrolled, and each field
//! is a value of its own. A loop is unrolled for as long as an incremental SAT solver finds another
//! iteration feasible, so no bound needs to be given. Bytewise copies of any length are single steps.
//!
//! ```
//! use cpa_core::{Cx, Engine, Verdict};
//!
//! let text = "void reach_error(void); unsigned any(void); void *memset(void *, int, unsigned);
//!     char a[1 << 20]; int main(void) { unsigned n = any() % sizeof a, i = any() % sizeof a;
//!     memset(a, 1, n); if (a[i] != (i < n)) reach_error(); }";
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &Default::default())?;
//! let targets = program.targets(&cfa::Property::default_errors());
//! let outcome = algo_bmc_sat::SatBmc::new(program.into(), targets).run(&mut Cx::unlimited());
//! assert_eq!(*outcome.verdict(), Verdict::True);
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `engine`, `oracle` | queries, growing bounds, counterexamples |
//! | `encoding` | the choice whether to partition |
//! | `executor`, `loops` | unrolling |
//! | [`induction`] | one arbitrary iteration in place of unrolling |
//! | `quantifiers`, `affine` | read-only loops, instantiated where their cells matter |
//! | `operations`, `expressions` | the semantics of edges, as words |
//! | `state`, `path_condition`, `cursors` | symbolic states, their merging and their partitioning |
//! | `pointers`, `memory`, `block_loops` | dereferencing, arrays, and `memcpy`-like loops |

mod affine;
mod block_loops;
mod cursors;
mod encoding;
mod engine;
mod executor;
mod expressions;
pub mod induction;
mod loops;
mod memory;
mod operations;
mod oracle;
mod path_condition;
mod pointers;
mod quantifiers;
mod state;

pub use engine::SatBmc;
