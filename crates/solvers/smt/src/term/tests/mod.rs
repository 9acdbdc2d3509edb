// SPDX-License-Identifier: Apache-2.0
//! Tests of constructors, traversals and printing.

mod arrays;
mod floats;
mod laws;
mod printing;
mod simplification;
