// SPDX-License-Identifier: Apache-2.0
//! Abstract interpretation (Cousot and Cousot, 1977) that finds the infeasible edges of a program,
//! and so decides all easy checks in one pass.
//!
//! Variables and memory cells hold linear forms over symbols, which intervals and a few linear
//! inequalities constrain (compare Laviron and Logozzo, *SubPolyhedra*, 2009). That relates indices
//! and pointers to the sizes of objects without a solver.
//!
//! ```
//! use algo_absint::{PRECISIONS, feasible_edges};
//!
//! let text = "void *malloc(unsigned); unsigned short length(void);
//!     int main(void) { int n = length(), *a = malloc(n * sizeof *a); while (n--) a[n] = n; }";
//! let property = cfa::Property::of(&cfa::Category::DEFAULT);
//! let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let feasible = feasible_edges(&cpa_core::Cx::unlimited(), &program, PRECISIONS[0]).unwrap();
//! assert!(program.targets(&property).iter().all(|&node| !feasible.reaches(&program, node)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `linear`, `constraints`, `elimination` | linear forms; their bounds by Fourier-Motzkin steps |
//! | `state`, `memory` | abstract states and their garbage collection |
//! | `eval`, `assume`, `products` | machine arithmetic and conditions |
//! | `join`, `widening` | anti-unification; loop invariants from templates |
//! | `iterator` | the iteration strategy, calls and trace partitioning |
//! | `invariants` | states as conditions, for witnesses |
//! | `engine` | [`AbstractInterpreter`], the analysis as a stage of a portfolio |

mod assume;
mod constraints;
mod elimination;
mod engine;
mod eval;
mod invariants;
mod iterator;
mod join;
mod linear;
mod memory;
mod products;
mod state;
mod widening;

pub use engine::AbstractInterpreter;
pub use iterator::{Feasible, PRECISIONS, Precision, feasible_edges, loop_invariants};
