// SPDX-License-Identifier: Apache-2.0
//! Turns a finished module into a program over integers.
//!
//! [`Flattening::new`] takes the first two steps, which abstract interpretation needs.
//! [`Flattening::into_program`] takes the others, when a search needs the program.
//!
//! | Step, in order | Effect |
//! |---|---|
//! | [`shadow`] | states the checks of memory as conditions on shadow state |
//! | `listing` | lists the guards, and gives each a point in the flow graph |
//! | [`shadow`] | inserts the conditions, and the updates of the state that they read |
//! | `addresses` | turns pointers into integers |
//! | `guards` | expands checks into branches |
//! | `program` | contracts skips, numbers the locations, and finds the loops |

mod addresses;
mod guards;
mod listing;
mod program;
pub mod shadow;

pub use listing::Listing;
pub use program::{Details, Flattening, Input, LoopSitesBuilder};
