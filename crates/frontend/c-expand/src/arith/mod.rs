// SPDX-License-Identifier: Apache-2.0
//! The arithmetic of C with its checks, on machine words. `__int128`, `long double`, complex numbers
//! and vectors need several words.
//!
//! Operators expand in place to loop-free code, so that one implementation serves for run-time
//! arithmetic, constant folding and static initialisers.
//!
//! ```
//! use c_expand::{Emitter, Val};
//! use c_sema::types::Type;
//! use c_syntax::ast::Binary;
//!
//! /// Emits `(unsigned __int128)a * b`.
//! fn full_product(out: &mut impl Emitter, a: Val, b: Val) -> Val {
//!     let a = c_expand::arith::convert(out, a, &Type::Int128 { signed: false });
//!     c_expand::arith::arithmetic(out, Binary::Mul, a, b)
//! }
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | `dispatch` | literals, conversions and operators for any type |
//! | `pointers` | pointer arithmetic and subscripts, with their checks |
//! | `scalar`, `guards`, `float_guards` | operators on single words, and their checks |
//! | `bit_precise`, `bits` | `_BitInt`; counts and permutations of bits |
//! | `wrapping` | arithmetic that reports its overflow |
//! | `operators` | multiword operators: dispatch on types |
//! | `integer`, `real`, `elementwise` | 128-bit integers; floating point; complex numbers and vectors |
//! | `circuit`, `pair`, `softfloat` | straight-line code on words, double words and unpacked floats |

mod bit_precise;
mod bits;
mod circuit;
mod dispatch;
mod elementwise;
mod float_guards;
mod guards;
mod integer;
mod operators;
mod pair;
mod pointers;
mod real;
mod scalar;
mod softfloat;
mod wrapping;

pub(crate) use bit_precise::convert_to_bit_precise;
pub use bit_precise::{bit_precise_arithmetic, without_padding};
pub use bits::{BitFunction, Digit, End, bit_function};
pub use dispatch::{
    conversion, numeric_literal, scalar_operator, typeless_operator, unary_arithmetic,
};
pub use elementwise::{shuffle, value_of_elements};
pub use float_guards::check_float_result;
pub use guards::{check_cast, check_truncation, overflows};
pub use guards::{check_conversion, check_narrowing, check_negation, check_operator};
pub(crate) use integer::exact_arithmetic;
pub use integer::saturated;
pub(crate) use operators::unary;
pub use operators::{arithmetic, convert, extended_constant};
pub use pointers::{
    check_alignment, check_array_length, check_index, check_scaling, element, is_origin,
};
pub use real::{if_nearest, narrow_for_predicate, rint};
pub(crate) use scalar::common_format;
pub(crate) use scalar::float_arithmetic;
pub(crate) use scalar::float_as_integer;
pub use scalar::float_truth;
pub use scalar::in_format;
pub(crate) use scalar::integer_operator;
pub(crate) use scalar::negated;
pub use wrapping::overflowing;
