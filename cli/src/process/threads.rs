// SPDX-License-Identifier: Apache-2.0
//! Keeps cancelled stages that do not return from using up the time for the output.
//!
//! They cannot be killed, since they may hold a lock of the allocator. Instead all threads share
//! one processor, on which the output has precedence. Failures are ignored: they only cost time.

use rustix::process::{Pid, getpid, setpriority_process};
use rustix::thread::{CpuSet, gettid, sched_getcpu, sched_setaffinity};

/// The niceness of the threads that get the least time.
const LOWEST_PRIORITY: i32 = 19;

fn threads() -> impl Iterator<Item = Pid> {
    let entries = std::fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    entries.filter_map(|entry| Pid::from_raw(entry.file_name().to_str()?.parse().ok()?))
}

/// Confines all threads to one processor, so that CPU time passes no faster than wall time.
pub(crate) fn use_one_processor() {
    let mut processor = CpuSet::new();
    processor.set(sched_getcpu());
    threads().for_each(|thread| _ = sched_setaffinity(Some(thread), &processor));
}

/// Confines the process to one processor, and gives all threads except the caller and the main
/// thread the lowest priority.
pub(crate) fn take_precedence() {
    use_one_processor();
    let others = threads().filter(|thread| ![gettid(), getpid()].contains(thread));
    others.for_each(|thread| _ = setpriority_process(Some(thread), LOWEST_PRIORITY));
}
