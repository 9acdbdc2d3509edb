// SPDX-License-Identifier: Apache-2.0
//! The floating-point results that a program does not determine. Each pass replaces them by havocked variables.
//!
//! | Module | Results |
//! |---|---|
//! | [`nans`] | the sign and the payload of a NaN |
//! | [`fast_math`] | all of them, if the compiler need not follow IEEE 754 |

pub(crate) mod fast_math;
pub(crate) mod nans;
