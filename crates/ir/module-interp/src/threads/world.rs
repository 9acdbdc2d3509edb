// SPDX-License-Identifier: Apache-2.0
//! The state of an execution with threads, and which of them can go on.

use std::rc::Rc;

use cfa::threads::{AccessKind, MemoryOrder};
use cfa::{IntTy, NodeId, Span, VarId};
use cpa_core::interleaving::ThreadId;

use super::history::History;
use super::priorities::{PriorityWord, Ticks};
use super::races::{Detector, Site};
use crate::objects::{Objects, Range, Value};
use crate::open_inputs::{OpenInputs, Question, Values};
use crate::stack::Stack;

/// The type of the words that threads wait for.
pub(super) const WORD: IntTy = IntTy { bits: 32, signed: false };

/// What a thread waits for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Wait {
    /// The thread waits until the bits `mask` of a word are 0. The word may be that of a
    /// [turn](cfa::threads::Primitive::AwaitTurn).
    Word { object: usize, offset: u64, mask: u32, is_turn: bool },
    /// The end of a thread, whose result a variable may take.
    Join { thread: ThreadId, result: Option<VarId> },
    /// The thread waits to be woken from the queue with this address.
    Sleep { queue: u64, is_timed: bool },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Status {
    /// The thread is the current thread, and has not come to a switch point.
    Running,
    /// The thread can go on. What it does first is independent if it commutes with all that other
    /// threads do.
    Ready { is_independent: bool },
    /// The thread has called a primitive that may block.
    Waiting(Wait, Site),
    /// The thread has ended with this result.
    Ended(Value),
    /// The thread is about to end the process.
    Halted,
}

/// Whether a thread is still joinable, is being joined, has been joined or is detached.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Claim {
    Joinable,
    /// Another thread waits to join this thread.
    Awaited,
    Joined,
    Detached,
}

/// A lock that a thread holds.
#[derive(Clone, Copy)]
pub(super) struct Held {
    pub(super) address: u64,
    pub(super) is_shared: bool,
    /// The call that has taken the lock, unless the user has written none.
    pub(super) call: Option<Span>,
}

/// An atomic operation that has begun.
#[derive(Clone, Copy, Hash)]
pub(super) struct Atomic {
    pub(super) address: u64,
    pub(super) order: MemoryOrder,
    pub(super) failure_order: MemoryOrder,
    /// Whether the atomic operation has read its object, so that a write continues the release
    /// sequence.
    pub(super) has_read: bool,
    /// How many operations on the same object are nested in the atomic operation, as the load is in
    /// `x += 1`.
    pub(super) nested: u32,
}

#[derive(Clone)]
pub(super) struct Thread {
    pub(super) stack: Stack,
    pub(super) node: NodeId,
    pub(super) status: Status,
    /// The index of the call in the user's code that has created the thread.
    pub(super) creation: Option<usize>,
    pub(super) held: Vec<Held>,
    /// The number of the atomic sections that the thread is in.
    pub(super) sections: u32,
    /// Whether the thread enters an atomic section when it is resumed.
    pub(super) enters_section: bool,
    /// Whether the thread passes a sequentially consistent fence when it is resumed.
    pub(super) passes_fence: bool,
    pub(super) atomic: Option<Atomic>,
    /// The operation that the thread performs when it is resumed, for the history.
    pub(super) pending_event: Option<Span>,
    /// The thread's steps since it has last let the others run at its own node.
    pub(super) steps: u32,
    /// The edges on which the thread has read inputs since it was resumed. A loop that reads inputs
    /// lets the others run in each iteration, where executions with different inputs can be found
    /// to have the same state.
    pub(super) inputs: Vec<usize>,
    pub(super) claim: Claim,
    /// The tick at which the thread's latest timed wait ends, if that is known.
    pub(super) deadline: Option<Ticks>,
    /// Whether the thread has computed for a whole quantum since it has last blocked, so that a
    /// timeout may end meanwhile.
    pub(super) is_busy: bool,
    /// Whether the runner has already tested if the thread's current node is a target, so that each
    /// arrival is reported once.
    pub(super) has_arrived: bool,
}

