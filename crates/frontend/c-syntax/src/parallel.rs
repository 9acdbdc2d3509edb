// SPDX-License-Identifier: Apache-2.0
//! Work on several translation units at once.

use std::thread;

use rayon::prelude::*;
use rayon::{ThreadBuilder, ThreadPool, ThreadPoolBuilder};

/// The most threads that parse at once. Each holds the parse tree of a unit, so their number bounds
/// the memory.
const MAX_THREADS: usize = 8;

/// The stack of each thread in bytes. It suffices for the deepest nesting that the parser accepts.
const STACK_SIZE: usize = 16 << 20;

/// The result of `work` for each index below `units`, in that order. Uses at most `cores` cores; 0
/// stands for all.
///
/// The threads have ended when the function returns. If there is one unit or one core, or no thread
/// can be started, the calling thread does the work.
pub fn map<T: Send>(cores: u32, units: usize, work: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let cores = match cores {
        0 if units > 1 => thread::available_parallelism().map_or(1, usize::from),
        _ => cores as usize,
    };
    let threads = cores.min(units).min(MAX_THREADS);
    if threads > 1 {
        let builder = ThreadPoolBuilder::new().num_threads(threads).stack_size(STACK_SIZE);
        let run = |pool: &ThreadPool| {
            pool.install(|| (0..units).into_par_iter().with_max_len(1).map(&work).collect())
        };
        if let Ok(results) = builder.build_scoped(ThreadBuilder::run, run) {
            return results;
        }
    }
    (0..units).map(work).collect()
}
