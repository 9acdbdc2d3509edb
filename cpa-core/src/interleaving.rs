// SPDX-License-Identifier: Apache-2.0
//! What the threads of a counterexample do, in the order of its schedule.

use std::fmt;

use cfa::threads::AccessKind;
use cfa::{FuncId, Span};

/// A thread of one execution. They are counted from 0 in the order of their creation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ThreadId(pub u32);

impl ThreadId {
    /// The thread that runs the entry function.
    pub const MAIN: Self = Self(0);

    /// The thread's position in a table of all threads.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for ThreadId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::MAIN {
            f.write_str("the main thread")
        } else {
            write!(f, "thread {}", self.0)
        }
    }
}

/// What a thread is to the user.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ThreadKind {
    /// A thread of the C library.
    Thread,
    /// A task of a real-time kernel.
    Task,
    /// An interrupt handler beside the tasks of a real-time kernel.
    Handler,
}

/// What a thread does in an [`Event`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Action {
    /// The thread enters its start function, which a handler does again and again.
    Starts(FuncId, ThreadKind),
    /// The thread creates another thread.
    Creates(ThreadId),
    /// The thread performs an operation on a lock, a condition, an atomic object or the like.
    Synchronises,
    /// The thread accesses memory that another thread accesses too.
    Accesses(AccessKind),
    /// The thread waits for ever.
    IsBlocked,
    /// The thread fails a check.
    Fails,
}

/// One step of a thread, at the level of the source.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Event {
    /// The thread.
    pub thread: ThreadId,
    /// The operation in the user's code; for one in a library model, the call.
    pub span: Span,
    /// What the thread does in the operation.
    pub action: Action,
    /// The calls that have taken the locks which the thread holds.
    pub locks: Vec<Span>,
}

/// Why an [`Interleaving`] violates its check. Events are given by their indices.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ending {
    /// The last event fails the check.
    Failure {
        /// The values of the [operands](cfa::Operands::exprs_mut) of the failing check's guard, if
        /// they are known.
        operands: Vec<i128>,
        /// The index of the event that deallocated the accessed object, if there is one.
        deallocation: Option<usize>,
    },
    /// Nothing orders two conflicting accesses.
    Race {
        /// The index of the event with the checked access.
        own: usize,
        /// The index of the event with the conflicting access.
        other: usize,
    },
    /// The threads of the last events, which say [`Action::IsBlocked`], cannot go on.
    Deadlock,
}

/// An execution with threads that violates a check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Interleaving {
    /// What the execution's threads do.
    pub events: Vec<Event>,
    /// How the execution ends.
    pub ending: Ending,
    /// The execution's turns, from the start of the first thread on.
    pub turns: Vec<Turn>,
}

/// What a thread does from one *gate* to the next. A native run can pause a thread only at a gate: where it starts,
/// before and after a call of a [gated](cfa::Behaviour::Gated) function, in the middle of `pthread_cond_wait`, and at a
/// [`TextGate`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Turn {
    /// The thread.
    pub thread: ThreadId,
    /// The gate of the turn, if that gate is a [`TextGate`].
    pub gate: Option<TextGate>,
}

impl Turn {
    /// A turn of `thread` whose gate is not a [`TextGate`].
    pub fn of(thread: ThreadId) -> Self {
        Self { thread, gate: None }
    }
}

/// A gate that only a change of the program's text provides.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum TextGate {
    /// After an atomic operation.
    AfterAtomic(Span),
    /// Before an access to an lvalue that has raced.
    BeforeAccess(Span, AccessKind),
}
