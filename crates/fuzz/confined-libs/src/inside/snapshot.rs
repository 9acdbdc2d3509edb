// SPDX-License-Identifier: Apache-2.0
//! The reset between runs.
//!
//! After loading, the helper has no state in the kernel but its memory. Copying the writable part
//! back is several times faster than a fork, and the helper needs no right to start a process.

use std::io;
use std::ops::Range;
use std::sync::OnceLock;

use super::space::{self, HEAP, READ_WRITE, SNAPSHOT, STACKS};
use super::{calls, heap, threads};
use crate::protocol::HELPER_START;

/// The bytes at the start of the free end of glibc's heap that describe it.
const CHUNK_HEADER: u64 = 32;

/// The saved ranges. Their bytes follow each other at [`SNAPSHOT`].
static SAVED: OnceLock<Vec<Range<u64>>> = OnceLock::new();

/// Whether loading has ended.
pub(super) fn is_taken() -> bool {
    SAVED.get().is_some()
}

/// The address, the address of the copy and the length of each saved range.
fn copies() -> impl Iterator<Item = (*mut u8, *mut u8, usize)> {
    SAVED.get().into_iter().flatten().scan(SNAPSHOT, |next, range| {
        let (copy, length) = (*next, range.end - range.start);
        *next += length;
        Some((range.start as *mut u8, copy as *mut u8, length as usize))
    })
}

/// Saves all writable memory but the stacks and the unused parts of the heaps.
pub(super) fn take() -> io::Result<()> {
    let writable = space::regions().iter().filter(|region| region.is_writable);
    let mut ranges = Vec::from_iter(writable.map(|region| region.addresses.clone()));
    ranges.retain(|range| !(STACKS.start..HEAP.end).contains(&range.start));
    ranges.push(heap::used());
    // SAFETY: the calls only read the state of the allocator. Nothing is allocated after them.
    let unused = unsafe { libc::sbrk(0) as u64 - libc::mallinfo().keepcost as u64 };
    if let Some(own_heap) = ranges.iter_mut().find(|range| range.contains(&unused)) {
        own_heap.end = unused + CHUNK_HEADER;
    }
    let pages = space::pages_of(SNAPSHOT, ranges.iter().map(|it| it.end - it.start).sum());
    SAVED.get_or_init(|| ranges);
    // SAFETY: the ranges are readable, and nothing else lies in the pages.
    unsafe {
        space::map(pages.clone(), READ_WRITE)?;
        copies().for_each(|(original, copy, length)| copy.copy_from(original, length));
        space::protect(pages, libc::PROT_READ)
    }
}

/// Goes back to the state after loading, and waits for requests.
pub(super) fn restore() -> ! {
    threads::switch_to(0);
    // SAFETY: all variables and heaps go back to one consistent state, in which `SAVED` is as it is
    // now. The stacks, which alone refer to later values, are never returned to.
    unsafe {
        space::unmap(0..HELPER_START);
        space::unmap(space::mappings_of_run());
        copies().for_each(|(original, copy, length)| original.copy_from(copy, length));
    }
    calls::serve_afresh()
}
