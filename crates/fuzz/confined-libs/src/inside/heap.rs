// SPDX-License-Identifier: Apache-2.0
//! The heap of the libraries.
//!
//! It knows the exact size of each block, leaves gaps between blocks, and reuses none for a long
//! time. So the program's accesses to these blocks are checked much as under AddressSanitizer.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Mutex;

use super::space::{self, HEAP, PAGE, READ_WRITE};
use super::{borrow, give_up, sharing};
use crate::protocol::{Event, FREED_BLOCK, NO_BLOCK};

/// The least distance between two blocks, and their least alignment, in bytes.
const GAP: u64 = 32;
const ALIGNMENT: u64 = 16;
/// Freed blocks are reused once so many bytes of the heap have been used.
const QUARANTINE: u64 = 32 << 20;
/// From this size on, a block gets new pages, which cost nothing until they are used.
const LARGE: u64 = 512 << 10;

/// What the shim finds at the start of the helper's memory.
#[repr(C)]
pub(super) struct Functions {
    allocate: extern "C" fn(u64, u64) -> u64,
    measure: extern "C" fn(u64) -> u64,
    release: extern "C" fn(u64) -> u64,
}

pub(super) const FUNCTIONS: Functions = Functions { allocate, measure, release };

#[derive(Clone, Copy)]
pub(super) struct Block {
    pub(super) address: u64,
    pub(super) size: u64,
    pub(super) is_live: bool,
}

struct Heap {
    /// All blocks, in the order of their addresses.
    blocks: Vec<Block>,
    /// The positions of the reusable blocks by their capacity, the oldest first.
    freed: BTreeMap<u64, VecDeque<usize>>,
    end: u64,
    /// The number of allocations and of their pages since the last report.
    count: u32,
}

static STATE: Mutex<Heap> =
    Mutex::new(Heap { blocks: Vec::new(), freed: BTreeMap::new(), end: HEAP.start, count: 0 });

/// The room for a block of `size` bytes. There are four capacities for each power of two.
fn capacity_for(size: u64) -> u64 {
    size.next_multiple_of((size.next_power_of_two() / 8).max(ALIGNMENT))
}

impl Heap {
    fn allocate(&mut self, size: u64, alignment: u64) -> Option<u64> {
        if size.max(alignment) > HEAP.end - HEAP.start {
            return None;
        }
        self.count = self.count.saturating_add(1 + (size / PAGE) as u32);
        let capacity = capacity_for(size);
        let alignment = alignment.max(if capacity < LARGE { ALIGNMENT } else { PAGE });
        let fits = |position: &mut usize| self.blocks[*position].address.is_multiple_of(alignment);
        let address;
        if let Some(position) = self.freed.get_mut(&capacity).and_then(|it| it.pop_front_if(fits)) {
            address = self.blocks[position].address;
            self.blocks[position] = Block { address, size, is_live: true };
        } else {
            address = (self.end + GAP).next_multiple_of(alignment.next_power_of_two());
            self.end = Some(address + capacity).filter(|&end| end <= HEAP.end)?;
            self.blocks.push(Block { address, size, is_live: true });
        }
        // SAFETY: the block lies in the heap, and nothing else uses it.
        unsafe {
            if capacity < LARGE {
                (address as *mut u8).write_bytes(0, capacity as usize);
            } else {
                space::map(address..address + capacity, READ_WRITE).ok()?;
            }
        }
        Some(address)
    }

    /// The position of the live block at `address`, or the code for why there is none.
    fn find(&self, address: u64) -> Result<usize, u64> {
        let position =
            self.blocks.binary_search_by_key(&address, |it| it.address).or(Err(NO_BLOCK))?;
        if self.blocks[position].is_live { Ok(position) } else { Err(FREED_BLOCK) }
    }
}

extern "C" fn allocate(size: u64, alignment: u64) -> u64 {
    let address = borrow(&STATE).allocate(size, alignment);
    address.unwrap_or_else(|| give_up(Event::Exhausted))
}

extern "C" fn measure(address: u64) -> u64 {
    let heap = borrow(&STATE);
    heap.find(address).map_or_else(|code| code, |position| heap.blocks[position].size)
}

extern "C" fn release(address: u64) -> u64 {
    let mut heap = borrow(&STATE);
    let position = match heap.find(address) {
        Ok(position) => position,
        Err(code) => return code,
    };
    let size = heap.blocks[position].size;
    heap.blocks[position].is_live = false;
    if heap.end - HEAP.start > QUARANTINE {
        heap.freed.entry(capacity_for(size)).or_default().push_back(position);
    }
    sharing::drop_block(address);
    size
}

/// The block that an address of the heap lies in or next to.
pub(super) fn block_near(address: u64) -> Option<Block> {
    let heap = borrow(&STATE);
    let count = heap.blocks.partition_point(|block| block.address <= address + GAP / 2);
    heap.blocks[..count].last().copied()
}

pub(super) fn used() -> Range<u64> {
    HEAP.start..borrow(&STATE).end
}

/// The number of allocations and of their pages since the last call.
pub(super) fn take_count() -> u32 {
    std::mem::take(&mut borrow(&STATE).count)
}