impl Thread {
    pub(super) fn new(stack: Stack, node: NodeId, creation: Option<usize>) -> Self {
        Self {
            stack,
            node,
            status: Status::Running,
            creation,
            held: Vec::new(),
            sections: 0,
            enters_section: false,
            passes_fence: false,
            atomic: None,
            pending_event: None,
            steps: 0,
            inputs: Vec::new(),
            claim: Claim::Joinable,
            deadline: None,
            is_busy: false,
            has_arrived: false,
        }
    }

    pub(super) fn move_to(&mut self, node: NodeId) {
        self.node = node;
        self.has_arrived = false;
        self.steps = if self.status == Status::Running { self.steps + 1 } else { 1 };
    }

    /// Whether the thread will take no further step.
    pub(super) fn is_over(&self) -> bool {
        matches!(self.status, Status::Ended(_) | Status::Halted)
    }
}

/// The state of an execution with threads. A clone is cheap, since it shares the unchanged parts
/// with the original.
#[derive(Clone)]
pub struct World<'p> {
    pub(super) objects: Objects<'p>,
    /// Where the addresses in use end.
    pub(super) placed_end: u64,
    pub(super) inputs: OpenInputs,
    pub(super) threads: Vec<Rc<Thread>>,
    /// The thread that runs, or has run last.
    pub(super) current: ThreadId,
    pub(super) detector: Detector,
    /// Where each thread has its priority. It is empty unless the program has tasks.
    pub(super) priorities: Vec<Option<PriorityWord>>,
    /// The latest deadline that has passed. Like the threads' deadlines, this time is not part of a
    /// fingerprint.
    pub(super) now: Ticks,
    /// Whether a thread has run that did not [have precedence](Self::has_precedence).
    pub(super) has_ignored_priorities: bool,
    /// What the threads have done, in a replay.
    pub(super) history: Option<Box<History>>,
}

impl<'p> World<'p> {
    pub(super) fn new(objects: Objects<'p>, placed_end: u64, main: Thread) -> Self {
        Self {
            objects,
            placed_end,
            inputs: OpenInputs::default(),
            threads: vec![Rc::new(main)],
            current: ThreadId::MAIN,
            detector: Detector::new(),
            priorities: Vec::new(),
            now: Ticks(0),
            has_ignored_priorities: false,
            history: None,
        }
    }

    /// The number of threads created so far, including the main thread.
    pub fn thread_count(&self) -> usize {
        self.threads.len()
    }

    /// The thread that runs, or has run last.
    pub fn current(&self) -> ThreadId {
        self.current
    }

    /// Answers `question` by restricting its input to the subset `values`.
    pub fn answer(&mut self, question: Question, values: Values) {
        self.inputs.narrow(question.input, values);
    }

    /// Leaves a question open: whatever is computed from its input may have any value from now on. The execution then
    /// stands for all values of the input and more, so it counts for a proof, and not as a violation.
    pub fn generalise(&mut self, question: Question) {
        self.inputs.generalise(question.input);
    }

    pub(super) fn thread(&self) -> &Thread {
        &self.threads[self.current.index()]
    }

