// SPDX-License-Identifier: Apache-2.0
//! Accesses through a typedef that only lowers the alignment of a number.
//!
//! ```c
//! typedef __attribute__((aligned(1))) uint32_t unaligned;
//! uint32_t read(const void *bytes) { return *(const unaligned *)bytes; }
//! ```
//!
//! A [`Type`] has no alignment of its own, so such a typedef denotes an unknown type. But where a cast
//! is dereferenced at once, no layout depends on the alignment, and the plain type can stand in.

use c_syntax::ast::{Declarator, Expr, ExprRef, TypeSpec};
use cfa::Fault;

use crate::analyser::Analyser;
use crate::layout::size_align;
use crate::model::DeclarationId;
use crate::types::Type;

impl<'a> Analyser<'_, 'a> {
    /// The arithmetic type of `spec` without its attribute, if that only lowers the alignment.
    pub(crate) fn without_lowered_alignment(&mut self, spec: &TypeSpec<'a>) -> Option<Type> {
        let TypeSpec::Attributed(plain, attribute) = spec.unqualified() else { return None };
        // Other specifiers may declare something, and so must not be resolved twice.
        let is_named = matches!(plain.unqualified(), TypeSpec::Words(_) | TypeSpec::Name(_));
        if !is_named || attribute.mode.is_some() || self.spec_qualification(spec).top().atomic {
            return None;
        }
        let ty = self.spec_type(plain);
        let (_, natural) = size_align(&ty, self.records, self.machine())?;
        (ty.is_real() && attribute.alignment(self.machine())? < natural).then_some(ty)
    }

    /// Makes the analysed operand of a `*` a pointer to the plain type, if it is a cast to a pointer
    /// to such a typedef.
    pub(crate) fn allow_unaligned_access(&mut self, operand: ExprRef) {
        // `typeof` and the check of alignments would see the difference.
        if !self.is_unevaluated
            && let Some(typedef) = self.target_of_cast(operand)
            && let Some(plain) = self.unaligned.get(&typedef)
            && !self.options.faults.contains(&Fault::MisalignedAccess)
            && let Some(written) = self.tables.written_types.get_mut(&operand)
        {
            let pointer = Type::Pointer(plain.clone().into());
            written.ty = pointer.clone();
            self.set_type(operand, pointer);
        }
    }

    /// The declaration of `T` in an expression of the form `(T *)operand`.
    fn target_of_cast(&self, at: ExprRef) -> Option<DeclarationId> {
        let Expr::Cast(name, _) = self.ast.expr(at) else { return None };
        match (name.spec.unqualified(), &name.declarator) {
            (TypeSpec::Name(typedef), Declarator::Pointer(inner, _))
                if matches!(**inner, Declarator::Abstract) =>
            {
                self.lookup(typedef)
            }
            _ => None,
        }
    }
}
