// SPDX-License-Identifier: Apache-2.0
//! A heuristic view of memory as arrays and cells, which quantified candidates refer to.

pub(crate) mod address;
pub(crate) mod layout;
pub(crate) mod pointers;
