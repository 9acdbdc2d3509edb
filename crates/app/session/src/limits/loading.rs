// SPDX-License-Identifier: Apache-2.0
//! The limits while the program is read, before there is an analysis to cancel.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use cpa_core::Stop;

use super::{Deadline, Limits};

/// How often the limits are checked.
const TICK: Duration = Duration::from_millis(10);
/// How long the work may take to notice that its children are gone.
const GRACE: Duration = Duration::from_millis(200);
/// A child that waits for a pipe uses no CPU time. So this multiple of the limit, plus `MIN_WAIT`,
/// bounds the wall time.
const WALL_TIME_FACTOR: u32 = 10;
const MIN_WAIT: Duration = Duration::from_secs(10);

impl Limits {
    /// Does `work`, and kills its child processes at a limit. If it does not return then,
    /// `give_up` is called once. If that returns, further children are killed too.
    ///
    /// # Errors
    /// The limit, if one was reached.
    pub(crate) fn enforce<T>(
        &self,
        work: impl FnOnce() -> T,
        give_up: &(dyn Fn(Stop) + Sync),
    ) -> Result<T, Stop> {
        let (is_working, has_ended) = mpsc::channel::<()>();
        let owner = subprocess::Owner::current();
        let watch = move || {
            let (mut reached, mut has_given_up) = (None, false);
            while has_ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
                reached = reached.or_else(|| Some((self.reached_by_loading()?, Instant::now())));
                let Some((limit, since)) = &reached else { continue };
                owner.kill_children();
                let is_urgent =
                    self.reached(Deadline::Output(Duration::ZERO)) == Some(Stop::MemoryOut);
                let is_late = since.elapsed() > GRACE || is_urgent && since.elapsed() > 2 * TICK;
                if is_late && !std::mem::replace(&mut has_given_up, true) {
                    give_up(limit.clone());
                }
            }
            reached.map(|(limit, _)| limit)
        };
        thread::scope(|scope| {
            // Without a thread, the limits hold from the start of the analysis.
            let watchdog = thread::Builder::new().spawn_scoped(scope, watch);
            let result = work();
            drop(is_working);
            watchdog.ok().and_then(|it| it.join().ok()?).map_or(Ok(result), Err)
        })
    }

    fn reached_by_loading(&self) -> Option<Stop> {
        let most =
            self.cpu.map(|limit| limit.saturating_mul(WALL_TIME_FACTOR).saturating_add(MIN_WAIT));
        let is_stuck = most.is_some_and(|most| self.start.elapsed() > most);
        self.reached(Deadline::Output(Duration::ZERO)).or(is_stuck.then_some(Stop::Timeout))
    }
}
