// SPDX-License-Identifier: Apache-2.0
//! Proofs by induction: the executor replaces each loop by one arbitrary iteration (Barnett and
//! Leino, *Weakest-Precondition of Unstructured Programs*, 2005).
//!
//! In `while (more()) { if (any()) put(&ring); else get(&ring); }`, the iteration starts with any
//! values in the cells that `put` and `get` write. All else keeps its value from before the loop.
//! Two kinds of invariants restrict the new values: the type invariants that the loop checks at its
//! head, and those guessed candidates that turn out to be inductive. The formula thus contains each
//! call once, whatever the length of the sequence.
//!
//! The [`Driver`] has [`Scenario`]s, which are proved apart. The [`Conditions`] of a scenario are
//! queries, each about one function that the driver calls. A [`Proof`] hands them out to [`Worker`]s,
//! which may run in parallel, and puts their replies together. It finds no violations.
//!
//! | Module | Contents |
//! |---|---|
//! | `driver` | the functions that choose the calls, and their scenarios |
//! | `iteration` | the arbitrary iteration, and the checks before and after it |
//! | `frame`, `fields`, `havoc` | what a loop changes; the state in which that is arbitrary |
//! | `candidates`, `proof` | guessing invariants; proving those that are needed |
//! | `conditions`, `cases` | the queries; their division by function |
//! | `worker`, `formulas`, `cache` | answering queries: by a solver for each function, or from an earlier run |
//! | `products`, `terms` | the abstraction of multiplication; substitution in words |

mod cache;
mod candidates;
mod cases;
mod conditions;
mod driver;
mod fields;
mod formulas;
mod frame;
mod havoc;
mod iteration;
mod products;
mod proof;
mod terms;
mod worker;

pub use self::cache::Refutations;
pub use self::conditions::{Conditions, FailedStep, Suspects};
pub use self::driver::{Driver, Scenario};
pub(crate) use self::iteration::{Event, Induction};
pub use self::proof::Proof;
pub use self::worker::{Agenda, Replies, Worker};
