// SPDX-License-Identifier: Apache-2.0
//! The alignment of individual objects.

use crate::ast::{Expr, ExprRef, Range};
use crate::layout::alignment;
use crate::types::Type;
use c_sema::qualification::Qualifications;
use c_sema::selection::Selection;

use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// GNU's `__alignof__` of an expression. For other lvalues than variables it depends on how
    /// they are reached, which is not modelled.
    pub(super) fn align_of_value(&mut self, operand: ExprRef, range: Range) -> Val {
        let operand = self.chosen(operand);
        let ty = self.type_of(operand);
        let atomic = self.qualification(operand).top().atomic;
        let natural =
            alignment(&ty, atomic, &self.records, self.machine).map(|found| found.preferred);
        let bytes = match *self.ast().expr(operand) {
            Expr::Ident(name) => {
                let scope = self.scopes.iter().rfind(|scope| scope.names.contains_key(name));
                let requested = scope.and_then(|scope| scope.alignments.get(name).copied());
                requested.unwrap_or(natural.filter(|_| !matches!(ty, Type::Function(_))))
            }
            _ => natural.filter(|_| !self.is_lvalue(operand)),
        };
        match bytes.filter(|bytes| Some(*bytes) >= natural) {
            Some(bytes) => self.constant(bytes.into(), Type::Int(self.machine.size_type())),
            None => self.unsupported_value("alignment of this expression", range),
        }
    }
}
