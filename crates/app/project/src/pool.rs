// SPDX-License-Identifier: Apache-2.0
//! Works on proofs in parallel, and shows the progress.

use std::num::NonZeroUsize;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use rayon::iter::{ParallelBridge, ParallelIterator};

/// The threads, each of which waits for one verifier.
pub(crate) struct Pool {
    threads: rayon::ThreadPool,
    progress: ProgressBar,
}

impl Pool {
    /// A pool for so many `jobs` at once; by default one for each core.
    pub(crate) fn new(jobs: Option<NonZeroUsize>) -> Result<Self, String> {
        let threads =
            rayon::ThreadPoolBuilder::new().num_threads(jobs.map_or(0, NonZeroUsize::get));
        let threads = threads.build().map_err(|error| format!("cannot start threads: {error}"))?;
        let style = ProgressStyle::with_template("{bar:30} {pos}/{len} {elapsed} {wide_msg}");
        let progress = ProgressBar::new(0).with_style(style.expect("it is valid"));
        if !progress.is_hidden() {
            progress.enable_steady_tick(Duration::from_secs(1));
        }
        Ok(Self { threads, progress })
    }

    pub(crate) fn jobs(&self) -> usize {
        self.threads.current_num_threads()
    }

    /// Starts the `work` on the `items` in their order. The results have any order.
    pub(crate) fn map<T: Send, R: Send>(
        &self,
        items: Vec<T>,
        name: impl Fn(&T) -> &String + Sync,
        work: impl Fn(T) -> R + Sync,
    ) -> Vec<R> {
        self.progress.inc_length(items.len() as u64);
        let run = |item| {
            self.progress.set_message(name(&item).clone());
            let result = work(item);
            self.progress.inc(1);
            result
        };
        self.threads.install(|| items.into_iter().par_bridge().map(run).collect())
    }

    /// Prints a line about the item that is about to end.
    pub(crate) fn say(&self, text: &str) {
        let (done, all) =
            (self.progress.position() + 1, self.progress.length().unwrap_or_default());
        self.progress.suspend(|| file_io::console::say(&format!("[{done}/{all}] {text}")));
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.progress.finish_and_clear();
    }
}
