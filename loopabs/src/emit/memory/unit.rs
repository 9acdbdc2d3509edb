// SPDX-License-Identifier: Apache-2.0
//! What memory abstraction asks the semantic model about a file.

use c_sema::UnitModel;
use c_sema::model::DeclarationKind;
use c_sema::types::Type;
use c_syntax::ast::{Ast, Expr, ExprRef, Range};

/// A parsed file with its model.
pub(super) struct Unit<'a> {
    pub(super) model: UnitModel<'a>,
    pub(super) ast: &'a Ast<'a>,
    pub(super) text: &'a str,
}

pub(super) fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}

impl<'a> Unit<'a> {
    pub(super) fn new(model: UnitModel<'a>) -> Self {
        Self { model, ast: model.ast(), text: model.text() }
    }

    /// Whether an expression is the name of a function, and not that of a pointer or a parameter.
    pub(super) fn names_function(&self, expr: ExprRef) -> bool {
        matches!(self.ast.expr(expr), Expr::Ident(_))
            && self.model.referent(expr).is_none_or(|one| one.kind == DeclarationKind::Function)
    }

    /// The tokens of an expression, on one line.
    pub(super) fn spelling(&self, expr: ExprRef) -> String {
        let (start, end) = self.ast.expr_range(expr);
        let lines = self.text[start as usize..end as usize].lines().map(str::trim);
        Vec::from_iter(lines.filter(|line| !line.starts_with('#'))).join(" ")
    }

    pub(super) fn is_pointer(&self, expr: ExprRef) -> bool {
        matches!(self.model.type_of(expr), Type::Pointer(_))
    }

    pub(super) fn is_array(&self, expr: ExprRef) -> bool {
        matches!(self.model.type_of(expr), Type::Array(..) | Type::Vla(..))
    }

    pub(super) fn is_address(&self, expr: ExprRef) -> bool {
        self.is_pointer(expr) || self.is_array(expr)
    }

    /// Whether a type is known to contain no pointer.
    pub(super) fn is_data(&self, ty: &Type) -> bool {
        match ty.innermost_element() {
            Type::Record(index) => {
                let members = self.model.records()[*index].members.as_ref();
                members.is_some_and(|all| all.iter().all(|member| self.is_data(&member.ty)))
            }
            ty => ty.is_real() || ty.is_multiword(),
        }
    }
}
