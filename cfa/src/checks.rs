// SPDX-License-Identifier: Apache-2.0
//! Run-time errors that the front end can check, and the locations that stand for them.
//!
//! Every check reduces to reachability: a *guard* before the operation branches to a *target* if
//! the operation is faulty. After undefined behaviour the execution ends, so a check is decided for
//! the executions that have passed all earlier guards.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::ids::{ExprId, NodeId};
use crate::ir::Span;
use crate::termination::{CycleId, ProbeId};
use crate::threads::SharedAccess;

/// A group of checks that users select by name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Category {
    /// Assertions, error functions and `__builtin_unreachable`.
    Assertions,
    /// Invalid accesses and deallocations, and the preconditions of library functions.
    Memory,
    /// Signed overflow, and conversions from floating point that are out of range.
    Overflow,
    /// Integer division by zero, and of the least value by -1.
    Division,
    /// Invalid operands of shifts.
    Shift,
    /// Heap objects that become unreachable.
    Leaks,
    /// Reads of indeterminate values.
    Uninitialized,
    /// Unsigned arithmetic that wraps around.
    UnsignedOverflow,
    /// Implicit integer conversions that change the value.
    Conversion,
    /// Integer casts that change the value.
    Cast,
    /// Floating-point operations and conversions with an infinite result from finite operands.
    FloatOverflow,
    /// Floating-point operations that produce a NaN from numbers.
    Nan,
    /// Pointer arithmetic that leaves its object, even if the result is not accessed.
    PointerArithmetic,
    /// Accesses through misaligned pointers.
    Alignment,
    /// Reads of a `_Bool` whose byte is neither 0 nor 1.
    Bool,
    /// Calls of CBMC's primitives, such as `__CPROVER_r_ok`, for a pointer that is neither null nor valid.
    PointerPrimitive,
    /// Heap objects that are not freed when the program ends, even if they are still reachable.
    Cleanup,
    /// Loops and recursions that do not end.
    Termination,
    /// Conflicting accesses of two threads that nothing orders.
    DataRace,
    /// Threads that wait for ever.
    Deadlock,
    /// Frames, recursions and arrays that do not fit on the stack.
    Stack,
}

impl Category {
    /// All categories with their names on the command line.
    pub const ALL: [(Self, &str); 21] = [
        (Self::Assertions, "assertions"),
        (Self::Memory, "memory"),
        (Self::Overflow, "overflow"),
        (Self::Division, "division"),
        (Self::Shift, "shift"),
        (Self::Leaks, "leaks"),
        (Self::Uninitialized, "uninitialized"),
        (Self::UnsignedOverflow, "unsigned-overflow"),
        (Self::Conversion, "conversion"),
        (Self::Cast, "cast"),
        (Self::FloatOverflow, "float-overflow"),
        (Self::Nan, "nan"),
        (Self::PointerArithmetic, "pointer-arithmetic"),
        (Self::Alignment, "alignment"),
        (Self::Bool, "bool"),
        (Self::PointerPrimitive, "pointer-primitive"),
        (Self::Cleanup, "cleanup"),
        (Self::Termination, "termination"),
        (Self::DataRace, "data-race"),
        (Self::Deadlock, "deadlock"),
        (Self::Stack, "stack"),
    ];

    /// The categories that are checked unless the user selects others.
    pub const DEFAULT: [Self; 8] = [
        Self::Assertions,
        Self::Memory,
        Self::Overflow,
        Self::Division,
        Self::Shift,
        Self::DataRace,
        Self::Deadlock,
        Self::Stack,
    ];

    /// The faults that the category selects.
    pub fn faults(self) -> impl Iterator<Item = Fault> {
        Fault::ALL.iter().copied().filter(move |&fault| match fault {
            Fault::UnwindingBound | Fault::OutsideFrame | Fault::NoProgress => false,
            Fault::MissingCode => false,
            Fault::DivisionOverflow if self == Self::Overflow => true,
            _ => fault.category() == self,
        })
    }
}

impl fmt::Display for Category {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(Self::ALL[*self as usize].1)
    }
}

