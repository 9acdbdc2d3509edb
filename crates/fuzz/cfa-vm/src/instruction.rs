// SPDX-License-Identifier: Apache-2.0
//! The instructions of a register machine.
//!
//! Each activation of a function has its own registers of 64 bits. A register holds an integer that is
//! extended as its type says: `(signed char)-1` is `0xffff_ffff_ffff_ffff`, and `(unsigned char)255` is
//! `0xff`. So a conversion to a wider type needs no instruction.

mod dataflow;

use cfa::threads::Primitive;
use cfa::{CmpOp, ExprId, FuncId, IntTy, ObjectId};

use crate::code::LibraryFunction;
use crate::observer::Occasion;

cfa::entity!(
    /** The position of an instruction. */
    Pc,
    "pc"
);
cfa::entity!(
    /** Counts how often a basic block is entered. */
    Counter,
    "k"
);
cfa::entity!(
    /** A global variable that is no object. */
    Global,
    "g"
);

/// A register of the current activation.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Register(pub(crate) u32);

impl Register {
    /// The register that always holds 0.
    pub(crate) const ZERO: Self = Self(0);
    /// The most registers of one function.
    pub(crate) const LIMIT: usize = 1 << 20;

    /// The register in which a function gets the argument at a position.
    pub fn of_parameter(position: usize) -> Self {
        Self(1 + position as u32)
    }

    /// The position of the register in its activation.
    #[inline(always)]
    pub fn index(self) -> usize {
        // The remainder spares the interpreter a check of bounds.
        self.0 as usize % Self::LIMIT
    }
}

/// An integer type, in the form in which a result is quickly wrapped around to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Width {
    unused_bits: u8,
    is_signed: bool,
}

impl Width {
    pub(crate) const FULL: Self = Self { unused_bits: 0, is_signed: false };

    pub(crate) fn of(ty: IntTy) -> Self {
        Self { unused_bits: (64 - ty.bits) as u8, is_signed: ty.signed }
    }

    /// The integer type with this width and signedness.
    pub fn ty(self) -> IntTy {
        IntTy { bits: 64 - u32::from(self.unused_bits), signed: self.is_signed }
    }

    /// Truncates `value` to this width, and sign- or zero-extends the result to 64 bits.
    #[inline(always)]
    pub(crate) fn wrap(self, value: u64) -> u64 {
        let shift = u32::from(self.unused_bits);
        let high = value.wrapping_shl(shift);
        if self.is_signed {
            (high as i64).wrapping_shr(shift) as u64
        } else {
            high.wrapping_shr(shift)
        }
    }

    /// The count by which an x86 processor shifts a value of the type.
    #[inline(always)]
    pub(crate) fn shift_count(self, count: u64) -> u32 {
        count as u32 & if self.unused_bits == 0 { 63 } else { 31 }
    }

    #[inline(always)]
    pub(crate) fn is_signed(self) -> bool {
        self.is_signed
    }
}

/// The operands of `result = left OP (right + constant)`. The second operand is either a register
/// or an immediate: `constant` is 0, or `right` is the zero register.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the formula names them")]
pub struct Binary {
    pub result: Register,
    pub left: Register,
    pub right: Register,
    pub constant: u64,
    /// The type of the result.
    pub width: Width,
}

/// The address `base + displacement + index * scale`. Its object is that of `base + displacement`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the formula names them")]
pub struct Place {
    pub base: Register,
    pub displacement: u64,
    pub index: Register,
    pub scale: i32,
}

/// The values from `low` to `low + length`, modulo 2^64. Any comparison with a constant is a test
/// for membership in such an interval.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Interval {
    /// The first value.
    pub low: u64,
    /// The number of values after `low`; less than 2^64 - 1.
    pub length: u64,
}

impl Interval {
    /// The interval that has only 0.
    pub const ZERO: Self = Self { low: 0, length: 0 };

    /// Whether the interval contains `value`.
    #[inline(always)]
    pub fn contains(self, value: u64) -> bool {
        value.wrapping_sub(self.low) <= self.length
    }

    /// The last value.
    pub fn high(self) -> u64 {
        self.low.wrapping_add(self.length)
    }

    /// The interval of all values outside this interval.
    pub fn complement(self) -> Self {
        Self { low: self.high().wrapping_add(1), length: u64::MAX - self.length - 1 }
    }
}

/// A comparison of two registers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Relation {
    /// The operator.
    pub op: CmpOp,
    /// Whether the operands are signed.
    pub is_signed: bool,
    /// Bit 0 is set if the relation holds for a smaller left operand, bit 1 for an equal one, bit 2
    /// for a greater one.
    truth_table: u8,
}

impl Relation {
    pub(crate) fn new(op: CmpOp, is_signed: bool) -> Self {
        let truth_table = match op {
            CmpOp::Lt => 0b001,
            CmpOp::Eq => 0b010,
            CmpOp::Le => 0b011,
            CmpOp::Ne => 0b101,
        };
        Self { op, is_signed, truth_table }
    }

    /// Whether the relation holds between `left` and `right`.
    #[inline(always)]
    pub fn holds(self, left: u64, right: u64) -> bool {
        let sign = u64::from(self.is_signed) << 63;
        let (left, right) = (left ^ sign, right ^ sign);
        let row = u8::from(left >= right) + u8::from(left > right);
        self.truth_table >> row & 1 != 0
    }
}

/// The positions of the arguments of a call in the table of all arguments.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Arguments {
    pub(crate) first: u32,
    pub(crate) count: u32,
}

