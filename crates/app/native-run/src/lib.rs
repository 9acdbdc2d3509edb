// SPDX-License-Identifier: Apache-2.0
//! Confirms violations by compiling the program and running it in a sandbox.
//!
//! ```no_run
//! # fn example(checked: &cfa::CheckedModule, input: &c_load::Input) -> Result<(), String> {
//! let build = native_run::SanitizerBuild::new(checked, input, &Default::default(), c_load::Caller::Startup, None)?;
//! # Ok(()) }
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `sanitizer_build` | runs a test case on a build with sanitizers |
//! | `harness` | runs an error path with its harness |
//! | `miss` | whether a run that does not fail refutes the violation |
//! | `place` | whether a sanitizer's report is about the violation |
//! | `toolchain`, `process`, `sandbox` | the compiler; limits and temporary folders; the confinement |

mod harness;
mod miss;
mod place;
mod process;
mod sandbox;
mod sanitizer_build;
mod toolchain;

pub use harness::{build_notes, confirm, settle};
pub use miss::Miss;
pub use place::ExpectedPlace;
pub use sanitizer_build::{SanitizerBuild, special_sanitizer};
