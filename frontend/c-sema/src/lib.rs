// SPDX-License-Identifier: Apache-2.0
//! Semantic analysis of C: types, layout, constants and symbol resolution.
//!
//! ```
//! use c_sema::{layout, types};
//! use cfa::MachineModel;
//!
//! let ty = types::keyword_type(&["long", "long"], MachineModel::ILP32).unwrap();
//! assert_eq!(layout::size_align(&ty, &[], MachineModel::ILP32), Some((8, 4)));
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | [`types`], [`qualifiers`] | C types and conversions |
//! | [`environment`] | scopes, tables, and the interface to the evaluation of expressions |
//! | [`declarations`], [`records`], [`enumerations`] | the types that declarations denote |
//! | [`qualification`], [`selection`], [`initialisers`] | qualifiers of expressions, `_Generic`, designators and brace elision |
//! | [`overloads`] | the functions that `<tgmath.h>` selects |
//! | [`constants`], [`padding`] | the values of `constexpr` objects; the bytes that initialisers leave |
//! | [`layout`] | sizes, alignments and member offsets by the System V ABI |
//! | [`compatibility`], [`declared`] | agreement of the types of declarations, calls and definitions |
//! | [`parts`] | the scalar parts of an object, as C lvalues |
//! | [`assembly`] | what the template of inline assembly may do |
//! | [`literals`] | values and types of constants |
//! | [`symbols`] | linkage and ELF symbol resolution |
//! | [`undeclared`] | whether an identifier without a binding is an error |
//! | [`preanalysis`] | address-taken variables, recursion and repeated code |
//! | [`reachability`] | removal of unreachable definitions |

pub mod assembly;

pub mod compatibility;
pub mod constants;
pub mod declarations;
pub mod declared;
pub mod enumerations;
pub mod environment;
pub mod initialisers;
pub mod interrupt_masks;
pub mod layout;
pub mod literals;
pub mod overloads;
pub mod padding;
pub mod parts;
pub mod preanalysis;
pub mod qualification;
pub mod qualifiers;
pub mod reachability;
pub mod records;
pub mod selection;
pub mod symbols;
pub mod types;
pub mod undeclared;
