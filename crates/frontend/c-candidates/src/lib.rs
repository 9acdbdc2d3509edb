// SPDX-License-Identifier: Apache-2.0
//! Guesses conditions in C that may hold at a statement.
//!
//! These are the candidate invariants that a person or another verifier gets to read. `cpa-verify`
//! suggests those that would close open lines, and `cpa-loopabs` emits those that are inductive at
//! a loop. Nothing relies on a candidate before it is proved.
//!
//! ```
//! use c_candidates::Condition;
//!
//! let room = Condition {
//!     text: "n <= cpa_bytes_left(p)".into(),
//!     dereferenced: Vec::new(),
//!     measured: Some("p".into()),
//!     count: Some("n".into()),
//! };
//! assert_eq!(room.with_bytes_left(|it| format!("room({it})")), "n <= room(p)");
//! assert_eq!(room.until_used_up()[1].text, "n == 0 || n < cpa_bytes_left(p)");
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `condition` | a condition, and its weaker forms |
//! | `templates` | the [`Guesser`], which has the crate `candidates` compare the variables that a statement names |
//! | `comparability` | which variables it makes sense to compare |
//! | `sites` | the statements at which candidates are tried |

mod comparability;
mod condition;
mod sites;
mod templates;

pub use condition::Condition;
pub use sites::{Side, Site};
pub use templates::{Candidate, Guesser};
