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
//!
//! A wider local variable may carry the byte too, if the function assigns it to a character.

use cfa::{Fault, VarId};

use crate::ast::{Binary, Expr, ExprRef, Range};
use crate::lower::{Binding, Lower};
use crate::types::{Type, int};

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
        if !is_byte(&self.unit().type_of(source)) && !self.holds_copy(source) {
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
        if self.file >= self.library || !self.checks.has(Fault::UninitializedRead) {
            return;
        }
        let carries_byte = matches!(ty, Type::Int(_)) && self.is_assigned_to_byte(var);
        let target = if carries_byte { &int(8, false) } else { ty };
        if self.note_copy(source, target) {
            self.checks.byte_copies.insert(var);
        }
    }

    /// Like [`Self::note_copy_to_variable`], for the result `var` of the current function. The result
    /// of the entry function or of a callback may leave the analysed code, so it is checked at once.
    pub(in crate::lower) fn note_returned_copy(&mut self, source: ExprRef, var: VarId, ty: &Type) {
        let name = cfa::plain_name(&self.cx.name);
        if name != self.options.entry && !self.preanalysis.is_function_taken(name) {
            self.note_copy_to_variable(source, var, ty);
        }
    }

    /// Whether an assignment to `left` with the operator `op` only copies its value, and that matters
    /// to a check. A device may act on a volatile store.
    pub(in crate::lower) fn is_plain_store(&self, op: Option<Binary>, left: ExprRef) -> bool {
        op.is_none()
            && self.checks.has(Fault::UninitializedRead)
            && !self.unit().accesses_volatile(left)
    }

    /// The variable without an address that the expression `at` names, if it does.
    fn named_variable(&self, at: ExprRef) -> Option<VarId> {
        match (self.ast().expr(at), self.binding(at)?) {
            (Expr::Ident(_), &Binding::Var(var, _)) => Some(var),
            _ => None,
        }
    }

    /// Whether the expression `at` names a variable that has received an unchecked byte.
    fn holds_copy(&self, at: ExprRef) -> bool {
        self.named_variable(at).is_some_and(|var| self.checks.byte_copies.contains(&var))
    }

    /// Whether `var` is a local variable that is assigned to a character somewhere.
    fn is_assigned_to_byte(&mut self, var: VarId) -> bool {
        if !self.checks.assigned_to_bytes.contains_key(&self.file) {
            let names = self.names_assigned_to_bytes();
            self.checks.assigned_to_bytes.insert(self.file, names);
        }
        let mut names = self.checks.assigned_to_bytes[&self.file].iter();
        self.vars[var.index()].scope != cfa::Scope::Global
            && names.any(|&name| self.named_variable(name) == Some(var))
    }

    /// The identifiers of the current file that are assigned to a character, possibly with casts.
    fn names_assigned_to_bytes(&self) -> Vec<ExprRef> {
        let (ast, mut names) = (self.ast(), Vec::new());
        for (expression, _) in &ast.exprs {
            let Expr::Assign(None, left, mut right) = *expression else { continue };
            while let Expr::Cast(_, operand) = *ast.expr(right) {
                right = operand;
            }
            if matches!(ast.expr(right), Expr::Ident(_)) && is_byte(&self.unit().type_of(left)) {
                names.push(right);
            }
        }
        names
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
