// SPDX-License-Identifier: Apache-2.0
//! The scheduler for the tasks and the interrupt handlers of a real-time kernel.
//!
//! No task runs while a more urgent one is ready, and delays end in the order of their ticks. Code
//! takes no definite time, so the schedule says when the next delay ends and when a handler starts.
//! By default that happens when all tasks wait, or after a quantum.

use cfa::threads::{Primitive, Priority};

use super::{ANY_TIME, Status, ThreadId};
use crate::machine::Machine;

impl Machine {
    /// The task or handler that runs next. `planned` is its position among the others that may.
    pub(super) fn choose_task(
        &mut self,
        planned: Option<usize>,
        has_expired: bool,
    ) -> Option<ThreadId> {
        let (mut eligible, threads) = (self.eligible_tasks(), &mut self.state.threads);
        let chosen = match planned {
            Some(position) if eligible.len() > 1 => {
                eligible.retain(|&id| id != threads.current);
                eligible[position % eligible.len()]
            }
            _ if has_expired => {
                *eligible.iter().min_by_key(|id| threads.all[id.index()].chosen_at)?
            }
            _ => *eligible.iter().min_by_key(|&&id| {
                let sleeps = threads.deadline(id).is_some();
                let goes_on = id == threads.current && !sleeps;
                (!goes_on, sleeps, threads.all[id.index()].chosen_at)
            })?,
        };
        threads.all[chosen.index()].chosen_at = threads.points;
        Some(chosen)
    }

    /// The tasks and handlers that priorities and deadlines permit to run, in the order of a round.
    fn eligible_tasks(&self) -> Vec<ThreadId> {
        let threads = &self.state.threads;
        let contenders = threads.round().filter(|&id| self.wants_processor(id));
        let highest = contenders.map(|id| self.priority(id)).max().unwrap_or(Priority::DORMANT);
        let mut eligible = Vec::from_iter(threads.round());
        eligible.retain(|&id| self.can_run(id) || threads.deadline(id).is_some());
        eligible
            .retain(|&id| self.priority(id) >= highest || self.priority(id) == Priority::DORMANT);
        let deadlines = eligible.iter().filter_map(|&id| threads.deadline(id));
        let earliest = deadlines.filter(|&due| due != ANY_TIME).min();
        eligible.retain(|id| match threads.all[id.index()].status {
            // A wait for an event does not time out while a task that may cause it has work.
            Status::Sleeping { queue, deadline, .. } if deadline > Some(threads.time) => {
                deadline == earliest && (queue == 0 || highest <= Priority::default())
            }
            _ => true,
        });
        eligible
    }

    fn priority(&self, id: ThreadId) -> Priority {
        let bits = self.state.threads.all[id.index()].priority.map_or(0, |word| self.word(word));
        Priority(self.code.executable.module.machine.int().wrap(bits.into()) as i32)
    }

    /// Whether a thread keeps those of less priority from running.
    fn wants_processor(&self, id: ThreadId) -> bool {
        match self.state.threads.all[id.index()].status {
            Status::Sleeping { deadline: Some(due), .. } => due != ANY_TIME && due < self.time(),
            Status::Awaiting { primitive: Primitive::AwaitTurn, .. } | Status::Suspended => true,
            _ => self.can_run(id),
        }
    }
}
