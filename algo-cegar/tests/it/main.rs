// SPDX-License-Identifier: Apache-2.0
//! Tests of the CEGAR loop with the toy domain of `cpa-core`.

mod cegar;
#[path = "../../../cpa-core/tests/it/support.rs"]
mod support;
