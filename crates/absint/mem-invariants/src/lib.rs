// SPDX-License-Identifier: Apache-2.0
//! Holds the flow-insensitive unknowns that all states of the memory domain share.
//!
//! They are the classes of objects, their fields, and the invariants of the fields. Each knows the
//! units that have read it, and makes them stale when it grows.
//!
//! ```
//! use std::sync::Arc;
//!
//! use cpa_core::domain::{Unit, Unknowns};
//! use mem_invariants::{Heap, Source};
//! use mem_values::{Values, Class, Place};
//!
//! let source = cfa::Source { name: "a.c".into(), text: "int main(void) {}".into() };
//! let program = cfa_c::load(&[source], &cfa::Options::default())?;
//! let tables = Arc::new(mem_tables::Tables::new(&program.checked));
//! let mut heap = Heap::new(Arc::clone(&program.checked), tables);
//! heap.add_unit();
//!
//! let field = heap.field_at(Place::scalar(Class::GLOBALS, 0, 4));
//! heap.hull(field);
//! assert!(!heap.schedule.stale.contains(Unit::START.index()));
//! heap.extend(field, &Values::constant(7).hull, Source::Constant, heap.edge);
//! assert!(heap.schedule.stale.contains(Unit::START.index()));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `classes`, `heap` | the classes of objects; the invariants of all fields |
//! | `merging` | one class for many allocation sites whose objects mix |
//! | `entries`, `segments` | the flags at the entries of units, and of their segments |
//! | `exposure`, `wild_accesses` | the objects that numbers may point to; what an access through one does |
//! | `relations`, `variants`, `description` | invariants between two fields; tagged unions; their text |
//! | `statements`, `comparisons` | the facts of a state as data; linear constraints as conditions in C |
//! | `texts` | the arrays in which strings and vectors are expected |
//! | `hypotheses` | the facts about one field whose lack may explain many alarms |
//! | `owners` | the fields that hold the only pointers to their objects |
//! | `saturation` | the heap without fields |
//! | `threads`, `handlers` | what threads and handlers do to each other |
//! | `divisions` | pools and arenas |
//! | `saved` | the unknowns as plain data, for an edited program |

mod classes;
mod comparisons;
mod description;
mod divisions;
mod entries;
mod exposure;
mod handlers;
mod heap;
mod hypotheses;
mod merging;
mod owners;
mod relations;
mod saturation;
mod saved;
mod segments;
mod statements;
mod texts;
pub mod threads;
mod variants;
mod wild_accesses;

pub use classes::{Array, ClassData, Kind, Site};
pub use comparisons::{Comparison, Operand, Shape};
pub use divisions::{Arena, Division, Divisions};
pub use entries::UnitFlags;
pub use heap::{Field, Heap, Source};
pub use relations::RelationId;
pub use saved::{Restoration, SavedHeap};
pub use statements::{Measure, Path, Quantity, Statement};
pub use texts::MemberText;
pub use variants::UNTRACKED;
pub use wild_accesses::{Footprint, Reach, Release, WildAccess};

/// Finding the fields at a place of the heap.
const HEAP_PLACE_COST: steps::Cost = steps::Cost::new(66);
/// A visit of all fields of a class, for each field.
const HEAP_FIELD_COST: steps::Cost = steps::Cost::new(160);
