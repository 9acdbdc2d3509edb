// SPDX-License-Identifier: Apache-2.0
//! Arithmetic types that need several words of the CFA: `__int128`, `long double`, complex numbers
//! and vectors; also floating-point arithmetic with directed rounding.
//!
//! Operators expand in place to loop-free code, so that one implementation serves for run-time
//! arithmetic, constant folding and static initialisers.
//!
//! ```
//! use c_emit::{Emitter, Val};
//! use c_sema::types::Type;
//! use c_syntax::ast::Binary;
//!
//! /// Emits `(unsigned __int128)a * b`.
//! fn full_product(out: &mut impl Emitter, a: Val, b: Val) -> Val {
//!     let a = c_multiword::convert(out, a, &Type::Int128 { signed: false });
//!     c_multiword::arithmetic(out, Binary::Mul, a, b)
//! }
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | `operators` | dispatch on types |
//! | `integer`, `real`, `elementwise` | 128-bit integers; floating point; complex numbers and vectors |
//! | `circuit`, `pair`, `softfloat` | straight-line code on words, double words and unpacked floats |

mod circuit;
mod elementwise;
mod integer;
mod operators;
mod pair;
mod real;
mod softfloat;

pub use elementwise::{shuffle, value_of_elements};
pub use integer::{check_int128_conversion, exact_arithmetic, saturated};
pub use operators::{arithmetic, convert, extended_constant, unary};
pub use real::{convert_real, float_operator, if_nearest, narrow_for_predicate, rint};
pub use real::{rounds_dynamically, soft_arithmetic};
