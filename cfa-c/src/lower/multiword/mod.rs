// SPDX-License-Identifier: Apache-2.0
//! Arithmetic types that need several words of the CFA: `__int128`, `long double`, complex numbers
//! and vectors.
//!
//! They are stored and passed like structures of their words, and a value is a [`Val::Aggregate`].
//! Operators expand in place to loop-free code, so that one implementation serves for run-time
//! arithmetic, constant folding and static initialisers.

mod circuit;
mod elementwise;
mod functions;
mod integer;
mod pair;
mod real;
mod softfloat;

use cfa::{BinOp, ExprId, HavocOrigin, IntTy, NodeId, Op, VarId};
use rustc_hash::FxHashMap;

use self::circuit::{Bit, WORD};
use super::expr::opaque;
use super::lvalue::{Lvalue, Place, Slot};
use super::{Lower, Val};
use crate::ast::{Binary, Range, Unary};
use crate::layout::{Leaf, leaves};
use crate::types::{Type, common_arithmetic, int};

/// The state of the lowering that concerns these types.
#[derive(Default)]
pub(super) struct Multiword {
    /// The constants that temporaries are bound to.
    constants: FxHashMap<ExprId, ExprId>,
    rounding: Option<VarId>,
}

impl Val {
    pub(super) fn ty(&self) -> Type {
        match self {
            Val::Int(_, ty) | Val::Aggregate(_, ty) | Val::Opaque(ty, _) => ty.clone(),
            Val::Void => Type::Void,
        }
    }

    pub(super) fn is_multiword(&self) -> bool {
        matches!(self, Val::Aggregate(_, ty) | Val::Opaque(ty, _) if ty.is_multiword())
    }
}

/// A comparison operator, given a function that yields "less" and "equal".
fn relation<'c, T>(
    op: Binary,
    a: T,
    b: T,
    compare: impl Fn(T, T) -> (Bit<'c>, Bit<'c>),
) -> Bit<'c> {
    let (less, equal) =
        if matches!(op, Binary::Gt | Binary::Ge) { compare(b, a) } else { compare(a, b) };
    match op {
        Binary::Eq => equal,
        Binary::Ne => !equal,
        Binary::Lt | Binary::Gt => less,
        _ => less | equal,
    }
}

