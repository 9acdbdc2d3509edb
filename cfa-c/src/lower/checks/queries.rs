// SPDX-License-Identifier: Apache-2.0
//! Questions that a program asks about the provenance of pointers, and CBMC's predicates.

use cfa::{BinOp, CmpOp, ExprId, FuncId, HavocOrigin, IntTy, Op, VarId};

use super::Marker;
use super::instrumenter::Instrumenter;
use super::provenance::Tag;
use super::shadow::{Field, TAG};
use crate::ast::Range;
use crate::lower::call::Call;
use crate::lower::{Lower, Val};
use crate::types::{Type, common};

/// A property of a pointer, as a value of type `size_t`.
#[derive(Clone, Copy, Debug)]
pub(in crate::lower) enum Query {
    /// A number that identifies its object.
    Object,
    Offset,
    Size,
    /// Whether so many bytes may be read, or written.
    Accessible(ExprId, bool),
}

impl<'a> Lower<'a> {
    pub(in crate::lower) fn query(
        &mut self,
        query: Query,
        pointer: ExprId,
        range: Range,
    ) -> ExprId {
        let ty = self.machine.size_type();
        let var = self.local_ghost("query", ty, self.cx.func);
        // Stands for the result in the points-to analysis.
        self.emit(Op::Havoc { var, origin: HavocOrigin::Uninitialised }, range);
        self.emit_marker(Marker::Query(var, query), pointer, range);
        self.exprs.var(var, ty)
    }

    /// The operation that gives `var` an unmodelled value if two pointers have different objects.
    pub(in crate::lower) fn unless_same_object(
        &mut self,
        [left, right]: [ExprId; 2],
        var: VarId,
        what: Option<&'static str>,
        func: FuncId,
    ) -> Op {
        self.marker(Marker::Unrelated { other: right, var, what }, left, func)
    }

    /// Lowers `__CPROVER_name(..)` if it is a predicate on pointers or overflow.
    pub(in crate::lower) fn cprover_predicate(
        &mut self,
        name: &str,
        call: &Call<'_, 'a>,
    ) -> Option<Val> {
        let (range, word) = (call.range, self.machine.size_type());
        let operator = [("plus", BinOp::Add), ("minus", BinOp::Sub), ("mult", BinOp::Mul)]
            .into_iter()
            .find(|known| name.strip_prefix("overflow_") == Some(known.0));
        let is_known = match call.args.len() {
            1 => matches!(
                name,
                "r_ok" | "w_ok" | "rw_ok" | "POINTER_OBJECT" | "POINTER_OFFSET" | "OBJECT_SIZE"
            ),
            2 => matches!(name, "r_ok" | "w_ok" | "rw_ok" | "same_object") || operator.is_some(),
            _ => false,
        };
        let values = is_known.then(|| self.values(call, &[]))?;
        let args = Vec::from_iter(values.iter().map(|value| self.promoted(value.clone(), range)));
        let ty = operator.map_or(word, |_| common(self.exprs.ty(args[0]), self.exprs.ty(args[1])));
        let args = Vec::from_iter(args.into_iter().map(|arg| self.exprs.cast(arg, ty)));
        let truth = match (name, operator) {
            (_, Some((_, op))) => self.overflows(op, args[0], args[1]),
            ("POINTER_OBJECT", _) => {
                return Some(Val::Int(self.query(Query::Object, args[0], range), Type::Int(word)));
            }
            ("POINTER_OFFSET", _) => {
                return Some(Val::Int(self.query(Query::Offset, args[0], range), Type::Int(word)));
            }
            ("OBJECT_SIZE", _) => {
                return Some(Val::Int(self.query(Query::Size, args[0], range), Type::Int(word)));
            }
            ("same_object", _) => {
                let [a, b] = [0, 1].map(|at| self.query(Query::Object, args[at], range));
                self.exprs.cmp(CmpOp::Eq, a, b)
            }
            _ => {
                let bytes = args.get(1).copied().or_else(|| self.size_of(values[0].pointee()?))?;
                let bytes = self.saved(bytes, range);
                self.query(Query::Accessible(bytes, name != "r_ok"), args[0], range)
            }
        };
        Some(Val::Int(self.exprs.truth(truth), Type::Int(IntTy::INT)))
    }
}

impl Instrumenter<'_, '_> {
    pub(super) fn answer(&mut self, at: usize, var: VarId, query: Query, pointer: ExprId) {
        let tag = self.metadata(pointer, Field::Tag);
        let has_object = self.lower.outside(tag, 0, Tag::Unknown as i128);
        let value = match query {
            Query::Offset => {
                let offset = self.offset(pointer);
                self.lower.exprs.ite(has_object, offset, pointer)
            }
            Query::Size | Query::Object => {
                let field = self.metadata(
                    pointer,
                    if matches!(query, Query::Size) { Field::Size } else { Field::Base },
                );
                let zero = self.word(0);
                self.lower.exprs.ite(has_object, field, zero)
            }
            Query::Accessible(bytes, write) => {
                let truth = self.is_accessible(at, pointer, bytes, write);
                self.lower.exprs.cast(truth, self.lower.machine.size_type())
            }
        };
        self.before(at, Op::Assign { var, value });
        if self.pointer(pointer).may_be_unknown() {
            let is_unknown = self.lower.equals(tag, Tag::Unknown as i128);
            let op = self.lower.marker(
                Marker::Havoc(var, Some("bounds of an unknown object")),
                is_unknown,
                self.func(at),
            );
            self.before(at, op);
        }
    }

    fn is_accessible(&mut self, at: usize, pointer: ExprId, bytes: ExprId, write: bool) -> ExprId {
        let ([tag, size], offset) = (
            [Field::Tag, Field::Size].map(|field| self.metadata(pointer, field)),
            self.offset(pointer),
        );
        let mut valid =
            self.lower.outside(tag, 0, if write { Tag::Constant } else { Tag::Unknown } as i128);
        if let Some(object) =
            self.pointer(pointer).objects().find(|&object| self.mortal.contains(object))
        {
            let (table, base) =
                (self.table(object, Field::Tag), self.metadata(pointer, Field::Base));
            let (load, state) = self.load(at, table, base, TAG);
            self.before(at, load);
            let is_live = self.lower.outside(state, Tag::OutOfScope as i128, TAG.max());
            valid = self.lower.exprs.and(valid, is_live);
        }
        let exprs = &mut self.lower.exprs;
        let room = exprs.binary(BinOp::Sub, size, offset);
        let starts_inside = if exprs.as_const(offset) == Some(0) {
            exprs.truth_const(true)
        } else {
            exprs.cmp(CmpOp::Le, offset, size)
        };
        [starts_inside, exprs.cmp(CmpOp::Le, bytes, room)]
            .into_iter()
            .fold(valid, |all, one| exprs.and(all, one))
    }

    /// Whether at least one of two values has an object, and the other does not have the same.
    pub(super) fn are_unrelated(&mut self, pointers: [ExprId; 2]) -> ExprId {
        let [a, b] = pointers.map(|pointer| {
            let [tag, base] = [Field::Tag, Field::Base].map(|field| self.metadata(pointer, field));
            (self.lower.outside(tag, 0, Tag::Unknown as i128), base)
        });
        let exprs = &mut self.lower.exprs;
        let (both, any, same) =
            (exprs.and(a.0, b.0), exprs.or(a.0, b.0), exprs.cmp(CmpOp::Eq, a.1, b.1));
        let related = exprs.and(both, same);
        let unrelated = exprs.not(related);
        exprs.and(unrelated, any)
    }
}
