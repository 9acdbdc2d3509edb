// SPDX-License-Identifier: Apache-2.0
//! Represents the sets of values of the memory domain.
//!
//! They have no symbols, and so mean the same in all states.
//!
//! ```
//! use mem_values::targets::{Class, Offsets, TargetSets};
//!
//! let mut sets = TargetSets::default();
//! let start = sets.single(Class(7), 0);
//! let member = sets.moved(start, Offsets::constant(16));
//! let either = sets.union(start, member);
//! assert_eq!(sets.only_class(either), Some(Class(7)));
//! assert_eq!(sets.offsets(either).stride, 16);
//! ```

pub mod flags;
pub mod hull;
pub mod initialisers;
pub mod layers;
pub mod tags;
pub mod targets;
pub mod templates;
