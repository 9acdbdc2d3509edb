// SPDX-License-Identifier: Apache-2.0
//! The address space of the helper.
//!
//! The libraries, their stacks and their heap have fixed addresses, whether or not the system
//! randomises others. So runs repeat, and a pointer is valid in each helper.

use std::io;
use std::ops::Range;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use super::guard::OWN_CALL;
use super::{heap, quit};
use crate::protocol::{HELPER_NAME, HELPER_START};

pub(super) const PAGE: u64 = 4096;
const GIB: u64 = 1 << 30;

/// Each of the nested calls has a stack of this size, below that of the enclosing call.
pub(super) const STACK_SIZE: u64 = 8 << 20;
pub(super) const STACK_COUNT: usize = 32;
pub(super) const STACKS: Range<u64> = HEAP.start - STACK_COUNT as u64 * STACK_SIZE..HEAP.start;
pub(super) const HEAP: Range<u64> = HELPER_START + GIB..HELPER_START + 2 * GIB;
/// The place for the code and data of the libraries, and for all else that they map.
pub(super) const MAPPINGS: Range<u64> = HELPER_START + 3 * GIB..HELPER_START + 5 * GIB;
pub(super) const SNAPSHOT: u64 = HELPER_START + 6 * GIB;
/// The bytes for the helper's own allocations.
const OWN_HEAP_SIZE: i32 = 512 << 20;

pub(super) const READ_WRITE: i32 = libc::PROT_READ | libc::PROT_WRITE;

/// The start of the unused part of [`MAPPINGS`], and its value after loading.
static NEXT_MAPPING: AtomicU64 = AtomicU64::new(MAPPINGS.start);
static END_OF_LOADED: AtomicU64 = AtomicU64::new(MAPPINGS.start);
static REGIONS: OnceLock<Vec<Region>> = OnceLock::new();

/// A stretch of readable memory.
#[derive(Clone)]
pub(super) struct Region {
    pub(super) addresses: Range<u64>,
    pub(super) is_writable: bool,
}

/// Starts the helper anew if the limit on its stack is so high that the system may have put its
/// libraries among the addresses of the program.
pub(super) fn ensure_usual_layout() {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the calls access only the limit.
    let is_lowered = unsafe {
        libc::getrlimit(libc::RLIMIT_STACK, &mut limit);
        let usual = libc::rlimit { rlim_cur: STACK_SIZE, ..limit };
        limit.rlim_cur > STACK_SIZE && libc::setrlimit(libc::RLIMIT_STACK, &usual) == 0
    };
    if is_lowered {
        _ = Command::new("/proc/self/exe").arg0(HELPER_NAME).exec();
        quit();
    }
}

/// Maps the stacks and the heaps, and tells the shim where the functions of the heap are.
pub(super) fn reserve() -> io::Result<()> {
    // SAFETY: the system places nothing at these addresses, and the options only tune the allocator.
    unsafe {
        for bottom in STACKS.step_by(STACK_SIZE as usize) {
            map(bottom + PAGE..bottom + STACK_SIZE - PAGE, READ_WRITE)?;
        }
        map(HEAP, READ_WRITE)?;
        map(HELPER_START..HELPER_START + PAGE, READ_WRITE)?;
        (HELPER_START as *mut heap::Functions).write(heap::FUNCTIONS);
        // The helper's own allocator gets all its memory at the next request, and keeps it.
        libc::mallopt(libc::M_TOP_PAD, OWN_HEAP_SIZE);
        libc::mallopt(libc::M_TRIM_THRESHOLD, i32::MAX);
        libc::mallopt(libc::M_MMAP_MAX, 0);
        libc::mallopt(libc::M_ARENA_MAX, 1);
    }
    let mut request = Vec::<u8>::new();
    request.try_reserve(1 << 20)?;
    std::hint::black_box(request);
    Ok(())
}

