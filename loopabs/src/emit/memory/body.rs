// SPDX-License-Identifier: Apache-2.0
//! The assignments and copies in the text of a loop, which the emitted code havocs or checks.
//!
//! `coverage` shows that the loop writes nothing else. The other answers are guesses.

use std::collections::BTreeMap;

use c_sema::types::Type;
use c_syntax::ast::{Binary, Expr, ExprRef, Range, Stmt, Storage, Unary};

use super::coverage::{is_copy, is_harmless};
use super::unit::{Unit, contains};

/// A write to memory.
#[derive(Clone, Copy)]
pub(super) enum Store {
    Lvalue(ExprRef),
    Bytes { pointer: ExprRef, size: ExprRef },
}

/// The writes of a loop.
pub(super) struct Body<'a> {
    pub(super) unit: &'a Unit<'a>,
    range: Range,
    /// The integers and pointers from outside that are assigned by name, with the assignments.
    pub(super) variables: BTreeMap<&'a str, Vec<ExprRef>>,
    /// All other writes that outlive an iteration.
    pub(super) stores: Vec<Store>,
    /// The expressions that make all of these writes.
    pub(super) listed: Vec<Range>,
}

impl<'a> Body<'a> {
    /// Fails if a write cannot be havocked. `is_defined` tells the functions of the program.
    pub(super) fn new(
        unit: &'a Unit<'a>,
        range: Range,
        is_defined: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        let mut body = Self {
            unit,
            range,
            variables: BTreeMap::new(),
            stores: Vec::new(),
            listed: Vec::new(),
        };
        if body.stmts().any(|(stmt, _)| matches!(stmt, Stmt::Unsupported(_))) {
            return Err("the loop contains an unsupported statement".to_owned());
        }
        for at in body.exprs() {
            match *unit.ast.expr(at) {
                Expr::Assign(_, target, _) | Expr::Update { target, .. } => {
                    body.write(at, target)?
                }
                Expr::Call(callee, ref args) => body.call(at, callee, args, &is_defined)?,
                Expr::Assembly(_) | Expr::Other(_) => {
                    return Err("the loop contains an expression with unknown effects".to_owned());
                }
                _ => {}
            }
        }
        Ok(body)
    }

    pub(super) fn exprs(&self) -> Vec<ExprRef> {
        let all = (0..).map(ExprRef).zip(&self.unit.ast.exprs);
        all.filter(|(_, (_, range))| contains(self.range, *range)).map(|(at, _)| at).collect()
    }

