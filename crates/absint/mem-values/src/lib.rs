// SPDX-License-Identifier: Apache-2.0
//! Represents the sets of values of the memory domain.
//!
//! They have no symbols, and so mean the same in all states.
//!
//! ```
//! use mem_values::{Class, Offsets, TargetSets};
//!
//! let mut sets = TargetSets::default();
//! let start = sets.single(Class(7), 0);
//! let member = sets.moved(start, Offsets::constant(16));
//! let either = sets.union(start, member);
//! assert_eq!(sets.only_class(either), Some(Class(7)));
//! assert_eq!(sets.offsets(either).stride, 16);
//! ```

mod flags;
mod hull;
mod initialisers;
mod layers;
mod tags;
mod targets;
mod templates;

pub use flags::{Changes, FieldId, FlagVector, Flags};
pub use hull::{Hull, Values};
pub use initialisers::{Element, InitialContents, Initialisers, initial_contents};
pub use layers::Layers;
pub use tags::{Tag, Variant};
pub use targets::{Class, END, Offsets, Place, Target, TargetSet, TargetSets};
pub use templates::{Bound, Bounds, Compared, MAX_EXCESS, Quantity, Relation, Template};
