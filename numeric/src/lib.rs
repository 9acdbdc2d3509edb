// SPDX-License-Identifier: Apache-2.0
//! Numeric foundations shared by the analyses.

mod congruence;
mod float_interval;
pub mod floats;
mod interval;
mod interval_set;
pub mod machine;
mod value_interval;
mod widening;

pub use congruence::Congruence;
pub use float_interval::FloatInterval;
pub use interval::Interval;
pub use interval_set::IntervalSet;
pub use value_interval::ValueInterval;
pub mod affine;
pub mod gauss;
pub mod polynomial;
pub mod ring;