impl Lower<'_> {
    fn word_layout(&self, ty: &Type) -> Vec<Leaf> {
        leaves(ty, &self.records, self.machine, usize::MAX).expect("an arithmetic type")
    }

    fn load_words(&mut self, place: &Place, ty: &Type, range: Range) -> Vec<ExprId> {
        let layout = self.word_layout(ty);
        let load = |leaf: Leaf| {
            let place = self.offset_place(place, leaf.offset);
            let word = self.load(&place, leaf.ty, leaf.float, range);
            self.multiword.constants.get(&word).copied().unwrap_or(word)
        };
        layout.into_iter().map(load).collect()
    }

    /// The words of an arithmetic value in address order.
    pub(super) fn words(&mut self, value: Val, range: Range) -> Vec<ExprId> {
        match value {
            Val::Aggregate(place, ty) if ty.is_multiword() => self.load_words(&place, &ty, range),
            Val::Opaque(ty, why) if ty.is_multiword() => {
                self.load_words(&Place::Unmodelled(why), &ty, range)
            }
            Val::Int(word, _) => vec![word],
            value => vec![self.integer(value, range).0],
        }
    }

    /// The words of a value after conversion as if by assignment.
    pub(super) fn assigned_words(&mut self, value: Val, to: &Type, range: Range) -> Vec<ExprId> {
        self.check_conversion(&value, to, range);
        let value = self.convert(value, to, range);
        self.words(value, range)
    }

    /// Saves words in temporaries that are never written again.
    fn place_of_words(&mut self, words: &[ExprId], ty: &Type, range: Range) -> Place {
        let mut slots = Vec::new();
        for (leaf, word) in self.word_layout(ty).into_iter().zip(words) {
            let (var, value) = (self.temporary(leaf.ty), self.exprs.cast(*word, leaf.ty));
            self.vars[var.index()].float = leaf.float;
            self.emit(Op::Assign { var, value }, range);
            if self.exprs.as_const(value).is_some() {
                self.multiword.constants.insert(self.exprs.var(var, leaf.ty), value);
            }
            slots.push(Slot { offset: leaf.offset, var });
        }
        Place::Vars(slots.into(), 0)
    }

    /// The value of an arithmetic type that consists of the words, truncated as needed.
    fn value_of_words(&mut self, words: &[ExprId], ty: &Type, range: Range) -> Val {
        match ty.storage(self.machine) {
            Some(storage) => Val::Int(self.exprs.cast(words[0], storage), ty.clone()),
            None => Val::Aggregate(self.place_of_words(words, ty, range), ty.clone()),
        }
    }

    /// The `long double` with these 80 bits.
    pub(super) fn extended_constant(&mut self, bits: u128, range: Range) -> Val {
        let words = [bits, bits >> 64].map(|word| self.exprs.constant(WORD, (word as u64).into()));
        self.value_of_words(&words, &Type::long_double(self.machine), range)
    }

    /// Any value of a multiword type; no counterexample may depend on it.
    pub(super) fn unmodelled_words(&mut self, what: &str, ty: &Type, range: Range) -> Val {
        let mut words = Vec::new();
        for leaf in self.word_layout(ty) {
            let any = self.havoc(
                HavocOrigin::Unmodelled { what: what.into() },
                &Type::Int(leaf.ty),
                range,
            );
            words.extend(self.words(any, range));
        }
        self.value_of_words(&words, ty, range)
    }

    /// The current value of an object.
    pub(super) fn read_multiword(&mut self, place: &Place, ty: &Type, range: Range) -> Val {
        let words = self.load_words(place, ty, range);
        self.value_of_words(&words, ty, range)
    }

    /// Converts and stores a value; returns the stored value.
    pub(super) fn write_multiword(&mut self, target: &Lvalue, value: Val, range: Range) -> Val {
        let words = self.assigned_words(value, &target.ty, range);
        let stored = self.value_of_words(&words, &target.ty, range);
        for (leaf, word) in
            self.word_layout(&target.ty).into_iter().zip(self.words(stored.clone(), range))
        {
            let place = self.offset_place(&target.place, leaf.offset);
            self.store_at(&place, word, range);
        }
        stored
    }

    /// A conversion between scalar or vector types, of which one has several words.
    pub(super) fn convert_multiword(&mut self, value: Val, to: &Type, range: Range) -> Val {
        let from = value.ty();
        let converted = match (&from, to, value) {
            (.., Val::Opaque(_, why)) => Some(Val::Opaque(to.clone(), why)),
            (.., value) if from == *to => Some(value),
            (Type::Vector(..), _, value) | (_, Type::Vector(..), value) => {
                self.reinterpret(value, to, range)
            }
            (_, Type::Bool, value) => {
                let truth = Val::Int(self.condition(value, range), Type::INT);
                Some(self.convert(truth, to, range))
            }
            (_, Type::Complex(_), value) => {
                let elements = self.elements(value, range);
                Some(self.value_of_elements(elements, to, range))
            }
            (Type::Complex(_), _, value) => {
                let real = self.elements(value, range).swap_remove(0);
                Some(self.convert(real, to, range))
            }
            (Type::Pointer(_), _, value) | (_, Type::Pointer(_), value) => {
                let address = self.convert(value, &int(self.machine.long_bits(), true), range);
                Some(self.convert(address, to, range))
            }
            (.., value) => {
                (from.is_real() && to.is_real()).then(|| self.convert_real(value, to, range))
            }
        };
        converted.unwrap_or_else(|| {
            Val::Opaque(to.clone(), format!("conversion of a {}", from.describe()).into())
        })
    }

    /// A binary operator with a multiword operand, with its guards.
    pub(super) fn multiword_arithmetic(
        &mut self,
        op: Binary,
        left: Val,
        right: Val,
        range: Range,
    ) -> Val {
        let types = [left.ty(), right.ty()];
        let result = match common_arithmetic(&types[0], &types[1]) {
            Some(Type::Int128 { .. }) if matches!(op, Binary::Shl | Binary::Shr) => {
                Some(self.int128_shift(op, left, right, range))
            }
            Some(Type::Int128 { signed }) => {
                Some(self.int128_arithmetic(op, [left, right], signed, range))
            }
            Some(ty @ Type::Complex(_)) => self.complex_arithmetic(op, [left, right], &ty, range),
            Some(ty @ Type::Vector(..)) => self.vector_arithmetic(op, [left, right], &ty, range),
            Some(ty) => self.soft_arithmetic(op, [left, right], &ty, range),
            None => {
                let [left, right] = [left, right].map(|value| self.saturated(value, range));
                let is_offset =
                    !(op.is_comparison() || left.is_multiword() || right.is_multiword());
                is_offset.then(|| self.checked_arithmetic(op, left, right, range))
            }
        };
        result.unwrap_or_else(|| {
            let [left, right] = types.map(|ty| ty.describe());
            self.unsupported_value(format!("this operator on a {left} and a {right}"), range)
        })
    }

    /// `-value` for any arithmetic type.
    fn negation(&mut self, value: Val, range: Range) -> Val {
        let ty = value.ty();
        if ty.elements().is_some() {
            let elements = self.elements(value, range);
            let negated =
                elements.into_iter().map(|element| self.negation(element, range)).collect();
            return self.value_of_elements(negated, &ty, range);
        }
        if !ty.is_float() {
            let zero = self.constant(0, Type::INT);
            return self.checked_arithmetic(Binary::Sub, zero, value, range);
        }
        let mut words = self.words(value, range);
        let top = words.last_mut().expect("a value has words");
        let storage = self.exprs.ty(*top);
        let sign = self.exprs.constant(storage, 1 << (storage.bits - 1));
        *top = self.exprs.binary(BinOp::BitXor, *top, sign);
        self.value_of_words(&words, &ty, range)
    }

    /// `+`, `-` or `~`, which conjugates a complex number.
    pub(super) fn multiword_unary(&mut self, op: Unary, value: Val, range: Range) -> Val {
        match (op, value.ty()) {
            (Unary::Neg, _) => self.negation(value, range),
            (Unary::BitNot, ty @ Type::Complex(_)) => {
                let mut parts = self.elements(value, range);
                parts[1] = self.negation(parts[1].clone(), range);
                self.value_of_elements(parts, &ty, range)
            }
            (Unary::BitNot, ty) => {
                let ones = vec![self.exprs.constant(IntTy::INT, -1); self.word_layout(&ty).len()];
                let ones = self.value_of_words(&ones, &ty, range);
                self.multiword_arithmetic(Binary::BitXor, value, ones, range)
            }
            _ => value,
        }
    }

    /// Joins the arms of a conditional expression, each given with its last node.
    pub(super) fn join_multiword(&mut self, arms: [(NodeId, Val); 2], range: Range) -> Val {
        let ty = common_arithmetic(&arms[0].1.ty(), &arms[1].1.ty());
        let result = ty.map(|ty| Lvalue::new(self.temporary_place(&ty), ty));
        let after = self.fresh();
        for (end, value) in arms {
            self.cur = end;
            if let Some(result) = &result {
                self.write_multiword(result, value, range);
            }
            self.flow_to(after, range);
        }
        match result {
            Some(result) => Val::Aggregate(result.place, result.ty),
            None => opaque(Type::Unknown("conditional expression of these types")),
        }
    }
}
