// SPDX-License-Identifier: Apache-2.0
//! The limits of the whole process, which also cover parsing and output.
//!
//! A limit on virtual memory (`ulimit -v`) counts untouched reservations: thread stacks, allocator
//! arenas and BDD tables. These get half of it; the other half bounds the resident memory.

use std::time::{Duration, Instant};

use bytesize::MIB;
use cpa_core::Stop;
use rustix::time::{ClockId, clock_gettime};
use verifier::Config;
use verifier::resources::{address_space_limit, memory_used};

/// The CPU time of the process.
pub(crate) fn cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}

/// `config` with its limits reduced to what is left of them in a process that began at `start`.
pub(crate) fn remaining(config: &Config, start: Instant) -> Config {
    let resident = address_space_limit().map(|bytes| bytesize::ByteSize(bytes / 2));
    Config {
        time_cpu: config.time_cpu.map(|limit| limit.saturating_sub(cpu_time())),
        time_wall: config.time_wall.map(|limit| limit.saturating_sub(start.elapsed())),
        memory: config.memory.into_iter().chain(resident).min(),
        ..config.clone()
    }
}

/// The limit that the process has exceeded, if any.
pub(crate) fn exceeded(config: &Config, start: Instant) -> Option<Stop> {
    let Config { time_cpu, time_wall, memory, .. } = remaining(config, start);
    let memory_out = memory.filter(|limit| memory_used() > Some(limit.0)).map(|_| Stop::MemoryOut);
    memory_out.or([time_cpu, time_wall].contains(&Some(Duration::ZERO)).then_some(Stop::Timeout))
}

/// Bounds the reservations of libraries. Must be called before the process starts a thread.
#[allow(unsafe_code)]
pub(crate) fn bound_reservations() {
    // OxiDD 0.13 reserves 1 GiB of stack for a worker of each manager, even without its feature
    // `multi-threading`, and takes another size from the environment only.
    // SAFETY: both strings are NUL-terminated, and no other thread can be reading the environment.
    unsafe { libc::setenv(c"OXIDD_STACK_SIZE".as_ptr(), c"1048576".as_ptr(), 0) };
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    if let Some(bytes) = address_space_limit() {
        // Each arena reserves 64 MiB at a time.
        let arenas = (bytes / (1024 * MIB)).clamp(1, 16) as libc::c_int;
        // SAFETY: `mallopt` only sets a parameter, under the allocator's own lock.
        unsafe { libc::mallopt(libc::M_ARENA_MAX, arenas) };
    }
}