impl FromStr for Category {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.iter().find(|(_, name)| *name == text);
        let names = || Self::ALL.map(|(_, name)| name).join(", ");
        found.map(|found| found.0).ok_or_else(|| format!("expected one of {}", names()))
    }
}

macro_rules! faults {
    ($($variant:ident: $category:ident, $name:literal, $cwe:literal, $description:literal;)*) => {
        /// A kind of run-time error.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
        pub enum Fault {
            $(#[doc = $description] $variant,)*
        }

        impl Fault {
            /// All faults.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// The category under which the fault is reported.
            pub fn category(self) -> Category {
                [$(Category::$category),*][self as usize]
            }

            /// A stable identifier, such as `use-after-free`.
            pub fn name(self) -> &'static str {
                [$($name),*][self as usize]
            }

            /// The fault's number in MITRE's Common Weakness Enumeration.
            pub fn cwe(self) -> u32 {
                [$($cwe),*][self as usize]
            }

            /// A noun phrase for messages.
            pub fn description(self) -> &'static str {
                [$($description),*][self as usize]
            }
        }
    };
}

faults! {
    UnreachableReached: Assertions, "unreachable-reached", 617, "execution of code marked unreachable";
    UnwindingBound: Assertions, "unwinding-bound", 834, "loop that exceeds its unwinding bound";
    OutsideFrame: Assertions, "outside-frame", 573, "write or free that the contract does not list";
    MissingCode: Assertions, "missing-code", 628, "call of a function that a header declares and no file defines";
    NullDereference: Memory, "null-dereference", 476, "null pointer dereference";
    InvalidPointer: Memory, "invalid-pointer", 824, "access through an invalid pointer";
    UnknownPointer: Memory, "unknown-pointer", 822, "use of a pointer whose object is unknown";
    UncheckedCall: Memory, "unchecked-call", 628, "library call whose arguments cannot be checked";
    UncheckedOutput: Memory, "unchecked-output", 200, "data for a device, here or elsewhere, that may include bytes of an address";
    UndeclaredMemory: Memory, "undeclared-memory", 119, "an access, here or elsewhere, to a part of the memory map that neither --device-memory nor --svd declares";
    OtherVariant: Memory, "other-variant", 843, "use of a pointer that a union holds as a pointer to another structure";
    UseAfterFree: Memory, "use-after-free", 416, "use after free";
    UseAfterScope: Memory, "use-after-scope", 825, "access to an object that is out of scope";
    OutOfBoundsRead: Memory, "out-of-bounds-read", 125, "out-of-bounds read";
    OutOfBoundsWrite: Memory, "out-of-bounds-write", 787, "out-of-bounds write";
    OutOfBoundsPointer: Memory, "out-of-bounds-pointer", 823, "out-of-bounds pointer arithmetic";
    UnrelatedPointers: Memory, "unrelated-pointers", 469, "order or difference of pointers that do not point into one object";
    PointerWraparound: Memory, "pointer-wraparound", 823, "comparison of a pointer that may have wrapped around";
    WriteToConstant: Memory, "write-to-constant", 758, "write to read-only memory";
    InvalidFree: Memory, "invalid-free", 763, "invalid free";
    DoubleFree: Memory, "double-free", 415, "double free";
    ArrayLength: Memory, "array-length", 131, "invalid length of an array on the stack";
    OverlappingCopy: Memory, "overlapping-copy", 475, "copy between overlapping objects";
    Precondition: Memory, "precondition", 628, "invalid argument of a library function";
    ForbiddenNull: Memory, "forbidden-null", 476, "null pointer that the declaration of a function forbids";
    IncompatibleCall: Memory, "incompatible-call", 686, "call of a function through an incompatible type";
    IncompatibleObject: Memory, "incompatible-object", 843, "use of an object declared with an incompatible type";
    SignedOverflow: Overflow, "signed-overflow", 190, "signed integer overflow";
    FloatToInteger: Overflow, "float-to-integer", 681, "floating-point value out of integer range";
    DivisionByZero: Division, "division-by-zero", 369, "division by zero";
    DivisionOverflow: Division, "division-overflow", 190, "signed division overflow";
    ShiftCount: Shift, "shift-count", 1335, "shift count out of range";
    ShiftNegative: Shift, "shift-negative", 1335, "left shift of a negative value";
    ShiftOverflow: Shift, "shift-overflow", 190, "signed left shift overflow";
    MemoryLeak: Leaks, "memory-leak", 401, "memory leak";
    UnfreedMemory: Cleanup, "unfreed-memory", 401, "memory still allocated at exit";
    UninitializedRead: Uninitialized, "uninitialized-read", 457, "use of an uninitialized value";
    UnsignedOverflow: UnsignedOverflow, "unsigned-overflow", 190, "unsigned integer wrap-around";
    LossyConversion: Conversion, "lossy-conversion", 681, "implicit conversion that changes the value";
    LossyCast: Cast, "lossy-cast", 681, "cast that changes the value";
    FloatOverflow: FloatOverflow, "float-overflow", 682, "floating-point overflow";
    NotANumber: Nan, "not-a-number", 682, "floating-point operation whose result is not a number";
    PointerLeavesObject: PointerArithmetic, "pointer-leaves-object", 823, "pointer arithmetic that leaves its object";
    MisalignedAccess: Alignment, "misaligned-access", 758, "access through a misaligned pointer";
    InvalidBool: Bool, "invalid-bool", 758, "_Bool that is neither 0 nor 1";
    InvalidPrimitive: PointerPrimitive, "invalid-primitive", 824, "pointer primitive whose operand is neither null nor valid";
    NonTermination: Termination, "non-termination", 835, "loop or recursion that does not end";
    NoProgress: Termination, "no-progress", 835, "iteration that a guessed ranking function does not allow";
    DataRace: DataRace, "data-race", 362, "data race";
    Deadlock: Deadlock, "deadlock", 833, "deadlock";
    ShortFile: Memory, "short-file", 125, "mapping of a file that is not known to be long enough";
    UncheckedAssembly: Memory, "unchecked-assembly", 119, "inline assembly whose accesses through pointers cannot be checked";
    UncheckedInline: Memory, "unchecked-inline", 758, "use of a function whose inline definition may differ from the verified one";
    StackOverflow: Stack, "stack-overflow", 770, "stack overflow";
    UnboundedStack: Stack, "unbounded-stack", 770, "use of the stack that may exceed its size";
    UnsequencedChange: Memory, "unsequenced-change", 758, "change of an object that the same expression also uses, with no sequence point between them";
    UncheckedOrder: Memory, "unchecked-order", 758, "operands that change what others use, in more orders of evaluation than are analysed";
}

