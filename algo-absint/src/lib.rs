// SPDX-License-Identifier: Apache-2.0
//! Abstract interpretation (Cousot and Cousot, 1977) of whole programs over objects, which decides most
//! checks at once.
//!
//! It works on the object-level IR. A value is a linear form over symbols, which intervals and a few
//! linear inequalities constrain (compare Laviron and Logozzo, *SubPolyhedra*, 2009); a pointer also
//! has an object, whose size is such a form. That relates offsets to sizes without a solver. An
//! [`Analyser`] runs passes of increasing [`Precision`], and each only adds results.
//!
//! ```
//! use algo_absint::{Analyser, PRECISIONS};
//!
//! let text = "void *malloc(unsigned); unsigned short length(void);
//!     int main(void) { int n = length(), *a = malloc(n * sizeof *a); while (n--) a[n] = n; }";
//! let property = cfa::Property::of(&cfa::Category::DEFAULT);
//! let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let program = std::sync::Arc::new(program);
//! let mut analyser = Analyser::new(&program).expect("the program is not transformed");
//! analyser.refine(&cpa_core::Cx::unlimited(), PRECISIONS[0]).expect("there is no limit");
//! let feasible = analyser.feasible();
//! assert!(program.targets(&property).iter().all(|&node| !feasible.reaches(&program, node)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `form`, `constraints`, `bits` | linear forms; their bounds by Fourier-Motzkin steps; known bits |
//! | `value`, `contents`, `state`, `context` | pointers; facts about an object; states and their garbage collection |
//! | `eval`, `assume` | machine arithmetic and conditions |
//! | `memory`, `objects`, `checks`, `transfer` | accesses and strings; lifetimes and copies; alarms; edges |
//! | `join`, `generalisation`, `templates`, `inclusion`, `candidate` | anti-unification; its constraints; the order; widening |
//! | `blocks`, `iterator`, `fixpoint` | control flow; trace partitioning; loops and state machines |
//! | `calls`, `summary`, `modular` | inlining and recursion; function summaries; the first pass |
//! | `analyser`, `findings`, `invariants` | the passes; their results; states as conditions, for witnesses |
//! | `describe`, `bounds`, `self_check` | states in terms of the source; [`SelfCheck`], which tests each pass |
//! | `engine` | [`AbstractInterpreter`], the analysis as a stage of a portfolio |

mod analyser;
mod assume;
mod bits;
mod blocks;
mod bounds;
mod calls;
mod candidate;
mod checks;
mod constraints;
mod contents;
mod context;
mod describe;
mod engine;
mod eval;
mod findings;
mod fixpoint;
mod form;
mod generalisation;
mod inclusion;
mod invariants;
mod iterator;
mod join;
mod memory;
mod modular;
mod objects;
mod self_check;
mod state;
mod summary;
mod templates;
mod transfer;
mod value;

pub use analyser::{Analyser, PRECISIONS, Precision};
pub use engine::{AbstractInterpreter, PassResult};
pub use findings::{Alarm, Cause, Feasible};
pub use self_check::{SelfCheck, Tested};
