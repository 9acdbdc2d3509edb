// SPDX-License-Identifier: Apache-2.0
//! Fields: the invariants that hold for all objects of a class, and their lifetimes.

mod commits;
mod lifetimes;

pub(crate) use commits::{MAX_GUESSED_PLACES, Write};
pub(crate) use lifetimes::FOREIGN_WRITE;
