// SPDX-License-Identifier: Apache-2.0
//! The schedules that the priorities and the deadlines of tasks and handlers permit. The others count for proofs, and not as violations.

use cfa::IntTy;
use cfa::threads::Priority;
use cpa_core::interleaving::{ThreadId, ThreadKind};

use super::World;
use super::world::{Status, Wait};
use crate::objects::{Objects, Range};

/// The memory location and type of the `int` that holds a task's priority.
pub(super) type PriorityWord = (Range, IntTy);

/// A time since the start of the scheduler.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ticks(pub(super) i128);

impl World<'_> {
    /// The priority of the thread `id`. `objects` is passed separately because the machine holds
    /// the objects while the world advances.
    fn priority(&self, objects: &Objects<'_>, id: ThreadId) -> Priority {
        let word = self.priorities.get(id.index()).copied().flatten();
        word.map_or_else(Priority::default, |(range, ty)| {
            Priority(objects.load(range, ty).number as i32)
        })
    }

    /// Whether the current thread is an ordinary thread, a task or a handler.
    pub(super) fn kind(&self, objects: &Objects<'_>) -> ThreadKind {
        match self.priority(objects, self.current) {
            _ if self.priorities.is_empty() => ThreadKind::Thread,
            priority if priority >= Priority::HANDLER => ThreadKind::Handler,
            _ => ThreadKind::Task,
        }
    }

    /// When a sleeping thread wakes by itself.
    pub(super) fn deadline(&self, id: ThreadId) -> Option<Ticks> {
        let thread = &self.threads[id.index()];
        thread.deadline.filter(|_| matches!(thread.status, Status::Waiting(Wait::Sleep { .. }, _)))
    }

    /// Whether a thread keeps those of less priority from running.
    fn wants_processor(&self, id: ThreadId) -> bool {
        match self.threads[id.index()].status {
            Status::Waiting(Wait::Sleep { .. }, _) => {
                self.deadline(id).is_some_and(|it| it < self.now)
            }
            Status::Waiting(Wait::Word { is_turn: true, .. }, _) | Status::Halted => true,
            _ => self.can_go_on(id),
        }
    }

    fn is_most_urgent(&self, id: ThreadId) -> bool {
        let priority = |id| self.priority(&self.objects, id);
        let own = priority(id);
        own == Priority::DORMANT
            || self.ids().all(|other| priority(other) <= own || !self.wants_processor(other))
    }

    /// Whether a thread would give up its wait for an event while a task that may cause it has had no time to run.
    fn times_out_early(&self, id: ThreadId) -> bool {
        let status = self.threads[id.index()].status;
        let has_work = |other: ThreadId| {
            self.priority(&self.objects, other) > Priority::default()
                && self.wants_processor(other)
                && !self.threads[other.index()].is_busy
        };
        matches!(status, Status::Waiting(Wait::Sleep { queue, .. }, _) if queue != 0)
            && self.deadline(id).is_some_and(|it| it > self.now)
            && self.ids().any(has_work)
    }

    /// Whether priorities and deadlines permit the enabled thread `id` to run next: no more urgent
    /// thread can run, and no eligible thread would wake earlier. Always true without priorities,
    /// and for an [independent](Self::is_independent) step, in which the models do nothing.
    pub fn has_precedence(&self, id: ThreadId) -> bool {
        if self.priorities.is_empty() || self.is_independent(id) {
            return true;
        }
        let own = self.deadline(id).filter(|&it| it > self.now);
        let wakes_earlier =
            |other| own.zip(self.deadline(other)).is_some_and(|(own, other)| other < own);
        self.is_most_urgent(id)
            && !self.times_out_early(id)
            && !self.ids().any(|other| wakes_earlier(other) && self.is_most_urgent(other))
    }
}
