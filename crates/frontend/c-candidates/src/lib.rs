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
//! // The facts of an abstract state, as `--state-at` prints them.
//! let facts = ["// p is not null", "0 <= i && i <= 8", "n - i <= cpa_bytes_left(p)"];
//! let conditions = Vec::from_iter(facts.into_iter().flat_map(Condition::of_fact));
//! assert_eq!(conditions[1].text, "i <= 8");
//! assert_eq!(conditions[2].with_bytes_left(|it| format!("room({it})")), "n - i <= room(p)");
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `condition` | a condition, and its conversion from the facts of abstract interpretation |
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
