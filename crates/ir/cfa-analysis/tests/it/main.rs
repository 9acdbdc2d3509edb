// SPDX-License-Identifier: Apache-2.0
//! Tests of the interprocedural analyses.

mod blocks;
mod effects;
