// SPDX-License-Identifier: Apache-2.0
//! The abstract and symbolic arithmetic against concrete semantics.

mod intervals;
