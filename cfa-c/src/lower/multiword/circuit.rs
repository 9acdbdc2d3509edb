// SPDX-License-Identifier: Apache-2.0
//! A builder of straight-line code over unsigned 64-bit words, with Rust's operators.
//!
//! Constants fold, and large expressions are spilled to temporaries. Both operands of a selection
//! may be evaluated, so divisors must never be zero; shift counts are taken modulo 64.

use std::cell::RefCell;
use std::ops::{Add, BitAnd, BitOr, BitXor, Div, Mul, Not, Rem, Shl, Shr, Sub};

use cfa::exprs::Exprs;
use cfa::{BinOp, CmpOp, ExprId, Fault, HavocOrigin, IntTy, Op, Operands};

use crate::ast::Range;
use crate::lower::Lower;

pub(super) const WORD: IntTy = IntTy { bits: 64, signed: false };

/// Deeper expressions are spilled, which bounds their size as trees.
const MAX_DEPTH: u32 = 4;

/// Shared access to the lowering, which hides its lifetimes.
trait Emitter {
    fn with(&self, act: &mut dyn FnMut(&mut Lower<'_>) -> ExprId) -> ExprId;
}

impl Emitter for RefCell<&mut Lower<'_>> {
    fn with(&self, act: &mut dyn FnMut(&mut Lower<'_>) -> ExprId) -> ExprId {
        act(&mut self.borrow_mut())
    }
}

/// Appends code at the current node.
#[derive(Clone, Copy)]
pub(super) struct Circuit<'c> {
    emitter: &'c dyn Emitter,
    range: Range,
}

/// A value of type [`WORD`].
#[derive(Clone, Copy)]
pub(super) struct Word<'c> {
    pub(super) circuit: Circuit<'c>,
    pub(super) id: ExprId,
}

/// An `int` that is 0 or 1.
#[derive(Clone, Copy)]
pub(super) struct Bit<'c> {
    circuit: Circuit<'c>,
    pub(super) id: ExprId,
}

impl Lower<'_> {
    /// Runs `build`, whose edges get the given source range.
    pub(super) fn circuit<T>(&mut self, range: Range, build: impl FnOnce(Circuit<'_>) -> T) -> T {
        build(Circuit { emitter: &RefCell::new(self), range })
    }

    /// `value`, or any value of its type where `cond` holds.
    pub(super) fn havoc_if(
        &mut self,
        cond: ExprId,
        value: ExprId,
        origin: HavocOrigin,
        range: Range,
    ) -> ExprId {
        if self.exprs.as_const(cond) == Some(0) {
            return value;
        }
        let ty = self.exprs.ty(value);
        let var = self.temporary(ty);
        let result = self.exprs.var(var, ty);
        if self.before_start {
            // Static initialisers cannot branch.
            self.emit(Op::Havoc { var, origin }, range);
            return self.exprs.ite(cond, result, value);
        }
        self.emit(Op::Assign { var, value }, range);
        // One branch, even for a compound condition.
        let cond = self.saved(cond, range);
        self.when(cond, range, |lower| lower.emit(Op::Havoc { var, origin }, range));
        result
    }
}

impl<'c> Circuit<'c> {
    fn build(self, make: impl Fn(&mut Exprs) -> ExprId) -> ExprId {
        self.emitter.with(&mut |lower| {
            let id = make(&mut lower.exprs);
            if lower.exprs.depth(id) > MAX_DEPTH { lower.saved(id, self.range) } else { id }
        })
    }

    fn make_word(self, make: impl Fn(&mut Exprs) -> ExprId) -> Word<'c> {
        Word { circuit: self, id: self.build(make) }
    }

    fn make_bit(self, make: impl Fn(&mut Exprs) -> ExprId) -> Bit<'c> {
        Bit { circuit: self, id: self.build(make) }
    }

    /// An integer, extended according to its signedness.
    pub(super) fn input(self, id: ExprId) -> Word<'c> {
        self.make_word(|exprs| exprs.cast(id, WORD))
    }

    pub(super) fn word(self, value: u64) -> Word<'c> {
        self.make_word(|exprs| exprs.constant(WORD, value.into()))
    }

    pub(super) fn bit(self, value: bool) -> Bit<'c> {
        self.make_bit(|exprs| exprs.truth_const(value))
    }

    /// Emits a guard if the fault is checked; only then is its condition built.
    pub(super) fn guard(self, fault: Fault, cond: impl FnOnce() -> Bit<'c>) {
        let never = self.bit(false).id;
        let checked = self.emitter.with(&mut |lower| {
            let checked = lower.is_checked(fault);
            lower.exprs.truth_const(checked)
        });
        let cond = if checked == never { never } else { cond().id };
        if cond != never {
            self.emitter.with(&mut |lower| {
                lower.guard(fault, cond, Operands::None, self.range);
                cond
            });
        }
    }
}

/// A word or a constant.
pub(super) trait Operand: Copy {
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

    pub(super) fn equals(self, other: impl Operand) -> Bit<'c> {
        self.compare(CmpOp::Eq, other)
    }

    pub(super) fn below(self, other: impl Operand) -> Bit<'c> {
        self.compare(CmpOp::Lt, other)
    }

    /// Whether some bit is set.
    pub(super) fn any(self) -> Bit<'c> {
        self.compare(CmpOp::Ne, 0)
    }

    pub(super) fn top_bit(self) -> Bit<'c> {
        !self.below(1 << 63)
    }

    /// The number of leading zeros; 63 for zero.
    pub(super) fn leading_zeros(self) -> Self {
        let (mut rest, mut count) = (self, self.circuit.word(0));
        for step in [32, 16, 8, 4, 2, 1] {
            let empty = rest.below(1 << (64 - step));
            count = count | empty.select(step, 0);
            rest = empty.select(rest << step, rest);
        }
        count
    }

    /// This word, or any word where `cond` holds.
    pub(super) fn havoc_if(self, cond: Bit<'c>, origin: &HavocOrigin) -> Self {
        let Circuit { emitter, range } = self.circuit;
        let id = emitter.with(&mut |lower| lower.havoc_if(cond.id, self.id, origin.clone(), range));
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
    pub(super) fn word(self) -> Word<'c> {
        self.circuit.input(self.id)
    }

    pub(super) fn select(self, yes: impl Operand, no: impl Operand) -> Word<'c> {
        self.circuit.make_word(|exprs| {
            let (yes, no) = (yes.id(exprs), no.id(exprs));
            exprs.ite(self.id, yes, no)
        })
    }

    pub(super) fn select_bit(self, yes: Self, no: Self) -> Self {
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
