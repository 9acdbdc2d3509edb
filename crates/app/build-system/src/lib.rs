// SPDX-License-Identifier: Apache-2.0
//! Recognises the build system of a project, and knows its commands.
//!
//! ```
//! let build = build_system::Build::find(Some("out/compile_commands.json".as_ref()));
//! assert!(build.commands.is_empty(), "this crate has no build system for C");
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `build` | how a fresh checkout is built, so that it has a compilation database |
//! | `products` | what a finished build installs, and which tools generate its code |
//! | `repetition` | how an existing build is repeated for another version |
//! | `rules` | reads the rules of make and Ninja |
//! | `settings` | the files in which users keep their local configuration |
//! | `test_command` | how the tests are run |

mod build;
mod products;
mod repetition;
mod rules;
mod settings;
mod test_command;

pub use crate::build::{Build, DATABASE, shell};
pub use crate::products::Products;
pub use crate::repetition::ExistingBuild;
pub use crate::rules::MAKEFILES;
pub use crate::settings::local_settings;
