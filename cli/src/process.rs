// SPDX-License-Identifier: Apache-2.0
//! What the commands do to their own process: its address space, its allocator and its threads.

#[cfg(target_os = "linux")]
mod threads;
#[cfg(not(target_os = "linux"))]
mod threads {
    pub(crate) fn use_one_processor() {}
    pub(crate) fn take_precedence() {}
}

use std::path::PathBuf;

use bytesize::MIB;
use verifier::resources::address_space_limit;

pub(crate) use self::threads::{take_precedence, use_one_processor};

/// The path of this executable.
pub(crate) fn own_path() -> Result<PathBuf, String> {
    std::env::current_exe().map_err(|error| format!("cannot find itself: {error}"))
}

/// Limits the address space that the BDD library and `malloc` reserve, and the free memory that
/// `malloc` keeps. Must be called before the process starts a thread.
#[allow(unsafe_code)]
pub(crate) fn bound_reservations() {
    // OxiDD 0.13 reserves 1 GiB of stack for a worker of each manager, even without its feature
    // `multi-threading`, and takes another size from the environment only.
    // SAFETY: both strings are NUL-terminated, and no other thread can be reading the environment.
    unsafe { libc::setenv(c"OXIDD_STACK_SIZE".as_ptr(), c"1048576".as_ptr(), 0) };
    set_free_memory(FreeMemory::Returned);
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    if let Some(bytes) = address_space_limit() {
        // Each arena reserves 64 MiB at a time.
        set_allocator(libc::M_ARENA_MAX, (bytes / (1024 * MIB)).clamp(1, 16));
    }
}

/// What the allocator does with large blocks that are freed.
#[derive(Clone, Copy)]
pub(crate) enum FreeMemory {
    /// Freed blocks are kept for reuse. This suits loading: each pass needs tables like those of
    /// the previous pass, and new pages cost page faults.
    Kept,
    /// Freed blocks are returned to the system. This suits analyses: growing tables would leave
    /// holes in the arena of their stage, which no other stage can use.
    Returned,
}

/// Sets the policy of the allocator from now on.
pub(crate) fn set_free_memory(policy: FreeMemory) {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        let (mapped_from, trimmed_from) = match policy {
            FreeMemory::Kept => (32 * MIB, 128 * MIB),
            FreeMemory::Returned => (MIB / 4, MIB),
        };
        set_allocator(libc::M_MMAP_THRESHOLD, mapped_from);
        set_allocator(libc::M_TRIM_THRESHOLD, trimmed_from);
        // An analysis frees its states by the thousand. In glibc's fast bins, they would be merged in a second
        // sweep, when they have left the processor's cache.
        set_allocator(libc::M_MXFAST, 0);
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[allow(unsafe_code)]
fn set_allocator(parameter: libc::c_int, value: u64) {
    // SAFETY: `mallopt` only sets a parameter, under the allocator's own lock.
    unsafe { libc::mallopt(parameter, value as libc::c_int) };
}
