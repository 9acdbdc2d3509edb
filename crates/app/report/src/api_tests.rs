// SPDX-License-Identifier: Apache-2.0
//! Integration tests.

mod cexpr;
mod path;
mod witness;
