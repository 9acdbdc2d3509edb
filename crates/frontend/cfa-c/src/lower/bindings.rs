// SPDX-License-Identifier: Apache-2.0
//! Binds the declarations of the semantic model to variables, objects and functions.

use c_sema::{DeclarationId, DeclarationKind, Reliance, may_be_declared};
use cfa::Declaration;

use crate::ast::{Expr, ExprRef, Range};

use super::assumptions::Assumption;
use super::lvalue::{Place, Slot};
use super::{Binding, Lower};

impl Lower<'_> {
    /// Associates the declaration `id` with its storage or function, and records its name as
    /// visible from the source offset `from`.
    pub(super) fn bind(&mut self, id: DeclarationId, binding: Binding, from: u32) {
        let declaration = self.unit().declaration(id);
        let part = |slot: &Slot| Some((slot.var, self.vars[slot.var.index()].member.clone()?));
        let (parts, object) = match binding {
            Binding::Var(var, _) => (vec![(var, "".into())], None),
            // A union or a structure of bit-fields is one variable without a name for its bits.
            Binding::Place(Place::Vars(ref slots, 0), _) => {
                (slots.iter().filter_map(part).collect(), None)
            }
            Binding::Place(Place::Memory(address), _)
                if let Some((object, 0)) = self.exprs.as_address(address) =>
            {
                (Vec::new(), Some(object))
            }
            _ => (Vec::new(), None),
        };
        let visible = self.span((from, declaration.scope.1));
        if self.file < self.library
            && let Some(object) = self.object_of(&binding)
        {
            object.visible.get_or_insert(visible);
        }
        let name = declaration.name.into();
        self.declarations.push(Declaration {
            name,
            visible,
            parts,
            object,
            ty: self.unit().kept_types().of_declaration(declaration),
        });
        if declaration.spelling.qualifiers().volatile
            || self.unit().has_volatile_member(&declaration.ty)
        {
            self.annotations.long_jumps.volatile.extend(binding.vars());
        }
        self.bindings[self.file][id.index()] = Some(binding);
    }

    /// Imports from the current unit's semantic model what produces no code: the names of typedefs
    /// and enumerators, which may hide variables, and the assumptions and undeclared identifiers
    /// that semantic analysis has found.
    pub(super) fn adopt_model(&mut self) {
        let unit = self.unit();
        for (_, declaration) in unit.declarations() {
            if let DeclarationKind::Typedef | DeclarationKind::Enumerator(_) = declaration.kind {
                let (name, parts) = (declaration.name.into(), Vec::new());
                let visible = self.span((declaration.at, declaration.scope.1));
                self.declarations.push(Declaration {
                    name,
                    visible,
                    parts,
                    object: None,
                    ty: cfa::types::Type::unnamed(cfa::types::Kind::Other(None)),
                });
            }
        }
        for &(reliance, range) in unit.reliances() {
            match reliance {
                Reliance::StaticAssertion => self.rely_on(Assumption::StaticAssertion, range),
                Reliance::Dialect(choice) => self.rely_on_dialect(choice, range),
            }
        }
        for &at in unit.unresolved() {
            if let Expr::Ident(name) = self.ast().expr(at) {
                self.reject_undeclared(name, self.expr_range(at));
            }
        }
    }

    /// The binding of a declaration, or else of an earlier one of the same object or function.
    pub(super) fn binding_of(&self, id: DeclarationId) -> Option<&Binding> {
        let own = self.bindings[self.file][id.index()].as_ref();
        own.or_else(|| self.binding_of(self.unit().declaration(id).previous?))
    }

    /// The binding of the object or function that an expression names.
    pub(super) fn binding(&self, at: ExprRef) -> Option<&Binding> {
        self.binding_of(self.unit().resolve(at)?)
    }

    /// Emits an unsupported edge for the use of an undeclared identifier. Also reports an input
    /// error, unless the use may be valid.
    pub(super) fn undeclared(&mut self, name: &str, range: Range) {
        self.reject_undeclared(name, range);
        self.unsupported(format!("the undeclared identifier '{name}'"), range);
    }

    /// Applies [`Self::undeclared`] to the undeclared identifiers in an operand that is not
    /// evaluated.
    pub(super) fn refuse_undeclared_within(&mut self, (start, end): Range) {
        for &at in self.unit().unresolved() {
            let range = self.expr_range(at);
            if let Expr::Ident(name) = self.ast().expr(at)
                && (start..end).contains(&range.0)
            {
                self.undeclared(name, range);
            }
        }
    }

    fn reject_undeclared(&mut self, name: &str, range: Range) {
        if self.error.is_none()
            && self.file < self.library
            && !c_libc::names::may_be_predefined(name)
            && !may_be_declared(self.ast(), self.unit().text(), name, range.0)
        {
            let construct = format!("the undeclared identifier '{name}'");
            self.reject(range.0, construct, "declare it, or include the header that does");
        }
    }
}
