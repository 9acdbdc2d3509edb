// SPDX-License-Identifier: Apache-2.0
//! The types to which a program converts the addresses of its functions.
//!
//! In `pthread_create(&thread, 0, work, 0)`, the function `work` becomes a `void *(*)(void *)`, whatever
//! its definition says. So a call through a pointer of that type may get there.

use c_syntax::ast::{Ast, Expr, ExprRef, Unary};
use rustc_hash::FxHashMap;

use crate::compatibility::disagree;
use crate::layout::Record;
use crate::types::{FunctionType, Type};
use crate::{SemanticModel, UnitModel};

/// For each name of a function, the types that casts, assignments and calls give its address.
#[derive(Default)]
pub struct FunctionCasts<'a>(FxHashMap<&'a str, Vec<FunctionType>>);

impl<'a> FunctionCasts<'a> {
    /// Finds the conversions of function addresses in `asts`, the first units of a program.
    pub fn new(asts: &'a [Ast<'a>], model: &'a SemanticModel<'a>) -> Self {
        let mut casts = Self::default();
        for (file, ast) in asts.iter().enumerate() {
            let unit = model.unit(file, ast);
            for (at, (expr, _)) in (0..).zip(&ast.exprs) {
                match expr {
                    Expr::Cast(_, operand) => casts.add(ast, *operand, &unit.type_of(ExprRef(at))),
                    Expr::Assign(_, target, value) => {
                        casts.add(ast, *value, &unit.type_of(*target))
                    }
                    Expr::Call(callee, arguments) => casts.add_call(ast, unit, *callee, arguments),
                    _ => {}
                }
            }
        }
        casts
    }

    fn add_call(
        &mut self,
        ast: &Ast<'a>,
        unit: UnitModel<'_>,
        callee: ExprRef,
        arguments: &[ExprRef],
    ) {
        if let Some(function) = as_function(&unit.type_of(callee)) {
            for (&argument, parameter) in arguments.iter().zip(&function.params) {
                self.add(ast, argument, parameter);
            }
        }
    }

    fn add(&mut self, ast: &Ast<'a>, mut operand: ExprRef, target: &Type) {
        let Some(function) = as_function(target) else { return };
        while let Expr::Cast(_, inner) | Expr::Unary(Unary::AddrOf, inner) = ast.expr(operand) {
            operand = *inner;
        }
        if let Expr::Ident(name) = ast.expr(operand) {
            self.0.entry(name).or_default().push(function.clone());
        }
    }

    /// Whether the address of the named function is converted to a pointer to a type like `ty`. One without a
    /// prototype may have any parameters in another declaration.
    pub fn has(&self, name: &str, ty: &FunctionType, records: &[Record]) -> bool {
        self.0.get(name).into_iter().flatten().any(|target| {
            let mut parts = target.params.iter().zip(&ty.params).chain([(&target.ret, &ty.ret)]);
            (target.unspecified || target.params.len() == ty.params.len())
                && !parts.any(|(one, other)| disagree(one, other, records))
        })
    }
}

/// The type of a function, or of the target of a pointer to one.
fn as_function(ty: &Type) -> Option<&FunctionType> {
    let designated = if let Type::Pointer(target) = ty { &**target } else { ty };
    if let Type::Function(function) = designated { Some(function) } else { None }
}
