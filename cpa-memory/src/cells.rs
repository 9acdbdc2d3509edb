// SPDX-License-Identifier: Apache-2.0
//! The layer of cells: what one state knows about the contents of memory, arrays and strings included.

mod blocks;
mod cache;
mod library;
mod segments;
mod sentinels;
mod strings;

pub(crate) use blocks::Block;
pub(crate) use cache::{Location, Places};
pub(crate) use segments::{Segment, array_at, joined_segments};
