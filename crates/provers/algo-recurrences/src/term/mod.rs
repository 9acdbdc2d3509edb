// SPDX-License-Identifier: Apache-2.0
//! The term language: polynomials over hash-consed atoms, arrays and conditions.

mod arithmetic;
pub(crate) mod arrays;
mod conditions;
mod intervals;
pub(crate) mod polynomial;
pub(crate) mod store;
pub(crate) mod substitution;
mod summation;
#[cfg(test)]
mod tests;
