// SPDX-License-Identifier: Apache-2.0
//! Why an execution stops, and the checks that it fails.

use std::sync::Arc;

use cfa::{Fault, Span};

use crate::memory::InvalidAccess;

/// Why a function does not return.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Stop {
    /// A check has failed after which no execution goes on. It is the last of the
    /// [failures](crate::Machine::failures).
    Failed,
    /// The process ends with a status.
    Exit(i32),
    /// The process is killed by a signal.
    Signal(i32),
    /// The execution has come to a construct that cannot be executed, which a noun phrase names.
    Unsupported(Arc<str>),
    /// The execution has exceeded its limit for a resource.
    Exhausted(Resource),
    /// The library has refused a call, which [`Machine::resume`](crate::Machine::resume) makes again.
    Paused,
    /// A long jump leaves the function.
    Jump,
    /// An access of the library is invalid. The machine turns that into a failure of the call.
    Access(InvalidAccess),
}

impl Stop {
    /// The stop at a construct.
    pub fn unsupported(construct: impl Into<Arc<str>>) -> Self {
        Self::Unsupported(construct.into())
    }
}

/// What an execution may run out of.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Resource {
    /// The budget of instructions.
    Work,
    /// Bytes or objects.
    Memory,
    /// Nested calls.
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
    /// Whether an execution goes on with the result of the machine, as under UBSan. That holds for
    /// undefined behaviour which neither touches memory nor traps.
    pub fn is_survivable(self) -> bool {
        let Self::Fault(fault) = self else { return false };
        !fault.is_fatal()
            || matches!(
                fault,
                Fault::OutOfBoundsPointer
                    | Fault::UnrelatedPointers
                    | Fault::PointerWraparound
                    | Fault::OverlappingCopy
                    | Fault::ForbiddenNull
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
    /// Other places with their roles, such as where the object was freed.
    pub related: Vec<(Span, &'static str)>,
    /// The innermost active calls, from the inside out.
    pub callers: Vec<Span>,
}
