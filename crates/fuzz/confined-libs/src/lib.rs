// SPDX-License-Identifier: Apache-2.0
//! Calls installed libraries in a confined process.
//!
//! That process, the *helper*, is the running executable, started once more. It gives up its access to
//! the system before it loads a library. From then on it can only compute, and talk to its parent: a
//! callback, a system call or an access to the caller's memory becomes a message. The parent trusts
//! no message.
//!
//! ```no_run
//! use confined_libs::protocol::{Action, Request, Shape, Target, Update, Value};
//! use confined_libs::{Dialogue, Libraries, Linking};
//!
//! let (names, folders, symbols) = Default::default();
//! let libraries = Libraries::new(Linking { compiler: "cc".into(), names, folders, symbols, hooks: Vec::new });
//! let action = Action::Call {
//!     target: Target::Linked("labs".into()),
//!     arguments: vec![Value::integer(-7_i64 as u64)],
//!     result: Shape::Integer,
//! };
//! let reply = Dialogue::new(libraries.into()).ask(&Request::Run(Update::default(), action))?;
//! # Ok::<(), confined_libs::Error>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | [`protocol`] | the messages |
//! | `libraries`, `shim.c` | links the libraries behind a *shim*, whose functions replace some of glibc's |
//! | `helper` | starts, watches and ends the helper |
//! | `dialogue` | the state of the libraries as a value: the messages that have led to it |
//! | `inside` | all that runs in the helper |

mod dialogue;
mod helper;
#[cfg(target_arch = "x86_64")]
mod inside;
mod libraries;
pub mod protocol;

pub use dialogue::Dialogue;
pub use helper::{cpu_time_of_helpers, cpu_time_of_own_helpers};
pub use libraries::{Libraries, Linking};

/// Why the libraries give no reply. The text continues "a call, which ...".
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Error {
    /// The libraries cannot be linked, confined or loaded, for the given reason.
    #[error("is not run, since {0}")]
    Unavailable(String),
    /// The helper has died, or has sent nonsense.
    #[error("crashes")]
    Crash,
    /// The helper has used up its time.
    #[error("does not return in time")]
    Hang,
    /// The same requests have led to other replies than before.
    #[error("does not behave the same when it is repeated")]
    Divergence,
    /// The messages of one run have outgrown their limit.
    #[error("exchanges too much data")]
    TooMuchData,
}
