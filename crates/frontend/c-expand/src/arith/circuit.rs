// SPDX-License-Identifier: Apache-2.0
//! A builder of straight-line code over unsigned 64-bit words, with Rust's operators.
//!
//! Constants fold, and large expressions are spilled to temporaries. Both operands of a selection
//! may be evaluated, so divisors must never be zero; shift counts are taken modulo 64.

use std::cell::RefCell;
use std::ops::{Add, BitAnd, BitOr, BitXor, Div, Mul, Not, Rem, Shl, Shr, Sub};

use crate::Emitter;
use cfa::{BinOp, CmpOp, ExprId, Exprs, Fault, HavocOrigin, IntTy, Operands};

pub(crate) const WORD: IntTy = IntTy { bits: 64, signed: false };

/// The expression depth beyond which a circuit saves a value in a temporary, which bounds the size
/// of expressions as trees.
const MAX_DEPTH: u32 = 4;

/// Shared access to an emitter, which hides its lifetimes.
trait Shared {
    fn with(&self, act: &mut dyn FnMut(&mut dyn Emitter) -> ExprId) -> ExprId;
}

impl<E: Emitter> Shared for RefCell<&mut E> {
    fn with(&self, act: &mut dyn FnMut(&mut dyn Emitter) -> ExprId) -> ExprId {
        act(*self.borrow_mut())
    }
}

/// A copyable handle to an emitter, with which arithmetic on symbolic 64-bit words is written as
/// Rust operators. The resulting CFA code is appended at the current node.
#[derive(Clone, Copy)]
pub(crate) struct Circuit<'c> {
    emitter: &'c dyn Shared,
}

/// Runs `build` on a circuit that appends to `out`.
pub(crate) fn circuit<T>(out: &mut impl Emitter, build: impl FnOnce(Circuit<'_>) -> T) -> T {
    build(Circuit { emitter: &RefCell::new(out) })
}

/// A CFA expression of type [`WORD`] in a circuit. Rust operators on it build further expressions.
#[derive(Clone, Copy)]
pub(crate) struct Word<'c> {
    pub(crate) circuit: Circuit<'c>,
    pub(crate) id: ExprId,
}

/// A truth value in a circuit: a CFA expression of type `int` that is 0 or 1.
#[derive(Clone, Copy)]
pub(crate) struct Bit<'c> {
    circuit: Circuit<'c>,
    pub(crate) id: ExprId,
}

impl<'c> Circuit<'c> {
    fn build(self, make: impl Fn(&mut Exprs) -> ExprId) -> ExprId {
        self.emitter.with(&mut |out| {
            let id = make(out.exprs());
            if out.exprs().depth(id) > MAX_DEPTH { out.saved(id) } else { id }
        })
    }

    fn make_word(self, make: impl Fn(&mut Exprs) -> ExprId) -> Word<'c> {
        Word { circuit: self, id: self.build(make) }
    }

    fn make_bit(self, make: impl Fn(&mut Exprs) -> ExprId) -> Bit<'c> {
        Bit { circuit: self, id: self.build(make) }
    }

    /// Converts the integer expression `id` to a word, by sign or zero extension according to its
    /// type.
    pub(crate) fn input(self, id: ExprId) -> Word<'c> {
        self.make_word(|exprs| exprs.cast(id, WORD))
    }

    pub(crate) fn word(self, value: u64) -> Word<'c> {
        self.make_word(|exprs| exprs.constant(WORD, value.into()))
    }

    pub(crate) fn bit(self, value: bool) -> Bit<'c> {
        self.make_bit(|exprs| exprs.truth_const(value))
    }

    /// Emits a guard that fails if `cond` holds. If `fault` is not checked, `cond` is not even
    /// called.
    pub(crate) fn guard(self, fault: Fault, cond: impl FnOnce() -> Bit<'c>) {
        let never = self.bit(false).id;
        let checked = self.emitter.with(&mut |out| {
            let checked = out.is_checked(fault);
            out.exprs().truth_const(checked)
        });
        let cond = if checked == never { never } else { cond().id };
        if cond != never {
            self.emitter.with(&mut |out| {
                out.guard(fault, cond, Operands::None);
                cond
            });
        }
    }
}

/// A word or a constant.
pub(crate) trait Operand: Copy {
    fn id(self, exprs: &mut Exprs) -> ExprId;
}