impl Fault {
    /// The faults that are no longer undefined behaviour if `-fwrapv` makes signed arithmetic wrap
    /// around.
    pub const WRAPPING: [Self; 3] =
        [Self::SignedOverflow, Self::ShiftNegative, Self::ShiftOverflow];

    /// Whether the fault is a heap object that has not been freed.
    pub fn is_leak(self) -> bool {
        matches!(self, Self::MemoryLeak | Self::UnfreedMemory)
    }

    /// Whether an execution ends at the fault, unless its guard says otherwise.
    pub fn is_fatal(self) -> bool {
        (Category::DEFAULT.contains(&self.category()) || self == Self::UninitializedRead)
            && !self.is_unchecked()
            && !matches!(self.category(), Category::DataRace | Category::Stack)
            && self != Self::UnsequencedChange
    }

    /// Whether reaching the target of a guard for this fault is an error. Otherwise reaching the
    /// target only shows that an operation cannot be checked.
    pub fn is_conclusive(self) -> bool {
        !self.is_unchecked() && !matches!(self, Self::UnwindingBound | Self::UnboundedStack)
    }

    /// Whether the fault only marks operations that other proofs assume to be harmless. The guards
    /// for such a fault fail whenever they are reached, so only abstract interpretation can prove them.
    pub fn is_reservation(self) -> bool {
        matches!(
            self,
            Self::UncheckedOutput
                | Self::UndeclaredMemory
                | Self::OtherVariant
                | Self::UncheckedOrder
        )
    }

