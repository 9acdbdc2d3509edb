// SPDX-License-Identifier: Apache-2.0
//! Fits the process into a limit on virtual memory (`ulimit -v`, `ulimit -d`), as clusters set it.
//!
//! Such a limit counts reservations that are never touched: thread stacks, the per-thread arenas of
//! glibc's allocator, and node tables of BDDs. They get at most half of it; the other half is the
//! limit on resident memory.

use rustix::process::{Resource, getrlimit};

const MIB: u64 = 1 << 20;

/// The limit on virtual memory in bytes, if there is one.
fn limit() -> Option<u64> {
    [Resource::As, Resource::Data].into_iter().filter_map(|resource| getrlimit(resource).current).min()
}

/// The resident memory in bytes that a run may use under the limit on virtual memory.
pub fn resident_limit() -> Option<u64> {
    limit().map(|bytes| bytes / 2)
}

/// The stack size in bytes for each of `threads` threads that recurse over programs or terms.
pub fn stack_size(threads: usize) -> usize {
    let share = limit().map_or(u64::MAX, |bytes| bytes / 12 / threads.max(1) as u64);
    share.clamp(8 * MIB, 256 * MIB) as usize
}

/// Bounds the reservations of libraries. Must be called before the process starts a thread.
#[allow(unsafe_code)]
pub(crate) fn bound_reservations() {
    // OxiDD 0.13 reserves 1 GiB of stack for a worker of each manager, even without its feature
    // `multi-threading`, and takes another size from the environment only.
    // SAFETY: both strings are NUL-terminated, and no other thread can be reading the environment.
    unsafe { libc::setenv(c"OXIDD_STACK_SIZE".as_ptr(), c"1048576".as_ptr(), 0) };
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    if let Some(bytes) = limit() {
        // Each arena reserves 64 MiB at a time.
        let arenas = (bytes / (1024 * MIB)).clamp(1, 16) as libc::c_int;
        // SAFETY: `mallopt` only sets a parameter, under the allocator's own lock.
        unsafe { libc::mallopt(libc::M_ARENA_MAX, arenas) };
    }
}