impl Operand for Word<'_> {
    fn id(self, _: &mut Exprs) -> ExprId {
        self.id
    }
}

impl Operand for u64 {
    fn id(self, exprs: &mut Exprs) -> ExprId {
        exprs.constant(WORD, self.into())
    }
}

impl<'c> Word<'c> {
    fn binary(self, op: BinOp, other: impl Operand) -> Self {
        self.circuit.make_word(|exprs| {
            let (mut other, zero) = (other.id(exprs), 0.id(exprs));
            let is_shift = matches!(op, BinOp::Shl | BinOp::Shr);
            if is_shift {
                let mask = 63.id(exprs);
                other = exprs.binary(BinOp::BitAnd, other, mask);
            }
            let vanishes = match op {
                BinOp::Mul | BinOp::BitAnd => self.id == zero || other == zero,
                _ => is_shift && self.id == zero,
            };
            if vanishes && exprs.is_total(self.id) && exprs.is_total(other) {
                return zero;
            }
            exprs.binary(op, self.id, other)
        })
    }

    fn compare(self, op: CmpOp, other: impl Operand) -> Bit<'c> {
        self.circuit.make_bit(|exprs| {
            let other = other.id(exprs);
            exprs.cmp(op, self.id, other)
        })
    }

    pub(crate) fn equals(self, other: impl Operand) -> Bit<'c> {
        self.compare(CmpOp::Eq, other)
    }

    pub(crate) fn below(self, other: impl Operand) -> Bit<'c> {
        self.compare(CmpOp::Lt, other)
    }

    /// Whether some bit is set.
    pub(crate) fn any(self) -> Bit<'c> {
        self.compare(CmpOp::Ne, 0)
    }

    pub(crate) fn top_bit(self) -> Bit<'c> {
        !self.below(1 << 63)
    }

    /// The number of leading zeros; 63 for zero.
    pub(crate) fn leading_zeros(self) -> Self {
        let (mut rest, mut count) = (self, self.circuit.word(0));
        for step in [32, 16, 8, 4, 2, 1] {
            let empty = rest.below(1 << (64 - step));
            count = count | empty.select(step, 0);
            rest = empty.select(rest << step, rest);
        }
        count
    }

    /// A word that is arbitrary if `cond` holds at run time, and equals this word otherwise.
    pub(crate) fn havoc_if(self, cond: Bit<'c>, origin: &HavocOrigin) -> Self {
        let id =
            self.circuit.emitter.with(&mut |out| out.havoc_if(cond.id, self.id, origin.clone()));
        Word { id, ..self }
    }
}

macro_rules! word_operators {
    ($($name:ident $method:ident),*) => {$(
        impl<T: Operand> $name<T> for Word<'_> {
            type Output = Self;

            fn $method(self, other: T) -> Self {
                self.binary(BinOp::$name, other)
            }
        }
    )*};
}

word_operators!(Add add, Sub sub, Mul mul, Div div, Rem rem, Shl shl, Shr shr);
word_operators!(BitAnd bitand, BitOr bitor, BitXor bitxor);

impl<'c> Bit<'c> {
    pub(crate) fn word(self) -> Word<'c> {
        self.circuit.input(self.id)
    }

    pub(crate) fn select(self, yes: impl Operand, no: impl Operand) -> Word<'c> {
        self.circuit.make_word(|exprs| {
            let (yes, no) = (yes.id(exprs), no.id(exprs));
            exprs.ite(self.id, yes, no)
        })
    }

    pub(crate) fn select_bit(self, yes: Self, no: Self) -> Self {
        self.circuit.make_bit(|exprs| exprs.ite(self.id, yes.id, no.id))
    }
}

impl Not for Bit<'_> {
    type Output = Self;

    fn not(self) -> Self {
        self.circuit.make_bit(|exprs| exprs.not(self.id))
    }
}

impl BitAnd for Bit<'_> {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        self.circuit.make_bit(|exprs| exprs.and(self.id, other.id))
    }
}

impl BitOr for Bit<'_> {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        self.circuit.make_bit(|exprs| exprs.or(self.id, other.id))
    }
}

impl BitXor for Bit<'_> {
    type Output = Self;

    fn bitxor(self, other: Self) -> Self {
        self.circuit.make_bit(|exprs| exprs.cmp(CmpOp::Ne, self.id, other.id))
    }
}
