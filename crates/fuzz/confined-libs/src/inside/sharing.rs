// SPDX-License-Identifier: Apache-2.0
//! The memory of which both sides have a copy. Writes of the libraries are found by comparing it
//! with a *twin*, its contents at the last transfer of control (Keleher et al., *TreadMarks*, 1994).

use std::collections::BTreeMap;
use std::sync::Mutex;

use super::space::{self, HEAP, PAGE, READ_WRITE, Region};
use super::{borrow, heap, quit};
use crate::protocol::{HELPER_START, Patch, PieceKind, Update};

/// The bytes around a lent object in its pages. A write of any other value there is noticed.
const FILLER: u8 = 0xa5;
/// A larger block is sent in pieces, and is not watched.
const MAX_WATCHED: u64 = 32 << 10;
/// A fetched block is watched for so many reports.
const WATCHED_REPORTS: u32 = 256;

struct Twin {
    bytes: Vec<u8>,
    /// The number of reports since it was made.
    age: u32,
}

struct Shared {
    /// The twins of the lent pages and of the fetched blocks, by their addresses.
    twins: BTreeMap<u64, Twin>,
    dropped: Vec<u64>,
}

static STATE: Mutex<Shared> = Mutex::new(Shared { twins: BTreeMap::new(), dropped: Vec::new() });

/// Maps a part of the program's memory.
pub(super) fn lend(part: &Patch) {
    let pages = space::pages_of(part.address, part.bytes.len() as u64);
    let mut bytes = vec![FILLER; (pages.end - pages.start) as usize];
    part.apply_to(pages.start, &mut bytes);
    // SAFETY: the helper has nothing of its own at the addresses of the program.
    unsafe {
        space::map(pages.clone(), READ_WRITE).unwrap_or_else(|_| quit());
        (pages.start as *mut u8).copy_from(bytes.as_ptr(), bytes.len());
    }
    borrow(&STATE).twins.insert(pages.start, Twin { bytes, age: 0 });
}

pub(super) fn apply(update: &Update) {
    for start in update.withdrawn.iter().map(|address| address / PAGE * PAGE) {
        if let Some(twin) = borrow(&STATE).twins.remove(&start) {
            // SAFETY: these pages have been lent.
            unsafe { space::unmap(start..start + twin.bytes.len() as u64) };
        }
    }
    update.lent.iter().for_each(lend);
    let mut shared = borrow(&STATE);
    for patch in &update.written {
        // SAFETY: the parent writes only to what it has lent, or has fetched as writable.
        unsafe { (patch.address as *mut u8).copy_from(patch.bytes.as_ptr(), patch.bytes.len()) };
        if let Some((&start, twin)) = shared.twins.range_mut(..=patch.address).next_back() {
            patch.apply_to(start, &mut twin.bytes);
        }
    }
}

/// The writes and the dropped blocks since the last call.
pub(super) fn changes() -> (Vec<Patch>, Vec<u64>) {
    let mut shared = borrow(&STATE);
    let (mut written, mut dropped) = (Vec::new(), std::mem::take(&mut shared.dropped));
    shared.twins.retain(|&start, twin| {
        twin.age += 1;
        if start >= HELPER_START && twin.age > WATCHED_REPORTS {
            dropped.push(start);
            return false;
        }
        // SAFETY: memory with a twin is mapped, and no library is running.
        let current = unsafe { space::bytes(start, twin.bytes.len()) };
        if let Some(patch) = Patch::between(start, &twin.bytes, current) {
            patch.apply_to(start, &mut twin.bytes);
            written.push(patch);
        }
        true
    });
    (written, dropped)
}

/// Stops watching a block that is freed.
pub(super) fn drop_block(address: u64) {
    let mut shared = borrow(&STATE);
    if shared.twins.remove(&address).is_some() {
        shared.dropped.push(address);
    }
}

/// The piece of memory that the program needs for an access.
pub(super) fn fetch(address: u64, size: u64) -> Option<(Patch, PieceKind)> {
    // SAFETY: it is applied only to blocks and to parts of readable regions.
    let copy = |address, size| Patch {
        address,
        bytes: unsafe { space::bytes(address, size as usize) }.to_vec(),
    };
    let Region { mut addresses, is_writable } = space::region_at(address)?;
    if HEAP.contains(&address) {
        let block = heap::block_near(address)?;
        addresses = block.address..block.address + block.size;
        let is_inside = addresses.contains(&address) && size <= addresses.end - address;
        if !block.is_live {
            return Some((copy(block.address, block.size), PieceKind::Freed));
        } else if block.size <= MAX_WATCHED || !is_inside {
            let whole = copy(block.address, block.size);
            borrow(&STATE).twins.insert(block.address, Twin { bytes: whole.bytes.clone(), age: 0 });
            return Some((whole, PieceKind::Block));
        }
    }
    // The scan of a long string asks for ever more, so a large piece doubles.
    let pages = space::pages_of(address, if size > PAGE { size.saturating_mul(2) } else { size });
    let (start, end) = (pages.start.max(addresses.start), pages.end.min(addresses.end));
    let kind = if is_writable { PieceKind::Transient } else { PieceKind::Constant };
    Some((copy(start, end - start), kind))
}