    pub(super) fn stmts(&self) -> impl Iterator<Item = &'a (Stmt<'a>, Range)> {
        self.unit.ast.stmts.iter().filter(|(_, range)| contains(self.range, *range))
    }

    /// The storage class of a variable, if it is declared in the loop.
    pub(super) fn inner(&self, expr: ExprRef) -> Option<Storage> {
        let declared = self.unit.model.referent(expr)?;
        contains(self.range, (declared.at, declared.at)).then_some(declared.storage)
    }

    /// Whether an lvalue is a part of a variable that each iteration creates anew.
    fn is_temporary(&self, lvalue: ExprRef) -> bool {
        match *self.unit.ast.expr(lvalue) {
            Expr::Member { object, arrow: false, .. } => self.is_temporary(object),
            Expr::Index(array, _) => self.points_to_temporary(array),
            _ => self.inner(lvalue) == Some(Storage::None),
        }
    }

    fn points_to_temporary(&self, pointer: ExprRef) -> bool {
        match *self.unit.ast.expr(pointer) {
            Expr::Unary(Unary::AddrOf, object) => self.is_temporary(object),
            _ => self.unit.is_array(pointer) && self.is_temporary(pointer),
        }
    }

    fn write(&mut self, assignment: ExprRef, target: ExprRef) -> Result<(), String> {
        let (ty, text) = (self.unit.model.type_of(target), self.unit.spelling(target));
        let is_bit_field = self.unit.model.bit_width(target).is_some();
        match (self.unit.ast.expr(target), &ty) {
            _ if self.is_temporary(target) => return Ok(()),
            _ if self.inner(target).is_some() => {
                return Err(format!("the loop may modify '{text}', which is not in scope"));
            }
            (Expr::Ident(name), Type::Bool | Type::Int(_) | Type::Pointer(_)) => {
                self.variables.entry(name).or_default().push(assignment);
            }
            (&Expr::Member { object, arrow: false, .. }, _) if is_bit_field => {
                return self.write(assignment, object);
            }
            _ if is_bit_field => return Err(format!("the loop writes the bit-field '{text}'")),
            _ if self.unit.is_data(&ty) => self.stores.push(Store::Lvalue(target)),
            _ => return Err(format!("the loop may store a pointer in '{text}'")),
        }
        self.listed.push(self.unit.ast.expr_range(assignment));
        Ok(())
    }

    fn call(
        &mut self,
        call: ExprRef,
        callee: ExprRef,
        args: &[ExprRef],
        is_defined: impl Fn(&str) -> bool,
    ) -> Result<(), String> {
        let name = self.unit.spelling(callee);
        let is_direct = self.unit.names_function(callee);
        match *args {
            _ if is_direct && (is_defined(&name) || is_harmless(&name)) => {}
            [pointer, _, size] if is_direct && is_copy(&name) => {
                if !self.points_to_temporary(pointer) {
                    self.stores.push(Store::Bytes { pointer, size });
                    self.listed.push(self.unit.ast.expr_range(call));
                }
            }
            _ => return Err(format!("the loop calls '{name}', which may write to memory")),
        }
        Ok(())
    }

    /// Whether an expression has no assignments and calls.
    pub(super) fn is_pure(&self, expr: ExprRef) -> bool {
        let ast = self.unit.ast;
        !self.exprs().into_iter().any(|part| {
            contains(ast.expr_range(expr), ast.expr_range(part))
                && matches!(ast.expr(part), Expr::Assign(..) | Expr::Update { .. } | Expr::Call(..))
        })
    }

    /// Whether an expression seems to have no effect and the same value in all iterations.
    pub(super) fn is_invariant(&self, expr: ExprRef) -> bool {
        let is_stored = |store: &Store| matches!(*store, Store::Lvalue(it) if self.unit.spelling(it) == self.unit.spelling(expr));
        match *self.unit.ast.expr(expr) {
            Expr::Number(_) | Expr::Char(_) | Expr::SizeofType(_) | Expr::SizeofValue(_) => true,
            Expr::Ident(name) => self.inner(expr).is_none() && !self.variables.contains_key(name),
            // An index may be out of bounds before the loop.
            Expr::Index(_, index) if self.constant(index).is_none() => false,
            Expr::Index(..) | Expr::Member { .. } | Expr::Unary(Unary::Deref, _) => {
                self.is_fixed(expr) && !self.stores.iter().any(is_stored)
            }
            Expr::Unary(Unary::AddrOf, object) => self.is_fixed(object),
            Expr::Unary(_, operand) | Expr::Cast(_, operand) => self.is_invariant(operand),
            Expr::Binary(Binary::Div | Binary::Rem | Binary::Shl | Binary::Shr, left, right) => {
                self.is_invariant(left) && self.constant(right).is_some_and(|value| value > 0)
            }
            Expr::Binary(Binary::And | Binary::Or, ..) => false,
            Expr::Binary(_, left, right) => self.is_invariant(left) && self.is_invariant(right),
            _ => false,
        }
    }

    /// Whether an lvalue seems to have the same address in all iterations.
    pub(super) fn is_fixed(&self, lvalue: ExprRef) -> bool {
        match *self.unit.ast.expr(lvalue) {
            Expr::Ident(_) => self.inner(lvalue).is_none(),
            Expr::Member { object, arrow: false, .. } => self.is_fixed(object),
            Expr::Member { object, .. } | Expr::Unary(Unary::Deref, object) => {
                self.is_invariant(object)
            }
            Expr::Index(base, index) => self.is_invariant(base) && self.constant(index).is_some(),
            _ => false,
        }
    }

    /// The value of a small decimal literal.
    pub(super) fn constant(&self, expr: ExprRef) -> Option<i64> {
        let Expr::Number(text) = *self.unit.ast.expr(expr) else { return None };
        text.trim_end_matches(['u', 'U', 'l', 'L']).parse::<i32>().ok().map(i64::from)
    }

    /// The constant that an assignment adds to its target.
    pub(super) fn increment(&self, assignment: ExprRef) -> Option<i64> {
        match *self.unit.ast.expr(assignment) {
            Expr::Update { increment, .. } => Some(if increment { 1 } else { -1 }),
            Expr::Assign(Some(Binary::Add), _, value) => self.constant(value),
            Expr::Assign(Some(Binary::Sub), _, value) => Some(-self.constant(value)?),
            _ => None,
        }
    }

    /// Whether each complete iteration evaluates an expression of the body exactly once.
    pub(super) fn is_unconditional(&self, expr: ExprRef) -> bool {
        let ast = self.unit.ast;
        let range = ast.expr_range(expr);
        let is_in = |other: ExprRef| contains(ast.expr_range(other), range);
        let by_statement = self.stmts().any(|(stmt, at)| match stmt {
            Stmt::Continue => at.0 < range.0,
            Stmt::If(arms, _) => contains(*at, range) && !is_in(arms[0].0),
            Stmt::DoWhile(_, cond) if self.constant(*cond) == Some(0) => false,
            Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. } | Stmt::Switch(..) => {
                contains(*at, range)
            }
            _ => false,
        });
        let by_operator = self.exprs().into_iter().any(|other| match *ast.expr(other) {
            Expr::Cond(first, ..) | Expr::Binary(Binary::And | Binary::Or, first, _) => {
                other != expr && is_in(other) && !is_in(first)
            }
            _ => false,
        });
        !by_statement && !by_operator
    }

    /// The outer variable in `v`, `v++` and the like, with what is added before and after its use.
    pub(super) fn variable_use(&self, expr: ExprRef) -> Option<Use<'a>> {
        match *self.unit.ast.expr(expr) {
            Expr::Ident(name) if self.inner(expr).is_none() => {
                Some(Use { name, before: 0, after: 0 })
            }
            Expr::Update { prefix, target, .. } => {
                let (name, added) = (self.variable_use(target)?.name, self.increment(expr)?);
                let (before, after) = if prefix { (added, 0) } else { (0, added) };
                Some(Use { name, before, after })
            }
            _ => None,
        }
    }
}

/// A use of a variable that may also increment it.
pub(super) struct Use<'a> {
    pub(super) name: &'a str,
    pub(super) before: i64,
    pub(super) after: i64,
}
