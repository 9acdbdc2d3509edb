// SPDX-License-Identifier: Apache-2.0
//! Runs the C compiler of a build, and interprets its options.
//!
//! ```
//! let mut compiler = c_compiler::Compiler::default();
//! let options = ["-O2", "-std=c99", "-fwrapv"].map(String::from);
//! c_compiler::flags::interpret(&mut compiler, &options, ".".as_ref())?;
//! assert!(compiler.wrapv);
//! assert_eq!(compiler.flags(), ["-std=c99"]);
//! # Ok::<(), String>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `compiler` | the [`Compiler`] as a preprocessor, with the headers that come with the verifier |
//! | [`flags`] | which options are passed on, modelled, harmless or refused |
//! | [`probe`] | the measurement of its target |
//! | [`paths`] | the spellings of paths |

mod compiler;
pub mod flags;
pub mod paths;
pub mod probe;

pub use compiler::{Compiler, HEADER, Mode, first_error, is_built_in, is_clang, is_installed};
