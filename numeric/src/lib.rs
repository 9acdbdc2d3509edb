// SPDX-License-Identifier: Apache-2.0
//! Numeric foundations shared by the analyses.

pub mod affine;
pub mod gauss;
pub mod polynomial;
pub mod ring;
