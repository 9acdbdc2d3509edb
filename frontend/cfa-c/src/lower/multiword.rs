// SPDX-License-Identifier: Apache-2.0
//! The storage of `__int128`, `long double`, complex numbers and vectors, whose operators are in
//! [`c_arith`]. They are stored and passed like structures of their words, and a value is a
//! [`Val::Aggregate`].

use c_sema::layout::{Leaf, leaves, size_align};
use c_sema::types::{Type, common_arithmetic};
use c_syntax::ast::Range;
use cfa::{ExprId, HavocOrigin, IntTy, NodeId, Op, Scope, VarId};
use rustc_hash::FxHashMap;

use super::expr::opaque;
use super::lvalue::{Lvalue, Place, Slot};
use super::{Init, Lower, Rank, Val};

/// The state of the lowering that concerns these types.
#[derive(Default)]
pub(super) struct Multiword {
    /// The constants that temporaries are bound to.
    constants: FxHashMap<ExprId, ExprId>,
    rounding: Option<VarId>,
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
        c_arith::check_conversion(&mut self.emitter(range), &value, to);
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
    pub(super) fn value_of_words(&mut self, words: &[ExprId], ty: &Type, range: Range) -> Val {
        match ty.storage(self.machine) {
            Some(storage) => Val::Int(self.exprs.cast(words[0], storage), ty.clone()),
            None => Val::Aggregate(self.place_of_words(words, ty, range), ty.clone()),
        }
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

    /// Joins the arms of a conditional expression, each given with its last node.
    pub(super) fn join_multiword(&mut self, arms: [(NodeId, Val); 2], range: Range) -> Val {
        let ty = common_arithmetic(&arms[0].1.ty(), &arms[1].1.ty(), self.machine);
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

    /// `__real__` or `__imag__`, which the syntax tree represents as members.
    pub(super) fn complex_part(&mut self, whole: &Lvalue, name: &str) -> Option<Lvalue> {
        let Type::Complex(element) = &whole.ty else { return None };
        let offset = match name.trim_end_matches('_') {
            "__real" => 0,
            "__imag" => size_align(element, &self.records, self.machine)?.0,
            _ => return None,
        };
        Some(Lvalue::new(self.offset_place(&whole.place, offset), (**element).clone()))
    }

    /// A cast from or to a vector, which keeps the bytes.
    pub(super) fn reinterpret(&mut self, value: Val, to: &Type, range: Range) -> Option<Val> {
        let size = |ty| size_align(ty, &self.records, self.machine).map(|(size, _)| size);
        let from = value.ty();
        if size(&from) != size(to) {
            return None;
        }
        let words = self.words(value, range);
        let place = self.place_of_words(&words, &from, range);
        let words = self.load_words(&place, to, range);
        Some(self.value_of_words(&words, to, range))
    }

    /// The first operand of a subscript, where a vector acts as an array.
    pub(super) fn subscripted(&mut self, value: Val, range: Range) -> Val {
        match value {
            Val::Aggregate(place, Type::Vector(element, count)) => {
                self.rvalue(Lvalue::new(place, Type::Array(element, Some(count))), range)
            }
            value => c_arith::saturated(&mut self.emitter(range), value),
        }
    }

    /// The variable that `fesetround` writes.
    pub(super) fn rounding_variable(&mut self, range: Range) -> VarId {
        if let Some(var) = self.multiword.rounding {
            return var;
        }
        let var = self.new_var("(rounding mode)", IntTy::INT, Scope::Global, false);
        let ops = vec![Op::Assign { var, value: self.exprs.constant(IntTy::INT, 0) }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        *self.multiword.rounding.insert(var)
    }
}
