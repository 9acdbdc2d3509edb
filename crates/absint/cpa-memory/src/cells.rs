// SPDX-License-Identifier: Apache-2.0
//! Cells: what one state knows about the contents of memory.

mod arrays;
mod blocks;
mod cache;
mod library;
pub(crate) mod plain_data;

pub(crate) use arrays::array_at;
pub(crate) use blocks::Block;
pub(crate) use cache::{Location, Places};
pub(crate) use library::{Exit, ModelSummary, raise_uninitialised};