/// Makes a system call on whole pages, in the way that the filter lets pass.
///
/// # Safety
/// The pages must hold no value of Rust.
unsafe fn own_call(number: i64, pages: Range<u64>, protection: i32) -> io::Result<()> {
    let flags = libc::MAP_FIXED | libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE;
    let (length, protection, flags) = (pages.end - pages.start, protection as u64, flags as u64);
    // SAFETY: the caller guarantees that the pages may change.
    let result =
        unsafe { libc::syscall(number, pages.start, length, protection, flags, OWN_CALL, 0_u64) };
    if result == -1 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Replaces pages by zeroed ones.
///
/// # Safety
/// The pages must hold no value of Rust.
pub(super) unsafe fn map(pages: Range<u64>, protection: i32) -> io::Result<()> {
    // SAFETY: the caller guarantees it.
    unsafe { own_call(libc::SYS_mmap, pages, protection) }
}

/// # Safety
/// The pages must hold no value of Rust.
pub(super) unsafe fn protect(pages: Range<u64>, protection: i32) -> io::Result<()> {
    // SAFETY: the caller guarantees it.
    unsafe { own_call(libc::SYS_mprotect, pages, protection) }
}

/// # Safety
/// The pages must hold no value of Rust.
pub(super) unsafe fn unmap(pages: Range<u64>) {
    if !pages.is_empty() {
        // SAFETY: the caller guarantees it.
        unsafe { own_call(libc::SYS_munmap, pages, 0) }.unwrap_or_else(|_| quit());
    }
}

/// # Safety
/// The bytes must be readable, and must not change while the result is used.
pub(super) unsafe fn bytes<'a>(address: u64, length: usize) -> &'a [u8] {
    // SAFETY: the caller guarantees it.
    unsafe { std::slice::from_raw_parts(address as *const u8, length) }
}

/// The pages that `length` bytes at `address` lie in.
pub(super) fn pages_of(address: u64, length: u64) -> Range<u64> {
    address / PAGE * PAGE..address.saturating_add(length).saturating_add(PAGE - 1) / PAGE * PAGE
}

/// Chooses the pages for a new mapping; `None` if there is no room.
pub(super) fn place_mapping(length: u64) -> Option<Range<u64>> {
    let pages = pages_of(NEXT_MAPPING.load(Relaxed), length);
    if pages.end > MAPPINGS.end {
        return None;
    }
    NEXT_MAPPING.store(pages.end, Relaxed);
    Some(pages)
}

/// What the libraries have mapped in this run. It all stays readable and writable until the reset.
pub(super) fn mappings_of_run() -> Range<u64> {
    END_OF_LOADED.load(Relaxed)..NEXT_MAPPING.load(Relaxed)
}

/// Notes the memory that exists after loading, given the text of `/proc/self/maps`.
pub(super) fn survey(maps: &str) {
    let parse = |line: &str| {
        let (addresses, rest) = line.split_once(' ')?;
        let (start, end) = addresses.split_once('-')?;
        let addresses = u64::from_str_radix(start, 16).ok()?..u64::from_str_radix(end, 16).ok()?;
        // The first stack is left for good, and the other named regions are the kernel's.
        let is_used = rest.starts_with('r') && (!rest.ends_with(']') || rest.ends_with("[heap]"));
        is_used.then_some(Region { addresses, is_writable: rest.starts_with("rw") })
    };
    let mut regions = Vec::<Region>::new();
    for region in maps.lines().filter_map(parse) {
        if let Some(last) = regions.last_mut()
            && (last.addresses.end, last.is_writable)
                == (region.addresses.start, region.is_writable)
        {
            last.addresses.end = region.addresses.end;
        } else {
            regions.push(region);
        }
    }
    REGIONS.get_or_init(|| regions);
    END_OF_LOADED.store(NEXT_MAPPING.load(Relaxed), Relaxed);
}

/// The memory that has existed since loading.
pub(super) fn regions() -> &'static [Region] {
    REGIONS.get().map_or(&[], Vec::as_slice)
}

pub(super) fn region_at(address: u64) -> Option<Region> {
    let recent = Region { addresses: mappings_of_run(), is_writable: true };
    regions().iter().chain([&recent]).find(|region| region.addresses.contains(&address)).cloned()
}
