// SPDX-License-Identifier: Apache-2.0
//! How a domain reports the checks of a module that it cannot prove.

use cfa::{EdgeId, Fault, ObjectId};
use numeric::Interval;
use serde::{Deserialize, Serialize};

/// Receives the faults that may occur at the current edge.
pub trait Alarms {
    /// Whether the module has a guard for the fault here.
    fn is_guarded(&self, fault: Fault) -> bool;

    /// Reports that `fault` may occur at the current edge. `cause` says why it is not excluded, and
    /// `known` gives the values that explain the alarm to the user.
    fn raise(&mut self, fault: Fault, cause: Cause, known: Known);

    /// Reports that the fault may occur, together with the edge whose store gave an operand its
    /// range, if there is one.
    fn raise_from(&mut self, fault: Fault, cause: Cause, known: Known, _store: Option<EdgeId>) {
        self.raise(fault, cause, known);
    }
}

/// Ignores all alarms; for code without guards.
impl Alarms for () {
    fn is_guarded(&self, _: Fault) -> bool {
        false
    }

    fn raise(&mut self, _: Fault, _: Cause, _: Known) {}
}

/// Why a check is not proved.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Cause {
    /// No execution passes the operation, so it fails whenever it is reached.
    Inevitable,
    /// An access is bounded, but may end a few bytes after its object.
    SmallExcess,
    /// An index, offset or operand is not bounded tightly enough.
    Range,
    /// A pointer may be null or uninitialised.
    Null,
    /// The object may be freed or out of scope.
    Lifetime,
    /// A value may not have been written.
    Uninitialised,
    /// The last pointer to a live object on the heap may have been lost.
    Leak,
    /// An address is not known to be a multiple of the alignment of its type.
    Alignment,
    /// The pointer, or the two pointers, may have different objects.
    SeveralObjects,
    /// The object of the pointer is not known.
    UnknownObject,
    /// An assertion or a call of an error function is not excluded.
    Reachable,
    /// The check was not analysed, for its kind or for lack of time.
    NotAnalysed,
}

/// Where an object comes from, as the user knows it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Origin {
    /// The object is declared.
    Declared(ObjectId),
    /// The object is allocated, or returned by a wrapper of an allocation, at this edge.
    Allocated(EdgeId),
}

impl Origin {
    /// The object by its name in the source, or by the place of its allocation.
    pub fn describe(self, checked: &cfa::CheckedModule) -> String {
        match self {
            Self::Declared(object) => {
                let name = &checked.module.objects[object.index()].name;
                format!("object `{}`", cfa::source_name(name))
            }
            Self::Allocated(edge) => {
                let place = checked.location(checked.edge(edge).span);
                format!("object allocated at {place}")
            }
        }
    }
}

/// What an edge has done to a pointer that a later check needs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Loss {
    /// The edge may have made the pointer null.
    Null,
    /// The edge may have left the pointer uninitialised.
    Uninitialised,
    /// The edge may have ended the lifetime of the pointer's object.
    Released,
    /// The edge may have replaced the pointer by a number, or by a pointer from outside of the
    /// program.
    Unknown,
    /// The edge has allocated an object that is not shown to be freed or reachable.
    Leaked,
}

/// What the analysis knows about the operands of a check that may fail, such as the ranges of an
/// index and a length. Reports use it to explain the alarm.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Known {
    /// No values are known that would explain the alarm.
    Nothing,
    /// What is wrong with a pointer, and an edge that has caused it.
    Lost(Loss, EdgeId),
    /// The only operand.
    Value(Interval),
    /// The operands of a binary operator.
    Operands([Interval; 2]),
    /// A subscript.
    Index {
        /// The index.
        index: Interval,
        /// The number of elements.
        length: Interval,
    },
    /// An access of the library to a member array.
    Room {
        /// The number of bytes that are accessed.
        bytes: Interval,
        /// The number of bytes up to the end of the array.
        room: Interval,
    },
    /// An access that may race.
    Race {
        /// The other access, or the call of the library that makes it.
        other: EdgeId,
        /// For the checked access and for `other`, the call that has taken one of the locks held at
        /// the access; `None` if no lock is held.
        locks: [Option<EdgeId>; 2],
    },
    /// An access to memory. All numbers count bytes.
    Access {
        /// The offset of the access in the object, in bytes.
        offset: Interval,
        /// The length of the access in bytes.
        bytes: Interval,
        /// The size of the object.
        size: Interval,
        /// The object, if that is certain.
        object: Option<Origin>,
    },
}

impl Known {
    /// A description that covers the values of both `self` and `other`.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        match (self, other) {
            (Self::Lost(a, _), Self::Lost(b, _)) if a < b => other,
            (Self::Lost(..) | Self::Race { .. }, _) => self,
            (_, Self::Lost(..)) => other,
            (Self::Value(a), Self::Value(b)) => Self::Value(a.join(b)),
            (Self::Operands(a), Self::Operands(b)) => {
                Self::Operands([a[0].join(b[0]), a[1].join(b[1])])
            }
            (Self::Room { bytes, room }, Self::Room { bytes: b, room: r }) => {
                Self::Room { bytes: bytes.join(b), room: room.join(r) }
            }
            (Self::Index { index, length }, Self::Index { index: i, length: l }) => {
                Self::Index { index: index.join(i), length: length.join(l) }
            }
            (
                Self::Access { offset, bytes, size, object },
                Self::Access { offset: o, bytes: b, size: s, object: other },
            ) => Self::Access {
                offset: offset.join(o),
                bytes: bytes.join(b),
                size: size.join(s),
                object: if object == other { object } else { None },
            },
            _ => Self::Nothing,
        }
    }
}
