// SPDX-License-Identifier: Apache-2.0
//! Tests of the constructors against a naive evaluator, of the walks, and dumps.

mod arrays;
mod floats;
mod laws;
mod printing;
mod simplification;
