// SPDX-License-Identifier: Apache-2.0
//! Questions that a program asks about the provenance of pointers, and CBMC's predicates.

use cfa::objects::Query;
use cfa::{BinOp, CmpOp, ExprId, IntTy, ObjectOp, Scope};

use crate::ast::Range;
use crate::lower::call::Call;
use crate::lower::{Lower, Val};
use crate::types::{Type, common};

impl<'a> Lower<'a> {
    pub(in crate::lower) fn query(
        &mut self,
        query: Query,
        pointer: ExprId,
        range: Range,
    ) -> ExprId {
        let ty = self.machine.size_type();
        let var = self.ghost(&format!("{}::__query", self.cx.name), ty, Scope::Local(self.cx.func));
        self.emit(ObjectOp::Query { var, pointer, query }.into(), range);
        self.exprs.var(var, ty)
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
            (_, Some((_, op))) => c_arith::overflows(&mut self.exprs, op, args[0], args[1]),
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
                self.query(Query::Accessible { bytes, write: name != "r_ok" }, args[0], range)
            }
        };
        Some(Val::Int(self.exprs.truth(truth), Type::Int(IntTy::INT)))
    }
}
