// SPDX-License-Identifier: Apache-2.0
//! Whether a function has side effects, by its body and those of its callees.

use std::collections::BTreeSet;

use c_syntax::ast::{Expr, ExprRef, Item, Range, Stmt, Storage};
use cfa::assertions::AssertionFunction;

use crate::definitions;
use crate::types::{Kind, Type};
use crate::unit::Unit;

/// The functions that write nothing, though no declaration says so.
const BUILT_IN: [&str; 14] = [
    "abort",
    "__builtin_constant_p",
    "__builtin_expect",
    "__builtin_memcmp",
    "__builtin_strlen",
    "__builtin_trap",
    "__builtin_unreachable",
    "__CPROVER_OBJECT_SIZE",
    "__CPROVER_POINTER_OFFSET",
    "__CPROVER_r_ok",
    "__CPROVER_rw_ok",
    "__CPROVER_same_object",
    "__CPROVER_w_ok",
    "__ctype_b_loc",
];

/// Whether a function is declared to inspect objects: it takes pointers, and all point to `const`.
pub(crate) fn is_declared_as_query(unit: &Unit<'_>, name: &str) -> bool {
    let Some(Type { kind: Kind::Function(function), .. }) = unit.functions.get(name) else {
        return false;
    };
    let params = Vec::from_iter(function.params.iter().map(Type::adjusted));
    let mut targets = params.iter().filter_map(Type::target).peekable();
    targets.peek().is_some()
        && targets.all(|target| target.qualifiers.constant)
        && !function.is_variadic
        && !matches!(function.result.kind, Kind::Void)
}

/// Whether a function and its callees write only their own automatic variables, by name.
/// A function without a body is judged by its declaration.
pub(crate) fn is_pure(caller: &Unit<'_>, function: &str) -> bool {
    // Each function comes with the judgement that applies if it has no body.
    let mut open = vec![(function.to_owned(), is_declared_as_query(caller, function))];
    let mut seen = BTreeSet::new();
    while let Some((name, seems_pure)) = open.pop() {
        if !seen.insert(name.clone()) {
            continue;
        }
        let found = definitions(caller.sources, &name);
        if found.is_empty() && !seems_pure {
            return false;
        }
        for definition in &found {
            let text = &caller.sources[definition.unit].text;
            let unit = Unit::new(&definition.ast, text, caller.sources, caller.options);
            let Some(callees) = callees_if_pure(&unit, definition.item) else { return false };
            for callee in callees {
                let seems_pure = BUILT_IN.contains(&callee)
                    || AssertionFunction::named(callee).is_some()
                    || is_declared_as_query(&unit, callee);
                open.push((callee.to_owned(), seems_pure));
            }
        }
    }
    true
}

/// The functions that a definition calls; `None` if it may have another side effect.
fn callees_if_pure<'a>(unit: &Unit<'a>, item: usize) -> Option<Vec<&'a str>> {
    let ast = unit.ast;
    let Item::Function { declarator, body, .. } = &ast.items[item] else { return None };
    let (start, end) = ast.stmt_range(*body);
    let is_inside = |range: Range| start <= range.0 && range.1 <= end;
    let params = declarator.params().unwrap_or_default().iter();
    let mut automatic =
        BTreeSet::from_iter(params.filter_map(|param| Some(param.declarator.name()?.0)));
    let mut lasting = BTreeSet::new();
    for (stmt, range) in &ast.stmts {
        if is_inside(*range)
            && let Stmt::Decl(decl) = stmt
        {
            let names = decl.items.iter().filter_map(|item| Some(item.0.name()?.0));
            if decl.storage == Storage::None {
                automatic.extend(names);
            } else {
                lasting.extend(names);
            }
        }
    }
    // A name that is also that of a global may denote it in a part of the body.
    let is_own = |name: &str| {
        let is_global = unit.names.contains(name) && !unit.functions.contains_key(name);
        automatic.contains(name) && !lasting.contains(name) && !is_global
    };
    let mut callees = Vec::new();
    for (expr, _) in ast.exprs.iter().filter(|(_, range)| is_inside(*range)) {
        match *expr {
            Expr::Assign(_, target, _) | Expr::Update { target, .. }
                if !variable(unit, target).is_some_and(is_own) =>
            {
                return None;
            }
            Expr::Call(callee, _) => match *ast.expr(callee) {
                Expr::Ident(name) if !automatic.contains(name) => callees.push(name),
                _ => return None,
            },
            Expr::Assembly(_) => return None,
            _ => {}
        }
    }
    Some(callees)
}

/// The variable of which an lvalue is a part, if no pointer or subscript is involved.
fn variable<'a>(unit: &Unit<'a>, lvalue: ExprRef) -> Option<&'a str> {
    match *unit.ast.expr(lvalue) {
        Expr::Ident(name) => Some(name),
        Expr::Member { object, arrow: false, .. } => variable(unit, object),
        _ => None,
    }
}
