// SPDX-License-Identifier: Apache-2.0
//! Interoperability with BenchExec (Beyer, Löwe and Wendler, 2019).

mod input;
mod output;

pub(crate) use input::workload;
pub(crate) use output::export;
