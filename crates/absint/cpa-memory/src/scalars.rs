// SPDX-License-Identifier: Apache-2.0
//! Scalars: numbers and pointers, the one evaluator of expressions, and the checks.

mod alignment;
mod anonymous;
mod checks;
mod conditions;
mod devices;
mod estimates;
mod eval;
mod floats;
mod hypotheses;
mod products;
mod wrapping;
