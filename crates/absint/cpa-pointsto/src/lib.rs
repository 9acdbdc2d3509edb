// SPDX-License-Identifier: Apache-2.0
//! Proves run-time checks by a points-to and range analysis that ends on programs of any size.
//!
//! This domain is the *floor* of abstract interpretation: `algo-absint` runs it before the passes of the memory domain, and
//! its proofs stay if those do not end. Local variables are flow-sensitive. Memory is field-sensitive
//! and flow-insensitive (Andersen, 1994; Pearce, Kelly and Hankin, 2007). There are no relations
//! between numbers, and no strings.
//!
//! ```
//! use std::sync::Arc;
//!
//! use algo_absint::{Analyser, FLOOR};
//!
//! let text = "void *malloc(unsigned long); int more(void);
//!     struct node { struct node *next; int kind; } *head;
//!     int counts[4];
//!     int main(void) {
//!       for (struct node *new; more() && (new = malloc(sizeof *new)); head = new)
//!         new->next = head, new->kind = more() & 3;
//!       for (struct node *node = head; node; node = node->next) counts[node->kind] = 1;
//!     }";
//! let faults = cfa::Property::of(&cfa::Category::DEFAULT).faults;
//! let source = cfa::Source { name: "list.c".into(), text: text.into() };
//! let loaded = cfa_c::load_module(&[source], &cfa::Options { faults, ..Default::default() })?;
//!
//! let tables = Arc::new(mem_tables::Tables::new(loaded.checked()));
//! let domain = cpa_pointsto::PointsTo::of(loaded.checked(), &tables).expect("memory is checked");
//! let mut analyser = Analyser::with_domain(domain);
//! analyser.refine(&cpa_core::Cx::unlimited(), FLOOR).expect("there is no limit");
//! assert!(analyser.alarms().is_empty());
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `offsets`, `classes`, `targets`, `values`, `provenance` | abstract values |
//! | `state` | what is known at a point |
//! | `memory` | the values of fields; the objects that wild pointers and other threads may reach |
//! | `domain`, `contexts`, `calls`, `effects` | the interface to the solver; calling contexts; what calls change |
//! | `transfer`, `expressions`, `conditions`, `accesses`, `members`, `blocks`, `lifetimes`, `initialisation`, `unsupported` | the meaning of operations |
//! | `concurrency`, `races` | threads and handlers |
//! | `checks`, `estimates` | alarms; the values for the memory domain |
//! | `syntax`, `externals` | variables with a special role; calls of code that is not analysed |

mod accesses;
mod blocks;
mod calls;
mod checks;
mod classes;
mod concurrency;
mod conditions;
mod contexts;
mod dispatch;
mod domain;
mod effects;
mod estimates;
mod expressions;
mod externals;
mod initialisation;
mod lifetimes;
mod members;
mod memory;
mod offsets;
mod provenance;
mod races;
mod state;
mod syntax;
mod targets;
mod transfer;
mod unsupported;
mod values;

pub use crate::domain::PointsTo;

/// A visit of a point in the graph of effects.
const POINTS_TO_POINT_COST: steps::Cost = steps::Cost::new(200);
/// A value of a large state, each time that the state is copied, and so later joined and compared.
const POINTS_TO_VALUE_COST: steps::Cost = steps::Cost::new(60);
/// A visit of a target or a field by the points-to analysis.
const POINTS_TO_TARGET_COST: steps::Cost = steps::Cost::new(60);
