// SPDX-License-Identifier: Apache-2.0
//! Hash-consed terms over Booleans, bit-vectors of 1 to 128 bits, integers and arrays of
//! bit-vectors. Floats are represented by their bits.
//!
//! A [`Terms`] store owns the nodes, and a [`TermId`] indexes it. Every constructor simplifies. All
//! rewrites are equivalences in SMT-LIB semantics, including division by zero; property tests
//! compare them with a reference evaluator. The same sequence of constructions yields the same ids.
//!
//! Uninterpreted functions and quantifiers are not supported.

mod array;
mod array_value;
mod atoms;
mod bitvec;
mod boolean;
mod compare;
mod concat;
mod display;
mod eval;
mod float;
mod identity;
mod ids;
mod integer;
mod ite_lifting;
mod node;
pub(crate) mod polynomial;
pub(crate) mod semantics;
mod smtlib;
mod store;
mod sum;
#[cfg(test)]
mod tests;
mod traverse;
mod writes;

pub use array_value::ArrayValue;
pub use display::Infix;
pub use eval::Evaluator;
pub use float::{canonical_nan, int_limits, integer_indefinite};
pub use identity::StoreId;
pub use ids::{Sort, SymId, TermId, Value};
pub use node::{BvBin, BvCmp, BvUn, FpBin, FpCmp, FpUn, Rounding, Term};
pub(crate) use smtlib::PREAMBLE;
pub(crate) use smtlib::SmtLib;
pub use store::Terms;
pub use traverse::Substitution;
pub use writes::Writes;