/// An instruction of the register-based interpreter. For coverage, a branch increments `counter` if
/// it falls through, and `counter + 1` if it jumps. A call increments its counter when it returns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the comments of the variants explain their fields")]
pub enum Instruction {
    /// An addition. With the register that holds 0, it also copies, converts and loads constants.
    Add(Binary),
    Subtract(Binary),
    Multiply(Binary),
    /// A division; the result for a divisor of 0 is 0.
    Divide(Binary),
    Remainder(Binary),
    And(Binary),
    Or(Binary),
    Xor(Binary),
    ShiftLeft(Binary),
    ShiftRight(Binary),
    /// Loads a constant that stands for an uninitialised value or for padding.
    Indeterminate {
        result: Register,
        value: u64,
        width: Width,
        is_padding: bool,
    },
    /// Lets an observer check that all bits of a value are initialised.
    RequireInitialised {
        value: Register,
    },
    /// Lets the observers inspect the state.
    Inspect(Occasion),
    /// Computes an address.
    Offset {
        result: Register,
        place: Place,
    },
    /// 1 if the relation holds, and otherwise 0.
    Compare {
        result: Register,
        left: Register,
        right: Register,
        relation: Relation,
    },
    /// 1 if the value is in the interval, and otherwise 0.
    IsIn {
        result: Register,
        value: Register,
        interval: Interval,
    },
    /// `condition ? yes : no`.
    Select {
        result: Register,
        condition: Register,
        yes: Register,
        no: Register,
    },
    /// Applies the operator of an expression that has no instruction, such as one on floating-point numbers.
    Apply {
        result: Register,
        left: Register,
        right: Register,
        expr: ExprId,
    },
    LoadGlobal {
        result: Register,
        global: Global,
    },
    StoreGlobal {
        global: Global,
        value: Register,
    },
    Load8 {
        result: Register,
        place: Place,
        is_signed: bool,
    },
    Load16 {
        result: Register,
        place: Place,
        is_signed: bool,
    },
    Load32 {
        result: Register,
        place: Place,
        is_signed: bool,
    },
    Load64 {
        result: Register,
        place: Place,
    },
    Store8 {
        place: Place,
        value: Register,
    },
    Store16 {
        place: Place,
        value: Register,
    },
    Store32 {
        place: Place,
        value: Register,
    },
    Store64 {
        place: Place,
        value: Register,
    },
    /// Copies `size` bytes.
    Copy {
        to: Register,
        from: Register,
        size: Register,
    },
    /// Stores a byte `size` times.
    Fill {
        to: Register,
        byte: Register,
        size: Register,
    },
    /// Creates the declared local `object` unless `slot` has its address already.
    Local {
        slot: Register,
        object: ObjectId,
    },
    /// Creates an object on the stack, and stores its address in `slot`.
    Allocate {
        slot: Register,
        size: Register,
        align: u32,
    },
    /// Ends the objects of this activation that were created for `slot`.
    EndLocal {
        slot: Register,
        is_declared: bool,
    },
    /// Fails unless the value is in the interval.
    Require {
        value: Register,
        interval: Interval,
    },
    /// Fails if the signed sum or difference of two 64-bit values overflows.
    RequireSum {
        left: Register,
        right: Register,
        is_difference: bool,
    },
    /// Fails unless `size` bytes at `pointer` may be accessed.
    RequireAccess {
        pointer: Register,
        size: Register,
        is_write: bool,
    },
    /// Notes that a pointer is stored in a union as a pointer to a structure of one of two kinds.
    NoteVariant {
        pointer: Register,
        starts_with_pointer: bool,
    },
    /// Fails if a pointer has been stored only as a pointer to the other kind of structure.
    RequireVariant {
        pointer: Register,
        starts_with_pointer: bool,
    },
    /// Fails unless two pointers have the same object.
    RequireSameObject {
        left: Register,
        right: Register,
    },
    /// Ends the run as unsupported if two addresses lie in different stack objects, whose distance
    /// is much greater in the interpreter than on a real machine.
    RequireRealDistance {
        left: Register,
        right: Register,
    },
    /// Fails if a pointer is outside its object, and not at its end.
    RequireInBounds {
        pointer: Register,
    },
    Jump {
        target: Pc,
    },
    /// Jumps if the relation holds.
    Branch {
        left: Register,
        right: Register,
        relation: Relation,
        target: Pc,
        counter: Counter,
    },
    /// Jumps if the value is in the interval.
    BranchIfIn {
        value: Register,
        interval: Interval,
        target: Pc,
        counter: Counter,
    },
    /// Jumps as the switch with this index says.
    Switch {
        value: Register,
        switch: u32,
    },
    Call {
        function: FuncId,
        arguments: Arguments,
        result: Register,
        counter: Counter,
    },
    CallLibrary {
        function: LibraryFunction,
        arguments: Arguments,
        result: Register,
        width: Width,
        counter: Counter,
    },
    /// Performs an operation on threads.
    Primitive {
        primitive: Primitive,
        arguments: Arguments,
        result: Register,
    },
    /// Other threads may run here. Then `size` bytes at `pointer` are accessed.
    SwitchPoint {
        pointer: Register,
        size: Register,
        is_write: bool,
    },
    /// Gets the address of a thread-local object, given its position among them.
    ThreadLocal {
        result: Register,
        position: u32,
    },
    Return {
        value: Register,
    },
    /// Ends the execution at a construct that cannot be executed.
    Unsupported,
}
