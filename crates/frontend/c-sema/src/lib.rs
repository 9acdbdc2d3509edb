// SPDX-License-Identifier: Apache-2.0
//! Determines the static meaning of a C syntax tree.
//!
//! This semantic analysis covers types, layout, constants and symbol resolution.
//!
//! [`SemanticModel`] is the one place that says which declaration an identifier refers to, and what
//! type a declaration or an expression has.
//!
//! ```
//! use c_sema::SemanticModel;
//! use c_syntax::ast::{Expr, ExprRef};
//!
//! let text = "char x; long f(void) { short x[2 + 1]; return sizeof x; }";
//! let (ast, options) = (c_syntax::parse(text).unwrap(), cfa::Options::default());
//! let model = SemanticModel::of_unit(&ast, text, &options);
//! let unit = model.unit(0, &ast);
//! let size = (0..).map(ExprRef).find(|&at| matches!(ast.expr(at), Expr::SizeofValue(_)));
//! assert_eq!(unit.constant_value(size.unwrap()), Some(6));
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | `model` | the questions that can be asked about a unit |
//! | `analyser` | the pass that answers them: scopes, declarations and statements |
//! | `declarations`, `records`, `enumerations` | the types that specifiers and declarators denote |
//! | `expressions`, `builtins` | the types of expressions |
//! | `selection`, `overloads` | what `_Generic` and `<tgmath.h>` select |
//! | `unaligned` | accesses through a typedef that lowers an alignment |
//! | `unions` | which stores invalidate a pointer in a union |
//! | `object_sizes` | the results of `__builtin_object_size` |
//! | `constants` | the values of constant expressions |
//! | [`types`], `spelling` | C types and conversions; their qualifiers and names |
//! | `kept_types` | both together, as modules and harnesses use them |
//! | [`initialisers`], [`padding`] | designators and brace elision; the bytes that initialisers leave |
//! | [`tables`] | the bytes of large constant tables |
//! | [`layout`] | sizes, alignments and member offsets by the System V ABI |
//! | [`compatibility`], `declared` | agreement of the types of declarations, calls and definitions |
//! | [`parts`] | the scalar parts of an object, as C lvalues |
//! | `pointees` | what a function without a body can reach from an argument |
//! | `promises` | attributes such as `nonnull`, as specifications |
//! | [`quantifiers`] | the bounds of CBMC's quantifiers |
//! | [`literals`] | values and types of constants |
//! | [`symbols`], `extents` | linkage and ELF symbol resolution; the storage of external objects |
//! | [`linker`] | the symbols that linkers and their scripts define |
//! | `undeclared` | whether an identifier without a binding is an error |
//! | `preanalysis` | address-taken variables, recursion and repeated code |
//! | `substitution` | stubs: the removal, replacement and export of functions |
//! | [`reachability`] | removal of unreachable definitions |

mod analyser;
mod builtins;
pub mod compatibility;
mod constants;
mod declarations;
mod declared;
mod enumerations;
mod expressions;
mod extents;
mod function_casts;
pub mod initialisers;
mod kept_types;
pub mod layout;
pub mod linker;
pub mod literals;
mod model;
mod object_sizes;
mod overloads;
pub mod padding;
pub mod parts;
mod pointees;
mod preanalysis;
mod promises;
pub mod quantifiers;
pub mod reachability;
mod records;
mod selection;
mod spelling;
mod substitution;
pub mod symbols;
pub mod tables;
#[cfg(test)]
mod tests;
pub mod types;
mod unaligned;
mod undeclared;
mod unions;

pub use c_spec::Fact;
pub use declared::Declared;
pub use expressions::{
    INT_ENUMERATORS, WIDE_BIT_FIELDS, bit_field_value, common_of_arms, is_function_name,
    predefined_constant,
};
pub use extents::{Extent, extent_of, extents};
pub use function_casts::FunctionCasts;
pub use kept_types::KeptTypes;
pub use model::{
    Declaration, DeclarationId, DeclarationKind, Reliance, RuntimeOperand, SemanticModel, Tag,
    TypeSite, UnitModel, WrittenType,
};
pub use object_sizes::{ObjectSize, object_size};
pub use overloads::{best_overloads, type_generic};
pub use pointees::{Access, PointeeBuilder};
pub use preanalysis::{
    Destinations, Preanalysis, accesses_hardware, has_interrupts_or_threads, has_label, has_model,
    has_vector_table, implicit_code, is_va_start, loop_bound, names_in_sections, section_sizes,
};
pub use promises::Promises;
pub use spelling::{AddressSpace, Rank, Spelling};
pub use substitution::{Changes, Decisions, Selector, Substitutions};
pub use undeclared::may_be_declared;