    /// Whether the fault is a reservation that the memory domain can prove although its guard is reached.
    pub fn is_for_memory_domain(self) -> bool {
        matches!(self, Self::UncheckedOutput | Self::OtherVariant)
    }

    /// Whether the fault stands for an assumption that a real program may break. Its guard is where
    /// the program relies on the assumption, and all executions go on as if that held.
    pub fn is_premise(self) -> bool {
        matches!(self, Self::ShortFile | Self::UncheckedAssembly | Self::UncheckedInline)
    }

    fn is_unchecked(self) -> bool {
        matches!(self, Self::UnknownPointer | Self::UncheckedCall | Self::MissingCode)
            || self.is_reservation()
            || self.is_premise()
    }
}

/// The faults for which the front end emits guards.
pub type Faults = BTreeSet<Fault>;

/// The test for a fault before one operation. Guards with the same fault and span form one check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Guard {
    /// The fault that the guard detects.
    pub fault: Fault,
    /// The operation in the user's code; for a guard in a library model, the call.
    pub span: Span,
    /// A location that is reachable if the operation is; `None` if constant folding shows it is not.
    pub node: Option<NodeId>,
    /// The location that is reached exactly on a fault; `None` if constant folding excludes one.
    pub target: Option<NodeId>,
    /// The values that explain a fault, to be evaluated at the target.
    pub operands: Operands,
    /// Whether an execution ends at the fault. Otherwise it goes on with the machine's result.
    pub is_fatal: bool,
}

/// The operands of a guarded operation.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Operands {
    /// The operation has no operands to show.
    None,
    /// A negated number, an array length, or the address of a leaked object.
    Value(ExprId),
    /// The C operator and its converted operands, whose type is that of the operation.
    Binary(&'static str, ExprId, ExprId),
    /// A conversion to an integer type.
    Conversion {
        /// The operand.
        value: ExprId,
        /// The operand's format, if it is a floating-point number.
        format: Option<crate::FloatTy>,
        /// The type of the result.
        to: crate::IntTy,
    },
    /// A subscript of an array.
    Index {
        /// The subscript.
        index: ExprId,
        /// The number of elements.
        length: ExprId,
    },
    /// An access of the library to a member array.
    Room {
        /// The number of bytes that are accessed.
        bytes: ExprId,
        /// The number of bytes from the first of those to the end of the array.
        room: ExprId,
    },
    /// An access or a deallocation.
    Access {
        /// The first byte.
        address: ExprId,
        /// The address of the object that the pointer is derived from; arbitrary if there is none.
        base: ExprId,
        /// The number of bytes; 0 for a deallocation.
        bytes: ExprId,
    },
    /// The loop or recursion of a [`Fault::NonTermination`].
    Cycle(CycleId),
    /// The condition of a [`Fault::NoProgress`].
    Probe(ProbeId),
    /// The access of a [`Fault::DataRace`].
    Shared(SharedAccess),
    /// The pointer of a [`Fault::OtherVariant`].
    Variant {
        /// The value that has been loaded from the union.
        pointer: ExprId,
        /// What the loaded member points to.
        variant: crate::PointerVariant,
    },
}

impl Operands {
    /// Mutable references to the operands, which may be replaced by expressions of the same types.
    pub fn exprs_mut(&mut self) -> Vec<&mut ExprId> {
        match self {
            Self::None | Self::Cycle(_) | Self::Probe(_) => Vec::new(),
            Self::Value(value)
            | Self::Conversion { value, .. }
            | Self::Variant { pointer: value, .. } => vec![value],
            Self::Binary(_, one, other)
            | Self::Index { index: one, length: other }
            | Self::Room { bytes: one, room: other } => {
                vec![one, other]
            }
            Self::Access { address, base, bytes } => vec![address, base, bytes],
            Self::Shared(SharedAccess { address, bytes, .. }) => vec![address, bytes],
        }
    }
}
