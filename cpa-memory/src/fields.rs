// SPDX-License-Identifier: Apache-2.0
//! The layer of fields: the invariants that hold for all objects of a class, and their lifetimes.

mod commits;
mod cursors;
mod lifetimes;
mod ownership;
mod parts;
mod unpacking;
mod variants;

pub(crate) use commits::Write;
pub(crate) use parts::Claim;

pub(crate) use lifetimes::FOREIGN_WRITE;
