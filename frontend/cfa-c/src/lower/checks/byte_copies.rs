// SPDX-License-Identifier: Apache-2.0
//! Copies of single bytes, which are exempt from the check of initialisation.
//!
//! Any object may be copied as characters, together with its padding (C17 6.2.6.1p4). The copy of an
//! uninitialised byte is uninitialised too, and is checked where it is used:
//!
//! ```c
//! unsigned char kept = *a;   // no check
//! *b = kept;                 // no check
//! if (kept) count++;         // checked
//! ```

use cfa::location::LineTable;
use cfa::{Fault, Linkage, VarId};

use crate::ast::{Expr, ExprRef, Range};
use crate::lower::{Binding, Lower};
use crate::types::Type;

fn is_byte(ty: &Type) -> bool {
    matches!(ty, Type::Int(ty) if ty.bits == 8)
}

impl Lower<'_> {
    /// Notes that the value of `source` is only copied to an object, a parameter or a result of type
    /// `target`. Returns whether that may copy an uninitialised byte without a check.
    pub(in crate::lower) fn note_copy(&mut self, source: ExprRef, target: &Type) -> bool {
        if !is_byte(target) || !self.checks.has(Fault::UninitializedRead) {
            return false;
        }
        if let Expr::Cond(_, Some(yes), no) = *self.ast().expr(source) {
            return [yes, no].map(|side| self.note_copy(side, target)).contains(&true);
        }
        if !is_byte(&self.unit().type_of(source)) {
            return false;
        }
        match *self.ast().expr(source) {
            Expr::Cast(_, operand) => self.note_copy(operand, target),
            Expr::Ident(_) if self.needs_assignment(source) => false,
            _ => {
                self.mark_unread(source);
                true
            }
        }
    }

    /// Like [`Self::note_copy`], for a copy to the variable `var` of type `ty`.
    pub(in crate::lower) fn note_copy_to_variable(
        &mut self,
        source: ExprRef,
        var: VarId,
        ty: &Type,
    ) {
        // A model checks the characters that it loads, and not its variables.
        if self.file < self.library && self.note_copy(source, ty) {
            self.checks.byte_copies.insert(var);
        }
    }

    /// Like [`Self::note_copy_to_variable`], for the result `var` of the current function. The result
    /// of a public function or of an entry may leave the analysed code, so it is checked at once.
    pub(in crate::lower) fn note_returned_copy(&mut self, source: ExprRef, var: VarId, ty: &Type) {
        if !is_byte(ty) || !self.checks.has(Fault::UninitializedRead) {
            return;
        }
        let function = &self.funcs[self.cx.func.index()];
        let unit = &self.sources[self.file];
        let lines = LineTable::new(&unit.text, true);
        let file = lines.place(self.ast().expr_range(source).0).0.unwrap_or(&unit.name);
        let is_private = function.linkage == Linkage::Internal && !file.ends_with(".h");
        if is_private && self.options.entry == "main" {
            self.note_copy_to_variable(source, var, ty);
        }
    }

    /// Whether the value of the expression at `range` is discarded or only copied.
    pub(in crate::lower) fn is_unread(&self, range: Range) -> bool {
        self.checks.unread.contains(&self.span(range))
    }

    /// Whether `name` is a local variable without an address that has received no copy. It is then
    /// uninitialised only if it was never assigned, and must not be read at all (C17 6.3.2.1p2).
    fn needs_assignment(&self, name: ExprRef) -> bool {
        let Some(Binding::Var(var, _)) = self.binding(name) else { return false };
        self.vars[var.index()].scope != cfa::Scope::Global
            && !self.checks.byte_copies.contains(var)
            && !self.funcs[self.cx.func.index()].params.contains(var)
    }
}
