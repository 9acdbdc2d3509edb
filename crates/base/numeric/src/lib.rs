// SPDX-License-Identifier: Apache-2.0
//! Provides the arithmetic that the analyses share.
//!
//! ```
//! use numeric::{Interval, BinOp, IntTy};
//!
//! let (x, ten) = (Interval::new(250, 255), Interval::constant(10));
//! assert_eq!(x + ten, Interval::new(260, 265));
//! let byte = IntTy { bits: 8, signed: false };
//! assert_eq!(x.binary(BinOp::Add, byte, ten), Ok(Interval::new(4, 9)));
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `machine`, [`floats`] | machine types and the concrete semantics of their operators |
//! | `interval`, `float_interval`, `value_interval` | intervals of integers, floats, or either |
//! | `congruence`, `interval_set` | [`Congruence`], and its product with unions of intervals |
//! | `widening` | widening with thresholds |
//! | `ring`, `affine`, `polynomial` | affine forms and polynomials over a coefficient ring |
//! | [`gauss`] | Gaussian elimination and null spaces |

mod affine;
mod congruence;
mod float_interval;
pub mod floats;
pub mod gauss;
mod interval;
mod interval_set;
mod machine;
mod polynomial;
mod ring;
mod value_interval;
mod widening;

pub use affine::Affine;
pub use congruence::Congruence;
pub use float_interval::FloatInterval;
pub use interval::Interval;
pub use interval_set::IntervalSet;
pub use machine::{
    BinOp, CmpOp, FloatFn, FloatOp, FloatTy, IntTy, UnOp, Undefined, binary_value, cmp_value,
    unary_value,
};
pub use polynomial::{Monomial, Polynomial, monomial_product, monomial_quotient};
pub use ring::{Integers, Modular, Ring};
pub use value_interval::ValueInterval;

#[cfg(test)]
mod api_tests;
