// SPDX-License-Identifier: Apache-2.0
//! What the tools say about a result, in one place for writers and readers: verdict lines, counterexamples as text and as
//! executable files.

pub mod counterexample;
mod fault_injection;
pub mod graph;
pub mod graphml;
pub mod harness;
pub mod html;
pub mod inputs;
pub mod instrument;
pub mod lint;
pub mod path;
mod stdio_stubs;
pub mod summary;
pub mod verdict;
pub mod witness;
