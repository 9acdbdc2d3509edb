// SPDX-License-Identifier: Apache-2.0
//! Guesses the objects that pointers stay in and that stores go to.

use std::collections::BTreeSet;

use c_syntax::ast::{Binary, Expr, ExprRef, Stmt, Unary};

use super::body::Body;

/// Memory that can be named before the loop.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Anchor {
    /// A pointer into it.
    pub(super) pointer: String,
    /// Its size; `None` for the whole object.
    pub(super) size: Option<String>,
}

/// A search for the anchors of an address.
pub(super) struct Anchors<'b, 'a> {
    body: &'b Body<'a>,
    pub(super) found: BTreeSet<Anchor>,
    visited: BTreeSet<&'a str>,
}

impl<'b, 'a> Anchors<'b, 'a> {
    pub(super) fn new(body: &'b Body<'a>) -> Self {
        Self { body, found: BTreeSet::new(), visited: BTreeSet::new() }
    }

    pub(super) fn of_lvalue(&mut self, lvalue: ExprRef) -> Result<(), String> {
        let unit = self.body.unit;
        if self.body.is_fixed(lvalue) {
            let text = unit.spelling(lvalue);
            let pointer = guarded(self.body, lvalue, format!("&({text})"));
            self.found.insert(Anchor { pointer, size: Some(format!("sizeof({text})")) });
            return Ok(());
        }
        match *unit.ast.expr(lvalue) {
            Expr::Member { object, arrow: false, .. } => self.of_lvalue(object),
            Expr::Member { object: pointer, .. }
            | Expr::Unary(Unary::Deref, pointer)
            | Expr::Index(pointer, _) => self.of_pointer(pointer),
            _ => Err(self.unknown(lvalue)),
        }
    }

    pub(super) fn of_pointer(&mut self, pointer: ExprRef) -> Result<(), String> {
        let (body, unit) = (self.body, self.body.unit);
        match *unit.ast.expr(pointer) {
            Expr::Cast(_, inner)
            | Expr::Update { target: inner, .. }
            | Expr::Assign(_, inner, _) => self.of_pointer(inner),
            Expr::Binary(Binary::Add | Binary::Sub, left, right) => {
                self.of_pointer(if unit.is_address(right) { right } else { left })
            }
            Expr::Cond(_, Some(yes), no) => self.of_pointer(yes).and_then(|()| self.of_pointer(no)),
            Expr::Unary(Unary::AddrOf, object) => self.of_lvalue(object),
            _ if unit.is_array(pointer) => self.of_lvalue(pointer),
            _ if !unit.is_address(pointer) => Err(self.unknown(pointer)),
            Expr::Ident(name) => self.of_variable(name, body.inner(pointer).is_none()),
            _ if body.is_invariant(pointer) => {
                let pointer = guarded(body, pointer, unit.spelling(pointer));
                self.found.insert(Anchor { pointer, size: None });
                Ok(())
            }
            _ => Err(self.unknown(pointer)),
        }
    }

    /// Follows all values that the loop gives to a pointer variable.
    pub(super) fn of_variable(&mut self, name: &'a str, is_outer: bool) -> Result<(), String> {
        if is_outer {
            self.found.insert(Anchor { pointer: name.to_owned(), size: None });
        }
        if !self.visited.insert(name) {
            return Ok(());
        }
        let (body, ast) = (self.body, self.body.unit.ast);
        for at in body.exprs() {
            if let Expr::Assign(None, target, value) = *ast.expr(at)
                && matches!(*ast.expr(target), Expr::Ident(assigned) if assigned == name)
            {
                self.of_pointer(value)?;
            }
        }
        for (stmt, _) in body.stmts() {
            let Stmt::Decl(decl) = stmt else { continue };
            for (declarator, value, _) in &decl.items {
                if let (Some((declared, _)), Some(value)) = (declarator.name(), value)
                    && declared == name
                {
                    self.of_pointer(*value)?;
                }
            }
        }
        Ok(())
    }

    fn unknown(&self, expr: ExprRef) -> String {
        format!("the object of '{}' may change between iterations", self.body.unit.spelling(expr))
    }
}

/// `value`, or 0 if `expr` would dereference a null pointer: the loop may never evaluate it.
pub(super) fn guarded(body: &Body<'_>, expr: ExprRef, value: String) -> String {
    let unit = body.unit;
    match *unit.ast.expr(expr) {
        Expr::Member { object: base, arrow: true, .. }
        | Expr::Unary(Unary::Deref, base)
        | Expr::Index(base, _)
            if unit.is_pointer(base) =>
        {
            guarded(body, base, format!("(({}) ? {value} : 0)", unit.spelling(base)))
        }
        Expr::Member { object: inner, .. }
        | Expr::Unary(_, inner)
        | Expr::Index(inner, _)
        | Expr::Cast(_, inner) => guarded(body, inner, value),
        Expr::Binary(_, left, right) => guarded(body, left, guarded(body, right, value)),
        _ => value,
    }
}
