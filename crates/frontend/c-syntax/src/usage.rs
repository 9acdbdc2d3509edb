// SPDX-License-Identifier: Apache-2.0
//! A syntactic over-approximation of how much of each call's result the program observes.

use crate::ast::{Ast, Binary, Expr, ExprRef, Stmt, Unary};

/// How much of a call's result the program observes, from least to most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Usage {
    /// The result is not observed.
    Discarded,
    /// The program observes only whether the result is zero.
    Truth,
    /// The program observes only whether the result is negative, zero or positive.
    Sign,
    /// The program observes the whole value.
    Value,
}

/// The usage of each call's result, indexed by its callee expression. All other expressions have
/// [`Usage::Value`], which covers the calls through any pointer that they evaluate to.
pub fn usages(ast: &Ast<'_>) -> Vec<Usage> {
    let mut contexts = statement_contexts(ast);
    let is_zero = |at: &ExprRef| matches!(ast.expr(*at), Expr::Number("0"));
    for (expr, _) in &ast.exprs {
        match expr {
            Expr::Unary(Unary::Not, cond) | Expr::Cond(cond, Some(_), _) => {
                contexts.push((*cond, Usage::Truth))
            }
            Expr::Binary(Binary::And | Binary::Or, left, right) => {
                contexts.extend([(*left, Usage::Truth), (*right, Usage::Truth)]);
            }
            Expr::Binary(op, left, right) if is_zero(left) || is_zero(right) => {
                let usage = match op {
                    Binary::Eq | Binary::Ne => Usage::Truth,
                    Binary::Lt | Binary::Le | Binary::Gt | Binary::Ge => Usage::Sign,
                    _ => continue,
                };
                contexts.extend([(*left, usage), (*right, usage)]);
            }
            Expr::Comma(parts) => {
                contexts.extend(parts.iter().rev().skip(1).map(|part| (*part, Usage::Discarded)))
            }
            _ => {}
        }
    }
    let mut usages = vec![Usage::Value; ast.exprs.len()];
    while let Some((at, usage)) = contexts.pop() {
        match ast.expr(at) {
            Expr::Call(callee, _) => usages[callee.0 as usize] = usage,
            Expr::Comma(parts) => contexts.extend(parts.last().map(|last| (*last, usage))),
            Expr::Cond(_, Some(yes), no) if usage <= Usage::Truth => {
                contexts.extend([(*yes, usage), (*no, usage)])
            }
            Expr::Cast(_, inner) if usage == Usage::Discarded => contexts.push((*inner, usage)),
            _ => {}
        }
    }
    usages
}

/// The expressions that statements discard or test.
fn statement_contexts(ast: &Ast<'_>) -> Vec<(ExprRef, Usage)> {
    let mut yields_value = vec![false; ast.stmts.len()];
    for (expr, _) in &ast.exprs {
        if let Expr::Block(stmts) = expr
            && let Some(mut last) = stmts.last().copied()
        {
            while let Stmt::Labeled(_, inner) = ast.stmt(last) {
                last = *inner;
            }
            yields_value[last.0 as usize] = true;
        }
    }
    let mut contexts = Vec::new();
    for ((stmt, _), yields_value) in ast.stmts.iter().zip(yields_value) {
        match stmt {
            Stmt::Expr(expr) if !yields_value => contexts.push((*expr, Usage::Discarded)),
            Stmt::If(branches, _) => {
                contexts.extend(branches.iter().map(|(cond, _)| (*cond, Usage::Truth)))
            }
            Stmt::While(cond, _) | Stmt::DoWhile(_, cond) => contexts.push((*cond, Usage::Truth)),
            Stmt::For { cond, step, .. } => {
                contexts.extend(cond.map(|cond| (cond, Usage::Truth)));
                contexts.extend(step.map(|step| (step, Usage::Discarded)));
            }
            _ => {}
        }
    }
    contexts
}
