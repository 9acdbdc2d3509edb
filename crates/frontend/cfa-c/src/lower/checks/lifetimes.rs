// SPDX-License-Identifier: Apache-2.0
//! Records the blocks of locals, which bound their lifetimes (C17 6.2.4).

use std::ops::Range;

use cfa::{ExprId, VarId};
use cfa_passes::Local;

use crate::lower::lvalue::Place;
use crate::lower::{Binding, Lower};
use crate::types::Type;

impl Lower<'_> {
    /// Records the declaration offset and the enclosing block of a local, from which passes derive
    /// its lifetime. `vars` are the indices of the variables that were created for it.
    pub(in crate::lower) fn note_local(
        &mut self,
        binding: &Binding,
        vars: Range<usize>,
        declared_at: u32,
    ) {
        // The outer blocks last as long as the call.
        let scope = self.cx.blocks.get(2..).and_then(<[_]>::last);
        let mut block = scope.map(|scope| self.span(scope.range));
        let in_expression = scope.is_some_and(|scope| scope.has_value);
        for var in vars.map(VarId::new) {
            self.annotations.scopes.declared_at.insert(var, declared_at);
            self.annotations
                .scopes
                .block_variables
                .extend(block.filter(|_| !in_expression).map(|block| (var, block)));
        }
        let Binding::Place(Place::Memory(address), ref ty) = *binding else { return };
        if matches!(ty, Type::Vla(..)) {
            // A jump to before the declaration ends the lifetime (C17 6.2.4p7).
            let end = self.cx.blocks.last().map_or(u32::MAX, |scope| scope.range.1);
            let start = self.checks.statement.0.min(declared_at);
            if self.checks.last_label > self.cx.blocks.last().map_or(0, |scope| scope.range.0) {
                block = Some(self.span((start, end)));
            }
        }
        self.annotations
            .scopes
            .locals
            .insert(address, Local { func: self.cx.func, declared_at, block, in_expression });
    }

    /// Limits the lifetime of an object to the current statement (C17 6.2.4p8).
    pub(in crate::lower) fn note_temporary(&mut self, address: ExprId, range: crate::ast::Range) {
        let statement = self.checks.statement;
        let block = self.span(statement);
        if let Some(local) = self.annotations.scopes.locals.get_mut(&address)
            && statement.0 <= range.0
            && range.1 <= statement.1
        {
            *local = Local { block: Some(block), in_expression: true, ..*local };
        }
    }
}
