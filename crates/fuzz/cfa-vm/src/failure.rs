// SPDX-License-Identifier: Apache-2.0
//! Why an execution stops, and the checks that it fails.

use std::sync::Arc;

use cfa::{Fault, ObjectId, Span};

use crate::memory::{Address, InvalidAccess};
use crate::threads::Turn;

/// Why the execution of an interpreted function or a library function ends without a normal return.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Stop {
    /// A check has failed after which no execution goes on. It is the last of the
    /// [failures](crate::Machine::failures).
    Failed,
    /// The process ends with a status.
    Exit(i32),
    /// The process is killed by a signal.
    Signal(i32),
    /// The program waits for a further client or key, and there is none.
    Idle,
    /// The execution has come to a construct that cannot be executed, which a noun phrase names.
    Unsupported(Arc<str>),
    /// The execution has exceeded its limit for a resource.
    Exhausted(Resource),
    /// The library has suspended the execution before one of its calls.
    /// [`Machine::resume`](crate::Machine::resume) repeats that call.
    Paused,
    /// A long jump leaves the function.
    Jump,
    /// An access of the library is invalid. The machine turns that into a failure of the call.
    Access(InvalidAccess),
}

impl Stop {
    /// Creates `Stop::Unsupported` for the construct that a noun phrase names.
    pub fn unsupported(construct: impl Into<Arc<str>>) -> Self {
        Self::Unsupported(construct.into())
    }
}

/// What an execution may run out of.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Resource {
    /// The budget of instructions.
    Work,
    /// The limit on allocated bytes or on the number of objects.
    Memory,
    /// The limit on the depth of calls or on the size of a local object.
    Stack,
}

/// What a failed check forbids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum FailureKind {
    /// A run-time error.
    Fault(Fault),
    /// A false assertion.
    Assertion,
}

impl FailureKind {
    /// Whether execution continues after this failure with the result that the processor would
    /// give, as under UBSan. Examples are signed overflow and out-of-bounds pointer arithmetic;
    /// invalid accesses, traps and failed assertions end the run.
    pub fn is_survivable(self) -> bool {
        let Self::Fault(fault) = self else { return false };
        !fault.is_fatal() && !matches!(fault, Fault::NonTermination | Fault::StackOverflow)
            || matches!(
                fault,
                Fault::OutOfBoundsPointer
                    | Fault::UnrelatedPointers
                    | Fault::PointerWraparound
                    | Fault::OverlappingCopy
                    | Fault::ForbiddenNull
                    | Fault::UninitializedRead
                    | Fault::IncompatibleCall
                    | Fault::IncompatibleObject
                    | Fault::SignedOverflow
                    | Fault::FloatToInteger
                    | Fault::ShiftCount
                    | Fault::ShiftNegative
                    | Fault::ShiftOverflow
            )
    }
}

/// A check that an execution has failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// What the check forbids.
    pub kind: FailureKind,
    /// The operation; for a fault within the library, the call.
    pub span: Span,
    /// Whether the execution has gone on.
    pub is_survived: bool,
    /// What goes wrong, with the values of the operands. It may be empty.
    pub detail: String,
    /// The object with static storage duration that an invalid access concerns, if any.
    pub static_object: Option<ObjectId>,
    /// The start of the object that an invalid access concerns, if any.
    pub object: Option<Address>,
    /// Other places with their roles, such as where the object was freed.
    pub related: Vec<(Span, &'static str)>,
    /// The innermost active calls, from the inside out.
    pub callers: Vec<Span>,
    /// The latest turns of the threads, up to the failure; none if no thread has been started.
    pub turns: Vec<Turn>,
}

impl Failure {
    /// Whether this is a race or a deadlock, whose related places fail the same kind of check.
    pub fn is_mutual(&self) -> bool {
        matches!(self.kind, FailureKind::Fault(Fault::DataRace | Fault::Deadlock))
    }

    /// A [mutual](Self::is_mutual) failure as seen from each of its other operations.
    pub fn counterparts(&self) -> impl Iterator<Item = Self> {
        (0..self.related.len()).filter(|_| self.is_mutual()).map(|position| {
            let mut other = Self { callers: Vec::new(), ..self.clone() };
            std::mem::swap(&mut other.span, &mut other.related[position].0);
            other
        })
    }
}
