// SPDX-License-Identifier: Apache-2.0
//! Accesses through a typedef that only lowers the alignment of a number or a vector.
//!
//! ```c
//! typedef __attribute__((aligned(1))) uint32_t unaligned;
//! uint32_t read(const void *bytes) { return *(const unaligned *)bytes; }
//! ```
//!
//! A [`Type`] has no alignment of its own, so such a typedef denotes an unknown type. But where a pointer
//! is dereferenced, and in a packed structure, no layout depends on the alignment, and the plain type can
//! stand in.

use c_syntax::ast::{Declarator, Expr, ExprRef, TypeSpec};
use cfa::Fault;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::analyser::Analyser;
use crate::declarations::attributed;
use crate::layout::{Member, size_align};
use crate::model::DeclarationId;
use crate::types::Type;

/// The typedefs that only lower an alignment, and what is declared with them.
#[derive(Default)]
pub(crate) struct Unaligned {
    /// The typedefs, each with its plain type.
    pub(crate) typedefs: FxHashMap<DeclarationId, Type>,
    /// The pointers to them, each with the plain type of its target.
    pointers: FxHashMap<DeclarationId, Type>,
    /// The source offsets of the members that have been given plain types.
    members: FxHashSet<u32>,
}

impl<'a> Analyser<'_, 'a> {
    /// The arithmetic or vector type of `spec` without its attribute `aligned`, if that lowers the
    /// alignment.
    pub(crate) fn without_lowered_alignment(&mut self, spec: &TypeSpec<'a>) -> Option<Type> {
        let TypeSpec::Attributed(plain, attribute) = spec.unqualified() else { return None };
        // Other specifiers may declare something, and so must not be resolved twice.
        let is_named = matches!(plain.unqualified(), TypeSpec::Words(_) | TypeSpec::Name(_));
        if !is_named || self.spec_spelling(spec).qualifiers().atomic {
            return None;
        }
        let (ty, mut others) = (self.spec_type(plain), *attribute);
        others.aligned = None;
        let ty = attributed(self, ty, others);
        let (_, natural) = size_align(&ty, self.records, self.machine())?;
        let is_plain = ty.is_real() || matches!(ty, Type::Vector(..));
        (is_plain && attribute.alignment(self.machine())? < natural).then_some(ty)
    }

    /// The plain type of `spec`, if it names such a typedef.
    fn plain_type(&self, spec: &TypeSpec<'a>) -> Option<Type> {
        let TypeSpec::Name(typedef) = spec.unqualified() else { return None };
        self.unaligned.typedefs.get(&self.lookup(typedef)?).cloned()
    }

    /// The plain type of `T` in `T *` or `T *name`.
    fn plain_target(&self, spec: &TypeSpec<'a>, declarator: &Declarator<'a>) -> Option<Type> {
        let Declarator::Pointer(inner, _) = declarator else { return None };
        let is_direct = matches!(**inner, Declarator::Abstract | Declarator::Name(..));
        self.plain_type(spec).filter(|_| is_direct)
    }

    /// Records the declaration `id` if it is that of a pointer to such a typedef.
    pub(crate) fn note_unaligned_pointer(
        &mut self,
        id: DeclarationId,
        spec: &TypeSpec<'a>,
        declarator: &Declarator<'a>,
    ) {
        if let Some(plain) = self.plain_target(spec, declarator) {
            self.unaligned.pointers.insert(id, plain);
        }
    }

    /// The plain type that a `*` accesses, if its analysed operand is a variable or a cast that points
    /// to such a typedef. A cast becomes a pointer to the plain type.
    pub(crate) fn allow_unaligned_access(&mut self, operand: ExprRef) -> Option<Type> {
        // `typeof` and the check of alignments would see the difference.
        if self.is_unevaluated || self.options.faults.contains(&Fault::MisalignedAccess) {
            return None;
        }
        match self.ast.expr(operand) {
            Expr::Ident(_) => self.unaligned.pointers.get(&self.model().resolve(operand)?).cloned(),
            Expr::Cast(name, _) => {
                let plain = self.plain_target(&name.spec, &name.declarator)?;
                let pointer = Type::Pointer(plain.clone().into());
                self.tables.written_types.get_mut(&operand)?.ty = pointer.clone();
                self.set_type(operand, pointer);
                Some(plain)
            }
            _ => None,
        }
    }

    /// The plain type of a member of a packed structure, if it is declared with such a typedef.
    pub(crate) fn unaligned_member(
        &mut self,
        spec: &TypeSpec<'a>,
        declarator: &Declarator<'a>,
    ) -> Option<Type> {
        let plain = self.plain_type(spec).filter(|_| matches!(declarator, Declarator::Name(..)))?;
        if self.options.faults.contains(&Fault::MisalignedAccess) {
            return None;
        }
        let (_, (start, _)) = declarator.name()?;
        self.unaligned.members.insert(start);
        Some(plain)
    }

    /// Whether `member` has a plain type in place of its own, and `typeof` may see that here.
    pub(crate) fn would_observe_alignment(&self, member: &Member) -> bool {
        self.is_unevaluated
            && member.declared_at.is_some_and(|at| self.unaligned.members.contains(&at))
    }
}
