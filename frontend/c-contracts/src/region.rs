// SPDX-License-Identifier: Apache-2.0
//! A part of the body of a function, and what its text mentions.
//!
//! Names are not resolved. Where one is declared both in the function and at file scope, each answer is
//! the one that is safe for both.

use c_syntax::ast::{Decl, Declarator, Expr, ExprRef, Item, Range, Stmt, Storage, TypeSpec};

use crate::reach::declares_variable;
use crate::unit::Unit;

/// A range of a unit, within one function.
pub(crate) struct Region<'u, 't> {
    pub(crate) unit: &'u Unit<'t>,
    pub(crate) range: Range,
}

fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}

fn has_name(declarator: &Declarator<'_>, name: &str) -> bool {
    declarator.name().is_some_and(|(own, _)| own == name)
}

/// Whether a declarator declares a `const` object, given whether its base type is `const`.
fn declares_constant(declarator: &Declarator<'_>, is_constant: bool) -> bool {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => is_constant,
        Declarator::Pointer(inner, qualifiers) => declares_constant(inner, qualifiers.constant),
        Declarator::Array(inner, _) | Declarator::Function(inner, ..) => {
            declares_constant(inner, is_constant)
        }
    }
}

impl<'u, 't> Region<'u, 't> {
    pub(crate) fn exprs(&self) -> impl Iterator<Item = &'u Expr<'t>> {
        let exprs = self.unit.ast.exprs.iter();
        exprs.filter(|(_, range)| contains(self.range, *range)).map(|(expr, _)| expr)
    }

    fn declarations(&self) -> impl Iterator<Item = &'u Decl<'t>> {
        self.unit.ast.stmts.iter().filter_map(|(stmt, range)| match stmt {
            Stmt::Decl(decl) if contains(self.range, *range) => Some(&**decl),
            _ => None,
        })
    }

    /// Whether its function has a parameter of a name, and the storage classes with which the blocks
    /// of that function declare the name.
    fn declarations_of(&self, name: &str) -> (bool, Vec<Storage>) {
        for item in &self.unit.ast.items {
            if let Item::Function { declarator, range, .. } = item
                && contains(*range, self.range)
            {
                let params = declarator.params().unwrap_or_default();
                let function = Region { unit: self.unit, range: *range };
                let named = function
                    .declarations()
                    .filter(|decl| decl.items.iter().any(|item| has_name(&item.0, name)));
                let is_parameter = params.iter().any(|param| has_name(&param.declarator, name));
                return (is_parameter, named.map(|decl| decl.storage).collect());
            }
        }
        (false, Vec::new())
    }

    /// Whether a use of a name may denote something of the function's own.
    pub(crate) fn may_be_local(&self, name: &str) -> bool {
        let (is_parameter, storages) = self.declarations_of(name);
        is_parameter || storages.iter().any(|&storage| storage != Storage::Extern)
    }

    /// Whether every use of a name does.
    pub(crate) fn is_only_local(&self, name: &str) -> bool {
        let (is_parameter, storages) = self.declarations_of(name);
        !storages.contains(&Storage::Extern)
            && (is_parameter || !storages.is_empty() && !declares_variable(self.unit, name))
    }

    /// Whether it declares a variable with static storage that is not `const`.
    pub(crate) fn declares_static(&self) -> bool {
        self.declarations().any(|decl| {
            let has_const = matches!(&decl.spec, TypeSpec::Qualified(_, all) if all.constant);
            decl.storage == Storage::Static
                && decl.items.iter().any(|item| !declares_constant(&item.0, has_const))
        })
    }

    /// The lvalues that are assigned.
    fn assigned(&self) -> impl Iterator<Item = ExprRef> {
        self.exprs().flat_map(|expr| match expr {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => vec![*target],
            Expr::Assembly(assembly) => assembly.outputs.iter().map(|output| output.1).collect(),
            _ => Vec::new(),
        })
    }

    /// Whether it may assign a variable of a name, other than through a pointer.
    pub(crate) fn may_assign(&self, name: &str) -> bool {
        self.assigned().any(|lvalue| self.unit.ast.addressed_names(lvalue).contains(&name))
    }

    /// Whether a function's body may assign anything but its automatic variables, by name.
    pub(crate) fn assigns_outside(&self) -> bool {
        self.assigned().any(|lvalue| self.declares_static() || !self.is_own(lvalue))
    }

    /// Whether an lvalue is a part of a parameter or of a local variable.
    fn is_own(&self, lvalue: ExprRef) -> bool {
        match *self.unit.ast.expr(lvalue) {
            Expr::Ident(name) => self.is_only_local(name),
            Expr::Member { object, arrow: false, .. } => self.is_own(object),
            _ => false,
        }
    }
}
