// SPDX-License-Identifier: Apache-2.0
//! A clause or a part of the body of a function, and what it contains.

use c_syntax::ast::{Expr, ExprRef, Range, Stmt, StmtRef, Storage, Unary};

use crate::unit::Unit;

/// A byte range of a unit's source, with queries about the syntax in that range. A range within a
/// function body excludes the contract clauses of its loops.
#[derive(Clone, Copy)]
pub(crate) struct Region<'u, 'a> {
    pub(crate) unit: &'u Unit<'a>,
    pub(crate) range: Range,
}

impl<'u, 'a> Region<'u, 'a> {
    pub(crate) fn contains(self, offset: u32) -> bool {
        (self.range.0..self.range.1).contains(&offset)
            && self.unit.is_in_clause(offset) == self.unit.is_in_clause(self.range.0)
    }

    /// The nodes among `all` that lie in the region. `all` must be in source order.
    fn nodes<T: Copy>(self, all: &[T], range: impl Fn(T) -> Range) -> impl Iterator<Item = T> {
        let position = |offset: u32| all.partition_point(|&node| range(node).0 < offset);
        let starting = all[position(self.range.0)..position(self.range.1)].iter().copied();
        starting.filter(move |&node| range(node).1 <= self.range.1 && self.contains(range(node).0))
    }

    /// The expressions of the region in source order, the outer ones first.
    pub(crate) fn exprs(self) -> impl Iterator<Item = ExprRef> {
        self.nodes(&self.unit.exprs, move |at| self.unit.ast.expr_range(at))
    }

    /// The statements of the region in source order.
    pub(crate) fn stmts(self) -> impl Iterator<Item = StmtRef> {
        self.nodes(&self.unit.stmts, move |at| self.unit.ast.stmt_range(at))
    }

    pub(crate) fn has_expr(self, is_wanted: impl Fn(&Expr<'a>) -> bool) -> bool {
        self.exprs().any(|at| is_wanted(self.unit.ast.expr(at)))
    }

    pub(crate) fn has_stmt(self, is_wanted: impl Fn(&Stmt<'a>) -> bool) -> bool {
        self.stmts().any(|at| is_wanted(self.unit.ast.stmt(at)))
    }

    /// Whether the region contains a loop or a `goto`.
    pub(crate) fn may_repeat(self) -> bool {
        use Stmt::{DoWhile, For, Goto, GotoValue, While};
        self.has_stmt(|it| {
            matches!(it, While(..) | DoWhile(..) | For { .. } | Goto(_) | GotoValue(_))
        })
    }

    pub(crate) fn has_assembly(self) -> bool {
        self.has_expr(|expr| matches!(expr, Expr::Assembly(_)))
    }

    /// Whether an identifier in the region has one of the `names`.
    pub(crate) fn mentions(self, names: &[&str]) -> bool {
        self.has_expr(|expr| matches!(expr, Expr::Ident(name) if names.contains(name)))
    }

    /// Whether the region declares a variable with static storage that is not `const`.
    pub(crate) fn declares_state(self) -> bool {
        self.unit.static_locals.iter().any(|&offset| self.contains(offset))
    }

    /// Whether the region declares any variable with static storage.
    pub(crate) fn declares_static(self) -> bool {
        self.has_stmt(|stmt| matches!(stmt, Stmt::Decl(decl) if decl.storage == Storage::Static))
    }

    /// The lvalues that are assigned.
    fn assigned(self) -> impl Iterator<Item = ExprRef> {
        self.exprs().flat_map(move |at| match self.unit.ast.expr(at) {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => vec![*target],
            Expr::Assembly(assembly) => assembly.outputs.iter().map(|output| output.1).collect(),
            _ => Vec::new(),
        })
    }

    /// Whether the region may assign a variable called `name`, other than through a pointer.
    pub(crate) fn may_assign(self, name: &str) -> bool {
        self.assigned().any(|lvalue| self.unit.ast.addressed_names(lvalue).contains(&name))
    }

    /// Whether the region may take the address of a variable called `name`.
    pub(crate) fn may_address(self, name: &str) -> bool {
        self.has_expr(|expr| {
            matches!(*expr, Expr::Unary(Unary::AddrOf, operand)
                if self.unit.ast.addressed_names(operand).contains(&name))
        })
    }

    /// Whether the region, a clause or a function body, has an assignment to anything other than
    /// its own automatic variables. Assignments through pointers or subscripts count; called
    /// functions are not examined.
    pub(crate) fn assigns_outside(self) -> bool {
        self.assigned().any(|lvalue| !self.is_own(lvalue))
    }

    /// Whether `lvalue` is a part of one of the region's own automatic variables. The parameters
    /// belong to the body.
    fn is_own(self, lvalue: ExprRef) -> bool {
        if let Expr::Member { object, arrow: false, .. } = *self.unit.ast.expr(lvalue) {
            return self.is_own(object);
        }
        self.unit.local(lvalue).is_some_and(|variable| {
            variable.storage != Storage::Static
                && (self.contains(variable.at) || !self.unit.is_in_clause(self.range.0))
        })
    }
}
