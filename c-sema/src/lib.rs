// SPDX-License-Identifier: Apache-2.0
//! Semantic analysis of C: types, layout, constants and symbol resolution.
//!
//! ```
//! use c_sema::{layout, types};
//! use cfa::MachineModel;
//!
//! let ty = types::keyword_type(&["long", "long"], MachineModel::Ilp32).unwrap();
//! assert_eq!(layout::size_align(&ty, &[], MachineModel::Ilp32), Some((8, 4)));
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | [`types`], [`qualifiers`] | C types and conversions |
//! | [`layout`] | sizes, alignments and member offsets by the System V ABI |
//! | [`literals`] | values and types of constants |
//! | [`symbols`] | linkage and ELF symbol resolution |
//! | [`reachability`] | removal of unreachable definitions |

pub mod layout;
pub mod literals;
pub mod qualifiers;
pub mod reachability;
pub mod symbols;
pub mod types;
