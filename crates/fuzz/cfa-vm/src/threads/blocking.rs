// SPDX-License-Identifier: Apache-2.0
//! Threads that wait within a call of the library, such as `read` on an empty pipe.
//!
//! Such a thread repeats its call when the library says that something has changed. It also does so
//! when no other thread can run, so that the library may turn to other processes or let time pass.

use super::{Status, ThreadId, Threads};
use crate::failure::Stop;
use crate::machine::Machine;

impl Threads {
    pub(crate) fn is_blocked(&self, id: ThreadId) -> bool {
        matches!(self.all[id.index()].status, Status::Blocked { .. })
    }

    /// The thread in which the library has made its innermost call, and the activations below that call.
    pub(crate) fn innermost_call(&self) -> (ThreadId, usize) {
        (self.called, self.all[self.called.index()].floor)
    }

    /// The threads of a new process, in which only the current one goes on.
    pub(crate) fn of_child(&self) -> Self {
        let mut copy = self.clone();
        for id in self.round().filter(|&id| id != self.current) {
            copy.all[id.index()].status = Status::Suspended;
        }
        copy
    }
}

impl Machine {
    /// Lets other threads run until [`Self::wake_blocked`] or the end of a `timeout` in nanoseconds. The
    /// library must return the result, and the current call is then repeated.
    pub fn block(&mut self, timeout: Option<u64>) -> Stop {
        self.wait(Status::Blocked { deadline: timeout.map(|it| self.time().saturating_add(it)) });
        Stop::Paused
    }

    /// Lets all blocked threads repeat their calls.
    pub fn wake_blocked(&mut self) {
        for thread in &mut self.state.threads.all {
            if matches!(thread.status, Status::Blocked { .. }) {
                thread.status = Status::Ready;
            }
        }
    }

    /// Whether a thread other than the current one can run now.
    pub fn can_other_thread_run(&self) -> bool {
        self.state.threads.round().any(|id| id != self.thread() && self.can_run(id))
    }

    /// The nanoseconds until the next wait of another thread times out.
    pub fn next_timeout(&self) -> Option<u64> {
        let deadlines = self.state.threads.all.iter().filter_map(|thread| match thread.status {
            Status::Sleeping { deadline, .. } | Status::Blocked { deadline } => deadline,
            _ => None,
        });
        Some(deadlines.filter(|&due| due > self.time()).min()? - self.time())
    }

    /// Advances the [time](Self::time) for all threads.
    pub fn pass_time(&mut self, nanoseconds: u64) {
        self.state.threads.time = self.time().saturating_add(nanoseconds);
    }
}
