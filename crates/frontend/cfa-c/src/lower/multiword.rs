// SPDX-License-Identifier: Apache-2.0
//! The storage of `__int128`, `long double`, complex numbers and vectors, whose operators are in
//! [`c_expand::arith`]. They are stored and passed like structures of their words, and a value is a
//! [`Val::Aggregate`].

use c_expand::words;
use c_sema::layout::size_align;
use c_sema::types::{Type, common_arithmetic};
use c_syntax::ast::Range;
use cfa::{ExprId, IntTy, NodeId, Op, Scope, VarId};
use rustc_hash::FxHashMap;

use super::lvalue::{Lvalue, Place};
use super::{Init, Lower, Rank, Val};

/// The state of the lowering that concerns arithmetic and vector types of several words.
#[derive(Default)]
pub(super) struct Multiword {
    /// A map from the temporaries that hold words of multiword values to their constant values,
    /// where known.
    pub(super) constants: FxHashMap<ExprId, ExprId>,
    rounding: Option<VarId>,
}

impl Lower<'_> {
    /// Splits an arithmetic value into its words, in address order. See [`words::words`].
    pub(super) fn words(&mut self, value: Val, range: Range) -> Vec<ExprId> {
        words::words(&mut self.emitter(range), value)
    }

    /// The words of a value after conversion as if by assignment.
    pub(super) fn assigned_words(&mut self, value: Val, to: &Type, range: Range) -> Vec<ExprId> {
        c_expand::arith::check_conversion(&mut self.emitter(range), &value, to);
        let value = self.convert(value, to, range);
        self.words(value, range)
    }

    /// Converts and stores a value; returns the stored value.
    pub(super) fn write_multiword(&mut self, target: &Lvalue, value: Val, range: Range) -> Val {
        let words = self.assigned_words(value, &target.ty, range);
        words::write(&mut self.emitter(range), &target.place, &words, &target.ty)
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
            None => Val::opaque(Type::Unknown("conditional expression of these types")),
        }
    }

    /// `__real__` or `__imag__`, which the syntax tree represents as members.
    pub(super) fn complex_part(&mut self, whole: &Lvalue, name: &str) -> Option<Lvalue> {
        let Type::Complex(element) = &whole.ty else { return None };
        let offset = match name.trim_end_matches('_') {
            "__real" => 0,
            "__imag" => size_align(element, self.records, self.machine)?.0,
            _ => return None,
        };
        Some(Lvalue::new(self.offset_place(&whole.place, offset), (**element).clone()))
    }

    /// Prepares the operand `a` of `a[i]`: a vector decays to a pointer like an array, and an
    /// integer gets a standard type.
    pub(super) fn subscripted(&mut self, value: Val, range: Range) -> Val {
        match value {
            Val::Aggregate(place, Type::Vector(element, count)) => {
                self.rvalue(Lvalue::new(place, Type::Array(element, Some(count))), range)
            }
            value => c_expand::arith::saturated(&mut self.emitter(range), value),
        }
    }

    /// If `ty` is `long double`, the address of a new object in which the concrete library takes or
    /// returns such a number.
    pub(super) fn long_double_object(&mut self, ty: &Type, range: Range) -> Option<ExprId> {
        if !ty.is_float() || !ty.is_multiword() {
            return None;
        }
        let Place::Memory(address) = self.temporary_object("(value)", ty, range) else {
            return None;
        };
        Some(address)
    }

    /// Replaces each argument that is passed as a `long double` by the address of a copy.
    pub(super) fn pass_long_doubles(
        &mut self,
        mut values: Vec<Val>,
        params: &[Type],
        range: Range,
    ) -> Vec<Val> {
        for (position, value) in values.iter_mut().enumerate() {
            let ty = params.get(position).cloned().unwrap_or_else(|| value.ty());
            if let Some(address) = self.long_double_object(&ty, range) {
                let copy = Lvalue::new(Place::Memory(address), ty.clone());
                self.write_multiword(&copy, value.clone(), range);
                *value = Val::Int(address, Type::Pointer(ty.into()));
            }
        }
        values
    }

    /// The variable that `fesetround` writes.
    pub(super) fn rounding_variable(&mut self, range: Range) -> VarId {
        if let Some(var) = self.multiword.rounding {
            return var;
        }
        let var = self.new_var("(rounding mode)", IntTy::INT, Scope::Global, false);
        self.vars[var.index()].role = cfa::Role::Library;
        let ops = vec![Op::Assign { var, value: self.exprs.constant(IntTy::INT, 0) }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        *self.multiword.rounding.insert(var)
    }
}
