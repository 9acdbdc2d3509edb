// SPDX-License-Identifier: Apache-2.0
//! Questions that a program asks about the provenance of pointers.

use cfa::{ExprId, ObjectOp, Query, Scope};

use crate::ast::Range;
use crate::lower::Lower;

impl Lower<'_> {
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
}
