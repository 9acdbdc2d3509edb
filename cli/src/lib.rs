// SPDX-License-Identifier: Apache-2.0
//! Makes the verifier available on the command line.
//!
//! The commands `cpa-verify` and `cpa-loopabs`: arguments, signals and printing around [`session`].
//!
//! ```no_run
//! cli::driver::main(["cpa-verify", "--stats", "a.c"].into_iter().map(String::from));
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | [`driver`], `args`, `gcc_spellings`, `help`, `project_file` | the command line of `cpa-verify` |
//! | `command`, `process`, `crash` | one verification, with its signals and its exit code; the settings of the process |
//! | `output`, `live`, `heartbeat`, `editor` | the result; violations as they are found; the progress line; the events for the language server |
//! | `since` | repeats the command in a checkout of the old version |
//! | `init` | sets a project up for `--since` |
//! | [`patching`] | `cpa-loopabs` |

mod args;
mod command;
mod crash;
pub mod driver;
mod editor;
mod gcc_spellings;
mod heartbeat;
mod help;
mod init;
mod live;
mod output;
pub mod patching;
mod process;
mod project_file;
mod since;

const VERSION: &str = env!("CARGO_PKG_VERSION");