    pub(super) fn thread_mut(&mut self) -> &mut Thread {
        Rc::make_mut(&mut self.threads[self.current.index()])
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = ThreadId> + use<> {
        (0..self.threads.len() as u32).map(ThreadId)
    }

    /// Whether all other threads have been joined, so that all their accesses happen before those of the current one.
    pub(super) fn is_alone(&self) -> bool {
        self.ids().all(|id| id == self.current || self.threads[id.index()].claim == Claim::Joined)
    }

    /// Whether the library may have given the identifier of some thread to a later one.
    pub(super) fn may_reuse_identifier(&self, id: ThreadId) -> bool {
        let thread = &self.threads[id.index()];
        id != ThreadId::MAIN
            && id.index() + 1 < self.threads.len()
            && matches!(
                (thread.claim, thread.status),
                (Claim::Joined | Claim::Detached, Status::Ended(_))
            )
    }

    /// The threads that can go on, in ascending order. Within an atomic section, no other one can.
    pub fn enabled(&self) -> Vec<ThreadId> {
        let is_exclusive = self.thread().sections > 0;
        let may_run = |&id: &ThreadId| (!is_exclusive || id == self.current) && self.can_go_on(id);
        self.ids().filter(may_run).collect()
    }

    pub(super) fn can_go_on(&self, id: ThreadId) -> bool {
        match self.threads[id.index()].status {
            Status::Running | Status::Ready { .. } => true,
            Status::Ended(_) | Status::Halted => false,
            Status::Waiting(Wait::Word { object, offset, mask, .. }, _) => {
                // With a word that has been freed, it goes on to an invalid access.
                !self.objects.all[object].is_live
                    || self.objects.load(Range { object, offset }, WORD).number as u32 & mask == 0
            }
            Status::Waiting(Wait::Join { thread, .. }, _) => {
                matches!(self.threads[thread.index()].status, Status::Ended(_))
            }
            Status::Waiting(Wait::Sleep { is_timed, .. }, _) => is_timed,
        }
    }

    /// Whether what an enabled thread does until its next switch point commutes with all that other threads
    /// may do before it, unless it races. No schedule is then lost by letting it go first.
    pub fn is_independent(&self, id: ThreadId) -> bool {
        matches!(
            self.threads[id.index()].status,
            Status::Ready { is_independent: true } | Status::Waiting(Wait::Join { .. }, _)
        )
    }

    /// The threads that wait for ever, each with the operation at which it does: all that wait, if no thread can
    /// go on and none ends the process, and otherwise those that wait for each other's locks or ends. Tasks may all be idle.
    pub(super) fn deadlocked(&self) -> Vec<(ThreadId, Site)> {
        let mut blocked = Vec::new();
        for id in self.ids() {
            if let Status::Waiting(wait, site) = self.threads[id.index()].status
                && !self.can_go_on(id)
            {
                blocked.push((id, wait, site));
            }
        }
        let has_ended = |it: &&Rc<Thread>| matches!(it.status, Status::Ended(_));
        let stopped = blocked.len() + self.threads.iter().filter(has_ended).count();
        if stopped < self.threads.len() || !self.priorities.is_empty() {
            loop {
                let candidates = Vec::from_iter(blocked.iter().map(|&(id, ..)| id));
                blocked
                    .retain(|&(_, wait, _)| candidates.iter().any(|&it| self.waits_for(wait, it)));
                if blocked.len() == candidates.len() {
                    break;
                }
            }
        }
        blocked.into_iter().map(|(id, _, site)| (id, site)).collect()
    }

    /// Whether `wait` depends on the thread `other`: it is a wait for a lock that `other` holds, or
    /// a join of `other`.
    fn waits_for(&self, wait: Wait, other: ThreadId) -> bool {
        match wait {
            Wait::Word { object, offset, .. } => {
                let address = self.objects.all[object].address + offset;
                self.threads[other.index()].held.iter().any(|lock| lock.address == address)
            }
            Wait::Join { thread, .. } => thread == other,
            Wait::Sleep { .. } => false,
        }
    }

    /// Starts an access of the current thread at an address, and returns whether it is atomic. If so, it
    /// acquires as its order says.
    pub(super) fn begin_access(&mut self, address: u64, kind: AccessKind) -> bool {
        let Some(atomic) = self.thread().atomic.filter(|it| it.address == address) else {
            return false;
        };
        if kind == AccessKind::Read {
            self.detector.load(self.current, address, atomic.failure_order);
            self.thread_mut().atomic = Some(Atomic { has_read: true, ..atomic });
        } else if atomic.has_read {
            self.detector.load(self.current, address, atomic.order);
        }
        true
    }

    /// Ends an access that [`Self::begin_access`] has started. If it is an atomic write, it
    /// releases as its order says.
    pub(super) fn end_access(&mut self, address: u64, kind: AccessKind) {
        if let Some(atomic) = self.thread().atomic
            && atomic.address == address
            && kind == AccessKind::Write
        {
            self.detector.store(self.current, address, atomic.order, atomic.has_read);
        }
    }
}
