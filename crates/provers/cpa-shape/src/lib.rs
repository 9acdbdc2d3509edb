// SPDX-License-Identifier: Apache-2.0
//! Describes linked lists of any length by symbolic memory graphs.
//!
//! This crate is frozen: it gets fixes, but no new features.
//!
//! This shape analysis follows Dudka, Peringer and Vojnar, 2013.
//!
//! Lists are abstracted to non-empty segments, and other heap structures to summary nodes. States
//! are never joined. The analysis gives up on accesses that it cannot resolve. See
//! `SOUNDNESS.md` for the soundness argument.
//!
//! ```
//! use std::sync::Arc;
//! use cpa_core::{CallstackCpa, Composite, LocationCpa};
//! use cpa_shape::{ShapeCpa, ShapeOptions};
//!
//! let source = cfa::Source { name: "example.c".into(), text: "int main(void) {}".into() };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut analysis = Composite::new(program.clone());
//! analysis.add(LocationCpa::new(program.clone(), targets));
//! analysis.add(CallstackCpa::new(program.clone()));
//! analysis.add(ShapeCpa::new(program, ShapeOptions::default()));
//! ```
//!
//! | Concern | Modules |
//! |---|---|
//! | States and their order | `memory_graph`, `entailment` |
//! | Semantics | `transfer`, `eval`, `assume`, `materialisation`, `checks` |
//! | Heap abstraction | `list_abstraction`, `nested_objects`, `summary_nodes` |
//! | Data abstraction | `content_language`, `difference_constraints` |
//! | Precision levels and widening | `cpa` |

mod assume;
mod checks;
mod content_language;
mod cpa;
mod difference_constraints;
mod entailment;
mod eval;
mod list_abstraction;
mod materialisation;
mod memory_graph;
mod nested_objects;
mod range;
mod summary_nodes;
mod transfer;

pub use crate::cpa::{ShapeCpa, ShapeOptions, ShapeState};
